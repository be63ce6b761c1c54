package config

import "errors"

// CheckMeanScore returns an error unless banks can scale their initial scores to a mean.
// It is exported for riskprop's own commands.
func CheckMeanScore(mean float64) error {
	if mean >= 0.0001 && mean <= 0.5 {
		return nil
	}
	return errors.New("write a number from 0.0001 to 0.5, such as 0.01")
}

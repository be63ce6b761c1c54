package config

import (
	"errors"
	"fmt"

	"riskprop/party/ledger"
	"riskprop/schema"
)

// CheckMeanScore returns an error unless mean is a valid target for scaling initial scores.
func CheckMeanScore(mean float64) error {
	if mean >= 0.0001 && mean <= 0.5 {
		return nil
	}
	return errors.New("must be between 0.0001 and 0.5, such as 0.01")
}

// meanScore reads the field mean_score.
func (m *yamlMap) meanScore(s *Session) {
	if !s.propagate.Neighbourhood {
		m.refuse("mean_score", "only the method neighbourhood uses scaled scores: remove the line")
	}
	s.MeanScore = float64(m.share("mean_score")) / schema.ShareUnit
	m.check("mean_score", CheckMeanScore(s.MeanScore))
}

// ScaleWarnings warns if the mean of the initial scores that l sends to other banks is not close to
// s.MeanScore, when that is set. It assumes that a score of 1 marks a reported account and may have
// replaced any scaled score from 0 to 1.
func (s *Session) ScaleWarnings(l *ledger.Ledger) []string {
	var sum, reported float64
	for _, a := range l.Accounts {
		sum += a.Sent()
		if a.Sent() == 1 {
			reported++
		}
	}
	const tolerance = 1.1
	agreed := s.MeanScore * float64(len(l.Accounts))
	if agreed == 0 || (sum > reported && sum*tolerance >= agreed && sum-reported <= agreed*tolerance) {
		return nil
	}
	return []string{fmt.Sprintf("the initial scores of %s do not have the session's mean_score, which can distort "+
		"the ranking at every bank: scale them with riskprop learn --mean-score %v", l.Bank, s.MeanScore)}
}

// scale warns if mean_score is removed while the neighbourhood method remains in use.
func (c *monthComparison) scale() {
	if c.old.MeanScore > 0 && c.next.MeanScore == 0 && c.next.propagate.Neighbourhood {
		c.warn("mean_score", "mean_score is removed: one member's high scores can distort the others' rankings, "+
			"and under reports: visible every old report is sent as a score of 1")
	}
}

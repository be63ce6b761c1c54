package analysis

import (
	"fmt"
	"slices"

	"riskprop/party/config"
)

// WhyEmpty explains why no account has any risk, so that the result is not mistaken for an
// all-clear. It returns "" if there is any risk, even if it all came from other banks.
func (r *Result) WhyEmpty() string {
	switch {
	case slices.ContainsFunc(r.Accounts, func(a Account) bool { return r.Run.hasRisk(a.effectiveScore()) }):
		return ""
	case slices.ContainsFunc(r.Accounts, func(a Account) bool { return a.Initial > 0 }):
		return fmt.Sprintf("the initial scores of %s have all decayed to 0: "+
			"use one period (time.period: all in the mapping), or fewer iterations", r.Run.Bank)
	case r.Run.Session != "":
		return fmt.Sprintf("all initial scores are 0 at %s, and its released scores show no risk from other banks: %s",
			r.Run.Bank, config.ScoresRemedy)
	}
	return fmt.Sprintf("all initial scores are 0 at %s, so there is no risk to propagate: %s",
		r.Run.Bank, config.ScoresRemedy)
}

package analysis

import (
	"fmt"
	"slices"

	"riskprop/party/config"
)

// WhyEmpty explains a result in which no account has any risk, so that nobody takes it for a clean
// one. It returns "" for any other result, including that of a bank whose only risk came from
// other banks.
func (r *Result) WhyEmpty() string {
	switch {
	case slices.ContainsFunc(r.Accounts, func(a Account) bool { return r.Run.hasRisk(a.working()) }):
		return ""
	case slices.ContainsFunc(r.Accounts, func(a Account) bool { return a.Initial > 0 }):
		return fmt.Sprintf("the initial scores of %s have all decayed to 0: "+
			"use one period (time.period: all in the mapping), or fewer iterations", r.Run.Bank)
	case r.Run.Session != "":
		return fmt.Sprintf("all initial scores are 0 at %s, and its released scores show no risk from other banks: %s",
			r.Run.Bank, config.ScoresAdvice)
	}
	return fmt.Sprintf("all initial scores are 0 at %s, so there is no risk to propagate: %s",
		r.Run.Bank, config.ScoresAdvice)
}

package client

import (
	"time"

	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/month"
)

// UpgradeNotice reports the first month, from the one that contains now, whose terms in v can no
// longer start a session, and how to replace them. Both results are empty if there is no such month,
// or if v is nil.
func UpgradeNotice(v *config.Invitation, now time.Time) (cause, remedy string) {
	if v == nil {
		return "", ""
	}
	terms, found := v.FirstOutdated(dates.Month(now))
	if !found {
		return "", ""
	}
	return terms.Notice(), MonthTerms(terms).UpgradeAdvice(month.View{})
}

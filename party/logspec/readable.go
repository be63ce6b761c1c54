package logspec

import (
	"slices"
	"time"

	"riskprop/party/config"
	"riskprop/party/dates"
)

// Readable returns the logs that p may read and that cover the previous month, the current month or
// a month that can still run. The needed map marks the logs for the previous, current and repeated
// months. The other logs may never have been created.
func Readable(p *config.Party, now time.Time) (logs []config.Log, needed map[string]bool) {
	v, current := p.Invitation, dates.Month(now)
	repeated := v.Repeated()
	needed = make(map[string]bool)
	for _, log := range p.Logs(now) {
		if log.Replaced || log.From > current || !MayRead(p, log, now) {
			continue
		}
		months := runnable(v, log, now, repeated)
		needed[log.Name] = !endsBefore(log, dates.LastMonth(now)) ||
			slices.ContainsFunc(months, func(t config.Terms) bool { return slices.Contains(repeated, t.Month) })
		if needed[log.Name] || len(months) > 0 {
			logs = append(logs, log)
		}
	}
	return logs, needed
}

// MayRead reports whether the operator lets a party read one of its invitation's logs.
func MayRead(p *config.Party, log config.Log, now time.Time) bool {
	c := p.Invitation.Consortium()
	if p.Name == c.Operator.Name || slices.Contains(log.Members, p.Name) {
		return true
	}
	return slices.Contains(describeFromInvitation(p.Invitation, log, dates.Month(now)).Auditors, p.Name)
}

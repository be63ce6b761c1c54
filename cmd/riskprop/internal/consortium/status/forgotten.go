package status

import (
	"context"
	"path/filepath"
	"slices"

	"riskprop/bus"
	"riskprop/party/month"
	"riskprop/party/session"
)

// withForgotten returns v with updated advice if the month's run is waiting for a bank that may
// never take part. The local party knows whether it has already finished the month or deleted it
// with riskprop forget. For other banks, the only sign is that they have consented to deleting the
// log. cache holds the consents by log name, so that a caller with many months reads each log once.
func (r *run) withForgotten(
	ctx context.Context, log bus.Log, v month.View, cache map[string]session.Consents,
) (month.View, error) {
	if v.Phase != month.PhaseWaiting {
		return v, nil
	}
	if _, scores, err := r.party.Results(v.Month); err == nil && filepath.Base(scores) == v.Session {
		return r.withLostSession(v), nil
	}
	var err error
	name := r.party.LogOf(v.Month)
	if cache[name] == nil {
		cache[name] = make(session.Consents)
		err = session.Catalogue{Log: log, Rosters: r.known.Rosters()}.Each(ctx, func(e session.Entry) error {
			cache[name].Add(name, e)
			return nil
		})
	}
	forgotten, _ := r.party.Forgotten() // the monthly and doctor commands report this error
	remedy := "the operator must run riskprop invite --repeat " + v.Month + " without it"
	v.Banks = slices.Clone(v.Banks)
	for i, bank := range v.Banks {
		switch consent, given := cache[name][bank.Name]; {
		case !bank.Awaited:
		case bank.Name == r.party.Name && forgotten.Has(v.Month):
			v.Banks[i].Action = "has forgotten the month: " + remedy
		case given && !consent.Resumed[v.Month]:
			v.Banks[i].Action = "has released the log: if it has forgotten the month, " + remedy
		}
	}
	return v, err
}

// withLostSession returns v with advice for a session that the local party has finished but that is
// missing from the log.
func (r *run) withLostSession(v month.View) month.View {
	v.Banks = slices.Clone(v.Banks)
	for i := range v.Banks {
		v.Banks[i].Action = ""
	}
	v.Action = "the log has lost this session, possibly in a restore. " +
		"The results of " + r.party.Name + " stay valid. " +
		"For a run that can be audited, the operator must run riskprop invite --repeat " + v.Month
	return v
}

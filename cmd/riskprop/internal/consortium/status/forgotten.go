package status

import (
	"context"
	"path/filepath"
	"slices"

	"riskprop/bus"
	"riskprop/party/month"
	"riskprop/schema"
)

// withForgotten returns v with updated advice if the month's run is waiting for a bank that may
// never take part. The local party knows whether it has already finished the month or deleted it
// with riskprop forget. For other banks, the only sign is that they have consented to deleting the
// log. cache holds the consents by log name, so that a caller with many months reads each log once.
func (r *run) withForgotten(
	ctx context.Context, log bus.Log, v month.View, cache map[string]consents,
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
		cache[name], err = r.readConsents(ctx, log, name)
	}
	forgotten, _ := r.party.Forgotten() // the monthly and doctor commands report this error
	remedy := "the operator must run riskprop invite --repeat " + v.Month + " without it"
	v.Banks = slices.Clone(v.Banks)
	for i, bank := range v.Banks {
		switch {
		case !bank.Awaited:
		case bank.Name == r.party.Name && forgotten.Has(v.Month):
			v.Banks[i].Action = "has forgotten the month: " + remedy
		case cache[name].released(bank.Name, v.Month):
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

// consents maps each bank that has consented to deleting a log to the months for which it has since
// published a [schema.MonthEvent].
type consents map[string]map[string]bool

// released reports whether bank has consented, and has not resumed the named month since.
func (c consents) released(bank, name string) bool { return c[bank] != nil && !c[bank][name] }

// readConsents returns the consents to deleting log, which has the given name.
func (r *run) readConsents(ctx context.Context, log bus.Log, name string) (consents, error) {
	var rosters []*schema.Roster
	for _, c := range r.known.All() {
		rosters = append(rosters, c.Roster())
	}
	consent := schema.Note{Topic: schema.NoteRetire, Name: name}
	found := make(consents)
	err := bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(head bus.Record) error {
		slot, _ := schema.ParseSubject(head.Subject) // OpenAny validates the subject and head below
		claimed, _ := schema.DecodeHead(head.Data)
		isConsent := claimed.Note != nil && *claimed.Note == consent
		resumes := found[slot.From] != nil && claimed.Month != nil
		if !isConsent && !resumes {
			return nil
		}
		if _, err := schema.OpenAny(head.Subject, head.Data, rosters); err != nil {
			return nil
		}
		if isConsent {
			found[slot.From] = make(map[string]bool)
		} else {
			found[slot.From][claimed.Month.Month] = true
		}
		return nil
	})
	return found, err
}

package setup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
)

const withoutCeilings = "the banks have no ceilings of their own, so one can get more of its real accounts' scores " +
	"by announcing made-up accounts"

// sayTerms says who can decrypt, who may be missing, and how many scores each bank can get.
func (r joinReport) sayTerms(u *ui.UI) {
	for _, t := range r.Thresholds {
		u.Say("%s, any %d of the members %s can decrypt together.",
			human.Capitalize(t.Phrase()), t.Threshold+1, human.List(t.Members))
	}
	for _, a := range r.Absences {
		u.Say("%s.", human.Capitalize(a.Describe()))
	}
	for _, c := range r.Ceilings {
		if len(c.Banks) == 0 {
			u.Say("%s, %s.", human.Capitalize(c.Phrase()), withoutCeilings)
			continue
		}
		u.Say("%s, these ceilings apply:", human.Capitalize(c.Phrase()))
		for _, b := range c.Banks {
			u.Say("  %-12s at most %s, and so %s in a run",
				b.Name, human.Count(b.Accounts, "account"), human.Count(b.Scores, "joint score"))
		}
	}
}

// warnOfTemplate tells the operator what the template lacks in the first month of a change.
func (o InviteOptions) warnOfTemplate(u *ui.UI, v *config.Invitation) {
	t, err := v.Terms(cmp.Or(o.From, o.Repeat, dates.Month(time.Now())))
	if err != nil { // the month is out of range
		return
	}
	for _, warning := range t.Session.Warnings {
		u.Warn("%s", warning)
	}
	absences := v.Absences()
	if last := absences[len(absences)-1]; last.Spare > 0 && !strings.Contains(last.StartBy, "MONTH") {
		u.Warn("start_by is a fixed time, so later months wait only one grace for a bank: write it as 10d after MONTH")
	}
	if t.MaxRuns == 0 {
		u.Warn("the template has no max_runs, so a month can run any number of times, and each run discloses more: " +
			"add max_runs: 1, or upgrade with --format 2")
	}
	if m, _ := t.Session.Propagation(); t.Session.Ceilings == nil && m.AlertShare+m.OpenShare > 0 {
		remedy := "give max_accounts in the template a number for each member, as in docs/invitations.md"
		if t.Version < 2 {
			remedy = "upgrade with --format 2, and " + remedy
		}
		u.Warn("%s: %s", withoutCeilings, remedy)
	}
	if m, _ := t.Session.Propagation(); m.Neighbourhood && t.Session.MeanScore == 0 {
		remedy := "add mean_score: 0.01 to the template"
		if t.Version < 2 {
			remedy = "version 1 of the invitation leaves out mean_score; once no party runs riskprop 0.3.0, " +
				"invite with --format 2 and a template that has it"
		}
		u.Warn("the banks' scores have no common scale, so joining may gain little, or do harm: %s", remedy)
	}
	if o.Session == "" || t.Version > 1 {
		return
	}
	if given, err := config.LoadSession(o.Session + "@" + t.Month); err == nil && !given.StartBy.IsZero() {
		u.Warn("version 1 of the invitation leaves out start_by, so a month waits for every bank: " +
			"once no party runs riskprop 0.3.0, invite with --format 2 and this --session")
	}
}

// warnOfRepeat names the repeats that are likely slips. Only the log shows whether a month has run.
func (o InviteOptions) warnOfRepeat(u *ui.UI, before *config.Invitation) {
	if o.Repeat == "" {
		return
	}
	t, _ := before.Terms(o.Repeat) // Amend has checked the month
	switch {
	case t.Month == dates.Month(time.Now()):
		u.Warn("%s is not over, so it has probably not run: if you meant another month, undo this repeat with "+
			"riskprop invite --session TEMPLATE --from %[1]s", t.Month)
	case slices.Contains(before.Repeated(), t.Month):
		u.Warn("%s was already repeated as %s: if that session has not run, this repeat takes its place, "+
			"and every party must join again", t.Month, t.Session.ID)
	}
}

// sayIfExpired tells the operator if a new template leaves last month, or its own first, no time.
func (o InviteOptions) sayIfExpired(u *ui.UI, v *config.Invitation) {
	t, err := v.Terms(cmp.Or(o.From, dates.LastMonth(time.Now())))
	if err != nil || t.Consortium == nil || o.Session == "" || o.Repeat != "" {
		return
	}
	if deadline := t.Session.Deadline; !deadline.IsZero() && time.Now().After(deadline) {
		u.Say("The deadline of %s has passed. If that month is still to run, invite with a later deadline in the "+
			"template, and with --from %[1]s.", t.Month)
	}
}

// checkLog refuses to send a month to a retired log, and says if a new log applies to all months.
func (o InviteOptions) checkLog(u *ui.UI, p *config.Party, v *config.Invitation) error {
	t, err := v.Terms(cmp.Or(o.From, o.Repeat, dates.Month(time.Now())))
	if o.Log+o.Repeat == "" || p.Invitation == nil || err != nil || t.Consortium == nil {
		return nil
	}
	log := t.Excerpt().Log
	retired, err := p.HasHeads(log)
	if retired {
		return fmt.Errorf("%s cannot run on the log %s, which was retired, as %s records: name another month or log",
			t.Month, log, p.HeadsFile(log))
	}
	last := dates.LastMonth(time.Now())
	before, _ := p.Invitation.Terms(last) // a month without terms has no consortium
	after, _ := v.Terms(last)
	switch {
	case o.Log != "" && t.Version == 1 && log != p.Log:
		u.Warn("under version 1 of the invitation, a new log applies to open months too, whatever --from says: " +
			"have everybody join between two sessions, or first upgrade with --format 2")
	case o.From == "" && before.Consortium != nil && after.Consortium != nil &&
		before.Excerpt().Log != after.Excerpt().Log:
		u.Warn("without --from, a new log applies to open months too: have everybody join between two sessions")
	}
	return err
}

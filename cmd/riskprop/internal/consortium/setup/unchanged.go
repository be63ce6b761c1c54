package setup

import (
	"bytes"
	"time"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
)

// warnOfFrom warns if --from has no effect, and says how to get what the operator probably meant.
// The amendment a is the one that produced j.invitation.
func (o InviteOptions) warnOfFrom(j *joiner, a config.Amendment) {
	before := j.party.Invitation
	if o.From == "" || before == nil {
		return
	}
	first := firstMonth(j.invitation)
	setsTerms := o.Files != nil || o.Session+o.Codes+o.Log != ""
	setsServers := o.Server != nil || o.CA != "" || o.SharedAccount != nil
	switch {
	case setsServers && !setsTerms:
		j.Warn("--from %s has no effect, because the servers and the CA apply to all months: "+
			"have the parties join only when the change is to take effect", o.From)
	case o.From < first:
		j.Warn("--from %s adds no month before the invitation's first month, %s: to start earlier, run "+
			"riskprop invite --from %[1]s with nothing else", o.From, first)
	case !sameTerms(before, j.invitation, o.From):
	case !setsTerms && before.Digest() == j.invitation.Digest():
		j.Warn("--from %s has no effect by itself: add the public files, --session, --codes or --log "+
			"that are to apply from that month on", o.From)
	default:
		from, isChange := o.originOf(before, a)
		const text = "--from %s has no effect on that month, because these terms already apply %s: %s"
		since := config.Months{From: from}.Phrase()
		if isChange && from < o.From {
			j.Warn(text, o.From, since, "to postpone them, first invite with --from "+from+" and the former settings "+
				"and files (for a change of members or keys, the public files of all parties, and any --codes "+
				"and --session), then run this command again, and then repeat any changes to later months")
		} else if before.Digest() == j.invitation.Digest() {
			j.Warn(text, o.From, since, "to change them, give an edited file or another setting")
		}
	}
}

// originOf returns the first month of the latest edition that gave month a.From the amendment's
// terms, which it must have in v. The boolean is false if no edition has changed that month so.
func (o InviteOptions) originOf(v *config.Invitation, a config.Amendment) (from string, found bool) {
	months := editionMonths(v)
	inEffect := true // whether the month has these terms after edition i+1
	for i := len(months) - 1; i > 0; i-- {
		past := v.AsOf(i)
		amended, err := o.amend(past, a)
		wasInEffect := err == nil && sameTerms(past, amended, a.From)
		if inEffect && !wasInEffect && months[i] <= a.From {
			return months[i], true
		}
		inEffect = wasInEffect
	}
	return firstMonth(v), false
}

// sameTerms reports whether two invitations both cover month, with the same terms and parties.
func sameTerms(v, w *config.Invitation, month string) bool {
	a, errA := v.Terms(month)
	b, errB := w.Terms(month)
	if errA != nil || errB != nil || a.Consortium == nil || b.Consortium == nil {
		return false
	}
	return a.Digest == b.Digest && bytes.Equal(a.Consortium.Marshal(), b.Consortium.Marshal())
}

// sayUnchanged tells the operator about settings that stay unchanged, where that may be a surprise.
func (o InviteOptions) sayUnchanged(u *ui.UI, p *config.Party, after *config.Invitation) {
	before := p.Invitation
	if before == nil {
		return
	}
	unchanged := before.Digest() == after.Digest()
	last, err := after.Terms("last")
	from := adviseFrom(p, after)
	isOpen := err == nil && from != ""
	var outdated []string
	if isOpen && o.Files != nil && (o.From == "" || unchanged) {
		outdated = withFormerKeys(last.Consortium, after.Consortium())
	}
	switch {
	case o.Repeat != "":
		if o.Session == "" {
			u.Note("without --session, the repeat keeps the settings that its month had")
		}
	case outdated != nil:
		u.Warn("%s keeps its terms, with the former keys of %s: unless its session has begun, "+
			"run this same command with %s", last.Month, human.List(outdated), from)
	case unchanged:
		if o.Session+o.Codes+o.Accounts+o.From == "" && o.Files == nil {
			u.Note("to apply an edited file, name it with --session or --codes")
		}
	case isOpen && o.From == "" && (o.Session+o.Codes != "" || len(o.Files) > 1):
		u.Note("every month up to %s keeps its terms: to change them too, run this same command with %s; "+
			"a month that has run needs --repeat instead", last.Month, from)
	}
}

// adviseFrom says which --from applies a change to the past months that can still run under v. It
// returns "" if there are none. Only the log shows which of them have run.
func adviseFrom(p *config.Party, v *config.Invitation) string {
	last, oldest := dates.LastMonth(time.Now()), ""
	for ago := range config.MonthsBack {
		t, err := v.Terms(dates.AddMonths(last, -ago))
		if err != nil || t.Consortium == nil {
			break
		}
		retired, _ := p.HasHeads(t.Excerpt().Log) // on error, the month may still be open
		if !retired && !t.Expired() {
			oldest = t.Month
		}
	}
	const howToTell = " (riskprop status --month MONTH shows that)"
	switch oldest {
	case "":
		return ""
	case last:
		return "--from " + last
	case dates.AddMonths(last, 1-config.MonthsBack): // neither a first month nor a deadline limits the open months
		return "the first month that has not run" + howToTell + ", such as --from " + last
	}
	return "--from " + oldest + ", the oldest month that may still be open, " +
		"or with the month after the latest one that has run" + howToTell
}

// withFormerKeys returns the members of c that have other signing or sealing keys in latest. A new
// login does not count, since the servers admit the latest login for every month.
func withFormerKeys(c, latest *config.Consortium) (names []string) {
	for _, p := range c.Members {
		if q, found := latest.Find(p.Name); found && !p.SameKeys(q) {
			names = append(names, p.Name)
		}
	}
	return names
}

package audit

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/internal/prose"
	"riskprop/schema"
)

// Conclusion returns the verdict, the deviations and the warnings, for the end of a replay.
func (r *Report) Conclusion() string {
	if rest, verified := strings.CutPrefix(r.Verdict, holdsPrefix); verified {
		return r.lead("Verified: " + rest)
	}
	return r.lead(r.Verdict)
}

// Summary is like [Report.Text] without the tables of rounds.
func (r *Report) Summary() string {
	text := r.lead(r.Verdict) + "\n"
	for _, s := range r.Sessions {
		text += s.heading() + "\n"
	}
	return text + strings.Join(r.notes(), "\n") + "\n"
}

// lead returns a verdict with the deviations and the warnings.
func (r *Report) lead(verdict string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s.\n", strings.TrimSuffix(verdict, "."))
	for _, line := range r.deviations() {
		fmt.Fprintln(&b, line)
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(&b, "Note: %s\n", warning)
	}
	return b.String()
}

// Text returns the report for a terminal: the verdict, warnings, a table of the rounds of each
// session, and what a person should look at. With all, it has every question with its answer, and a
// row for every round. Released fixtures pin its wording.
func (r *Report) Text(all bool) string {
	var b strings.Builder
	b.WriteString(r.lead(r.Verdict))
	for _, s := range r.Sessions {
		fmt.Fprintf(&b, "\n%s\n", s.heading())
		if !s.Began.IsZero() {
			b.WriteString("\n" + s.status.Table(all))
		}
	}
	b.WriteString("\n")
	if !all {
		return b.String() + strings.Join(r.notes(), "\n") + "\n"
	}
	for _, a := range r.Answers {
		b.WriteString(a.Question)
		if a.From != "" {
			fmt.Fprintf(&b, " (%s)", a.From)
		}
		fmt.Fprintf(&b, "\n  %s\n\n", strings.Join(a.Text, "\n  "))
	}
	for _, line := range r.aboutInvitation() {
		fmt.Fprintf(&b, "%s\n\n", line)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// heading names a session and its members, and says when it began and how it ended.
func (s *Session) heading() string {
	text := human.Capitalize(s.title()) + " of " + human.List(s.members)
	if s.Began.IsZero() {
		return text
	}
	return fmt.Sprintf("%s, %s: %s", text, prose.Timestamp(s.Began), s.Outcome)
}

// notes are what a person should look at next.
func (r *Report) notes() []string {
	var list texts
	for _, s := range r.Sessions {
		if s.settings != "" {
			list = append(list, s.Session+": "+s.settings)
		}
		if s.Alerts != nil {
			list = append(list, s.Session+": "+s.released())
		}
		list = slices.Concat(list, s.announced(), s.absence(), s.findings())
		if len(s.Without)+len(s.Left) > 0 {
			list = append(list, s.attendance()...)
		}
		switch {
		case s.Bank != nil && s.Protocol == schema.Keygen && s.Bank.Difference == "":
			list = append(list, s.replayed())
		case s.Bank != nil:
			list = append(list, s.scoresAnswer()...)
		}
	}
	for _, s := range r.Sessions {
		if s.History != "" {
			list.addf("History of %s: %s", s.Session, s.History)
		}
	}
	for _, c := range r.consortia() {
		list.addf("Consortium: %s", c.Fingerprint)
	}
	return slices.Concat(list, r.aboutInvitation(), texts{"With --all, this answers all questions of an auditor."})
}

// aboutInvitation says how the consortium's fingerprint relates to the one that the members know.
func (r *Report) aboutInvitation() texts {
	switch {
	case r.Invitation != "":
		return texts{"Fingerprint of the invitation: " + r.Invitation + ". " + ofInvitation}
	case !r.Consortium.Compared:
		return texts{notInvitation}
	}
	return nil
}

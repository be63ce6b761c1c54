package audit

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/schema"
)

// wording holds the phrases that differ between variants of the text report.
type wording struct {
	hash, consortium, hint string
	outcome                func(stored string) string
	caveats                bool // whether to say if keys were verified, and what the records prove
}

var (
	currentWording = wording{"Transcript hash", "Consortium fingerprint", "Add --all for the full report.",
		displayOutcome, true}

	// releasedWording is the wording of past releases, which their test fixtures expect. It is used
	// by Text(false), which no command calls.
	releasedWording = wording{"History", "Consortium", "With --all, this answers all questions of an auditor.",
		func(stored string) string { return stored }, false}
)

// Summary is like [Report.Text] without the tables of rounds.
func (r *Report) Summary() string {
	text := r.lead(r.Verdict) + "\n"
	for _, s := range r.Sessions {
		text += s.heading(displayOutcome(s.Outcome)) + "\n"
	}
	return text + r.notes(currentWording)
}

// Conclusion returns the human-readable verdict, deviations and warnings. If a session has no
// result or fails verification, the first line says so.
func (r *Report) Conclusion() string { return r.lead(r.displayVerdict()...) }

// lead returns the report's opening lines: verdict, followed by the deviations and warnings.
func (r *Report) lead(verdict ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s.\n", strings.TrimSuffix(joinLines(verdict, "\n"), "."))
	for _, line := range r.deviations() {
		fmt.Fprintln(&b, human.Inline(line))
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(&b, "Note: %s\n", human.Inline(warning))
	}
	return b.String()
}

// joinLines is like [strings.Join], but keeps each of lines on one line, even if it names a file
// whose name has a line feed.
func joinLines(lines []string, separator string) string {
	var inline []string
	for _, line := range lines {
		inline = append(inline, human.Inline(line))
	}
	return strings.Join(inline, separator)
}

// Text formats the report for a terminal: the verdict, warnings, a table of each session's rounds,
// and closing notes. If all is set, the tables list every round, and the audit questions and
// answers replace the notes.
func (r *Report) Text(all bool) string {
	var b strings.Builder
	words := releasedWording
	if all {
		words = currentWording
	}
	b.WriteString(r.lead(r.Verdict))
	for _, s := range r.Sessions {
		fmt.Fprintf(&b, "\n%s\n", s.heading(words.outcome(s.Outcome)))
		if !s.Began.IsZero() {
			b.WriteString("\n" + s.status.Table(all))
		}
	}
	b.WriteString("\n")
	if !all {
		return b.String() + r.notes(words)
	}
	for _, a := range r.Answers {
		b.WriteString(a.Question)
		if a.From != "" {
			fmt.Fprintf(&b, " (%s)", a.From)
		}
		fmt.Fprintf(&b, "\n  %s\n\n", joinLines(a.Text, "\n  "))
	}
	for _, line := range r.aboutInvitation() {
		fmt.Fprintf(&b, "%s\n\n", line)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// heading names a session and its members, and says when it began and how it ended.
func (s *Session) heading(outcome string) string {
	text := human.Capitalize(s.title()) + " of " + human.List(s.members)
	if s.Began.IsZero() {
		return text
	}
	return fmt.Sprintf("%s, %s: %s", text, human.Timestamp(s.Began), outcome)
}

// notes returns the short report's closing section: noteworthy session details and the hashes to
// compare.
func (r *Report) notes(words wording) string {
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
			list = append(list, s.attendanceWith(words.outcome(s.Outcome))...)
		}
		switch {
		case s.Bank != nil && s.Protocol == schema.Keygen && s.Bank.Difference == "":
			list = append(list, s.replaySummary())
		case s.Bank != nil:
			list = append(list, s.scoresAnswer()...)
		}
	}
	if r.Holds && words.caveats {
		list = append(list, r.each((*Session).describeKey)...)
		list = append(list, r.scope())
	}
	for _, s := range r.Sessions {
		if s.History != "" {
			list.addf("%s of %s: %s", words.hash, s.Session, s.History)
		}
	}
	if r.Invitation == "" { // an invitation's fingerprint covers the members and their keys
		for _, c := range r.consortia() {
			list.addf("%s: %s", words.consortium, c.Fingerprint)
		}
	}
	return joinLines(slices.Concat(list, r.aboutInvitation(), texts{words.hint}), "\n") + "\n"
}

// aboutInvitation returns a note, if needed, that distinguishes the invitation fingerprint from the
// consortium fingerprint.
func (r *Report) aboutInvitation() texts {
	switch {
	case r.Invitation != "":
		return texts{"Full fingerprint of the invitation: " + r.fullFingerprint + ". " + ofInvitation}
	case !r.Consortium.Compared:
		return texts{notInvitation}
	}
	return nil
}

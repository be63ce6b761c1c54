package audit

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/audit/internal/register"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/party/internal/page"
)

//go:embed register.html
var registerText string

const (
	legend = "Each bank's column counts the scores released to it over all runs. ≤ marks an upper bound, " +
		"and ? runs or numbers that are unknown. A month with ! has a deviation."
)

// Text formats the register for a terminal: a table of months, the deviations, and session details
// for months that the table does not fully describe. If all is set, it details every month.
func (r *Register) Text(all bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Register of the invitation %s: %s.\n\n", r.Invitation, r.headline())
	banks := r.banks()
	table := human.Table{Left: []int{0, 1, 2, 3, 4, 5}}
	table.Add(append([]string{"month", "state", "runs", "terms", "basis", "transcript hash"}, banks...)...)
	for _, m := range r.Months {
		name := m.Month
		if m.Deviations != nil {
			name += " !"
		}
		cells := []string{name, m.State, runsCell(m), termsCell(m), m.Basis, transcriptCell(m)}
		for _, bank := range banks {
			cells = append(cells, releasedCell(m, bank))
		}
		table.Add(cells...)
	}
	totals := []string{"total", "", "", "", "", ""}
	for _, bank := range banks {
		totals = append(totals, r.Total.released(bank))
	}
	table.Add(totals...)
	b.WriteString(table.String())
	section := func(title string, lines []string) {
		if len(lines) > 0 {
			fmt.Fprintf(&b, "\n%s:\n", title)
		}
		for _, line := range lines {
			b.WriteString(indented(line))
		}
	}
	section("Deviations", r.Deviations)
	for _, m := range r.Months {
		if all || !isPlain(m) {
			section(m.Month, append(readiness(m), sessionLines(m.Sessions, all)...))
		}
	}
	section("Sessions outside these months", sessionLines(r.Outside, all))
	section("Notes", append(texts{legend}, r.Notes...))
	return b.String()
}

// HTML renders the register as an HTML page.
func (r *Register) HTML() []byte {
	const banksPerTable = 6
	return page.Render(registerText, template.FuncMap{
		"headline": r.headline, "runs": runsCell, "terms": termsCell, "released": releasedCell,
		"readiness": readiness, "describe": describeEntry, "time": human.Timestamp,
		"total": r.Total.released, "agreed": r.agreedTerms, "join": strings.Join,
		"legend": func() string { return legend },
		"banks":  func() [][]string { return slices.Collect(slices.Chunk(r.banks(), banksPerTable)) },
	}, r)
}

func (r *Register) headline() string {
	count := "no deviation"
	if len(r.Deviations) > 0 {
		count = human.Count(len(r.Deviations), "deviation")
	}
	done := slices.DeleteFunc(slices.Clone(r.Months), func(m *row) bool { return m.State != register.StateDone })
	text := fmt.Sprintf("%d of %s done, %s", len(done), human.Count(len(r.Months), "month"), count)
	if r.From != "" {
		text = periodText(r.From, r.Until) + ", " + text
	}
	if r.Total.Incomplete {
		text += ". Some runs may be missing"
	}
	if r.UncheckedUntil != "" {
		text += ". Not checked: any months up to " + r.UncheckedUntil
	}
	if r.Omitted != nil {
		text += ". Not checked, because of --since: " + human.Shorten(r.Omitted)
	}
	return text
}

func periodText(from, until string) string {
	if from == until {
		return from
	}
	return from + " to " + until
}

// agreedTerms summarizes the agreed terms using [register.MainTerms]. Consecutive months with the
// same summary share one line.
func (r *Register) agreedTerms() (lines texts) {
	from := ""
	for i, m := range r.Months {
		from = cmp.Or(from, m.Month)
		terms, rest := register.MainTerms(m.Agreed), r.Months[i+1:]
		if len(rest) == 0 || rest[0].Month != dates.AddMonths(m.Month, 1) ||
			register.MainTerms(rest[0].Agreed) != terms {
			lines.addf("%s: %s.", periodText(from, m.Month), terms)
			from = ""
		}
	}
	return lines
}

func (t total) released(bank string) string {
	text := countText(t.Released[bank], t.AtMost)
	if t.Incomplete {
		text += "+?"
	}
	return text
}

func (r *Register) banks() (names []string) {
	for _, m := range r.Months {
		names = slices.AppendSeq(append(names, m.Members...), maps.Keys(m.Released))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// isPlain reports whether the month needs no details beyond its table row.
func isPlain(r *row) bool {
	if len(r.Sessions) == 0 {
		return r.Ready == nil
	}
	return r.State == register.StateDone && len(r.Sessions) == 1 && r.Sessions[0].Notes == nil &&
		r.Sessions[0].Without == nil
}

func runsCell(r *row) string {
	count := strconv.Itoa(r.Runs)
	if r.Incomplete {
		count += "+?"
	}
	switch {
	case r.State == register.StateUnknown && r.Runs == 0:
		return "?"
	case r.MaxRuns == 0:
		return count
	}
	return fmt.Sprintf("%s of %d", count, r.MaxRuns)
}

// termsCell returns the table cell that shows whether the month's sessions followed the agreed
// terms. If the sessions differ, it shows the worst status.
func termsCell(r *row) string {
	worstFirst := []string{register.TermsOther, register.TermsUnsigned, register.TermsEarlier, register.TermsAgreed}
	for _, terms := range worstFirst {
		if slices.ContainsFunc(r.Sessions, func(e *entry) bool { return e.Terms == terms }) {
			return terms
		}
	}
	return human.Unknown
}

// transcriptCell returns the abbreviated transcript hash of the month's last successful session,
// preferring sessions that did not deviate from the terms.
func transcriptCell(r *row) string {
	var agreed, other string
	for _, e := range r.Sessions {
		switch {
		case e.Status != heads.StatusResult:
		case e.Terms == register.TermsOther:
			other = e.Transcript
		default:
			agreed = e.Transcript
		}
	}
	return fmt.Sprintf("%.10s", cmp.Or(agreed, other, human.Unknown))
}

func releasedCell(r *row, bank string) string {
	count, found := r.Released[bank]
	unknown := isIncomplete(r)
	switch {
	case slices.Contains(r.Absent, bank):
		return "absent"
	case !found && !slices.Contains(r.Members, bank):
		return human.Unknown
	case unknown && !found:
		return "?"
	case unknown:
		return countText(count, r.AtMost) + "+?"
	}
	return countText(count, r.AtMost)
}

func countText(count int, atMost bool) string {
	if atMost {
		return "≤" + strconv.Itoa(count)
	}
	return strconv.Itoa(count)
}

// readiness lists which members did and did not report that they were ready to run the month. It
// returns nil unless the month is open or missed and has no runs. It also returns nil if the row is
// based only on exported files.
func readiness(r *row) (list texts) {
	if (r.State != register.StateOpen && r.State != register.StateMissed) || r.Runs > 0 ||
		r.Basis == register.BasisExports {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(r.Members), func(name string) bool {
		return slices.Contains(r.Ready, name)
	})
	list.addf("Reported ready: %s. Did not report ready: %s.",
		cmp.Or(strings.Join(r.Ready, ", "), "nobody"), cmp.Or(strings.Join(others, ", "), "nobody"))
	return list
}

// describeEntry summarizes the session's outcome, participants and released scores.
func describeEntry(e *entry) string {
	sentences := texts{human.Capitalize(displayOutcome(e.Outcome))}
	if e.Members != nil {
		sentences.addf("Begun on %s by %s", e.Began.Format(time.DateOnly), human.List(e.Members))
	}
	if len(e.Absent) > 0 {
		sentences.addf("Absent: %s", human.List(e.Absent))
	}
	var counts texts
	for _, name := range slices.Sorted(maps.Keys(e.Released)) {
		counts.addf("%s %s", name, countText(e.Released[name], e.AtMost))
	}
	if counts != nil {
		sentences.addf("Released: %s", strings.Join(counts, ", "))
	} else if e.Run {
		sentences.addf("Scores were sent, so it counts as a run")
	}
	if e.RecordedBy != "" {
		sentences.addf("From heads saved by %s", human.List(append([]string{e.RecordedBy}, e.ConfirmedBy...)))
	}
	for _, note := range e.Notes {
		sentences = append(sentences, human.Capitalize(note))
	}
	return strings.Join(sentences, ". ") + "."
}

func sessionLines(entries []*entry, all bool) (lines []string) {
	for _, e := range entries {
		line := e.Session + ": " + describeEntry(e)
		if all && e.Transcript != "" {
			line += " Transcript hash: " + e.Transcript
		}
		lines = append(lines, line)
	}
	return lines
}

// indented returns text as one indented line, with spaces in place of unprintable characters.
func indented(text string) string {
	separates := func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }
	return "  " + strings.Join(strings.FieldsFunc(text, separates), " ") + "\n"
}

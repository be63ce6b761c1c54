package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

// Reported is the label of an account that its bank has reported already. Its initial score may say
// so, and then it is no merit to rank it first.
const Reported = "reported"

// Cleared is the outcome of an investigation that found nothing.
const Cleared = "cleared"

// outcome returns what a label says of an investigation: Reported, Cleared or nothing. A bare 0 or
// "no" clears nobody: files for training have it on every account that was never looked at.
func outcome(label string) string {
	switch {
	case slices.Contains([]string{Reported, "sar", "str", "sarfiled", "strfiled"}, tabular.Fold(label)):
		return Reported
	case tabular.Clears(label):
		return Cleared
	}
	return ""
}

// ParseLabels parses a file with the columns id and label: accounts of which it is known what they
// are, such as launderers. It leaves out accounts whose label is negative or undecided, such as 0,
// FALSCH, cleared or pending. Any other text counts: see [Ledger.ReadLabels] for a report of that.
func ParseLabels(f File) (map[string]string, error) {
	labels, err := new(Ledger).ReadLabels(f)
	return labels.ByID, err
}

// Labels are the labelled accounts of a bank, and how their file was understood.
type Labels struct {
	ByID     map[string]string // as from ParseLabels
	Outcomes map[string]string // Reported or Cleared, for the accounts that have been investigated
	Summary  string            // for the user: which labels were counted, and which not
	Warnings []string          // for the user: unknown words and skipped lines
}

// ReadLabels is like [ParseLabels], and spells each IBAN as the ledger's account does.
func (l *Ledger) ReadLabels(f File) (Labels, error) {
	t, err := open(f, []string{"id", "label"}, 2)
	if err != nil {
		return Labels{}, err
	}
	t.respell = l.speller()
	t.ignored = nil
	t.reader.IsData = func(row []string) bool { return l.hasAccount(row[t.Field[0]]) }
	byID := make(map[string]string)
	lines := make(map[string]int)
	meanings := make(map[string]tabular.Label)
	counted := map[string]int{}
	ignored := map[string]int{}
	unknown := map[string]int{}
	outcomes := make(map[string]string)
	outcomeOf := make(map[string]string)
	err = t.each(func() error {
		id, err := t.newID(0, lines)
		if err != nil {
			return err
		}
		if cause := asNumber(id); cause != "" && l.Rules.Reconcile {
			t.warn(cause)
		}
		label := t.Text(1)
		if _, seen := meanings[label]; !seen {
			meanings[label], outcomeOf[label] = tabular.ClassifyLabel(label), outcome(label)
		}
		if outcomeOf[label] != "" {
			outcomes[id] = outcomeOf[label]
		}
		switch meaning := meanings[label]; {
		case meaning == tabular.Positive && tabular.Fold(label) == Reported:
			byID[id] = Reported
			ignored[Reported]++
		case meaning == tabular.Unknown:
			unknown[label]++
			fallthrough
		case meaning == tabular.Positive:
			byID[id] = label
			counted[label]++
		default:
			ignored[label]++
		}
		return nil
	})
	summary := fmt.Sprintf("%s: counted as launderers: %s; not counted: %s",
		f.Name, QuoteCounts(counted), QuoteCounts(ignored))
	labels := Labels{byID, outcomes, summary, t.warnings()}
	if len(unknown) > 0 {
		labels.Warnings = append(labels.Warnings, fmt.Sprintf(
			"%s: unknown labels count as launderers: %s; write 0 or cleared for accounts that are none",
			f.Name, QuoteCounts(unknown)))
	}
	return labels, err
}

// ReadLabelDates returns the dates in the optional column date of a file of labels, by id. A month,
// such as 2026-11, stands for its middle.
func (l *Ledger) ReadLabelDates(f File) (map[string]Date, error) {
	const idColumn, dateColumn = 0, 2
	t, err := open(f, []string{"id", "label", "date"}, 2)
	if err != nil {
		return nil, err
	}
	t.reader.IsData = func(row []string) bool { return l.hasAccount(row[t.Field[idColumn]]) }
	dates, spell := make(map[string]Date), l.speller()
	return dates, t.each(func() error {
		text := t.Text(dateColumn)
		if date := cmp.Or(parseDate(text), parseDate(text+"-15")); date != 0 {
			dates[spell(t.Text(idColumn))] = date
		} else if text != "" {
			return t.refuse(dateColumn,
				"write the day or month of the payments that the outcome concerns, as 2026-11-03 or 2026-11")
		}
		return nil
	})
}

// speller returns a function that maps any spelling of an account's id to the ledger's.
func (l *Ledger) speller() func(id string) string {
	spelled := make(map[string]string) // a ledger of protocol 4 has ids as they were written
	for _, a := range l.Accounts {
		if normal := NormalizeID(a.ID); normal != a.ID {
			spelled[normal] = a.ID
		}
	}
	return func(id string) string {
		switch normal := NormalizeID(id); {
		case l.hasAccount(id):
			return id
		case l.hasAccount(normal):
			return normal
		default:
			return cmp.Or(spelled[normal], id)
		}
	}
}

// QuoteCounts lists the most frequent labels for a message, with their numbers of accounts.
// It is exported for riskprop's own commands.
func QuoteCounts(accounts map[string]int) string {
	const limit = 20
	labels := slices.Sorted(maps.Keys(accounts))
	slices.SortStableFunc(labels, func(a, b string) int { return accounts[b] - accounts[a] })
	var list []string
	for _, label := range labels[:min(limit, len(labels))] {
		list = append(list, fmt.Sprintf("%s (%d)", Quote(label), accounts[label]))
	}
	if len(labels) > limit {
		list = append(list, fmt.Sprintf("and %d more", len(labels)-limit))
	}
	return cmp.Or(strings.Join(list, ", "), "none")
}

// Unreported returns a ranking of account ids without those that are reported already.
func Unreported(ranking []string, labels map[string]string) []string {
	return slices.DeleteFunc(slices.Clone(ranking), func(id string) bool { return labels[id] == Reported })
}

// Curve says how well a ranking finds the labelled accounts: it has the precision at each of them,
// the share of labelled accounts among all that rank as high or higher.
type Curve []float64

// NewCurve judges a ranking of account ids by the labels.
func NewCurve(ranking []string, labels map[string]string) Curve {
	var c Curve
	for i, id := range ranking {
		if _, labelled := labels[id]; labelled {
			c = append(c, float64(len(c)+1)/float64(i+1))
		}
	}
	return c
}

// AtFifth returns the precision of the shortest list that has a fifth of the labelled accounts.
func (c Curve) AtFifth() float64 { return c[(len(c)+4)/5-1] }

// Average returns the average precision.
func (c Curve) Average() float64 {
	sum := 0.0
	for _, precision := range c {
		sum += precision / float64(len(c))
	}
	return sum
}

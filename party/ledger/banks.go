package ledger

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/party/ledger/internal/idtable"
	"riskprop/party/ledger/tabular"
)

// Banks returns the sorted bank names in f.Transactions, always including own, the caller's bank.
// Names that differ from the caller's only in case, accents, spacing, punctuation or character
// width are omitted as typos. Banks may miss names in rows that [Files.Read] rejects.
func (f Files) Banks(own string) ([]string, error) {
	t, err := open(f.Transactions, []string{"bank_source", "bank_destination"}, 2)
	if errors.Is(err, tabular.ErrEmpty) {
		t, err = openTransactions(f.Transactions, open) // reopen for an error that lists all required columns
	}
	if err != nil {
		return nil, err
	}
	t.reader.Keys(tabular.Column(t.reader.Header, "id_source"), tabular.Column(t.reader.Header, "id_destination"))
	banks := map[string]bool{own: true}
	// If a row names a new bank, parse returns the row's bank names in w's id fields.
	parse := func(t *table, w *row) error {
		if !banks[t.Text(0)] || !banks[t.Text(1)] {
			w.source.id, w.destination.id = t.Text(0), t.Text(1)
		}
		return nil
	}
	_ = (&reader{batch: firstBatch}).each(t, parse, func(w *row) error {
		for _, name := range [2]string{w.source.id, w.destination.id} {
			if name != "" && !banks[name] && tabular.Fold(name) != tabular.Fold(own) {
				banks[strings.Clone(name)] = true
			}
		}
		return nil
	})
	return slices.Sorted(maps.Keys(banks)), nil
}

// bank is a bank named in the input files.
type bank struct {
	name     string
	member   bool          // whether the bank takes part in the session
	accounts idtable.Table // maps account ids to indexes in reader.endpoints
	hasLower bool          // whether any account id may contain a lower-case letter
}

// parseBank returns the bank named in the given column of the current row.
func (r *reader) parseBank(t *table, column int) (*bank, error) {
	text := t.Text(column)
	if b, seen := r.banks[text]; seen {
		return b, nil
	}
	if text == "" {
		return nil, t.errorf(column, "the bank name is missing")
	}
	folded := tabular.Fold(text)
	alike := r.members[folded]
	member := slices.Contains(alike, text)
	if !member && alike != nil {
		matchesFolded := r.ledger.Rules.Reconcile && folded != ""
		if matchesFolded || indexFold(alike, text) >= 0 {
			return nil, t.errorf(column, "bank %s is spelled %s in the consortium: use the same spelling",
				Quote(text), printable(alike[0]))
		}
	}
	return &bank{name: text, member: member}, nil
}

// addBank returns the known bank with b's name. If there is none, it registers b, and warns if the
// name looks like a placeholder or typo.
func (r *reader) addBank(t *table, b *bank) *bank {
	if known, seen := r.banks[b.name]; seen {
		return known
	}
	b.name = strings.Clone(b.name)
	r.banks[b.name] = b
	r.others = append(r.others, b)
	folded, others := tabular.Fold(b.name), r.names
	if b.member { // check members too: Banks may have copied a mistyped name into the member list
		others = append([]string{r.ledger.Bank}, r.members[folded]...)
	} else if tabular.IsPlaceholder(b.name) && (r.list == nil || r.list.forReport) {
		t.warn(fmt.Sprintf("bank %s is treated as a non-member", Quote(b.name)))
	}
	for _, other := range others[:min(len(others), 100)] {
		if other != b.name && resembles(folded, tabular.Fold(other)) {
			t.warn(fmt.Sprintf("bank %s is treated as a different bank from %s: correct it if it is mistyped",
				Quote(b.name), Quote(other)))
		}
	}
	return b
}

// Isolation returns a warning if no transaction names another member, and otherwise "". The usual
// cause is that the data call the members by other names, such as their BICs.
func (l *Ledger) Isolation() string { return l.isolation }

// isolation returns the value of [Ledger.Isolation] for the rows read so far.
func (r *reader) isolation() string {
	if len(r.names) < 2 || slices.ContainsFunc(r.others, func(b *bank) bool { return b.member }) {
		return ""
	}
	own := r.ledger.Bank
	members := slices.DeleteFunc(slices.Clone(r.names), func(name string) bool { return name == own })
	text := fmt.Sprintf("no payment joins %s with another member (%s), so no risk passes between them",
		own, strings.Join(members, ", "))
	if len(r.others) == 0 {
		return text + ": check that its data include the payments with other banks"
	}
	var names []string
	for _, b := range r.others {
		names = append(names, b.name)
	}
	return fmt.Sprintf("%s: its data name the banks %s; if these include members, use the members' names, "+
		"or list the codes under banks in the mapping", text, QuoteAll(names))
}

// printable returns name, quoted only if it needs escaping or truncation.
func printable(name string) string {
	if quoted := Quote(name); quoted != `"`+name+`"` {
		return quoted
	}
	return name
}

// resembles reports whether two names, normalized by [tabular.Fold], are equal or differ by a
// likely typo: one letter added, removed or replaced, or two adjacent letters swapped. A difference
// is assumed to be intentional if it involves a digit, if it replaces the first or last letter
// (bank-a, bank-b), or if both names are shorter than 4 bytes.
func resembles(a, b string) bool {
	if a == b || max(len(a), len(b)) < 4 {
		return a == b
	}
	size := len(a)
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	inner := len(a) < size && len(a) > 1
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	swapped := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
	inserted := len(a)+len(b) == 1
	replaced := inner && len(a) == 1 && len(b) == 1
	return !strings.ContainsFunc(a+b, isDigit) && (inserted || swapped || replaced)
}

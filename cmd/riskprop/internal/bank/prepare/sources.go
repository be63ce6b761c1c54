package prepare

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// mainSource is the name of the layout at the top of a mapping.
const mainSource = "main"

// layout is one form of table, with what has been read in that form.
type layout struct {
	config.Source
	clock  clock
	kindOf map[string]uint16
	sides  [2]int // rows of statements: credits and debits
	used   bool
	system int // the first layout with its name
}

// layoutsIn returns the layouts of a mapping. The one at its top also reads the tables of accounts.
func layoutsIn(m *config.Map) (all []*layout) {
	sources := slices.Clone(m.Sources)
	if m.Transactions != (config.TransactionColumns{}) || m.Accounts.ID != "" {
		sources = append(sources, config.Source{Name: mainSource, Map: *m})
	}
	for _, s := range sources {
		t := m.Time
		t.Layout, t.ExportZone = s.Time.Layout, cmp.Or(s.Time.ExportZone, t.ExportZone)
		l := &layout{Source: s, clock: newClock(t), kindOf: make(map[string]uint16)}
		l.system = slices.IndexFunc(sources, func(other config.Source) bool { return other.Name == s.Name })
		if !s.AllCash {
			l.kindOf[""] = 0
		}
		all = append(all, l)
	}
	return all
}

// oneSided reports whether the rows name no other party, like those of cash and cards.
func (l *layout) oneSided() bool {
	return l.Transactions.Counterparty == "" && l.Transactions.Source == ""
}

// maps reports whether any layout names a column of transactions.
func (n *network) maps(column int) bool {
	return slices.ContainsFunc(n.layouts, func(l *layout) bool {
		columns, _ := columnsOf(&l.Map)
		return columns[column] != ""
	})
}

// lastElements returns the end of a file's path, with slashes.
func lastElements(file string, count int) string {
	full, _ := filepath.Abs(file) // empty without a working directory
	elements := strings.Split(filepath.ToSlash(cmp.Or(full, file)), "/")
	return strings.Join(elements[max(0, len(elements)-count):], "/")
}

// matchesPath reports whether the last elements of a file's path match a pattern, in any case.
func matchesPath(patterns []string, file string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		end := lastElements(file, 1+strings.Count(pattern, "/"))
		ok, _ := path.Match(config.FoldValue(pattern), config.FoldValue(end))
		return ok
	})
}

// openAs opens a file in a layout. If only its columns do not fit, it also returns the closed table.
func (n *network) openAs(l *layout, file string) (*table, error) {
	opened, err := tables.Open(file, tableOptions(&l.Map))
	if err != nil {
		return nil, withRemedy(err)
	}
	t := &table{Table: opened, network: n, layout: l, blanks: make(map[string]bool)}
	err = t.find(&l.Map)
	if err == nil && t.patterns() != nil && !matchesPath(t.patterns(), file) {
		err = fmt.Errorf("the path does not match files: %s", ledger.QuoteAll(t.patterns()))
	}
	if err == nil && !t.customers && l.oneSided() && l.Files == nil && partyRole.count(t.Header) > 1 {
		err = errors.New("the table seems to name a second party: if not, give the source a pattern under files")
	}
	if err != nil {
		return t, errors.Join(err, t.Close())
	}
	return t, nil
}

// match opens a file in the layout that fits it.
func (n *network) match(file string) (t *table, err error) {
	l := n.layouts[0]
	if n.described.Sources != nil {
		l, err = n.bestLayout(file)
		if err != nil {
			return nil, err
		}
	}
	t, err = n.openAs(l, file)
	if t != nil && err != nil {
		return nil, t.explain(err)
	}
	return t, err
}

// bestLayout tries the header of a file in each layout.
func (n *network) bestLayout(file string) (*layout, error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: a mapping with sources cannot read a pipe: save the table as a file", file)
	}
	var fits []*table
	var reasons, header []string
	var unreadable error
	for _, l := range n.layouts {
		t, err := n.openAs(l, file)
		name := ledger.Quote(l.Name)
		if t == nil {
			unreadable = err
			continue
		}
		if len(t.Header) > len(header) {
			header = t.Header
		}
		if l.Transactions == (config.TransactionColumns{}) {
			name = "accounts"
		}
		if err == nil {
			err = t.Close()
		}
		if err == nil {
			fits = append(fits, t)
		} else {
			reasons = append(reasons, fmt.Sprintf("%s: %v", name, err))
		}
	}
	var best *layout
	var names []string
	for _, t := range fits {
		if !slices.ContainsFunc(fits, t.yieldsTo) {
			best = t.layout
			names = append(names, best.Name)
		}
	}
	switch {
	case header == nil:
		return nil, unreadable
	case best == nil:
		return nil, fmt.Errorf("%s fits no source (%s); the header has %s; add its layout under sources, with the "+
			"same name if a system has changed its columns: riskprop prepare --suggest FOLDER drafts them",
			file, strings.Join(reasons, "; "), ledger.QuoteAll(header))
	case len(names) > 1:
		return nil, fmt.Errorf(`%s fits the sources %s alike: tell them apart by a pattern for the path, such as `+
			`files: "cash*.csv" or files: "2026-10/*"`, file, ledger.QuoteAll(names))
	}
	return best, nil
}

// patterns returns those that the path of the table must match, or nil.
func (t *table) patterns() []string {
	if t.customers {
		return t.layout.AccountFiles
	}
	return t.layout.Files
}

// yieldsTo reports whether another reading of the same file is more specific. A pattern counts most,
// then names over positions, transactions over accounts, and the same columns with further ones.
func (t *table) yieldsTo(other *table) bool {
	named := func(t *table) bool { return len(namesIn(t.columns)) > 0 }
	exceeds := func(a, b *table) bool {
		return slices.ContainsFunc(a.field, func(field int) bool { return !slices.Contains(b.field, field) })
	}
	switch {
	case (t.patterns() == nil) != (other.patterns() == nil):
		return t.patterns() == nil
	case named(t) != named(other):
		return named(other)
	case t.customers != other.customers:
		return t.customers
	}
	return named(t) && exceeds(other, t) && !exceeds(t, other)
}

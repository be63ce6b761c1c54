package convert

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/cmd/riskprop/internal/engine/convert/preset"
	"riskprop/cmd/riskprop/internal/engine/convert/sniff"
	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// layout is one form of table, with what has been read in that form.
type layout struct {
	config.Source
	clock  cell.Clock
	kindOf map[string]uint16
	sides  [2]int // rows of statements: credits and debits
	used   bool
	system int // the first layout with its name
}

// layoutsIn returns the layouts of a mapping. The one at its top also reads the tables of accounts.
func layoutsIn(m *config.Map) (all []*layout) {
	sources := slices.Clone(m.Sources)
	if m.Transactions != (config.TransactionColumns{}) || m.Accounts.ID != "" {
		sources = append(sources, config.Source{Name: columns.MainSource, Map: *m})
	}
	for _, s := range sources {
		t := m.Time
		t.Layout, t.ExportZone = s.Time.Layout, cmp.Or(s.Time.ExportZone, t.ExportZone)
		l := &layout{Source: s, clock: cell.NewClock(t), kindOf: make(map[string]uint16)}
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
		names, _ := columns.Names(&l.Map)
		return names[column] != ""
	})
}

// openAs opens a file in a layout. If only its columns do not fit, it also returns the closed table.
func (n *network) openAs(l *layout, file string) (*table, error) {
	opened, err := tables.Open(file, columns.TableOptions(&l.Map))
	if err != nil {
		return nil, withRemedy(err)
	}
	t := &table{Table: opened, network: n, layout: l, blanks: make(map[string]bool)}
	t.Binding, err = columns.Bind(&l.Source, t.Header)
	if err == nil && t.Patterns != nil && !columns.MatchesPath(t.Patterns, file) {
		err = fmt.Errorf("the path does not match files: %s", ledger.QuoteAll(t.Patterns))
	}
	if err == nil && !t.IsList && l.oneSided() && l.Files == nil && sniff.NamesSeveralParties(t.Header) {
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
		if !slices.ContainsFunc(fits, func(other *table) bool { return t.YieldsTo(other.Binding) }) {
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

// explain adds the place, the header and a remedy to an error of find.
func (t *table) explain(err error) error {
	hint := "; riskprop prepare --suggest FILE prints a mapping for it, and further layouts go under sources"
	bankless, _ := columns.Names(&t.layout.Map)
	bankless[columns.SourceBank] = ""
	bankless[columns.DestinationBank] = ""
	bankless[columns.CounterpartyBank] = ""
	if name := preset.Fitting(t.Header); name != "" {
		hint = ", which fits --from " + name
	} else if _, err := columns.Locate(t.Header, bankless); err == nil {
		hint = "; without source_bank, destination_bank and counterparty_bank in the mapping, " +
			"banks are taken from the IBANs"
	} else if tabular.LooksLikeData(t.Header) {
		hint = `; if the file has no header, map its columns as "column 1" and so on`
	} else if strings.ContainsFunc(err.Error(), func(r rune) bool { return r > 0x7f }) {
		hint = "; if it is garbled, name the code page under encoding"
	}
	return fmt.Errorf("%s: %w; the header has %s%s", t.place(), err, ledger.QuoteAll(t.Header), hint)
}

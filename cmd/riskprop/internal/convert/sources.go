package convert

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/preset"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// layout describes one table format and holds the state accumulated while reading such tables.
type layout struct {
	config.Source
	preset string // name of the built-in mapping in use, if any
	clock  cell.Clock
	kindOf map[string]uint16
	sides  [2]int // number of statement rows that are credits [0] and debits [1]
	used   bool
	// system identifies the source system: it is the index of the first layout with the same Name.
	// Transaction ids are deduplicated within a system.
	system int
	shapes sniff.Detectors // detects unsupported table structures; used only in layouts[system]

	surveyed       []*surveyedColumn
	surveyedByName map[string]*surveyedColumn
	statesCurrency bool        // a column, key, header or amount has named the currency of an amount
	payees         []payeeSums // by kind
}

// layouts lists the table formats that a mapping defines.
type layouts []*layout

// layoutsIn returns a layout for each of m's sources, plus one for m itself if it maps transaction
// or account columns at the top level.
func layoutsIn(m *config.Map, presetName string) (all layouts) {
	sources := slices.Clone(m.Sources)
	if m.Transactions != (config.TransactionColumns{}) || m.Accounts.ID != "" {
		sources = append(sources, config.Source{Name: columns.MainSource, Map: *m})
	}
	for _, s := range sources {
		t := m.Time
		t.Layout, t.ExportZone = s.Time.Layout, cmp.Or(s.Time.ExportZone, t.ExportZone)
		l := &layout{Source: s, preset: presetName, clock: cell.NewClock(t), kindOf: make(map[string]uint16)}
		l.surveyedByName = make(map[string]*surveyedColumn)
		l.system = slices.IndexFunc(sources, func(other config.Source) bool { return other.Name == s.Name })
		if !s.AllCash {
			l.kindOf[""] = 0
		}
		all = append(all, l)
	}
	return all
}

// oneSided reports whether l has no counterparty or payer column, as in cash and card exports.
func (l *layout) oneSided() bool {
	return l.Transactions.Counterparty == "" && l.Transactions.Source == ""
}

// hasOneDirection reports whether a statement has several rows, but only debits or only credits.
func (l *layout) hasOneDirection() bool {
	return slices.Min(l.sides[:]) == 0 && slices.Max(l.sides[:]) > 1 && !l.oneSided()
}

// hasOnlyUnstatedCredits reports whether all rows of a statement count as credits, merely because
// neither a column, nor a minus, nor the mapping states a direction.
func (l *layout) hasOnlyUnstatedCredits() bool {
	t := l.Transactions
	return l.hasOneDirection() && l.sides[debited] == 0 && t.Direction+t.Debit+t.Source == "" && l.Negative == ""
}

// hasColumn reports whether any layout maps the given transaction column.
func (all layouts) hasColumn(column int) bool {
	return slices.ContainsFunc(all, func(l *layout) bool {
		names, _ := columns.Names(&l.Map)
		return names[column] != ""
	})
}

// open opens file using l. If the file is readable but does not match l, it returns the closed
// cursor along with the error, so that the caller can show the header.
func (l *layout) open(file string) (*cursor, error) {
	opened, err := tables.Open(file, columns.TableOptions(&l.Map))
	if err != nil {
		return nil, withRemedy(err)
	}
	c := &cursor{Table: opened, layout: l, blanks: make(cellCache)}
	c.Binding, err = columns.Bind(&l.Source, c.Header)
	for field, name := range c.Header {
		// A garbled name may be a missing column, or hide the currency of one that was found.
		if invalid := tabular.CheckText(name); invalid != nil && (err != nil || slices.Contains(c.Fields, field)) {
			err = withRemedy(invalid)
		}
	}
	if err == nil && c.Patterns != nil && !columns.MatchesPath(c.Patterns, file) {
		err = fmt.Errorf("the path does not match files: %s", ledger.QuoteAll(c.Patterns))
	}
	if err == nil && !c.IsList && l.oneSided() && l.Files == nil && sniff.NamesSeveralParties(c.Header) {
		err = errors.New("the table seems to name a second party: map it as transactions.counterparty, " +
			"or else describe the table under sources, with a pattern under files")
	}
	if err != nil {
		return c, errors.Join(err, c.Close())
	}
	return c, nil
}

// open opens file using the matching layout.
func (all layouts) open(file string, hasSources bool) (c *cursor, err error) {
	l := all[0]
	if hasSources {
		l, err = all.best(file)
		if err != nil {
			return nil, err
		}
	}
	c, err = l.open(file)
	if c != nil && err != nil {
		return nil, c.explain(err)
	}
	return c, err
}

// best returns the layout that most specifically matches file's header and path. A tie is an error.
func (all layouts) best(file string) (*layout, error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: a mapping with sources cannot read a pipe: save the table as a file", file)
	}
	var fits []*cursor
	var reasons, header []string
	var unreadable error
	for _, l := range all {
		c, err := l.open(file)
		name := ledger.Quote(l.Name)
		if c == nil {
			unreadable = err
			continue
		}
		if len(c.Header) > len(header) {
			header = c.Header
		}
		if l.Transactions == (config.TransactionColumns{}) {
			name = "accounts"
		}
		if err == nil {
			err = c.Close()
		}
		if err == nil {
			fits = append(fits, c)
		} else {
			reasons = append(reasons, fmt.Sprintf("%s: %v", name, err))
		}
	}
	var best *layout
	var names []string
	for _, c := range fits {
		if !slices.ContainsFunc(fits, func(other *cursor) bool { return c.YieldsTo(other.Binding) }) {
			best = c.layout
			names = append(names, best.Name)
		}
	}
	switch {
	case header == nil:
		return nil, unreadable
	case best == nil:
		return nil, fmt.Errorf("%s matches no source (%s); the header has %s; add its layout under sources, "+
			"reusing the name if a system has changed its columns (riskprop prepare --suggest FOLDER drafts them)",
			file, strings.Join(reasons, "; "), ledger.QuoteAll(header))
	case len(names) > 1:
		return nil, fmt.Errorf(`%s matches the sources %s equally well: add a path pattern, such as `+
			`files: "cash*.csv" or files: "2026-10/*"`, file, ledger.QuoteAll(names))
	}
	return best, nil
}

// explain wraps a layout mismatch error with the location, the table's header and a suggested fix.
func (c *cursor) explain(err error) error {
	hint := "; draft a mapping with riskprop prepare --suggest FILE (additional layouts go under sources)"
	bankless, _ := columns.Names(&c.layout.Map)
	bankless[columns.SourceBank] = ""
	bankless[columns.DestinationBank] = ""
	bankless[columns.CounterpartyBank] = ""
	if errors.Is(err, tabular.ErrEncoding) {
		hint = ""
	} else if strings.Contains(err.Error(), config.FillIn) {
		hint = "; replace each " + config.FillIn + " in the mapping with a column"
	} else if name := preset.Fitting(c.Header); name != "" {
		hint = ", which fits --from " + name
	} else if _, err := columns.Locate(c.Header, bankless); err == nil {
		hint = "; without source_bank, destination_bank and counterparty_bank in the mapping, " +
			"banks are taken from the IBANs"
	} else if tabular.LooksLikeData(c.Header) {
		hint = `; if the file has no header, map its columns as "column 1" and so on`
	} else if strings.ContainsFunc(err.Error(), func(r rune) bool { return r > 0x7f }) {
		hint = "; if it is garbled, set encoding in the mapping"
	}
	return fmt.Errorf("%s: %w; the header has %s%s", c.place(), err, ledger.QuoteAll(c.Header), hint)
}

package tables

import "riskprop/party/ledger/tabular"

// Fork is a copy of a Table that parses individual lines, like [tabular.Fork]. It also appends the
// partition columns (see [Open]) to each row.
type Fork struct {
	Table
	text *tabular.Fork
}

// Fork returns a new fork of t, which must be reading delimited text.
func (t *Table) Fork() *Fork {
	f := &Fork{*t, t.Reader.Fork()}
	f.Reader = &f.text.Reader
	return f
}

// Parse makes line the current row and reports whether it succeeded. See [tabular.Fork.Parse].
func (f *Fork) Parse(line string) bool {
	if !f.text.Parse(line) {
		return false
	}
	f.Row = append(f.Row, f.partition...)
	return true
}

// Neutral reports whether parsing the current row revealed nothing new about the file's encoding or
// number formats. See [tabular.Fork.Neutral].
func (f *Fork) Neutral() bool { return f.text.Neutral() }

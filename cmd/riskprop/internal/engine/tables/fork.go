package tables

import "riskprop/party/ledger/tabular"

// Fork is like [tabular.Fork], but appends the partition columns to each row.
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

// Parse is like [tabular.Fork.Parse].
func (f *Fork) Parse(line string) bool {
	if !f.text.Parse(line) {
		return false
	}
	f.Row = append(f.Row, f.partition...)
	return true
}

// Neutral is like [tabular.Fork.Neutral].
func (f *Fork) Neutral() bool { return f.text.Neutral() }

package ledger

import "riskprop/party/ledger/tabular"

// text splits a file into the rows of a table. It is a [strictText] or an [anyText].
type text interface {
	// next sets the table's row and line. Its errors are those of [Table.Next].
	next(t *Table) error
	// review follows each row, and reports whether to go on after so many faulty ones.
	review(t *Table, problems int) bool

	// fork makes a copy of the table read single lines, while the table rests. The function calls use
	// if a line is a row by itself, and reports whether it would have left the text as it is.
	fork(t *Table, use func()) func(line string) bool
	Unread() (*tabular.Lines, int) // see [tabular.Reader.Unread]
	Skip(lines, size int)
}

// anyText reads all the forms in docs/formats.md.
type anyText struct{ *tabular.Reader }

func (a anyText) next(t *Table) error {
	err := a.Next()
	t.Row = a.Row
	t.line, t.idLine = a.Line, a.Line
	return err
}

// maxProblems is the number of faulty rows at which reading stops.
const maxProblems = 100_000

func (anyText) review(_ *Table, problems int) bool { return problems < maxProblems }

func (a anyText) fork(t *Table, use func()) func(line string) bool {
	f := a.Fork()
	t.reader = &f.Reader
	return func(line string) bool {
		if !f.Parse(line) {
			return false
		}
		t.Row = f.Row
		use()
		return f.Neutral()
	}
}

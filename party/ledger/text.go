package ledger

import "riskprop/party/ledger/tabular"

// A rowSource splits a file into table rows. It is implemented by [strictText] and [anyText].
type rowSource interface {
	// next reads the next row and its line number into t. It returns errors as [table.next] does.
	next(t *table) error
	// review is called after each row with the error count so far, and reports whether to continue.
	review(t *table, problems int) bool

	// fork prepares t, a copy of the table, for use in another goroutine while the original table
	// is idle. It returns a function that parses one line and calls use if the line is a complete
	// row. That function returns false if the original table must reparse the line, for example to
	// detect the file's decimal mark.
	fork(t *table, use func()) func(line string) bool
	Unread() (*tabular.Lines, int) // remaining input and its first line number; see [tabular.Reader.Unread]
	Skip(lines, size int)
}

// anyText is the lenient rowSource. It accepts delimited text as described in docs/formats.md.
type anyText struct{ *tabular.Reader }

func (a anyText) next(t *table) error {
	err := a.Next()
	t.Row = a.Row
	t.line, t.idLine = a.Line, a.Line
	return err
}

// maxProblems is the number of faulty rows at which reading stops.
const maxProblems = 100_000

func (anyText) review(_ *table, problems int) bool { return problems < maxProblems }

func (a anyText) fork(t *table, use func()) func(line string) bool {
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

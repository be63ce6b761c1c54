package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

// An opener reads the header of a file. The first `required` of the wanted columns must be there,
// and no wanted column may occur twice.
type opener func(f Input, columns []string, required int) (*Table, error)

// open is the opener for all the forms in docs/formats.md.
func open(f Input, columns []string, required int) (*Table, error) {
	return openEncoded(f, columns, required, "")
}

func openEncoded(f Input, columns []string, required int, encoding string) (*Table, error) {
	isHeader := tabular.HasColumns(columns[:required]...)
	name, source := f.Open()
	start := startOf(f, 1<<16)
	r, err := tabular.NewReader(name, source, tabular.Options{IsHeader: isHeader, Canonical: true, Encoding: encoding})
	other := tabular.CheckFormat(start) // a title can look like markup, and an archive can show a header
	if other != nil && (err != nil || !isHeader(r.Header) || bytes.IndexByte(start, 0) >= 0) {
		return nil, fmt.Errorf("%s: %w", name, other)
	}
	if errors.Is(err, tabular.ErrEmpty) {
		return nil, fmt.Errorf("%w: expected a header line with the columns %s",
			err, strings.Join(columns[:required], ","))
	}
	if err != nil {
		return nil, err
	}
	t := &Table{Name: name, Columns: columns, text: anyText{r}, reader: r, size: source.Size(), line: r.Line}
	if err := t.locate(r.Header, required, tabular.Columns); err != nil {
		return nil, err
	}
	r.Use(t.Field...)
	var keys []int
	for i, column := range columns {
		if strings.HasPrefix(column, "id") {
			keys = append(keys, t.Field[i])
		}
	}
	r.Keys(keys...)
	return t, nil
}

// locate finds the wanted columns in the header.
func (t *Table) locate(header []string, required int, find func(header []string, name string) []int) error {
	for i, column := range t.Columns {
		fields := find(header, column)
		if len(fields) == 0 && i < required {
			err := fmt.Errorf("the header has %s", QuoteAll(header))
			if tabular.LooksLikeData(header) {
				err = fmt.Errorf("%w, which looks like data: add a header line", err)
			}
			return &ValueError{Where: fmt.Sprintf("%s:%d: column %s is missing", t.Name, t.line, column), Err: err}
		}
		if len(fields) > 1 {
			return fmt.Errorf("%s:%d: duplicate column %s: remove one", t.Name, t.line, column)
		}
		t.Field = append(t.Field, append(fields, -1)[0])
	}
	t.dateField = tabular.Column(header, "date")
	for field, name := range header {
		if name != "" && !slices.Contains(t.Field, field) {
			t.ignored = append(t.ignored, name)
		}
	}
	return nil
}

// each calls do for every row below the header. It returns what is wrong with all of them.
func (t *Table) each(do func() error) error {
	return t.eachOf(func() error {
		if err := t.text.next(t); err != nil {
			return err
		}
		return do()
	})
}

// eachOf calls next until it returns io.EOF, and returns its other errors.
func (t *Table) eachOf(next func() error) error {
	found := new(Problems)
	for err := next(); err != io.EOF; err = next() {
		found.Add(err)
		if !t.text.review(t, found.Count) {
			break
		}
	}
	return found.err()
}

// rowWarning is a warning that applies to some rows.
type rowWarning struct {
	text        string
	line, count int
}

// warn adds a warning about the current row.
func (t *Table) warn(text string) {
	if at := slices.IndexFunc(t.rowWarnings, func(d rowWarning) bool { return d.text == text }); at >= 0 {
		t.rowWarnings[at].count++
	} else if len(t.rowWarnings) < maxKept {
		t.rowWarnings = append(t.rowWarnings, rowWarning{text, t.line, 1})
	}
}

// warnOnce adds a warning about the current row to a list, unless an earlier row had the same.
func (t *Table) warnOnce(list *[]string, text string) {
	same := func(w string) bool { return strings.HasPrefix(w, t.Name) && strings.HasSuffix(w, text) }
	if !slices.ContainsFunc(*list, same) {
		*list = append(*list, fmt.Sprintf("%s:%d: %s", t.Name, t.line, text))
	}
}

// warnings returns what was ignored, skipped or doubtful in the rows so far.
func (t *Table) warnings() (list []string) {
	if len(t.ignored) > 0 {
		list = append(list, fmt.Sprintf("%s: columns ignored: %s", t.Name, QuoteAll(t.ignored)))
	}
	if !t.plain() {
		list = append(list, t.reader.Notes()...)
	}
	for _, d := range t.rowWarnings {
		if d.count > 1 {
			d.text += fmt.Sprintf(" (%d times)", d.count)
		}
		list = append(list, fmt.Sprintf("%s:%d: %s", t.Name, d.line, d.text))
	}
	return list
}

package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
)

// An opener reads the header of f and returns a table for its rows. The header must contain every
// name in columns[:required], and must not repeat any name in columns.
type opener func(f Input, columns []string, required int) (*table, error)

// open is the lenient opener. It accepts delimited text as described in docs/formats.md.
func open(f Input, columns []string, required int) (*table, error) {
	return openEncoded(f, columns, required, "")
}

func openEncoded(f Input, columns []string, required int, encoding string) (*table, error) {
	isHeader := tabular.HasColumns(columns[:required]...)
	name, source := f.Open()
	start := startOf(f, 1<<16)
	r, err := tabular.NewReader(name, source, tabular.Options{IsHeader: isHeader, Canonical: true, Encoding: encoding})
	// CheckFormat can mistake a table's title line for another file format, so ignore its error if
	// the header is valid. Keep the error if there are NUL bytes, because an archive can also
	// contain a readable header.
	formatErr := tabular.CheckFormat(start)
	if formatErr != nil && (err != nil || !isHeader(r.Header) || bytes.IndexByte(start, 0) >= 0) {
		return nil, fmt.Errorf("%s: %w", name, formatErr)
	}
	if errors.Is(err, tabular.ErrEmpty) {
		return nil, fmt.Errorf("%w: expected a header line with the columns %s",
			err, strings.Join(columns[:required], ","))
	}
	if err != nil {
		return nil, err
	}
	t := &table{Name: name, Columns: columns, text: anyText{r}, reader: r, size: source.Size(), line: r.Line}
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

// duplicateError reports a repeated column. It is only a warning if the column is optional.
type duplicateError struct{ warning.Warning }

func (e duplicateError) Error() string { return e.String() }

// locate finds t.Columns in header and records their positions in t.Field.
func (t *table) locate(header []string, required int, find func(header []string, name string) []int) error {
	for i, column := range t.Columns {
		fields := find(header, column)
		if len(fields) == 0 && i < required {
			err := fmt.Errorf("the header has %s", QuoteAll(header))
			if invalid := tabular.CheckText(header...); invalid != nil {
				err = fmt.Errorf("%w, which is %w", err, invalid)
			} else if tabular.LooksLikeData(header) {
				err = fmt.Errorf("%w, which looks like data: add a header line", err)
			}
			return &ValueError{Where: fmt.Sprintf("%s:%d: column %s is missing", t.Name, t.line, column), Err: err}
		}
		if len(fields) > 1 {
			return duplicateError{warning.At(warning.Data, t.Name, t.line, "duplicate column %s: remove one", column)}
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

// each calls do for every row after the header and returns the accumulated errors.
func (t *table) each(do func() error) error {
	return t.collectErrors(func() error {
		if err := t.text.next(t); err != nil {
			return err
		}
		return do()
	})
}

// collectErrors calls next until it returns io.EOF or too many rows have failed, and returns the
// accumulated errors.
func (t *table) collectErrors(next func() error) error {
	found := new(Problems)
	for err := next(); err != io.EOF; err = next() {
		found.Add(err)
		if !t.text.review(t, found.Count) {
			break
		}
	}
	return found.err()
}

// warn adds a warning about the current row. Rows with the same problem share one warning.
func (t *table) warn(detail string) {
	if at := slices.IndexFunc(t.rowWarnings, func(w warning.Warning) bool { return w.Detail == detail }); at >= 0 {
		t.rowWarnings[at].Count++
	} else if len(t.rowWarnings) < maxKept {
		w := warning.Warning{Kind: warning.Data, File: t.Name, Line: t.line, Count: 1, Detail: detail}
		t.rowWarnings = append(t.rowWarnings, w)
	}
}

// warnOnce appends a warning about the current row to list, unless list already has that problem
// for this file.
func (t *table) warnOnce(list *warning.List, kind warning.Kind, detail string) {
	same := func(w warning.Warning) bool { return w.File == t.Name && w.Detail == detail }
	if !slices.ContainsFunc(*list, same) {
		*list = append(*list, warning.At(kind, t.Name, t.line, "%s", detail))
	}
}

// warnings returns the warnings so far about ignored columns and skipped or suspect rows.
func (t *table) warnings() (list warning.List) {
	if len(t.ignored) > 0 {
		list = append(list, warning.In(warning.Data, t.Name, "columns ignored: %s", QuoteAll(t.ignored)))
	}
	if !t.isStrict() {
		list = append(list, t.reader.Notes()...)
	}
	return append(list, t.rowWarnings...)
}

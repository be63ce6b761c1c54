package sniff

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Limits of the sample from which a mapping is suggested.
const (
	sampleRows  = 10_000
	sampleCells = 200_000
)

// profile summarizes a column's name and sampled values.
type profile struct {
	cell.Column
	name   string         // name to use in a mapping
	folded string         // header name, normalized by tabular.Fold
	values map[string]int // count of each value, excluding blanks, placeholders and overlong values
	cells  []string       // value in each row; "" if blank, a placeholder or overlong
	filled int
	typed  bool   // the cells are numbers or dates, not text
	taken  bool   // the column is reserved or already has a role
	key    string // mapping key that the draft assigned to the column

	garbledAt string // file and line of the first value that is not valid text
}

// sample holds the first rows of the files that share a layout.
type sample struct {
	paths     []string
	general   []string // glob for each path, from generalPatterns
	columns   []*profile
	header    []string
	delimiter rune
	encoding  string // as named by the user; empty for UTF-8
	form      string // delimiter and date separator; see formOf
	rows      int
	partial   bool  // the tables have more rows than the sample
	places    []Row // the file and line of each row
	readErr   error // error from the first unreadable row

	mirrored       []string // kinds whose rows mostly mirror a payment; nil during a first draft
	awaitsMirrored bool     // the draft depends on mirrored, which is still nil
}

var errGarbled = fmt.Errorf("%w, or name its encoding, as in riskprop prepare --suggest --encoding windows-1252",
	tabular.ErrEncoding)

// readSamples returns one sample per layout, so a table split across files yields a single sample.
// Files without a counterparty column are sampled separately if their names suggest different
// contents, such as cash and cards.
func readSamples(paths []string, encoding string) ([]*sample, error) {
	var samples []*sample
	general := generalPatterns(paths)
	for i, path := range paths {
		t, err := tables.Open(path, tables.Options{Options: tabular.Options{
			Encoding: encoding,
			IsHeader: func(row []string) bool {
				if tabular.LooksLikeData(row) {
					return false
				}
				hasMoney, hasHolder := moneyRole.count(row) > 0, holderRole.count(row) > 0
				isTransfers := hasMoney && partyRole.count(row) > 1
				isOneSided := len(paths) > 1 && hasMoney && hasHolder && timeRole.count(row) > 0
				isList := samples != nil && hasHolder && scoreRole.count(row) > 0
				return isTransfers || isOneSided || isList
			},
			Headerless: func(row []string) bool {
				return tabular.LooksLikeData(row) && !slices.ContainsFunc(row, func(name string) bool {
					return amountRole.best(tabular.Fold(name))
				})
			},
		}})
		if err != nil {
			return nil, err
		}
		if tabular.CheckText(t.Header...) != nil { // columns are chosen by name, so every name is used
			return nil, errors.Join(fmt.Errorf("%s:%d: %w", path, t.HeaderLine, errGarbled), t.Close())
		}
		t.Use()
		t.Keys()
		first := t.Next()
		form := ""
		if first == nil {
			form = formOf(t)
		}
		at := slices.IndexFunc(samples, func(s *sample) bool {
			formMatches := form == s.form || form == "" || s.form == ""
			return slices.Equal(s.header, t.Header) && formMatches && (s.isNamedLike(general[i]) || s.hasTwoSides())
		})
		if at < 0 {
			at = len(samples)
			samples = append(samples, newSample(t))
			samples[at].encoding = encoding
		}
		samples[at].paths = append(samples[at].paths, path)
		samples[at].general = append(samples[at].general, general[i])
		samples[at].form = cmp.Or(form, samples[at].form)
		samples[at].read(t, first)
		if err := t.Close(); err != nil {
			return nil, err
		}
	}
	for _, s := range samples {
		if s.rows == 0 && s.readErr != nil {
			return nil, s.readErr
		}
	}
	// Sort empty samples last.
	slices.SortStableFunc(samples, func(a, b *sample) int { return min(b.rows, 1) - min(a.rows, 1) })
	return samples, nil
}

func (s *sample) isNamedLike(pattern string) bool {
	return purposeOf(pattern) == purposeOf(s.general[0]) &&
		namesList(sourceName(pattern)) == namesList(sourceName(s.general[0]))
}

var dateSeparator = regexp.MustCompile(`^\d\d?[-./]`)

// formOf returns the delimiter of a text table, followed by the separator of the first date in the
// current row if that date starts with one or two digits. These distinguish layouts with the same
// header. It returns "" for other formats, and for a row without a date.
func formOf(t *tables.Table) string {
	at := slices.IndexFunc(t.Row, isDate)
	if at < 0 || t.Format != tables.CSV {
		return ""
	}
	return string(t.Delimiter) + strings.TrimLeft(dateSeparator.FindString(t.Row[at]), "0123456789")
}

func newSample(t *tables.Table) *sample {
	s := &sample{header: t.Header, delimiter: t.Delimiter}
	names := make(map[string]int)
	for _, name := range t.Header {
		names[strings.ToLower(name)]++
	}
	for i, name := range t.Header {
		c := &profile{name: name, folded: tabular.Fold(name), values: make(map[string]int)}
		c.Column = cell.ColumnNamed(name)
		if names[strings.ToLower(name)] > 1 || !IsMappable(name) {
			c.name = fmt.Sprintf("column %d", i+1)
		}
		s.columns = append(s.columns, c)
	}
	return s
}

// read adds rows from t until the sample is full. err is the result of the caller's first call to
// t.Next.
func (s *sample) read(t *tables.Table, err error) {
	for ; err != io.EOF && s.rows < min(sampleRows, sampleCells/len(s.columns)); err = t.Next() {
		s.readErr = cmp.Or(s.readErr, err)
		if err == nil {
			s.add(t)
		}
	}
	s.partial = s.partial || err != io.EOF
}

func (s *sample) add(r *tables.Table) {
	for i, text := range r.Row {
		c := s.columns[i]
		c.cells = append(c.cells, "")
		if c.garbledAt == "" && r.Format == tables.CSV && tabular.CheckText(text) != nil {
			c.garbledAt = fmt.Sprintf("%s:%d", r.Name, r.Line)
		}
		if text != "" && len(text) <= ledger.MaxID && !tabular.IsPlaceholder(text) {
			text = strings.Clone(text)
			c.cells[s.rows] = text
			c.values[text]++
			c.filled++
			c.typed = r.Kind(i) != tabular.Text
		}
	}
	s.places = append(s.places, Row{File: r.Name, Line: r.Line})
	s.rows++
}

// mostly reports whether c has values and at least 80% of them satisfy test.
func (c *profile) mostly(test func(string) bool) bool {
	failed := 0
	for text, count := range c.values {
		if !test(text) {
			failed += count
			if 5*failed > c.filled {
				return false
			}
		}
	}
	return c.filled > 0
}

// topValues returns up to 20 values that satisfy test and IsMappable, most frequent first.
func (c *profile) topValues(test func(string) bool) []string {
	if c == nil {
		return nil
	}
	return mostFrequent(c.values, test)
}

func mostFrequent(counts map[string]int, test func(string) bool) []string {
	list := slices.DeleteFunc(slices.Collect(maps.Keys(counts)),
		func(text string) bool { return !IsMappable(text) || !test(text) })
	slices.SortFunc(list, func(a, b string) int { return cmp.Or(counts[b]-counts[a], strings.Compare(a, b)) })
	return list[:min(len(list), 20)]
}

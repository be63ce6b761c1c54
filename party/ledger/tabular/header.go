package tabular

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Fold normalizes name for comparison. It converts to lower case, replaces full-width forms, and
// removes accents, spaces and punctuation: "Risk Score" and "risk_score" both become "riskscore".
func Fold(name string) string {
	if !isASCII(name) {
		return strings.Join(words(name), "")
	}
	folded := make([]byte, 0, 32)
	for _, c := range []byte(name) {
		if lower := c | ' '; isDigit(c) || (lower >= 'a' && lower <= 'z') {
			folded = append(folded, lower)
		}
	}
	return string(folded)
}

// words splits text into words, each normalized as by Fold.
func words(text string) []string {
	return strings.Fields(strings.Map(func(c rune) rune {
		switch {
		case c >= 0x300 && c <= 0x36f: // combining accents
			return -1
		case unicode.IsLetter(c), unicode.IsDigit(c), unicode.IsMark(c):
			return unicode.ToLower(c)
		}
		return ' '
	}, norm.NFKD.String(text)))
}

// Columns returns the indexes of the header fields that equal name, ignoring case. If none do, it
// compares them using [Fold]. Multiple results mean that name is ambiguous.
func Columns(header []string, name string) []int {
	var exact, similar []int
	folded := Fold(name)
	for i, other := range header {
		switch {
		case other == "" || len(other) > 4*len(name)+16:
		case strings.EqualFold(name, other):
			exact = append(exact, i)
		case folded != "" && Fold(other) == folded:
			similar = append(similar, i)
		}
	}
	if exact != nil {
		return exact
	}
	return similar
}

// Column returns the first index that [Columns] finds, or -1.
func Column(header []string, name string) int { return append(Columns(header, name), -1)[0] }

// HasColumns returns an [Options.IsHeader] function that accepts a row containing all of names.
// Empty names are ignored.
func HasColumns(names ...string) func(row []string) bool {
	return func(row []string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return name != "" && Column(row, name) < 0 })
	}
}

// LooksLikeData reports whether row contains a number, date or account number, all of which are
// rare in headers.
func LooksLikeData(row []string) bool {
	return slices.ContainsFunc(row, func(cell string) bool {
		digits := 0
		for _, c := range []byte(cell) {
			if isDigit(c) {
				digits++
			}
		}
		return 2*digits > len(cell) || isNumber(cell)
	})
}

// readHeader locates the header in sample, the table's first records, and consumes the input
// through the header.
func (r *Reader) readHeader(sample []Record) error {
	at := findHeader(sample, r.options)
	if at < 0 {
		at = guessHeader(sample, r.options, r.text == nil)
	} else if line := dataAbove(sample, at); line > 0 {
		return fmt.Errorf("%s:%d: this looks like data, but the header is on line %d: move the header to the top",
			r.Name, line, sample[at].Line)
	}
	for range at {
		title, _ := r.take()
		r.notes.add(noteTitle, title.Line)
	}
	first, ok := r.take()
	if !ok {
		return fmt.Errorf("%s: %w", r.Name, ErrEmpty)
	}
	if first.err != nil {
		return fmt.Errorf("%s:%d: %w", r.Name, first.Line, first.err)
	}
	r.Header = slices.Clone(first.Cells)
	r.HeaderLine = first.Line
	r.Line = first.Line
	if r.options.NoHeader || (r.options.Headerless != nil && r.options.Headerless(first.Cells)) {
		r.ahead = append([]Record{first.clone()}, r.ahead...)
		r.Header = nil
		for _, record := range r.ahead {
			for len(r.Header) < len(record.Cells) {
				r.Header = append(r.Header, fmt.Sprintf("column %d", len(r.Header)+1))
			}
		}
	}
	r.namedWidth = lastFilled(r.Header) + 1
	r.unused = make([]bool, len(r.Header))
	r.columns = make([]numberColumn, len(r.Header))
	r.keys = []int{0}
	return nil
}

// findHeader returns the index of the first record that o.IsHeader accepts, or -1.
func findHeader(sample []Record, o Options) int {
	if o.IsHeader == nil || o.NoHeader {
		return -1
	}
	return slices.IndexFunc(sample, func(r Record) bool { return r.err == nil && o.IsHeader(r.Cells) })
}

// dataAbove returns the line number of the first row above sample[header] that looks like data, or
// 0. Data can end up there when a file is sorted together with its header.
func dataAbove(sample []Record, header int) int {
	below := sample[header+1:]
	for _, above := range sample[:header] {
		alike := func(r Record) bool {
			return slices.EqualFunc(above.Cells, r.Cells, func(a, b string) bool {
				return (a == "") == (b == "") && strings.ContainsAny(a, digits) == strings.ContainsAny(b, digits) &&
					isNumber(a) == isNumber(b)
			})
		}
		full := 2*countFilled(above.Cells) > len(sample[header].Cells)
		if full && LooksLikeData(above.Cells) &&
			(len(below) == 0 || slices.ContainsFunc(below[:min(5, len(below))], alike)) {
			return above.Line
		}
	}
	return 0
}

// guessHeader returns the index of the table's likely first row, skipping titles, which are
// narrower than the table or mostly empty. If ragged is set, records may omit trailing empty cells.
func guessHeader(sample []Record, o Options, ragged bool) int {
	width, _ := commonWidth(sample)
	for i, r := range sample {
		n := countFilled(r.Cells)
		wide := ragged || len(r.Cells) >= width-1
		mostlyFilled := 2*n > width
		candidate := wide && n >= min(2, width)
		isFullEnough := mostlyFilled || (n > 2 && (o.NoHeader || LooksLikeData(r.Cells)))
		if (candidate && isFullEnough) || (o.IsNoTitle != nil && o.IsNoTitle(r.Cells)) {
			return i
		}
	}
	return 0
}

// commonWidth returns the record width that accounts for the most cells in sample, and how many
// records have that width. It ignores single-field records.
func commonWidth(sample []Record) (width, records int) {
	counts := make(map[int]int)
	for _, r := range sample {
		n := len(r.Cells)
		counts[n]++
		if n > 1 && n*counts[n] > width*records {
			width, records = n, counts[n]
		}
	}
	return width, records
}

func countFilled(cells []string) (n int) {
	for _, cell := range cells {
		if cell != "" {
			n++
		}
	}
	return n
}

func lastFilled(cells []string) int {
	last := len(cells) - 1
	for last >= 0 && cells[last] == "" {
		last--
	}
	return last
}

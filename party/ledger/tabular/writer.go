package tabular

import (
	"bufio"
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Writer writes CSV. It applies [Escape] to cells outside the number columns given to [NewWriter],
// so callers pass unescaped text.
type Writer struct {
	out     *bufio.Writer
	csv     *csv.Writer // writes to out, sharing its buffer
	numbers []int
	row     []string
}

// NewWriter returns a Writer of comma-delimited text. The numbers argument lists the indexes of
// columns that are not escaped; these must hold only program-generated numbers. Include every
// column that can be negative, because a leading minus sign is otherwise escaped.
func NewWriter(to io.Writer, numbers ...int) *Writer {
	out := bufio.NewWriter(to)
	return &Writer{out: out, csv: csv.NewWriter(out), numbers: numbers}
}

// Write writes a row. [Writer.Flush] reports any error.
func (w *Writer) Write(row ...string) {
	if line, ok := appendPlain(w.out.AvailableBuffer(), row); ok {
		_, _ = w.out.Write(line)
		return
	}
	w.row = append(w.row[:0], row...)
	for i, cell := range row {
		if !slices.Contains(w.numbers, i) {
			w.row[i] = Escape(cell)
		}
	}
	_ = w.csv.Write(w.row)
}

// plainBytes marks the bytes that need no quoting or escaping inside a cell.
var plainBytes = func() (plain [256]bool) {
	for c := ' '; c <= '~'; c++ {
		plain[c] = !strings.ContainsRune(`",;\`, c)
	}
	return plain
}()

// appendPlain is the fast path of Write. It appends row to line, or returns false if a cell might
// need quoting or escaping.
func appendPlain(line []byte, row []string) (_ []byte, ok bool) {
	for i, cell := range row {
		if i > 0 {
			line = append(line, ',')
		}
		specialStart := cell != "" && cell[0] < 'A' && !isDigit(cell[0]) && cell[0] != '('
		trailingSpace := cell != "" && cell[len(cell)-1] == ' '
		if specialStart || trailingSpace {
			return nil, false
		}
		for _, c := range []byte(cell) {
			if !plainBytes[c] {
				return nil, false
			}
		}
		line = append(line, cell...)
	}
	return append(line, '\n'), true
}

// Flush writes any buffered data and returns the first write error.
func (w *Writer) Flush() error {
	w.csv.Flush()
	return w.csv.Error()
}

// formulaStart holds the characters that can start a spreadsheet formula, plus the apostrophe that
// escapes them.
const formulaStart = "=+-@\t\r'"

// Escape makes text safe for a CSV cell that is opened in a spreadsheet or printed to a terminal.
// Ordinary text is unchanged. Other text gets a leading apostrophe, and the following are encoded
// in the form \u{1B}:
//
//   - control characters, including bidirectional controls
//   - spaces that a Reader would drop
//   - the start of a formula after a semicolon, because many spreadsheets split lines there even
//     inside quotes
func Escape(text string) string {
	if text == "" {
		return ""
	}
	needed := strings.IndexByte(formulaStart, text[0]) >= 0
	special := func(c rune) bool { return c <= ' ' || c == '"' || c == ';' || c > '~' }
	if !needed && !strings.ContainsFunc(text, special) {
		return text
	}
	out, cellStart := []byte{'\''}, text[0] == '"'
	for i, c := range text {
		outer := i == 0 || i+len(string(c)) == len(text)
		control := unicode.In(c, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
		lostOnRead := c == '\u00a0' || (outer && isPadding(c))
		startsFormula := cellStart && strings.ContainsRune("=+-@", c)
		unsafe := control || lostOnRead || startsFormula
		needed = needed || unsafe
		if unsafe || strings.HasPrefix(text[i:], `\u{`) {
			out = fmt.Appendf(out, `\u{%X}`, c)
		} else {
			out = append(out, string(c)...)
		}
		cellStart = c == ';' || (cellStart && (c == ' ' || c == '"'))
	}
	if !needed {
		return text
	}
	return string(out)
}

var escapeSequence = regexp.MustCompile(`\\u\{[0-9A-F]{1,4}\}`)

// Unescape reverses [Escape]. Text that does not look escaped is returned unchanged.
func Unescape(text string) string {
	if len(text) < 2 || text[0] != '\'' ||
		(strings.IndexByte(formulaStart, text[1]) < 0 && !escapeSequence.MatchString(text)) {
		return text
	}
	return escapeSequence.ReplaceAllStringFunc(text[1:], func(code string) string {
		c, _ := strconv.ParseUint(code[3:len(code)-1], 16, 16) // cannot fail: the pattern matches 1 to 4 hex digits
		return string(rune(c))
	})
}

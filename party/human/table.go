package human

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Table is a list of rows whose cells are aligned in columns.
type Table struct {
	Left []int // indexes of left-aligned columns (nil means column 0); the rest are right-aligned
	rows [][]string
}

// Add adds a row. It may be shorter than the others.
func (t *Table) Add(cells ...string) { t.rows = append(t.rows, cells) }

// lines returns the rows as text, indented by two spaces, with two spaces between columns.
func (t *Table) lines() []string {
	left := t.Left
	if left == nil {
		left = []int{0}
	}
	var widths []int
	for _, row := range t.rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(Inline(cell)))
		}
	}
	lines := make([]string, len(t.rows))
	for r, row := range t.rows {
		var line strings.Builder
		for i, cell := range row {
			cell = Inline(cell)
			pad := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell))
			if slices.Contains(left, i) {
				cell, pad = pad, cell
			}
			line.WriteString("  " + pad + cell)
		}
		lines[r] = strings.TrimRight(line.String(), " ")
	}
	return lines
}

// String returns the table as lines of text.
func (t *Table) String() string {
	return strings.Join(t.lines(), "\n") + "\n"
}

// Unknown is the table cell for an unknown or inapplicable value.
const Unknown = "-"

package tables

import (
	"encoding/xml"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"riskprop/party/ledger/tabular"
)

// charEscape matches the xlsx escape for characters that XML cannot represent.
var charEscape = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

// cellContent is the content of a cell or shared string.
type cellContent struct {
	text     string
	hasValue bool       // a value or text element is present, though it may be empty
	formula  []xml.Attr // attributes of the formula; nil only if there is none
}

// content reads the rest of a cell or shared string. The text is its value (<v>) or text (<t>),
// without phonetic hints. The value takes precedence unless inline is true.
func (p *xmlPart) content(inline bool) (c cellContent, err error) {
	var value, runs []byte
	element, phonetic := "", false
	for depth := p.depth; p.depth >= depth && err == nil; {
		if err = p.nextToken(); p.step != 0 {
			element = p.name
		}
		switch element {
		case "f":
			if p.step > 0 {
				c.formula = append([]xml.Attr{}, p.attr...)
			}
		case "v":
			c.hasValue = true
			value = append(value, p.text...)
		case "t":
			c.hasValue = true
			if !phonetic {
				runs = append(runs, p.text...)
			}
		case "rPh":
			phonetic = true
		}
	}
	if value == nil || (inline && runs != nil) {
		value = runs
	}
	c.text = string(value)
	if strings.Contains(c.text, "_x") {
		c.text = charEscape.ReplaceAllStringFunc(c.text, func(code string) string {
			c, _ := strconv.ParseUint(code[2:6], 16, 16) // the pattern guarantees four hex digits
			return string(rune(c))
		})
	}
	return c, err
}

func attribute(attributes []xml.Attr, name string) string {
	for _, a := range attributes {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// worksheet streams the rows of a sheet.
type worksheet struct {
	*xmlPart
	book   *workbook
	reader *tabular.Reader // reader of this sheet's rows; nil until the header is known
	record tabular.Record
	merged map[int]int // for each column, the row at which its last vertically merged range starts
}

func (w *worksheet) next() (tabular.Record, error) {
	r := &w.record
	r.Cells = r.Cells[:0]
	r.Kinds = r.Kinds[:0]
	r.Faults = nil
	for {
		switch err := w.nextElement(); {
		case err != nil:
			return *r, err
		case w.name == "row":
			line, _ := strconv.Atoi(attribute(w.attr, "r")) // the row number is optional
			r.Line = max(r.Line+1, line)
			err := w.readRow()
			return *r, err
		case w.name == "mergeCell":
			w.addMerged(attribute(w.attr, "ref"))
		}
	}
}

// addMerged records a range of merged cells, such as A2:A5, if it spans several rows.
func (w *worksheet) addMerged(cells string) {
	first, last, _ := strings.Cut(cells, ":")
	column, top, err := excelize.CellNameToCoordinates(first)
	if _, bottom, _ := excelize.CellNameToCoordinates(last); err == nil && bottom > top {
		w.merged[column-1] = max(w.merged[column-1], top)
	}
}

// checkMerged returns an error if a column in use has data cells merged across rows. A spreadsheet
// shows the value across all these rows, but stores it only in the first. Call checkMerged after
// reading all rows, because a sheet lists its merged ranges at the end.
func (w *worksheet) checkMerged() error {
	for field, name := range w.reader.Header {
		if row := w.merged[field]; row > w.reader.HeaderLine && w.reader.Uses(field) {
			return fmt.Errorf("%s:%d: column %.40q: cells are merged across rows: unmerge them, and fill in every row",
				w.reader.Name, row, name)
		}
	}
	return nil
}

func (w *worksheet) readRow() error {
	r := &w.record
	width := tabular.MaxColumns
	if w.reader != nil {
		width = len(w.reader.Header)
	}
	uncomputed := 0 // last column that a formula without a result covers
	for depth, column := w.depth, 0; w.depth >= depth; {
		err := w.nextToken()
		if err != nil {
			return err
		}
		if w.name != "c" {
			continue
		}
		column++
		if name := attribute(w.attr, "r"); name != "" {
			column, err = excelize.ColumnNameToNumber(strings.TrimRight(name, "0123456789"))
		}
		if err != nil || column <= len(r.Cells) || column > tabular.MaxColumns {
			return damaged(errInconsistent)
		}
		cellType, style := attribute(w.attr, "t"), attribute(w.attr, "s")
		c, err := w.content(cellType == "inlineStr")
		if err != nil {
			return err
		}
		if w.book.isUncomputed(c, cellType) {
			last := min(width, max(column, lastColumn(c.formula)))
			for field := max(column-1, uncomputed); field < last; field++ {
				r.Faults = append(r.Faults, tabular.Fault{Field: field, Err: errUncomputed})
			}
			uncomputed = max(uncomputed, last)
		}
		if c.text == "" || column <= uncomputed || column > width {
			continue
		}
		text, kind, fault := w.book.value(c.text, cellType, style)
		w.pad(column - 1)
		r.Cells, r.Kinds = append(r.Cells, text), append(r.Kinds, kind)
		if fault != nil {
			r.Faults = append(r.Faults, tabular.Fault{Field: column - 1, Err: fault})
		}
	}
	w.pad(uncomputed)
	return nil
}

// pad appends empty cells to the current row until it has at least n.
func (w *worksheet) pad(n int) {
	for r := &w.record; len(r.Cells) < n; {
		r.Cells, r.Kinds = append(r.Cells, ""), append(r.Kinds, tabular.Text)
	}
}

// By default, LibreOffice keeps a placeholder when it loads a workbook, and saves it as a result.
var errUncomputed = errors.New("a formula without a result: open the workbook in a spreadsheet, " +
	"recalculate it (Ctrl+Shift+F9 in LibreOffice) and save it")

// isUncomputed reports whether c is a formula without a result. Libraries that write formulas omit
// the value, leave it empty, or store a placeholder.
func (b *workbook) isUncomputed(c cellContent, cellType string) bool {
	isMissing := !c.hasValue || (c.text == "" && cellType != "str")
	isPlaceholder := b.uncalculated && cellType != "b" && strings.Trim(c.text, "0.") == ""
	return c.formula != nil && (isMissing || isPlaceholder)
}

// lastColumn returns the last column that an array formula fills, or 0 for another formula. Only
// the first cell of an array holds the formula.
func lastColumn(formula []xml.Attr) int {
	_, last, _ := strings.Cut(attribute(formula, "ref"), ":")
	column, _, err := excelize.CellNameToCoordinates(last)
	if err != nil || attribute(formula, "t") != "array" {
		return 0
	}
	return column
}

// value returns a cell's canonical text and kind, or an error if the cell is unreadable.
func (b *workbook) value(raw, cellType, style string) (string, tabular.Kind, error) {
	switch cellType {
	case "s":
		i, err := strconv.Atoi(strings.TrimSpace(raw))
		if err != nil || i < 0 || i >= len(b.offsets)-1 {
			return "", tabular.Text, damaged(errInconsistent)
		}
		return b.shared.String()[b.offsets[i]:b.offsets[i+1]], tabular.Text, nil
	case "b":
		return strconv.FormatBool(raw == "1" || raw == "true"), tabular.Text, nil
	case "e":
		return "", tabular.Text, fmt.Errorf("the cell has the error %.20q: correct it in the spreadsheet", raw)
	case "d":
		for _, layout := range []string{time.DateOnly, localLayout} {
			if when, err := time.Parse(layout, strings.TrimSuffix(raw, "Z")); err == nil {
				return dateCell(when)
			}
		}
	case "", "n":
		var format numberFormat
		if i, _ := strconv.ParseUint("0"+style, 10, 31); int(i) < len(b.formats) {
			format = b.formats[i]
		}
		if x, err := strconv.ParseFloat(strings.TrimSpace(raw), 64); err == nil {
			return b.number(x, format)
		}
	}
	return raw, tabular.Text, nil
}

func (b *workbook) number(x float64, format numberFormat) (string, tabular.Kind, error) {
	const afterYear9999 = 2958466
	if format.date && x >= 0 && x < afterYear9999 {
		// Convert the time of day separately: excelize rounds to seconds, which would move
		// 23:59:59.9 into the next day.
		days, fraction := math.Modf(x)
		when, err := excelize.ExcelDateToTime(days, b.date1904)
		when = when.Add(time.Duration(fraction * float64(24*time.Hour))).Round(time.Millisecond)
		if days == 0 || err != nil {
			return when.Format(time.TimeOnly), tabular.Text, err
		}
		return dateCell(when)
	}
	x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'e', 14, 64), 64) // spreadsheets keep 15 digits
	text := formatFloat(x, 1e15, 64)
	if len(text) < format.digits && strings.Trim(text, "0123456789") == "" {
		text = strings.Repeat("0", format.digits-len(text)) + text
	}
	if format.currency != "" && x != 0 {
		text += " " + format.currency // Table.Next strips this suffix
	}
	return text, tabular.Numeric, nil
}

func dateCell(when time.Time) (string, tabular.Kind, error) {
	if when.Equal(when.Truncate(24 * time.Hour)) {
		return when.Format(time.DateOnly), tabular.Date, nil
	}
	return when.Format(localLayout), tabular.LocalTime, nil
}

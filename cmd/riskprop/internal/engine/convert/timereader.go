package convert

import (
	"fmt"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger/tabular"
)

// timeReader reads the day of the current row.
type timeReader struct {
	row       *cursor
	findings  *findings
	clock     *cell.Clock // parses dates and times; each concurrent copy of the reader has its own
	fileDay   cell.Day    // day used for all rows if the table has no time column
	dateForms *[2]tally   // counts the file's dates: [0] in the mapping's layout, [1] in ISO form
}

func (r *timeReader) day() cell.Day {
	if !r.row.has(columns.Time) {
		return r.fileDay
	}
	c := r.clock
	kind := r.row.Kind(r.row.Fields[columns.Time])
	text := r.row.text(columns.Time)
	if c.Swappable {
		form := 0
		if len(text) >= len(time.DateOnly) && text[4] == '-' && text[7] == '-' {
			form = 1
		}
		r.dateForms[form].add(r.row)
	}
	d, column, err := r.read()
	switch {
	case err != nil && text == "":
		r.row.fail(columns.Time, fmt.Sprintf(`a date is missing (fill it in, or omit such rows with skip: {%q: [""]})`,
			r.row.Names[columns.Time]))
	case err != nil:
		r.row.fail(column, err.Error())
	case c.Unread:
		r.findings.unreadZone.add(r.row)
	case c.Moved, kind == tabular.Instant && c.Zone == nil && !strings.HasSuffix(text, "T00:00:00Z"):
		r.findings.movedToUTC.add(r.row)
	}
	return d
}

// read returns the day of the current row. On error, column identifies the invalid column.
func (r *timeReader) read() (d cell.Day, column int, err error) {
	r.clock.SetTyped(r.row.Kind(r.row.Fields[columns.Time]) >= tabular.Date)
	d, err = r.clock.Read(r.row.text(columns.Time))
	if err != nil || r.row.blank(columns.TimeOfDay) {
		return d, columns.Time, err
	}
	d, err = r.clock.ReadAt(r.row.text(columns.Time), r.row.text(columns.TimeOfDay))
	return d, columns.TimeOfDay, err
}

// warnOfMixedForms warns if a file mixes ISO dates with dates whose day and month are easily
// swapped, such as DD/MM/YYYY. This suggests that a spreadsheet rewrote some of them.
func (r *timeReader) warnOfMixedForms(log Logger) {
	if text, iso := r.dateForms[0], r.dateForms[1]; text.count > 0 && iso.count > 0 {
		log.Warn("date cells or ISO dates (%s) are mixed with text dates (%s): a spreadsheet may have swapped day "+
			"and month up to the 12th; export the file again without opening it in a spreadsheet",
			iso.first, text.first)
	}
}

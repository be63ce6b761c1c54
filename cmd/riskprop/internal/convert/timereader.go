package convert

import (
	"fmt"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
)

// timeReader reads the day of the current row.
type timeReader struct {
	row       *cursor
	findings  *findings
	clock     *cell.Clock // parses dates and times; each concurrent copy of the reader has its own
	fileDay   cell.Day    // day used for all rows if the table has no time column
	dateForms *dateForms
}

// dateForms counts a file's dates if day and month are easily swapped in its layout, as in
// DD/MM/YYYY.
type dateForms struct {
	text        tally // in the mapping's layout
	early, late tally // date cells and ISO dates, up to the 12th and after it
}

func (r *timeReader) day() cell.Day {
	if !r.row.has(columns.Time) {
		return r.fileDay
	}
	c := r.clock
	kind := r.row.Kind(r.row.Fields[columns.Time])
	text := r.row.text(columns.Time)
	switch isISO := len(text) >= len(time.DateOnly) && text[4] == '-' && text[7] == '-'; {
	case !c.Swappable:
	case !isISO:
		r.dateForms.text.add(r.row)
	case text[8:10] <= "12":
		r.dateForms.early.add(r.row)
	default:
		r.dateForms.late.add(r.row)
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

// doubtDates records a doubt if only dates up to the 12th have left the layout. A spreadsheet that
// expects the other order converts just these, and swaps their day and month.
func (n *network) doubtDates(f *dateForms) {
	if f.text.count > 0 && f.early.count > 0 && f.late.count == 0 {
		n.doubt(config.SwappedDates, "a spreadsheet seems to have swapped day and month up to the 12th", fmt.Sprintf(
			"date cells or ISO dates (%s) are mixed with text dates (%s); export the file again without opening it "+
				"in a spreadsheet", f.early.first, f.text.first))
	}
}

package sniff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/dates"
)

// timeColumn returns the column with the dates or time steps of the payments.
func (s *sample) timeColumn() choice {
	if c := cmp.Or(s.byName(timeRole), s.byName(stepRole), s.byValues(isDate)); c.profile != nil {
		return c
	}
	if c := s.byName(numericTimeRole); c.profile != nil && c.filled > 0 {
		return c
	}
	return choice{}
}

// readDays returns how many distinct values of c parse as dates in layout, and the range of those
// dates.
func (c *profile) readDays(layout string) (read int, days cell.Span) {
	clock := cell.NewClock(config.Time{Layout: layout})
	for text := range c.values {
		if d, err := clock.Read(text); err == nil {
			days.Add(d)
			read++
		}
	}
	return read, days
}

// hasSerialDates reports whether c holds spreadsheet serial dates, possibly mixed with other
// formats.
func (c *profile) hasSerialDates() bool {
	if !numericTimeRole.fits(c.folded) || len(c.topValues(isSerial)) == 0 {
		return false
	}
	read, _ := c.readDays("serial")
	return c.mostly(isSerial) || read == len(c.values)
}

// period drafts the time.period setting, given the sample's date range. If the table may span
// several months, it puts all rows in one period, because scores decay with each period.
func (d *draft) period(days cell.Span) {
	if d.partial || dates.Month(days.First.Date()) != dates.Month(days.Last.Date()) {
		d.onePeriod("month")
	} else {
		d.addf("  period: month")
	}
}

// onePeriod drafts "period: all", with a YAML comment that suggests the given alternative value.
func (d *draft) onePeriod(alternative string) {
	d.add("  period: all", "or "+alternative+", but scores decay in every period; the same at all banks")
}

// layoutsOf returns the date layouts that parse the largest number of distinct values in c. It
// omits a layout that yields the same date range as an earlier one, or spreads the dates over
// years while another does not. days is the range that layouts[0] yields.
func layoutsOf(c *profile) (layouts []string, days cell.Span) {
	most := 1
	var results []cell.Span
	for _, layout := range []string{
		"YYYY-MM-DD", "DD.MM.YYYY", "DD/MM/YYYY", "MM/DD/YYYY", "DD-MM-YYYY", "MM-DD-YYYY", "MM.DD.YYYY",
		"DD-MMM-YY", "DD MMM YY", "DDMMMYY", "YY-MM-DD", "YY/MM/DD", "YY.MM.DD",
	} {
		read, result := c.readDays(layout)
		if read > most {
			most = read
			layouts = nil
			results = nil
		}
		// Dots are not used with the month first, if the dates allow the other order.
		isUnusual := layout == "MM.DD.YYYY" && layouts != nil
		if read == most && !slices.Contains(results, result) && !isUnusual {
			layouts, results = append(layouts, layout), append(results, result)
		}
	}
	isBrief := func(s cell.Span) bool { return s.Last-s.First < 365 }
	var likely []string
	for i, layout := range layouts {
		if isBrief(results[i]) || !slices.ContainsFunc(results, isBrief) {
			likely = append(likely, layout)
			days = cmp.Or(days, results[i])
		}
	}
	return likely, days
}

// time drafts the "time" section for the date column c. timed says whether the rows have a time of
// day, and pooled whether they belong to several banks.
func (d *draft) time(c *profile, timed, pooled bool) {
	if c == nil && d.common != nil {
		d.add("# time: {layout: YYYY-MM-DD}", "a source needs a column of dates under transactions.time")
		return
	}
	if c == nil {
		d.addf("# UNSURE: no column with dates was recognised, so all rows are in one period.")
		return
	}
	d.addf("time:")
	top := cmp.Or(d.common, d)
	layouts, days := layoutsOf(c)
	switch {
	case d.rows == 0:
		d.add("  layout: YYYY-MM-DD", "the table has no rows: draft this source again when it has some")
		top.addf("  period: month")
		return
	case c.folded == "period" && layouts == nil:
		d.addf("  layout: periods")
		return
	case c.mostly(isUnix):
		d.addf("  layout: unix")
		_, days = c.readDays("unix")
		top.period(days)
		top.addf("  # UNSURE: add start, end and zone, the same at all banks")
		return
	case c.hasSerialDates():
		d.add("  layout: serial", "the numbers look like a spreadsheet's dates; or days, or hours")
		_, days = c.readDays("serial")
	case layouts == nil:
		d.add("  layout: days", "or hours, or the form of a date such as DD.MM.YYYY")
		top.onePeriod("a length such as 30d")
		return
	case len(layouts) > 1:
		d.add("  layout: "+config.FillIn, "the dates fit "+strings.Join(layouts, " and "))
	case layouts[0] == "YYYY-MM-DD" && c.mostly(dates.IsDayAndName):
		d.addf("  layout: DD-MMM-YYYY")
	default:
		d.addf("  layout: %s", layouts[0])
	}
	top.period(days)
	switch {
	case pooled: // all banks' payments are converted together, so they need no agreed range
	case d.partial: // rows outside the sample may have any date
		top.addf("  # UNSURE: add start and end, the same at all banks")
	default:
		top.dateRange(days)
	}
	if timed {
		top.add("  # zone: Europe/Amsterdam", "the consortium's time zone")
	}
}

// dateRange proposes time.start and time.end for an export whose rows span days.
func (d *draft) dateRange(days cell.Span) {
	margin := min(7, (days.Last-days.First)/2) // an export may include days of adjacent months
	first, last := (days.First + margin).Date(), (days.Last - margin).Date()
	start, end := first.AddDate(0, 0, 1-first.Day()), last.AddDate(0, 0, 1-last.Day()).AddDate(0, 1, -1)
	d.add("  # start: "+start.Format(time.DateOnly),
		fmt.Sprintf("the same at all banks; these rows are from %s to %s",
			days.First.Date().Format(time.DateOnly), days.Last.Date().Format(time.DateOnly)))
	d.addf("  # end: %s", end.Format(time.DateOnly))
}

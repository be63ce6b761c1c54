package config

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // containers and Windows have no zone database
)

// The margin around a period, in days.
const (
	defaultMargin = 5
	maxMargin     = 31
)

// Time says how times are written, and how long a period is. With the zero value there is one period.
type Time struct {
	Layout string        // of the date, such as DD.MM.YYYY, or unix or serial; empty: numbers
	Unit   time.Duration // of the numbers; 0: they are periods
	Days   int           // length of a period; 0: a month of the calendar
	Start  time.Time     // when period 0 begins; zero: the first day in the tables, or day 0 of one bank's numbers
	End    time.Time     // the last day that counts; zero: no limit
	Margin int           // days before and after a period whose payments confirm pairs of accounts

	Zone       *time.Location // in which the consortium's days begin; nil: not given
	ExportZone *time.Location // of times without an offset; nil: Zone

	InFileName string // the number of the period is in the name of the file, after this text
	OnePeriod  bool   // all days are in period 0, and Days is unused
}

// mapTime reads the fields about time.
func (m *mapping) mapTime(described *Map) {
	t := &described.Time
	if !m.has("time") && described.Sources == nil {
		if described.Transactions.Time != "" && m.doc.err == nil {
			m.doc.err = fmt.Errorf("%s: time is missing: specify the time format of column %s, such as time: "+
				"{layout: YYYY-MM-DD, period: 7d}", m.doc.file, described.Transactions.Time)
		}
		return
	}
	f := m.mapping("time", "layout", "period", "start", "end", "margin", "zone", "export_zone", "in_file_name")
	if f.has("in_file_name") {
		t.InFileName = m.mapping("time", "in_file_name").text("in_file_name")
		return
	}
	if described.Sources != nil && !m.has("transactions") {
		f.exclude(belongsToSource, "layout")
		t.Layout = described.Sources[0].Time.Layout // the result has dates
	} else if !m.mapTimeLayout(f, described) {
		return
	}
	f.check("period", t.setPeriod(f.text("period")))
	t.Start, t.End = f.mapDate("start", t), f.mapDate("end", t)
	if !t.End.IsZero() && t.End.Before(t.Start) {
		f.refuse("end", "this is before time.start: set it to the last day to include")
	}
	t.Zone, t.ExportZone = f.mapZone("zone", t), f.mapZone("export_zone", t)
	if t.ExportZone != nil && t.Zone == nil {
		f.refuse("export_zone", "also set time.zone to the consortium's time zone")
	}
	var err error
	t.Margin, err = strconv.Atoi(strings.TrimSuffix(f.textOr("margin", strconv.Itoa(defaultMargin)), "d"))
	if err != nil || t.Margin < 0 || t.Margin > maxMargin {
		f.check("margin", fmt.Errorf("this must be a number of days from 0 to %d, such as 5d", maxMargin))
	}
}

// mapTimeLayout reads the layout from f, the field time. It returns false if the times are periods.
func (m *mapping) mapTimeLayout(f *mapping, described *Map) bool {
	t := &described.Time
	if described.Transactions.Time == "" {
		m.refuse("time", "also set transactions.time to the time column")
	}
	layout := f.text("layout")
	switch layout {
	case "periods":
		m.mapping("time", "layout") // there is nothing else to say
		return false
	case "days":
		t.Unit = 24 * time.Hour
	case "hours":
		t.Unit = time.Hour
	case "serial":
		t.Layout = layout
	case "unix":
		t.Layout = layout
		if described.Transactions.TimeOfDay != "" {
			f.refuse("layout", "Unix times include the time of day: remove transactions.time_of_day")
		}
	default:
		var err error
		t.Layout, err = dateLayout(layout)
		f.check("layout", err)
	}
	return true
}

// mapDate is an optional field with a date.
func (m *mapping) mapDate(key string, t *Time) time.Time {
	if !m.has(key) {
		return time.Time{}
	}
	date, err := time.Parse("2006-1-2", strings.ReplaceAll(m.text(key), "/", "-"))
	if err != nil || t.Unit > 0 {
		m.refuse(key, "this must be a date such as 2026-10-01, and requires a date format in time.layout")
	}
	return date
}

// mapZone is an optional field with a time zone. "Local" is refused: it differs between machines.
func (m *mapping) mapZone(key string, t *Time) *time.Location {
	if !m.has(key) {
		return nil
	}
	name := m.text(key)
	if at, err := time.Parse("Z07:00", name); err == nil && t.Unit == 0 {
		_, offset := at.Zone()
		return time.FixedZone(name, offset)
	}
	zone, err := time.LoadLocation(name)
	if err != nil || name == "Local" || t.Unit > 0 {
		m.refuse(key, "this must be a time zone such as Europe/Amsterdam, UTC or +01:00, "+
			"and requires a date format in time.layout")
	}
	return zone
}

var layoutForm = regexp.MustCompile(
	`^[hms:./ TZ-]*((?:(?:YYYY|YY|M{1,4}|DD?)[-/.,: ]*){3})(?:[HhmsSfAa:.,/ TZz+-]|MM|MI)*$`)

// dateLayout returns the date part of a layout such as YYYY-MM-DD hh:mm. A time of day needs no
// layout.
func dateLayout(layout string) (string, error) {
	if strings.Contains(layout, "yy") { // as in Java and spreadsheets
		layout = strings.ToUpper(layout)
	}
	found := layoutForm.FindStringSubmatch(strings.Replace(layout, "MON", "MMM", 1))
	if found == nil ||
		!strings.Contains(found[1], "Y") || !strings.Contains(found[1], "M") || !strings.Contains(found[1], "D") {
		return "", errors.New("this must be days, hours, periods, unix, or a date format made of YYYY or YY, " +
			"MM or MMM, and DD, such as YYYY-MM-DD or DD-MMM-YY; for a spreadsheet's day numbers, write serial")
	}
	return strings.TrimRight(found[1], "-/.,: "), nil
}

// setPeriod parses the length of a period: all, month, or a number of days such as 7d.
func (t *Time) setPeriod(text string) error {
	switch text {
	case "all":
		t.OnePeriod = true
	case "month":
		if t.Unit > 0 {
			return errors.New("month requires calendar dates, not day or hour numbers: use a length such as 30d")
		}
	default:
		days, err := strconv.Atoi(strings.TrimSuffix(text, "d"))
		if err != nil || days < 1 || days > 36500 || !strings.HasSuffix(text, "d") {
			return errors.New("this must be a number of days such as 7d, or month, or all for a single period")
		}
		t.Days = days
	}
	return nil
}

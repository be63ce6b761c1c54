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

// Default and maximum values of Time.Margin, in days.
const (
	defaultMargin = 5
	maxMargin     = 31
)

// Time describes the format of timestamps and their grouping into periods. The zero value means a
// single period.
type Time struct {
	// Layout is "unix", "serial" (spreadsheet dates) or a date format such as DD.MM.YYYY. It is
	// empty if times are not calendar dates. If Unit is also 0, the times are period numbers.
	Layout string
	Unit   time.Duration // unit of times that are given as a count of days or hours; otherwise 0
	Days   int           // period length; 0 means a calendar month
	// Start is the first day of period 0. It defaults to the day of the earliest included payment.
	// If Unit is set and the tables belong to a single bank, it defaults to day 0 instead.
	Start time.Time
	End   time.Time // last day to include; zero means no limit
	// Margin is the number of extra days read before and after a period, to match payments that two
	// banks booked on different days.
	Margin int

	Zone       *time.Location // consortium's time zone, which sets day boundaries; may be nil
	ExportZone *time.Location // zone of timestamps without an offset; nil means Zone

	InFileName string // if set, the text that precedes the period number in file names
	OnePeriod  bool   // all days are in period 0, and Days is unused
}

// mapTime reads the top-level "time" section.
func (m *yamlMap) mapTime(described *Map) {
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
		f.forbid(belongsToSource, "layout")
		t.Layout = described.Sources[0].Time.Layout // Layout must be non-empty when times are calendar dates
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

// mapTimeLayout reads the layout from the "time" section f. It returns false if the time column
// already holds period numbers.
func (m *yamlMap) mapTimeLayout(f *yamlMap, described *Map) bool {
	t := &described.Time
	if described.Transactions.Time == "" {
		m.refuse("time", "also set transactions.time to the time column")
	}
	layout := f.text("layout")
	switch layout {
	case "periods":
		m.mapping("time", "layout") // rejects every key other than layout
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

// mapDate reads an optional date field.
func (m *yamlMap) mapDate(key string, t *Time) time.Time {
	if !m.has(key) {
		return time.Time{}
	}
	date, err := time.Parse("2006-1-2", strings.ReplaceAll(m.text(key), "/", "-"))
	if err != nil || t.Unit > 0 {
		m.refuse(key, "this must be a date such as 2026-10-01, and requires a date format in time.layout")
	}
	return date
}

// mapZone reads an optional time zone field. It rejects "Local", which differs between machines.
func (m *yamlMap) mapZone(key string, t *Time) *time.Location {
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

// dateLayout returns the date part of a layout such as YYYY-MM-DD hh:mm. The rest is dropped
// because times of day are parsed without a layout.
func dateLayout(layout string) (string, error) {
	if strings.Contains(layout, "yy") { // lower-case notation, as used by Java and spreadsheets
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

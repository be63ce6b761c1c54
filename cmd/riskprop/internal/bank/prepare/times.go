package prepare

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/ledger"
)

// day is a day since 1970, a day of a simulation, or a period if the tables have periods.
type day int32

const secondsPerDay = 24 * 60 * 60

// clock reads the times of a table.
type clock struct {
	config.Time
	start, end day // those of Time, or the extremes

	day    day  // of all rows, if there is no column with times
	unread bool // the last time ends in text that is no known zone
	moved  bool // it is on another day in UTC, and the mapping names no zone

	swappable bool // the layout has numbers for day and month before the year
	minutes   span // the times of day in UTC, if the mapping names no zone

	dates *dates.Parser
	cache map[string]day
}

func newClock(t config.Time) clock {
	c := clock{
		start: math.MinInt32, end: math.MaxInt32,
		Time: t, dates: dates.NewParser(t.Layout), cache: make(map[string]day),
		swappable: strings.HasSuffix(t.Layout, "Y") && !strings.Contains(t.Layout, "MMM"),
	}
	if !t.Start.IsZero() {
		c.start = dayOf(t.Start)
	}
	if !t.End.IsZero() {
		c.end = dayOf(t.End)
	}
	return c
}

// hasDays reports whether the tables have days, and not just periods.
func (c *clock) hasDays() bool { return c.Layout != "" || c.Unit > 0 }

func (c *clock) before(d day) bool { return d < c.start }
func (c *clock) after(d day) bool  { return d > c.end }

// covers reports whether a day is from time.start to time.end.
func (c *clock) covers(d day) bool { return !c.before(d) && !c.after(d) }

// read parses a time. Many rows have the same.
func (c *clock) read(text string) (day, error) {
	c.unread, c.moved = false, false
	key := text
	if date, at, ok := strings.Cut(text, " "); ok && c.ExportZone == nil && len(at) >= len("15:04") {
		if _, err := time.Parse(time.TimeOnly[:min(len(at), len(time.TimeOnly))], at); err == nil {
			key = text[:len(date)+1] // a time without a zone does not change the day
		}
	}
	if d, cached := c.cache[key]; cached {
		return d, nil
	}
	d, err := c.parse(text)
	if err == nil && !c.unread && !c.moved {
		if len(c.cache) == 4096 {
			clear(c.cache)
		}
		c.cache[strings.Clone(key)] = d
	}
	return d, err
}

func (c *clock) parse(text string) (day, error) {
	if c.Layout == "unix" {
		s, ok := dates.ParseUnix(text)
		if !ok {
			return 0, errors.New("a time is the seconds since 1970 here, such as 1790812800")
		}
		return c.inZone(s)
	}
	if c.Layout != "" {
		return c.parseDate(text)
	}
	n, err := strconv.ParseUint(strings.TrimSuffix(text, ".0"), 10, 31)
	switch {
	case err != nil:
		return 0, errors.New("a time is a whole number here")
	case c.Unit == 0 && n > ledger.MaxPeriod:
		return 0, fmt.Errorf("a period is at most %d", ledger.MaxPeriod)
	case c.Unit > 0:
		n /= uint64(24 * time.Hour / c.Unit)
	}
	return day(n), nil
}

var exampleDate = strings.NewReplacer("YYYY", "2026", "YY", "26", "MMMM", "December", "MMM", "Dec",
	"MM", "12", "M", "12", "DD", "31", "D", "31")

func (c *clock) parseDate(text string) (day, error) {
	s, ok := c.dates.Parse(text)
	if !ok {
		return 0, fmt.Errorf("a time looks like %s here (see time.layout)", exampleDate.Replace(c.Layout))
	}
	return c.inZone(s)
}

// isTimeOfDay rejects fewer than six bare digits: 1500 may be 00:15:00 without its zeros.
var isTimeOfDay = matcher(`^(\d\d?[:h]\d\d|\d\d\.?\d\d\.?\d\d)`)

// readAt parses a date that read accepts, with a time of day from another column.
func (c *clock) readAt(date, at string) (day, error) {
	if c.Layout == "" {
		return c.read(date)
	}
	s, _ := c.dates.Parse(date)
	s, ok := c.dates.WithTime(dayOf(s.Wall).date(), at)
	if !ok || !isTimeOfDay(at) {
		return 0, errors.New("a time of day looks like 23:30, 23:30:00 or 233000")
	}
	return c.inZone(s)
}

// inZone returns the day in the consortium's zone. A date without a time of day is not converted.
func (c *clock) inZone(s dates.Stamp) (day, error) {
	if s.Unread && c.Zone != nil {
		return 0, errors.New("the time zone is unknown or ambiguous: export an offset such as +01:00")
	}
	at := s.Wall
	if c.Zone == nil && at.Hour() == 0 && at.Minute() == 0 { // databases export a date as local midnight
		s.Timed = false
	}
	if zone := cmp.Or(s.Zone, c.ExportZone); s.Timed && zone != nil {
		at = time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), 0, 0, zone).In(cmp.Or(c.Zone, time.UTC))
	}
	if c.Zone == nil {
		c.minutes.add(day(60*at.Hour() + at.Minute()))
	}
	c.unread, c.moved = s.Unread, c.Zone == nil && at.Day() != s.Wall.Day()
	return dayOf(at), nil
}

// atMidnight reports whether all times are what midnight east of Greenwich is in UTC, in summer or
// in winter.
func (c *clock) atMidnight() bool {
	first, last := c.minutes.first, c.minutes.last
	return first >= 11*60 && first%15 == 0 && (last == first || last == first+60)
}

// mayBeMidnight reports whether atMidnight depends on the times to come.
func (c *clock) mayBeMidnight() bool {
	m := c.minutes
	return c.Zone == nil && c.Layout != "" && (!m.set || m.first >= 11*60 && m.last <= m.first+60)
}

// ofFile returns the period that the name of a file tells.
func (c *clock) ofFile(name string) (day, error) {
	_, after, found := strings.Cut(name, c.InFileName)
	end := strings.IndexFunc(after, func(r rune) bool { return r < '0' || r > '9' })
	if end >= 0 {
		after = after[:end]
	}
	period, err := strconv.Atoi(after)
	if !found || err != nil || period > ledger.MaxPeriod {
		return 0, fmt.Errorf(
			"%s: the name of a table of transactions ends in %s and the number of its period, from 0 to %d",
			name, c.InFileName, ledger.MaxPeriod)
	}
	return day(period), nil
}

func dayOf(at time.Time) day {
	_, offset := at.Zone()
	seconds := at.Unix() + int64(offset)
	if seconds < 0 { // the division must round down
		seconds -= secondsPerDay - 1
	}
	return day(seconds / secondsPerDay)
}

func month(d day) int {
	at := d.date()
	return at.Year()*12 + int(at.Month())
}

func (d day) date() time.Time { return time.Unix(int64(d)*secondsPerDay, 0).UTC() }

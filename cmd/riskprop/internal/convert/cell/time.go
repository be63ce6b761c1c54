package cell

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/ledger"
)

// Day is a number of days since 1 January 1970 or since the start of a simulation. If the time
// column holds period numbers, Day is the period number instead.
type Day int32

const secondsPerDay = 24 * 60 * 60

// Clock converts a table's time values to days. It is not safe for concurrent use.
type Clock struct {
	config.Time

	Unread bool // the last value read ends in an unrecognized time zone
	Moved  bool // Zone is nil, and converting the last value read to UTC changed its date

	Swappable bool // the layout is like DD/MM/YYYY, where day and month are easily confused
	minutes   Span // range of times seen, in minutes after midnight UTC; tracked if Zone is nil

	dates *dates.Parser
	cache map[string]Day
}

// NewClock returns a clock for the layout and the time zones of a mapping.
func NewClock(t config.Time) Clock {
	return Clock{
		Time: t, dates: dates.NewParser(t.Layout), cache: make(map[string]Day),
		Swappable: strings.HasSuffix(t.Layout, "Y") && !strings.Contains(t.Layout, "MMM"),
	}
}

// SetTyped sets whether subsequent values come from Parquet or xlsx date cells, to which the layout
// does not apply.
func (c *Clock) SetTyped(typed bool) { c.dates.Typed = typed }

// Read parses text and returns its day. Results are cached, since many rows share a date.
func (c *Clock) Read(text string) (Day, error) {
	c.Unread, c.Moved = false, false
	key := text
	if date, at, ok := strings.Cut(text, " "); ok && c.ExportZone == nil && len(at) >= len("15:04") {
		if _, err := time.Parse(time.TimeOnly[:min(len(at), len(time.TimeOnly))], at); err == nil {
			key = text[:len(date)+1] // a time without a zone does not change the day
			if c.MayBeMidnight() {
				key = text[:len(date)+len(" 15:04")] // AtMidnight still needs every distinct minute
			}
		}
	}
	if d, cached := c.cache[key]; cached {
		return d, nil
	}
	d, err := c.parse(text)
	if err != nil {
		if layout := NumericLayout(text); layout != "" {
			err = fmt.Errorf("%w; this value fits time.layout: %s", err, layout)
		}
		return 0, err
	}
	if !c.Unread && !c.Moved {
		if len(c.cache) == 4096 {
			clear(c.cache)
		}
		c.cache[strings.Clone(key)] = d
	}
	return d, nil
}

var (
	isUnix   = Matcher(`^1\d{9}(\.\d+|(\d{3}){1,3}(\.0)?)?$`)  // Unix times from 2001 to 2033
	isSerial = Matcher(`^(3[3-9]|4\d|5[0-4])\d{3}([.,]\d+)?$`) // spreadsheet serial dates from 1990 to 2050
)

// NumericLayout returns "unix" or "serial" if text is a plausible date in that layout, and ""
// otherwise.
func NumericLayout(text string) string {
	switch {
	case isUnix(text):
		return "unix"
	case isSerial(text):
		return "serial"
	}
	return ""
}

func (c *Clock) parse(text string) (Day, error) {
	if c.Layout == "unix" {
		s, ok := dates.ParseUnix(text)
		if !ok {
			return 0, errors.New("expected Unix time in seconds or milliseconds, such as 1790812800")
		}
		return c.inZone(s)
	}
	if c.Layout != "" {
		return c.parseDate(text)
	}
	n, err := strconv.ParseUint(strings.TrimSuffix(text, ".0"), 10, 31)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, errors.New("too large for a number of days, hours or periods")
	case err != nil:
		return 0, errors.New("the time must be a whole number")
	case c.Unit == 0 && n > ledger.MaxPeriod:
		return 0, fmt.Errorf("the period must be at most %d", ledger.MaxPeriod)
	case c.Unit > 0:
		n /= uint64(24 * time.Hour / c.Unit)
	}
	return Day(n), nil
}

var exampleDate = strings.NewReplacer("YYYY", "2026", "YY", "26", "MMMM", "December", "MMM", "Dec",
	"MM", "12", "M", "12", "DD", "31", "D", "31", "serial", "46387")

func (c *Clock) parseDate(text string) (Day, error) {
	s, ok := c.dates.Parse(text)
	if !ok {
		return 0, fmt.Errorf("expected a date like %s (see time.layout)", exampleDate.Replace(c.Layout))
	}
	return c.inZone(s)
}

// IsTimeOfDay reports whether a string begins with a time of day. Without separators, six digits
// are required, since 1500 could be 00:15:00 without its leading zeros.
var IsTimeOfDay = Matcher(`^(\d\d?[:h]\d\d|\d\d\.?\d\d\.?\d\d)`)

// ReadAt is like Read for tables that have the date and the time of day in separate columns. The
// caller must have validated the date with Read.
func (c *Clock) ReadAt(date, at string) (Day, error) {
	if c.Layout == "" {
		return c.Read(date)
	}
	s, _ := c.dates.Parse(date)
	s, ok := c.dates.WithTime(DayOf(s.Wall).Date(), at)
	if !ok || !IsTimeOfDay(at) {
		return 0, errors.New("expected a time of day like 23:30, 23:30:00 or 233000")
	}
	return c.inZone(s)
}

// inZone returns the day on which s falls in the consortium's time zone, or in UTC if none is set.
// A date without a time of day is not converted.
func (c *Clock) inZone(s dates.Stamp) (Day, error) {
	if s.Unread && c.Zone != nil {
		return 0, errors.New("the time zone is unknown or ambiguous (export an offset such as +01:00)")
	}
	at := s.Wall
	if c.Zone == nil && at.Hour() == 0 && at.Minute() == 0 { // databases export plain dates with the time 00:00
		s.Timed = false
	}
	if zone := cmp.Or(s.Zone, c.ExportZone); s.Timed && zone != nil {
		at = time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), 0, 0, zone).In(cmp.Or(c.Zone, time.UTC))
	}
	if c.Zone == nil {
		c.minutes.Add(Day(60*at.Hour() + at.Minute()))
	}
	c.Unread, c.Moved = s.Unread, c.Zone == nil && at.Day() != s.Wall.Day()
	return DayOf(at), nil
}

// AtMidnight reports whether all times read so far look like midnight in a zone east of Greenwich,
// expressed in UTC (such as 23:00). If so, the dates are a day early. The times may differ by one
// hour, to allow for summer time.
func (c *Clock) AtMidnight() bool {
	first, last := c.minutes.First, c.minutes.Last
	return first >= 11*60 && first%15 == 0 && (last == first || last == first+60)
}

// MayBeMidnight reports whether reading more times could still change the result of AtMidnight.
func (c *Clock) MayBeMidnight() bool {
	m := c.minutes
	return c.Zone == nil && c.Layout != "" && (!m.Set || (m.First >= 11*60 && m.Last <= m.First+60))
}

// DayOf returns the calendar day of a time, in the time's own zone.
func DayOf(at time.Time) Day {
	_, offset := at.Zone()
	seconds := at.Unix() + int64(offset)
	if seconds < 0 { // the division must round down
		seconds -= secondsPerDay - 1
	}
	return Day(seconds / secondsPerDay)
}

// Date returns the start of a day in UTC.
func (d Day) Date() time.Time { return time.Unix(int64(d)*secondsPerDay, 0).UTC() }

// Span is a range of days.
type Span struct {
	First, Last Day
	Set         bool
}

// Add extends the span to include a day.
func (s *Span) Add(d Day) {
	if !s.Set {
		*s = Span{d, d, true}
	}
	s.First, s.Last = min(s.First, d), max(s.Last, d)
}

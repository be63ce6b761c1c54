package convert

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// window is the range of days to include, with the mapping's period settings.
type window struct {
	config.Time
	start, end cell.Day // Time.Start and Time.End as days, inclusive; the int32 limits if unset
}

func newWindow(t config.Time) window {
	w := window{Time: t, start: math.MinInt32, end: math.MaxInt32}
	if !t.Start.IsZero() {
		w.start = cell.DayOf(t.Start)
	}
	if !t.End.IsZero() {
		w.end = cell.DayOf(t.End)
	}
	return w
}

// hasDays reports whether input times identify days rather than just period numbers.
func (w *window) hasDays() bool { return w.Layout != "" || w.Unit > 0 }

func (w *window) before(d cell.Day) bool { return d < w.start }
func (w *window) after(d cell.Day) bool  { return d > w.end }

// covers reports whether d is between w.start and w.end, inclusive.
func (w *window) covers(d cell.Day) bool { return !w.before(d) && !w.after(d) }

// filePeriod returns the period number in a file name, or 0 if the mapping does not take periods
// from file names.
func (w *window) filePeriod(name string) (cell.Day, error) {
	if w.InFileName == "" {
		return 0, nil
	}
	_, after, found := strings.Cut(name, w.InFileName)
	end := strings.IndexFunc(after, func(r rune) bool { return r < '0' || r > '9' })
	if end >= 0 {
		after = after[:end]
	}
	period, err := strconv.Atoi(after)
	if !found || err != nil || period > ledger.MaxPeriod {
		return 0, fmt.Errorf(
			"%s: the file name must end in %s followed by a period number from 0 to %d",
			name, w.InFileName, ledger.MaxPeriod)
	}
	return cell.Day(period), nil
}

func month(d cell.Day) int {
	at := d.Date()
	return at.Year()*12 + int(at.Month())
}

// calendar divides days into periods.
type calendar struct {
	*window
	first cell.Day // the start of period 0
	last  cell.Day // the day of the last payment
}

// period returns the period containing d, which must not precede c.first.
func (c calendar) period(d cell.Day) int {
	switch {
	case !c.hasDays():
		return int(d)
	case c.OnePeriod:
		return 0
	case c.Days > 0:
		return int(d-c.first) / c.Days
	}
	return month(d) - month(c.first)
}

// lastDay returns the day on which a period ends.
func (c calendar) lastDay(period int) cell.Day {
	if c.OnePeriod {
		return c.last
	}
	if c.Days > 0 {
		return c.first + cell.Day((period+1)*c.Days-1)
	}
	at := c.first.Date()
	return cell.DayOf(time.Date(at.Year(), at.Month()+time.Month(period+1), 0, 0, 0, 0, 0, time.UTC))
}

// near returns the inclusive range of periods within c.Margin days of d. The range may be empty.
func (c calendar) near(d cell.Day) (first, last int) {
	from, to := max(d-cell.Day(c.Margin), c.first), min(d+cell.Day(c.Margin), c.end)
	if from > to {
		return 0, -1
	}
	return c.period(from), min(c.period(to), ledger.MaxPeriod)
}

// placement holds the periods to which one day's payments are assigned.
type placement struct {
	day         cell.Day
	set         bool
	period      int // period containing day, or -1 if day is outside the date range
	first, last int // range of periods that contain day if extended by the margin
}

// placements caches the placement of each day, indexed by day modulo 512.
type placements [512]placement

func (cache *placements) of(c calendar, d cell.Day) *placement {
	p := &cache[uint(d)%uint(len(cache))]
	if !p.set || p.day != d {
		*p = placement{day: d, set: true, period: -1}
		if c.covers(d) {
			p.period = c.period(d)
		}
		p.first, p.last = c.near(d)
	}
	return p
}

// format returns d in human-readable form.
func (w *window) format(d cell.Day) string {
	switch {
	case w.Layout != "":
		return d.Date().Format(time.DateOnly)
	case w.Unit > 0:
		return "day " + strconv.Itoa(int(d))
	}
	return "period " + strconv.Itoa(int(d))
}

package cell

import (
	"testing"
	"time"

	"riskprop/party/config"
	_ "riskprop/party/partytest/hermetic"
)

func TestDayOf(t *testing.T) {
	for hour := -72; hour <= 72; hour++ {
		at := time.Unix(int64(hour)*3600, 0).In(time.FixedZone("", -5*3600))
		if got := DayOf(at).Date().Format(time.DateOnly); got != at.Format(time.DateOnly) {
			t.Errorf("%v is on %s", at, got)
		}
	}
}

// The cache must not hide times from AtMidnight, nor grow with every time of day.
func TestTimesOnOneDay(t *testing.T) {
	for _, c := range []struct {
		times    []string
		midnight bool
		cached   int
	}{
		{[]string{"12:00:00", "16:37:00"}, false, 2},
		{[]string{"23:00:00", "23:00:01", "23:00"}, true, 1},
		{[]string{"09:00:00", "10:15:00", "12:00:00", "16:37:00"}, false, 2},
	} {
		clock := NewClock(config.Time{Layout: "YYYY-MM-DD"})
		for _, at := range c.times {
			if d, err := clock.Read("1970-01-03 " + at); d != 2 || err != nil {
				t.Errorf("%s: day %d, %v", at, d, err)
			}
		}
		if clock.AtMidnight() != c.midnight || len(clock.cache) > c.cached {
			t.Errorf("%v: AtMidnight is %v, cache %v", c.times, clock.AtMidnight(), clock.cache)
		}
	}
}

func TestDateSpellings(t *testing.T) {
	for layout, c := range map[string]struct{ read, refused []string }{
		"YYYY-MM-DD": {
			[]string{"2026-3-5", "2026/03/05", "20260305", "5 March 2026", "March 5th, 2026", "05-MAR-2026", "5. März 2026",
				"5 mrt. 2026", "jeudi 5 mars 2026", "Thu, 05 Mar 2026 10:00:00 GMT", "05MAR2026:10:00:00",
				"2026-03-05-10.00.00.000000"},
			[]string{"05.03.2026", "03/05/2026", "05-03-26", "2026-13-05", "2026-03-051", "5 jui 2026", "46086",
				"2026-03-05 25:00", ""},
		},
		"DD.MM.YY": {[]string{"05.03.26", "5.3.2026", "2026-03-05", "05.03.26 24:00 Uhr"},
			[]string{"03/05/26", "5.3.202"}},
		"DD-MMM-YYYY":         {[]string{"05-Mar-2026", "5-MRZ-26"}, []string{"05-03-2026", "30-Feb-2026"}},
		"MM/DD/YYYY hh:mm":    {[]string{"3/5/2026 12:10 AM", "03/05/2026"}, []string{"13/05/2026"}},
		"hh:mm DD.MM.YYYY":    {read: []string{"10:30 05.03.2026"}},
		"YYYYMMDDhhmmss":      {read: []string{"20260305103000", "20260305T103000Z"}},
		"dd/MM/yyyy HH:mm":    {read: []string{"05/03/2026 10:30"}},
		"dd.mm.yyyy":          {read: []string{"05.03.2026"}},
		"DD-MON-YY":           {read: []string{"05-MAR-26"}},
		"YYMMDD":              {[]string{"260305"}, []string{"20260305"}},
		"YY-MM-DD":            {read: []string{"26-03-05"}},
		"YYYY-DD-MM HH:MM:SS": {read: []string{"2026-05-03"}},
	} {
		m, err := config.ParseMap("m", []byte("version: 1\ntransactions: {source: a, destination: b, amount: c, time: t}\n"+
			`time: {period: month, zone: UTC, layout: "`+layout+`"}`))
		if err != nil {
			t.Fatal(layout, err)
		}
		clock := NewClock(m.Time)
		for _, text := range c.read {
			if d, err := clock.Read(text); err != nil || d.Date().Format(time.DateOnly) != "2026-03-05" {
				t.Errorf("%s: %q is %v, %v", layout, text, d.Date(), err)
			}
		}
		for _, text := range c.refused {
			if d, err := clock.Read(text); err == nil {
				t.Errorf("%s: %q is %v", layout, text, d.Date())
			}
		}
	}
}

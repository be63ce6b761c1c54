package dates

import (
	"math"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestZoneNamesInCapitals(t *testing.T) {
	d := NewParser("DD-MMM-YY")
	for _, name := range []string{
		"Europe/London", "America/New_York", "America/Port-au-Prince", "US/Eastern", "Europe/Isle_of_Man", "Etc/GMT+5",
		"Africa/Dar_es_Salaam", "America/Argentina/ComodRivadavia", "Antarctica/McMurdo", "Australia/NSW", "Etc/UTC",
	} {
		upper := strings.ToUpper(name)
		for _, text := range []string{name, strings.ToLower(name), upper, upper + " EST"} {
			s, ok := d.Parse("31-OCT-26 11.30.00.000000000 PM " + text)
			if !ok || s.Unread || !strings.EqualFold(s.Zone.String(), name) || s.Wall.Hour() != 23 {
				t.Errorf("%s: %+v", text, s)
			}
		}
	}
	if zone := d.zone("CET CEST"); zone == nil || time.Date(2026, 7, 1, 2, 0, 0, 0, zone).UTC().Hour() != 0 {
		t.Errorf("CET CEST is %v", zone)
	}
	if s, _ := d.Parse("31-OCT-26 11.30.00 PM EUROPE/ATLANTIS CET"); !s.Unread {
		t.Errorf("%+v", s)
	}
}

// FuzzDates checks Parse against time.Parse, and the parsing of serial dates and Unix times against
// floating-point arithmetic.
func FuzzDates(f *testing.F) {
	for _, seed := range []string{"5.3.2026 10:30", "2026-03-05T10:00:00+01:00", "5 März 2026 1:00 PM CET",
		"46328.75", "1793613600000"} {
		f.Add(seed)
	}
	d := NewParser("DD.MM.YYYY")
	f.Fuzz(func(t *testing.T, text string) {
		got, ok := d.Parse(text)
		want, err := time.Parse("2.1.2006 15:04", text)
		if err == nil && len(text) < 80 && (!ok || !got.Wall.Equal(want)) {
			t.Errorf("%q is %v, want %v", text, got.Wall, want)
		}
		number, _ := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
		near := func(s Stamp, seconds float64) bool { return math.Abs(float64(s.Wall.Unix())-seconds) < 1.01 }
		const serialOf1970 = 25569
		if s, ok := parseSerial(text); ok && !near(s, (number-serialOf1970)*24*60*60) {
			t.Errorf("the serial date %q is %v", text, s.Wall)
		}
		s, ok := ParseUnix(text)
		if ok && !near(s, number) && !near(s, number/1e3) && !near(s, number/1e6) && !near(s, number/1e9) {
			t.Errorf("the Unix time %q is %v", text, s.Wall)
		}
	})
}

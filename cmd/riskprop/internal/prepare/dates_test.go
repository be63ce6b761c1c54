package prepare

import (
	"strings"
	"testing"
	"time"
)

func TestZoneNamesInCapitals(t *testing.T) {
	d := newDates("DD-MMM-YY")
	for _, name := range []string{
		"Europe/London", "America/New_York", "America/Port-au-Prince", "US/Eastern", "Europe/Isle_of_Man", "Etc/GMT+5",
		"Africa/Dar_es_Salaam", "America/Argentina/ComodRivadavia", "Antarctica/McMurdo", "Australia/NSW", "Etc/UTC",
	} {
		upper := strings.ToUpper(name)
		for _, text := range []string{name, strings.ToLower(name), upper, upper + " EST"} {
			s, ok := d.parse("31-OCT-26 11.30.00.000000000 PM " + text)
			if !ok || s.unread || !strings.EqualFold(s.zone.String(), name) || s.wall.Hour() != 23 {
				t.Errorf("%s: %+v", text, s)
			}
		}
	}
	if zone := d.zone("CET CEST"); zone == nil || time.Date(2026, 7, 1, 2, 0, 0, 0, zone).UTC().Hour() != 0 {
		t.Errorf("CET CEST is %v", zone)
	}
	if s, _ := d.parse("31-OCT-26 11.30.00 PM EUROPE/ATLANTIS CET"); !s.unread {
		t.Errorf("%+v", s)
	}
}

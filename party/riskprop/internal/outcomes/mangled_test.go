package outcomes

import (
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger"
)

// labelsText expands a version of the labels, in which spaces separate lines and # represents the
// first 14 digits of an 18-digit id.
func labelsText(lines string) string {
	return "id,label,date\n" + strings.NewReplacer(" ", "\n", "#", "48170000000000").Replace(lines) + "\n"
}

func TestMangledIDs(t *testing.T) {
	for name, c := range map[string]struct {
		versions   []string
		reported   string
		unreadable int
	}{
		"lost zeros":   {[]string{"007,SAR, 008,SAR,", "7,SAR, 8,SAR,"}, "007 008", 2},
		"rounded down": {[]string{"#1017,SAR,", "#1000,SAR,"}, "#1017", 1},
		"rounded up":   {[]string{"#1617,SAR,", "#2000,SAR,"}, "#1617", 1},
		"truncated":    {[]string{"#1617,SAR,", "#1000,SAR,"}, "#1617", 1},
		"with an exponent first": {
			[]string{"#1017,SAR,", "4.817E+17,SAR,", "#1000,SAR,"}, "#1017", 1},
		"onto a cleared customer": {
			[]string{"#1000,cleared, #1017,SAR,", "#1000,cleared, #1000,SAR,"}, "#1017", 1},
		"onto a reported customer": {
			[]string{"#1000,SAR, #1017,SAR,", "#1000,SAR, #1000,SAR,"}, "#1000 #1017", 1},
		"a clearance onto a reported customer": {
			[]string{"7,SAR, 07,cleared,", "7,SAR, 7,cleared,"}, "7", 1},
		"with a new label and date": {[]string{"007,open,2026-10", "7,SAR,2026-10-01"}, "", 1},
		"and then added again": {
			[]string{"007,SAR,2026-09", "7,SAR,2026-09 007,SAR,2026-10"}, "007", 1},
		"half repaired, with the month as a day": {
			[]string{"007,SAR,2026-09 007,SAR,2026-10-05", "7,SAR,2026-09-01 007,SAR,2026-10-05"}, "007", 1},
		"half repaired, with the date as a number": {
			[]string{"007,SAR,2026-09 007,SAR,2026-10-05", "7,SAR,46266 007,SAR,2026-10-05"}, "007", 2},
		"beside a new line":     {[]string{"007,SAR,", "7,SAR, 009,SAR, #1017,SAR, A,SAR,"}, "007 009 #1017 A", 1},
		"with a new short id":   {[]string{"007,SAR,", "7,SAR, 9,SAR,"}, "007", 2},
		"with a new rounded id": {[]string{"#1017,SAR,", "#1000,SAR, #5000,SAR, 9,SAR,"}, "#1017", 3},
		"and restored":          {[]string{"007,SAR,", "7,SAR,", "007,SAR,"}, "007", 0},

		"a corrected digit": {[]string{"#1017,SAR,", "#1018,SAR,"}, "#1018", 0},
		"zeros are added":   {[]string{"7,SAR,", "007,SAR,"}, "007", 0},
		"changed as recommended": {
			[]string{"01,SAR, 02,SAR, 03,SAR,", "1,SAR, 2,SAR, 3,SAR,", "", "1,SAR, 2,SAR, 3,SAR,"}, "1 2 3", 0},
		"both accounts exist":       {[]string{"007,SAR,", "007,SAR, 7,SAR,"}, "007 7", 0},
		"removed beside a real one": {[]string{"007,SAR, 7,SAR,", "7,SAR,"}, "7", 0},
		"decided beside a new alert": {
			[]string{"007,open,2026-10-15", "007,SAR,2026-10-15 7,open,2026-10-22"}, "007", 0},
		"decided beside a new one": {[]string{"#1017,open,", "#1017,cleared, #1000,SAR,"}, "#1000", 0},
	} {
		t.Run(name, func(t *testing.T) {
			b := newTestBank(t)
			for _, lines := range c.versions[:len(c.versions)-1] {
				b.readLabels(labelsText(lines))
			}
			for range 2 {
				o := b.readLabels(labelsText(c.versions[len(c.versions)-1]))
				var reported []string
				for _, account := range o.Reported {
					reported = append(reported, strings.Replace(account.ID, "48170000000000", "#", 1))
				}
				if !slices.Equal(reported, strings.Fields(c.reported)) || o.State.Unreadable != c.unreadable ||
					o.Fall != nil {
					t.Errorf("reported %q, with %+v", reported, o.State)
				}
			}
		})
	}
}

func TestExportDecidesAnAlertBesideItsTwin(t *testing.T) {
	b := newTestBank(t)
	b.readLabels("id,label,date,alert\n007,open,2026-10,1\n")
	o := b.readLabels("id,label,date,alert\n007,SAR,2026-10,1\n7,open,2026-10,2\n")
	if o.State.Unreadable != 0 || o.State.Reported != 1 {
		t.Errorf("%+v", o.State)
	}
}

// Restoring the wrong one of two ids would lose a report, or report a cleared customer.
func TestMessageNamesEveryOrigin(t *testing.T) {
	b := newTestBank(t)
	b.readLabels(labelsText("#1011,SAR,2026-10 #1012,SAR,2026-10 #1013,cleared,2026-10"))
	o := b.readLabels(labelsText("#1000,SAR,2026-10-01 #1000,SAR,2026-10-01 #1000,cleared,2026-10-01"))
	for i, want := range []string{"1011 1012", "1011 1012", "1013"} {
		err := o.Journal.BadLines.First[i]
		for _, end := range []string{"1011", "1012", "1013"} {
			if strings.Contains(err.Error(), end+`"`) != strings.Contains(want, end) {
				t.Errorf("want the ids that end in %s: %v", want, err)
			}
		}
	}
}

func TestNewIDThatLooksRounded(t *testing.T) {
	l := new(ledger.Ledger)
	for _, end := range []string{"1000", "1017", "3000", "5017", "7017", "7018"} {
		l.Accounts = append(l.Accounts, ledger.Account{ID: "48170000000000" + end})
	}
	b := newTestBank(t)
	warnedLines := func(lines string) (warned []string) {
		for _, notice := range b.readLabels(labelsText(lines)).Labels(l, none).Notices {
			if place, _, found := strings.Cut(notice, ": this new id"); found {
				warned = append(warned, strings.TrimPrefix(place, b.Monthly.Labels))
			}
		}
		return warned
	}
	const lines = "#1000,SAR, #1017,SAR, #3000,SAR, #5000,SAR, #7000,cleared,"
	if got := warnedLines(lines); !slices.Equal(got, []string{":2", ":6"}) {
		t.Errorf("warned of %q", got)
	}
	if got := warnedLines(lines + " #7017,SAR,"); got != nil {
		t.Errorf("warned again of %q", got)
	}
}

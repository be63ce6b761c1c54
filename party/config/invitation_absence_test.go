package config

import (
	"strings"
	"testing"
)

func TestAbsences(t *testing.T) {
	const day = "10d after MONTH"
	names := strings.Fields("alice bob charlie dora erin fred gina hugo ines jack")
	for _, c := range []struct {
		members int
		startBy string
		want    [3]int // Spare, PossibleThreshold and PossibleSpare, in that order
	}{
		{3, day, [3]int{0, 0, 0}}, {4, day, [3]int{1, 0, 0}}, {5, day, [3]int{0, 1, 1}}, {6, day, [3]int{1, 1, 2}},
		{7, day, [3]int{0, 2, 2}}, {8, day, [3]int{1, 2, 2}}, {9, day, [3]int{0, 3, 2}}, {10, day, [3]int{1, 3, 3}},
		{6, "", [3]int{0, 2, 1}}, {5, day + "\nthreshold: 1", [3]int{1, 0, 0}},
	} {
		first := firstEdition(t)
		first.Consortium = consortiumWith(t, names[:c.members]...)
		first.Session = templateWith(t, "start_by", c.startBy)
		a := buildInvitation(t, first).Absences()[0]
		if [3]int{a.Spare, a.PossibleThreshold, a.PossibleSpare} != c.want || (a.StartBy == day) != (a.Spare > 0) {
			t.Errorf("%v: %+v", c, a)
		}
	}
}

func TestLateStartByOnlyWarns(t *testing.T) {
	for days, want := range map[string]int{"19": 0, "20": 1, "21": 1} {
		s, err := parseMonthly("f", []byte(invitedTemplate+"start_by: "+days+"d after MONTH"), "2030-01")
		if err != nil || len(s.Warnings) != want {
			t.Errorf("%s days: %+v, %v", days, s, err)
		}
	}
}

// A repeat must wait for all banks: comparing two runs on the same data, with and without a bank,
// would reveal that bank's exact contribution.
func TestRepeatWaitsForAllBanks(t *testing.T) {
	for _, value := range []string{"", "10d after MONTH"} {
		first := firstEdition(t)
		first.Session = templateWith(t, "start_by", value)
		v := buildInvitation(t, first)
		repeated := withRepeat(t, v, Amendment{Repeat: "2030-11"})
		if got := termsOf(t, repeated, "2030-11").Session.StartBy; !got.IsZero() {
			t.Errorf("%q: %s", value, got)
		}
		if termsOf(t, repeated, "2030-12").Digest != termsOf(t, v, "2030-12").Digest {
			t.Errorf("%q: the next month has changed", value)
		}
	}
}

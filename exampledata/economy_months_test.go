package exampledata

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

func mustMonths(t *testing.T, w World, size Size, s Series) []Month {
	t.Helper()
	months, err := w.Months(size, s)
	if err != nil {
		t.Fatal(err)
	}
	return months
}

func TestPaymentRelationsPersistAcrossMonths(t *testing.T) {
	months := mustMonths(t, World{}, Size{3, 1000, 1}, Series{Months: 2})
	pairs := func(m Month, kind string) (list []string) {
		for line := range strings.Lines(string(m.Folders[0].Transactions)) {
			if f := strings.Split(line, ","); f[6] == kind && strings.HasPrefix(f[9], m.Name) {
				list = append(list, min(f[0], f[2])+max(f[0], f[2]))
			}
		}
		return list
	}
	for _, kind := range []string{wages, pension, rent, savings, private, invoice, drawings, purchase} {
		before, after := pairs(months[0], kind), pairs(months[1], kind)
		kept := slices.DeleteFunc(slices.Clone(before), func(p string) bool { return !slices.Contains(after, p) })
		if lasts := 10*len(kept) > 9*len(before); lasts != (kind != purchase) {
			t.Errorf("%s: %d of %d pairs last", kind, len(kept), len(before))
		}
	}
}

func TestSchemesRepeatOrEnd(t *testing.T) {
	long.NoRace(t)
	months := mustMonths(t, World{}, Size{3, 1500, 1}, Series{Months: 13, Launderers: 0.05, Reported: 1})
	var all, repeated float64
	for k, m := range months[:12] {
		want := "id,label,date\n"
		for _, id := range m.Launderers["bob"] {
			want += id + ",reported," + m.Name + "\n"
			all++
			if slices.Contains(months[k+1].Launderers["bob"], id) {
				repeated++
			}
		}
		if got := string(m.Folders[1].Labels); got != want {
			t.Errorf("%s has the labels %q, want %q", m.Name, got, want)
		}
	}
	if !(math.Abs(all/12/500-0.05) <= 0.01 && math.Abs(repeated/all-0.6) <= 0.12) {
		t.Errorf("%v launderers, of which %v go on", all, repeated)
	}
	if last := months[12]; last.Name != "2027-01" || last.Folders[1].Labels != nil {
		t.Errorf("the last month is %s, with the labels %q", last.Name, last.Folders[1].Labels)
	}
}

// The digest is pinned so that published figures stay reproducible. Generating more months must not
// change the earlier ones.
func TestSeedsGiveTheSameMonths(t *testing.T) {
	for _, n := range []int{2, 3} {
		months := mustMonths(t, World{}, Size{3, 500, 1}, Series{Months: n, Launderers: 0.001})
		if got := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, months[:2]))); got != "e1649d7812d2e159" {
			t.Errorf("%d months begin with the digest %s", n, got)
		}
	}
}

func TestMonthsOfTinyBanks(t *testing.T) {
	for _, w := range Worlds() {
		if m := mustMonths(t, w, Size{31, 100, 1}, Series{Months: 3, Launderers: 0.1}); len(m[2].Launderers) == 0 {
			t.Errorf("%s has no launderers", w.Name)
		}
	}
}

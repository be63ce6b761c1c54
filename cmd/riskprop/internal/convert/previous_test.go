package convert_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/party/partytest/long"
)

// entry is a row of a synthetic export.
type entry struct {
	from, fromBank, to, toBank, kind string
	amount                           float64
	date                             time.Time
}

// syntheticMonth returns random payments for 1,000 customers of bank a in the given month of 2026.
func syntheticMonth(month time.Month) []entry {
	r := rand.New(rand.NewPCG(uint64(month), 0))
	days := time.Date(2026, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
	entries := make([]entry, 100*days)
	for i := range entries {
		e := entry{
			from: fmt.Sprintf("%06d", 1+r.IntN(1000)), fromBank: "A1", to: fmt.Sprintf("%06d", 1+r.IntN(1000)),
			toBank: []string{"A1", "B1", "C1"}[r.IntN(3)], kind: "transfer", amount: 100 * math.Exp(r.NormFloat64()),
			date: time.Date(2026, month, 1+r.IntN(days), 0, 0, 0, 0, time.UTC),
		}
		if r.IntN(2) == 0 {
			e.fromBank, e.toBank = e.toBank, e.fromBank
		}
		if e.toBank == "A1" && r.IntN(10) == 0 {
			e = entry{to: e.to, toBank: "A1", kind: "cash", amount: e.amount, date: e.date}
		}
		entries[i] = e
	}
	return entries
}

// prepareMonth converts entries into the folder out, using a mapping that covers month.
func prepareMonth(t *testing.T, month time.Month, entries []entry, out, previous string) outcome {
	t.Helper()
	first := time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC)
	write(t, "map.yaml", lines("version: 1 / banks: {A1: a, B1: b, C1: c} / cash: {in: [cash]} / skip: {k: void} / "+
		"dismiss: [missing-days] / "+ // so that the comparison is reached
		"transactions: {source: f, source_bank: fb, destination: t, destination_bank: tb, "+
		"amount: x, time: d, kind: k} / "+
		"time: {layout: YYYY-MM-DD, period: month, start: "+first.Format(time.DateOnly)+
		", end: "+first.AddDate(0, 1, -1).Format(time.DateOnly)+"}"))
	table := []byte("f,fb,t,tb,x,d,k\n")
	for _, e := range entries {
		table = fmt.Appendf(table, "%s,%s,%s,%s,%.2f,%s,%s\n",
			e.from, e.fromBank, e.to, e.toBank, e.amount, e.date.Format(time.DateOnly), e.kind)
	}
	write(t, "t.csv", string(table))
	return runWith(t, Options{
		Map: "map.yaml", Out: flags.Folder(out), Bank: "a", Banks: 3, Files: []string{"t.csv"},
		Previous: flags.Folder(previous),
	})
}

// alarmsOf runs prepareMonth and returns the names of the statistics that raised alarms, and the
// alarm messages.
func alarmsOf(t *testing.T, month time.Month, entries []entry, out, previous string) (figures, messages string) {
	t.Helper()
	o := prepareMonth(t, month, entries, out, previous)
	o.wantSuccess(t)
	for _, a := range checkKept(t, out+"/a").Alarms {
		figures += " " + a.Figure
		messages += a.Value.String()
		if !strings.Contains(o.stderr, a.Value.String()) {
			t.Errorf("no warning of %+v", a)
		}
	}
	return strings.TrimSpace(figures), messages
}

// TestFaultyExportsRaiseAlarms corrupts the March export in ways that parsing cannot detect, and
// checks that comparing it with February raises alarms.
func TestFaultyExportsRaiseAlarms(t *testing.T) {
	long.Test(t)
	t.Chdir(t.TempDir())
	prepareMonth(t, time.February, syntheticMonth(time.February), "february", "").wantSuccess(t)
	r := rand.New(rand.NewPCG(1, 1))
	for i, c := range []struct {
		name, figures, cause string
		corrupt              func(*entry) (keep bool)
	}{
		{"clean", "", "", func(*entry) bool { return true }},
		{"two holidays", "", "", func(e *entry) bool { return e.date.Day() != 25 && e.date.Day() != 26 }},
		{"a part is lost", "rows", "file", func(*entry) bool { return r.IntN(2) == 0 }},
		{"a week is lost", "days", "partition", func(e *entry) bool { return e.date.Day() < 26 }},
		{"as many days as February", "days", "31 days", func(e *entry) bool { return e.date.Day() <= 28 }},
		{"filtered", "rows", "skip", func(e *entry) bool {
			if r.IntN(2) == 0 {
				e.kind = "void"
			}
			return true
		}},
		{"last month's export", "rows days", "time.start", func(e *entry) bool {
			e.date = e.date.AddDate(0, 0, -23)
			return true
		}},
		{"cents", "money_in money_out", "unit", func(e *entry) bool {
			e.amount *= 100
			return true
		}},
		{"only debits", "money_in", "debits", func(e *entry) bool {
			if e.from != "" && e.toBank == "A1" && e.fromBank != "A1" {
				e.fromBank, e.toBank = e.toBank, e.fromBank
			}
			return true
		}},
		{"new code for cash", "cash", "cash.in", func(e *entry) bool {
			e.kind = strings.Replace(e.kind, "cash", "K7", 1)
			return true
		}},
		{"new code for a member", "bank:c", "banks", func(e *entry) bool {
			e.fromBank, e.toBank = strings.Replace(e.fromBank, "C1", "C2", 1), strings.Replace(e.toBank, "C1", "C2", 1)
			return true
		}},
		{"ids of payees", "known_accounts", "ids", func(e *entry) bool {
			e.to = "K" + e.to
			return true
		}},
	} {
		var entries []entry
		for _, e := range syntheticMonth(time.March) {
			if c.corrupt(&e) {
				entries = append(entries, e)
			}
		}
		figures, messages := alarmsOf(t, time.March, entries, fmt.Sprint("march", i), "february")
		if figures != c.figures || !strings.Contains(messages, c.cause) {
			t.Errorf("%s: alarms %q, want %q: %s", c.name, figures, c.figures, messages)
		}
	}
	figures, _ := alarmsOf(t, time.February, syntheticMonth(time.February), "again", "february/a")
	if figures != "unchanged" {
		t.Errorf("the same month again: alarms %q", figures)
	}
}

// Weekend gaps, short months and small exports must not raise alarms.
func TestCleanMonths(t *testing.T) {
	long.NoRace(t)
	for name, thin := range map[string]func([]entry) []entry{
		"business days": func(all []entry) []entry {
			return slices.DeleteFunc(all, func(e entry) bool { return e.date.Weekday()%6 == 0 })
		},
		"few rows": func(all []entry) []entry { return all[:20] },
	} {
		t.Chdir(t.TempDir())
		previous := ""
		for month := time.January; month <= time.June; month++ {
			figures, messages := alarmsOf(t, month, thin(syntheticMonth(month)), month.String(), previous)
			if figures != "" {
				t.Errorf("%s, %s: %s", name, month, messages)
			}
			previous = month.String()
		}
	}
}

func TestUnreadablePreviousMonth(t *testing.T) {
	t.Chdir(t.TempDir())
	entries := syntheticMonth(time.May)[:10]
	prepareMonth(t, time.May, entries, "out", "nowhere").wantProblem(t, "nowhere/a/totals.json")
	prepareMonth(t, time.May, entries, "may", "").wantSuccess(t)
	good, err := os.ReadFile("may/a/totals.json")
	if err != nil {
		t.Fatal(err)
	}
	later := strings.Replace(string(good), `"version":1`, `"version":2`, 1)
	unversioned := strings.Replace(string(good), `"version":1,`, "", 1)
	for _, text := range []string{"", "null", `{"version":1}`, string(good[:len(good)/2]), later, unversioned} {
		write(t, "may/a/totals.json", text)
		prepareMonth(t, time.May, entries, "out", "may").wantProblem(t, "may/a/totals.json")
	}
	write(t, "may/a/totals.json", string(good))
	write(t, "may/a/accounts.csv", "risk_score\n0\n")
	prepareMonth(t, time.May, entries, "out", "may").wantProblem(t, "may/a/accounts.csv")
	write(t, "may/a/accounts.csv", "id,risk_score\n\"1")
	prepareMonth(t, time.May, entries, "out", "may").wantProblem(t, "may/a/accounts.csv:2")
}

package prepare_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/bank/export"
	"riskprop/party/month/alarm"
	"riskprop/party/partytest/long"
)

// table describes a file with up to five payments on each of the first 20 days of a month.
type table struct {
	amount int
	id     string           // prefix of the transaction ids; empty for none
	kind   string           // the kind of all payments
	loaded string           // value of an unmapped column
	keep   func(i int) bool // selects rows by number; nil keeps all
	copies int              // number of extra copies of each row
	back   bool             // the payees pay the payers
}

func (f table) text(month string) string {
	text := "id,date,from,fb,to,tb,amount,kind,loaded\n"
	for i := range 100 {
		if f.keep != nil && !f.keep(i) {
			continue
		}
		id, parties := "", fmt.Sprintf("a%d,alice,b%[1]d,bob", i%10)
		if f.id != "" {
			id = fmt.Sprint(f.id, i)
		}
		if f.back {
			parties = fmt.Sprintf("b%d,bob,a%[1]d,alice", i%10)
		}
		row := fmt.Sprintf("%s,%s-%02d,%s,%d,%s,%s\n", id, month, i/5+1, parties, 5+f.amount, f.kind, f.loaded)
		text += strings.Repeat(row, 1+f.copies)
	}
	return text
}

func TestAlarmAboutTwoFilesWithTheSamePayments(t *testing.T) {
	long.Test(t)
	first := func(n int) func(int) bool { return func(i int) bool { return i < n } }
	const columns = "transactions: {id: id, source: from, source_bank: fb, destination: to, destination_bank: tb, " +
		"amount: amount, time: date, kind: kind}"
	const source = columns + ", time: {layout: YYYY-MM-DD}}"
	const sources = "time: {period: month}\nsources: [{name: core, files: a.csv, " + source + ", " +
		"{name: fees, files: b.csv, " + source + "]"
	for name, c := range map[string]struct {
		a, b    table
		sources string
		want    bool
		repeats bool // not this alarm, but the finding identical-rows
	}{
		"identical":            {want: true},
		"in cents":             {b: table{amount: 495}, want: true},
		"loaded again":         {b: table{loaded: "later"}, want: true},
		"corrected kinds":      {b: table{kind: "transfer"}, want: true},
		"a row less each day":  {b: table{keep: func(i int) bool { return i < 5 || i%5 > 0 }}, want: true},
		"just over a quarter":  {b: table{amount: 1, keep: first(35)}, want: true},
		"just under a quarter": {b: table{amount: 1, keep: first(30)}},
		"repeats within files, and one day in both": {a: table{copies: 1, keep: first(50)},
			b: table{copies: 1, keep: func(i int) bool { return i >= 45 }}},
		"part of each day":     {b: table{keep: func(i int) bool { return i%5 < 3 }}, repeats: true},
		"twice in one file":    {a: table{copies: 1}, b: table{back: true}, repeats: true},
		"merged by ids":        {a: table{id: "T"}, b: table{id: "T"}},
		"distinguished by ids": {a: table{id: "T"}, b: table{id: "U"}},
		"split by day":         {a: table{keep: first(50)}, b: table{keep: func(i int) bool { return i >= 50 }}},
		"split by direction":   {b: table{back: true}},
		"split by kind":        {b: table{amount: 1, kind: "fee"}},
		"split by source":      {b: table{amount: 1}, sources: sources},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			mapping := "version: 1\n" + cmp.Or(c.sources, columns+"\ntime: {layout: YYYY-MM-DD, period: month}")
			clitest.Check(t, os.WriteFile(filepath.Join(dir, "map.yaml"), []byte(mapping), 0o600))
			previous := ""
			for _, month := range []string{"2026-10", "2026-11"} {
				folder := filepath.Join(dir, "exports", month)
				clitest.Check(t, os.MkdirAll(folder, 0o700))
				clitest.Check(t, os.WriteFile(filepath.Join(folder, "a.csv"), []byte(c.a.text(month)), 0o600))
				clitest.Check(t, os.WriteFile(filepath.Join(folder, "b.csv"), []byte(c.b.text(month)), 0o600))
				reply, err := export.Prepare(t.Context(), "", export.Request{
					Bank: "bob", Month: month, Export: folder, Mapping: filepath.Join(dir, "map.yaml"),
					Invitation: "../../../testdata/releases/v0.3.0/invited/operator/invitation.txt",
					Previous:   previous, Out: filepath.Join(dir, month),
				})
				clitest.Check(t, err)
				if reply.Error != "" || reply.Alarms.Contains(alarm.Alarm{Kind: alarm.Doubling}) != c.want {
					t.Errorf("%s: %+v", month, reply)
				}
				named := func(warning string) bool { return strings.Contains(warning, "a.csv and ") }
				if c.want && !slices.ContainsFunc(reply.Warnings.Texts(), named) {
					t.Errorf("%s: no warning names the files: %q", month, reply.Warnings)
				}
				identical := func(warning string) bool { return strings.Contains(warning, "[identical-rows]") }
				if c.repeats && !slices.ContainsFunc(reply.Warnings.Texts(), identical) {
					t.Errorf("%s: no finding about identical rows: %q", month, reply.Warnings)
				}
				previous = filepath.Join(dir, month, "bob")
			}
		})
	}
}

package convert_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

// unusualTable returns a random table in which new value formats keep appearing in later rows.
// flaws lists old, new string pairs to replace in a few rows.
func unusualTable(seed uint64, flaws ...string) string {
	const rows = 800
	r := rand.New(rand.NewPCG(seed, 1))
	var text strings.Builder
	text.WriteString("id;from;fb;to;tb;amount;cur;date;at;kind;status;side;label;note\n")
	for i := range rows {
		pick := func(usual string, others ...string) string {
			if r.IntN(4) > 0 {
				return usual
			}
			return others[r.IntN(1+i*len(others)/rows)]
		}
		account := func(code string) string {
			return pick(fmt.Sprintf("NL01%s%010d", code, r.IntN(200)), "7", "nl01 aaaa 0000 0000 01", "007",
				fmt.Sprintf("NL01BBBB%010d", i), "999999", "41.0", "41.1", "DE01100100100000000001", "Müller",
				"**17", "Mu\u0308ller")
		}
		date := fmt.Sprintf("2026-10-%02d", 1+i*28/rows)
		line := strings.Join([]string{
			pick(fmt.Sprintf("T%d-%d", seed, i), "", "NULL"), account("AAAA"), pick("AAAANL2A", "a", ""),
			pick(account("BBBB"), "7", "", "N/A"), pick("BBBBNL2A", "a", "", "c", "d"),
			pick("12", "0", "-3", "-3", "2,50", "1.000", "1.234,5", "0,00001"), pick("EUR", "eur", "USD"),
			date + pick(" 22:00:00", " 23:00:00", "T22:00:00Z", "T00:30+02:00", " 22:00 XYZ"), pick("23:30", ""),
			pick("sct", "", "atm", "storno", "fee"), pick("booked", "pending", "rejected"), pick("D", "C", "RD"),
			pick("0", "no", "yes"), pick("rent", `"a;""b"""`, "\"two\nlines\"", `5" disk`, "caf\xe9"),
		}, ";") + pick("\n", "\r\n", "\n\n", "\n# comment\n")
		if i > rows/2 && r.IntN(40) == 0 {
			line = strings.NewReplacer(flaws...).Replace(line)
		}
		text.WriteString(line + pick("", "", line))
	}
	return text.String()
}

// withoutIrregularLines removes blank lines, comments and field values that only the main parser
// can handle, so that one batch is parsed while the previous one is booked.
func withoutIrregularLines(table string) string {
	gaps := strings.NewReplacer("\n\n", "\n", "\n# comment", "", "two\nlines", "", `5" disk`, "", "\xe9", "")
	return gaps.Replace(table)
}

func TestConcurrentParsingMatchesSerial(t *testing.T) {
	long.Gate(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	const (
		common = "version: 1 / banks: {AAAANL2A: a, BBBBNL2A: b} / rates: {EUR: 1, USD: 0.9} / " +
			"time: {layout: YYYY-MM-DD, period: 7d, start: 2026-10-03, end: 2026-10-23} / " +
			"transactions: {amount: amount, currency: cur, time: date, kind: kind, "
		parties   = "source: from, source_bank: fb, destination: to, destination_bank: tb"
		statement = "account: from, counterparty: to, counterparty_bank: tb, direction: side"
		filters   = " / skip: {status: rejected} / reversals: {kind: storno} / cash: {in: [atm], out: [atm]}"
	)
	for name, c := range map[string]struct {
		mapping string
		flaws   []string
		refused bool // even if all doubts are dismissed
	}{
		"payments":  {mapping: parties + ", label: label} / negative: reversal"},
		"ids":       {mapping: parties + ", id: id, time_of_day: at}" + filters},
		"statement": {mapping: statement + "} / negative: reversal" + filters},
		"entries":   {mapping: parties + ", account: owner} / negative: reversal" + filters},
		"signs":     {mapping: statement + "}", refused: true},
		"bad rows":  {parties + "}", []string{";12;", ";1.5;", ";C;", ";C;;", ";7;", `;"7;`}, true},
		"bad ids":   {parties + ", id: id, label: label}", []string{";no;", ";so;", "T1-", "1E+", "T2-", "T1-"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := os.Mkdir("owner=7", 0o700); err != nil {
				t.Fatal(err)
			}
			write(t, "owner=7/1.csv", unusualTable(1, c.flaws...))
			write(t, "owner=7/2.csv", unusualTable(2, c.flaws...))
			write(t, "owner=7/3.csv", withoutIrregularLines(unusualTable(3)))
			run := func(serial bool) (outcome, string) {
				defer os.RemoveAll("out")
				o := runWith(t, Options{
					Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Days: true, Files: []string{"owner=7"},
					Serial: serial,
				})
				all := fmt.Sprintln(o.stdout, o.stderr, o.err)
				files, _ := filepath.Glob("out/a/*")
				for _, file := range files {
					data, err := os.ReadFile(file)
					all += fmt.Sprintln(file, string(data), err)
				}
				return o, all
			}
			compare := func(mapping string) outcome {
				write(t, "map.yaml", mapping)
				o, got := run(false)
				if _, want := run(true); got != want {
					t.Errorf("with forks:\n%.5000s\nwithout:\n%.5000s", got, want)
				}
				return o
			}
			mapping := lines(common + c.mapping)
			first := compare(mapping)
			doubts := first.doubts()
			for _, want := range []string{"payment-status", "masked-ids"} {
				if !c.refused && !strings.Contains(doubts, want) {
					t.Errorf("the doubts are %q, want %s among them", doubts, want)
				}
			}
			mapping += ignoreAdvice.FindString(first.said()) + "\n"
			if o := compare(mapping + dismiss(strings.Join(doubtKinds, ", "))); (o.err != nil) != c.refused {
				t.Error(o.said())
			}
		})
	}
}

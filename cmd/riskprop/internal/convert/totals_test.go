package convert_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/partytest/long"
)

func parseRat(t *testing.T, text string) *big.Rat {
	t.Helper()
	x, ok := new(big.Rat).SetString(text)
	if !ok {
		t.Fatalf("%q is no number", text)
	}
	return x
}

// checkTotals reads the totals file in dir and checks that the rows and amounts in each category
// (kept, netted and so on) add up to the totals read.
func checkTotals(t *testing.T, dir string) *store.Totals {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, store.TotalsFile))
	if err != nil {
		t.Fatal(err)
	}
	r := new(store.Totals)
	if err := json.Unmarshal(data, r); err != nil {
		t.Fatal(err)
	}
	rows, sum := 0, new(big.Rat)
	categories := []string{"kept", "netted", "filtered", "outside", "unused", "repeated"}
	for _, category := range categories[:len(r.Rows)-1] {
		m := parseRat(t, r.Money[category].String())
		if r.Rows[category] < 0 || m.Sign() < 0 {
			t.Errorf("%s is negative: %s", category, data)
		}
		rows += r.Rows[category]
		sum.Add(sum, m)
	}
	if rows != r.Rows["read"] || sum.Cmp(parseRat(t, r.Money["read"].String())) != 0 {
		t.Errorf("the totals do not add up: %s", data)
	}
	return r
}

// checkKept is like checkTotals, for a single-bank export. It also checks that the amount kept
// equals the sum of transactions.csv, excluding withdrawals.
func checkKept(t *testing.T, dir string) *store.Totals {
	t.Helper()
	r := checkTotals(t, dir)
	text, err := os.ReadFile(filepath.Join(dir, "transactions.csv"))
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	sum := new(big.Rat)
	for _, row := range rows[1:] {
		if row[2] != "" { // not a withdrawal
			sum.Add(sum, parseRat(t, row[4]))
		}
	}
	if sum.Cmp(parseRat(t, r.Money["kept"].String())) != 0 {
		t.Errorf("kept %s, and wrote %s", r.Money["kept"], sum.FloatString(4))
	}
	return r
}

const (
	totalsMap = "version: 1 / transactions: {source: f, source_bank: fb, destination: t, destination_bank: tb, " +
		"amount: x, currency: c, time: day, kind: kind} / skip: {kind: [void]} / cash: {in: [cash], out: [atm]} / " +
		"rates: {EUR: 1, USD: 0.5} / time: {layout: DD.MM.YY, period: month, start: 2026-10-01, end: 2026-10-31}"
	totalsHeader = "f,fb,t,tb,x,c,day,kind / "
	totalsRows   = totalsHeader +
		"1,a,2,b,100,EUR,1.10.26, / 1,a,2,b,-30,EUR,2.10.26, / " + // partial reversal
		"1,a,3,b,7,EUR,1.10.26, / 1,a,3,b,-7,EUR,2.10.26, / " + // full reversal
		",,1,a,400.5,USD,3.10.26,cash / " +
		"1,a,2,b,8,USD,3.10.26,void / 1,a,2,b,n/a,EUR,,void / 1,a,2,b,-1000,XXX,3.10.26,void / " +
		"1,a,2,b,11,EUR,30.9.26, / 2,b,1,a,13,EUR,1.12.26, / " +
		"1,a,1,a,1,EUR,4.10.26, / 1,a,2,b,0,EUR,4.10.26, / 1,a,,,2,EUR,4.10.26,atm / 5,b,6,c,4,EUR,4.10.26,"
)

func TestTotals(t *testing.T) {
	prepare(t, lines(totalsMap), lines(totalsRows)).wantSuccess(t)
	r := checkKept(t, "out/a")
	rows := map[string]int{"read": 14, "kept": 2, "netted": 3, "filtered": 3, "outside": 2, "unused": 4}
	money := map[string]json.Number{
		"read": "1379.2500", "kept": "270.2500", "netted": "74.0000", "filtered": "1004.0000", "outside": "24.0000",
		"unused": "7.0000",
	}
	if !maps.Equal(r.Rows, rows) || !maps.Equal(r.Money, money) || r.ControlSum != "-490.5000" || r.Alarms != nil {
		t.Errorf("%+v", r)
	}
}

// The totals account for every row and amount, however the payments are netted.
func TestTotalsOfRandomExports(t *testing.T) {
	long.Test(t)
	const statement = "version: 1 / transactions: {account: f, counterparty: t, counterparty_bank: tb, amount: x, " +
		"time: day, kind: kind} / reversals: {kind: r} / skip: {kind: void} / cash: {in: [cash]} / " + months
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		pick := func(list ...string) string { return list[r.IntN(len(list))] }
		table, size, sum := lines(totalsHeader+"1,a,9,b,5,EUR,1.10.26,"), 5, 5
		for range 200 {
			x := r.IntN(12) - 3
			size += max(x, -x)
			sum += x
			table += fmt.Sprintf("%d,a,%d,%s,%d,EUR,%s,%s\n", 1+r.IntN(3), 1+r.IntN(3), pick("a", "a", "b"), x,
				pick("29.9.26", "1.10.26", "3.10.26", "2.11.26"), pick("", "", "r", "void", "cash", "atm"))
		}
		mapping := pick(statement, totalsMap+" / negative: reversal") + " / ignore: {kind: '*'}" // rows mirror by chance
		mapping += " / dismiss: [missing-days, identical-rows, cash-kinds]"
		prepare(t, lines(mapping), table).wantSuccess(t)
		got := checkKept(t, "out/a")
		if got.Rows["read"] != 201 || got.Money["read"].String() != fmt.Sprint(size, ".0000") ||
			got.ControlSum.String() != fmt.Sprint(sum, ".0000") {
			t.Errorf("seed %d: %+v, want %d and %d", seed, got, size, sum)
		}
	}
}

func TestControlTotals(t *testing.T) {
	const columns = "version: 1 / transactions: {account: f, counterparty: t, debit: d, credit: c} / " +
		allowRepeats
	thirds := "f,t,d,c" + strings.Repeat(" / 1,2,,0.33333333", 300)
	huge := "f,t,d,c" + strings.Repeat(" / 1,2,,900000000000000.01", 3)
	for _, c := range []struct {
		mapping, table string
		rows           int64
		sum, problem   string
	}{
		{totalsMap, totalsRows, 14, "-490.50000001", ""},
		{totalsMap, totalsRows, 15, "-490.5", "--control-rows"},
		{totalsMap, totalsRows, 0, "-490.5", "--control-rows"},
		{totalsMap, totalsRows, 14, "-490.51", "--control-sum"},
		{totalsMap, totalsRows, 14, "490.5", "--control-sum"},
		{totalsMap, totalsRows, 14, "0", "--control-sum"},
		{columns, "f,t,d,c / 1,2,5,0 / 1,2,,7 / Total,,5,7", 2, "12", ""},
		{columns, thirds, 300, "99.999999", ""},
		{columns, thirds, 300, "100.02", "--control-sum"},
		{columns, huge, 3, "2700000000000000.03", ""},
		{columns, huge, 3, "2700000000000000.02", "--control-sum"},
	} {
		t.Chdir(t.TempDir())
		write(t, "map.yaml", lines(c.mapping))
		write(t, "t.csv", lines(c.table))
		options := Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: []string{"t.csv"}}
		if err := options.ControlRows.UnmarshalText(fmt.Append(nil, c.rows)); err != nil {
			t.Fatal(err)
		}
		if err := options.ControlSum.UnmarshalText([]byte(c.sum)); err != nil {
			t.Fatal(err)
		}
		o := runWith(t, options)
		if c.problem == "" {
			o.wantSuccess(t)
		} else {
			o.wantProblem(t, c.problem)
		}
	}
}

package convert_test

import (
	"errors"
	"os"
	"strings"
	"testing"
)

// example is a test case with an input table and bank a's expected output. Lines are separated by "
// / ".
type example struct {
	name, mapping, rows string
	want, margin        string
	warning, problem    string // expected substrings of the warning and error; empty if none is expected

	// doubts lists the kinds of the doubts for which the table is refused, with a message that
	// contains problem. The other fields then describe the result once they are dismissed.
	doubts string
}

func lines(text string) string {
	if text == "" {
		return ""
	}
	return strings.ReplaceAll(text, " / ", "\n") + "\n"
}

// runExamples runs each example as a subtest, prepending mapping to its mapping and header to its
// rows.
func runExamples(t *testing.T, mapping, header string, examples []example) {
	t.Helper()
	for _, e := range examples {
		t.Run(e.name, func(t *testing.T) {
			mapping, table := "version: 1\n"+lines(mapping)+lines(e.mapping), lines(header)+lines(e.rows)
			o := prepare(t, mapping, table)
			if e.doubts != "" {
				o.wantDoubts(t, e.doubts, e.problem)
				o = prepare(t, mapping+o.waysOut(), table)
			} else if e.problem != "" {
				o.wantProblem(t, e.problem)
				return
			}
			o.wantSuccess(t)
			wantFile(t, "a/transactions.csv", transactions+lines(e.want))
			checkKept(t, "out/a")
			if e.margin != "" {
				wantFile(t, "a/margin.csv", transactions+lines(e.margin))
			} else if text, err := os.ReadFile("out/a/margin.csv"); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("there is a margin:\n%s", text)
			}
			if !strings.Contains(o.stderr, e.warning) || (e.warning == "" && o.stderr != "") {
				t.Errorf("warnings %q, want %q", o.stderr, e.warning)
			}
		})
	}
}

const months = "time: {layout: DD.MM.YY, period: month, start: 2026-10-01, margin: 0}"

func TestStatements(t *testing.T) {
	const mapping = "transactions: {account: own, counterparty: other, counterparty_bank: bank, amount: " +
		"amount, time: day, kind: kind}"
	runExamples(t, mapping+" / "+months, "own,other,bank,amount,day,kind", []example{
		{name: "signs", rows: "1,2,b,-5,1.10.26, / 1,2,b,7,1.10.26,", want: "2,b,1,a,7,0, / 1,a,2,b,5,0,"},
		{name: "inverted signs", mapping: "negative: credit", rows: "1,2,b,-5,1.10.26,", want: "2,b,1,a,5,0,"},
		{name: "no signs", rows: "1,2,b,2,1.10.26, / 1,2,b,3,1.10.26,", want: "2,b,1,a,5,0,",
			doubts: "one-direction", problem: "transactions.direction"},
		{name: "in two statements", rows: "1,2,a,-5,1.10.26,out / 2,1,a,5,1.10.26,in", want: "1,a,2,a,5,0,in"},
		{name: "in two without a bank", rows: "1,2,,-5,1.10.26, / 2,1,,5,1.10.26,", want: "1,a,2,a,5,0,"},
		{name: "in two months", rows: "1,2,a,-5,31.10.26, / 2,1,a,5,2.11.26,", want: "1,a,2,a,5,1,"},
		{name: "in two with a fee", rows: "1,2,a,-5,1.10.26, / 2,1,a,4,2.10.26,", want: "1,a,2,a,5,0,"},
		{name: "each in one", rows: "1,2,a,-5,1.10.26, / 2,1,a,5,20.10.26,", want: "1,a,2,a,10,0,"},
		{name: "there and back", rows: "1,2,a,-5,1.10.26, / 1,2,a,5,1.10.26,", want: "2,a,1,a,5,0, / 1,a,2,a,5,0,"},
		{name: "unknown counterparty", rows: "1,2,,-5,1.10.26,", want: "1,a,2,(outside),5,0,", warning: `"2"`},
		{name: "cash", mapping: "cash: {in: [ATM]}", rows: "1,9,a,5,1.10.26,atm / 1,,,-3,1.10.26,atm / 1,,,2,1.10.26,interest",
			want: ",,1,a,5,0,atm / (no payer),(outside),1,a,2,0,interest", warning: "payer was dropped: 1,"},
		{name: "reversal", mapping: "reversals: {kind: return}",
			rows: "1,2,b,-5,1.10.26, / 1,2,b,2,1.10.26, / 1,2,b,2,3.10.26,return",
			want: "2,b,1,a,2,0, / 1,a,2,b,3,0,"},
		{name: "reversal in two statements", mapping: "reversals: {kind: r}",
			rows: "1,2,a,-5,1.10.26, / 2,1,a,5,1.10.26, / 1,2,a,2,3.10.26,r / 2,1,a,-2,3.10.26,r", want: "1,a,2,a,3,0,"},
	})
}

func TestSkipMissesAStatus(t *testing.T) {
	runExamples(t, "transactions: {source: f, destination: t, amount: x} / skip: {outcome: [rejected]}", "f,t,x,outcome",
		[]example{{name: "code", rows: "1,2,1,rejected / 1,2,2,RJCT", want: "1,a,2,a,2,0,",
			doubts: "payment-status", problem: "t1.csv:3"}})
}

func TestKindsWithSpecialMeaning(t *testing.T) {
	const mapping = "transactions: {source: f, destination: t, amount: x, kind: k} / cash: {in: [cash]} / reversals: {k: r}"
	runExamples(t, mapping, "f,t,x,k", []example{
		{name: "rejected", rows: "1,2,1,rejected", want: "1,a,2,a,1,0,rejected",
			doubts: "payment-status", problem: "t1.csv:2"},
		{name: "unlisted cash", rows: ",2,1,ATM", want: "(no payer),(outside),2,a,1,0,ATM", doubts: "cash-kinds"},
		{name: "negative and swapped", rows: "1,2,5, / 2,1,-2,r", want: "1,a,2,a,3,0,"},
		{name: "negative, paid both ways", rows: "1,2,5, / 2,1,1, / 2,1,-2,r", want: "1,a,2,a,5,0,", warning: "t1.csv:4"},
	})
}

func TestDebitAndCredit(t *testing.T) {
	const columns = "transactions: {account: own, counterparty: other, counterparty_bank: bank, "
	const both = "2,b,1,a,7,0, / 1,a,2,b,5,0,"
	runExamples(t, columns+"debit: d, credit: c}", "own,other,bank,d,c", []example{
		{name: "columns", rows: "1,2,b,5, / 1,2,b,0.00,7", want: both},
		{name: "negative debits", rows: "1,2,b,-5,0 / 1,2,b,,7", want: both},
		{name: "both", rows: "1,2,b,5,7", problem: "t1.csv:2: column c"},
		{name: "neither", rows: "1,2,b,,", problem: "t1.csv:2: column d"},
		{name: "mixed signs", rows: "1,2,b,5, / 1,2,b,-2,", problem: "t1.csv:3: the signs"},
		{name: "minus reverses", mapping: "negative: reversal", rows: "1,2,b,5, / 1,2,b,-2,", want: "1,a,2,b,3,0,"},
		{name: "plus reverses", mapping: "negative: debit", rows: "1,2,b,-5, / 1,2,b,2,", want: "1,a,2,b,3,0,"},
	})
	runExamples(t, columns+"amount: amount, direction: dc}", "own,other,bank,amount,dc", []example{
		{name: "indicator", rows: "1,2,b,5,Af / 1,2,b,7,CRDT", want: both},
		{name: "indicator and sign", rows: "1,2,b,-5,S / 1,2,b,7,H", want: both},
		{name: "reversed debit", rows: "1,2,b,5,D / 1,2,b,2,RD", want: "1,a,2,b,3,0,"},
		{name: "own words", mapping: "direction: {debit: [c], credit: [a]}", rows: "1,2,b,5,C / 1,2,b,7,A", want: both},
		{name: "unknown word", rows: "1,2,b,5,X", problem: "t1.csv:2: column dc"},
	})
}

func TestReversals(t *testing.T) {
	const mapping = "transactions: {source: from, destination: to, amount: amount, time: day, kind: kind} / " + months
	const paid, marked = "1,2,9,5.10.26,rent / ", "reversals: {kind: [storno*]}"
	runExamples(t, mapping, "from,to,amount,day,kind", []example{
		{name: "part", rows: paid + "1,2,-2,6.10.26,rent", want: "1,a,2,a,7,0,rent"},
		{name: "all", rows: paid + "1,2,-9,6.10.26,rent"},
		{name: "listed first", rows: "1,2,-2,6.10.26, / 1,2,9,5.10.26,", want: "1,a,2,a,7,0,"},
		{name: "same amount first", rows: paid + "1,2,4,2.10.26,wages / 1,2,-4,6.10.26,r", want: "1,a,2,a,9,0,rent"},
		{name: "of two payments", rows: paid + "1,2,4,2.10.26,wages / 1,2,-10,6.10.26,r", want: "1,a,2,a,3,0,wages"},
		{name: "next period", rows: paid + "1,2,20,1.11.26,rent / 1,2,-9,2.11.26,rent", want: "1,a,2,a,20,1,rent"},
		{name: "of a payment before the start", rows: paid + "1,2,4,30.9.26,rent / 1,2,-4,6.10.26,rent",
			want: "1,a,2,a,9,0,rent"},
		{name: "not of a later payment", rows: paid + "1,2,-9,1.10.26,rent", want: "1,a,2,a,9,0,rent", warning: "t1.csv:3"},
		{name: "unmatched", rows: paid + "2,1,-3,6.10.26,", want: "1,a,2,a,9,0,rent", warning: "3.00"},
		{name: "not marked", rows: "1,2,2,6.10.26,Storno", want: "1,a,2,a,2,0,Storno",
			doubts: "payment-kind", problem: "t1.csv:2"},
		{name: "decomposed", mapping: "reversals: {kind: Rück}", rows: paid + "1,2,9,6.10.26,Ru\u0308ck"},
		{name: "marked", mapping: marked, rows: paid + "1,2,2,6.10.26,Storno 1", want: "1,a,2,a,7,0,rent"},
		{name: "marked and swapped", mapping: marked, rows: paid + "2,1,2,6.10.26,storno", want: "1,a,2,a,7,0,rent"},
		{name: "marked and negative", mapping: marked, rows: paid + "1,2,-2,6.10.26,storno", want: "1,a,2,a,7,0,rent"},
		{name: "either direction", mapping: marked, rows: paid + "2,1,9,6.10.26, / 1,2,9,7.10.26,storno",
			want: "1,a,2,a,9,0,rent", warning: "t1.csv:4"},
		{name: "of cash", mapping: "cash: {in: [cash]}", rows: ",1,9,5.10.26,cash / ,1,-2,6.10.26,r", want: ",,1,a,7,0,cash"},
		{name: "a statement after all", rows: paid + "1,3,-1,6.10.26, / 1,4,-1,6.10.26, / 1,5,-1,6.10.26,", problem: "t1.csv:3"},
		{name: "minus marks a debit", mapping: "negative: debit", rows: paid + "2,1,-3,6.10.26,",
			want: "2,a,1,a,3,0, / 1,a,2,a,9,0,rent"},
	})
}

func TestReversedCashGivesNoScore(t *testing.T) {
	prepare(t, plainMap, header+",,1,a,9000,2026-10-01\n,,1,a,-8000,2026-10-02\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score\n1,0.500000\n")
}

func TestFilters(t *testing.T) {
	const rows = "1,2,1,booked / 1,2,2,REJECTED / 1,2,4,"
	runExamples(t, "transactions: {source: from, destination: to, amount: amount}", "from,to,amount,status", []example{
		{name: "none", rows: rows, want: "1,a,2,a,7,0,", doubts: "payment-status", problem: "t1.csv:3"},
		{name: "skip", mapping: "skip: {status: [rejected]}", rows: rows + " / ,,x,rejected", want: "1,a,2,a,5,0,",
			doubts: "payment-status"},
		{name: "only", mapping: "only: {Status: Booked}", rows: rows, want: "1,a,2,a,1,0,"},
		{name: "patterns", mapping: `skip: {status: ["", "*j*ed"]}`, rows: rows, want: "1,a,2,a,1,0,"},
		{name: "any text", mapping: `skip: {status: "*"}`, rows: rows, want: "1,a,2,a,4,0,"},
		{name: "all must hold", mapping: "only: {status: booked, from: 2}", rows: rows, problem: "no payments"},
		{name: "no such column", mapping: "skip: {state: x}", rows: rows, problem: `"state"`},
	})
}

func TestWithoutPayer(t *testing.T) {
	const rows = ",1,5,Cash / ,1,7,loan"
	runExamples(t, "transactions: {source: from, destination: to, amount: amount, kind: kind}", "from,to,amount,kind", []example{
		{name: "cash is listed", mapping: "cash: {in: [cash]}", rows: rows,
			want: ",,1,a,5,0,Cash / (no payer),(outside),1,a,7,0,loan"},
		{name: "nothing is listed", rows: rows, want: ",,1,a,5,0,Cash / ,,1,a,7,0,loan",
			doubts: "cash-kinds", problem: `"loan"`},
	})
}

func TestCurrencyCase(t *testing.T) {
	runExamples(t, "transactions: {source: from, destination: to, amount: amount, currency: c}", "from,to,amount,c", []example{
		{name: "one", rows: "1,2,1,EUR / 1,2,2,eur", want: "1,a,2,a,3,0,"},
		{name: "rates", mapping: "rates: {EUR: 1, usd: 2}", rows: "1,2,1,eur / 1,2,2,USD", want: "1,a,2,a,5,0,"},
		{name: "pence", mapping: "rates: {GBP: 1}", rows: "1,2,1,GBp", problem: "t1.csv:2: column c"},
	})
}

func TestDays(t *testing.T) {
	const statement = "version: 1 / transactions: {account: own, counterparty: other, counterparty_bank: bank, amount: amount"
	table := lines("own,other,bank,amount,day / 1,2,b,-5,3.10.26 / 1,2,b,-6,3.10.26 / 1,2,b,-7,2.11.26 / " +
		"1,3,a,-5,4.10.26 / 3,1,a,4,4.10.26 / 1,2,b,-9,30.09.26")
	for mapping, want := range map[string]string{
		", time: day} / " + months: "day,count,date / 1,a,2,b,11,0,,2,2,2026-10-03 / 1,a,3,a,5,0,,3,1,2026-10-04 / " +
			"1,a,2,b,7,1,,32,1,2026-11-02",
		"}": "count / 1,a,2,b,27,0,,4 / 1,a,3,a,5,0,,1",
	} {
		t.Chdir(t.TempDir())
		write(t, "map.yaml", lines(statement+mapping))
		write(t, "table.csv", table)
		runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Days: true, Files: []string{"table.csv"}}).wantSuccess(t)
		wantFile(t, "a/transactions.csv", strings.TrimSpace(transactions)+","+lines(want))
	}
}

// With Days set, the output includes cash withdrawals for use in the report.
func TestWithdrawals(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "map.yaml", lines("version: 1 / cash: {in: [cash], out: [atm]} / "+months+" / "+
		"transactions: {account: own, counterparty: other, counterparty_bank: bank, amount: amount, time: day, kind: kind}"))
	write(t, "table.csv", lines("own,other,bank,amount,day,kind / 1,2,b,90,3.10.26, / 1,,,-50,4.10.26,atm / 1,,,-30,4.10.26,cash"))
	runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Days: true, Files: []string{"table.csv"}}).wantSuccess(t)
	wantFile(t, "a/transactions.csv", strings.TrimSpace(transactions)+","+
		lines("day,count,date / 2,b,1,a,90,0,,2,1,2026-10-03 / 1,a,,,80,0,withdrawal,3,2,2026-10-04"))
}

// The date column is written only if the input has calendar dates. It uses the mapping's time zone.
func TestDateColumn(t *testing.T) {
	for _, c := range []struct{ layout, time, want string }{
		{"YYYY-MM-DD, period: 7d, zone: Europe/Amsterdam", "2026-11-02T23:30:00Z", "day,count,date / 1,a,2,b,5,0,,0,1,2026-11-03"},
		{"days, period: 7d", "3", "day,count / 1,a,2,b,5,0,,3,1"},
		{"hours, period: 7d", "50", "day,count / 1,a,2,b,5,0,,2,1"},
		{"periods", "1", "count / 1,a,2,b,5,1,,1"},
	} {
		t.Chdir(t.TempDir())
		write(t, "map.yaml", lines("version: 1 / time: {layout: "+c.layout+"} / "+
			"transactions: {account: own, counterparty: other, counterparty_bank: bank, amount: amount, time: day}"))
		write(t, "table.csv", lines("own,other,bank,amount,day / 1,2,b,-5,"+c.time))
		runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Days: true, Files: []string{"table.csv"}}).wantSuccess(t)
		wantFile(t, "a/transactions.csv", strings.TrimSpace(transactions)+","+lines(c.want))
	}
}

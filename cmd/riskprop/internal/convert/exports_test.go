package convert_test

import (
	"strings"
	"testing"
)

// These tests cover the ways in which data frames, spreadsheets and data warehouses alter exported
// tables.

const pairs = "transactions: {source: f, source_bank: fb, destination: t, destination_bank: tb, amount: x}"

func TestDamagedIDs(t *testing.T) {
	const banks = "banks: {060417: b, 7: a}"
	runExamples(t, pairs, "f,fb,t,tb,x", []example{
		{name: "float", rows: ",,41,a,9 / 41.0,a,42,a,5", problem: `t1.csv:3 ("41.0")`},
		{name: "float at a peer", rows: "41,a,52.00,b,5", problem: `"52.00"`},
		{name: "float with a comma", rows: `"41,0",a,42,a,5`, problem: `"41,0"`},
		{name: "subaccounts", rows: "41.0,a,41.1,a,5", want: "41.0,a,41.1,a,5,0,", warning: `"41.0"`},
		{name: "dotted", rows: "41.00.0,a,K1.0,a,5", want: "41.00.0,a,K1.0,a,5,0,"},
		{name: "float bank", mapping: banks, rows: "1,7.0,2,060417,5", want: "1,a,2,b,5,0,"},
		{name: "zeros", rows: "0041,a,2,a,5 / 2,a,41,a,3", want: "0041,a,2,a,5,0, / 2,a,41,a,3,0,",
			doubts: "split-ids", problem: `"0041"`},
		{name: "two widths", mapping: banks, rows: "041,b,2,a,5 / 2,a,00041,b,3",
			want: "041,b,2,a,5,0, / 2,a,00041,b,3,0,", doubts: "split-ids", problem: `"041"`},
		{name: "zeros at two banks", rows: "0041,a,41,b,5", want: "0041,a,41,b,5,0,"},
		{name: "zeros of a bank", mapping: banks, rows: "1,7,2,60417,5", want: "1,a,2,60417,5,0,", warning: `"60417"`},
		{name: "stripped zeros", mapping: banks + " / bank_zeros: strip", rows: "1,07,2,60417,5", want: "1,a,2,b,5,0,"},
		{name: "0", rows: "41,a,0,,5", want: "41,a,0,a,5,0,", doubts: "placeholder-ids"},
		{name: "000", mapping: banks, rows: "000,b,1,a,5", want: "000,b,1,a,5,0,", doubts: "placeholder-ids"},
		{name: "-1", rows: "1,a,-1,,5", want: "1,a,'-1,a,5,0,", doubts: "placeholder-ids"},
		{name: "0 is listed", mapping: "missing: [0]", rows: "1,a,0,,5 / 1,a,0.0,,5 / 1,a,2,a,3", want: "1,a,2,a,3,0,",
			doubts: "lost-payees"},
		{name: "escaped null", rows: `1,a,\\N,\\N,5 / 1,a,2,a,3`, want: "1,a,2,a,3,0,", doubts: "lost-payees"},
	})
}

func TestCodesAsFloats(t *testing.T) {
	const mapping = "transactions: {account: f, counterparty: t, counterparty_bank: tb, amount: x, " +
		"kind: k, direction: d} / " +
		"direction: {debit: [1], credit: [2]} / cash: {in: [10], out: [11]} / skip: {st: [9, '8.0']}"
	runExamples(t, mapping, "f,t,tb,x,k,d,st", []example{{
		name: "all", want: ",,1,a,7,0,10.0 / 1,a,2,b,3,0,", warning: "payee was dropped: 1,",
		rows: "1,2,b,3,,1.0,9.5 / 1,2,b,4,,1.0,9.0 / 1,2,b,5,,1.0,8.0 / 1,,,7,10.0,2.0, / 1,2,b,6,11.0,1.0,",
	}})
}

func TestOneSidedStatements(t *testing.T) {
	const columns = "transactions: {account: f, counterparty: t, counterparty_bank: tb, amount: x"
	runExamples(t, columns+", direction: d}", "f,t,tb,x,d", []example{
		{name: "D is a deposit", mapping: "direction: {debit: [W]}", rows: "1,2,b,5,D / 1,2,b,3,W",
			want: "1,a,2,b,8,0,", warning: "same direction"},
		{name: "beside interest", mapping: "direction: {debit: [W], credit: [I]}", rows: "1,2,b,5,D / 1,2,b,3,I",
			want: "2,b,1,a,3,0, / 1,a,2,b,5,0,", warning: "t1.csv:2"},
		{name: "listed", mapping: "direction: {debit: [W], credit: [D]}", rows: "1,2,b,5,D / 1,2,b,3,W",
			want: "2,b,1,a,5,0, / 1,a,2,b,3,0,"},
	})
	runExamples(t, columns+"}", "f,t,tb,x", []example{
		{name: "all negative", rows: "1,2,b,-5 / 1,2,b,-3", want: "1,a,2,b,8,0,", warning: "same direction"},
	})
}

func TestTimesThatMayBeMisread(t *testing.T) {
	const mapping = "transactions: {source: f, destination: t, amount: x, time: d} / " +
		"time: / " + "  period: 1d /   start: 2026-09-30 /   margin: 0"
	const iso, amsterdam = "  layout: YYYY-MM-DD", " /   zone: Europe/Amsterdam"
	runExamples(t, mapping, "f,t,x,d", []example{
		{name: "date cells beside text", mapping: "  layout: DD/MM/YYYY",
			rows: "1,2,3,2026-01-10 00:00:00 / 1,2,5,13/10/2026",
			want: "1,a,2,a,5,13,", doubts: "swapped-dates", problem: "t1.csv:2"},
		{name: "only date cells", mapping: "  layout: DD/MM/YYYY", rows: "1,2,5,2026-10-01", want: "1,a,2,a,5,1,"},
		{name: "month names", mapping: "  layout: DD-MMM-YY", rows: "1,2,3,2026-10-01 / 1,2,5,1-Oct-26",
			want: "1,a,2,a,8,1,"},
		{name: "midnight", mapping: iso, rows: "1,2,3,2026-09-30T22:00:00Z / 1,2,5,2026-10-30 23:00:00 UTC",
			want: "1,a,2,a,3,0, / 1,a,2,a,5,30,", warning: "time.zone"},
		{name: "midnight in India", mapping: iso, rows: "1,2,3,2026-09-30 18:30:00", want: "1,a,2,a,3,0,",
			warning: "time.zone"},
		{name: "with a zone", mapping: iso + amsterdam, rows: "1,2,3,2026-09-30T22:00:00Z", want: "1,a,2,a,3,1,"},
		{name: "real times", mapping: iso, rows: "1,2,3,2026-09-30T22:00:00Z / 1,2,5,2026-09-30T09:00:00Z",
			want: "1,a,2,a,8,0,"},
		{name: "unix", mapping: "  layout: unix" + amsterdam, rows: "1,2,3,1790805599 / 1,2,5,1790805600.0",
			want: "1,a,2,a,3,0, / 1,a,2,a,5,1,"},
		{name: "milliseconds", mapping: "  layout: unix", rows: "1,2,3,1790805600000", want: "1,a,2,a,3,0,",
			warning: "dates may be a day early"},
		{name: "a date as seconds", mapping: "  layout: unix", rows: "1,2,3,20261001", problem: "t1.csv:2: column d"},
		{name: "midnight in seconds", mapping: "  layout: unix", rows: "1,2,3,1790805600", want: "1,a,2,a,3,0,",
			warning: "time.zone"},
		{name: "NaN seconds", mapping: "  layout: unix", rows: "1,2,3,NaN", problem: "t1.csv:2: column d"},
	})
}

func TestUnixTimesHaveNoTimeOfDay(t *testing.T) {
	runExamples(t, "transactions: {source: f, destination: t, amount: x, time: d, time_of_day: at}", "f,t,x,d,at",
		[]example{
			{name: "refused", mapping: "time: {layout: unix, period: month}", rows: "1,2,3,1790805600,23:00",
				problem: "map.yaml:3"},
		})
}

func TestStatusColumns(t *testing.T) {
	runExamples(t, "transactions: {source: f, destination: t, amount: x}", "f,t,x,Costs,acct_status,TxSts", []example{
		{name: "the second", rows: "1,2,3,,open,RJCT", want: "1,a,2,a,3,0,",
			doubts: "payment-status", problem: `t1.csv:2: the column "TxSts"`},
		{name: "no status", rows: "1,2,3,low,pending,ACSC", want: "1,a,2,a,3,0,"},
	})
}

func TestRareDelimiters(t *testing.T) {
	for key, delimiter := range map[string]string{`"~"`: "~", `"\x01"`: "\x01"} {
		runExamples(t, "transactions: {source: f, destination: t, amount: x} / delimiter: "+key, "", []example{
			{name: key, rows: strings.ReplaceAll("f t x\n1,1 2 3", " ", delimiter), want: `"1,1",a,2,a,3,0,`},
		})
	}
}

func TestCountColumn(t *testing.T) {
	const mapping = "version: 1 / transactions: {source: f, destination: t, amount: x, count: c}"
	t.Chdir(t.TempDir())
	write(t, "map.yaml", lines(mapping))
	write(t, "t.csv", lines("f,t,x,c / 1,2,30,3 / 1,2,40,4.0 / 1,2,-10,1 / 2,1,5, / "+
		"3,1,1,1000000000 / 3,1,1,1000000000"))
	runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Days: true,
		Files: []string{"t.csv"}}).wantSuccess(t)
	wantFile(t, "a/transactions.csv", strings.TrimSpace(transactions)+
		lines(",count / 2,a,1,a,5,0,,1 / 3,a,1,a,2,0,,1000000000 / 1,a,2,a,60,0,,6"))
	if r := checkKept(t, "out/a"); r.Rows["read"] != 6 {
		t.Errorf("%+v", r)
	}
	for _, count := range []string{"0", "-1", "1.5", "1.000", "x", "1000000001"} {
		prepare(t, lines(mapping), lines("f,t,x,c / 1,2,30,"+count)).wantProblem(t, "t1.csv:2: column c")
	}
}

func TestCashOnTheOtherSide(t *testing.T) {
	const rows = "1,2,5, / ,1,9,atm / 1,,3,atm"
	runExamples(t, "transactions: {source: f, destination: t, amount: x, kind: k}", "f,t,x,k", []example{
		{name: "only out", mapping: "cash: {out: [atm]}", rows: rows, want: "1,a,2,a,5,0,", warning: "t1.csv:3",
			doubts: "cash-kinds"},
		{name: "only in", mapping: "cash: {in: [atm]}", rows: rows, want: ",,1,a,9,0,atm / 1,a,2,a,5,0,",
			warning: "t1.csv:4"},
		{name: "both", mapping: "cash: {in: [atm], out: [atm]}", rows: rows, want: ",,1,a,9,0,atm / 1,a,2,a,5,0,"},
	})
}

func TestOneColumnForBothSides(t *testing.T) {
	runExamples(t, "transactions: {source: f, destination: f, amount: x}", "f,x", []example{
		{name: "refused", rows: "1,5", problem: "map.yaml:2"},
	})
}

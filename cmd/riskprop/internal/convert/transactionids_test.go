package convert_test

import (
	"fmt"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/convert/columns"
)

const (
	idMap    = "transactions: {id: id, source: from, destination: to, amount: amount, time: day} / " + months
	idHeader = "id,from,to,amount,day,note"
)

func TestTransactionIDs(t *testing.T) {
	const once, twice = "1,a,2,a,5,0,", "1,a,2,a,10,0,"
	const skip = "skip: {note: [pending, cancelled]}"
	two := func(a, b string) string { return a + ",1,2,5,1.10.26,x / " + b + ",1,2,5.00,01.10.2026,y" }
	runExamples(t, idMap, idHeader, []example{
		{name: "repeated", rows: two("T", "T"), want: once},
		{name: "two ids", rows: two("Tx", "TX"), want: twice},
		{name: "saved again", rows: two("0071", "71.0"), want: once},
		{name: "empty", rows: two("", ""), want: twice, warning: "t1.csv:2"},
		{name: "placeholder", rows: two("NOTPROVIDED", "NOTPROVIDED"), want: twice, warning: "t1.csv:2"},
		{name: "zeros", rows: two("000", "000"), want: twice, warning: "t1.csv:2"},
		{name: "rounded", rows: two("T", "1.23E+17"), problem: "t1.csv:3"},
		{name: "another payee", rows: "T,1,2,5,1.10.26, / T,1,3,5,1.10.26,", problem: "t1.csv:2"},
		{name: "another month", rows: "T,1,2,5,1.9.26, / T,1,2,5,1.10.26,", problem: "t1.csv:2"},
		{name: "reversed", rows: "T,1,2,7,1.10.26, / T,1,2,-2,2.10.26, / T,1,2,-2,2.10.26,", want: once},
		{name: "pending", mapping: skip, rows: "T,1,2,6,,pending / T,1,2,5,1.10.26,", want: once},
		{name: "cancelled", mapping: skip, rows: "T,1,2,5,1.10.26, / T,1,2,5,,cancelled", want: once,
			doubts: "cancelled-versions", problem: "t1.csv:2, filtered out in t1.csv:3"},
		{name: "cancelled above", mapping: skip, rows: "T,1,2,5,,cancelled / T,1,2,5,1.10.26,", want: once,
			doubts: "cancelled-versions", problem: "t1.csv:3, filtered out in t1.csv:2"},
	})
	runExamples(t, strings.Replace(idMap, "id: id", "id: [id, note]", 1), idHeader, []example{
		{name: "batch", rows: two("B", "B") + " / " + two("B", "B"), want: twice},
	})
	const legs = "T,1,2,-5,1.10.26, / T,2,1,5,2.10.26,"
	statement := strings.NewReplacer("source", "account", "destination", "counterparty").Replace(idMap)
	runExamples(t, statement, idHeader, []example{{name: "legs", rows: legs + " / " + legs, want: once}})
}

func TestOverlappingExtracts(t *testing.T) {
	extract := func(from, to int) string {
		text := []byte(lines(idHeader))
		for i := from; i < to; i++ {
			text = fmt.Appendf(text, "T%d,1,2,1,1.10.26,%d\n", i, to)
		}
		return string(text)
	}
	mapping := lines("version: 1 / " + idMap)
	a, b := extract(0, 6000), extract(2000, 8000)
	for _, files := range [][]string{{a, b}, {b, a}} {
		prepare(t, mapping, files...).wantSuccess(t)
		wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,8000,0,\n")
		if r := checkKept(t, "out/a"); r.Rows["repeated"] != 4000 || r.ControlSum != "12000.0000" {
			t.Errorf("%+v", r)
		}
	}
	o := prepare(t, mapping, a, b, lines(idHeader+" / T7999,1,2,9,1.10.26,"))
	o.wantProblem(t, "t2.csv:6001")
	o.wantProblem(t, "t3.csv:2")
}

func TestIDsBelongToTheirSource(t *testing.T) {
	for name, sum := range map[string]string{"cards": "10", columns.MainSource: "5"} {
		mapping := lines("version: 1 / " + idMap + " / sources: / - name: " + name + " /   time: {layout: DD.MM.YY}" +
			" /   transactions: {id: ref, source: payer, destination: payee, amount: sum, time: day}")
		tables := []string{lines(idHeader + " / T,1,2,5,1.10.26,"), lines("ref,payer,payee,sum,day / T,1,2,5,1.10.26")}
		if name == "cards" {
			const doubts = "overlapping-files, overlapping-sources"
			prepare(t, mapping, tables...).wantDoubts(t, doubts, "t2.csv:2, also in t1.csv:2")
			mapping += dismiss(doubts)
		}
		prepare(t, mapping, tables...).wantSilence(t)
		wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,"+sum+",0,\n")
	}
}

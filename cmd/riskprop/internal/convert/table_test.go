package convert_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"riskprop/cmd/riskprop/internal/cli/flags"
)

func TestTextTableFormats(t *testing.T) {
	const head, want = "from;to;amount / ", "1,a,2,a,1250,0,"
	runExamples(t, "transactions: {source: from, destination: to, amount: amount}", "", []example{
		{name: "title and total", rows: "October / " + head + "1;2;1250 / Total;;1250", want: want, warning: "line 4"},
		{name: "empty rows", rows: head + "1;2;1250" + strings.Repeat("\n;;;;;;;;", 200_000), want: want},
		{name: "wrong throughout", rows: head + strings.Repeat("1;2;x\n", 20_000), problem: "found 10000 problems ("},
		{name: "spellings", rows: head + "1;2;+1 000 / 1;2;2.6e2 / 1;2;(7) / 1;2;3.50- / 1;2;€ .50", want: want},
		{name: "unrounded", rows: head + "1;2;123456789.123456789012345 / 1;2;3.4e-05",
			want: "1,a,2,a,123456789.1235,0,", warning: `t1.csv:3 ("3.4e-05")`},
		{name: "ambiguous", rows: head + "1;2;1.250", problem: "decimal:"},
		{name: "declared", mapping: `decimal: ","`, rows: head + "1;2;1.250", want: want},
		{name: "two currencies", rows: head + "1;2;€5 / 1;2;$5", problem: "t1.csv:3"},
		{name: "code page", mapping: "encoding: windows-1251", rows: head + "\xf1\xf7\xb8\xf2;2;5", want: "счёт,a,2,a,5,0,"},
	})
}

// The mapping's decimal separator and date layout do not apply to numeric and date cells.
func TestWorkbook(t *testing.T) {
	book := excelize.NewFile()
	for sheet, amount := range map[string]float64{"draft": 7, "final": 1.125} {
		_, err := book.NewSheet(sheet)
		if err := errors.Join(err,
			book.SetSheetRow(sheet, "A1", &[]string{"from", "to", "amount", "day"}),
			book.SetSheetRow(sheet, "A2", &[]any{1, "02", amount, time.Date(2026, time.November, 3, 0, 0, 0, 0, time.UTC)}),
		); err != nil {
			t.Fatal(err)
		}
	}
	file, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	mapping := lines(`version: 1 / decimal: "," / transactions: {source: from, destination: to, amount: ` +
		`amount, time: day} / ` + months)
	prepare(t, mapping, file.String()).wantProblem(t, "final")
	prepare(t, mapping+"sheet: final", file.String()).wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,02,a,1.125,1,\n")
}

func TestColumnsByPosition(t *testing.T) {
	const mapping = "transactions: {source: column 1, destination: column 2, amount: column 3}"
	const rows, want = "x,y,1 / x,y,2", "x,a,y,a,3,0,"
	runExamples(t, mapping, "", []example{
		{name: "no header", rows: rows, want: want},
		{name: "header", rows: "from,to,amount / " + rows, want: want},
		{name: "numbered from 0", rows: "column0,column1,column2 / " + rows, want: want},
		{name: "declared header", mapping: "header: true", rows: "1,2,3 / " + rows, want: want},
		{name: "declared none", mapping: "header: false", rows: "x,y,z / " + rows, problem: "t1.csv:1"},
	})
	prepare(t, "version: 1\nheader: false\naccounts: {id: id, score: score}\n"+mapping,
		lines(rows), "id,name,score\ny,Y,7 %\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score\nx,0\ny,0.07\n")
}

func TestPresetsRefuseLookAlikes(t *testing.T) {
	const paysim, row = "step,type,amount,nameOrig,nameDest,isFraud,", " / 1,TRANSFER,5,1,2,0,0"
	for _, c := range []struct{ preset, table, problem string }{
		{"paysim", paysim + "alertID" + row, "t.csv:1"},
		{"paysim", paysim + "isMoneyLaundering" + row, "t.csv:1"},
		{"paysim", paysim + "bankOrig" + row, "t.csv:1"},
		{"paysim", paysim + "isFlaggedFraud / 1,CASH-IN,5,1,2,0,0", "t.csv:2"},
		{"paysim", paysim + "weather" + row, ""},
		{"amlworld", "id,Timestamp,From Bank,Account,To Bank,Account,Amount Received,Receiving Currency," +
			"Payment Format,Is Laundering",
			"as column 3"},
	} {
		dir := t.TempDir()
		write(t, dir+"/t.csv", lines(c.table))
		o := runWith(t, Options{From: c.preset, Out: flags.Folder(dir + "/out"), Banks: 3, Files: []string{dir + "/t.csv"}})
		if c.problem != "" {
			o.wantProblem(t, c.problem)
		} else if o.wantSuccess(t); !strings.Contains(o.stderr, `"weather"`) {
			t.Errorf("no warning of the unknown column: %s", o.stderr)
		}
	}
}

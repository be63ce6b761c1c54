package convert_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// Each table has payments of 100, 200 and 400, and rows of one further kind.
func TestKindsThatMayUndoPayments(t *testing.T) {
	const (
		paid = "from,to,amount,date,type / 1,2,100,2026-10-05,Transfer / 1,2,200,2026-10-05,Transfer / " +
			"3,4,400,2026-10-06,Transfer / "
		mapping = "version: 1 / time: {layout: YYYY-MM-DD, period: month} / " +
			"transactions: {source: from, destination: to, amount: amount, time: date, kind: type}"

		back     = "2,1,100,2026-10-07,@ / 4,3,400,2026-10-06,@"
		negative = "2,1,-100,2026-10-07,@ / 4,3,-400,2026-10-06,@"
		again    = "1,2,100,2026-10-07,@ / 3,4,400,2026-10-07,@"
		other    = "2,1,150,2026-10-07,@ / 4,3,350,2026-10-07,@"
		earlier  = "2,1,100,2026-10-04,@ / 4,3,400,2026-10-04,@ / 5,6,1,2026-10-04,Transfer / 5,6,-1,2026-10-04,Transfer"
		halfBack = "2,1,100,2026-10-07,@ / 4,5,400,2026-10-07,@"
	)
	const counted, asked, netted = "counted", "asked", "netted"
	for _, c := range []struct{ kind, rows, want string }{
		{"ACH Return", back, netted}, {"RVSL", back, netted}, {"Refund", again, netted},
		{"Rücklastschrift", back, netted}, {"Fee reversal", back, netted}, {"Storno", negative, netted},

		{"Loan", back, asked}, {"Return of capital", back, asked}, {"Reverse repo", back, asked},
		{"Storno", other, asked}, {"Card reversal", earlier, asked}, {"Returned item", halfBack, asked},

		{"Return", other, counted}, {"Refund", halfBack, counted}, {"Return of capital", other, counted},
		{"Reversal fee", other, counted}, {"Standing order", again, counted}, {"Transfer", back, counted},
	} {
		t.Run(c.kind+" "+c.want, func(t *testing.T) {
			table := lines(paid + strings.ReplaceAll(c.rows, "@", c.kind))
			o := prepare(t, lines(mapping), table)
			draft := suggestFor(t, table).stdout
			if strings.Contains(draft, "\nreversals:") != (c.want == netted) {
				t.Errorf("the draft is\n%s", draft)
			}
			if c.want == counted {
				o.wantSum(t, 1200)
				return
			}
			o.wantDoubts(t, "payment-kind", c.kind)
			if c.rows != negative {
				prepare(t, lines(mapping)+o.waysOut(), table).wantSum(t, 1200)
			}
			pasted := prepare(t, lines(mapping)+reversalsAdvice.FindString(o.said()), table)
			if c.want == asked {
				pasted.wantProblem(t, "FILL IN")
				return
			}
			pasted.wantSum(t, 200)
			prepare(t, draft, table).wantSum(t, 200)
		})
	}
}

// Rows are compared by their own amounts, however many share their accounts, day and kind.
func TestMirrorsOfPaymentsThatAreAddedUp(t *testing.T) {
	table := octoberHeader + ",k" + numbered(" / 1,a%d,100,1.10.26,sct / 1,a%[1]d,250,1.10.26,sct", 1500) +
		numbered(" / a%d,1,100,3.10.26,back", 3)
	prepare(t, lines(octoberMap+", kind: k}")+dismiss("missing-days"), lines(table)).
		wantDoubts(t, "payment-kind", `"back" (3 rows, 300.00, most`)
}

// A withdrawal does not mirror a deposit, and a refund does not mirror a later payment.
func TestRowsThatMirrorNothing(t *testing.T) {
	const mapping = octoberMap + ", kind: k} / cash: {in: [in], out: [out]}"
	prepare(t, lines(mapping), lines(octoberHeader+",k / ,1,5,1.10.26,in / 1,,5,2.10.26,out")).wantSuccess(t)
	prepare(t, lines(mapping), lines(octoberHeader+",k / 2,1,5,1.10.26,Refund / 1,2,5,2.10.26,sct / 1,3,7,2.10.26,sct")).
		wantSum(t, 17)
}

// The draft lists exactly the kinds that the conversion finds mirrored.
func TestDraftedReversals(t *testing.T) {
	const payments, statement = "from,to,amount,date,", "account,counterparty,amount,date,type / "
	for name, c := range map[string]struct {
		files
		isListed bool
	}{
		"other entry": {files{"a": statement + "1,2,-30,2026-10-06,Refund / " +
			"2,1,30,2026-10-06,In / 1,3,9,2026-10-06,In"}, false},
		"statement": {files{"a": statement + "1,2,-30,2026-10-06,Refund / 1,2,30,2026-10-05,In"}, true},
		"same day":  {files{"a": payments + "type / 1,2,30,2026-10-06,Debit / 2,1,30.00,2026-10-06,Refund"}, true},
		"failed": {files{"a": payments + "type,status / 1,2,30,2026-10-05,sct,Failed / " +
			"2,1,30,2026-10-06,Refund,Booked"}, false},
		"source without kinds": {files{"a": payments + "note / 1,2,30,2026-10-05,",
			"b": payments + "type / 2,1,30,2026-10-06,Refund / 2,3,9,2026-10-06,sct"}, true},
		"flagged original": {files{"a": payments + "type,is_reversed / 1,2,30,2026-10-05,sct,1 / " +
			"2,1,30,2026-10-06,Refund,0 / 1,3,9,2026-10-06,sct,0"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for file, text := range c.files {
				write(t, file, lines(text))
			}
			draft := runWith(t, Options{Suggest: true, Files: slices.Sorted(maps.Keys(c.files))}).stdout
			if strings.Contains(draft, "type: [Refund]") != c.isListed {
				t.Errorf("the draft is\n%s", draft)
			}
			c.prepare(t, draft).wantSuccess(t)
		})
	}
}

func TestLostPayees(t *testing.T) {
	const withKind = "version: 1 / transactions: {source: f, destination: t, amount: x, kind: k}"
	for name, c := range map[string]struct {
		mapping, rows string
		isLost        bool
	}{
		"a tenth":            {withKind, "1,2,90,sct / 1,,10,sct", false},
		"over a tenth":       {withKind, "1,2,89,sct / 1,N/A,11,sct", true},
		"beside cards":       {withKind, "1,2,89,sct / 1,,11,sct / 1,,900,card", true},
		"beside deposits":    {withKind, "1,2,89,sct / 1,,11,sct / ,1,900,cash", true},
		"never with a payee": {withKind, "1,2,10,sct / 1,,90,card", false},
		"unlisted cash":      {withKind, "1,2,10,sct / ,1,90,cash / 1,,90,cash", false},
		"listed cash":        {withKind + " / cash: {out: [atm]}", "1,2,10,sct / 1,9,5,atm / 1,,90,atm", false},
		"skipped":            {withKind + " / skip: {t: ''}", "1,2,10,sct / 1,,90,sct", false},
		"no kind":            {bareMap, "1,2,10,sct / 1,,90,card", true},
		"statement": {"version: 1 / transactions: {account: f, counterparty: t, amount: x}",
			"1,2,10,sct / 1,,-90,sct", false},
	} {
		t.Run(name, func(t *testing.T) {
			o := prepare(t, lines(c.mapping), lines("f,t,x,k / "+c.rows))
			if c.isLost {
				o.wantDoubts(t, "lost-payees", "t1.csv:3")
			} else {
				o.wantSuccess(t)
			}
		})
	}
}

package convert_test

import (
	"strings"
	"testing"
)

func TestStatementsWithParties(t *testing.T) {
	const mapping = "cash: {in: [in], out: [out]} / transactions: {account: own, source: from, source_bank: fb, " +
		"destination: to, destination_bank: tb, amount: amount, kind: kind"
	const header = "own,from,fb,to,tb,amount,kind,side"
	const credit, both = "1,2,b,,,7,,C / ", "2,b,1,a,7,0, / 1,a,2,b,5,0,"
	const marks = "reversals: {kind: R}"
	common := []example{
		{name: "other party", rows: credit + "1,,,2,b,5,,D", want: both},
		{name: "signed", rows: credit + "1,NOTPROVIDED,,2,b,-5,,D", want: both},
		{name: "both parties", rows: "1,2,b,1,a,7,,C / 1,1,,2,b,5,,D", want: both},
		{name: "same number elsewhere", rows: "1,,,1,b,5,,D", want: "1,a,1,b,5,0,"},
		{name: "within the bank", rows: "1,,,2,,5,,D / 2,1,,,,5,,C", want: "1,a,2,a,5,0,"},
		{name: "cash", rows: "1,,,,,5,in,C / 1,1,,,,2,in,C / 1,,,,,3,out,D", want: ",,1,a,7,0,in"},
		{name: "reversal", mapping: marks, rows: credit + "1,,,2,b,14,,D / 1,,,2,b,9,R,C", want: both},
		{name: "swapped reversal", mapping: marks, rows: credit + "1,,,2,b,14,,D / 1,2,b,,,9,R,C", want: both},
		{name: "minus", mapping: "negative: reversal", rows: credit + "1,,,2,b,6,,D / 1,,,2,b,-1,,D", want: both},
		{name: "mixed signs", rows: "1,,,2,b,6,,D / 1,,,2,b,-1,,D", problem: "t1.csv:3"},
		{name: "no account", rows: ",,,2,b,5,,D", problem: "t1.csv:2"},
	}
	runExamples(t, mapping+"}", header, append(common,
		example{name: "no clue", rows: "1,,,,,5,,", want: "(no payer),(outside),1,a,5,0,", warning: "t1.csv:2"}))
	runExamples(t, mapping+", direction: side}", header, append(common,
		example{name: "fee", rows: credit + "1,,,,,5,,D", want: "2,b,1,a,7,0,"},
		example{name: "to itself", rows: credit + "1,1,,1,,5,,D / 1,1,,1,,5,,C", want: "2,b,1,a,7,0,"},
		example{name: "return", rows: "1,,,2,b,7,,C / 1,,,2,b,5,,D", want: both, warning: "t1.csv:2"},
		example{name: "virtual account", rows: "1,2,b,9,a,7,,C / 1,9,a,2,b,5,,D", want: both, warning: "t1.csv:2"}))
}

func TestDraftOfIDAndAccount(t *testing.T) {
	for _, c := range []struct{ column, rows, want string }{
		{"transaction_id", "T1,11,12,5 / T1,11,12,5 / T2,11,13,6", "id"},
		{"Transaction ID", "T1,11,12,5 / T1,11,12,6", "id"},
		{"Ntry.AcctSvcrRef", "T1,11,12,-5 / T1,12,11,5", "id"},
		{"payment_id", "B1,11,12,5 / B1,11,13,6", ""},
		{"id", "1,11,12,5 / 2,11,13,6 / 2,11,13,6", "id"},
		{"id", "1,11,12,5 / 1,11,12,6", ""},
		{"id", "1,11,12,5 / 2,11,13,6", ""},
		{"TxId", "1.23E+17,11,12,5", ""},
		{"TxId", "NOTPROVIDED,11,12,5", ""},
		{"EndToEndId", "E1,11,12,5", ""},
		{"Payment reference", "rent,11,12,5", ""},
		{"Account", "11,,12,5 / 11,13,,6 / 11,11,12,7", "account"},
		{"Account", "11,11,12,5 / 11,,11,6", ""},
		{"Account holder", "Kiosk,,NL75ALIC0000003100,5", ""},
		{"Settlement account", "99,11,12,5 / 99,13,11,5 / 99,,11,6", ""},
	} {
		t.Chdir(t.TempDir())
		write(t, "t.csv", lines(c.column+",Payer,Payee,Amount / "+c.rows))
		o := runWith(t, Options{Suggest: true, Bank: "a", Files: []string{"t.csv"}})
		o.wantSuccess(t)
		for _, key := range []string{"id", "account"} {
			if strings.Contains(o.stdout, "\n  "+key+": "+c.column) != (key == c.want) {
				t.Errorf("%v:\n%s", c, o.stdout)
			}
		}
	}
}

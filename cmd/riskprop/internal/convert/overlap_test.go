package convert_test

import (
	"strings"
	"testing"

	"riskprop/party/config"
)

func TestDoubtsAcrossFiles(t *testing.T) {
	const loaded, numbered = "date,from,to,amount,loaded / ", "date,from,to,amount,txn_id / "
	const row, other = "2026-11-04,@A,@B,100,", "2026-11-05,@A,@B,100,"
	const deposit = "date,from,to,amount,type / 2026-11-23,@A,@B,5,transfer / 2026-11-23,,@A,9400,cash deposit"
	const overlap, currency = config.OverlappingFiles, config.CurrencyInName
	for name, c := range map[string]struct {
		files
		doubt string // its message must name the file starting with z
	}{
		"overlap":        {files{"a.csv": loaded + row + "a", "z.csv": loaded + row + "z / " + other + "z"}, overlap},
		"next day":       {files{"a.csv": loaded + row + "a", "z.csv": loaded + other + "z"}, ""},
		"two ids":        {files{"a.csv": numbered + row + "T1", "z.csv": numbered + row + "T2"}, ""},
		"one id":         {files{"a.csv": numbered + row + "T1", "z.csv": numbered + row + "T1"}, ""},
		"cash twice":     {files{"a.csv": deposit, "z.csv": tellerTable}, overlap},
		"two currencies": {files{"a_EUR.csv": loaded + row, "z_usd.csv": loaded + other}, currency},
		"in folders":     {files{"EUR/a.csv": loaded + row, "USD/z.csv": loaded + other}, currency},
		"one currency":   {files{"a_EUR.csv": loaded + row, "z_eur.csv": loaded + other}, ""},
		"hexadecimal":    {files{"a-1aed.csv": loaded + row, "z-cad7.csv": loaded + other}, ""},
	} {
		t.Chdir(t.TempDir())
		o, _ := c.run(t, "in", "", "")
		if c.doubt != "" {
			o.wantDoubts(t, c.doubt, "/z")
		} else if o.err != nil || strings.Contains(o.stderr, "/z") {
			t.Errorf("%s: %v\n%s", name, o.err, o.stderr)
		}
	}
}

func TestDraftNamesColumnThatDistinguishesVersions(t *testing.T) {
	const row = " / T1,2026-11-04,71,72,100,"
	for values, named := range map[[2]string]bool{
		{"I", "D"}: true, {"0", "1"}: true, {"", "X"}: true, {"I", "I"}: false, {"2026-11-05", "2026-11-06"}: false,
	} {
		t.Chdir(t.TempDir())
		write(t, "t.csv", lines("txn_id,date,from,to,amount,op"+row+values[0]+row+values[1]))
		o := runWith(t, Options{Suggest: true, Files: []string{"t.csv"}})
		if o.err != nil || strings.Contains(o.stdout, "# skip: {op: []}") != named {
			t.Errorf("%v: %v\n%s", values, o.err, o.stdout)
		}
	}
}

func TestListWithDateAndAmountIsRead(t *testing.T) {
	for name, read := range map[string]bool{"card_holders": true, "cash_accounts": true, "cash_by_account": false} {
		t.Chdir(t.TempDir())
		f := files{"sepa.csv": sepaTable, name + ".csv": tellerTable}
		if o, _ := f.run(t, "in", sepaMap+"accounts: {id: IBAN}\n", ""); (o.err == nil) != read {
			t.Errorf("%s: %v", name, o.err)
		}
	}
}

package convert_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/party/bank/store"
	"riskprop/party/config"
)

// files maps paths to table contents. @A is replaced by one of the bank's accounts, and @B by an
// account at another bank.
type files map[string]string

const (
	sepaTable   = "Booking date,Payer IBAN,Payee IBAN,Amount / 2026-11-04,@A,@B,100.00"
	tellerTable = "Date,IBAN,Amount,Branch / 2026-11-23,@A,9400.00,North"
	listTable   = "IBAN,Name,Opening date,Balance / @A,X,2026-11-01,12.50 / @A,Y,2026-11-01,12.50"

	sepaMap = `version: 1
transactions: {source: Payer IBAN, destination: Payee IBAN, amount: Amount, time: Booking date}
time: {layout: YYYY-MM-DD, period: month, start: 2026-11-01, end: 2026-11-30}
banks: {AAAANL2A: a}
`
)

func cashSource(name, amount, more string) string {
	return fmt.Sprintf("  - {name: %s, transactions: {account: IBAN, amount: %s, time: Date}, "+
		"time: {layout: YYYY-MM-DD}, cash: all%s}\n", name, amount, more)
}

// run writes the files under dir and prepares them. If mapping is empty, it uses the one from
// --suggest.
func (f files) run(t *testing.T, dir, mapping string, previous flags.Folder) (o outcome, r store.Totals) {
	t.Helper()
	for name, text := range f {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, path, strings.NewReplacer("@A", nlA, "@B", nlB).Replace(lines(text)))
	}
	if mapping == "" {
		o = runWith(t, Options{Suggest: true, Bank: "a", Files: []string{dir}})
		o.wantSuccess(t)
		mapping = o.stdout
		t.Log(mapping)
	}
	write(t, "map.yaml", mapping)
	o = runWith(t, Options{Map: "map.yaml", Bank: "a", Banks: 1, Days: true, Out: flags.Folder(dir + ".out"),
		Previous: previous, Files: []string{dir}})
	if data, err := os.ReadFile(dir + ".out/a/" + store.TotalsFile); err == nil {
		o.err = json.Unmarshal(data, &r)
	}
	return o, r
}

// In each export, @A deposits 9400 in cash and has no other income.
func TestDraftedSourcesCountCash(t *testing.T) {
	const other = "Date,IBAN,Amount,Branch / 2026-11-24,@A,9400.00,North" // overlaps no day of tellerTable
	sepaOn := func(day, amount string) string {
		return strings.NewReplacer("-04,", "-"+day+",", "Amount", amount).Replace(sepaTable)
	}
	for name, f := range map[string]files{
		"deposits": {"teller.csv": tellerTable},
		"any name": {"b.csv": tellerTable},
		"parts":    {"cash/day=23/part-0001-a3f.csv": tellerTable},
		"Spanish":  {"caja.csv": "Fecha;IBAN;Importe / 23/11/2026;@A;9400,00"},
		"signs":    {"cash.csv": tellerTable + " / 2026-11-24,@A,-50.00,North"},
		"kinds": {"Kasse_Nov.csv": "Kassenbuch / Datum;Konto;Vorgang;Betrag / 23.11.2026;@A;Einzahlung;9.400,00 / " +
			"24.11.2026;@A;Auszahlung;50,00"},
		"letters":     {"x.csv": "Date,Account,DW,Amount,Counter / 20261123,@A,D,9400,1 / 20261124,@A,W,50,2"},
		"direction":   {"atm.csv": "Date,IBAN,Card,DC,Amount / 20261123,@A,1,C,9400 / 20261124,@A,1,D,50"},
		"two columns": {"x.csv": "Date,IBAN,Deposit,Withdrawal / 2026-11-23,@A,9400, / 2026-11-24,@A,,50"},
		"reversal":    {"x.csv": "Date,IBAN,Amount,Reversal / 2026-11-23,@A,9450,0 / 2026-11-24,@A,50,1"},
		"no header":   {"x.csv": "2026-11-23,@A,9400.00"},
		"one header":  {"deposits.csv": tellerTable, "withdrawals.csv": tellerTable, "fees.csv": other},
		"cards": {"1.csv": tellerTable,
			"2.csv": "Date,IBAN,Amount,Merchant,MCC / 11/23/2026,@A,20.00,Shop,5411"},
		"statement":  {"x1.csv": tellerTable, "x2.csv": "Date,IBAN,Amount,Counterparty / 2026-11-23,@A,-5,@B"},
		"folders":    {"cash/export.csv": tellerTable, "cards/daily_feed.csv": tellerTable},
		"partitions": {"cash/2026-11/part-0.csv": tellerTable, "cards/2026-11/part-0.csv": tellerTable},
		"card names": {"kas.csv": tellerTable, "pinbetalingen.csv": tellerTable, "visa.csv": other},
		"advances": {"cash.csv": tellerTable, "cash_advances.csv": tellerTable,
			"Sparkasse_Karten.csv": other},
		"hotel":        {"cash.csv": tellerTable, "cards.csv": "Date,IBAN,Type,Amount / 20261123,@A,Hotel deposit,70"},
		"merchants":    {"cash.csv": tellerTable, "cards.csv": "Date,IBAN,Counterparty,Amount / 20261123,@A,Shop,70"},
		"till account": {"kasse.csv": "Datum;Konto;Gegenkonto;Betrag / 23.11.2026;@A;1000;9400"},
		"contract":     {"x.csv": "Date,IBAN,Contract no,Amount / 20261123,@A,4711,9400"},
		"in and out":   {"x.csv": "Date,IBAN,Cash in,Cash out / 2026-11-23,@A,9400, / 2026-11-24,@A,,50"},
		"Einzahlung":   {"x.csv": "Datum,Konto,Einzahlung,Auszahlung / 2026-11-23,@A,9400, / 2026-11-24,@A,,50"},
		"ISO codes":    {"x.csv": "Date,IBAN,Type,Amount / 20261123,@A,CDPT,9400 / 20261124,@A,CWDL,50"},
		"other word":   {"cash.csv": "Date,IBAN,Type,Amount / 20261123,@A,Lodgement,9400 / 20261124,@A,Withdrawal,50"},
		"taken back": {"x.csv": "Date,IBAN,Type,Amount / 20261123,@A,Deposit,9400 / 20261122,@A,Deposit,50 / " +
			"20261124,@A,Reversal,50"},
		"converted": {"x.csv": "Date,IBAN,Amount EUR,Original currency / 20261123,@A,9000,USD / 20261124,@A,400,GBP"},
		"lists": {
			"cash.csv":             tellerTable,
			"deposit_accounts.csv": "IBAN,Created,Branch / @A,2016-11-30,12",
			"Kundenstamm.csv":      "IBAN;Anlagedatum;Jahresumsatz / @A;14.01.2026;120.000,00",
			"customers/export.csv": "IBAN,Extract date,NACE / @A,2026-11-30,47.11",
			"balances.csv":         tellerTable,
		},
		"not a list": {"cash_by_account.csv": tellerTable},
		"declined":   {"x.csv": "Date,IBAN,Amount,Reply / 20261123,@A,70,Declined / 20261123,@A,9400,OK"},
		"no rows": {
			"cash.csv":      tellerTable,
			"abroad.csv":    "Date,Sender,Receiver,Amount,Currency",
			"cards.csv":     "Date,IBAN,Amount,Type,Merchant",
			"atm.csv":       "Datum;Konto;Betrag",
			"customers.csv": "IBAN,Name",
		},
		"months": {
			"2026-11/teller.csv": tellerTable,
			"2026-10/sepa.csv":   sepaOn("05", "Booked amount"),
			"2026-09/sepa.csv":   sepaOn("06", "Amount,Note") + ",x",
			"2026-08/sepa.csv":   sepaOn("07", "Amount,Type") + ",x",
			"2026-07/sepa.csv":   "Booking date;Payer IBAN;Payee IBAN;Amount / 24.11.2026;@A;@B;1,50",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			f["sepa.csv"], f["holders.csv"] = sepaTable, listTable
			o, r := f.run(t, "2026-11", "", "")
			o.wantSuccess(t)
			wantFile(t, "../2026-11.out/a/accounts.csv", "id,risk_score\n"+nlA+",0.903846\n")
			if (name == "cards" || name == "statement") && len(r.Sources) != 3 {
				t.Errorf("two systems share a name: %+v", r.Sources)
			}
			rows := 0
			for _, s := range r.Sources {
				rows += s.Rows
			}
			if rows != r.Rows["read"] || strings.Contains(o.stderr, "holders.csv") {
				t.Errorf("%+v\n%s", r, o.stderr)
			}
		})
	}
}

func TestDraftFitsTheNextMonth(t *testing.T) {
	t.Chdir(t.TempDir())
	export := func(month string) files {
		return files{"sepa/export.csv": sepaTable, "caisse_" + month + ".csv": tellerTable,
			"cards/" + month + "/feed.csv": tellerTable}
	}
	export("février").run(t, "first", "", "")
	mapping, err := os.ReadFile("map.yaml")
	if err != nil {
		t.Fatal(err)
	}
	o, r := export("mars").run(t, "second", string(mapping), "")
	o.wantSuccess(t)
	for _, name := range []string{"sepa", "caisse", "cards"} {
		if r.Sources[name].Rows != 1 {
			t.Errorf("%s: %+v", name, r.Sources)
		}
	}
}

func TestDraftCountsOnceAcrossLayouts(t *testing.T) {
	t.Chdir(t.TempDir())
	const row = " / T1,2026-11-04,@A,@B,100"
	f := files{"sepa.csv": "txn_id,date,from,to,amount" + row, "sepa_new.csv": "txn_id,date,payer,payee,amount" + row}
	if o, r := f.run(t, "in", "", ""); r.Money["kept"] != "100.0000" {
		t.Error(r.Money, o.err)
	}
}

func TestDraftCountsBothLegsAsOneTransfer(t *testing.T) {
	t.Chdir(t.TempDir())
	const header = "AcctSvcrRef,Acct,BookgDt,CdtDbtInd,DbtrAcct,CdtrAcct,Amt"
	const debit, credit = " / R1,71,2026-11-04,DBIT,,72,", " / R1,72,2026-11-04,CRDT,71,,"
	f := files{"1.csv": header + debit + "5.00" + credit + "5.00", "2.csv": header + debit + "5" + credit + "5"}
	if o, r := f.run(t, "in", "", ""); r.Money["kept"] != "5.0000" {
		t.Error(r.Money, o.err)
	}
}

func TestCustomerListNotRejectedByFileName(t *testing.T) {
	for _, name := range []string{"deposit_accounts.csv", "Sparkasse.csv", "caisse_nord.csv", "cash/list.csv"} {
		t.Chdir(t.TempDir())
		f := files{"sepa.csv": sepaTable, name: "IBAN,Created,Branch / @A,2016-11-30,12"}
		o, _ := f.run(t, "in", sepaMap+"accounts: {id: IBAN}\n", "")
		o.wantSuccess(t)
	}
}

func TestDiagnosticsNameSuspectTables(t *testing.T) {
	const list = "accounts: {id: IBAN}\n"
	cash := "sources:\n" + cashSource("cash", "Amount", "")
	for name, c := range map[string]struct {
		mapping, table string
		refused, named bool
	}{
		"cash or loans":       {list, tellerTable, false, true},
		"perhaps cash":        {list, "Fecha,IBAN,Importe / 2026-11-23,@A,94.50", false, true},
		"whole amounts":       {list, "Fecha,IBAN,Importe / 2026-11-23,@A,9400", false, true},
		"spoiled cells":       {list + cash, "Date,IBAN,Sum / soon,@A,about 5", true, true},
		"snapshot":            {list, "IBAN,Date,Overdraft amount,Has credit card / @A,2026-11-30,500,1", false, false},
		"with repeats":        {list, "Fecha,IBAN,Importe / 2026-11-23,@A,94.50 / 2026-11-24,@A,3.50", true, true},
		"customers":           {list, listTable, false, false},
		"declared customers":  {"accounts: {id: IBAN, files: odd*}\n", tellerTable, false, false},
		"holders that differ": {"accounts: {id: IBAN, business: Name}\n", listTable, true, true},
		"renamed column":      {cash, "Date,IBAN,Sum / 2026-11-23,@A,5", true, true},
		"renamed, with list":  {list + cash, "Date,IBAN,Sum / 2026-11-23,@A,5", true, true},
		"second party":        {cash, "Date,IBAN,Amount,Counterparty / 2026-11-23,@A,5,@B", true, true},
		"domestic number":     {cash, "Date,IBAN,Amount / 2026-11-23,4711,5", false, true},
		"ambiguous":           {cash + cashSource("atm", "Amount", ""), tellerTable, true, true},
		"pattern":             {cash + cashSource("atm", "Amount", ", files: in/ODD*"), tellerTable, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			o, _ := files{"sepa.csv": sepaTable, "odd.csv": c.table}.run(t, "in", sepaMap+c.mapping, "")
			if (o.err != nil) != c.refused || strings.Contains(fmt.Sprint(o.err, o.stderr), "odd.csv") != c.named {
				t.Errorf("%v\n%s", o.err, o.stderr)
			}
		})
	}
}

func TestCashTableRejectedAsCustomerList(t *testing.T) {
	t.Chdir(t.TempDir())
	f := files{"sepa.csv": sepaTable, "teller.csv": tellerTable}
	if o, _ := f.run(t, "in", sepaMap+"accounts: {id: IBAN}\n", ""); o.err == nil {
		t.Errorf("it is not refused: %s", o.stderr)
	}
}

func TestJointAccountFundsCountedOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	f := files{"sepa.csv": sepaTable, "list.csv": "IBAN,Funds / @A,1000 / @A,1000.00"}
	f.run(t, "in", sepaMap+"accounts: {id: IBAN, own_funds: Funds}\n", "")
	wantFile(t, "../in.out/a/accounts.csv", "id,risk_score,own_funds\n"+nlA+",0.500000,1000\n")
}

func TestAlarmsBySource(t *testing.T) {
	t.Chdir(t.TempDir())
	mapping := sepaMap + "sources:\n" + cashSource("atm", "Amount", "") + cashSource("atm", "Sum", "") +
		cashSource("new", "Value", "") + allowRepeats
	export := func(column string, rows int, amount string) files {
		return files{"sepa.csv": sepaTable,
			"atm.csv": "Date,IBAN," + column + strings.Repeat(" / 2026-11-23,@A,-"+amount, rows)}
	}
	_, first := export("Amount", 100, "20").run(t, "first", mapping, "")
	if s := first.Sources["atm"]; s.Files != 1 || s.Rows != 100 || s.Money != "2000.0000" {
		t.Errorf("%+v", first.Sources)
	}
	for name, c := range map[string]struct {
		files
		want string
	}{
		"renamed column": {export("Sum", 105, "20"), ""},
		"renamed source": {export("Value", 105, "20"), ""},
		"other source":   {export("Value", 3, "20"), "source_rows:atm"},
		"missing":        {files{"sepa.csv": sepaTable}, "source_rows:atm"},
		"empty":          {export("Amount", 0, ""), "source_rows:atm"},
		"cut off":        {export("Amount", 30, "20"), "source_rows:atm"},
		"cents":          {export("Sum", 100, "2000"), "source_money:atm"},
	} {
		o, r := c.run(t, name, mapping, "first.out")
		o.wantSuccess(t)
		about := func(a store.Alarm, figure string) bool { return a.Figure == figure }
		if !slices.EqualFunc(r.Alarms, strings.Fields(c.want), about) {
			t.Errorf("%s: %+v", name, r.Alarms)
		}
	}
}

func TestDraftSkipsReversedPayments(t *testing.T) {
	const row = " / 2026-11-04,@A,@B,100,"
	for _, table := range []string{
		"is_reversed" + row + "0" + row + "1",
		"is_reversal,is_reversed,status" + row + "f,f,ok" + row + "f,t,ok" + row + "t,f,ok" + row + "f,f,rejected",
		"Voided,type" + row + "false,transfer" + row + "true,transfer" + row + "false,reversal",
	} {
		t.Chdir(t.TempDir())
		o, r := files{"t.csv": "date,from,to,amount," + table}.run(t, "in", "", "")
		if r.Money["kept"] != "100.0000" {
			t.Errorf("%s: %v, %v", table, r.Money, o.err)
		}
	}
}

func TestInvalidSources(t *testing.T) {
	valid := "version: 1\ntime: {period: month}\nsources:\n" + cashSource("cash", "Amount", "")
	for key, text := range map[string]string{
		"skip":                   valid + "skip: {a: b}",
		"decimal":                valid + `decimal: ","`,
		"sources[1].files":       valid + cashSource("atm", "Sum", `, files: "["`),
		"sources[0].time.layout": strings.Replace(valid, "YYYY-MM-DD", "days", 1),
		"sources[0].cash":        strings.Replace(valid, "IBAN", "IBAN, counterparty: Other", 1),
		"time":                   strings.Replace(valid, "-DD", "-DD, export_zone: UTC", 1),
	} {
		if _, err := config.ParseMap("m", []byte(text)); err == nil || !strings.Contains(err.Error(), " "+key+":") {
			t.Errorf("%s: %v", key, err)
		}
	}
}

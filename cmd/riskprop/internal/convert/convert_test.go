package convert_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert/preset"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

var rewrite = flag.Bool("rewrite", false, "write what the presets come to anew")

// plainMap is the mapping that most tests use.
const plainMap = `version: 1
transactions: {source: from, source_bank: from bank, destination: to, destination_bank: to bank, amount: amount, time: date}
time: {layout: YYYY-MM-DD, period: 7d}
`

// header is the CSV header that matches plainMap.
const header = "from,from bank,to,to bank,amount,date\n"

// allowRepeats is a line of a mapping for tests that fill a table with copies of one row.
const allowRepeats = "dismiss: [identical-rows]\n"

// outcome holds the output and error of a prepare invocation.
type outcome struct {
	stdout, stderr string // printed output, which does not include err
	err            error
}

// said returns the warnings, the problems and the error.
func (o outcome) said() string {
	if o.err == nil {
		return o.stderr
	}
	return o.stderr + o.err.Error()
}

// prepare converts tables using mapping, as bank a, in a new working directory.
func prepare(t *testing.T, mapping string, tables ...string) outcome {
	t.Helper()
	t.Chdir(t.TempDir())
	options := Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3}
	write(t, "map.yaml", mapping)
	for i, text := range tables {
		name := fmt.Sprintf("t%d.csv", i+1)
		write(t, name, text)
		options.Files = append(options.Files, name)
	}
	return runWith(t, options)
}

func runWith(t *testing.T, options Options) outcome {
	t.Helper()
	stdout, stderr := new(bytes.Buffer), new(bytes.Buffer)
	u := ui.New(stdout, stderr, nil)
	if options.JSON {
		u.OnlyJSON()
	}
	err := options.Run(t.Context(), u)
	if _, there := os.Stat(string(options.Out)); err != nil && there == nil {
		t.Error("something was written in spite of an error")
	}
	return outcome{stdout.String(), stderr.String(), err}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// wantFile checks that the named output file contains exactly want.
func wantFile(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(filepath.Join("out", name)); err != nil || string(got) != want {
		t.Errorf("%s is\n%s, %v\nwant\n%s", name, got, err, want)
	}
}

func (o outcome) wantSuccess(t *testing.T) {
	t.Helper()
	if o.err != nil {
		t.Fatalf("%v\n%s", o.err, o.stderr)
	}
}

// wantProblem checks that prepare failed with an error containing want.
func (o outcome) wantProblem(t *testing.T, want string) {
	t.Helper()
	if o.err == nil || !strings.Contains(o.err.Error(), want) {
		t.Errorf("%v\n%s\nwant %s", o.err, o.stderr, want)
	}
}

const transactions = "id_source,bank_source,id_destination,bank_destination,amount,period,kind\n"

// Account ids keep leading zeros, quotes and non-ASCII text. Surrounding spaces are trimmed, and
// formulas are escaped.
func TestIDs(t *testing.T) {
	prepare(t, plainMap, header+
		"007,a,\"x, \"\"y\"\"\",b,1.50,2026-10-01\n"+
		"счёт 1,b, 08 ,a,2,2026-10-01\n"+
		"口座,b,=1+1,a,3,2026-10-01\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+
		"007,a,\"x, \"\"y\"\"\",b,1.5,0,\n"+
		"счёт 1,b,08,a,2,0,\n"+
		"口座,b,'=1+1,a,3,0,\n")
	wantFile(t, "a/accounts.csv", "id,risk_score\n007,0.000000\n08,0.000000\n'=1+1,0.000000\n")
}

// Payer-controlled text is escaped so that spreadsheets do not evaluate it as a formula. Reading
// the ledger restores the original text.
func TestFormulas(t *testing.T) {
	prepare(t, strings.Replace(plainMap, "time: date", "time: date, kind: kind, label: label", 1),
		"from,from bank,to,to bank,amount,date,kind,label\n+31,@b,-7,a,3,2026-10-01,=A1,1\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"'+31,'@b,'-7,a,3,0,'=A1\n")
	wantFile(t, "a/labels.csv", "id,label\n'-7,launderer\n")
	input, err := config.ReadBank("out/a")
	if err != nil {
		t.Fatal(err)
	}
	l, err := input.Read(ledger.Rules{LeaveOut: []string{"=A1"}}, "a", []string{"@b", "a"})
	if err != nil || len(l.Edges) != 1 {
		t.Fatal(l, err)
	}
	if e := l.Edges[0]; e.Source.ID != "+31" || e.Destination.ID != "-7" || !e.LeftOut {
		t.Errorf("read as %+v", e)
	}
}

// On a terminal, prepare shows progress while reading and writing a large file.
func TestProgress(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "map.yaml", plainMap+allowRepeats)
	write(t, "t.csv", header+strings.Repeat("1,a,2,a,5,2026-10-01\n", 1<<15))
	stdout := new(bytes.Buffer)
	u := ui.New(stdout, io.Discard, nil)
	u.SetLive(true)
	err := Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: []string{"t.csv"}}.Run(t.Context(), u)
	if err != nil || !strings.Contains(stdout.String(), "32768 rows  [##############......]") ||
		!strings.Contains(stdout.String(), "writing out  [####################]") {
		t.Errorf("%v\n%q", err, stdout)
	}
}

// By default, periods start at the earliest date, regardless of row order. Payments with the same
// payer and payee are summed per period.
func TestPeriods(t *testing.T) {
	const rows = header +
		"1,a,2,a,10,2026-02-10\n" +
		"1,a,2,a,0.25,2026-01-31\n" +
		"1,a,2,a,0.5,2026-02-06\n" +
		"1,a,2,a,5,2026-02-07\n"
	o := prepare(t, plainMap, rows)
	o.wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,0.75,0,\n1,a,2,a,15,1,\n")
	if !strings.Contains(o.stderr, "period 0 begins on 2026-01-31") {
		t.Errorf("%s", o.stderr)
	}
	prepare(t, strings.Replace(plainMap, "7d", "month", 1), rows).wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,0.25,0,\n1,a,2,a,15.5,1,\n")
	o = prepare(t, strings.Replace(plainMap, "7d", "7d, start: 2026-02-03", 1), rows)
	o.wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,5.5,0,\n1,a,2,a,10,1,\n")
	if !strings.Contains(o.stdout, "Rows skipped: 1 (before the first period).") || o.stderr != "" {
		t.Errorf("%s%s", o.stdout, o.stderr)
	}
}

// With day numbers instead of dates, period boundaries do not depend on a bank's first payment.
func TestNumberedDays(t *testing.T) {
	days := strings.Replace(plainMap, "YYYY-MM-DD", "days", 1)
	for _, first := range []string{"3", "5"} {
		prepare(t, days, header+"1,a,2,a,5,"+first+"\n1,a,9,b,7,10\n").wantSuccess(t)
		wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,5,0,\n1,a,9,b,7,1,\n")
	}
}

// TestMoney covers a custom delimiter, decimal commas and currency conversion, which must give the
// same amount at every bank.
func TestMoney(t *testing.T) {
	const german = `version: 1
delimiter: ;
decimal: ","
transactions: {source: von, destination: an, amount: Betrag, currency: Währung}
rates: {EUR: 1, JPY: 0.0061}
`
	prepare(t, german, "von;an;Betrag;Währung\n1;2;12,50;EUR\n1;3;10000;JPY\n1;4;3;JPY\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,12.5,0,\n1,a,3,a,61,0,\n1,a,4,a,0.0183,0,\n")

	prepare(t, german, "von;an;Betrag;Währung\n1;2;12,50;EUR\n1;3;10000;GBP\n").wantProblem(t,
		`t1.csv:3: column Währung: no rate for this currency (add it under rates), found "GBP"; nothing was written`)
	prepare(t, german, "von;an;Betrag;Währung\n1;2;1.250,00;EUR\n1;3;12.001.250,5;EUR\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,1250,0,\n1,a,3,a,12001250.5,0,\n")
	prepare(t, german, "von;an;Betrag;Währung\n1;2;1\u00a0250,00;EUR\n1;3;12\u202f001\u202f250,5;EUR\n1;4;1'250,00;EUR\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,1250,0,\n1,a,3,a,12001250.5,0,\n1,a,4,a,1250,0,\n")
	for _, unclear := range []string{"1 25,00", "1.250 000,00", "1.25,00", "1250.000,00", ".250,00", "1.250.00,0", "1,250.00", "1..250,00"} {
		prepare(t, german, "von;an;Betrag;Währung\n1;2;"+unclear+";EUR\n").wantProblem(t, "t1.csv:2: column Betrag: ")
	}
	withoutRates, _, _ := strings.Cut(german, "rates")
	prepare(t, withoutRates, "von;an;Betrag;Währung\n1;2;12,50;USD\n1;3;10000;JPY\n").wantProblem(t,
		`t1.csv:3: column Währung: this payment is in "JPY", but the first is in "USD"`)
}

// Cash deposits are treated as own funds and determine the initial score. Withdrawals are skipped.
func TestCash(t *testing.T) {
	const cash = `version: 1
transactions: {source: from, destination: to, amount: amount, kind: kind, label: bad}
cash: {in: [deposit], out: [withdrawal]}
score: {constant: 500}
`
	const rows = "from,to,amount,kind,bad\n,1,1000,deposit,0\n2,1,500,wages,0\n1,3,70,withdrawal,1\n1,1,8,wages,0\n2,1,0,wages,0\n,2,5,other,0\n"
	o := prepare(t, cash, rows)
	o.wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+",,1,a,1000,0,deposit\n2,a,1,a,500,0,wages\n(no payer),(outside),2,a,5,0,other\n")
	wantFile(t, "a/accounts.csv", "id,risk_score\n1,0.500000\n2,0.000000\n3,0.000000\n")
	wantFile(t, "a/labels.csv", "id,label\n1,launderer\n")
	for _, left := range []string{"1 (cash withdrawals)", "1 (from an account to itself)", "1 (with an amount of 0)"} {
		if !strings.Contains(o.stdout, "Rows skipped: "+left+".\n") {
			t.Errorf("%s\nlacks %s", o.stdout, left)
		}
	}
}

// A cash deposit may have a source bank but no payer.
func TestCashWithoutPayer(t *testing.T) {
	const cash = `version: 1
transactions: {source: from, source_bank: bank, destination: to, destination_bank: other, amount: amount, kind: kind}
cash: {in: [deposit]}
`
	const rows = "from,bank,to,other,amount,kind\n,a,1,a,1000,"
	prepare(t, cash, rows+"deposit\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+",,1,a,1000,0,deposit\n")
	prepare(t, cash, rows+"transfer\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"(no payer),(outside),1,a,1000,0,transfer\n")
}

// An account scores 0 unless its cash ratio exceeds the median for its line of business.
func TestScoreRelativeToLineOfBusiness(t *testing.T) {
	const text = `version: 1
transactions: {source: from, destination: to, amount: amount}
accounts: {id: id, own_funds: cash, business: trade}
`
	prepare(t, text, "from,to,amount\n9,8,1\n",
		"id,trade,cash\n1,kiosk,1000\n2,kiosk,1000\n3,kiosk,4000\n4,office,1000\n5,office,0\n6,office,\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score,own_funds\n9,0.000000,\n8,0.000000,\n"+
		"1,0.000000,1000\n2,0.000000,1000\n3,0.600000,4000\n4,0.500000,1000\n5,0.000000,0\n6,0.000000,\n")
}

// An account missing from the accounts table must not default to the first line of business.
func TestBusinessUnknown(t *testing.T) {
	const text = `version: 1
transactions: {source: from, destination: to, amount: amount}
accounts: {id: id, own_funds: cash, business: trade}
`
	prepare(t, text, "from,to,amount\n,9,1000\n", "id,trade,cash\n1,kiosk,1000\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score,own_funds\n9,0.500000,\n1,0.000000,1000\n")
}

// Scores can be read from the accounts table, which must then list each of the bank's accounts that
// receives money.
func TestScores(t *testing.T) {
	const text = `version: 1
decimal: ","
transactions: {source: from, destination: to, amount: amount}
accounts: {id: id, score: score}
`
	prepare(t, text, "id;score\n1;0,25\n", "from;to;amount\n2;1;1\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score\n1,0.25\n2,0\n")
	prepare(t, text, "id;score\n1;0,25\n", "from;to;amount\n1;2;1\n").wantProblem(t,
		`account "2" of bank "a" receives money on line 2 but is not in any accounts table`)
	prepare(t, text, "id;score\n1;1\n", "from;to;amount\n1;2;1\n").wantProblem(t, "--scores")
	prepare(t, text, "id;score\n1;25\n", "from;to;amount\n1;1;1\n").wantProblem(t,
		`t1.csv:2: column score: the score must be between 0 and 1 (rescale the column, or `+
			`remove accounts.score from the mapping to score by cash), found "25"`)
	prepare(t, text, "id;score\n1;1\n1;0\n", "from;to;amount\n1;1;1\n").
		wantProblem(t, `t1.csv:3: column id: duplicate account with different values`)
}

// TestInvalidTableErrors checks the error message, including any location and remedy, for tables
// with a single problem.
func TestInvalidTableErrors(t *testing.T) {
	const row = "1,a,2,b,3,2026-10-01\n"
	for table, want := range map[string]string{
		"":                                      "t1.csv: the file is empty: expected a header line",
		header:                                  "no payments were found",
		strings.ReplaceAll(header, ",", ":"):    `t1.csv:1: these columns are missing: "from", "from bank", "to", "to bank", "amount", "date"; the header has "from:from bank:to:to bank:amount:date"`,
		"\ufeff" + header + row[1:]:             `t1.csv:2: column from: an account id is missing, found ""`,
		"from,to\n1,2\n":                        `t1.csv:1: these columns are missing: "from bank", "to bank", "amount", "date"; the header has "from", "to"`,
		"\n\nfrom\n1\n":                         `t1.csv:3: these columns are missing: "from bank", "to", "to bank"`,
		"from," + header + row:                  "t1.csv:1: duplicate column from: map it by position, such as column 1 for the first one",
		header + row + "1,a,2,b,3\n":            "t1.csv:3: the line has 5 fields, the header has 6",
		header + row + "1,a,2,b,3,1.10.2026\n":  `t1.csv:3: column date: expected a date like 2026-12-31 (see time.layout), found "1.10.2026"`,
		header + row + "1,a,2,b,3,2026-02-30\n": `t1.csv:3: column date: expected a date like 2026-12-31 (see time.layout), found "2026-02-30"`,
		header + row + "1,a,2,b,3,1026-10-01\n": "the payments span 52178 periods, from 1026-10-01 to 2026-10-01, but the limit is 10000: check the dates",
		header + row + "1,a,2,b,,2026-10-01\n":  `t1.csv:3: column amount: a number is missing`,
		header + row + "1,a,2,b,99999999999999999999,2026-10-01\n":                  `t1.csv:3: column amount: the amount must be at most 900 trillion`,
		header + row + "1,a,\xf1\xf7\xb8\xf2,b,3,2026-10-01\n":                      `t1.csv:3: not valid`,
		header + row + "1,a,2\a,b,3,2026-10-01\n":                                   "t1.csv:3: column to: the value must not contain control characters",
		header + row + strings.Repeat("1", 101) + ",a,2,b,3,2026-10-01\n":           "t1.csv:3: column from: the value must have at most 100 characters",
		header + row + "1,a,x\"y,b,3,2026-10-01\n":                                  "t1.csv:3: a quote within a field",
		header + row + "1,a,\"x\"y,b,3,2026-10-01\n":                                "t1.csv:3: unterminated quoted field",
		header + row + "1,a,\"x,b,3,2026-10-01\n" + row:                             "t1.csv:3: unterminated quoted field",
		header + row + "1,a,\"" + strings.Repeat(row, 100_000):                      "t1.csv:3: unterminated quoted field",
		header + row + strings.Repeat("1", 2<<20):                                   "t1.csv:3: the row has more than 1048576 bytes",
		strings.Repeat("from,", 1<<20):                                              "t1.csv:1: the row has more than 1048576 bytes",
		"PAR1\x15\x04":                                                              "Parquet",
		"PK\x03\x04\x14":                                                            "ZIP",
		"\x1f\x8b":                                                                  "t1.csv: ",
		"\x28\xb5\x2f\xfd\xff\xff\xff":                                              "t1.csv: ",
		"step,type,amount,nameOrig,oldbalanceOrg,newbalanceOrig,nameDest,isFraud\n": "which fits --from paysim",
	} {
		t.Run("", func(t *testing.T) { prepare(t, plainMap+allowRepeats, table).wantProblem(t, want) })
	}
}

// Dates may omit leading zeros, as in spreadsheets, or have fractional seconds and time zones, as
// in databases.
func TestDates(t *testing.T) {
	american := strings.Replace(plainMap, "YYYY-MM-DD", "MM/DD/YYYY", 1)
	prepare(t, american, header+"1,a,2,b,3,10/2/2026\n1,a,2,b,4,10/12/2026\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,b,3,0,\n1,a,2,b,4,1,\n")
	prepare(t, plainMap, header+"1,a,2,b,3,2026-10-01 23:30:00.125-05\n1,a,2,b,4,2026-10-01T23:30:00Z\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,b,7,0,\n")
}

// Spreadsheets round long account numbers and strip leading zeros, so that ids no longer match
// across tables. prepare must report this damage.
func TestSpreadsheetIDs(t *testing.T) {
	const text = `version: 1
transactions: {source: from, destination: to, amount: amount}
accounts: {id: id}
`
	tables := []string{"from,to,amount\n0012,0034,5\n0034,56,5\n", "id\n12\n34\n56\n"}
	prepare(t, text, tables...).wantDoubts(t, "split-ids", `"0012" and "12"`)
	o := prepare(t, text+dismiss("split-ids"), tables...)
	o.wantSuccess(t)
	if want := `accounts with payments that are not in any accounts table: 2, the first "0012" at a; ` +
		"check that both tables use the same id format (spreadsheets remove leading zeros)"; !strings.Contains(o.stderr, want) {
		t.Errorf("%s, want %s", o.stderr, want)
	}
	prepare(t, plainMap, header+"1.23457E+15,a,2,b,3,2026-10-01\n").wantProblem(t,
		`t1.csv:2: column from: a spreadsheet or data frame has rounded this account number (export the ids again as text), found "1.23457E+15"`)
	prepare(t, plainMap, header+"#N/A,a,2,b,3,2026-10-01\n").wantProblem(t,
		`t1.csv:2: column from: the account id is a failed spreadsheet lookup (correct it in the spreadsheet), found "#N/A"`)
}

// The database null markers \N and NULL are read as empty values.
func TestNull(t *testing.T) {
	prepare(t, plainMap, header+`\N,\N,1,a,3,2026-10-01`+"\n1,NULL,2,b,3,2026-10-01\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+",,1,a,3,0,\n1,a,2,b,3,0,\n")
}

// Problems are counted across all files, but only the first 20 are printed.
func TestManyProblems(t *testing.T) {
	bad := header + strings.Repeat("1,a,2,b,x,yesterday\n", 15)
	o := prepare(t, plainMap, bad, bad, "from\n")
	if o.err == nil || o.err.Error() != "found 61 problems (the first 20 are shown above); nothing was written" {
		t.Errorf("%v", o.err)
	}
	if strings.Count(o.stderr, "\n") != 21 || strings.Count(o.stderr, "--suggest") != 1 ||
		!strings.Contains(o.stderr, "riskprop: t1.csv:2: column date: expected a date like") {
		t.Errorf("%s", o.stderr)
	}
}

// A few duplicate rows cause a warning but are still included in the sums.
func TestDuplicateRowsAreKept(t *testing.T) {
	const row = "1,a,2,b,3,2026-10-01\n"
	o := prepare(t, plainMap, header+row+row+row+"1,a,2,b,10,2026-10-01\n1,a,2,b,20,2026-10-01\n")
	o.wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,b,39,0,\n")
	if !strings.Contains(o.stdout, "as an earlier one: 2, the first in t1.csv:3.") {
		t.Errorf("%s", o.stdout)
	}
}

// Compression is detected from a file's content, not its name.
func TestCompressedInput(t *testing.T) {
	const text = "\ufeff" + header + "1,a,2,b,3,2026-10-01\r\n"
	var zipped, fast bytes.Buffer
	z := gzip.NewWriter(&zipped)
	s, err := zstd.NewWriter(&fast)
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range []interface {
		Write([]byte) (int, error)
		Close() error
	}{z, s} {
		if _, err := w.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
	for _, table := range []string{text, zipped.String(), fast.String()} {
		prepare(t, plainMap, table).wantSuccess(t)
		wantFile(t, "a/transactions.csv", transactions+"1,a,2,b,3,0,\n")
	}
	prepare(t, plainMap, zipped.String()[:zipped.Len()-9]).wantProblem(t, "unexpected EOF")
}

// The mapping translates bank codes in the input to the consortium's bank names.
func TestBankNames(t *testing.T) {
	prepare(t, plainMap+"banks: {RABONL2U: a, INGBNL2A: b}\n", header+"1,RABONL2U,2,INGBNL2A,3,2026-10-01\n3,,2,OTHER 1,3,2026-10-01\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,b,3,0,\n3,a,2,OTHER 1,3,0,\n")

	// A head office's BIC matches with or without the XXX suffix.
	prepare(t, plainMap+"banks: {RABONL2U: a, INGBNL2AXXX: b}\n", header+"1,RABONL2UXXX,2,INGBNL2A,3,2026-10-01\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,b,3,0,\n")

	prepare(t, plainMap, header+"1,A,2,INGBNL2A,3,2026-10-01\n").wantProblem(t,
		`no account belongs to bank a: the tables name the banks "A", "INGBNL2A"; map its code to its name under banks`)

	// The unmapped name "Z" does not match bank a, but an empty bank column does.
	const others = header + "1,Z,2,INGBNL2A,3,2026-10-01\n"
	o := prepare(t, plainMap, others+"1,Z,2,,3,2026-10-01\n")
	o.wantSuccess(t)
	if !strings.Contains(o.stdout, "Rows skipped: 1 (between other banks).") ||
		!strings.Contains(o.stderr,
			`payments between other banks: if one of the names "Z", "INGBNL2A" means a, map it under banks`) {
		t.Errorf("%s%s", o.stdout, o.stderr)
	}
	// Rows that add up to one payment are counted separately. A row skipped for another reason is
	// not included.
	o = prepare(t, plainMap, others+"1,Z,2,INGBNL2A,4,2026-10-01\n1,Z,2,,3,2026-10-01\n2,,2,,3,2026-10-01\n")
	if !strings.Contains(o.stdout, "Rows skipped: 2 (between other banks).") {
		t.Errorf("%s%s", o.stdout, o.stderr)
	}
	prepare(t, plainMap+"accounts: {id: id}\n", others, "id\n1\n").wantProblem(t,
		`no payment involves bank a: the tables name the banks "Z", "INGBNL2A"; map its code to its name under banks`)

	write(t, "t2.csv", header+"1,Bank 1,2,b,3,2026-10-01\n")
	options := Options{Map: "map.yaml", Out: "new", Banks: 3, Files: []string{"t2.csv"}}
	runWith(t, options).wantProblem(t, `may hold only letters, digits, - and _; map the bank to another name under banks`)
}

// An accounts table without a bank column requires --bank.
func TestAccountsTableRequiresBank(t *testing.T) {
	options := Options{From: "reference", Out: "out", Banks: 3, Files: []string{"testdata/nodes_local0.csv", "testdata/transactions_local0_period0.csv"}}
	runWith(t, options).wantProblem(t, "testdata/nodes_local0.csv: cannot tell which bank these accounts belong to: "+
		"run prepare separately for each bank, with --bank; nothing was written")
}

// prepare refuses to overwrite a bank's existing output folder.
func TestNothingOverwritten(t *testing.T) {
	const row = "1,a,2,b,3,2026-10-01\n"
	prepare(t, plainMap, header+row).wantSuccess(t)
	u := ui.New(io.Discard, io.Discard, nil)
	err := (Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: []string{"t1.csv"}}).Run(t.Context(), u)
	if err == nil || !strings.HasPrefix(err.Error(), "out/a already exists: move it away") {
		t.Errorf("%v", err)
	}
	if err := (Options{Map: "map.yaml", Out: "out", Bank: "b", Banks: 3, Files: []string{"t1.csv"}}).Run(t.Context(), u); err != nil {
		t.Errorf("another bank: %v", err)
	}
}

// Each preset must read a sample of its public data set in the published format.
func TestPresets(t *testing.T) {
	samples := map[string][]string{
		"amlworld": {"HI-Small_Trans.csv", "HI-Small_accounts.csv"}, "saml-d": {"SAML-D.csv"}, "paysim": {"paysim.csv"},
		"amlsim": {"amlsim.csv"}, "amlsim-sample": {"amlsim-sample.csv"}, "amlsim-20k": {"amlsim-20k.csv", "amlsim-20k-nodes.csv"},
		"reference": {"nodes_local0.csv", "transactions_local0_period0.csv", "transactions_local0_period1.csv"},
	}
	for _, name := range preset.Names() {
		t.Run(name, func(t *testing.T) {
			options := Options{From: name, Out: flags.Folder(t.TempDir() + "/out"), Banks: 2}
			if name == "reference" {
				options.Bank = "local0"
			}
			for _, file := range samples[name] {
				options.Files = append(options.Files, filepath.Join("testdata", file))
			}
			o := runWith(t, options)
			o.wantSuccess(t)
			got := o.stdout[:strings.LastIndex(o.stdout, "Wrote ")]
			written, err := filepath.Glob(string(options.Out) + "/*/*")
			if err != nil {
				t.Fatal(err)
			}
			for _, path := range written {
				if filepath.Base(path) == store.TotalsFile {
					checkTotals(t, filepath.Dir(path))
					continue
				}
				text, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				got += "== " + strings.TrimPrefix(path, string(options.Out)+"/") + "\n" + string(text)
			}
			want, err := os.ReadFile("testdata/" + name + ".txt")
			if *rewrite {
				write(t, "testdata/"+name+".txt", got)
			} else if err != nil || got != string(want) {
				t.Errorf("%v, got\n%s", err, got)
			}
		})
	}
}

// The example in docs/data.md must work, and docs/mapping.md must list every preset.
func TestDataDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/data.md")
	if err != nil {
		t.Fatal(err)
	}
	reference, err := os.ReadFile("../../../../docs/mapping.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range preset.Names() {
		if !strings.Contains(string(reference), "\n| `"+name+"` |") {
			t.Errorf("docs/mapping.md does not list %s", name)
		}
	}
	_, example, _ := strings.Cut(string(page), "\n### Example\n")
	example, _, _ = strings.Cut(example, "\n## ")
	blocks := strings.Split(example, "```")
	if len(blocks) != 7 {
		t.Fatalf("%d blocks", len(blocks)/2)
	}
	payments, customers, description := blocks[1], blocks[3], blocks[5]
	t.Chdir(t.TempDir())
	write(t, "payments.csv", strings.TrimPrefix(payments, "csv\n"))
	write(t, "customers.csv", strings.TrimPrefix(customers, "csv\n"))
	write(t, "export.yaml", strings.TrimPrefix(description, "yaml\n"))
	runWith(t, Options{Map: "export.yaml", Bank: "alice", Banks: 3, Out: "out", Files: []string{"payments.csv", "customers.csv"}}).wantSuccess(t)
	wantFile(t, "alice/transactions.csv", transactions+
		",,NL01,alice,2500,0,cash\nNL01,alice,NL77,bob,2400,0,transfer\nNL78,bob,NL02,alice,920,0,wages\n")
	wantFile(t, "alice/accounts.csv", "id,risk_score\nNL01,0.555556\nNL02,0.000000\nNL03,0.000000\n")
}

func TestInterruptWritesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	u := ui.New(io.Discard, io.Discard, nil)
	out := t.TempDir() + "/out"
	err := (Options{From: "paysim", Out: flags.Folder(out), Banks: 3, Files: []string{"testdata/paysim.csv"}}).Run(ctx, u)
	if _, there := os.Stat(out); !errors.Is(err, context.Canceled) || there == nil {
		t.Errorf("%v, %v", err, there)
	}
}

// A tiny score constant can make the median cash ratio 1, which must not cause a division by zero.
func TestSmallConstant(t *testing.T) {
	const text = `version: 1
transactions: {source: from, destination: to, amount: amount}
accounts: {id: id, own_funds: cash, business: trade}
score: {constant: 0.0000000000001}
`
	prepare(t, text, "from,to,amount\n1,3,5\n", "id,trade,cash\n1,kiosk,9000\n2,kiosk,9000\n3,kiosk,0\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score,own_funds\n1,0.000000,9000\n3,0.000000,0\n2,0.000000,9000\n")
}

// Output files and folders are accessible only to their owner.
func TestOutputPermissions(t *testing.T) {
	prepare(t, plainMap, header+"1,a,2,b,3,2026-10-01\n").wantSuccess(t)
	for _, name := range []string{"out", "out/a", "out/a/accounts.csv", "out/a/transactions.csv"} {
		if info, err := os.Stat(name); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s: %v %v", name, info.Mode(), err)
		}
	}
}

// A transactions table with a missing column must not be mistaken for an accounts table just
// because it has the account id column.
func TestPaymentsAreNotMistakenForAccounts(t *testing.T) {
	const text = `version: 1
transactions: {source: account, destination: to, amount: amount}
accounts: {id: account}
`
	const october = "account,to,amount\n1,2,5\n"
	prepare(t, text, october, "account,to,sum\n1,2,5\n2,1,7\n").wantProblem(t, `t2.csv:1: these columns are missing: "amount"`)
	prepare(t, text, october, "account,amount\n1,0\n2,0\n").wantSuccess(t)
}

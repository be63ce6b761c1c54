package convert_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

// everyDay returns the rows of days from to last of October, with perDay payments of 10 each.
func everyDay(from, last, perDay int) (rows string) {
	for day := from; day <= last; day++ {
		rows += numbered(fmt.Sprintf(" / A%%d,a,B%d-%%[1]d,b,10,%[1]d/10/2026,sct", day), perDay)
	}
	return rows
}

const (
	fullHeader = "f,fb,t,tb,x,day,k"
	fullMap    = "version: 1 / time: {layout: DD/MM/YYYY, period: month, start: 2026-10-01, end: 2026-10-31} / " +
		"banks: {a: a, b: b} / " +
		"transactions: {source: f, source_bank: fb, destination: t, destination_bank: tb, amount: x, time: day, kind: k"
)

// Each wrong export is refused with one finding, and converted correctly once its advice is
// followed. The exports that resemble it pass.
func TestWrongSumsAndTheirLookalikes(t *testing.T) {
	month := fullHeader + everyDay(1, 31, 20) // 6200 in all
	const listed = " / cash: {in: [cash]}"
	rows := func(format string, n int) string { return month + numbered(format, n) }
	swapped := regexp.MustCompile(`,(\d|1[0-2])/10/2026`).ReplaceAllStringFunc(month, func(date string) string {
		day, _, _ := strings.Cut(date[1:], "/")
		return fmt.Sprintf(",2026-%02s-10", day)
	})
	for _, c := range []struct {
		name, mapping, table string
		doubts               string // empty if the export is right
		settled              string // the mapping that follows the advice, if the export can stay
		sum                  float64
		score                string // of A1, if it matters
	}{
		{name: "wages as cash", table: month + " / ,,A1,a,1000,9/10/2026,wages",
			doubts: "cash-kinds", settled: listed, sum: 7200, score: "0.000000"},
		{name: "withdrawal as cash", table: month + " / ,,A1,a,1000,9/10/2026,ATM withdrawal",
			doubts: "cash-kinds", settled: " / cash: {out: [ATM withdrawal]}", sum: 6200, score: "0.000000"},
		{name: "only cash has no payer", table: month + " / ,,A1,a,1000,9/10/2026,Deposit",
			sum: 7200, score: "0.500000"},
		{name: "wages in the margin", table: month + " / ,,A1,a,1000,1/11/2026,wages", sum: 6200},
		{name: "unlisted deposit", mapping: listed, table: month + " / ,,A1,a,1000,9/10/2026,Bareinzahlung",
			doubts: "cash-kinds", settled: " / cash: {in: [cash, Bareinzahlung]}", sum: 7200, score: "0.500000"},
		{name: "unlisted, but no cash", mapping: listed, sum: 6215, score: "0.000000",
			table: month + " / ,,A1,a,7,9/10/2026,cashback / ,,A1,a,8,9/10/2026,cheque deposit"},
		{name: "a dividend", mapping: listed, table: month + " / ,,A1,a,7,9/10/2026,Cash dividend", sum: 6207},
		{name: "deposits on the payer's side", mapping: listed, table: month + " / A1,a,,,1000,9/10/2026,cash",
			doubts: "cash-kinds", settled: " / cash: {in: [cash], account: source}", sum: 7200, score: "0.500000"},
		{name: "withdrawals under cash.in", mapping: listed, table: month + " / A1,a,,,1000,9/10/2026,cash",
			doubts: "cash-kinds", settled: " / cash: {in: [cash], out: [cash]}", sum: 6200, score: "0.000000"},
		{name: "cash on both sides", mapping: listed, sum: 7200, score: "0.500000",
			table: month + " / A1,a,,,50,9/10/2026,cash / ,,A1,a,1000,9/10/2026,cash"},

		{name: "ends on the 15th", table: fullHeader + everyDay(1, 15, 20), doubts: "missing-days"},
		{name: "begins on the 8th", table: fullHeader + everyDay(8, 31, 20), doubts: "missing-days"},
		{name: "lacks a week", table: fullHeader + everyDay(1, 9, 20) + everyDay(17, 31, 20), doubts: "missing-days"},
		{name: "six holidays", table: fullHeader + everyDay(1, 25, 20), sum: 5000},
		{name: "sparse", table: fullHeader + everyDay(2, 4, 3) + everyDay(19, 20, 4) + everyDay(30, 30, 5), sum: 220},

		{name: "zeros", table: month + " / 0000000000,a,A1,a,5,9/10/2026,sct",
			doubts: "placeholder-ids", settled: " / missing: [0000000000]", sum: 6205},
		{name: "word", table: month + " / WITHHELD,a,A1,a,5,9/10/2026,sct",
			doubts: "placeholder-ids", settled: " / missing: [WITHHELD]", sum: 6205},
		{name: "a word at another member", table: month + " / TREASURY,b,A1,a,5,9/10/2026,sct", sum: 6205},
		{name: "nines at a member", table: month + " / A1,a,9999-9999,b,5,9/10/2026,sct",
			doubts: "placeholder-ids", settled: " / missing: [9999-9999]", sum: 6200},
		{name: "zeros at an outside bank", table: month + " / 0000000000,z,A1,a,5,9/10/2026,sct", sum: 6205},
		{name: "numbered from 0", table: month + " / 0,a,1,a,5,9/10/2026,sct / 999999,a,999998,a,5,9/10/2026,sct",
			sum: 6210},
		{name: "pseudonyms", table: month + " / deadbeef,a,fa7e0bad,a,5,9/10/2026,sct", sum: 6205},
		{name: "a till", mapping: listed, table: month + " / TILL,a,A1,a,5,9/10/2026,cash", sum: 6205},
		{name: "names", sum: 10,
			table: fullHeader + " / alice,a,bob,b,5,9/10/2026,sct / shop1,a,bob,b,5,9/10/2026,sct"},

		{name: "a day twice", table: month + everyDay(15, 15, 20), doubts: "identical-rows"},
		{name: "a day five times", table: month + strings.Repeat(everyDay(15, 15, 20), 4), doubts: "identical-rows"},
		{name: "half a day twice", table: month + everyDay(15, 15, 10), doubts: "identical-rows"},
		{name: "a small day twice", table: fullHeader + everyDay(1, 31, 5) + everyDay(9, 9, 5),
			doubts: "identical-rows"},
		{name: "a quiet Sunday", table: fullHeader + everyDay(1, 30, 20) + strings.Repeat(everyDay(31, 31, 2), 2),
			sum: 6040},
		{name: "equal deposits", mapping: listed, table: month + strings.Repeat(" / ,,A1,a,900,9/10/2026,cash", 11),
			sum: 16100},
		{name: "three smurfs", mapping: listed, sum: 6200 + 33*900,
			table: month + strings.Repeat(numbered(" / ,,A%d,a,900,9/10/2026,cash", 3), 11)},
		{name: "daily standing orders", table: rows(" / A1,a,A2,a,10,%d/10/2026,sct", 31), sum: 6510},

		{name: "second code", table: month + " / C1,a2,B1,b,5,9/10/2026,sct", doubts: "own-codes"},
		{name: "between two other members", table: month + " / B2,b,B1,b,5,9/10/2026,sct", sum: 6200},
		{name: "an outside payer", table: month + " / C1,a2,A1,a,5,9/10/2026,sct", sum: 6205},

		{name: "leading zeros", table: month + " / 004100123,a,4100123,a,5,9/10/2026,sct", doubts: "split-ids"},
		{name: "case and zeros", table: month + " / 0Sav-1,b,A1,a,5,9/10/2026,sct / A1,a,SAV-1,b,5,9/10/2026,sct",
			doubts: "split-ids"},
		{name: "zeros without a bank", table: month + " / 004100123,a,4100123,unknown,5,9/10/2026,sct",
			doubts: "split-ids"},
		{name: "zeros at two banks", table: month + " / 004100123,a,4100123,b,5,9/10/2026,sct", sum: 6205},
		{name: "zeros at an outside bank", sum: 6210,
			table: month + " / 041,z,A1,a,5,9/10/2026,sct / 41,z,A1,a,5,9/10/2026,sct"},

		{name: "swapped dates", table: swapped, doubts: "swapped-dates, missing-days"},
		{name: "two systems' dates", table: rows(" / A1,a,A2,a,10,2026-10-%02d,sct", 31), sum: 6510},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := prepare(t, lines(fullMap+"}"+c.mapping), lines(c.table))
			if c.doubts != "" {
				o.wantDoubts(t, c.doubts, "")
				if got := caveatsDespiteDoubts(t); got != c.doubts {
					t.Errorf("monthly has the caveats %s, want %s", got, c.doubts)
				}
				prepare(t, lines(fullMap+"}"+c.mapping)+o.waysOut(), lines(c.table)).wantSuccess(t)
				if c.settled == "" {
					return
				}
				o = prepare(t, lines(fullMap+"}"+c.settled), lines(c.table))
			}
			o.wantSum(t, c.sum)
			accounts, err := os.ReadFile("out/a/accounts.csv")
			if err != nil || (c.score != "" && !strings.Contains(string(accounts), "\nA1,"+c.score+"\n")) {
				t.Errorf("A1 does not score %s: %v\n%.60s", c.score, err, accounts)
			}
		})
	}
}

func TestExportWithFreshIDs(t *testing.T) {
	withIDs := func(prefix, rows string) string {
		list := strings.Split(rows, " / ")[1:]
		for i := range list {
			list[i] += fmt.Sprintf(",%s%d", prefix, i+1)
		}
		return lines(fullHeader + ",id / " + strings.Join(list, " / "))
	}
	mapping, month := lines(fullMap+", id: id}"), everyDay(1, 31, 4)
	prepare(t, mapping, withIDs("T", month), withIDs("U", month)).wantDoubts(t, "identical-rows", "t2.csv:2")
	prepare(t, mapping, withIDs("T", month), withIDs("T", month)).wantSum(t, 1240)
	// Without dates, these may be the standing orders of two months.
	undated := "version: 1\ntransactions: {source: f, destination: t, amount: x, id: id}\n"
	prepare(t, undated, withIDs("T", month), withIDs("U", month)).wantSum(t, 2480)
}

func TestCashKindThatOnlyLeavesAStatement(t *testing.T) {
	const mapping = "version: 1\ntransactions: {account: a, counterparty: b, amount: x, kind: k}\n"
	table := "a,b,x,k / A1,B1,50,sct" + numbered(" / A%d,,-900,ATM", 10)
	prepare(t, mapping+"cash: {in: [ATM]}", lines(table)).wantDoubts(t, "cash-kinds", "cash.out")
	prepare(t, mapping+"cash: {in: [ATM], out: [ATM]}", lines(table)).wantSum(t, 50)
	prepare(t, mapping+"cash: {in: [ATM]}", lines(table+" / A2,,7,ATM")).wantSum(t, 57)
}

func TestListedIDsAreReal(t *testing.T) {
	mapping := bareMap + "accounts: {id: id}\n"
	prepare(t, mapping, lines("id / 041 / 41 / 000000"), lines("f,t,x / 041,41,5 / 000000,41,2")).wantSum(t, 7)
}

func TestUnlistedPayerStartsAtZero(t *testing.T) {
	mapping := lines(octoberMap + "} / accounts: {id: id, score: score}")
	prepare(t, mapping, "id,score\nA2,0.1\n", lines(octoberHeader+" / A9,A2,9000,5.10.26 / A8,A2,5,1.11.26")).
		wantSuccess(t)
	// A8 has no payment in the period. Without its row, a month of release 0.10.0 can be repaired.
	wantFile(t, "a/accounts.csv", "id,risk_score\nA2,0.1\nA9,0\n")
}

func TestSecondSheet(t *testing.T) {
	header, first := []any{"f", "t", "x", "note"}, []any{"A1", "A2", 5, "rent"}
	for _, c := range []struct {
		sheet, mapping string
		rows           [][]any
		continues      bool
	}{
		{"More", "", [][]any{{"A3", "A4", 7, "fee"}}, true},
		{"More", "sheet: Sheet1", [][]any{{nil, "A4", 7, "cash"}}, true},
		{"Sheet1 (2)", "sheet: Sheet1", [][]any{header, {"A3", "A4", 7}}, true},
		{"Sheet2", "sheet: Sheet1", [][]any{header, {"A3", "A4", 7}}, true},
		{"Sheet1 continued", "sheet: Sheet1", [][]any{header, {"A3", "A4", 7}}, true},
		{"Last month", "sheet: Sheet1", [][]any{header, {"A3", "A4", 7}}, false},
		{"Legend", "", [][]any{{"Column", "Meaning", "Example", "Note"}, {"f", "the payer", "A1", "text"}}, false},
		{"Codes", "", [][]any{{101, "transfer", "SEPA", "in euros"}, {102, "cash", "counter", "any"}}, false},
		{"Totals", "", [][]any{{"Rows", 1}, {"Sum", 5}}, false},
	} {
		book := excelize.NewFile()
		_, err := book.NewSheet(c.sheet)
		err = errors.Join(err, book.SetSheetRow("Sheet1", "A1", &header), book.SetSheetRow("Sheet1", "A2", &first))
		for i, row := range c.rows {
			err = errors.Join(err, book.SetSheetRow(c.sheet, fmt.Sprint("A", i+1), &row))
		}
		file, writeErr := book.WriteToBuffer()
		if err := errors.Join(err, writeErr); err != nil {
			t.Fatal(err)
		}
		mapping := bareMap + lines(c.mapping)
		o := prepare(t, mapping, file.String())
		if c.continues {
			o.wantDoubts(t, "unread-sheets", c.sheet)
			o = prepare(t, mapping+o.waysOut(), file.String())
		}
		o.wantSum(t, 5)
	}
}

var guess = regexp.MustCompile(`FILL IN \w+ +# UNSURE: perhaps (column \d).*`)

// acceptGuesses replaces each placeholder for a column in draft with the column that it suggests.
func acceptGuesses(draft string) string { return guess.ReplaceAllString(draft, "$1") }

func TestDraftDoesNotRunOnAGuess(t *testing.T) {
	const rows = " / 2026-11-21,A1,B1,10.50,7010.25 / 2026-11-22,A2,B2,-3.50,7020.75"
	const ibans = " / 2026-11-21," + nlA + "," + nlB + ",10.50 / 2026-11-22," + nlOther + "," + nlA + ",3.50"
	dated := func(dates ...string) string {
		return "payer,payee,amount,date / A1,B1,5," + strings.Join(dates, " / A2,B2,6,")
	}
	open := regexp.MustCompile(`(\w+): FILL IN`)
	for table, want := range map[string]string{
		"date,account_1,account_2,amount,balance" + strings.ReplaceAll(rows, ",-", ","): "source destination",
		"date,account_1,account_2,amount,balance" + rows:                                "account counterparty",
		"date,account,counterparty,amount,balance" + rows:                               "",
		"date,x,y,amount" + ibans:                                                       "source destination",
		"date,payer,y,amount" + ibans:                                                   "",
		"date,payer,payee,Kwota" + ibans:                                                "",
		"date,payer,payee,Kwota,Stan" + rows:                                            "amount",
		dated("11/03/2026", "11/04/2026"):                                               "layout",
		dated("03/11/2026"):                                                             "layout",
		dated("03/11/2026", "13/11/2026"):                                               "",
		dated("03.11.2026", "04.11.2026"):                                               "",
		dated("03/11/26", "25/11/26"):                                                   "",
	} {
		draft := suggestFor(t, lines(table)).stdout
		var keys []string
		for _, match := range open.FindAllStringSubmatch(draft, -1) {
			keys = append(keys, match[1])
		}
		if got := strings.Join(keys, " "); got != want {
			t.Errorf("%s: left open %q, want %q:\n%s", table, got, want, draft)
		}
		if o := prepare(t, draft, lines(table)); want != "" && o.err == nil {
			t.Errorf("%s: the draft runs", table)
		}
	}
}

func TestDraftListsWithdrawalsAsSuch(t *testing.T) {
	const statement = "account,counterparty,amount,type / 1,2,5,wire / "
	for _, c := range [][2]string{
		{statement + "1,,-9,ATM / 1,,-8,ATM", "{out: [ATM]}"},
		{statement + "1,,-9,ATM / 1,,8,ATM", "{in: [ATM]}"},
		{statement + "1,,-9,ATM / 1,,8,Cash", "{in: [Cash], out: [ATM]}"},
		{"account,counterparty,amount,type,dc / 1,2,5,wire,C / 1,,9,ATM,D", "{out: [ATM]}"},
		{"account,counterparty,debit,credit,type / 1,2,,5,wire / 1,,9,0.00,Cash", "{out: [Cash]}"},
		{"account,amount,type / 1,5,wire / 1,-9,ATM", "{out: [ATM]}"},
		{"account,amount,type / 1,5,Cash deposit / 1,9,ATM WDL / 2,9,ATM WDL / 1,8,Cash advance",
			"{in: [Cash deposit], out: [ATM WDL, Cash advance]}"},
		{"account,amount,type / 1,5,Cash deposit / 1,9,ATM", "{in: [Cash deposit]}"},
		{"payer,payee,amount,type / 1,2,5,wire / 1,,9,CASH DEP / 1,,9,CASH WDL", "{in: [CASH DEP], out: [CASH WDL]}"},
		{"payer,payee,amount,type / 1,2,5,wire / 1,,9,Cash / ,1,9,ATM", "{in: [ATM], out: [Cash]}"},
		{"payer,payee,amount,type / 1,2,5,wire / 1,,9,ATM", "{out: [ATM]}"},
	} {
		table, want := c[0], c[1]
		if draft := suggestFor(t, lines(table)).stdout; !strings.Contains(draft, "\ncash: "+want) {
			t.Errorf("%s: want cash: %s in\n%s", table, want, draft)
		}
	}
}

func TestHintAboutCentsChangesOneSource(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "transfers.csv", lines("date,payer,payee,amount,currency"+numbered(" / 2026-11-20,A%d,B1,500,EUR", 12)))
	write(t, "cash.csv", lines("date,account,amount,currency / 2026-11-21,A1,7.50,EUR"))
	tables := []string{"cash.csv", "transfers.csv"}
	draft := runWith(t, Options{Suggest: true, Bank: "a", Files: tables}).stdout
	before, source, _ := strings.Cut(draft, "- name: transfers")
	if !strings.Contains(source, "currency: XXX") {
		t.Fatal(draft)
	}
	source = "\n    currency: XXX" + strings.Replace(source, "      currency: currency\n", "", 1)
	write(t, "map.yaml", before+"- name: transfers"+source+"rates: {EUR: 1, XXX: 0.01}\n")
	runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: tables}).wantSum(t, 67.5)
}

package convert_test

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/xuri/excelize/v2"
)

const bareMap = "version: 1\ntransactions: {source: f, destination: t, amount: x}\n"

var (
	onlyAdvice      = regexp.MustCompile(`only: \{.*?\]\}`)
	reversalsAdvice = regexp.MustCompile(`reversals: \{.*?\]\}`)
)

// withValues returns a table with a further column. Each of booked has two rows, and each of
// unbooked has one. The former add up to 3 for each value, and the latter have 40 each.
func withValues(name string, booked, unbooked []string) string {
	var text strings.Builder
	rows := [][]string{{"f", "t", "x", name}}
	for i, value := range booked {
		rows = append(rows, []string{"1", fmt.Sprint(10 + i), "1", value}, []string{"1", fmt.Sprint(10 + i), "2", value})
	}
	for i, value := range unbooked {
		rows = append(rows, []string{"2", fmt.Sprint(10 + i), "40", value})
	}
	_ = csv.NewWriter(&text).WriteAll(rows) // writing to memory cannot fail
	return text.String()
}

// column splits a case of the form "name = booked | values != unbooked | values".
func column(text string) (name string, booked, unbooked []string) {
	name, text, _ = strings.Cut(text, " = ")
	good, bad, hasBad := strings.Cut(text, " != ")
	if hasBad {
		unbooked = strings.Split(bad, "|")
	}
	return name, strings.Split(good, "|"), unbooked
}

// These columns need no line in the mapping, and the draft drops none of their rows.
func TestHarmlessColumns(t *testing.T) {
	for _, text := range []string{
		"previous_transaction_status = Success|Failed",
		"Channel = web|branch", "State = OK|TX", "Result = legit|fraud", "Outcome = TP|FP",
		"Info = Rent|Returned goods|Paid", "Payment Info = Rent|Wages", "Estado = SP|RJ",
		"Country/State = US|CA", "language = en|ko", "name = Chou, Wei|Held",
		"Memo = Return|Refund - order 7|Failed delivery fee|Pending review of rent",
		"Product = Reverse repo|REVERSE_REPO", "Status = Completed|Settled|Paid", "Status = Approved",
		"Status = A", "Status Updated By = ann|bo", "marital_status = Married|Single",
		"Counterparty Status = Verified|Pending", "KYC = Failed|Passed", "Card Status = Blocked|Active",
		"Fulfillment Status = shipped|pending", "dispute_status = Rejected|Approved",
		"Transaction Fraud Status = Pending|Clear", "isError = 0", "error_code = |0000|none",
		"reject_reason = ", "Error message = No error|", "success = true", "failed_logins = 0|3",
		"pending_transaction_id = |x7", "errorBalanceOrig = 0|12.5", "is_refund = N|Y", "Return = 0.02|0.05",
		"reversible = Y|N", "settled_at = 2026-10-01|", "Paid = 12.50|7.25", "is_fraud = 0|1", "ccy = 978",
		"ccy = EUR|€|eur", "fx_ccy = |USD", "Limit = ALL|TOP", "Country = CHE|ESP|NLD", "MCC = 978|392",
		"Valuta = 01.10.2026|02.10.2026", "is_foreign_currency = True|False", "Symbol = USD|AAPL|MSFT|KO|EUR",
	} {
		name, values, _ := column(text)
		t.Run(name, func(t *testing.T) {
			table, sum := withValues(name, values, nil), float64(3*len(values))
			o := prepare(t, bareMap, table)
			o.wantSum(t, sum)
			o.wantSilence(t)
			mappedByDraft := []string{"fx_ccy", "settled_at", "pending_transaction_id"}
			if !slices.Contains(mappedByDraft, name) {
				table = strings.Replace(table, "f,t,x", "from,to,amount", 1)
				prepare(t, suggestFor(t, table).stdout, table).wantSum(t, sum)
			}
		})
	}
}

// Each column stops the conversion. The offered only line gives the right sum, or must be filled
// in, and the offered ignore line keeps every row.
func TestAdviceAboutColumns(t *testing.T) {
	for text, isComplete := range map[string]bool{
		"Outcome = Success != Failed|FAILED_NO_FUNDS":             true,
		"Response = Approved != Declined - limit|Error (timeout)": true,
		"Stage = booked|BOOKED|Settled != voided":                 true,
		"Vorgang = gebucht != nicht gebucht|Umsatz vorgemerkt":    true,
		"Traitement = exécuté|exe\u0301cute\u0301e != rejetée":    true, "Situação = concluída != recusada": true,
		"customer_payment_status = posted != Payment failed": true, "Ntry.Sts.Cd = BOOK != PDNG": true,
		"isError = 0|0.0 != 1": true, "reject_reason = |n/a != AC04": true,
		"Ablehnungsgrund =  != Deckung": true, "is_settled = Y != N": true,
		"payment.is_cancelled = false != true": true,

		"Status = A != Z": false, "txn_status = 01 != 02": false, "AUTH_STAT = true != false": false,
		"Transaction Result = legit != fraud": false, "Result = OK != E17": false,
		"Result = 00 != Declined by issuer": false, "Status = booked != ": false, "Status =  != denied": false,
		"status = проведён != отклонён": false, "Status = Settled != Approved|Declined": false,
		"Status = settled != processing": false, "Outcome = Completed != Reversed": false,
		"Outcome = Completed != Returned|Failed": false, "Memo = Rent|Wages != Cancelled": false,
		"Screening = OK != Blocked": false, "Status = #a: [b], c != a*": false, "return_code =  != R01": false,
		"Errors? =  != Bad PIN": false, "cancelled_at =  != 2026-10-01": false,
		"Check Status = Paid != Void": false, "card_details.status = CAPTURED != FAILED": false,
		"Analyst Decision = Approved != Rejected": false, "Ruling = Approved != Rejected": false,
		"Status = Gebucht != Storniert": false, "reversal_of =  != T17": false,
		"Ntry.RtrInf.Rsn.Cd =  != AC04": false, "is_reversed = 0 != 1": false, "cleared = Y != N": false,
		"booked_flag = X != ": false,
	} {
		t.Run(text, func(t *testing.T) {
			name, booked, unbooked := column(text)
			table := withValues(name, booked, unbooked)
			o := prepare(t, bareMap, table)
			o.wantDoubts(t, "payment-status", "(1 row, 40.00)")
			pasted := prepare(t, bareMap+onlyAdvice.FindString(o.said()), table)
			if isComplete {
				pasted.wantSum(t, float64(3*len(booked)))
			} else {
				pasted.wantProblem(t, "map.yaml:3")
			}
			prepare(t, bareMap+o.waysOut(), table).wantSum(t, float64(3*len(booked)+40*len(unbooked)))
		})
	}
}

// In each export, the booked payments add up to 3.
func TestAdvisedOnlyLine(t *testing.T) {
	for name, c := range map[string]struct {
		mapping string
		files
	}{
		"several files":   {"", files{"a": "f,t,x,status / 1,2,3,ok", "b": "Status,f,t,x / denied,1,3,40"}},
		"two of one name": {"", files{"a": "f,t,x,status,status / 1,2,3,ok,ok / 1,2,40,void,denied"}},
		"two columns":     {"", files{"a": "f,t,x,status,isError / 1,2,3,ok,0 / 1,2,40,denied,0 / 1,2,50,ok,1"}},
		"beside a filter": {"only: {f: 1}", files{"a": "f,t,x,status / 1,2,3,ok / 1,2,40,denied / 3,2,50,ok"}},
		"wildcard":        {"only: {status: '*'}", files{"a": "f,t,x,status / 1,2,3,ok / 1,2,40,denied"}},
	} {
		t.Run(name, func(t *testing.T) {
			only := onlyAdvice.FindString(c.prepare(t, bareMap+lines(c.mapping)).said())
			c.prepare(t, bareMap+only).wantSum(t, 3)
		})
	}
}

// A filter also drops the rows that do not count, so their values must be known too.
func TestOnlyLineKeepsReversalsAndMargin(t *testing.T) {
	for _, row := range []string{"1,2,-2,2.10.26,reversed", "1,2,-2,2.10.26,", "1,2,7,1.11.26,B"} {
		o := prepare(t, lines(octoberMap+"}"),
			lines(octoberHeader+",status / 1,2,5,1.10.26,booked / 1,2,40,1.10.26,denied / "+row))
		o.wantDoubts(t, "payment-status", "only: {status: [FILL IN]}")
	}
}

// A column that contradicts the payment's own status may be about something else.
func TestContradictedColumnGetsNoLine(t *testing.T) {
	prepare(t, bareMap, lines("f,t,x,Status,Cashback / 1,2,3,Completed,Paid / 1,2,40,Completed,Pending")).
		wantDoubts(t, "payment-status", "only: {Cashback: [FILL IN]}")
}

// The evidence may be in any row, also after more values than are recorded.
func TestEvidenceInFreeText(t *testing.T) {
	table := lines("f,t,x,memo" + numbered(" / 1,2,1,invoice %d", 1000) + " / 1,2,40,Pending: limit / 1,2,50,Failed")
	o := prepare(t, bareMap, table)
	o.wantDoubts(t, "payment-status", "t1.csv:1002")
	prepare(t, bareMap+"ignore: {memo: pending*}", table).wantDoubts(t, "payment-status", "t1.csv:1003")
	prepare(t, bareMap+o.waysOut(), table).wantSum(t, 1090)
	prepare(t, bareMap+o.waysOut(), table+"1,2,60,Void\n").wantDoubts(t, "payment-status", "t1.csv:1004")
}

func TestEvidenceInParquetAndPartitions(t *testing.T) {
	type row struct {
		F       string  `parquet:"f"`
		T       string  `parquet:"t"`
		X       int64   `parquet:"x"`
		Outcome string  `parquet:"stage"`
		Tags    []int32 `parquet:"tags,list"`
		Image   []byte  `parquet:"image"`
	}
	table := func(rows ...row) string {
		var file strings.Builder
		if err := parquet.Write(&file, rows); err != nil {
			t.Fatal(err)
		}
		return file.String()
	}
	paid := row{"1", "2", 3, "first", []int32{1}, bytes.Repeat([]byte{0xff}, 1<<20+1)}
	prepare(t, bareMap, table(paid)).wantSum(t, 3)
	prepare(t, bareMap, table(paid, row{F: "1", T: "2", X: 40, Outcome: "Failed"})).
		wantDoubts(t, "payment-status", "stage")
	// A warehouse's own columns do not hide that rows are identical.
	other := row{F: "1", T: "3", X: 3}
	prepare(t, bareMap, table(paid, other, other, row{F: "1", T: "2", X: 3, Outcome: "second"})).
		wantDoubts(t, "identical-rows", "")

	if err := os.MkdirAll("export/stage=failed", 0o700); err != nil {
		t.Fatal(err)
	}
	write(t, "export/stage=failed/part.csv", lines("f,t,x / 1,2,40"))
	runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: []string{"export"}}).
		wantDoubts(t, "payment-status", "stage")
}

func TestUnmappedCurrencies(t *testing.T) {
	for _, text := range []string{
		"Currency = 978 != 392.0", "originator_currency = EUR != HUF", "Sarafu = KES != NGN", "Unit = € != $",
		"Payment currency = Euro != US Dollar", "ccy = ALL != TOP", "Asset = EUR|USD != BTC",
	} {
		t.Run(text, func(t *testing.T) {
			name, first, others := column(text)
			table, sum := withValues(name, first, others), float64(3*len(first)+40)
			o := prepare(t, bareMap, table)
			if o.wantDoubts(t, "payment-currency", name); onlyAdvice.MatchString(o.said()) {
				t.Errorf("a filter is offered: %s", o.said())
			}
			prepare(t, bareMap+o.waysOut(), table).wantSum(t, sum)
			prepare(t, bareMap+"currency: EUR", table).wantSum(t, sum)
			inHeader := strings.NewReplacer("amount: x", "amount: x EUR", ",x,", ",x EUR,")
			prepare(t, inHeader.Replace(bareMap), inHeader.Replace(table)).wantSum(t, sum)
		})
	}
}

func TestUncomputedStatuses(t *testing.T) {
	book := excelize.NewFile()
	err := errors.Join(book.SetSheetRow("Sheet1", "A1", &[]string{"f", "t", "x", "Status"}),
		book.SetSheetRow("Sheet1", "A2", &[]string{"1", "2", "950"}),
		book.SetCellFormula("Sheet1", "D2", `IF(C2>900,"rejected","booked")`))
	file, writeErr := book.WriteToBuffer()
	if err := errors.Join(err, writeErr); err != nil {
		t.Fatal(err)
	}
	prepare(t, bareMap, file.String()).wantDoubts(t, "payment-status", "recalculate")
}

func TestMixedStatusesAreListed(t *testing.T) {
	o := prepare(t, bareMap, lines("f,t,x,TxSts / 1,2,1,A / 1,2,2,A / 1,2,3,B / 1,2,4,C"))
	o.wantDoubts(t, "payment-status", `"TxSts" has "A" (2 rows, 3.00), "B" (1 row, 3.00), "C" (1 row, 4.00)`)

	// Free text gives a message of bounded length.
	o = prepare(t, bareMap, lines("f,t,x,status"+numbered(" / 1,2,1,%d"+strings.Repeat("x", 500), 1000)))
	if o.wantDoubts(t, "payment-status", ""); len(o.said()) > 3000 {
		t.Errorf("the message has %d bytes", len(o.said()))
	}
}

func TestColumnsWithOneStatus(t *testing.T) {
	for name, c := range map[string]struct{ mapping, column, first, second string }{
		"case":            {"", "status", "Booked", "BOOKED"},
		"composition":     {"", "status", "exécuté", "exe\u0301cute\u0301"},
		"float":           {"", "status", "1", "1.0"},
		"blank":           {"", "status", "", "NULL"},
		"dates":           {"", "status_date", "2026-10-01", "2 Oct 2026"},
		"times":           {"", "StatusChangedAt", "2026-10-01T10:00:00Z", "2026-10-01 10:00:01.5+02:00"},
		"some dates":      {"", "status_date", "2026-10-01", ""},
		"of a review":     {"", "kyc_status", "open", "closed"},
		"named by only":   {"only: {Status: [booked, settled]}", "status", "booked", "settled"},
		"only, by number": {"only: {column 4: [booked, settled]}", "status", "booked", "settled"},
	} {
		t.Run(name, func(t *testing.T) {
			o := prepare(t, bareMap+c.mapping, lines("f,t,x,"+c.column+" / 1,2,1,"+c.first+" / 1,2,2,"+c.second))
			o.wantSum(t, 3)
			o.wantSilence(t)
		})
	}
}

// Each source may have a word of its own for a booked payment.
func TestStatusesBySource(t *testing.T) {
	mapping := lines(octoberMap + "} / sources: [{name: cards, time: {layout: DD.MM.YY}, " +
		"transactions: {source: from, destination: to, amount: sum, time: day}}]")
	core := lines("f,t,x,day,status / 1,2,1,1.10.26,booked")
	cards := lines("from,to,sum,day,status / 1,3,2,1.10.26,settled")
	prepare(t, mapping, core, cards).wantSum(t, 3)
	prepare(t, mapping, core, cards+"1,3,40,1.10.26,held\n").wantDoubts(t, "payment-status", `source "cards"`)
}

// A line of the mapping settles the values that it lists, and no others.
func TestSettledValuesHideNoOthers(t *testing.T) {
	const retired = "dismiss: [unbooked-rows, reversed-rows, reversal-kinds, mixed-statuses]"
	const rows = "f,t,x,status,note / 1,2,1,pending, / 1,2,2,booked,"
	for _, c := range []struct{ mapping, row, column string }{
		{"ignore: {Status: pending}", "", ""},
		{"ignore: {column 4: '*'}", " / 1,2,0.5,, / 1,2,-0.5,denied,", ""},
		{"ignore: {status: pending, absent: x}", "", ""},
		{"only: {status: [booked, pending]}", "", ""},
		{"ignore: {status: pending}", " / 1,2,40,denied,", "status"},
		{"ignore: {status: pending}", " / 1,2,40,Z,", "status"},
		{"ignore: {status: '*'}", " / 1,2,40,Z,failed", "note"},
		{"ignore: {note: pending}", "", "status"},
		{retired, "", "status"},
	} {
		t.Run(c.mapping+c.row, func(t *testing.T) {
			table := lines(rows + c.row)
			o := prepare(t, bareMap+lines(c.mapping), table)
			if c.column == "" {
				o.wantSum(t, 3)
				return
			}
			o.wantDoubts(t, "payment-status", `the column "`+c.column)
			prepare(t, bareMap+o.waysOut(), table).wantSuccess(t) // the offered line replaces the present one
		})
	}
}

// An unbooked row that is not a payment of the period can still change the files.
func TestWarningOfUncountedStatuses(t *testing.T) {
	for _, row := range []string{"1,2,-2,2.10.26,rejected", "1,2,7,1.11.26,pending", "1,,0.1,2.10.26,declined"} {
		o := prepare(t, lines(octoberMap+"}"), lines(octoberHeader+",status / 1,2,5,1.10.26,ok / "+row))
		if o.wantSuccess(t); !strings.Contains(o.stderr, `t1.csv:3 ("status: `) {
			t.Errorf("%s: %s", row, o.stderr)
		}
	}
}

// Rows with one transaction id count once, but a later one may say that the payment failed.
func TestStatusOfRepeatedID(t *testing.T) {
	mapping := strings.Replace(bareMap, "{", "{id: id, ", 1)
	for _, status := range []string{"rejected", "reversed"} {
		o := prepare(t, mapping, lines("id,f,t,x,status / T1,1,2,3,booked / T1,1,2,3,"+status))
		if !strings.Contains(o.said(), "t1.csv:3") {
			t.Errorf("the %s payment counts, and no message cites its row: %s", status, o.said())
		}
	}
}

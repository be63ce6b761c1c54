package convert_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"riskprop/cmd/riskprop/internal/convert/sniff"
)

var recipeLink = regexp.MustCompile(`docs/data\.md#([a-z-]+)`)

// recipesIn returns the table shapes for which text links to a recipe in the manual.
func recipesIn(text string) (shapes []sniff.Shape) {
	for _, match := range recipeLink.FindAllStringSubmatch(text, -1) {
		shapes = append(shapes, sniff.Shape(match[1]))
	}
	return slices.Compact(shapes)
}

// wantShape checks that the table is refused for shape at place (file:line), and for no other
// shape. If place is empty, no shape may be reported.
func (o outcome) wantShape(t *testing.T, shape sniff.Shape, place string) {
	t.Helper()
	var want []sniff.Shape
	if place != "" {
		want = append(want, shape)
	}
	cited := regexp.MustCompile(regexp.QuoteMeta(": "+place+": ") + ".*#" + string(shape)).MatchString(o.said())
	if !slices.Equal(recipesIn(o.said()), want) || (place != "" && (o.err == nil || !cited)) {
		t.Errorf("want %s in %s, got\n%s", want, place, o.said())
	}
}

// shapeCase is a test case for shape detection. Its line field is the line that the refusal must
// cite, or 0 if the table does not have the shape.
type shapeCase struct {
	name, mapping, table string
	line                 int
	refused              bool // even if the shape is dismissed
	draftDiffers         bool // --suggest, which does not see the mapping, gives the opposite result
}

func runShapes(t *testing.T, shape sniff.Shape, cases []shapeCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			table := strings.NewReplacer("@A", nlA, "@B", nlB).Replace(lines(c.table))
			mapping := lines("version: 1 / " + c.mapping)
			o := prepare(t, mapping, table)
			place := ""
			if c.line > 0 {
				place = fmt.Sprintf("t1.csv:%d", c.line)
			}
			o.wantShape(t, shape, place)
			if c.line > 0 {
				if !c.refused && caveatsDespiteDoubts(t) != string(shape) {
					t.Errorf("want only the caveat %s", shape)
				}
				prepare(t, mapping+dismissAllBut(string(shape)), table).wantShape(t, shape, place)
				o = prepare(t, mapping+dismiss(string(shape)), table)
				o.wantShape(t, shape, "")
			}
			if (o.err != nil) != c.refused {
				t.Fatal(o.said())
			}
			if o.err == nil && checkKept(t, "out/a").Caveats != nil {
				t.Error("there are caveats")
			}
			draft := suggestFor(t, table).stdout
			if slices.Contains(recipesIn(draft), shape) != (c.line > 0 != c.draftDiffers) {
				t.Errorf("the draft is\n%s", draft)
			}
		})
	}
}

const (
	sortCodes = " / banks: {30-11: a, '3011': a, 30-22: a, 40-11: b, 40-22: b, AAAANL2A: a}"
	codesMap  = "transactions: {source: from, source_bank: from bank, destination: to, destination_bank: to bank, " +
		"amount: amount}" + sortCodes
	codesHeader = "from,from bank,to,to bank,amount / "
	legsMap     = "transactions: {account: account, counterparty: counterparty, amount: amount"
	legsHeader  = "account,counterparty,amount,reference / "
	partiesMap  = "banks: {AAAANL2A: a, BBBBNL2A: b} / " +
		"transactions: {source: payer iban, destination: payee iban, amount: amount"
)

func TestOneNumberUnderTwoCodes(t *testing.T) {
	under := func(id string, codes ...string) string {
		table := codesHeader + "8,30-11,9,30-11,5"
		for _, code := range codes {
			table += " / " + id + "," + code + ",9,30-11,5"
		}
		return table
	}
	const m = codesMap
	runShapes(t, sniff.TwoCodes, []shapeCase{
		{name: "own", mapping: m, table: under("1", "30-11", "30-22"), line: 4},
		{name: "another member", mapping: m, table: under("1", "40-11", "40-22"), line: 4},
		{name: "in one row", mapping: m, table: under("9", "30-22"), line: 3},
		{name: "after a BIC", mapping: m, table: under("1", "AAAANL2A", "30-11", "30-22"), line: 5},
		{name: "branch BICs", mapping: m, table: under("1", "AAAANL2A001", "AAAANL2A002"), line: 4},
		{name: "statement", mapping: legsMap + "}" + sortCodes, line: 3,
			table: "sort code,account,counterparty,amount / 30-11,1,@B,5 / 30-22,1,@B,-5"},
		{name: "unlisted", mapping: legsMap + "}", line: 3,
			table: "transit number,account,counterparty,amount / 00011,1,@B,5 / 00022,1,@B,-5"},
		{name: "branches visited", mapping: legsMap + "}" + sortCodes,
			table: "teller branch,account,counterparty,amount / 30-11,1,@B,5 / 30-22,1,@B,-5"},
		{name: "the counterparty's", mapping: legsMap + "}",
			table: "account,counterparty,amount,ifsc_code / 1,2,5,HDFC0000011 / 1,3,-5,HDFC0000022"},
		{name: "another member's", mapping: legsMap + "}" + sortCodes, draftDiffers: true,
			table: "sort code,account,counterparty,amount / 30-11,1,2,5 / 30-22,1,3,-5 / 40-11,1,4,5"},
		{name: "listed, in the last column", mapping: legsMap + "}" + sortCodes, line: 3, draftDiffers: true,
			table: "account,counterparty,amount,sort code / 1,@B,5,30-11 / 1,@B,-5,30-22"},
		{name: "routing column", mapping: legsMap + "}",
			table: "routing number,account,counterparty,amount / 111,1,@B,5 / 222,1,@B,-5"},
		{name: "routing numbers", mapping: strings.Replace(m, "40-11: b", "'121000358': a, '026009593': a", 1),
			table: under("1", "121000358", "026009593")},
		{name: "spellings", mapping: m,
			table: under("1", "30-11", "3011", "a", "AAAANL2A", "aaaanl2axxx", "AAAANL2A001")},
		{name: "IBAN", mapping: m, table: under("@A", "30-11", "30-22")},
		{name: "two members", mapping: m, table: under("1", "30-11", "40-11"), draftDiffers: true},
	})
	prepare(t, lines("version: 1 / accounts: {id: id} / "+m), lines(under("1", "30-11")),
		lines("id,sort code / 1,30-22")).wantShape(t, sniff.TwoCodes, "t2.csv:2")
}

func TestOppositeLegs(t *testing.T) {
	const byID, byName = legsMap + ", id: reference}", legsMap + "}"
	const h = legsHeader
	const allCash = "transactions: {account: account, amount: amount} / cash: all"
	runShapes(t, sniff.TwoLegs, []shapeCase{
		{name: "by id", mapping: byID, table: h + "1,,-5,R1 / 2,,5,R1", line: 3},
		{name: "unmapped", mapping: byName, table: h + "2,,5.00,R1 / 1,,-5,R1", line: 3},
		{name: "with a fee", mapping: byID, table: h + "1,,-6,R1 / 2,,5,R1 / 3,,1,R1", line: 3, refused: true,
			draftDiffers: true},
		{name: "indicator", mapping: legsMap + ", direction: dc}", line: 3,
			table: "account,counterparty,amount,dc,journal id / 1,,5,D,71 / 2,,5,C,71"},
		{name: "payer and payee", mapping: partiesMap + "}", line: 3,
			table: "payer iban,payee iban,amount,ref / 1,,5,R1 / ,2,5,R1 / 3,4,90,R2"},
		{name: "abbreviated", mapping: byName,
			table: "account,counterparty,amount,TRAN_ID / 1,,-5,7 / 2,,5,7", line: 3},
		{name: "counterparties", mapping: byID, table: h + "1,2,-5,R1 / 2,1,5,R1"},
		{name: "refund", mapping: byID, table: h + "1,,-5,R1 / 1,,5,R1"},
		{name: "free text", mapping: byName, table: h + "1,,-5,May 2026 / 2,,5,May 2026"},
		{name: "other amounts", mapping: byName, table: h + "1,,-5,R1 / 2,,6,R1"},
		{name: "line numbers", mapping: byName, table: h + "1,,-5,1" + numbered(" / 1,@B,%d,", 12) + " / 2,,5,1"},
		{name: "month", mapping: byName, table: h + "1,,-5,2026-11 / 2,,5,2026-11"},
		{name: "reused before", mapping: byName, table: h + "3,,-7,FEES11 / 1,,-5,FEES11 / 2,,5,FEES11"},
		{name: "reused after", mapping: byName, table: h + "1,,-5,FEES11 / 2,,5,FEES11 / 3,,-5,FEES11"},
		{name: "machine", mapping: byName, table: h + "1,,-5,ATM0042 / 2,,5,ATM0042"},
		{name: "each with a fee", mapping: byName, line: 3, table: h + "1,,-5,R1 / 2,,5,R1 / 1,,-1,R1 / " +
			"1,,-6,R2 / 2,,6,R2 / 1,,-1,R2 / 1,,-7,R3 / 2,,7,R3 / 1,,-1,R3"},
		{name: "two pairs", mapping: byName, table: h + "1,,-5,R1 / 2,,5,R1 / 1,,-1,R1 / 3,,1,R1", line: 3},
		{name: "beside a reused one", mapping: byName, line: 3,
			table: h + "1,,-5,R1 / 2,,5,R1" + numbered(" / 3,,-%d,FEES11", 20)},
		{name: "cash machine", mapping: allCash, table: "account,amount,ref / 1,-5,GA42 / 2,5,GA42",
			draftDiffers: true},
		{name: "taken for cash", mapping: allCash, line: 3,
			table: "account,amount,ref / 1,-5,R1 / 2,5,R1 / 1,-6,R2 / 2,6,R2 / 1,-7,R3 / 2,7,R3"},
		{name: "till", mapping: legsMap + ", kind: kind} / cash: {in: [cash]}",
			table: "account,counterparty,amount,ref,kind / 1,,-5,R1,cash / 2,,5,R1,cash"},
	})
}

func TestAccountsInTwoColumns(t *testing.T) {
	with := func(column, usual, exception string) string {
		return "payer iban,payee iban,amount,kind," + column + " / @B,@A,5,sct," + usual + " / ,@A,5," + exception
	}
	const m = partiesMap + ", kind: kind} / cash: {in: [cash]}"
	runShapes(t, sniff.TwoColumns, []shapeCase{
		{name: "either", mapping: m, table: with("payer proxy", "", "sct,7700"), line: 3},
		{name: "both", mapping: m, table: with("payer bban", "5500", "sct,7700"), line: 3},
		{name: "counterparty", mapping: legsMap + "}", line: 3,
			table: "account,counterparty,amount,cpty acct no / @A,@B,5, / @A,,-5,7700"},
		{name: "holder", mapping: legsMap + "}", line: 3, refused: true,
			table: "account,counterparty,amount,bban / @A,@B,5, / ,@B,-5,7700"},
		{name: "by its values", mapping: m, table: with("postings.payer.id", "", "sct,7700412"), line: 3},
		{name: "side last", mapping: m, table: with("Kontonummer Auftraggeber", "", "sct,7700412"), line: 3},
		{name: "ISO 20022", mapping: m, table: with("DbtrAcct.Id.Othr.Id", "", "sct,7700412"), line: 3},
		{name: "any suffix", mapping: m, table: with("payer_account_legacy", "", "sct,7700412"), line: 3},
		{name: "warehouse key", mapping: m, table: with("payer_account_key", "17", "sct,7700412")},
		{name: "negative", mapping: m, table: with("payer_account_id", "17", "sct,-1000")},
		{name: "nines", mapping: m, table: with("payer_account_id", "17", "sct,999999")},
		{name: "ledger", mapping: m, table: with("offset_account", "", "interest,7700412")},
		{name: "tax id", mapping: m, table: with("payer_tax_id", "", "credit,7700412")},
		{name: "phone", mapping: m, table: with("payer account holder phone", "", "credit,7700412")},
		{name: "short code", mapping: m, table: with("payer mcc", "", "sct,5411")},
		{name: "fee", mapping: m, table: with("fee account", "", "sct,7700412")},
		{name: "cheque", mapping: "transactions: {source: from number, destination: to number, amount: amount}",
			table: "from number,to number,amount,check number / 1,2,50, / 1,,5,7700412"},
		{name: "name", mapping: m, table: with("payer", "", "sct,Shop 24")},
		{name: "customer number", mapping: m, table: with("payer id", "5500412", "sct,7700412")},
		{name: "other side", mapping: m, table: with("payee bban", "5500", "sct,7700")},
		{name: "terminal", mapping: m, table: with("terminal", "", "sct,7700412")},
		{name: "cash", mapping: m, table: with("payer bban", "", "cash,7700")},
	})
}

func TestChangeFeeds(t *testing.T) {
	feed := func(column string, values ...string) string {
		table := "txn id,payer iban,payee iban,amount," + column
		for _, value := range values {
			table += " / T1,@B,@A,5," + value
		}
		return table
	}
	const m, byID = partiesMap + "}", partiesMap + ", id: txn id}"
	runShapes(t, sniff.ChangeFeed, []shapeCase{
		{name: "letters", mapping: m, table: feed("Op", "I", "D"), line: 3},
		{name: "like directions", mapping: byID, table: feed("__op", "d", "c"), line: 2},
		{name: "like a kind", mapping: m, table: feed("_change_type", "insert", "delete"), line: 3},
		{name: "numbers", mapping: m, table: feed("__$operation", "2", "1"), line: 3},
		{name: "any name", mapping: m, table: feed("x", "I", "U", "D"), line: 4},
		{name: "flag", mapping: m, table: feed("_fivetran_deleted", "false", "true"), line: 3},
		{name: "time", mapping: m, table: feed("_sdc_deleted_at", "", "2026-10-02 10:00"), line: 3},
		{name: "tombstone", mapping: m, table: feed("op", "I") + " / T1,,,,D", line: 3, refused: true},
		{name: "skipped", mapping: m + " / skip: {op: D}", table: feed("op", "I", "D"), line: 3},
		{name: "skipped flag", mapping: byID + " / skip: {deleted: 1}", table: feed("deleted", "0", "1"), line: 3,
			refused: true},
		{name: "soft deletion", mapping: byID + " / skip: {deleted: 1}", draftDiffers: true,
			table: feed("deleted", "0") + " / T2,@B,@A,5,1"},
		{name: "only deletions", mapping: m, table: feed("payload.op", "D"), line: 2},
		{name: "a vendor's name", mapping: m, table: feed("IBMSNAP_OPERATION", "I", "D"), line: 3},
		{name: "of something else", mapping: m, table: feed("customer_deleted_at", "", "2026-10-02")},
		{name: "change of balance", mapping: m, table: feed("change_type", "D", "C")},
		{name: "deposit", mapping: m, table: feed("operation", "D", "I", "W")},
		{name: "no deletion", mapping: m, table: feed("deleted_at", "", "9999-12-31")},
		{name: "debit", mapping: m, table: feed("operation", "C", "D")},
		{name: "retention", mapping: m, table: feed("deletion_date", "2020-12-31", "2021-12-31")},
		{name: "future", mapping: m, table: feed("deleted_at", "", "2099-12-31", "31.12.2090")},
		{name: "transfer", mapping: m, table: feed("op", "D", "W", "T", "I")},
		{name: "truncation", mapping: m, table: feed("op", "c", "u", "d", "t"), line: 4},
		{name: "listed as cash", mapping: partiesMap + ", kind: op} / cash: {in: [D]}", table: feed("op", "I", "D"),
			draftDiffers: true},
		{name: "mostly domestic", mapping: m, table: feed("operation_type", "D", "I", "D")},
		{name: "domestic", mapping: m, table: feed("scope", "I", "D")},
	})
}

// A shape is detected even if the two rows that reveal it are in different files, among many rows
// parsed in parallel.
func TestShapesAcrossParts(t *testing.T) {
	part := func(header, usual, odd string) string {
		text := []byte(strings.ReplaceAll(header, " / ", "\n"))
		for i := range 3000 {
			text = fmt.Appendf(text, usual+"\n", 10+i)
		}
		return string(text) + odd + "\n"
	}
	prepare(t, lines("version: 1 / "+codesMap),
		part(codesHeader, "%d,30-11,9,30-22,5", "1,30-11,9,30-22,5"),
		part(codesHeader, "%d,30-11,9,30-22,6", "1,30-22,9,30-22,5")).wantShape(t, sniff.TwoCodes, "t2.csv:3002")
	prepare(t, lines("version: 1 / "+legsMap+"}"),
		part(legsHeader, "1,,-5,FTA%d", "1,,-5,FT0001"),
		part(legsHeader, "2,,5,FTB%d", "2,,5,FT0001")).wantShape(t, sniff.TwoLegs, "t2.csv:3002")
}

// Shape detection also examines unmapped Parquet columns, and tolerates unreadable ones.
func TestShapesInParquet(t *testing.T) {
	type row struct {
		From, To, Op string
		Amount       int32
		Pending      bool
		FromAccount  []int32
	}
	var file strings.Builder
	rows := []row{{"1", "2", "I", 5, true, []int32{1}}, {"1", "2", "D", 5, false, nil}}
	if err := parquet.Write(&file, rows); err != nil {
		t.Fatal(err)
	}
	o := prepare(t, lines("version: 1 / transactions: {source: from, destination: to, amount: amount}"), file.String())
	o.wantShape(t, sniff.ChangeFeed, "t1.csv:3")
	o.wantDoubts(t, "change-feeds, payment-status", `t1.csv:2: the column "Pending"`)
}

// Adding the suggested dismiss line to the mapping settles only that shape.
func TestDismissShape(t *testing.T) {
	mapping := lines("version: 1 / " + legsMap + "}")
	table := lines("account,counterparty,amount,reference,op / 1,,-5,R1,I / 2,,5,R1,D")
	advice := regexp.MustCompile(`dismiss: \[.*?\]`).FindAllString(prepare(t, mapping, table).stderr, -1)
	if len(advice) != 2 {
		t.Fatalf("got the advice %q, want one for each of two shapes", advice)
	}
	prepare(t, mapping+advice[0], table).wantShape(t, sniff.ChangeFeed, "t1.csv:3")
	prepare(t, mapping+advice[1], table).wantShape(t, sniff.TwoLegs, "t1.csv:3")

	all := fmt.Sprintf("dismiss: [%s, %s, %s, %s]", sniff.TwoCodes, sniff.TwoLegs, sniff.TwoColumns, sniff.ChangeFeed)
	o := prepare(t, mapping+all, table)
	o.wantSuccess(t)
	o.wantShape(t, "", "")
	prepare(t, mapping+"dismiss: [cutoff]", table).wantProblem(t, "map.yaml:3:")
}

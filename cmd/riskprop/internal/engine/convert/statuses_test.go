package convert_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

const bareMap = "version: 1\ntransactions: {source: f, destination: t, amount: x}\n"

var onlyAdvice = regexp.MustCompile(`only: \{.*\]\}`)

// In each export, the booked payments add up to 3.
func TestAdvisedOnlyLine(t *testing.T) {
	const h = "f,t,x,status / "
	for name, c := range map[string]struct {
		mapping string
		files
	}{
		"unknown words":    {"", files{"a": h + "1,2,1,A / 1,2,2,A / 1,2,40,Z"}},
		"mostly unbooked":  {"", files{"a": h + "1,2,3,Completed / 1,2,40,denied / 1,2,50,Rejected by bank"}},
		"mostly pending":   {"", files{"a": h + "1,2,3,A / 1,2,40,pending / 1,2,50,pending"}},
		"case":             {"", files{"a": h + "1,2,1,booked / 1,2,2,BOOKED / 1,2,40,voided"}},
		"after skip":       {"skip: {status: rejected}", files{"a": h + "1,2,3,ok / 1,2,40,rejected / 1,2,50,held"}},
		"reversals":        {"", files{"a": h + "1,2,5,booked / 1,2,-2,reversed / 1,2,40,denied"}},
		"marked reversals": {"reversals: {status: R}", files{"a": h + "1,2,5,booked / 1,2,2,R / 1,2,40,denied"}},
		"blank is booked":  {"", files{"a": h + "1,2,1, / 1,2,2,NULL / 1,2,40,denied"}},
		"blank is not":     {"", files{"a": h + "1,2,3,booked / 1,2,40, / 1,2,50,"}},
		"blank reversals":  {"", files{"a": h + "1,2,5,booked / 1,2,-2, / 1,2,40,denied"}},
		"several files":    {"", files{"a": h + "1,2,3,ok", "b": "Status,f,t,x / denied,1,3,40"}},
		"non-ASCII":        {"", files{"a": "f,t,x,État / 1,2,1,exécuté / 1,2,2,exe\u0301cute\u0301 / 1,2,40,gelé"}},
		"Cyrillic":         {"", files{"a": h + "1,2,1,проведён / 1,2,2,проведён / 1,2,40,отклонён"}},
		"YAML syntax":      {"", files{"a": h + `1,2,1,"#a: [b], c" / 1,2,2,"#a: [b], c" / 1,2,40,no`}},
		"Booleans":         {"", files{"a": h + "1,2,1,true / 1,2,2,true / 1,2,40,false"}},
		"numbers":          {"", files{"a": h + "1,2,1,01 / 1,2,2,01 / 1,2,40,02"}},
		"two of one name":  {"", files{"a": "f,t,x,status,status / 1,2,3,ok,ok / 1,2,40,ok,denied"}},
		"named encoding":   {"encoding: latin1", files{"a": h + "1,2,3,ausgef\xfchrt / 1,2,40,zur\xfcck"}},

		// A data frame writes 1.0 for 1 if the column has an empty cell.
		"floats in one file": {"", files{"a": h + "1,2,0.5,1.0 / 1,2,1.5,1.0 / 1,2,40,", "b": h + "1,3,1,1"}},
		// These statuses contain, or start like, a word for booked.
		"negation":    {"", files{"a": h + "1,2,3,gebucht / 1,2,40,nicht gebucht / 1,2,50,nicht gebucht"}},
		"in progress": {"", files{"a": h + "1,2,3,settled / 1,2,40,processing / 1,2,50,processing"}},
	} {
		t.Run(name, func(t *testing.T) {
			mapping := bareMap + lines(c.mapping)
			o := c.prepare(t, mapping)
			only := onlyAdvice.FindString(o.said())
			if o.err == nil || only == "" || !strings.Contains(o.doubts(), "mixed-statuses") {
				t.Fatalf("want a refusal with an only line, got %s", o.said())
			}
			t.Log(only)
			c.prepare(t, mapping+only).wantSum(t, 3)
		})
	}
}

// If no status is likely to mean booked, the advice must not quietly keep a few rows.
func TestOnlyLineGuessesNoRareStatus(t *testing.T) {
	table := lines("f,t,x,Info / 1,2,1,rent / 1,2,2,wages / 1,2,3,gift / 1,2,4,")
	only := onlyAdvice.FindString(prepare(t, bareMap, table).said())
	prepare(t, bareMap+only, table).wantProblem(t, "no payments")
	prepare(t, bareMap+`only: {Info: ["*", ""]}`, table).wantSum(t, 10)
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
	prepare(t, bareMap, file.String()).wantDoubts(t, "mixed-statuses", "recalculate")
}

func TestMixedStatusesAreListed(t *testing.T) {
	o := prepare(t, bareMap, lines("f,t,x,TxSts / 1,2,1,A / 1,2,2,A / 1,2,3,B / 1,2,4,C"))
	o.wantDoubts(t, "mixed-statuses", `"TxSts" has "A", "B", "C"`)
	o.wantProblem(t, "t1.csv:4")

	// Free text gives a message of bounded length.
	o = prepare(t, bareMap, lines("f,t,x,status"+numbered(" / 1,2,1,%d"+strings.Repeat("x", 500), 1000)))
	if o.wantDoubts(t, "mixed-statuses", ""); len(o.said()) > 3000 {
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
	prepare(t, mapping, core, cards+"1,3,40,1.10.26,held\n").wantDoubts(t, "mixed-statuses", `source "cards"`)
}

// Dismissing a doubt about one status confirms that status, but no other.
func TestDismissedStatusConfirmsNoOther(t *testing.T) {
	for name, c := range map[string]struct{ dismissed, rows, doubts string }{
		"pending and booked": {"unbooked-rows", "1,2,1,pending / 1,2,2,booked", ""},
		"and a third":        {"unbooked-rows", "1,2,1,pending / 1,2,2,booked / 1,2,40,denied", "mixed-statuses"},
		"rejected":           {"mixed-statuses", "1,2,3,booked / 1,2,40,rejected", "unbooked-rows"},
		"reversed":           {"mixed-statuses", "1,2,3,booked / 1,2,40,reversed", "reversed-rows"},
		"not reversed":       {"reversed-rows", "1,2,3,Not reversed / 1,2,40,denied", "mixed-statuses"},
	} {
		t.Run(name, func(t *testing.T) {
			o := prepare(t, bareMap+dismiss(c.dismissed), lines("f,t,x,status / "+c.rows))
			if c.doubts == "" {
				o.wantSum(t, 3)
			} else {
				o.wantDoubts(t, c.doubts, "")
			}
		})
	}
}

// An unbooked row that is not a payment of the period can still change the files.
func TestWarningOfUncountedStatuses(t *testing.T) {
	for _, row := range []string{"1,2,-2,2.10.26,rejected", "1,2,7,1.11.26,pending", "1,,7,2.10.26,declined"} {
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

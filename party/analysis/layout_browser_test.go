package analysis

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
)

// widePage returns a report with every optional column and mark, whose account ids are made from
// format and a number.
func widePage(t *testing.T, format string) []byte {
	id := func(n int) string { return fmt.Sprintf(format, n) }
	var accounts, payments string
	var scores []ledger.Score
	for i := range 4 {
		accounts += id(i) + ",0.1,\n"
		payments += fmt.Sprintf("%s,there,%s,here,1900000,0,\n", id(9), id(i))
		payments += fmt.Sprintf("%s,here,%s,here,1800000,0,\n", id(i), id((i+1)%4))
		scores = append(scores, ledger.Score{ID: id(i), Initial: 0.1, Final: 0.9 - float64(i)/10})
	}
	l := read(t, ledgertest.Rules().Itemized(), accounts, payments)
	run := Run{Session: "run-2026-11", Banks: banks, Delta: []float64{0.5}, Periods: 1}
	previous := t.TempDir()
	if err := Draft(newResult(run, l, scores)).Write(previous); err != nil {
		t.Fatal(err)
	}
	run.AlertShare = 0.5
	r := Draft(newResult(run, l, scores))
	labels := fmt.Sprintf("id,label,date\n%s,reported,2026-09-12\n%s,cleared,2026-10-12\n", id(0), id(1))
	r.labels = ledger.ReadJournal(ledger.File{Data: []byte(labels)}, ledger.JournalFormat{}).Labels(l)
	if err := r.Follow(previous); err != nil {
		t.Fatal(err)
	}
	return bytes.ReplaceAll(r.html(), []byte(`class="payments">`), []byte(`class="payments" open="">`))
}

func TestIDsDoNotWrapInBrowser(t *testing.T) {
	long.Test(t)
	const (
		paperWidth = 673 // A4 without the margins, in CSS pixels
		lines      = `(() => {
			const range = document.createRange();
			range.selectNodeContents(e);
			return new Set([...range.getClientRects()].map(box => box.top)).size;
		})()`
		overflows = "e.scrollWidth > e.clientWidth"
	)
	browser := pagetest.NewBrowser(t)
	for _, c := range []struct {
		format, medium string
		width          int64
		oneLine, fits  bool
	}{
		{"MT84MALT011000012345MTLCAS%05d", "screen", 1300, true, true},
		{"MT84MALT011000012345MTLCAS%05d", "print", paperWidth, true, true},
		{"NL-CHARLIE-SAVINGS-%04d", "print", paperWidth, true, true},
		{"FR7630006000011234567%06d", "screen", 390, true, false},
		{"%0100d", "screen", 390, false, false},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			tab := browser.Open(t, widePage(t, c.format), emulate(c.medium, "light", true),
				chromedp.EmulateViewport(c.width, 800))
			ids := tab.Values("tbody th > bdi, td > bdi", lines)
			if len(ids) < 20 || slices.ContainsFunc(ids, func(n string) bool { return n != "1" }) == c.oneLine {
				t.Errorf("the ids take %v lines", ids)
			}
			if tab.Values("html", overflows)[0] == "true" {
				t.Error("the page is too wide")
			}
			if tables := tab.Values(".scroll:has(table)", overflows); c.fits && slices.Contains(tables, "true") {
				t.Errorf("tables that are too wide: %v", tables)
			}
		})
	}
}

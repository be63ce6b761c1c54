package analysis

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/chromedp"

	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
)

// separateCases returns a result with four disjoint cases, for the alerts acc1, acc2, =acc3 and
// acc4. acc4 was reported in an earlier month.
func separateCases(t *testing.T, moreLabels string) *Report {
	t.Helper()
	const payments = `id_source,bank_source,id_destination,bank_destination,amount,date
acc11,there,acc1,here,16531.20,2026-11-09
acc1,here,acc12,there,708,2026-11-10
acc21,there,acc2,here,1708,2026-11-19
acc2,here,acc22,yonder,90000,2026-11-20
acc31,there,=acc3,here,50000,2026-11-03
acc41,there,acc4,here,70000,2026-11-04
`
	l, err := ledgertest.Read(ledgertest.Rules().Itemized(), "here", banks,
		ledger.File{Data: []byte("id,risk_score\n=acc3,0.2\nacc1,0.4\nacc2,0.1\nacc4,0.3\nacc5,0\n")},
		ledger.File{Data: []byte(payments)})
	if err != nil {
		t.Fatal(err)
	}
	var scores []ledger.Score
	for i, final := range []float64{0.7, 0.9, 0.8, 0.6, 0} {
		scores = append(scores, ledger.Score{ID: l.Accounts[i].ID, Initial: l.Accounts[i].Score, Final: final})
	}
	r := Draft(newResult(Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1}, l, scores))
	r.labels, err = ledgertest.Labels(l,
		ledger.File{Data: []byte("id,label,date\nacc4,reported,2026-10\n" + moreLabels)})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// expectCases checks that the visible cases are headed by the given space-separated accounts, in
// order.
func (v visitor) expectCases(accounts string) {
	v.t.Helper()
	v.Expect(".case .heading b", innerText, strings.Fields(accounts)...)
}

// expectPrinted checks that the printed page mentions exactly the given accounts.
func (v visitor) expectPrinted(accounts string) {
	v.t.Helper()
	found := slices.Sorted(slices.Values(regexp.MustCompile(`acc\d+`).FindAllString(v.Printed(), -1)))
	if got := strings.Join(slices.Compact(found), " "); got != accounts {
		v.t.Errorf("the printout has %s, want %s", got, accounts)
	}
}

func (v visitor) search(text string) {
	v.Click("[type=reset]")
	v.fill("#search", text)
}

func (v visitor) expectUnloadWarning(want string) {
	v.t.Helper()
	v.Expect("body", `!dispatchEvent(new Event("beforeunload", {cancelable: true}))`, want)
}

// download clicks the download button and returns the saved file's contents.
func (v visitor) download(name string) string {
	dir := v.t.TempDir()
	pagetest.Run(v.Tab, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, browser.SetDownloadBehavior,
			browser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
		return err
	}))
	v.Click("#download")
	for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(20 * time.Millisecond) {
		if text, _ := os.ReadFile(filepath.Join(dir, name)); len(text) > 0 {
			return string(text)
		}
	}
	v.t.Fatalf("%s was not downloaded", name)
	return ""
}

func TestCaseworkInBrowser(t *testing.T) {
	long.Test(t)
	chromium, html := pagetest.NewBrowser(t), separateCases(t, "").html()
	open := func(t *testing.T) visitor {
		return visitor{Tab: chromium.Open(t, html, chromedp.EmulateViewport(1200, 800)), t: t}
	}
	const first, second, third = ".case:nth-of-type(1) ", ".case:nth-of-type(2) ", ".case:nth-of-type(3) "
	const all = "acc1 acc2 =acc3 acc4"

	t.Run("a filtered page prints only matches", func(t *testing.T) {
		v := open(t)
		v.expectPrinted("acc1 acc11 acc12 acc2 acc21 acc22 acc3 acc31 acc4 acc41 acc5")
		v.search("acc2")
		v.expectPrinted("acc2 acc21 acc22")
		v.search("acc5") // acc5 does not belong to any case
		v.expectPrinted("acc5")
	})
	t.Run("a case prints alone", func(t *testing.T) {
		v := open(t)
		v.Values("body", "window.print = () => e.dataset.printed = true") // a real print dialog would block the page
		v.Click(second + "summary")
		v.Click(second + "button.reported")
		v.Click(first + ".print")
		// Simulate the change event that fires late when a filter field loses focus.
		v.Values("body", `e.querySelector("#filters").dispatchEvent(new Event("change"))`)
		v.Expect("body", "e.dataset.printed", "true")
		v.expectPrinted("acc1 acc11 acc12")
		v.expectCases("acc1")
		v.Expect("#reported-earlier", "e.id")
		v.Click(first + ".back")
		v.expectCases(all)
		v.Click(second + "button.reported")
		v.expectUnloadWarning("false")
	})
	t.Run("dates and amounts are found", func(t *testing.T) {
		v := open(t)
		for text, want := range map[string]string{
			"16,531": "acc1", "16531.20": "acc1", "708": "acc1", "531": "", "2026-11-19": "acc2", "9 nov": "acc1",
			"2026-11": all, "(1[": "", "16531.2": "acc1", "2026-11-2": "acc2",
		} {
			v.search(text)
			v.expectCases(want)
		}
		v.search("acc1")
		v.Click("#reported-earlier a") // links to a case that the search has hidden
		v.expectCases(all)
	})
	t.Run("open cases are sorted before decided ones", func(t *testing.T) {
		v := open(t)
		for _, step := range [][2]string{
			{"gain", "acc2 acc1 =acc3 acc4"}, {"in", "=acc3 acc1 acc2 acc4"}, {"out", "acc2 acc1 =acc3 acc4"},
			{"rank", all},
		} {
			v.Values("#order", `(e.value = "`+step[0]+`", e.dispatchEvent(new Event("change")))`)
			v.expectCases(step[1])
		}
	})
	t.Run("decisions", func(t *testing.T) {
		v := open(t)
		v.keyboard = true
		v.expectUnloadWarning("false")
		v.press(first + "button.cleared")
		v.press(first + "button.reported")
		v.Expect("[aria-pressed=true]", "e.textContent", "reported")
		v.expectUnloadWarning("true")
		v.Click("#copy")
		v.expectUnloadWarning("false")

		v.Click(third + "summary")
		v.Click(third + "button.cleared")
		v.expectUnloadWarning("true")
		lines := v.download("outcomes-here-2026-11.csv")
		v.expectUnloadWarning("false")
		if lines != "acc1,reported,2026-11-09\n'=acc3,cleared,2026-11-03\n" {
			t.Errorf("the lines are %q", lines)
		}
		if open := separateCases(t, lines).OpenCases(); len(open) != 1 || open[0].Alerts[0].ID != "acc2" {
			t.Errorf("still open: %+v", open)
		}
		v.Expect("body", "localStorage.length + sessionStorage.length + document.cookie.length", "0")

		v.Click(third + "button.cleared")
		v.Click(first + "button.reported")
		v.Expect("#retracted bdi", "e.textContent", lines)
	})
}

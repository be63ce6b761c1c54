package analysis

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
)

// Names used by [fourCases]. Unless escaped, their markup would terminate a script, a CDATA section
// or an attribute.
const (
	markup      = `</script><b>"q"'r']]>&amp;שלום`
	ibanID      = "NL91ABNA0417164300"
	markupID    = "mule" + markup
	markupPayer = `שלום"'</text>&amp;]]>` // short enough to fit in a graph node
	markupBank  = "bank" + markup
	markupKind  = "kind" + markup
	markupLabel = "label" + markup
)

// fourCases returns a result with four cases, whose alerts cover four statuses: ibanID (new)
// together with markupID (repeated), cash (new), big (reported) and small (cleared).
func fourCases(t *testing.T) *Report {
	t.Helper()
	quoted := func(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }
	fill := strings.NewReplacer("IBAN", ibanID, "MULE", quoted(markupID), "PAYER", quoted(markupPayer),
		"BANK", quoted(markupBank), "KIND", quoted(markupKind)).Replace
	l, err := ledgertest.Read(ledgertest.Rules().Itemized(), "here", banks,
		ledger.File{Name: "A.csv", Data: []byte(fill(`id,risk_score,own_funds
IBAN,0.1,
MULE,0.1,
big,0.1,
cash,0.1,9500
idle,0.01,
shop,0.01,
small,0.1,
withheld,0.01,
`))}, ledger.File{Name: "T.csv", Data: []byte(fill(`id_source,bank_source,id_destination,bank_destination,amount,kind,date
PAYER,BANK,IBAN,here,40000,KIND,2026-11-02
PAYER,BANK,IBAN,here,20000.50,KIND,2026-11-04
PAYER,BANK,MULE,here,24000,,2026-11-03
IBAN,here,MULE,here,90000,,2026-11-05
IBAN,here,exit,there,45000,,2026-11-06
MULE,here,exit,there,33000,,2026-11-07
cash,here,shop,here,9000,,2026-11-10
source,yonder,big,here,1200000,,2026-11-11
friend,there,small,here,950,,2026-11-12
small,here,friend,there,980,,2026-11-13
employer,there,withheld,here,20,,2026-11-14
`))})
	if err != nil {
		t.Fatal(err)
	}
	result := func(month string, final map[string]float64) *Report {
		var scores []ledger.Score
		for _, a := range l.Accounts {
			scores = append(scores, ledger.Score{ID: a.ID, Initial: 0.01, Final: final[a.ID], Withheld: a.ID == "withheld"})
		}
		return Draft(newResult(Run{Session: "run", Banks: banks, Delta: []float64{0.5}, Periods: 1,
			Parameters: map[string]string{"covers": month}}, l, scores))
	}
	dir := t.TempDir()
	if err := result("2026-10", map[string]float64{markupID: 0.9}).Write(dir); err != nil {
		t.Fatal(err)
	}
	r := result("2026-11", map[string]float64{"big": 0.95, ibanID: 0.9, markupID: 0.8, "cash": 0.7, "small": 0.6, "shop": 0.1})
	r.limits.MinTurnover = new(0.0)
	r.labels = ledger.Labels{ByID: map[string]string{"cash": markupLabel, "big": ledger.Reported},
		Outcomes: map[string]string{"big": ledger.Reported, "small": ledger.Cleared}}
	if err := r.Follow(dir); err != nil {
		t.Fatal(err)
	}
	return r
}

// JavaScript expressions for [pagetest.Tab.Values].
const (
	innerText = "e.innerText"
	// uncovered is true if the element (for a row, its first cell) is in the viewport and not
	// hidden behind another.
	uncovered = `(() => {
		const box = (e.cells?.[0] ?? e).getBoundingClientRect();
		return [box.top + 3, box.bottom - 3].every(y => e.contains(document.elementFromPoint(box.x + box.width / 2, y)));
	})()`
	// framed is true if a node's box lies inside its graph and is drawn at 90 % or more of its full
	// width.
	framed = `(() => {
		const box = e.getBoundingClientRect(), frame = e.closest(".graph").getBoundingClientRect();
		return box.left >= frame.left && box.right <= frame.right && box.top >= frame.top &&
			box.bottom <= frame.bottom && box.width >= 0.9 * e.width.baseVal.value;
	})()`
	// contrast is the WCAG 2 contrast ratio between an element's text and its background. It uses a
	// canvas to blend translucent colours.
	contrast = `(() => {
		const canvas = new OffscreenCanvas(1, 1).getContext("2d", {willReadFrequently: true});
		const paint = colour => {
			canvas.fillStyle = colour;
			canvas.fillRect(0, 0, 1, 1);
			const [r, g, b] = [...canvas.getImageData(0, 0, 1, 1).data].map(c => c / 255)
				.map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
			return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
		};
		const layers = e => e ? [...layers(e.parentElement), getComputedStyle(e).backgroundColor] : [];
		const node = e.closest(".graph a")?.querySelector("rect");
		const back = layers(e).concat(node ? getComputedStyle(node).fill : []).map(paint).at(-1);
		const front = paint(getComputedStyle(e)[e instanceof SVGElement ? "fill" : "color"]);
		return Math.max(front / back, back / front);
	})()`
)

// visitor simulates a user who operates the report page with the mouse or by keyboard alone.
type visitor struct {
	pagetest.Tab
	t        *testing.T
	keyboard bool
}

// Expect polls [pagetest.Tab.Values] until it returns want.
func (v visitor) Expect(selector, expression string, want ...string) {
	v.t.Helper()
	for start := time.Now(); ; {
		got := v.Values(selector, expression)
		if slices.Equal(got, want) {
			return
		}
		if time.Since(start) > 10*time.Second {
			v.t.Fatalf("%s: %s is %q, want %q", selector, expression, got, want)
		}
	}
}

// Type sends key presses. Special keys are defined in chromedp's kb package.
func (v visitor) Type(keys string, options ...chromedp.KeyOption) {
	v.t.Helper()
	pagetest.Run(v.Tab, chromedp.KeyEvent(keys, options...))
}

// Click scrolls to an element, and clicks whatever is on top at its centre.
func (v visitor) Click(selector string) {
	v.t.Helper()
	at := pagetest.Run(v.Tab, chromedp.Evaluate[[2]float64](fmt.Sprintf(`{
		const e = document.querySelector(%q);
		e.scrollIntoView({block: "center"});
		const box = e.getBoundingClientRect();
		[box.x + box.width / 2, box.y + box.height / 2] }`, selector)))
	pagetest.Run(v.Tab, chromedp.MouseClickXY(at[0], at[1]))
}

// Reach presses Tab or Shift+Tab until the element matching selector has the focus.
func (v visitor) Reach(selector string) {
	v.t.Helper()
	for range 100 {
		switch pagetest.Run(v.Tab, chromedp.Evaluate[string](fmt.Sprintf(`{
			const e = document.querySelector(%q), focus = document.activeElement;
			const follows = focus.compareDocumentPosition(e) & Node.DOCUMENT_POSITION_FOLLOWING;
			e === focus ? "here" : follows ? "after" : "before" }`, selector))) {
		case "here":
			return
		case "after":
			v.Type("\t")
		default:
			v.Type("\t", chromedp.KeyModifiers(chromedp.ModifierShift))
		}
	}
	v.t.Fatalf("the keyboard does not reach %s", selector)
}

func (v visitor) focus(selector string) {
	if v.keyboard {
		v.Reach(selector)
	} else {
		v.Click(selector)
	}
}

func (v visitor) press(selector string) {
	if v.focus(selector); v.keyboard {
		v.Type(kb.Enter)
	}
}

func (v visitor) fill(selector, text string) {
	v.focus(selector)
	v.Type(text)
}

// choose selects status by typing its first letter, because mouse events cannot reach a native
// drop-down list.
func (v visitor) choose(initial, status string) {
	v.Reach("#status")
	v.Type(initial)
	v.Expect("#status", "e.value", status)
}

// expectVisible checks that the page shows exactly the given case numbers and account rows.
func (v visitor) expectVisible(t *testing.T, cases string, accounts ...string) {
	t.Helper()
	v.Expect(".case", `e.id.replace("case-", "")`, strings.Fields(cases)...)
	v.Expect("#table tbody th", innerText, accounts...)
}

func (v visitor) expectAllVisible(t *testing.T) {
	t.Helper()
	v.expectVisible(t, "1 2 3 4", "big", ibanID, markupID, "cash", "small", "shop", "withheld", "idle")
}

func (v visitor) testFilters(t *testing.T) {
	reset := func() {
		t.Helper()
		v.press("[type=reset]")
		v.expectAllVisible(t)
		v.Expect("#search, #status, #amount", "e.value", "", "", "")
	}
	v.fill("#search", "nl91 abna 0417"+kb.Enter)
	v.expectVisible(t, "1", ibanID)
	v.Expect("[role=status]", `e.innerText.match(/\d+/g)`, "1,4", "1,8")
	reset()
	v.fill("#search", `"q"'r']]>&amp;`) // matches an account id, a bank name and a label
	v.expectVisible(t, "1 2", markupID, "cash")
	v.Type("?")
	v.expectVisible(t, "")
	reset()
	v.fill("#search", "yonder") // matches a payer's bank
	v.expectVisible(t, "3")
	reset()

	v.choose("r", "repeated")
	v.expectVisible(t, "1", markupID)
	v.choose("r", "reported")
	v.expectVisible(t, "3", "big")
	reset()
	v.fill("#amount", "980") // exactly what account "small" paid, and more than it received
	v.expectVisible(t, "1 2 3 4", "big", ibanID, markupID, "cash", "small", "shop")
	v.Type("0")
	v.expectVisible(t, "1 3", "big", ibanID, markupID)
	v.choose("o", "new repeated")
	v.expectVisible(t, "1", ibanID, markupID)
	reset()
}

func (v visitor) testSorting(t *testing.T) {
	headers := v.Values("#table thead th", innerText)
	for _, step := range []struct {
		header, order string
		cells         []string
	}{
		{"Rank", "descending", []string{"7", "6", "5", "4", "3", "2", "1", ""}},
		{"Account", "ascending", []string{"big", "cash", "idle", markupID, ibanID, "shop", "small", "withheld"}},
		{"Account", "descending", []string{"withheld", "small", "shop", ibanID, markupID, "idle", "cash", "big"}},
		{"Case", "ascending", []string{"1", "1", "2", "3", "4", "", "", ""}},
		{"Case", "descending", []string{"4", "3", "2", "1", "1", "", "", ""}},
		{"In", "descending", strings.Fields("1,200,000.00 114,000.00 60,000.50 9,500.00 9,000.00 950.00 20.00 0.00")},
		{"In", "ascending", strings.Fields("0.00 20.00 950.00 9,000.00 9,500.00 60,000.50 114,000.00 1,200,000.00")},
	} {
		if !slices.Contains(headers, step.header) {
			t.Fatalf("no column %s in %q", step.header, headers)
		}
		column := fmt.Sprintf("#table tr > :nth-child(%d)", slices.Index(headers, step.header)+1)
		v.press(column + " button")
		v.Expect(column, innerText, append([]string{step.header}, step.cells...)...)
		v.Expect("#table [aria-sort]", `e.innerText + " " + e.ariaSort`, step.header+" "+step.order)
	}
}

func (v visitor) testLinks(t *testing.T) {
	v.Expect(".case[open]", "e.id", "case-1")
	v.Expect(".graph", `e.closest(".case").id`, "case-1")
	for _, node := range [][2]string{{"case-1-alert-2", markupID}, {"case-1-contact-1", markupPayer}} {
		link, row := fmt.Sprintf(".graph [href='#%s']", node[0]), "#"+node[0]
		v.Expect(link, `e.querySelector("title, text").textContent`, node[1])
		v.press(link)
		v.Expect(row+":target:focus th", innerText, node[1])
		v.Expect(row, uncovered, "true")
	}
	v.press("#case-1 > summary")
	v.press("#case-2 > summary")
	v.Expect(".graph", `e.closest(".case").id`, "case-2")
	v.press(".graph [href^='#case-2-payments']") // the own funds node links to a collapsed table
	v.Expect("table:target caption", uncovered, "true")

	v.press("#table [href='#case-3']")
	v.Expect(".graph", `e.closest(".case").id`, "case-2", "case-3")
	v.Expect("#case-3:target > summary", uncovered, "true")

	v.fill("#amount", "1e5") // case 1 reaches this amount only with the payment between its alerts
	v.expectVisible(t, "1 3", "big", ibanID, markupID)
	v.press("#table [href='#case-1']")
	v.Expect("#case-1[open]:target > summary", uncovered, "true")
}

// emulate sets the CSS media type, the colour scheme and whether scripts run. The viewport is short
// enough that following a link scrolls the page, and wide enough for the sticky top bar.
func emulate(medium, scheme string, scripts bool) chromedp.Action[chromedp.Void] {
	return chromedp.Steps(chromedp.EmulateViewport(1100, 320), chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		if _, err := cdp.Call(ctx, t, emulation.SetScriptExecutionDisabled,
			emulation.SetScriptExecutionDisabledParams{Value: !scripts}); err != nil {
			return err
		}
		_, err := cdp.Call(ctx, t, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: medium,
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
		return err
	}))
}

// TestBrowser exercises the report page in Chromium with real key and mouse events.
func TestBrowser(t *testing.T) {
	long.Test(t)
	browser, result := pagetest.NewBrowser(t), fourCases(t)
	html := bytes.ReplaceAll(result.html(), []byte(`id="case-`), []byte(`id="number-`))
	for _, c := range result.Cases() { // replace references with case numbers to keep selectors readable
		html = bytes.ReplaceAll(html, []byte(c.Reference), fmt.Append(nil, "case-", c.Number))
	}
	open := func(t *testing.T, medium, scheme string, scripts bool) visitor {
		t.Helper()
		v := visitor{Tab: browser.Open(t, html, emulate(medium, scheme, scripts)), t: t}
		v.expectAllVisible(t)
		return v
	}
	for name, task := range map[string]func(visitor, *testing.T){
		"filters": visitor.testFilters, "sorting": visitor.testSorting, "links": visitor.testLinks,
	} {
		for device, keyboard := range map[string]bool{"mouse": false, "keyboard": true} {
			t.Run(name+" by "+device, func(t *testing.T) {
				v := open(t, "screen", "light", true)
				v.keyboard = keyboard
				task(v, t)
			})
		}
	}
	t.Run("focus is not under the bar", func(t *testing.T) {
		v := open(t, "screen", "light", true)
		v.Click("#table thead button")
		for _, number := range []string{"4", "3", "2", "1"} {
			v.Reach("#case-" + number + " > summary")
			if !slices.Equal(v.Values(":focus", uncovered), []string{"true"}) {
				t.Errorf("case %s has the focus, and is covered", number)
			}
		}
	})
	t.Run("an earlier reference is found", func(t *testing.T) {
		v := open(t, "screen", "light", true)
		v.fill("#search", result.reference([]string{markupID}))
		v.Expect(".case", "e.id", "case-1")
	})
	t.Run("names as given", func(t *testing.T) {
		v := open(t, "screen", "light", true)
		v.Click("#case-1 .payments > summary")
		for selector, name := range map[string]string{
			"#case-1-alert-2 th": markupID, "#case-1-contact-1 th": markupPayer, "#case-1-contact-1 td": markupBank,
			"#case-1 .graph text": markupPayer, "#case-1 .payments td": markupKind, "#table bdi": markupLabel,
		} {
			if shown := v.Values(selector, "e.innerText ?? e.textContent"); !slices.Contains(shown, name) {
				t.Errorf("%s shows %q, and not %q", selector, shown, name)
			}
		}
	})
	t.Run("without JavaScript", func(t *testing.T) {
		v := open(t, "screen", "light", false)
		v.Expect("input, select, button", "e.outerHTML")
		v.Click("#case-4 > summary")
		v.Expect(".graph", `e.closest(".case").id`, "case-1", "case-4")
		v.Click(".graph [href='#case-4-contact-1']")
		v.Expect(":target th", innerText, "friend")
		v.Expect(":target", uncovered, "true")
	})
	for _, scheme := range []string{"light", "dark"} {
		t.Run(scheme, func(t *testing.T) {
			v := open(t, "screen", scheme, true)
			v.Expect("body", `getComputedStyle(e).backgroundColor.match(/\d+/)[0] < 128 ? "dark" : "light"`, scheme)
			for _, number := range []string{"2", "3", "4"} {
				v.Click("#case-" + number + " > summary")
			}
			v.Expect(".graph", `e.closest(".case").id`, "case-1", "case-2", "case-3", "case-4")
			v.Expect("#table .status", innerText, "reported", "new", "repeated", "new", "cleared")
			const texts = ".status, .graph text"
			names := v.Values(texts, "e.outerHTML")
			for i, value := range v.Values(texts, contrast) {
				if ratio, err := strconv.ParseFloat(value, 64); err != nil || !(ratio >= 4.5) {
					t.Errorf("%s has a contrast of %s", names[i], value)
				}
			}
		})
	}
	t.Run("a long chain fits its frame", func(t *testing.T) {
		const length = 10
		accounts, payments := "a0,1,\n", ""
		for i := 1; i < length; i++ {
			accounts += fmt.Sprintf("a%d,1,\n", i)
			payments += fmt.Sprintf("a%d,here,a%d,here,9000,0,\n", i-1, i)
		}
		r := Draft(Alone(read(t, ledgertest.Rules().Itemized(), accounts, payments), banks, []float64{0.5}))
		v := visitor{Tab: browser.Open(t, r.html(), emulate("screen", "light", true)), t: t}
		v.Expect(".graph", "e.parentElement.scrollWidth <= e.parentElement.clientWidth", "true")
		v.Expect(".graph rect", framed, slices.Repeat([]string{"true"}, length)...)
	})
	t.Run("large amounts stay in their cells", func(t *testing.T) {
		l := read(t, ledgertest.Rules().Itemized(), "a,0.5,\n",
			"x,there,a,here,866107484000,0,\na,here,y,there,818159139000,0,\n")
		v := visitor{Tab: browser.Open(t, Draft(Alone(l, banks, []float64{0.5})).html(), emulate("screen", "light",
			true)), t: t}
		v.Expect(".case > summary .figure", "e.scrollWidth <= e.clientWidth", "true", "true")
	})
	t.Run("print", func(t *testing.T) {
		v := open(t, "print", "dark", true)
		v.Expect(".case :is(.graph, [id$='-alert-1'])", `e.closest(".case").id`,
			"case-1", "case-1", "case-2", "case-2", "case-3", "case-3", "case-4", "case-4")
		v.Expect("input, select", "e.outerHTML")
		v.Expect("body", "getComputedStyle(e).backgroundColor", "rgb(255, 255, 255)")
		if pdf := pagetest.Run(v.Tab, chromedp.PrintToPDF()); !bytes.HasPrefix(pdf, []byte("%PDF-")) {
			t.Errorf("no PDF: %.20q", pdf)
		}
	})
}

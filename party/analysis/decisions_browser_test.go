package analysis

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"riskprop/party/internal/page/pagetest"
	"riskprop/party/partytest/long"
)

// Lines that the buttons of [separateCases] produce.
const (
	reported1 = "acc1,reported,2026-11-09\n"
	cleared1  = "acc1,cleared,2026-11-09\n"
	cleared2  = "acc2,cleared,2026-11-20\n"
	reported4 = "acc4,reported,2026-11-04\n"
)

// deskPage returns the report of [separateCases].
func deskPage(t *testing.T, moreLabels string) []byte { return separateCases(t, moreLabels).html() }

// withoutCase returns page without the case of account id, as if that were no longer an alert.
func withoutCase(page []byte, id string) []byte {
	return regexp.MustCompile(`(?s)<details class="case".*?</details>\n</details>`).ReplaceAllFunc(page,
		func(details []byte) []byte {
			if bytes.Contains(details, []byte("<bdi>"+id+"</bdi>")) {
				return nil
			}
			return details
		})
}

// desk is a visitor whose report is a file, beside an unrelated page other.html.
type desk struct {
	visitor
	dir string
}

// newDesk opens a report from a file:// URL, or from a server, which enables the back/forward
// cache.
func newDesk(t *testing.T, browser pagetest.Browser, served bool) desk {
	d := desk{dir: t.TempDir()}
	d.t = t
	d.write("report.html", deskPage(t, ""), time.Now().Add(-time.Hour))
	d.write("other.html", []byte("<title>other</title>"), time.Now())
	base := "file://" + filepath.ToSlash(d.dir)
	if served {
		server := httptest.NewServer(http.FileServer(http.Dir(d.dir)))
		t.Cleanup(server.Close)
		base = server.URL
	}
	d.Tab = browser.OpenURL(t, base+"/report.html")
	return d
}

func (d desk) write(name string, page []byte, modified time.Time) {
	path := filepath.Join(d.dir, name)
	if err := os.WriteFile(path, page, 0o600); err != nil {
		d.t.Fatal(err)
	}
	if err := os.Chtimes(path, modified, modified); err != nil {
		d.t.Fatal(err)
	}
}

// await polls a JavaScript expression until it has the value want.
func (d desk) await(expression, want string) {
	d.t.Helper()
	for start := time.Now(); d.Try(expression) != want; time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > 20*time.Second {
			d.t.Fatalf("%s is %q, want %q", expression, d.Try(expression), want)
		}
	}
}

func (d desk) reload() {
	d.t.Helper()
	d.Try("window.stale = true, location.reload()")
	d.await("window.stale ?? document.readyState", "complete")
}

// rebuild replaces the report, and reloads it.
func (d desk) rebuild(page []byte) {
	d.t.Helper()
	d.write("report.html", page, time.Now().Add(time.Minute)) // pages see only whole seconds
	d.reload()
}

// navigate runs script, and waits for the URL to end with the given file name and fragment.
func (d desk) navigate(script, end string) {
	d.t.Helper()
	d.Try(script)
	d.await(`location.href.split("/").pop() + " " + document.readyState`, end+" complete")
}

func (d desk) follow(fragment string) {
	d.t.Helper()
	d.Click(fmt.Sprintf("nav [href=%q]", fragment))
	d.await("location.hash", fragment)
}

// button returns the selector of the button that produces line.
func button(line string) string {
	return fmt.Sprintf("button[value=%q]", strings.NewReplacer(",", "%2C", "\n", "%0A").Replace(line))
}

func (d desk) decide(lines ...string) {
	d.t.Helper()
	for _, line := range lines {
		d.Values("body", fmt.Sprintf("e.querySelector(%q).closest('.case').open = true", button(line)))
		d.Click(button(line))
	}
}

// expectBar checks the lines to add and the lines to remove. With neither, the bar must be hidden.
func (d desk) expectBar(add, remove string) {
	d.t.Helper()
	d.await(`document.querySelector("#lines").value`, add)
	d.await(`document.querySelector("#retracted bdi").textContent`, remove)
	d.await(`document.querySelector("#decisions").hidden`, fmt.Sprint(add+remove == ""))
}

func (d desk) expectPressed(lines string) {
	d.t.Helper()
	d.await(`[...document.querySelectorAll("[aria-pressed=true]")].map(e => decodeURIComponent(e.value)).join("")`,
		lines)
}

func (d desk) copyLines() {
	d.t.Helper()
	d.Click("#copy")
	d.expectUnloadWarning("false")
}

func TestDecisionsSurviveNavigationInBrowser(t *testing.T) {
	long.Test(t)
	browser := pagetest.NewBrowser(t)
	for name, task := range map[string]func(desk){
		"reload": func(d desk) {
			d.decide(reported1, cleared2)
			d.reload()
			d.expectBar(reported1+cleared2, "")
			d.expectPressed(reported1 + cleared2)
			d.Expect(".progress:not(:empty)", `e.innerText.match(/\d+/g)`, "1,1", "1,1")
			d.expectUnloadWarning("true")
			d.copyLines()
			d.reload()
			d.expectUnloadWarning("false")
			d.decide(reported1)
			d.reload()
			d.expectBar(cleared2, reported1)
		},
		"links": func(d desk) {
			d.decide(reported1)
			d.follow("#ask")
			d.follow("#ask") // replaces the entry
			d.reload()
			d.expectBar(reported1, "")
			d.decide(reported1, cleared2)
			d.reload()
			d.navigate("history.back()", "report.html")
			d.reload()
			d.expectBar(cleared2, "")
			d.decide(cleared1)
			d.navigate("history.forward()", "report.html#ask")
			d.reload()
			d.expectPressed(cleared1 + cleared2)
		},
		"another page": func(d desk) {
			d.decide(reported1)
			d.navigate(`location = "other.html"`, "other.html")
			d.await(`/acc1/.test(JSON.stringify([history.state, localStorage, sessionStorage, document.cookie, name,
				navigation.entries().map(e => e.getState())]))`, "false")
			d.navigate("history.back()", "report.html")
			d.expectBar(reported1, "")
			d.expectPressed(reported1)
		},
		"a jump from another page to an older entry": func(d desk) {
			d.decide(reported1)
			d.follow("#ask")
			d.follow("#about")
			d.decide(cleared1, cleared2)
			d.navigate(`location = "other.html"`, "other.html")
			d.Try("history.go(-3)")
			d.expectBar(cleared1+cleared2, "")
			d.navigate("history.go(-2)", "report.html")
			d.reload()
			d.expectBar(cleared1+cleared2, "")
			d.await("location.hash", "")
		},
		"rate limits": func(d desk) {
			// Chromium ignores excess calls, and other browsers throw.
			for _, refusal := range []string{"{}", "{ throw new DOMException('', 'SecurityError') }"} {
				d.Try("history.replaceState = () => " + refusal)
				d.decide(reported1)
				want := d.Try(`document.querySelector("#lines").value`)
				d.Try("window.before = JSON.stringify(history.state), delete history.replaceState")
				d.await("JSON.stringify(history.state) !== before", "true")
				d.reload()
				d.expectBar(want, "")
			}
			d.Try("window.calls = 0, history.replaceState = (...all) => " +
				"(calls++, History.prototype.replaceState.apply(history, all))")
			d.Try(fmt.Sprintf("Array(301).fill().map(() => document.querySelector(%q).click())", button(cleared2)))
			d.await("calls", "1")
		},
	} {
		for origin, served := range map[string]bool{"file": false, "server": true} {
			t.Run(name+" from a "+origin, func(t *testing.T) { task(newDesk(t, browser, served)) })
		}
	}
}

func TestDecisionsOnRebuiltPageInBrowser(t *testing.T) {
	long.Test(t)
	browser := pagetest.NewBrowser(t)
	for name, task := range map[string]func(desk){
		"a recorded decision leaves for good": func(d desk) {
			d.decide(reported1, cleared2, reported4)
			d.follow("#ask")
			d.rebuild(deskPage(d.t, reported1)) // the other cases get new numbers
			d.expectBar(cleared2+reported4, "")
			d.expectPressed(cleared2 + reported4)
			d.rebuild(deskPage(d.t, reported1+cleared2+reported4))
			d.expectBar("", "")
			d.expectUnloadWarning("false")
			d.navigate("history.back()", "report.html")
			d.rebuild(deskPage(d.t, ""))
			d.expectBar("", "")
		},
		"an unlisted alert stays until it is recorded": func(d desk) {
			d.decide(cleared2, reported4)
			unlisted := func(labels string) []byte {
				return withoutCase(withoutCase(deskPage(d.t, labels), "acc2"), "acc4")
			}
			d.rebuild(unlisted("")) // acc4 has the status reported, but from October
			d.expectBar(cleared2+reported4, "")
			d.expectUnloadWarning("true")
			d.rebuild(bytes.ReplaceAll(deskPage(d.t, ""), []byte("acc2"), []byte("acc9")))
			d.expectBar(cleared2+reported4, "")
			d.expectPressed(reported4)
			d.rebuild(unlisted(cleared2 + reported4))
			d.expectBar("", "")
		},
		"a changed decision stays": func(d desk) {
			d.decide(reported1)
			d.copyLines()
			d.decide(cleared1)
			d.rebuild(deskPage(d.t, reported1))
			d.expectBar(cleared1, "")
			d.expectUnloadWarning("true")
			d.rebuild(deskPage(d.t, reported1+cleared1))
			d.expectBar("", "")
		},
		"a decision without a button can be discarded": func(d desk) {
			d.decide(cleared1, cleared2)
			d.rebuild(deskPage(d.t, reported1))
			d.Expect("#stray bdi", "e.textContent", cleared1)
			d.Click("#discard")
			d.reload()
			d.expectBar(cleared2, "")
		},
		"every saved line of an undone decision is named": func(d desk) {
			d.decide(reported1)
			d.copyLines()
			d.decide(cleared1)
			d.copyLines()
			d.decide(cleared1)
			d.expectBar("", reported1+cleared1)
			d.rebuild(deskPage(d.t, reported1+cleared1))
			d.expectBar("", reported1+cleared1)
			d.rebuild(deskPage(d.t, ""))
			d.expectBar("", "")
		},
		"another month or bank has its own decisions": func(d desk) {
			d.decide(reported1)
			for _, change := range [][2]string{{"2026-11", "2026-12"}, {`"here `, `"there `}} {
				d.rebuild(bytes.ReplaceAll(deskPage(d.t, ""), []byte(change[0]), []byte(change[1])))
				d.expectBar("", "")
				d.expectPressed("")
				d.Click("button.cleared")
			}
			d.rebuild(deskPage(d.t, ""))
			d.expectBar(reported1, "")
		},
		"copying the command restores the prompt": func(d desk) {
			copyCommand := func() {
				d.Click("#decisions .command")
				d.Values("body", `e.dispatchEvent(new Event("copy", {bubbles: true}))`)
			}
			d.decide(reported1)
			d.copyLines()
			copyCommand()
			d.expectUnloadWarning("true")
			d.download("outcomes-here-2026-11.csv")
			d.copyLines()
			copyCommand()
			d.expectUnloadWarning("false")
		},
		"copying a part of the lines restores the prompt": func(d desk) {
			d.decide(reported1)
			d.copyLines()
			d.Values("#lines", `(e.setSelectionRange(1, 3), e.dispatchEvent(new Event("copy", {bubbles: true})))`)
			d.expectUnloadWarning("true")
		},
		"the keyboard copies from beside a decision": func(d desk) {
			d.keyboard = true
			d.press(button(cleared1))
			d.expectUnloadWarning("true")
			d.Type("\t" + kb.Enter)
			d.expectUnloadWarning("false")
			d.Expect(".alerts :focus", uncovered, "true")
		},
	} {
		t.Run(name, func(t *testing.T) { task(newDesk(t, browser, false)) })
	}
}

func TestNarrowPagesInBrowser(t *testing.T) {
	long.Test(t)
	browser := pagetest.NewBrowser(t)
	for _, width := range []int64{400, 780, 860, 960, 1030, 1100} {
		t.Run(fmt.Sprint("buttons at ", width), func(t *testing.T) {
			tab := browser.Open(t, widePage(t, "MT84MALT011000012345MTLCAS%05d"), chromedp.EmulateViewport(width, 800))
			v := visitor{Tab: tab, t: t}
			v.Expect(".choices", `e.getBoundingClientRect().right <= e.closest(".scroll").getBoundingClientRect().right`,
				"true", "true", "true", "true")
		})
	}
	t.Run("the bar does not hide the focus", func(t *testing.T) {
		v := visitor{Tab: browser.Open(t, deskPage(t, ""), chromedp.EmulateViewport(400, 700)), t: t, keyboard: true}
		v.Reach(button(reported1))
		v.Values(":focus", `e.scrollIntoView({block: "end"})`)
		v.Type(kb.Enter)
		for range 8 {
			v.Expect(":focus", uncovered, "true")
			v.Type("\t")
		}
		v.press(button(reported1)) // no decision is left to prompt about
	})
}

func TestSearchOutsideCasesInBrowser(t *testing.T) {
	long.Test(t)
	v := visitor{Tab: pagetest.NewBrowser(t).Open(t, deskPage(t, ""), chromedp.EmulateViewport(1200, 600)), t: t}
	const hints = "#only-accounts, #nowhere"
	v.Expect(hints, "e.id")
	v.search("acc1")
	v.Expect(hints, "e.id")
	v.search("acc6")
	v.Expect(hints, "e.id", "nowhere")
	v.search("acc5")
	v.Expect(hints, "e.id", "only-accounts")
	v.Click("#only-accounts a")
	v.Expect("#table tbody tr", uncovered, "true")
}

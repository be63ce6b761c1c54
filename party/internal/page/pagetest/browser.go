package pagetest

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"riskprop/party/partytest/long"
)

// Missing ends a test because a required Debian package is not installed. The test fails if slow
// tests are enabled, and is skipped otherwise.
func Missing(t *testing.T, debian string, err error) {
	t.Helper()
	stop := t.Skipf
	if long.Enabled() {
		stop = t.Fatalf
	}
	stop("install %s, on Debian with apt-get install %[1]s: %v", debian, err)
}

// Browser is a headless Chromium.
type Browser struct{ ctx context.Context }

// NewBrowser starts a browser that is stopped when the test ends.
func NewBrowser(t *testing.T) Browser {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		Missing(t, "chromium", err)
	}
	home, err := os.MkdirTemp("", "browser")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) }) // may fail while browser subprocesses are still writing
	ctx, stop := chromedp.NewExecAllocator(t.Context(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.UserDataDir(home), chromedp.Env("HOME="+home, "TMPDIR="+home),
		chromedp.StartTimeout(2*time.Minute), chromedp.DisableGPU, chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-smooth-scrolling", true))...)
	t.Cleanup(stop)
	ctx, stop = chromedp.NewContext(ctx)
	t.Cleanup(stop)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatal(err)
	}
	return Browser{ctx}
}

// Tab is a browser tab with a loaded page. Its methods fail the test on error.
type Tab struct {
	t   *testing.T
	ctx context.Context
}

// Open serves html, runs the prepare actions and loads the page. The test fails if the page makes a
// further request, throws an exception, opens a dialog or logs to the console. Content security
// policy violations are logged there too. Open replaces the previous page, whose test must have
// ended.
func (b Browser) Open(t *testing.T, html []byte, prepare ...chromedp.Action[chromedp.Void]) Tab {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(html)
	}))
	t.Cleanup(server.Close)
	ctx, stop := context.WithTimeout(b.ctx, 2*time.Minute)
	var mu sync.Mutex
	var events []string
	err := chromedp.Listen(ctx, func(event any) {
		mu.Lock()
		defer mu.Unlock()
		switch e := event.(type) {
		case *network.EventRequestWillBeSent:
			if !strings.HasSuffix(e.Request.URL, "/favicon.ico") { // browsers request the favicon automatically
				events = append(events, "request "+e.Request.URL)
			}
		case *log.EventEntryAdded:
			events = append(events, "log "+e.Entry.Text)
		case *runtime.EventConsoleAPICalled:
			events = append(events, fmt.Sprint("console.", e.Type))
		case *runtime.EventExceptionThrown:
			events = append(events, (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error())
		case *page.EventJavascriptDialogOpening:
			events = append(events, "dialog "+e.Message)
			stop() // an open dialog would block the page
		}
	})
	t.Cleanup(func() {
		stop()
		mu.Lock()
		defer mu.Unlock()
		if !slices.Equal(events, []string{"request " + server.URL + "/"}) {
			t.Errorf("the browser is to load the page and no more, and has seen %q", events)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	tab := Tab{t, ctx}
	Run(tab, chromedp.Steps(append(prepare, chromedp.Navigate(server.URL))...))
	return tab
}

// OpenURL loads url in a new tab, in which the test may reload and navigate. It accepts any dialog,
// such as the prompt on leaving. The test fails if a page throws an exception.
func (b Browser) OpenURL(t *testing.T, url string) Tab {
	t.Helper()
	ctx, closeTab := chromedp.NewContext(b.ctx)
	t.Cleanup(closeTab)
	ctx, stop := context.WithTimeout(ctx, 2*time.Minute)
	t.Cleanup(stop)
	err := chromedp.Listen(ctx, func(event any) {
		switch e := event.(type) {
		case *runtime.EventExceptionThrown:
			t.Error(&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails})
		case *page.EventJavascriptDialogOpening:
			go chromedp.Do(ctx, chromedp.Func(acceptDialog)) // on failure, the blocked page times out
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	tab := Tab{t, ctx}
	Run(tab, chromedp.Navigate(url))
	return tab
}

func acceptDialog(ctx context.Context, target *chromedp.Target) error {
	_, err := cdp.Call(ctx, target, page.HandleJavaScriptDialog, page.HandleJavaScriptDialogParams{Accept: true})
	return err
}

// Try evaluates a JavaScript expression. It returns "" on any error, as occurs during a navigation.
func (tab Tab) Try(expression string) string {
	value, _ := chromedp.Run(tab.ctx, chromedp.Evaluate[string]("String("+expression+")"))
	return value
}

// Run runs an action in a tab, and returns its result.
func Run[T any](tab Tab, action chromedp.Action[T]) T {
	tab.t.Helper()
	result, err := chromedp.Run(tab.ctx, action)
	if err != nil {
		tab.t.Fatal(err)
	}
	return result
}

// Values evaluates a JavaScript expression for each visible element matching selector. The
// expression refers to the element as e.
func (tab Tab) Values(selector, expression string) []string {
	tab.t.Helper()
	const script = `[...document.querySelectorAll(%q)].filter(e => e.checkVisibility()).map(e => String(%s))`
	return Run(tab, chromedp.Evaluate[[]string](fmt.Sprintf(script, selector, expression)))
}

// Printed prints the page to a PDF, and returns its text.
func (tab Tab) Printed() string {
	tab.t.Helper()
	convert := exec.Command("pdftotext", "-raw", "-", "-")
	if convert.Err != nil {
		Missing(tab.t, "poppler-utils", convert.Err)
	}
	convert.Stdin = bytes.NewReader(Run(tab, chromedp.PrintToPDF()))
	text, err := convert.Output()
	if err != nil {
		tab.t.Fatal(err)
	}
	return string(text)
}

// Browse opens a page in a new browser and returns the resulting DOM as HTML; see [Browser.Open].
func Browse(t *testing.T, html []byte) string {
	t.Helper()
	return NewBrowser(t).Open(t, html).Values("html", "e.outerHTML")[0]
}

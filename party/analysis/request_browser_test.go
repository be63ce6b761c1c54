package analysis_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"riskprop/party/config"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/partytest/long"
)

func TestRequestFitsNarrowBrowser(t *testing.T) {
	long.Test(t)
	withIBANs := strings.NewReplacer("H1", "MT84MALT011000012345MTLCAST001S", "T1", "NL91ABNA0417164300",
		"9000.50", "1900000.50").Replace
	r := requestResult(t, config.Parameters{}, "here", withIBANs(requestScores), withIBANs(requestPayments))
	html := requestsOf(t, r, withIBANs(requestChoice), false, 71)["here-to-there.html"]
	tab := pagetest.NewBrowser(t).Open(t, []byte(html), chromedp.EmulateViewport(400, 800))
	if got := tab.Values("html, table", "e.getBoundingClientRect().left + e.scrollWidth <= 400"); !slices.Equal(got,
		[]string{"true", "true"}) {
		t.Errorf("the page and its table fit: %v", got)
	}
}

package htmlreport

import "testing"

// Updating a notice must preserve the rest of the page, including lookalike tags in CSS and HTML
// comments.
func TestNoticesInAStoredPage(t *testing.T) {
	const (
		top    = "<!DOCTYPE html>\r\n<style>/* <main> */</style><!-- <span id=\"reason\">x</span> --><BODY>&#160;<main>"
		rest   = `</span><h1>Cases</h1><p>text</p></main>`
		reason = "\n" + `<span id="reason">`
		plain  = top + reason + "late" + rest
	)
	page := []byte(top + "\n" + `<p id="superseded" class="warning"><strong>Old.</strong></p>` + reason + "late" + rest)
	for _, by := range []string{"run-2", "run-2", "run-3", "", ""} {
		page = SetSuperseded(page, by)
		if want := top + string(supersededBanner(by)) + reason + "late" + rest; string(page) != want {
			t.Errorf("superseded by %q: %s", by, page)
		}
	}
	if got, _ := SetLocalReason([]byte(plain), "<b>"); string(got) != top+reason+"&lt;b&gt;"+rest {
		t.Errorf("with another reason: %s", got)
	}
}

func TestNoticesInADamagedPage(t *testing.T) {
	for _, page := range []string{"", "<mai", `<span id="reason">cut`, `<p id="superseded"><h1>Cases</h1><p>text</p>`} {
		if got := SetSuperseded([]byte(page), "run-2"); string(got) != page {
			t.Errorf("%q became %q", page, got)
		}
		if _, found := SetLocalReason([]byte(page), "late"); found {
			t.Errorf("%q has a reason", page)
		}
	}
}

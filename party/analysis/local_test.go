package analysis

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party/internal/page/pagetest"
)

// The reason for a local report may quote another member, so it must stay HTML-escaped however
// often it is rewritten.
func TestLocalReason(t *testing.T) {
	r, dir := sample(t, ""), t.TempDir()
	r.Run.Local = &Local{Reason: "</span> first", Inputs: "x"}
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	for _, reason := range []string{`</span><script>$1</script><span id="reason">`, "two\nlines", "last"} {
		mark := Local{Reason: reason, Inputs: "x"}
		if err := mark.Write(dir); err != nil || ReadLocal(dir) != mark {
			t.Fatal(ReadLocal(dir), err)
		}
		page, _ := os.ReadFile(filepath.Join(dir, "local-report.html"))
		pagetest.Check(t, page)
		r.Run.Local = &mark
		if got := pagetest.Read(t, page).Text; got != pagetest.Read(t, r.html()).Text ||
			!strings.Contains(got, strings.ReplaceAll(reason, "\n", " ")) {
			t.Errorf("with %q, the edited page is not the rendered one: %s", reason, got)
		}
	}
}

// FindPrevious ignores a local report, even one that has been moved in among the joint runs.
func TestFindPreviousIgnoresLocalReport(t *testing.T) {
	earlier, later := sample(t, ""), sample(t, "")
	dir := t.TempDir()
	earlier.Run.Parameters["covers"] = "2026-01"
	later.Run.Parameters["covers"] = "2026-02"
	for _, mark := range []*Local{nil, {}} {
		earlier.Run.Local = mark
		if err := earlier.Write(filepath.Join(dir, "run-2026-01")); err != nil {
			t.Fatal(err)
		}
		if found := later.FindPrevious(dir); (found == "") != (mark != nil) {
			t.Errorf("with the mark %v, it finds %q", mark, found)
		}
	}
}

package analysis_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
)

// labelledPage returns the November 2026 report and the label warnings, given the space-separated
// lines of a labels file.
func labelledPage(t *testing.T, lines string) (page, warnings string) {
	t.Helper()
	r := labelledResult(t, lines)
	return requestTexts(t, r.ReportFiles(""))[store.ReportFile], strings.Join(r.Labels().Warnings.Texts(), "\n")
}

func labelledResult(t *testing.T, lines string) *analysis.Report {
	t.Helper()
	r := requestSample(t)
	r.Limits().Capacity = 4
	r.Folder = filepath.Dir(requestFile(t, store.LabelsFile, "id,label,date\n"+strings.ReplaceAll(lines, " ", "\n")))
	if err := r.ReadLabels(); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestDoubtfulLabelsAreNamedByLine(t *testing.T) {
	t.Parallel()
	withdrawal := regexp.MustCompile(`csv:\d+: this clearance withdraws`)
	place := regexp.MustCompile(`csv:\d+`)
	for lines, want := range map[string]string{
		"H1,SAR,2026-11-02 H1,cleared,2026-11-02":                    "",
		"H1,SAR,2026-11-02 H1,cleared,2026-11":                       "",
		"H1,SAR,2026-10-02 H1,cleared,2026-11-05":                    "",
		"H1,SAR,2026-11-02 H1,cleared,2026-11-05":                    "csv:3",
		"H1,SAR,2026-11 H1,cleared,2026-11-05":                       "csv:3",
		"H1,SAR, H1,cleared,2026-11":                                 "csv:3",
		"H1,SAR,2026-11-02 H1,cleared,2026-11-05 H1,cleared,2026-11": "",
		"H1,SAR,2026-11-02 H1,cleared,2026-11-05 H1,SAR,2026-11-02":  "",
		"H1,SAR,2026-11 typo,SAR,2026-11 closed,SAR,2026-10":         "csv:3",
		"H1,SAR,2026-11 H2,SAR,Oct-26":                               "csv:3",
		"H1,SAR,2062-11-02 H2,cleared,2062-11":                       "csv:2 csv:3",
	} {
		page, warnings := labelledPage(t, lines)
		if strings.Contains(page, "typo") {
			t.Errorf("%s: the page stores an account that the month lacks", lines)
		}
		warnings = withdrawal.ReplaceAllString(warnings, "") // withdrawal notices do not appear on the page
		for _, text := range []string{page, warnings} {
			if got := strings.Join(place.FindAllString(text, -1), " "); got != want {
				t.Errorf("%s: %q, want %q", lines, got, want)
			}
		}
	}
}

func TestEarlierReportIsAtTheTop(t *testing.T) {
	t.Parallel()
	const closed = "H1,SAR,2026-11 H2,SAR,2026-11 H4,SAR,2026-11 H3,SAR,2026-10-08 "
	for line, want := range map[string]bool{"": true, "H3,SAR,2026-11": false, "H3,cleared,2026-11": false} {
		page, _ := labelledPage(t, closed+line)
		top, rest, _ := strings.Cut(page, "</header>")
		if strings.Contains(top, ">H3<") != want || strings.Contains(top, ">H1<") {
			t.Errorf("%q: the top names the wrong accounts", line)
		}
		if strings.Contains(rest, "2026-10-08") != want || strings.Contains(rest, " --all</code>") != want {
			t.Errorf("%q: the case has the wrong mark or command", line)
		}
	}
}

// An undated "reported" label is treated as an earlier report if it existed before the run.
func TestUndatedReportIsAtTheTop(t *testing.T) {
	t.Parallel()
	for _, known := range []bool{true, false} {
		r := labelledResult(t, "H3,SAR,")
		if known {
			r.Freeze()
		}
		top, _, _ := strings.Cut(requestTexts(t, r.ReportFiles(""))[store.ReportFile], "</header>")
		if strings.Contains(top, ">H3<") != known {
			t.Errorf("known before the run: %t, but the top says otherwise", known)
		}
	}
}

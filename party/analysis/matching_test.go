package analysis_test

import (
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
)

func TestNearlyAllAmountsDiffer(t *testing.T) {
	t.Parallel()
	for match, want := range map[analysis.Match]bool{
		{AmountsDiffer: 4643}:                   true,
		{AmountsDiffer: 90, Agreed: 10}:         true,
		{AmountsDiffer: 5, UnmatchedEdges: 0.5}: true,
		{AmountsDiffer: 50, Agreed: 50}:         false, // one bank deducts fees
		{AmountsDiffer: 2}:                      false,
		{UnmatchedEdges: 1}:                     false,
	} {
		r := requestSample(t)
		r.Run.Matching = []analysis.Match{match}
		page := requestTexts(t, r.ReportFiles(""))[store.ReportFile]
		warning := match.Warning("here")
		if strings.Contains(warning, "cents") != want || strings.Contains(page, "in cents") != want ||
			strings.Contains(warning, "unmatched") != match.Poor() {
			t.Errorf("%+v: %q, or the report differs", match, warning)
		}
	}
}

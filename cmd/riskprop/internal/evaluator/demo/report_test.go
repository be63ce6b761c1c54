package demo

import (
	"testing"

	"riskprop/party/ledger"
)

// largestRises returns up to five accounts whose scores rose, largest increase first.
func TestLargestRises(t *testing.T) {
	var scores []ledger.Score
	for i, final := range []float64{0.1, 0.9, 0.5, 0.4, 0.05, 0.7, 0.6, 0.2, 0.5} {
		scores = append(scores, ledger.Score{ID: string(rune('a' + i)), Initial: 0.1, Final: final})
	}
	got := ""
	for _, s := range largestRises(scores) {
		got += s.ID
	}
	if got != "bfgci" {
		t.Errorf("%s, want bfgci", got)
	}
	if largestRises(nil) != nil {
		t.Error("rises of no account")
	}
}

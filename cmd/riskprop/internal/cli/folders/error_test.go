package folders

import (
	"math"
	"slices"
	"testing"

	"riskprop/exampledata"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/plain"
)

func TestLargestError(t *testing.T) {
	in, err := New("example", "", exampledata.Folders(), config.Parameters{}.Rules())
	if err != nil {
		t.Fatal(err)
	}
	delta := []float64{0.5}
	results := plain.Propagate(in.Ledgers, delta, in.Periods())
	results[1].Scores[2].Final -= 0.25
	results[2].Scores[0].Final += 0.125
	if got := in.LargestError(plain.Options{Delta: delta}, results); !(math.Abs(got-0.25) <= 1e-15) {
		t.Errorf("%v, want 0.25", got)
	}
}

// With alert_share, if a different account's score is released, the error is the difference between
// the two released scores.
func TestLargestErrorWithDifferentAlert(t *testing.T) {
	in, err := New("example", "", exampledata.Folders(), config.Parameters{}.Rules())
	if err != nil {
		t.Fatal(err)
	}
	o := plain.Options{Delta: []float64{0.5}, Periods: in.Periods(), AlertShare: 0.001}
	for _, gap := range []float64{0, 0.125} {
		results := plain.Join(in.Ledgers).Run(o)
		scores := results[0].Scores
		alert := slices.IndexFunc(scores, func(s ledger.Score) bool { return !s.Local })
		other := (alert + 1) % len(scores)
		scores[other] = ledger.Score{Final: scores[alert].Final - gap}
		scores[alert] = ledger.Score{Local: true}
		if got := in.LargestError(o, results); !(math.Abs(got-gap) <= 1e-15) {
			t.Errorf("%v, want %v", got, gap)
		}
	}
}

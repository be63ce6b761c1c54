package folders

import (
	"math"
	"testing"

	"riskprop/party/config"
	"riskprop/party/plain"
)

func TestLargestError(t *testing.T) {
	in, err := Read("", config.Parameters{}.Rules())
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

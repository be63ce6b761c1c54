package learn

import (
	"math"
	"testing"

	"github.com/google/differential-privacy/go/v3/noise"
	"gonum.org/v1/gonum/stat"

	"riskprop/party/bank/learn"
)

// The noise sampler cannot be seeded, so the tolerances exceed eight standard errors to avoid
// flakiness.
func TestAddNoise(t *testing.T) {
	const sum, sensitivity = 5_000_000, 280_000
	sigma := noise.SigmaForGaussian(1, sensitivity, learn.Epsilon, learn.Delta)
	if !(math.Abs(sigma/sensitivity-1.39) <= 0.01) {
		t.Errorf("the deviation should be %v times the sensitivity", sigma/sensitivity)
	}
	draws := make([]float64, 2000)
	for i := range draws {
		x, err := addNoise(sum, sensitivity)
		if err != nil {
			t.Fatal(err)
		}
		draws[i] = float64(x-sum) / sigma
	}
	if mean, deviation := stat.MeanStdDev(draws, nil); !(math.Abs(mean) <= 0.2 && math.Abs(deviation-1) <= 0.15) {
		t.Errorf("in units of σ, the noise has the mean %v and the deviation %v", mean, deviation)
	}
}

func TestEpsilonSpent(t *testing.T) {
	if one, year := epsilonSpent(1), epsilonSpent(12); one != learn.Epsilon || !(math.Abs(year-13) <= 0.5) {
		t.Errorf("one file spends %v, and twelve %v", one, year)
	}
	before := 0.0
	for _, files := range []int{1, 2, 3, 4, 11, 12, 13, 100, 1000, 2000} {
		now := epsilonSpent(files)
		if !(now > before && now <= float64(learn.Epsilon*files)) {
			t.Errorf("%d files spend %v, and fewer %v", files, now, before)
		}
		before = now
	}
}

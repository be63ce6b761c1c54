package convert

import "testing"

func TestTrend(t *testing.T) {
	ramp, step := make([]float64, 60), make([]float64, 60)
	for i := range ramp {
		ramp[i] = float64(10 * i)
	}
	if !isTrend(ramp[:30], ramp[30:]) || isTrend(ramp[:3], ramp[3:6]) || isTrend(step[:30], step[30:]) {
		t.Error("only a change over whole months is a trend")
	}
	for at := 30; at < 60; at++ {
		for i := range step {
			step[i] = 100
		}
		clear(step[at:])
		if isTrend(step[:30], step[30:]) {
			t.Errorf("rows that end on day %d are a trend", at)
		}
	}
}

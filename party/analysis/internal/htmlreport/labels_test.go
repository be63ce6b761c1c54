package htmlreport

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/analysis/internal/htmlreport/layered"
	"riskprop/party/ledger"
)

func TestShortSpan(t *testing.T) {
	payments := &ledger.Payments{Endpoints: make([]ledger.Endpoint, 1), Kinds: []string{""}}
	for want, rows := range map[string][]ledger.Payment{
		"":               nil,
		"days 3–97":      {{Day: 3}, {Day: 97}},
		"8 Mar":          {{Date: 20260308}},
		"8–9 Mar":        {{Date: 20260308}, {Date: 20260309}},
		"30 Mar–2 Apr":   {{Date: 20260330}, {Date: 20260402}},
		"8 Mar 2026":     {{Date: 20260308}},
		"8–9 Mar 2026":   {{Date: 20260308}, {Date: 20260309}},
		"Mar–Apr 2026":   {{Date: 20260330}, {Date: 20260402}},
		"12/2025–1/2026": {{Date: 20251230}, {Date: 20260102}},
		"2025–2026":      {{Date: 20250331}, {Date: 20260301}},
	} {
		var sum cases.Flow
		for _, row := range rows {
			row.Count = 1
			sum.Add(cases.Single(payments, row, false))
		}
		if got := shortSpan(sum.When, strings.HasSuffix(want, "2026")); got != want {
			t.Errorf("%v is %q, want %q", sum.When, got, want)
		}
	}
}

func TestClearanceIsTheDistanceUpToTheLimit(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	point := func(x float64) layered.Point { return layered.Point{X: x, Y: 200 * r.Float64()} }
	for range 5000 {
		a := arrow{route: []layered.Point{point(0), point(100)}, bend: 0.2 + 0.6*r.Float64()}
		p, limit := point(100*r.Float64()), 48*r.Float64()
		want := limit
		for step := range 33 {
			on := a.at(0, float64(step)/32)
			want = min(want, math.Hypot(on.X-p.X, on.Y-p.Y))
		}
		if got := a.clearance(p, limit); got != want {
			t.Fatalf("%v from %v, limit %v: got %v, want %v", p, a.route, limit, got, want)
		}
	}
}

package htmlreport

import (
	"strings"
	"testing"

	"riskprop/party/analysis/internal/cases"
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

package bench

import (
	"testing"

	memory "riskprop/cmd/riskprop/internal/cost"
	"riskprop/party/propagate"
)

// TestExtrapolate: time and traffic are lines through the measurements. More processors shorten
// neither the first round, nor what a party does before and after the session.
func TestExtrapolate(t *testing.T) {
	run := func(accounts int, x float64) runReport {
		return runReport{
			Accounts: accounts, Rounds: cost{Seconds: 1 + x, Bytes: int64(8 * x)}, Around: &cost{Seconds: 1, CPU: 4 + x}, CPUAll: 4 + 8*x,
			Phases: []phaseReport{{Phase: propagate.Setup, cost: cost{CPU: x}}, {Phase: propagate.Opening, cost: cost{Bytes: int64(x)}}},
		}
	}
	o := &Options{Banks: 4, Accounts: 12_800, Transactions: 30_000, Processors: 10, KeyBits: 4096}
	got := o.extrapolate(&Report{Parties: 4, Iterations: 3, Runs: []runReport{run(128, 1), run(640, 5)}})
	want := estimateReport{Accounts: 12_800, Transactions: 30_000, Parties: 4, Iterations: 3, Samples: samples, Seconds: 102, CPU: 201,
		Processors: 10, Alone: 66, Serial: 51, Memory: memory.Party(3200, 13_125, 4096), Server: memory.Server(8), Log: 800, Read: 275}
	if *got != want {
		t.Errorf("got %+v\nwant %+v", *got, want)
	}
}

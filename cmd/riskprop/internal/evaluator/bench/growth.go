package bench

import (
	"context"
	"math"
	"runtime/debug"

	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/exampledata"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

const (
	probeRows  = 4_000_000 // maximum accounts plus transactions in rowExponent's larger dataset
	probeRatio = 16        // size ratio of the two datasets that rowExponent reads
)

// rowExponent measures the exponent x such that CPU time per input row grows as rows^x. The sample
// propagations are too small to show this growth: their tables fit in the CPU caches, and sorting
// takes few comparisons per row. Reading a ledger is cheap enough to measure at a larger size, so
// it serves as a proxy for all data processing.
func (o *Options) rowExponent(ctx context.Context) (float64, error) {
	scale := min(1, probeRows/float64(o.Accounts+o.Transactions))
	banks, spent := make(map[int]exampledata.Folder), make(map[int]float64)
	for _, times := range []int{probeRatio, 1} {
		scale := scale / float64(times)
		all, err := exampledata.Random(exampledata.Config{Banks: o.Banks, Periods: 1, Seed: o.Seed,
			Accounts: max(o.Banks, int(scale*float64(o.Accounts))), Transactions: int(scale * float64(o.Transactions))})
		if err != nil {
			return 0, err
		}
		banks[times] = all[0]
	}
	for _, times := range []int{probeRatio, 1, 1, probeRatio} { // symmetric order cancels drift in machine speed
		seconds, err := o.readCPU(ctx, banks[times], times)
		if err != nil {
			return 0, err
		}
		spent[times] += seconds
	}
	small, large := spent[probeRatio], spent[1]
	if large <= small || small == 0 {
		return 0, nil
	}
	return math.Log(large/small) / math.Log(probeRatio), nil
}

// readCPU reads bank's data the given number of times and returns the total CPU seconds.
func (o *Options) readCPU(ctx context.Context, bank exampledata.Folder, times int) (float64, error) {
	files := ledger.Files{Accounts: ledger.File{Name: store.AccountsFile, Data: bank.Accounts},
		Transactions: ledger.File{Name: store.TransactionsFile, Data: bank.Transactions}}
	spent := 0.0
	for range times {
		debug.FreeOSMemory() // make every read incur page faults, as in a new process
		before := usage.CPU()
		_, err := files.Read(config.Parameters{}.Rules().Compacted(), bank.Bank, exampledata.BankNames(o.Banks))
		if err != nil {
			return 0, err
		}
		spent += usage.CPU() - before
	}
	return spent, context.Cause(ctx)
}

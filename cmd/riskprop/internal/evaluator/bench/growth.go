package bench

import (
	"context"
	"math"
	"runtime/debug"

	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/exampledata"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

const (
	probeRows  = 4_000_000 // accounts and transactions of the larger network that is read, at most
	probeRatio = 16        // of the two networks
)

// rowExponent measures with which power of the number of rows the CPU time for each of them grows.
// The samples of an estimate cannot show that: their tables fit the processor's caches, and their
// sorts are shallow. Reading is cheap enough to be measured at a larger size, and stands for all
// work on a bank's data.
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
	for _, times := range []int{probeRatio, 1, 1, probeRatio} { // so that a drift in speed cancels out
		seconds, err := o.reading(ctx, banks[times], times)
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

// reading returns the CPU time for reading the data of a bank several times.
func (o *Options) reading(ctx context.Context, bank exampledata.Folder, times int) (float64, error) {
	files := ledger.Files{Accounts: ledger.File{Name: config.AccountsFile, Data: bank.Accounts},
		Transactions: ledger.File{Name: config.TransactionsFile, Data: bank.Transactions}}
	spent := 0.0
	for range times {
		debug.FreeOSMemory() // so that every size pays for its page faults, as a new process does
		before := usage.CPU()
		_, err := files.Read(config.Parameters{}.Rules().Compacted(), bank.Bank, exampledata.BankNames(o.Banks))
		if err != nil {
			return 0, err
		}
		spent += usage.CPU() - before
	}
	return spent, context.Cause(ctx)
}

package check

import (
	"math"
	"testing"

	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/exampledata"
	"riskprop/party/ledger"
)

// TestWritten compares with what riskprop bench has measured for the same data.
func TestWritten(t *testing.T) {
	for transactions, measured := range map[int]float64{9000: 8_029_185, 36000: 12_435_337} {
		data, err := exampledata.Random(exampledata.Config{Banks: 3, Accounts: 3000, Transactions: transactions, Periods: 1, Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		in, err := folders.New("random data", "random", data, ledger.DefaultRules())
		if err != nil {
			t.Fatal(err)
		}
		terms, err := termsOf(nil, "")
		if err != nil {
			t.Fatal(err)
		}
		terms.Periods, terms.Delta = 1, make([]uint64, 2)
		written := 0.0
		for _, l := range in.Ledgers {
			written += float64(factsOf(l).cost(terms).written)
		}
		if math.Abs(written/measured-1) > 0.02 {
			t.Errorf("%d transactions: %.0f bytes, and measured were %.0f", transactions, written, measured)
		}
	}
}

package learn

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"riskprop/party/ledger"
)

var (
	benchRows = flag.Int("rows", 200_000, "transactions of BenchmarkLearn")
	benchKeep = flag.String("keep", "", "folder into which BenchmarkLearn writes its files, for the command")
)

// BenchmarkLearn measures feature extraction and training. There is one local and one foreign
// account per five transactions, and a single hub account appears in 40 % of the transactions.
func BenchmarkLearn(b *testing.B) {
	random, size := rand.New(rand.NewPCG(1, 1)), *benchRows/5
	accounts, transactions, labels := []byte("id,risk_score\n"), []byte(columns+",day\n"), []byte("id,label\n")
	var reported []string
	for i := range size {
		id := fmt.Sprintf("NL00ALIC%010d", i)
		accounts = fmt.Appendf(accounts, "%s,0\n", id)
		if i%100 == 1 {
			reported, labels = append(reported, id), fmt.Appendf(labels, "%s,reported\n", id)
		}
	}
	for i := range *benchRows {
		own := random.IntN(size)
		if i%5 < 2 {
			own = 0
		}
		from, to := fmt.Sprintf("NL00ALIC%010d,alice", own), fmt.Sprintf("NL00BOBB%010d,bob", random.IntN(size))
		if random.IntN(2) == 0 {
			from, to = to, from
		}
		transactions = fmt.Appendf(transactions, "%s,%s,%.2f,%.2f\n",
			from, to, 1+500*random.ExpFloat64(), 90*random.Float64())
	}
	if *benchKeep != "" {
		for name, data := range map[string][]byte{"accounts.csv": accounts,
			"transactions.csv": transactions, "labels.csv": labels} {
			if err := os.WriteFile(filepath.Join(*benchKeep, name), data, 0o600); err != nil {
				b.Fatal(err)
			}
		}
	}
	files := ledger.Files{Accounts: ledger.File{Data: accounts}, Transactions: ledger.File{Data: transactions}}
	for b.Loop() {
		f, err := Read(b.Context(), files, "alice")
		if err != nil {
			b.Fatal(err)
		}
		train(b, f, reported, 1)
	}
}

package blackbox_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"

	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
)

// network returns the ledgers of a random network with two transactions for each account.
func network(b *testing.B, names []string, accounts int) []*ledger.Ledger {
	b.Helper()
	folders, err := exampledata.Random(exampledata.Config{Banks: len(names), Accounts: accounts,
		Transactions: 2 * accounts, Periods: 1, Seed: 1})
	if err != nil {
		b.Fatal(err)
	}
	var ledgers []*ledger.Ledger
	for _, f := range folders {
		l, err := ledgertest.Read(ledger.Rules{}, f.Bank, names, ledger.File{Name: "accounts.csv", Data: f.Accounts},
			ledger.File{Name: "transactions.csv", Data: f.Transactions})
		if err != nil {
			b.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	return ledgers
}

// BenchmarkMemory reports the three parties' combined peak heap usage in the most memory-intensive
// rounds, in ciphertexts per account. Usage is sampled after log operations and excludes the log
// itself. In this network a bank receives about one ciphertext per account.
func BenchmarkMemory(b *testing.B) {
	const accounts = 24000 // enough that each bank sends several parts
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(b, names, 1024)
	configs := c.configs(network(b, names, accounts), 1, 0.5, 0.5)
	width := c.keys[0].Key.Ring().Width()
	for b.Loop() {
		log := partytest.NewLog(c.roster) // no replay: this benchmark measures memory use
		before, highest := bytesInUse(log), make(map[string]int64)
		var readers []*partytest.Reader
		for i := range configs {
			configs[i].Manifest.MaxAccounts, configs[i].Manifest.MaxEdges = accounts, 2*accounts
			m := c.machine(b, i, configs[i])
			r := partytest.NewReader(log, m)
			r.Fault = func(s partytest.Step) error {
				if s.After && s.Op != partytest.Lookup {
					highest[m.Name()] = max(highest[m.Name()], bytesInUse(log)-before)
				}
				return nil
			}
			readers = append(readers, r)
		}
		// Drop our references to the machines' ledgers so that they can be freed.
		configs = c.configs(network(b, names, accounts), 1, 0.5, 0.5)
		if err := partytest.RunReaders(readers...); err != nil {
			b.Fatal(err)
		}
		for _, round := range []string{"agree", "scores.0.0", "scores.0.1", "final", "open"} {
			b.ReportMetric(float64(highest[round])/float64(accounts*width), fmt.Sprint(round, "_ct/account"))
		}
	}
}

// TestReleaseFreesScores checks that the previous round's scores can be garbage collected once a
// party has sent its messages.
func TestReleaseFreesScores(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	log := partytest.NewLog(c.roster) // no replay: this test checks memory use
	var readers []*partytest.Reader
	for i, config := range c.configs(circle(t, names), 1, 0.5, 0.5) {
		readers = append(readers, partytest.NewReader(log, c.machine(t, i, config)))
	}
	alice := readers[0].Machine
	for _, round := range []string{"scores.0.1", "final"} {
		advanceTo(t, round, readers...)
		previous := previousScores(alice.Round())
		if previous.Value() == nil {
			t.Fatalf("%s begins without scores", round)
		}
		for slices.Contains(alice.Waiting(), "alice") {
			if _, err := readers[0].Step(); err != nil {
				t.Fatal(err)
			}
		}
		runtime.GC()
		if alice.Name() != round || previous.Value() != nil {
			t.Errorf("alice has sent her messages in %s and is in %s, but the scores of the round before are in use",
				round, alice.Name())
		}
	}
}

// bytesInUse returns the live heap size, excluding the log's records.
func bytesInUse(log *partytest.Log) int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	bytes := int64(stats.HeapAlloc)
	for _, raw := range log.Records {
		bytes -= int64(cap(raw))
	}
	return bytes
}

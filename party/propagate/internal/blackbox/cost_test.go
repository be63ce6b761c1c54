package blackbox_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/crypto/fixed"
	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// generatedLedgers returns the ledgers and names of the banks in the network from gen --labelled.
func generatedLedgers(b *testing.B, rules ledger.Rules, banks, accounts int) ([]*ledger.Ledger, []string) {
	network, err := exampledata.Worlds()[0].Generate(exampledata.Size{Banks: banks, Accounts: accounts, Seed: 1})
	if err != nil {
		b.Fatal(err)
	}
	folders, err := network.Export(exampledata.Layout{Periods: 1})
	if err != nil {
		b.Fatal(err)
	}
	slices.SortFunc(folders, func(x, y exampledata.Folder) int { return strings.Compare(x.Bank, y.Bank) })
	var names []string
	for _, f := range folders {
		names = append(names, f.Bank)
	}
	var ledgers []*ledger.Ledger
	for _, f := range folders {
		l, err := ledgertest.Read(rules, f.Bank, names, ledger.File{Data: f.Accounts},
			ledger.File{Data: f.Transactions})
		if err != nil {
			b.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	return ledgers, names
}

// BenchmarkMethods reports each method's running time and log size relative to the default
// settings. It uses three parties, a 2048-bit key and the network from gen --labelled.
func BenchmarkMethods(b *testing.B) {
	c := newConsortium(b, threeBanks(), 2048)
	run := func(rules ledger.Rules, noise, share uint32) (seconds, bytes float64) {
		ledgers, _ := generatedLedgers(b, rules, 3, 2000)
		configs := c.configsWith(ledgers, func(m *schema.PropagateManifest) {
			if m.Noise, m.OpenShare = noise, share; !m.Neighbourhood {
				m.WeightBits, m.Delta = 32, slices.Repeat([]uint64{fixed.Delta(0.8, 32)}, 3)
			}
		})
		log, start := partytest.NewLog(c.roster), time.Now() // no replay: this benchmark measures running time
		if _, err := c.run(b, log, configs); err != nil {
			b.Fatal(err)
		}
		for _, record := range log.Records {
			bytes += float64(len(record))
		}
		return time.Since(start).Seconds(), bytes
	}
	flow, both := ledger.Rules{OwnFunds: true, Outside: true, Reconcile: true}, ledger.Rules{Reconcile: true, Neighbourhood: true}
	for b.Loop() {
		defaultSeconds, defaultBytes := run(flow, 0, 0)
		report := func(name string, rules ledger.Rules, noise, share uint32) {
			seconds, bytes := run(rules, noise, share)
			b.ReportMetric(seconds/defaultSeconds, name+"_time")
			b.ReportMetric(bytes/defaultBytes, name+"_bytes")
		}
		report("noise", flow, 50_000, 0)
		report("neighbourhood", both, 0, 0)
		report("quarter", both, 50_000, 250_000)
	}
}

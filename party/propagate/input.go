package propagate

import (
	"fmt"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// checkSizes checks the party's data against the limits of the manifest.
func (c Config) checkSizes() error {
	l, accounts := c.Ledger, len(c.Ledger.Accounts)
	if l.Entries() > int(c.Manifest.MaxEdges) {
		shared := c.sharedCounts()
		for member, bank := range c.Roster.Names() {
			if shared[member] > int(c.Manifest.MaxEdges) {
				return fmt.Errorf("%s has more than %d edges with %s, which exceeds max_edges",
					l.Bank, c.Manifest.MaxEdges, bank)
			}
		}
	}
	if accounts > int(c.maxAccounts()) {
		return fmt.Errorf("%s has %d accounts, but max_accounts allows %d", c.Ledger.Bank, accounts, c.maxAccounts())
	}
	return nil
}

// sharedCounts returns the number of ledger entries to be matched with each member.
func (c Config) sharedCounts() []int {
	totals := make([]int, c.Roster.Len())
	for _, counts := range parallel.Map(c.Ledger.Entries(), stride, func(from, to int) []int {
		counts := make([]int, len(totals))
		for _, edge := range c.Ledger.SharedOf(int(c.Manifest.Periods), from, to) {
			if member, found := c.Roster.Index(c.Ledger.Peer(edge)); found {
				counts[member]++
			}
		}
		return counts
	}) {
		for member, count := range counts {
			totals[member] += count
		}
	}
	return totals
}

// withoutEdges returns a copy of s whose ledger has no edges. Once the edges have been matched,
// later rounds use agreed.flows instead.
func (s *setup) withoutEdges() *setup {
	copied := *s
	copied.Ledger = &ledger.Ledger{Bank: s.Ledger.Bank, Rules: s.Ledger.Rules, Accounts: s.Ledger.Accounts}
	return &copied
}

// Input returns the digest of the party's manifest and ledger, for [party.NewMachine].
func (c Config) Input() [32]byte {
	manifest := schema.Encode(c.Manifest)
	if c.Ledger == nil {
		return schema.Digest("riskprop/v1 input", manifest)
	}
	digest := c.Ledger.Digest()
	return schema.Digest("riskprop/v1 input", manifest, digest[:])
}

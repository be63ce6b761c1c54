package propagate

import (
	"fmt"

	"riskprop/party/internal/parallel"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// checkSizes checks the party's data against the limits of the manifest.
func (c Config) checkSizes() error {
	l, accounts := c.Ledger, len(c.Ledger.Accounts)
	if l.Entries() > int(c.Manifest.MaxEdges) {
		for _, bank := range c.Roster.Names() {
			if c.sharedWith(bank) > int(c.Manifest.MaxEdges) {
				return fmt.Errorf("%s has more than %d edges with %s: max_edges allows no more", l.Bank, c.Manifest.MaxEdges, bank)
			}
		}
	}
	if accounts > int(c.maxAccounts()) {
		return fmt.Errorf("%s has %d accounts, max_accounts allows %d", c.Ledger.Bank, accounts, c.maxAccounts())
	}
	return nil
}

// sharedWith returns the number of entries that have tags for a bank.
func (c Config) sharedWith(bank string) (total int) {
	for _, count := range parallel.Map(c.Ledger.Entries(), stride, func(from, to int) (count int) {
		for _, edge := range c.Ledger.SharedOf(int(c.Manifest.Periods), from, to) {
			if c.Ledger.Peer(edge) == bank {
				count++
			}
		}
		return count
	}) {
		total += count
	}
	return total
}

// withoutEdges returns a copy without the edges of the ledger. The rounds after agree have them as
// flows.
func (s *setup) withoutEdges() *setup {
	copied := *s
	copied.Ledger = &ledger.Ledger{Bank: s.Ledger.Bank, Rules: s.Ledger.Rules, Accounts: s.Ledger.Accounts}
	return &copied
}

// Input returns the digest of everything that the party brings, as [party.NewMachine] needs it.
func (c Config) Input() [32]byte {
	manifest := schema.Encode(c.Manifest)
	if c.Ledger == nil {
		return schema.Digest("riskprop/v1 input", manifest)
	}
	digest := c.Ledger.Digest()
	return schema.Digest("riskprop/v1 input", manifest, digest[:])
}

package propagate

import (
	"math"

	"riskprop/party/ledger"
	"riskprop/party/plain"
)

// selection says which of the party's accounts are opened; PROTOCOL.md, section 3.3. The zero value
// opens all.
type selection struct {
	opened  []int          // accounts, ascending; with alert_share all, by position
	closed  []ledger.Score // by account: its result if it is not among them, or no alert
	private []float64      // by account: what the private parts of scores add to its value; nil if nothing
	hubs    ledger.Hubs
}

// selectAccounts computes what the party needs of its values alone. Dropped are the edges that other banks leave out.
func (s *setup) selectAccounts(dropped []int) (chosen selection) {
	l, options := s.Ledger.Without(dropped), plain.Options{Periods: int(s.Manifest.Periods)}
	for _, d := range s.Manifest.Delta {
		options.Delta = append(options.Delta, math.Ldexp(float64(d), -int(s.Manifest.WeightBits)))
	}
	chosen.hubs = l.Hubs()
	chosen.private = plain.Private(l, options)
	switch {
	case s.Manifest.OpenShare > 0:
		chosen.opened, chosen.closed = plain.Select(l, s.opened())
	case alerting(s.Manifest):
		chosen.closed = plain.Closed(l, options)
	}
	return chosen
}

// privateOf returns what the bank adds to the joint value of an account.
func (s selection) privateOf(account int) float64 {
	if s.private == nil {
		return 0
	}
	return s.private[account]
}

// account returns the account that is opened in a slot, counted over all packed ciphertexts.
func (s selection) account(slot int) int {
	if s.opened == nil {
		return slot
	}
	return s.opened[slot]
}

// opened returns the number of the party's accounts that are opened.
func (s *setup) opened() int { return s.Manifest.Opened(s.accounts()) }

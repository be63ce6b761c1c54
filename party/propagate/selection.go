package propagate

import (
	"math"

	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
)

// selection specifies which of the party's accounts have their final scores opened (decrypted); see
// PROTOCOL.md, section 3.3. The zero value selects all accounts.
type selection struct {
	opened  []int          // accounts to open, ascending; with alert_share, all accounts in shuffled order
	closed  []ledger.Score // each account's fallback score, used if its joint score is not released
	private []float64      // contribution of private scores to each account's value, or nil if there are none
	hubs    ledger.Hubs
}

// selectAccounts chooses the accounts to open, using the party's own data. It ignores the edges
// that matching rejected, whose ledger indexes are listed in dropped.
func (s *setup) selectAccounts(dropped []int) (chosen selection) {
	l, options := s.Ledger.Without(dropped), s.plainOptions()
	chosen.hubs = l.Hubs()
	chosen.private = plain.Private(l, options)
	switch {
	case s.Manifest.OpenShare > 0:
		chosen.opened, chosen.closed = plain.Select(l, s.opened())
	case opensOnlyAlerts(s.Manifest):
		chosen.closed = plain.Closed(l, options)
	}
	return chosen
}

// plainOptions returns the session's parameters for a propagation on the party's own data.
func (s *setup) plainOptions() plain.Options {
	options := plain.Options{Periods: int(s.Manifest.Periods)}
	for _, d := range s.Manifest.Delta {
		options.Delta = append(options.Delta, math.Ldexp(float64(d), -int(s.Manifest.WeightBits)))
	}
	return options
}

// privateOf returns the amount that the bank's private scores add to account's joint value.
func (s selection) privateOf(account int) float64 {
	if s.private == nil {
		return 0
	}
	return s.private[account]
}

// account returns the account packed in slot. Slots are numbered consecutively across all packed
// ciphertexts.
func (s selection) account(slot int) int {
	if s.opened == nil {
		return slot
	}
	return s.opened[slot]
}

// opened returns the number of the party's accounts that are opened.
func (s *setup) opened() int { return s.Manifest.Opened(s.accounts()) }

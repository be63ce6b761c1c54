package check

import (
	"cmp"

	"riskprop/cmd/riskprop/internal/cost"

	"riskprop/crypto/fixed"
	"riskprop/crypto/modular"
	"riskprop/party/config"
	"riskprop/schema"
)

// runCost is what a run costs the bank.
type runCost struct {
	written int64   // to the log, in bytes
	memory  int64   // at the highest, in bytes
	cpu     float64 // seconds on one core
}

// speed has the milliseconds that a core takes for an account, for each update of its score, and
// for each edge in an update.
type speed struct{ account, update, edge float64 }

// speeds are those of the ways in which package modular computes.
func speeds() map[string]speed {
	return map[string]speed{"ifma": {0.25, 0.2, 0.02}, "adx": {1, 0.7, 0.03}, "portable": {1.9, 1.15, 0.15}}
}

// cost estimates the cost of a run. The bytes follow from party/PROTOCOL.md, section 3, if the
// others have as many accounts.
func (f *facts) cost(t terms) runCost {
	const residue, ciphertext, tags = config.DefaultKeyBits / 8, config.DefaultKeyBits / 4, 64
	steps := len(t.Delta) * int(t.Periods)
	shared := 0
	for _, p := range f.peers {
		shared += p.edges
	}
	packing := fixed.Packing{ScoreBits: int(t.ScoreBits), WeightBits: int(t.WeightBits), Steps: steps}
	per, err := packing.PerCiphertext(config.DefaultKeyBits)
	if err != nil {
		per = 1 // refused elsewhere
	}
	packed := (f.accounts + per - 1) / per
	threshold := max(1, (min(len(f.peers)+1, schema.MaxMembers)-1)/2)
	speed := cmp.Or(speeds()[modular.Path()], speeds()["portable"])
	return runCost{
		written: int64(tags*shared + steps*f.accounts*ciphertext + len(t.Delta)*f.sent*ciphertext +
			packed*(ciphertext+residue+threshold*ciphertext)),
		memory: cost.Party(f.accounts, f.edges, config.DefaultKeyBits),
		cpu: (float64(f.accounts)*(speed.account+float64(steps)*speed.update) +
			float64(len(t.Delta)*f.edges)*speed.edge) / 1000,
	}
}

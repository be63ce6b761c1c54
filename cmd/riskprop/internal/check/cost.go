package check

import (
	"riskprop/cmd/riskprop/internal/cost"

	"riskprop/crypto/modular"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// runCost is what a run costs the bank.
type runCost struct {
	Written int64   `json:"bytes_written"` // to the log
	Memory  int64   `json:"peak_bytes"`
	CPU     float64 `json:"cpu_seconds"`
}

// cost estimates the cost of a run. The bytes follow from party/PROTOCOL.md, section 3, if the
// others have as many accounts. The time is that for a key of 2048 bits.
func (f *facts) cost(t terms, keyBits int) runCost {
	residue, ciphertext, tags := keyBits/8, keyBits/4, 64
	steps := t.Iterations() * int(t.Periods)
	shared := 0
	for _, p := range f.Peers {
		shared += p.Edges
	}
	per, err := propagate.ScorePacking(t.PropagateManifest).PerCiphertext(keyBits)
	if err != nil {
		per = 1 // refused elsewhere
	}
	packed := (t.Opened(f.Accounts) + per - 1) / per
	threshold := max(1, (min(len(f.Peers)+1, schema.MaxMembers)-1)/2)
	own := steps * ciphertext // of an account, in the bank's messages to itself
	if t.Protocol() >= schema.Protocol5 {
		own += 8 - ciphertext
	}
	return runCost{
		Written: int64(tags*shared + f.Accounts*own + t.Iterations()*f.sent*ciphertext +
			packed*(ciphertext+residue+threshold*ciphertext)),
		Memory: cost.Party(f.Accounts, f.Edges, f.sent/max(1, f.Periods), keyBits),
		CPU:    f.milliseconds(t, cost.SpeedOf(modular.Path())) / 1000,
	}
}

// milliseconds estimates the computing time.
func (f *facts) milliseconds(t terms, s cost.Speed) float64 {
	accounts, steps := float64(f.Accounts), float64(t.Iterations()*int(t.Periods))
	if !t.Neighbourhood {
		return accounts*(s.Account+steps*s.Update) + float64(t.Iterations()*f.Edges)*s.Edge
	}
	// The last step and the opening are for the opened accounts only.
	share := float64(t.Opened(f.Accounts)) / max(1, accounts)
	return accounts*(share*s.Account+steps*s.Update) + (steps-1+share)*float64(2*f.terms)*s.Edge
}

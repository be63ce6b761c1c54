package check

import (
	"cmp"
	"fmt"

	"riskprop/cmd/riskprop/internal/engine/cost"

	"riskprop/crypto/modular"
	"riskprop/party/human"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// runCost is what a run costs the bank.
type runCost struct {
	Written int64   `json:"bytes_written"` // to the log
	Memory  int64   `json:"peak_bytes"`
	CPU     float64 `json:"cpu_seconds"`

	// Parts of Written, in protocol 6.
	Key        int `json:"key_bytes,omitempty"`     // the mean
	KeyHigh    int `json:"key_bytes_p99,omitempty"` // the 99th percentile
	Comparison int `json:"comparison_bytes,omitempty"`
}

// cost estimates the cost of a run. The bytes follow from party/PROTOCOL.md, sections 2 to 4, if
// the others have as many accounts. The time is that for a key of 2048 bits.
func (f *facts) cost(t terms, keyBits int) runCost {
	residue := keyBits / 8
	ciphertext := keyBits / 4
	tags := 64
	steps := t.Iterations() * int(t.Periods)
	shared := 0
	for _, p := range f.Peers {
		shared += p.Edges
	}
	per, err := propagate.PerCiphertext(t.PropagateManifest, keyBits)
	if err != nil {
		per = 1 // refused elsewhere
	}
	packed := (t.Opened(f.Accounts) + per - 1) / per
	banks := min(max(3, t.banks), schema.MaxMembers)
	threshold := min(cmp.Or(int(t.Threshold), banks), (banks-1)/2)
	t.Threshold = uint32(threshold)
	own := steps * ciphertext // of an account, in the bank's messages to itself
	if schema.VersionFeatures(t.Version).PlainInitial {
		own += 8 - ciphertext
	}
	opening := ciphertext + residue + threshold*ciphertext // of a packed ciphertext
	if t.AlertShare > 0 {
		opening += threshold * ciphertext // the masks
	}
	c := runCost{
		Written: int64(tags*shared + f.Accounts*own + t.Iterations()*f.sent*ciphertext + packed*opening),
		Memory:  cost.Party(f.Accounts, f.Edges, f.sent/max(1, f.Periods), keyBits),
		CPU:     f.milliseconds(t, cost.SpeedOf(modular.Path())) / 1000,
	}
	if t.OwnKey() {
		c.Key, c.KeyHigh = cost.Key(t.Keygen(), banks)
		c.Comparison = cost.Comparison(t.PropagateManifest, banks, f.Accounts)
		c.Written += int64(c.Key + c.Comparison)
		c.CPU += float64(c.Key)*cost.KeySeconds + float64(c.Comparison)*cost.ComparisonSeconds
	}
	return c
}

// warnings reports a key and a comparison that can take more than the default quota, and more than
// twice the rest of the run.
func (c runCost) warnings() []string {
	most := int64(c.KeyHigh + c.Comparison)
	if most <= max(1e9, 2*(c.Written-int64(c.Key+c.Comparison))) {
		return nil
	}
	return []string{fmt.Sprintf("the key and the comparison can take %s of this bank's quota, "+
		"and as much of its line: ask the operator for a quota that covers it (riskprop log create --quota)",
		human.Size(most))}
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

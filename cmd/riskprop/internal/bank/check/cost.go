package check

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/engine/cost"

	"riskprop/crypto/modular"
	"riskprop/party/human"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// runCost is what a run costs the bank.
type runCost struct {
	Written int64   `json:"bytes_written"` // to the log
	Read    int64   `json:"bytes_read"`    // from it
	Others  int     `json:"assumed_other_accounts"`
	Guessed bool    `json:"other_accounts_guessed"`
	Memory  int64   `json:"peak_bytes"`
	CPU     float64 `json:"cpu_seconds"`
	KeyRead int     `json:"key_bytes_read"` // the part of Read for the mean search

	// Parts of Written, in protocol 6.
	Key        int `json:"key_bytes,omitempty"`     // the mean
	KeyHigh    int `json:"key_bytes_p99,omitempty"` // the 99th percentile
	Comparison int `json:"comparison_bytes,omitempty"`
}

// accountsBefore returns the accounts of the n members before this bank in the cyclic roster, and
// whether it had to guess any. Members that are missing from the roster count as large as this bank.
func (f *facts) accountsBefore(t terms, n int) (total int, guessed bool) {
	at := slices.Index(t.members, f.Bank)
	unknown := make([]string, n)
	others := slices.Concat(unknown, t.members[at+1:], t.members[:at])
	for _, bank := range others[len(others)-n:] {
		accounts := cmp.Or(t.accounts[bank], t.session.Ceilings[bank])
		if accounts == 0 {
			accounts = min(f.guessAccounts(bank), cmp.Or(int(t.MaxAccounts), schema.MaxAccounts))
			guessed = true
		}
		total += accounts
	}
	return total, guessed
}

// guessAccounts assumes that the same share of every bank's accounts are sources for this one. If
// the data have too few sources, the banks count as equal.
func (f *facts) guessAccounts(bank string) int {
	const leastSample = 10
	if f.sources[f.Bank] < leastSample || f.sources[bank] == 0 {
		return f.Accounts
	}
	return f.Accounts * f.sources[bank] / f.sources[f.Bank]
}

// cost estimates the cost of a run. The bytes follow from party/PROTOCOL.md, sections 2 to 4. The
// time is that for a key of 2048 bits.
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
	packed := func(accounts int) int { return (t.Opened(accounts) + per - 1) / per }
	banks := min(max(3, len(t.members)), schema.MaxMembers)
	threshold := min(cmp.Or(int(t.Threshold), banks), (banks-1)/2)
	t.Threshold, t.KeyBits = uint32(threshold), uint32(keyBits)
	others, guessed := f.accountsBefore(t, banks-1)
	perAccount := steps * ciphertext
	if schema.VersionFeatures(t.Version).PlainInitial {
		perAccount += 8 - ciphertext
	}
	// A bank gets as many tags as it sends, and reads back its own messages and its broadcasts.
	both := tags*shared + f.Accounts*perAccount + packed(f.Accounts)*(ciphertext+2*residue)
	// Further residues of the opening: partial decryptions, and the other banks' lists.
	written := threshold * packed(others) / (banks - 1)
	read := threshold*packed(f.Accounts+others) + packed(others)
	if t.AlertShare > 0 { // a helper also broadcasts one half of each mask, and sends the owner the other
		helped, _ := f.accountsBefore(t, threshold)
		written = 3 * packed(helped)
		read += threshold * (packed(f.Accounts+others) + packed(f.Accounts))
	}
	key, keyHigh := cost.Key(t.Keygen(), banks) // a key from an earlier session is read again
	comparison, shares := cost.Comparison(t.PropagateManifest, banks, (f.Accounts+others)/banks)
	c := runCost{
		Written: int64(both + t.Iterations()*f.sent*ciphertext + written*residue),
		Read:    int64(both + t.Iterations()*f.received*ciphertext + read*residue + shares + cost.KeyRead(key)),
		Others:  others,
		Guessed: guessed,
		KeyRead: cost.KeyRead(key),
		Memory:  cost.Party(f.Accounts, f.Edges, f.sent/max(1, f.Periods), f.received/max(1, f.Periods), keyBits),
		CPU:     f.milliseconds(t, cost.SpeedOf(modular.Path())) / 1000,
	}
	if t.OwnKey() {
		c.Key, c.KeyHigh = key, keyHigh
		c.Comparison = comparison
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
	return []string{fmt.Sprintf("key generation and the comparison can use %s of this bank's quota, "+
		"and as much network traffic: ask the operator for a quota that covers it (riskprop log create --quota)",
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

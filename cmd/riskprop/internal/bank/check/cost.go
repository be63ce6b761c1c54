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

// runCost is the estimated cost of a run to one bank.
type runCost struct {
	Written int64   `json:"bytes_written"` // bytes written to the log
	Read    int64   `json:"bytes_read"`    // bytes read from the log
	Others  int     `json:"assumed_other_accounts"`
	Guessed bool    `json:"other_accounts_guessed"`
	Memory  int64   `json:"peak_bytes"`
	CPU     float64 `json:"cpu_seconds"`
	KeyRead int     `json:"key_bytes_read"`      // mean bytes read for key generation; included in Read
	Disk    int64   `json:"prefetch_disk_bytes"` // free space with which the party prefetches whole rounds

	// Written includes Key and Comparison.
	Key     int `json:"key_bytes"`     // mean bytes written for key generation
	KeyHigh int `json:"key_bytes_p99"` // 99th percentile of the bytes written for key generation
	// Comparison is the mean bytes written for the secure comparison that selects the alerts.
	Comparison     int `json:"comparison_bytes,omitempty"`
	comparisonHigh int // bytes that a quota should allow for the comparison
}

// accountsBefore sums the account counts of the n members that precede this bank, treating the
// roster as circular. It also reports whether any count was guessed. If there are fewer than n
// other members, the missing ones are assumed to be as large as this bank.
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

// guessAccounts estimates how many accounts the named bank has. It assumes that a bank's size is
// proportional to the number of scores that f.Bank needs from it. If that sample is too small, it
// returns f.Accounts.
func (f *facts) guessAccounts(bank string) int {
	const minSample = 10
	if f.sources[f.Bank] < minSample || f.sources[bank] == 0 {
		return f.Accounts
	}
	return f.Accounts * f.sources[bank] / f.sources[f.Bank]
}

// cost estimates the cost of a run. Byte counts follow party/PROTOCOL.md, sections 2 to 4. The CPU
// time of propagation assumes a 2048-bit key.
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
		per = 1 // facts.refusals reports this error
	}
	packed := func(accounts int) int { return (t.Opened(accounts) + per - 1) / per }
	banks := min(max(3, len(t.members)), schema.MaxMembers)
	threshold := min(cmp.Or(int(t.Threshold), banks), (banks-1)/2)
	t.Threshold, t.KeyBits = uint32(threshold), uint32(keyBits)
	others, guessed := f.accountsBefore(t, banks-1)
	perAccount := 8 + (steps-1)*ciphertext // a bank sends itself the initial scores as integers
	// These bytes are both written and read. Banks exchange equal numbers of tags to match their
	// payments. Each bank also reads back its broadcasts and its messages to itself.
	both := tags*shared + f.Accounts*perAccount + packed(f.Accounts)*(ciphertext+2*residue)
	// Count the remaining traffic for decrypting the scores, in values modulo N. It consists of
	// partial decryptions and the values that other banks submit for decryption.
	written := threshold * packed(others) / (banks - 1)
	read := threshold*packed(f.Accounts+others) + packed(others)
	// With alert_share, each bank that helps to decrypt another bank's scores first masks them. An
	// encrypted mask has two halves: one is broadcast, and the other is sent to the scores' owner.
	if t.AlertShare > 0 {
		helped, _ := f.accountsBefore(t, threshold)
		written = 3 * packed(helped)
		read += threshold * (packed(f.Accounts+others) + packed(f.Accounts))
	}
	key, keyHigh := cost.Key(t.Keygen(), banks)
	comparison, shares := cost.Comparison(t.PropagateManifest, banks, (f.Accounts+others)/banks, cost.MeanPasses)
	comparisonHigh, _ := cost.Comparison(t.PropagateManifest, banks, (f.Accounts+others)/banks, cost.QuotaPasses)
	seconds := f.milliseconds(t, cost.SpeedOf(modular.Path())) / 1000
	return runCost{
		Written: int64(both + t.Iterations()*f.sent*ciphertext + written*residue + key + comparison),
		Read:    int64(both + t.Iterations()*f.received*ciphertext + read*residue + shares + cost.KeyRead(key)),
		Others:  others,
		Guessed: guessed,
		KeyRead: cost.KeyRead(key),
		Memory:  cost.Party(f.Accounts, f.Edges, f.sent/max(1, f.Periods), f.received/max(1, f.Periods), keyBits),
		Disk:    cost.Disk(f.scoreMessages(), shared, keyBits),
		CPU:     seconds + float64(key)*cost.KeySeconds + float64(comparison)*cost.ComparisonSeconds,

		Key: key, KeyHigh: keyHigh, Comparison: comparison, comparisonHigh: comparisonHigh,
	}
}

// scoreMessages returns the number of scores in each message that the bank reads in an average
// round, starting with its message to itself.
func (f *facts) scoreMessages() []int {
	counts := []int{f.Accounts}
	for bank, count := range f.sources {
		if bank != f.Bank {
			counts = append(counts, count/max(1, f.Periods))
		}
	}
	return counts
}

// warnings returns a warning if key generation and comparison together may write more than the
// default quota, and more than twice as much as the rest of the run.
func (c runCost) warnings() []string {
	most := int64(c.KeyHigh + c.comparisonHigh)
	if most <= max(1e9, 2*(c.Written-int64(c.Key+c.Comparison))) {
		return nil
	}
	return []string{fmt.Sprintf("key generation and the comparison can use %s of this bank's quota, "+
		"and as much network traffic: ask the operator for a quota that covers it (riskprop log create --quota)",
		human.Size(most))}
}

// milliseconds estimates the CPU time of propagation and of key verification at speed s.
func (f *facts) milliseconds(t terms, s cost.Speed) float64 {
	accounts, steps := float64(f.Accounts), float64(t.Iterations()*int(t.Periods))
	verification := cost.VerifiedAccounts * s.Account
	if !t.Neighbourhood {
		return verification + accounts*(s.Account+steps*s.Update) + float64(t.Iterations()*f.Edges)*s.Edge
	}
	// Accounts that open_share excludes skip the last step and the decryption.
	share := float64(t.Opened(f.Accounts)) / max(1, accounts)
	return verification + accounts*(share*s.Account+steps*s.Update) + (steps-1+share)*float64(2*f.summands)*s.Edge
}

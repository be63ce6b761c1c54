package cost

import (
	"math/bits"

	"riskprop/crypto/biprime"
	"riskprop/crypto/ladder"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/schema"
)

const (
	// KeyRounds and AlertRounds are the approximate numbers of rounds that a 2048-bit key and the
	// comparison add to a session, as listed by the status command. Rounds completed by votes count
	// twice. With flow, the comparison takes 33, and 7 for each of a large ranking's 30 or so steps.
	KeyRounds, AlertRounds = 40, 33 + 7*30
	// MeanPasses is the mean number of comparisons per account in a ranking that chooses 2 %. Quotas
	// allow for QuotaPasses, which fewer than one ranking in 100 exceeds.
	MeanPasses, QuotaPasses = 2.1, 6.0
	// KeySeconds and ComparisonSeconds are the CPU seconds per byte written during key generation
	// and comparison, measured with "bench --processes --alert-share 0.02 --banks 9".
	KeySeconds, ComparisonSeconds = 5e-8, 2e-8
	// VerifiedAccounts is the CPU time of verifying a key, as a multiple of [Speed.Account]. Both
	// consist of exponentiations, and verifying takes a dealer about one second on avx2.
	VerifiedAccounts = 1700
)

// Key estimates the bytes that the busiest of n members, the first in the roster, writes during key
// generation. It returns the mean and the 99th percentile.
func Key(m schema.KeygenManifest, n int) (mean, high int) {
	candidate, verification, expected := KeyParts(m, n)
	// Candidate moduli are tested in batches. On average, 1.5 batches are wasted: half of the last
	// one, and another that was prepared in advance.
	spare := 3 * int(m.Batch) / 2
	// Candidates succeed independently, so the 99th percentile of the number tried is ln(100) ≈ 4.6
	// times the mean.
	return verification + candidate*(expected+spare), verification + candidate*(expected*46/10+spare)
}

// KeyParts returns the terms of [Key]: the bytes for each candidate modulus, the bytes for
// verifying the accepted one, and the expected number of candidates. They cover the rounds in
// party/PROTOCOL.md, sections 2.3 to 2.7; the other rounds add little.
func KeyParts(m schema.KeygenManifest, n int) (candidate, verification, expected int) {
	form, err := biprime.NewPublicForm(int(m.KeyBits), n)
	if err != nil {
		return 0, 0, 0 // a session with these parameters cannot start
	}
	candidate = (3*n + 3) * form.FieldWidth()
	// A dealer sends each member a share of every mask and of one product, and broadcasts as many
	// shares, with a commitment for each repetition.
	const repetitions = 256
	verification = (n+1)*(2*repetitions+2)*form.FieldWidth() + repetitions*int(m.KeyBits)/8
	return candidate, verification, form.Expected
}

// KeyRead estimates the bytes that a member reads during key generation, given the bytes written by
// the first member. The measured ratio is 1.1 for short keys, and 1.16 for three banks and 2048
// bits.
func KeyRead(written int) int { return written * 6 / 5 }

// Comparison estimates the bytes that the busiest of n members writes and reads in the rounds
// "deal" to "release" (party/PROTOCOL.md, sections 4.5 and 4.6), given the average number of
// accounts per member and the number of comparisons per account. It omits the overhead of rounds.
func Comparison(m schema.PropagateManifest, n, accounts int, passes float64) (written, read int) {
	if m.AlertShare == 0 {
		return 0, 0
	}
	t, planes := int(m.Threshold), ladder.Sharing{Parties: n}.Planes()
	valueBits, tieBits := ladder.Fraction+propagate.Rules(m).AlertBits(), bits.Len(uint(accounts))
	list, compared := planes*ladder.Size(accounts), planes*int(passes*float64(n*accounts))/8
	// The adder takes t products for each bit, and a comparison two for each bit of a key but one.
	products := n*valueBits*t*list + 2*(valueBits-ladder.LowestBit+tieBits-1)*compared
	dealt := (n - t) * (valueBits*(t+1) + tieBits) * list
	broadcast := compared + n*valueBits*planes*ladder.Size(m.Budget(accounts))
	return dealt + (n-t)*products + broadcast, dealt + min(n-t, 2*t+1)*products + n*broadcast
}

// Quota returns an upper estimate of the bytes that a bank writes, rounded up to a multiple of 10
// MB. The size of key generation is random, so Quota budgets twice the 99th percentile. About one
// run in 10,000 needs more.
func Quota(m schema.PropagateManifest, ledgers []*ledger.Ledger) int64 {
	const unit = 10_000_000
	var accounts, edges int
	for _, l := range ledgers {
		accounts, edges = max(accounts, len(l.Accounts)), max(edges, l.Len())
	}
	_, key := Key(m.Keygen(), len(ledgers))
	ciphertexts := accounts*(m.Iterations()*int(m.Periods)+len(ledgers)) + edges*(m.Iterations()+1)
	comparison, _ := Comparison(m, len(ledgers), accounts, QuotaPasses)
	size := int64(2*key+comparison) + int64(ciphertexts)*int64(m.KeyBits/4)
	return (size/unit + 1) * unit
}

package propagate

import (
	"fmt"
	"io"
	"math"
	"math/big"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/crypto/ladder"
	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// This file implements a bank's local steps when alert_share is set: converting its final values to
// alert values (the numbers by which accounts are ranked), shuffling them and decoding its alerts.
// See PROTOCOL.md, section 4.3.

const (
	factorBits = 40 // fractional bits of scale.factor
	limitBits  = 20 // a scale's base and factor are capped at 2^limitBits to bound alert values
	// A packed plaintext is this many bits shorter than N: 80 for statistical security, and 4
	// because masks are below N/t, with t ≤ 15.
	maskBits = 84
)

// opensOnlyAlerts reports whether m sets alert_share.
func opensOnlyAlerts(m schema.PropagateManifest) bool { return m.AlertShare > 0 }

// ranks reports whether a session of m finds any alerts by ranking.
func ranks(m schema.PropagateManifest) bool { return schema.VersionFeatures(m.Version).Ranks }

// alertValueBits returns the width of an alert value, including its fractional bits.
func (s *setup) alertValueBits() int { return Rules(s.Manifest).AlertBits() + ladder.Fraction }

// scale holds the coefficients that map an account's encrypted value y to its alert value, base +
// factor·y. An account whose slope is 0 gets no joint score.
type scale struct {
	base   uint64  // constant term, in units of 2^-ladder.Fraction
	factor uint64  // multiplier of y, in units of 2^-factorBits; the flow method multiplies by 1
	slope  float64 // multiplier of the unscaled joint value; see agreed.scaled
}

// scaleOf returns the alert value coefficients for one of this party's accounts.
func (a *agreed) scaleOf(account int) scale {
	base, slope := a.Ledger.Rules.AlertScale(a.Ledger.Accounts[account])
	if slope == 0 || a.withheld[account] {
		return scale{base: a.filler}
	}
	slope = a.selection.hubs.Damp(account, slope)
	base = min(base+float64(slope*a.selection.privateOf(account)), 1<<limitBits)
	factor := a.unscaled(account, big.NewInt(int64(math.Ldexp(slope, factorBits))))
	if factor.BitLen() > limitBits+factorBits {
		slope = math.Ldexp(slope, limitBits) / fixed.Float(factor, factorBits)
		factor.SetInt64(1 << (limitBits + factorBits))
	}
	return scale{uint64(math.Ldexp(base, ladder.Fraction)), factor.Uint64(), slope}
}

// fillerValue returns the alert value for the accounts that get no joint score because they are
// reported or withheld. With a value of their own they could be counted by a bank that shifts the
// values with its masks, so they take that of a typical account: the median among those that the
// budget does not cover.
//
// The values come from the bank's own data, without the risk that arrives through other banks. They
// are therefore lower bounds, and the filler can displace an alert only in a tie.
func (a *agreed) fillerValue() uint64 {
	l := a.Ledger.Without(a.report.Dropped)
	isForeign := func(e ledger.Edge) bool { return e.Source.Bank != l.Bank }
	var values []float64
	for account, score := range plain.Alone(l, isForeign).Run(a.plainOptions())[0].Scores {
		value := score.Final
		if l.Rules.Neighbourhood {
			value = score.G
		}
		if base, slope := l.Rules.AlertScale(l.Accounts[account]); slope > 0 && !a.withheld[account] {
			values = append(values, base+float64(slope*value))
		}
	}
	filler, _ := l.Rules.AlertScale(ledger.Account{})
	if values != nil {
		slices.Sort(values)
		spare := max(len(values)-a.Manifest.Budget(a.accounts()), 0)
		if a.Manifest.Budget(a.accounts()) == a.accounts() { // no account can be displaced
			spare = len(values)
		}
		filler = values[spare/2]
	}
	return uint64(math.Ldexp(min(filler, 1<<limitBits), ladder.Fraction))
}

// addBases completes the encrypted alert values in v by adding each account's scale.base. The
// elements of v follow the shuffled account order, starting at index first.
func (a *agreed) addBases(v *modular.Vector, first int) *modular.Vector {
	bases := make([]*big.Int, v.Len())
	for i := range bases {
		bases[i] = new(big.Int).SetUint64(a.scaleOf(a.selection.account(first + i)).base)
		bases[i].Lsh(bases[i], uint(a.slotBits-a.alertValueBits()))
	}
	return v.Mul(a.Key.Embed(bases))
}

// orderLabel labels the random stream that seeds the shuffle of a bank's accounts.
const orderLabel = "order"

// readSeed returns the next 32 bytes of stream.
func readSeed(stream io.Reader) (seed [32]byte) {
	if _, err := io.ReadFull(stream, seed[:]); err != nil {
		panic("propagate: " + err.Error()) // unreachable: key streams are infinite
	}
	return seed
}

// permutation returns the numbers below n in a uniformly random order.
func permutation[T int | uint64](n int, random io.Reader) []T {
	order := make([]T, n)
	for i := range order {
		other := sample.Below(random, big.NewInt(int64(i+1))).Int64()
		order[i] = order[other]
		order[other] = T(i)
	}
	return order
}

// shuffled returns a copy of the state in which this party's accounts are packed in a uniformly
// random order derived from seed.
func (a *agreed) shuffled(seed [32]byte) *agreed {
	copied := *a
	copied.selection.opened = permutation[int](a.accounts(), sample.Stream(seed))
	return &copied
}

// windows extracts count numbers from the plaintexts packed(0), packed(1), and so on. Each
// plaintext is divided into fixed-width slots, and each number is the top alertValueBits bits of
// one slot. If the plaintexts are unmasked, these numbers are the alert values.
func (s *setup) windows(count int, packed func(i int) *big.Int) []uint64 {
	numbers := make([]uint64, count)
	bits := s.alertValueBits()
	var x *big.Int
	for position := range numbers {
		slot := position % s.perCiphertext
		if slot == 0 {
			x = packed(position / s.perCiphertext)
		}
		for bit, first := 0, (slot+1)*s.slotBits-bits; bit < bits; bit++ {
			numbers[position] |= uint64(x.Bit(first+bit)) << bit
		}
	}
	return numbers
}

// alertsOf returns the scores of all this party's accounts: joint scores for the alerts, and local
// scores for the rest. numbers[i] is the alert value at position chosen.positions[i]. It returns an
// error naming the account's row if a value is out of range or contradicts the comparisons that
// selected it.
func (a *agreed) alertsOf(chosen choice, numbers []uint64) ([]ledger.Score, error) {
	out := slices.Clone(a.selection.closed)
	misfit := chosen.misfit(numbers)
	for i, position := range chosen.positions {
		at := a.selection.account(int(position))
		s := a.scaleOf(at)
		joint := numbers[i] - s.base // underflow fails the range check below
		if joint > uint64(a.maxValue())*s.factor>>(factorBits-ladder.Fraction)+uint64(a.Key.Threshold) {
			return nil, a.refuse(fmt.Errorf("the alert value of the account in row %d is out of range", at+1))
		}
		if i == misfit {
			return nil, a.refuse(fmt.Errorf("the alert value of the account in row %d is out of range for the "+
				"comparisons that selected it", at+1))
		}
		// The budget is always filled, so it can include accounts that are no alerts: reported or
		// withheld ones, and those whose value may be 0. They keep their local scores.
		if s.slope > 0 && numbers[i] >= 1<<ladder.LowestBit {
			out[at] = a.score(at, math.Ldexp(float64(joint), -ladder.Fraction)/s.slope)
		}
	}
	return out, nil
}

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
	"riskprop/schema"
)

// This file has what an owner does alone with alert_share: it turns its final values into alert
// values, shuffles them, and reads its alerts; PROTOCOL.md, section 4.3.

const (
	factorBits = 40 // fractional bits of a factor
	limitBits  = 20 // a factor and a base are at most 2^limitBits, which bounds an alert value
	maskBits   = 84 // by which a packed plaintext is shorter than N: 80 of security, and 4 for t ≤ 15
)

// alerting reports whether only alerts are opened.
func alerting(m schema.PropagateManifest) bool { return m.AlertShare > 0 }

// bits returns the number of bits of an alert value.
func (s *setup) bits() int { return Rules(s.Manifest).AlertBits() + ladder.Fraction }

// scale turns the encrypted value y of an account into its alert value, base + factor·y. It is zero
// for an account that must not become an alert.
type scale struct {
	base   uint64  // in units of 2^-ladder.Fraction
	factor uint64  // in units of 2^-factorBits; 1 for flow
	slope  float64 // factor·y is slope times the account's joint value
}

// scaleOf returns the scale of an own account.
func (a *agreed) scaleOf(account int) scale {
	if a.withheld[account] {
		return scale{}
	}
	base, slope := a.Ledger.Rules.AlertScale(a.Ledger.Accounts[account])
	slope = a.selection.hubs.Damp(account, slope)
	base = min(base+float64(slope*a.selection.privateOf(account)), 1<<limitBits)
	factor := a.unscaled(account, big.NewInt(int64(math.Ldexp(slope, factorBits))))
	if factor.BitLen() > limitBits+factorBits {
		slope = math.Ldexp(slope, limitBits) / fixed.Float(factor, factorBits)
		factor.SetInt64(1 << (limitBits + factorBits))
	}
	return scale{uint64(math.Ldexp(base, ladder.Fraction)), factor.Uint64(), slope}
}

// addBases completes the alert values at the positions from first on.
func (a *agreed) addBases(v *modular.Vector, first int) *modular.Vector {
	bases := make([]*big.Int, v.Len())
	for i := range bases {
		bases[i] = new(big.Int).SetUint64(a.scaleOf(a.selection.account(first + i)).base)
		bases[i].Lsh(bases[i], uint(a.slotBits-a.bits()))
	}
	return v.Mul(a.Key.Embed(bases))
}

// orderLabel names the session stream of the seed of an owner's permutation.
const orderLabel = "order"

// readSeed returns the first bytes of a stream.
func readSeed(stream io.Reader) (seed [32]byte) {
	if _, err := io.ReadFull(stream, seed[:]); err != nil {
		panic("propagate: " + err.Error()) // a key stream does not end
	}
	return seed
}

// shuffled returns a copy in which the own accounts have the positions of a uniform permutation.
func (a *agreed) shuffled(seed [32]byte) *agreed {
	order, stream := make([]int, a.accounts()), sample.Stream(seed)
	for account := range order {
		other := sample.Below(stream, big.NewInt(int64(account+1))).Int64()
		order[account] = order[other]
		order[other] = account
	}
	copied := *a
	copied.selection.opened = order
	return &copied
}

// windows returns the highest bits of the first count slots of some integers. In the packed
// plaintexts these are the alert values.
func (s *setup) windows(count int, packed func(i int) *big.Int) []uint64 {
	numbers := make([]uint64, count)
	bits := s.bits()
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

// alertsOf returns the scores of all own accounts, given the alert values that a descent has chosen.
// If one is out of range or contradicts its flags, it returns an error that names the account's row.
func (a *agreed) alertsOf(descent ladder.Descent, numbers []uint64) ([]ledger.Score, error) {
	out := slices.Clone(a.selection.closed)
	for i, position := range descent.Chosen {
		at := a.selection.account(int(position))
		s := a.scaleOf(at)
		joint := numbers[i] - s.base // wraps around if the number is too low
		if s.slope == 0 || joint > uint64(a.highest())*s.factor>>(factorBits-ladder.Fraction)+uint64(a.Key.Threshold) {
			return nil, a.refuse(fmt.Errorf("the alert value of the account in row %d is out of range", at+1))
		}
		if !descent.Fits(i, numbers[i]) {
			return nil, a.refuse(fmt.Errorf("the alert value of the account in row %d is out of range for the "+
				"comparisons that selected it", at+1))
		}
		out[at] = a.score(at, math.Ldexp(float64(joint), -ladder.Fraction)/s.slope)
	}
	return out, nil
}

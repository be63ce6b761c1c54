package fixed

import (
	"fmt"
	"math/big"
)

const (
	guardBits    = 16
	maxScoreBits = 64
	maxSteps     = 1 << 20
)

// Packing describes how final scores are packed into a plaintext. Steps is the number of iterations
// times the number of periods. A final score is an integer in [0, 2^s], where s = ScoreBits +
// WeightBits·Steps. Each score occupies a slot of s bits plus 16 guard bits. Slot 0 holds the least
// significant bits of the plaintext.
//
// To describe scores after fewer steps, use the same Packing with a smaller value of Steps.
type Packing struct{ ScoreBits, WeightBits, Steps int }

// Validate returns an error for the first parameter that is out of range: 1 to 64 score bits, 1 to
// 62 weight bits ([MaxWeightBits]), 1 to 2^20 steps.
func (l Packing) Validate() error {
	switch {
	case l.ScoreBits < 1 || l.ScoreBits > maxScoreBits:
		return fmt.Errorf("score bits must be between 1 and %d, got %d", maxScoreBits, l.ScoreBits)
	case l.WeightBits < 1 || l.WeightBits > MaxWeightBits:
		return fmt.Errorf("weight bits must be between 1 and %d, got %d", MaxWeightBits, l.WeightBits)
	case l.Steps < 1 || l.Steps > maxSteps:
		return fmt.Errorf("iterations times periods must be between 1 and %d, got %d", maxSteps, l.Steps)
	}
	return nil
}

// ScaleBits returns the number of fractional bits in a final score, ScoreBits + WeightBits·Steps.
// The integer 2^ScaleBits represents a score of 1.
func (l Packing) ScaleBits() int { return l.ScoreBits + l.WeightBits*l.Steps }

// SlotBits returns the width of a slot: ScaleBits plus 16 guard bits.
func (l Packing) SlotBits() int { return l.ScaleBits() + guardBits }

// PerCiphertext returns the number of slots that fit in a plaintext for any modulus of modulusBits
// bits: floor((modulusBits-1) / SlotBits). If no slot fits, the error says which parameters to
// lower and to what value. It also returns any error from [Packing.Validate].
func (l Packing) PerCiphertext(modulusBits int) (int, error) {
	if err := l.Validate(); err != nil {
		return 0, err
	}
	if n := (modulusBits - 1) / l.SlotBits(); n > 0 {
		return n, nil
	}
	problem := fmt.Sprintf("a score of %d bits "+
		"(%d score bits + %d weight bits · %d total iterations + %d guard bits) does not fit a %d-bit key",
		l.SlotBits(), l.ScoreBits, l.WeightBits, l.Steps, guardBits, modulusBits)
	availableBits := modulusBits - 1 - guardBits - l.ScoreBits
	switch weight, steps := availableBits/l.Steps, availableBits/l.WeightBits; {
	case weight > 0 && steps > 0:
		return 0, fmt.Errorf("%s: lower weight bits to %d, or iterations times periods to %d, or use a longer key",
			problem, weight, steps)
	case steps > 0:
		return 0, fmt.Errorf("%s: lower iterations times periods to %d, or use a longer key", problem, steps)
	case weight > 0:
		return 0, fmt.Errorf("%s: lower weight bits to %d, or use a longer key", problem, weight)
	}
	return 0, fmt.Errorf("%s: use a longer key", problem)
}

// SlotError is returned for a plaintext that no correct computation can produce. Either the slot at
// Index holds a value that is too large, or Index equals Count and there are nonzero bits beyond
// the last slot.
type SlotError struct {
	Index int // index of the slot; slot 0 is the least significant
	Count int // number of slots requested
}

// Error returns a message that names the slot.
func (e *SlotError) Error() string {
	if e.Index >= e.Count {
		return fmt.Sprintf("invalid decryption: extra bits after packed score %d", e.Count)
	}
	return fmt.Sprintf("invalid decryption: packed score %d of %d is out of range", e.Index+1, e.Count)
}

// UnpackUpTo returns the first count slots of the plaintext m, each as a new integer in
// [0, limit·2^ScaleBits]. Values above 2^ScaleBits may use the slot's guard bits. Use [Float] to
// convert the slots to scores. UnpackUpTo returns a [*SlotError] if a slot is outside this range or
// if there are nonzero bits beyond the last slot. It panics if m or count is negative.
func (l Packing) UnpackUpTo(m *big.Int, count int, limit uint16) ([]*big.Int, error) {
	if m.Sign() < 0 || count < 0 {
		panic("fixed: negative plaintext or count")
	}
	width := uint(l.SlotBits())
	top := new(big.Int).Lsh(big.NewInt(int64(limit)), uint(l.ScaleBits()))
	mask := new(big.Int).Lsh(big.NewInt(1), width)
	mask.Sub(mask, big.NewInt(1))
	rest := new(big.Int).Set(m)
	slots := make([]*big.Int, count)
	for i := range slots {
		slots[i] = new(big.Int).And(rest, mask)
		if slots[i].Cmp(top) > 0 {
			return nil, &SlotError{Index: i, Count: count}
		}
		rest.Rsh(rest, width)
	}
	if rest.Sign() != 0 {
		return nil, &SlotError{Index: count, Count: count}
	}
	return slots, nil
}

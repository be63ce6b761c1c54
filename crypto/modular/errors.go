package modular

import (
	"errors"
	"fmt"
	"math/big"
)

// Errors returned for invalid external input.
var (
	// ErrLength means that the length of an encoding is not a multiple of the residue width.
	ErrLength = errors.New("length is not a multiple of the residue width")
	// ErrRange means that an encoded number is too large. [Ring.Decode] requires numbers below the
	// modulus, so that its encoding is canonical. A [Codec] for the modulus N² requires numbers
	// below 2N.
	ErrRange = errors.New("value is not below the modulus")
	// ErrNotUnit means that a residue shares a factor with the modulus and has no inverse.
	ErrNotUnit = errors.New("value shares a factor with the modulus")
)

// ElementError identifies the invalid element of a batch. Err is [ErrRange] or [ErrNotUnit].
type ElementError struct {
	Index int // zero-based position in the batch
	Err   error
}

func (e *ElementError) Error() string { return fmt.Sprintf("modular: element %d: %v", e.Index, e.Err) }

// Unwrap returns e.Err.
func (e *ElementError) Unwrap() error { return e.Err }

// require panics with a formatted message unless ok is true. It checks conditions that only a
// programming error can violate.
func require(ok bool, format string, args ...int) {
	if ok {
		return
	}
	values := make([]any, len(args))
	for i, a := range args {
		values[i] = a
	}
	panic("modular: " + fmt.Sprintf(format, values...))
}

// requireAll panics if ok returns false for an element of xs, formatting the message with that
// element's index.
func requireAll(xs []*big.Int, ok func(x *big.Int) bool, format string) {
	for i, x := range xs {
		require(ok(x), format, i)
	}
}

func present(x *big.Int) bool     { return x != nil }
func positive(x *big.Int) bool    { return x != nil && x.Sign() > 0 }
func nonNegative(x *big.Int) bool { return x != nil && x.Sign() >= 0 }

// oddModulus reports whether m is odd and at least 3.
func oddModulus(m *big.Int) bool { return positive(m) && m.Bit(0) == 1 && m.BitLen() > 1 }

// validModulus reports whether m can be the modulus of a ring.
func validModulus(m *big.Int) bool { return oddModulus(m) && m.BitLen() <= MaxBits }

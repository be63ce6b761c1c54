// Package verify contains the arithmetic with which protocol 7 verifies that a modulus N is the
// product of the two primes that the parties have shared, even if t parties are malicious.
// party/PROTOCOL.md specifies it in section 2.7, and gives the argument in section 2.15.
//
// The factors have the form p = a + S·p' and q = b + S·q', where S, a and b are public ([Form]).
// The parties hold degree-t shares of p and q over the field F, and take these steps:
//
//  1. They share random masks r, ρ_j and τ_j, and publish commitments to ρ_j+τ_j ([Verifier.Deal]).
//  2. They share w = r·q ([Verifier.Product]), and then draw a [Challenge] c, e_1, e_2, ….
//  3. They open d = r + c·p, y_j = ρ_j + e_j·p' and z_j = τ_j + e_j·q' ([Verifier.Respond]). These
//     show that p and q are small integers that pass the biprimality test
//     ([Verifier.CheckResponses]).
//  4. They open d·q - w - c·N ([Verifier.Remainder]), which is c·(p·q-N) and must be 0.
//
// The caller shares and opens the values, and must check the degree of every sharing that it opens.
// After any failed check, the opened values may reveal p and q, so N must never be used.
package verify

import (
	"encoding/binary"
	"errors"
	"io"
	"math/big"

	"riskprop/crypto/biprime"
	"riskprop/crypto/sample"
)

// ErrResidue is returned by [Form.CheckResidue].
var ErrResidue = errors.New("the modulus does not have the agreed residue")

// Form is a [biprime.Form] whose factors have fixed, public residues modulo Step. It is immutable.
type Form struct {
	*biprime.Form
	Residues [2]*big.Int // a and b, the residues of p and q
}

// NewForm derives the residues for form, which must come from [biprime.NewPublicForm].
func NewForm(form *biprime.Form) *Form {
	stream := sample.Hash("riskprop/biprime residues", binary.BigEndian.AppendUint64(nil, uint64(form.Bits)))
	a := drawResidue(stream, form)
	b := drawResidue(stream, form)
	return &Form{Form: form, Residues: [2]*big.Int{a, b}}
}

// drawResidue returns a number below Step that is -1 modulo M0, and neither 0 nor 1 modulo any
// prime of M. For a factor p with this residue, no odd prime up to B1 divides p or p-1.
func drawResidue(r io.Reader, f *biprime.Form) *big.Int {
	one := big.NewInt(1)
	for {
		x := sample.Below(r, f.M)
		x.Mul(x, f.M0)
		x.Add(x, new(big.Int).Sub(f.M0, one))
		product := new(big.Int).Sub(x, one)
		product.Mul(product, x)
		if new(big.Int).GCD(nil, nil, product, f.M).Cmp(one) == 0 {
			return x
		}
	}
}

// CheckResidue returns [ErrResidue] unless n ≡ a·b (mod Step). The verification shows p·q ≡ n only
// modulo Field, which is too small to make the two equal without this congruence.
func (f *Form) CheckResidue(n *big.Int) error {
	difference := new(big.Int).Mul(f.Residues[0], f.Residues[1])
	difference.Sub(n, difference)
	if difference.Mod(difference, f.Step).Sign() != 0 {
		return ErrResidue
	}
	return nil
}

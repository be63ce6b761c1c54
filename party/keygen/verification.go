package keygen

import (
	"errors"
	"fmt"
	"iter"
	"math/big"

	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/party/keygen/internal/verify"
	"riskprop/schema"
)

// verification is the state common to the rounds commit, challenge, respond and check, which verify
// the modulus (PROTOCOL.md, section 2.7). The search trusts every party's values.
// These rounds rely only on the honest parties' shares from the candidates round, which determine p
// and q. A failed check may reveal p and q, so it ends the session.
type verification struct {
	*derivation
	chosen   modulus
	verifier *verify.Verifier
}

// verificationSummary describes every verification round, so that the rounds are displayed as one
// step.
const verificationSummary = "checks of the key"

// errDegree indicates that the shares of an opened value do not lie on one polynomial of degree t.
var errDegree = errors.New("the shares of an opened value are inconsistent")

// dealers returns t+1, the number of parties that contribute masks. At least one of them is honest,
// so no t parties know the sums.
func (v *verification) dealers() int { return v.t + 1 }

// Verify checks that a message consists of field elements.
func (v *verification) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, v.fieldWidth, v.form.Field)
}

// shareAndBroadcast shares each of secrets over the field with degree t, and then yields the chunks
// of public.
func (v *verification) shareAndBroadcast(s *party.Secrets, secrets []*big.Int,
	public iter.Seq2[party.Chunk, error]) iter.Seq2[party.Chunk, error] {
	coefficients, out := s.Stream("coefficients"), newShareLists(v.n, len(secrets)*v.fieldWidth)
	for _, secret := range secrets {
		out.add(shamir.Share(coefficients, secret, v.t, v.n, v.form.Field), v.fieldWidth)
	}
	return func(yield func(party.Chunk, error) bool) {
		for chunk, err := range out.send {
			if !yield(chunk, err) {
				return
			}
		}
		public(yield)
	}
}

// open returns the values whose shares all parties have broadcast. Each sharing must have degree t,
// so that the honest parties' shares alone determine its value.
func (v *verification) open(broadcasts [][]byte) ([]*big.Int, error) {
	shares, err := uints(broadcasts, v.fieldWidth, v.form.Field)
	if err != nil {
		return nil, err
	}
	// Polynomials of degree t that agree at 0 and at the first t points are equal. So the shares
	// are consistent if every further party, together with the first t, gives the same value.
	var values []*big.Int
	for last := v.t; last < v.n; last++ {
		lagrange := shamir.Lagrange(append(shamir.Points(v.t), last+1), v.form.Field)
		opened := combine(append(shares[:v.t:v.t], shares[last]), lagrange, v.form.Field)
		if values == nil {
			values = opened
		}
		for k := range values {
			if values[k].Cmp(opened[k]) != 0 {
				return nil, v.inconsistent(fmt.Errorf("value %d: %w", k, errDegree))
			}
		}
	}
	return values, nil
}

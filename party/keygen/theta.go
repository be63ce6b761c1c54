package keygen

import (
	"errors"
	"iter"
	"math/big"

	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/schema"
)

// theta is the round in which every party broadcasts S_i mod N, where S_i is the sum of the shares
// it received in the product round (PROTOCOL.md, section 2.10; [TNO19]). The S_i are a degree-t
// sharing of Δ⁴·φ(N)·β over the integers, with Δ = n!. Interpolating them modulo N reveals θ, in
// which the random β masks φ(N). θ must be a unit, which enforces the condition gcd(N, p+q-1) = 1
// of [BF97]. Every failure ends the session, so that a cheat gets only one attempt.
type theta struct {
	*derivation
	pass       int
	phi, piece *big.Int // this party's share of φ(N) and additive piece of β, for the rescale round
	sum        *big.Int // S_i, the sum of the shares received in the product round; nil for an auditor
}

// width returns the width of a number modulo N, in bytes.
func (d *derivation) width() int { return (d.math.N.BitLen() + 7) / 8 }

func (r *theta) Plan() party.Plan {
	about := party.About{
		Summary: "shares of the constant θ",
		Purpose: "The banks reveal θ, a masked residue of the private key that is needed to decrypt.",
		Public:  "a share of θ",
	}
	return r.plan(roundName("theta", r.pass), about, party.EachToAll(r.n, r.width(), 1))
}

func (r *theta) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return broadcast([]*big.Int{new(big.Int).Mod(r.sum, r.math.N)}, r.width())
}

func (r *theta) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, r.width(), r.math.N)
}

func (r *theta) Next(in party.Inbox) (party.Round, error) {
	lists, err := uints(in.Broadcast, r.width(), r.math.N)
	if err != nil {
		return nil, err
	}
	values := column(lists, 0)
	if r.pass == 2 {
		if err := r.math.CheckRescaled(values); err != nil {
			return nil, r.inconsistent(err)
		}
		return newProve(r.derivation, values, r.sum, in), nil
	}
	theta, err := r.math.Theta(values)
	switch {
	case errors.Is(err, paillier.ErrDiscard) && !r.verifies(): // earlier protocols resume the search
		return r.newAttempt(r.stats), nil
	case err != nil:
		return nil, r.inconsistent(err)
	}
	return newRescale(r, theta), nil
}

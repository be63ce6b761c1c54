package keygen

import (
	"iter"
	"math/big"

	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/schema"
)

// rescale is the round in which every party multiplies its piece of the random mask β by (Δ·θ)^-1
// mod N, where Δ = n!, and shares the result (PROTOCOL.md, section 2.11). The product and theta
// rounds then run again. After this second pass, θ is Δ^-1 mod N for every key, which saves one
// exponentiation per decryption.
//
// Each party also adds N·μ for a random μ of extraBits bits. The second θ does not reveal μ, so a
// party that has shared a false piece of φ(N) cannot predict its effect on the key, and the prove
// round fails.
type rescale struct {
	*derivation
	theta      *big.Int
	phi, piece *big.Int // this party's share of φ(N) and additive piece of β; nil for an auditor
}

// extraBits is the length of μ.
const extraBits = 80

// newRescale returns the round that follows the first theta round, which has opened value.
func newRescale(previous *theta, value *big.Int) *rescale {
	d := *previous.derivation
	if d.verifies() {
		d.math.ExtraBits = extraBits
	}
	return &rescale{derivation: &d, theta: value, phi: previous.phi, piece: previous.piece}
}

func (r *rescale) Plan() party.Plan {
	about := party.About{
		Summary: "shares for faster decryption",
		Purpose: "The banks rescale β so that decryption is faster, and then repeat product and theta with it.",
		Sealed:  "shares of the rescaled β",
		Own:     "its own share",
	}
	return r.plan("rescale", about, party.EachToEach(r.n, r.n, r.shareWidth(), 1))
}

func (r *rescale) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	beta := sample.Bits(s.Stream("multiple"), r.math.ExtraBits) // μ, which is 0 without ExtraBits
	beta.Mul(beta, r.math.N)
	beta.Add(beta, r.math.Rescale(r.piece, r.theta))
	out := newShareLists(r.n, r.shareWidth())
	out.addInts(r.math.Share(s.Stream("coefficients"), beta), r.shareWidth())
	return out.send
}

func (r *rescale) Verify(_ party.Message, data []byte) error {
	_, err := schema.Ints(data, r.shareWidth(), r.math.ShareBound())
	return err
}

func (r *rescale) Next(in party.Inbox) (party.Round, error) {
	next := &product{derivation: r.derivation, pass: 2}
	if in.Self < 0 {
		return next, nil
	}
	sums, err := sumInts(in.Private, 1, r.shareWidth(), r.math.ShareBound())
	if err != nil {
		return nil, err
	}
	next.phi, next.beta = r.phi, sums[0]
	return next, nil
}

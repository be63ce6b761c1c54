package keygen

import (
	"iter"
	"math/big"

	"riskprop/party"
	"riskprop/schema"
)

// product is the round in which parties 1 to 2t+1 multiply their shares of φ(N) and β and re-share
// the products with degree t (PROTOCOL.md, section 2.9; [GRR98]). The products lie on a polynomial
// of degree 2t. They must not be published, even modulo N: together with the shares of t colluding
// parties, they yield a quadratic equation modulo N whose small root is p+q-1.
type product struct {
	*derivation
	pass      int      // 1 before the rescale round, 2 after it
	phi, beta *big.Int // this party's shares of φ(N) and β; nil for an auditor
	piece     *big.Int // β_i, this party's additive piece of β; nil in pass 2 and for an auditor
}

// roundName appends ".2" to name if pass is 2.
func roundName(name string, pass int) string {
	if pass == 2 {
		return name + ".2"
	}
	return name
}

// reshareWidth returns the width of a share of a product, in bytes.
func (d *derivation) reshareWidth() int { return schema.IntWidth(d.math.ReshareBound()) }

func (r *product) Plan() party.Plan {
	about := party.About{
		Summary: "key shares",
		Purpose: "The banks multiply their shares of φ(N) and β. The product is the private key, and stays shared.",
		Sealed:  "key shares",
		Own:     "its own key share",
	}
	return r.plan(roundName("product", r.pass), about, party.EachToEach(r.n, r.multipliers(), r.reshareWidth(), 1))
}

func (r *product) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if s.Self() >= r.multipliers() {
		return shareLists{}.send
	}
	out := newShareLists(r.n, r.reshareWidth())
	out.addInts(r.math.Reshare(s.Stream("coefficients"), s.Self()+1, r.phi, r.beta), r.reshareWidth())
	return out.send
}

func (r *product) Verify(_ party.Message, data []byte) error {
	_, err := schema.Ints(data, r.reshareWidth(), r.math.ReshareBound())
	return err
}

func (r *product) Next(in party.Inbox) (party.Round, error) {
	next := &theta{derivation: r.derivation, pass: r.pass, phi: r.phi, piece: r.piece}
	if in.Self < 0 {
		return next, nil
	}
	sums, err := sumInts(in.Private[:r.multipliers()], 1, r.reshareWidth(), r.math.ReshareBound())
	if err != nil {
		return nil, err
	}
	next.sum = sums[0]
	return next, nil
}

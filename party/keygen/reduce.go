package keygen

import (
	"iter"
	"math/big"
	"slices"

	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/schema"
)

// reduce is the round in which parties 1 to 2t+1 multiply their shares of two units and re-share
// the products (PROTOCOL.md, section 2.3). It runs only if t > 1. The product of two shares lies on
// a polynomial of degree 2t, but the next multiplication needs degree t. Each party obtains a share
// of degree t by combining the shares it receives with Lagrange coefficients [GRR98, section 3].
type reduce struct {
	*setup
	// units holds lists of this party's shares modulo M, which are to be multiplied element-wise
	// (see sieve). The lists are empty for an auditor.
	units [][]*big.Int
}

// afterSieve returns a reduce round if more than two lists of units remain to be multiplied, and
// the candidates round otherwise.
func (s *setup) afterSieve(units [][]*big.Int) party.Round {
	if len(units) == 2 {
		return &candidates{s, units}
	}
	return &reduce{s, units}
}

// pairs returns the number of pairs of lists in r.units that this round multiplies.
func (r *reduce) pairs() int { return len(r.units) / 2 }

func (r *reduce) Plan() party.Plan {
	about := party.About{
		Summary: searchSummary,
		Purpose: "The banks multiply their shares of the sieved numbers, and share the products.",
		Sealed:  "shares of products",
		Own:     "its own shares",
	}
	messages := party.EachToEach(r.n, r.multipliers(), r.unitWidth, r.pairs()*2*r.batch)
	return r.plan("sieve-reduce", about, Stats{}, messages)
}

func (r *reduce) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if s.Self() >= r.multipliers() {
		return shareLists{}.send
	}
	coefficients, out := s.Stream("coefficients"), newShareLists(r.n, r.pairs()*2*r.batch*r.unitWidth)
	for pair := range r.pairs() {
		for _, product := range mulMod(r.units[2*pair], r.units[2*pair+1], r.form.M) {
			out.add(shamir.Share(coefficients, product, r.t, r.n, r.form.M), r.unitWidth)
		}
	}
	return out.send
}

func (r *reduce) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, r.unitWidth, r.form.M)
}

func (r *reduce) Next(in party.Inbox) (party.Round, error) {
	subshares, err := uints(in.Private[:r.multipliers()], r.unitWidth, r.form.M)
	if err != nil {
		return nil, err
	}
	left := make([][]*big.Int, r.pairs(), r.pairs()+1)
	if in.Self >= 0 {
		reduced := combine(subshares, shamir.Lagrange(shamir.Points(r.multipliers()), r.form.M), r.form.M)
		for pair := range left {
			left[pair] = reduced[pair*2*r.batch : (pair+1)*2*r.batch]
		}
	}
	if len(r.units)%2 == 1 {
		left = append(left, r.units[len(r.units)-1])
	}
	return r.afterSieve(left), nil
}

// mulMod returns the element-wise product of a and b modulo m.
func mulMod(a, b []*big.Int, m *big.Int) []*big.Int {
	products := make([]*big.Int, len(a))
	for k := range a {
		products[k] = new(big.Int).Mul(a[k], b[k])
		products[k].Mod(products[k], m)
	}
	return products
}

// combine returns the element-wise linear combination of lists modulo m. It treats coefficients
// above m/2 as negative. This makes the Lagrange coefficients for points 1, 2, … small, so
// multiplying by them is cheap.
func combine(lists [][]*big.Int, coefficients []*big.Int, m *big.Int) []*big.Int {
	out, half := make([]*big.Int, len(lists[0])), new(big.Int).Rsh(m, 1)
	coefficients = slices.Clone(coefficients)
	for j, c := range coefficients {
		if c.Cmp(half) > 0 {
			coefficients[j] = new(big.Int).Sub(c, m)
		}
	}
	for k := range out {
		sum, term := new(big.Int), new(big.Int)
		for j, list := range lists {
			sum.Add(sum, term.Mul(list[k], coefficients[j]))
		}
		out[k] = sum.Mod(sum, m)
	}
	return out
}

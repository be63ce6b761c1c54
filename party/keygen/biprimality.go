package keygen

import (
	"fmt"
	"iter"
	"math/big"
	"slices"

	"riskprop/crypto/biprime"
	"riskprop/crypto/modular"
	"riskprop/party"
)

// biprimality is the round that tests whether each modulus N is a product of two primes
// (PROTOCOL.md, section 2.6; [BF97, section 3]). Every party raises the base 4 to its piece of the
// exponent (N-p-q+1)/4 and broadcasts the powers. This single test rejects nearly all bad moduli
// that survived trial division. The first modulus that passes is then verified.
type biprimality struct {
	*setup
	stats     Stats
	survivors []modulus
	bases     int // number of bases for each modulus; 1, except in confirm
}

func (r *biprimality) width() int { return (r.form.Bits + 7) / 8 }

func (r *biprimality) Plan() party.Plan {
	about := party.About{
		Summary: searchSummary,
		Purpose: "The banks test which of the remaining moduli is the product of two primes.",
		Public:  "shares of a biprimality test",
	}
	return r.plan("biprime", about, r.stats, party.EachToAll(r.n, r.width(), len(r.survivors)*r.bases))
}

func (r *biprimality) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return r.powers(s, slices.Repeat([]*big.Int{biprime.ScreenBase()}, len(r.survivors)))
}

// powers broadcasts the party's powers of bases, which are ordered as in values.
func (r *biprimality) powers(s *party.Secrets, bases []*big.Int) iter.Seq2[party.Chunk, error] {
	ns := make([]*big.Int, len(r.survivors))
	exponents := make([]*big.Int, len(r.survivors))
	for c, m := range r.survivors {
		ns[c] = m.n
		exponents[c] = biprime.Exponent(s.Self()+1, m.n, m.pieces[0], m.pieces[1])
	}
	powers := modular.ExpBatch(bases, slices.Repeat(exponents, r.bases), slices.Repeat(ns, r.bases))
	return broadcast(powers, r.width())
}

// Verify checks that every value is below its modulus. The remaining checks are in Next.
func (r *biprimality) Verify(_ party.Message, data []byte) error {
	_, err := r.values(data)
	return err
}

// values decodes a message: the values of all candidates for the first base, then for the second,
// and so on.
func (r *biprimality) values(data []byte) ([]*big.Int, error) {
	var values []*big.Int
	for range r.bases {
		for c, m := range r.survivors {
			at := len(values) * r.width()
			v := new(big.Int).SetBytes(data[at : at+r.width()])
			if v.Cmp(m.n) >= 0 {
				return nil, fmt.Errorf("value for candidate %d is not below its modulus", c)
			}
			values = append(values, v)
		}
	}
	return values, nil
}

func (r *biprimality) Next(in party.Inbox) (party.Round, error) {
	values := make([][]*big.Int, r.n)
	for i, data := range in.Broadcast {
		var err error
		if values[i], err = r.values(data); err != nil {
			return nil, err
		}
	}
	if err := r.checkUnits(values); err != nil {
		return nil, err
	}
	var passed []modulus
	for c, m := range r.survivors {
		if r.passes(values, c) {
			passed = append(passed, m)
		}
	}
	switch {
	case len(passed) == 0:
		return r.newAttempt(r.stats), nil
	case !r.verifies():
		return r.afterUnverifiedTest(passed), nil
	}
	return newCommit(r.setup, r.stats, passed[0]), nil
}

// checkUnits checks that every value is a unit modulo N, as any power of a unit must be. A product
// is a unit exactly if all its factors are, so one gcd per modulus and base covers all parties.
func (r *biprimality) checkUnits(values [][]*big.Int) error {
	var product, quotient, gcd big.Int
	for k := range values[0] {
		c := k % len(r.survivors)
		n := r.survivors[c].n
		isUnit := func(v *big.Int) bool { return gcd.GCD(nil, nil, v, n).BitLen() == 1 }
		product.Set(values[0][k])
		for _, list := range values[1:] {
			quotient.QuoRem(product.Mul(&product, list[k]), n, &product)
		}
		if isUnit(&product) {
			continue
		}
		for member, list := range values {
			if !isUnit(list[k]) {
				return &party.Fault{Member: member, Err: fmt.Errorf("value for candidate %d is not a unit", c)}
			}
		}
	}
	return nil
}

// passes reports whether candidate c passes the test with every base.
func (r *biprimality) passes(values [][]*big.Int, c int) bool {
	for index := range r.bases {
		if !biprime.Passes(r.survivors[c].n, column(values, index*len(r.survivors)+c)) {
			return false
		}
	}
	return true
}

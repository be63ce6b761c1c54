package keygen

import (
	"iter"

	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/schema"
)

// sieve is the round in which parties 1 to t+1 share random units modulo M with degree t, one for
// each candidate's p and one for its q (PROTOCOL.md, section 2.2; [MWB99, section 3]). The product
// of the units is also a unit, so none of the small primes that make up M divides it. If all t+1
// parties follow the protocol, no t parties know the product.
type sieve struct{ *setup }

func (r *sieve) Plan() party.Plan {
	about := party.About{
		Summary: searchSummary,
		Purpose: "Some banks share random numbers without small factors, as material for candidate primes.",
		Sealed:  "shares of sieved numbers",
		Own:     "its own shares",
	}
	return r.plan("sieve", about, Stats{}, party.EachToEach(r.n, r.t+1, r.unitWidth, 2*r.batch))
}

func (r *sieve) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if s.Self() > r.t {
		return shareLists{}.send
	}
	coefficients, out := s.Stream("coefficients"), newShareLists(r.n, 2*r.batch*r.unitWidth)
	for _, unit := range r.form.Units(s.Stream("units"), 2*r.batch) {
		out.add(shamir.Share(coefficients, unit, r.t, r.n, r.form.M), r.unitWidth)
	}
	return out.send
}

func (r *sieve) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, r.unitWidth, r.form.M)
}

func (r *sieve) Next(in party.Inbox) (party.Round, error) {
	units, err := uints(in.Private[:r.t+1], r.unitWidth, r.form.M)
	if err != nil {
		return nil, err
	}
	return r.afterSieve(units), nil
}

package keygen

import (
	"iter"

	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/schema"
)

// sieve is the round that ensures that candidate primes are coprime to M, the product of the primes
// from 37 up to the sieve bound B1 (PROTOCOL.md, section 2.2; [MWB99, section 3]). For keys below
// 1024 bits, M may include smaller primes. For each candidate prime, parties 1 to t+1 each share a
// random unit modulo M with degree t. The product of these units is also a unit, and becomes the
// candidate's residue modulo M. If all t+1 parties follow the protocol, no t parties know it.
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

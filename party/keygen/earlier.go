package keygen

// This file has the rounds of protocols 4 to 6, which stay so that stored sessions can be replayed
// and their results recovered. These protocols do not verify the modulus, so one party that lies in
// several rounds can have a modulus accepted that it can factor. Their search runs sieve and, if
// t > 1, sieve-reduce before candidates, and confirm in place of the verification. In protocols 4
// and 5 the key generation is a session of its own, which begins with the round agree.

import (
	"fmt"
	"iter"
	"math/big"

	"riskprop/crypto/biprime"
	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/schema"
)

// verifies reports whether the modulus is verified, as it is from protocol 7 on.
func (s *setup) verifies() bool { return s.public != nil }

// Start returns the first round of a key generation for an auditor or a test, or an error if the
// manifest is invalid for the roster. Members must use [NewMachine], to supply fresh randomness.
func Start(manifest schema.KeygenManifest, roster *schema.Roster) (party.Round, error) {
	return start(manifest, roster, [freshSize]byte{})
}

func start(manifest schema.KeygenManifest, roster *schema.Roster, fresh [freshSize]byte) (party.Round, error) {
	s, err := newSetup(manifest, roster, schema.VersionFeatures(manifest.Version))
	if err != nil {
		return nil, err
	}
	return &agree{fresh: fresh, setup: s}, nil
}

const (
	maxManifest = 1024 // maximum size in bytes of the encoded manifest
	freshSize   = 32   // size in bytes of a party's fresh randomness, and of its digest
)

// agree is the round in which every member broadcasts its manifest (PROTOCOL.md, section 8.3). The
// protocol assumes that all parties use the same parameters, so this round detects a mismatch early
// and reports the differing field.
//
// Every party also sends itself random bytes, which seed all its later randomness, and broadcasts
// their digest. Repeating a key generation on an empty log therefore yields a different key.
type agree struct {
	*setup
	// fresh is this party's new randomness. After a restart, the value in the log takes precedence.
	fresh [freshSize]byte
}

func (r *agree) Plan() party.Plan {
	about := party.About{
		Summary: "the parameters of the key",
		Purpose: "The banks publish the parameters of the key, which must all match.",
		Public:  "the manifest",
		Own:     "fresh randomness",
	}
	plan := r.plan("agree", about, Stats{}, nil)
	plan.Protocol = r.manifest.Protocol()
	for from := range r.n {
		plan.Messages = append(plan.Messages,
			party.Message{From: from, To: from, Width: freshSize, Min: 1, Max: 1, Fresh: true},
			party.Message{From: from, To: party.Everybody, Width: 1, Min: 1, Max: freshSize + maxManifest})
	}
	return plan
}

func (r *agree) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		fresh := r.fresh[:]
		if restored := s.Restored(s.Self()); len(restored) > 0 {
			fresh = restored
		}
		if yield(party.Chunk{To: s.Self(), Data: fresh}, nil) {
			digest := schema.Digest("riskprop/v1 fresh randomness", fresh)
			yield(party.Chunk{To: party.Everybody, Data: append(digest[:], schema.Encode(r.manifest)...)}, nil)
		}
	}
}

// ReadManifest decodes the manifest from a member's broadcast in the agree round.
func ReadManifest(data []byte) (schema.KeygenManifest, error) {
	if len(data) < freshSize {
		return schema.KeygenManifest{}, fmt.Errorf("%w: %d bytes hold no manifest", schema.ErrUntrusted, len(data))
	}
	return schema.Decode[schema.KeygenManifest](data[freshSize:], maxManifest)
}

func (r *agree) Verify(message party.Message, data []byte) error {
	if message.To != party.Everybody {
		return nil
	}
	theirs, err := ReadManifest(data)
	if err != nil {
		return err
	}
	return schema.Compare(r.manifest.Fields(), theirs.Fields(), r.roster.Member(message.From).Name)
}

func (r *agree) Next(party.Inbox) (party.Round, error) { return r.newAttempt(Stats{}), nil }

// unitWidth returns the size in bytes of a residue modulo form.M.
func (s *setup) unitWidth() int { return (s.form.M.BitLen() + 7) / 8 }

// sieve is the round that ensures that candidate primes are coprime to M, the product of the primes
// from 37 up to the sieve bound B1 (PROTOCOL.md, section 8.2; [MWB99, section 3]). For keys below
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
	return r.plan("sieve", about, Stats{}, party.EachToEach(r.n, r.t+1, r.unitWidth(), 2*r.batch))
}

func (r *sieve) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if s.Self() > r.t {
		return shareLists{}.send
	}
	coefficients, out := s.Stream("coefficients"), newShareLists(r.n, 2*r.batch*r.unitWidth())
	for _, unit := range r.form.Units(s.Stream("units"), 2*r.batch) {
		out.add(shamir.Share(coefficients, unit, r.t, r.n, r.form.M), r.unitWidth())
	}
	return out.send
}

func (r *sieve) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, r.unitWidth(), r.form.M)
}

func (r *sieve) Next(in party.Inbox) (party.Round, error) {
	units, err := uints(in.Private[:r.t+1], r.unitWidth(), r.form.M)
	if err != nil {
		return nil, err
	}
	return r.afterSieve(units), nil
}

// reduce is the round in which parties 1 to 2t+1 multiply their shares of two units and re-share
// the products (PROTOCOL.md, section 8.2). It runs only if t > 1. The product of two shares lies on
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
	messages := party.EachToEach(r.n, r.multipliers(), r.unitWidth(), r.pairs()*2*r.batch)
	return r.plan("sieve-reduce", about, Stats{}, messages)
}

func (r *reduce) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if s.Self() >= r.multipliers() {
		return shareLists{}.send
	}
	coefficients, out := s.Stream("coefficients"), newShareLists(r.n, r.pairs()*2*r.batch*r.unitWidth())
	for pair := range r.pairs() {
		for _, product := range mulMod(r.units[2*pair], r.units[2*pair+1], r.form.M) {
			out.add(shamir.Share(coefficients, product, r.t, r.n, r.form.M), r.unitWidth())
		}
	}
	return out.send
}

func (r *reduce) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, r.unitWidth(), r.form.M)
}

func (r *reduce) Next(in party.Inbox) (party.Round, error) {
	subshares, err := uints(in.Private[:r.multipliers()], r.unitWidth(), r.form.M)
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

// sievedResidues returns this party's additive pieces of p mod M and q mod M for each candidate.
// They are 0 unless the party is among the first 2t+1. r.units holds two lists of this party's
// shares modulo M, in which entry 2c is for candidate c's p, and entry 2c+1 is for its q.
func (r *candidates) sievedResidues(self int) []*big.Int {
	residues := mulMod(r.units[0], r.units[1], r.form.M)
	lambda := new(big.Int)
	if self < r.multipliers() {
		lambda = shamir.Lagrange(shamir.Points(r.multipliers()), r.form.M)[self]
	}
	for _, residue := range residues {
		residue.Mod(residue.Mul(residue, lambda), r.form.M)
	}
	return residues
}

// confirm is the round that retests the moduli that passed the biprime round (PROTOCOL.md, section
// 8.2). It uses enough bases, derived from the transcript, for an error probability of at most
// 2^-κ. That bound assumes gcd(N, p+q-1) = 1, which the theta round checks.
type confirm struct{ *biprimality }

// afterUnverifiedTest returns the round that follows biprime or confirm, if some moduli passed.
func (r *biprimality) afterUnverifiedTest(passed []modulus) party.Round {
	if r.bases > 1 {
		return &share{newDerivation(r.setup, r.stats, passed[0].n), passed[0].pieces}
	}
	return &confirm{&biprimality{r.setup, r.stats, passed, biprime.Tests(int(r.manifest.Kappa))}}
}

func (r *confirm) Plan() party.Plan {
	plan := r.biprimality.Plan()
	plan.Name = "confirm"
	plan.About.Purpose = "The banks retest the moduli that passed, until the chance of error is negligible."
	return plan
}

func (r *confirm) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	transcript := s.Transcript()
	var ns, bases []*big.Int
	for _, m := range r.survivors {
		ns = append(ns, m.n)
	}
	for index := range r.bases {
		bases = append(bases, biprime.Bases(transcript[:], ns, index)...)
	}
	return r.powers(s, bases)
}

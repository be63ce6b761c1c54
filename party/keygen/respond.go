package keygen

import (
	"iter"
	"math/big"

	"riskprop/party"
	"riskprop/party/keygen/internal/verify"
)

// respond is the round in which the parties open the masked factors, and check that they are small
// integers that pass the biprimality test (PROTOCOL.md, section 2.7).
type respond struct {
	*verification
	commitments [][]*big.Int // one list per dealer
	challenge   verify.Challenge
	masks       []*big.Int // this party's shares of the masks; empty for an auditor
	product     *big.Int   // this party's share of w = r·q; nil for an auditor
}

func (r *respond) Plan() party.Plan {
	about := party.About{
		Summary: verificationSummary,
		Purpose: "The banks reveal the masked primes, which shows that none of them has faked the tests.",
		Public:  "shares of masked primes",
	}
	return r.plan("respond", about, party.EachToAll(r.n, r.fieldWidth, verify.Masks))
}

func (r *respond) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return broadcast(r.verifier.Respond(r.challenge, r.masks, r.chosen.shares), r.fieldWidth)
}

func (r *respond) Next(in party.Inbox) (party.Round, error) {
	responses, err := r.open(in.Broadcast)
	if err != nil {
		return nil, err
	}
	if err := r.verifier.CheckResponses(r.challenge, responses, r.commitments); err != nil {
		return nil, r.inconsistent(err)
	}
	next := &check{verification: r.verification}
	if in.Self >= 0 {
		next.remainder = r.verifier.Remainder(r.challenge, responses, r.chosen.shares[shareQ], r.product)
	}
	return next, nil
}

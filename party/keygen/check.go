package keygen

import (
	"errors"
	"iter"
	"math/big"

	"riskprop/party"
)

var errProduct = errors.New("the shared factors do not multiply to the modulus")

// check is the round in which the parties open a value that is 0 if the modulus is the product of
// the shared factors (PROTOCOL.md, section 2.7).
type check struct {
	*verification
	remainder *big.Int // this party's share of that value; nil for an auditor
}

func (r *check) Plan() party.Plan {
	about := party.About{
		Summary: verificationSummary,
		Purpose: "The banks check that the modulus is the product of the primes that they have shared.",
		Public:  "a share of zero",
	}
	return r.plan("check", about, party.EachToAll(r.n, r.fieldWidth, 1))
}

func (r *check) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return broadcast([]*big.Int{r.remainder}, r.fieldWidth)
}

func (r *check) Next(in party.Inbox) (party.Round, error) {
	remainder, err := r.open(in.Broadcast)
	if err != nil {
		return nil, err
	}
	if remainder[0].Sign() != 0 {
		return nil, r.inconsistent(errProduct)
	}
	return &share{r.derivation, r.chosen.pieces}, nil
}

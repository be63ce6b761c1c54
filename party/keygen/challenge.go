package keygen

import (
	"iter"
	"math/big"

	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/party/keygen/internal/verify"
)

// coinSize is the size in bytes of a party's contribution to the challenge.
const coinSize = 32

// challenge is the round in which parties 1 to 2t+1 re-share their shares of r·q, and every party
// broadcasts a coin of random bytes (PROTOCOL.md, section 2.7). The coins are withheld until all
// heads are on the log. The heads also commit to the sealed shares, so an error in those cannot
// depend on the challenge.
type challenge struct {
	*verification
	commitments [][]*big.Int // one list per dealer
	masks       []*big.Int   // this party's shares of the masks; empty for an auditor
}

func (r *challenge) Plan() party.Plan {
	about := party.About{
		Summary: verificationSummary,
		Purpose: "The banks multiply one prime by a mask, and draw a challenge that none of them can predict.",
		Public:  "random bytes",
		Sealed:  "a share of a masked prime",
		Own:     "its own share",
	}
	coins := party.EachToAll(r.n, coinSize, 1)
	for i := range coins {
		coins[i].Withheld = true
	}
	return r.plan("challenge", about, append(party.EachToEach(r.n, r.multipliers(), r.fieldWidth, 1), coins...))
}

func (r *challenge) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	coin := broadcast([]*big.Int{sample.Bits(s.Stream("coin"), 8*coinSize)}, coinSize)
	if s.Self() >= r.multipliers() {
		return coin
	}
	return r.shareAndBroadcast(s, []*big.Int{r.verifier.Product(r.masks, r.chosen.shares[shareQ])}, coin)
}

func (r *challenge) Verify(message party.Message, data []byte) error {
	if message.To == party.Everybody {
		return nil // any bytes are a valid coin
	}
	return r.verification.Verify(message, data)
}

func (r *challenge) Next(in party.Inbox) (party.Round, error) {
	next := &respond{verification: r.verification, commitments: r.commitments, masks: r.masks,
		challenge: verify.NewChallenge(in.Transcript, in.Broadcast)}
	if in.Self < 0 {
		return next, nil
	}
	subshares, err := uints(in.Private[:r.multipliers()], r.fieldWidth, r.form.Field)
	if err != nil {
		return nil, err
	}
	next.product = shamir.Combine(shamir.Points(r.multipliers()), column(subshares, 0), r.form.Field)
	return next, nil
}

package keygen

import (
	"iter"

	"riskprop/party"
	"riskprop/party/keygen/internal/verify"
	"riskprop/schema"
)

// commit is the round in which parties 1 to t+1 share random masks, and broadcast commitments to
// them (PROTOCOL.md, section 2.7).
type commit struct{ *verification }

func newCommit(s *setup, stats Stats, chosen modulus) *commit {
	return &commit{&verification{newDerivation(s, stats, chosen.n), chosen, s.public.Verifier(chosen.n)}}
}

func (r *commit) Plan() party.Plan {
	about := party.About{
		Summary: verificationSummary,
		Purpose: "Some banks share random masks, which hide the primes while the modulus is verified.",
		Public:  "commitments to masks",
		Sealed:  "shares of masks",
		Own:     "its own shares",
	}
	shares := party.EachToEach(r.n, r.dealers(), r.fieldWidth, verify.Masks)
	return r.plan("commit", about, append(shares, party.EachToAll(r.dealers(), r.width(), verify.Repetitions)...))
}

func (r *commit) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if s.Self() >= r.dealers() {
		return shareLists{}.send
	}
	masks, commitments := r.verifier.Deal(s.Stream("masks"))
	return r.shareAndBroadcast(s, masks, broadcast(commitments, r.width()))
}

func (r *commit) Verify(message party.Message, data []byte) error {
	if message.To == party.Everybody {
		return schema.CheckUints(data, r.width(), r.chosen.n)
	}
	return r.verification.Verify(message, data)
}

func (r *commit) Next(in party.Inbox) (party.Round, error) {
	commitments, err := uints(in.Broadcast[:r.dealers()], r.width(), r.chosen.n)
	if err != nil {
		return nil, err
	}
	masks, err := uints(in.Private[:r.dealers()], r.fieldWidth, r.form.Field)
	if err != nil {
		return nil, err
	}
	return &challenge{r.verification, commitments, sumMod(masks, r.form.Field)}, nil
}

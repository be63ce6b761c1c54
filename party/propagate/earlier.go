package propagate

// This file has the code of protocols 4 and 5, which stays so that stored sessions can be replayed
// and their results recovered. They use the key of a separate session, and exchange tags in the
// agree round. Protocol 6 needs no code of its own: it only omits some [schema.Features].

import (
	"cmp"
	"math/big"
	"slices"

	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/schema"
)

// reconciles reports whether the session has the matching rules and accept round of protocol 5.
func reconciles(m schema.PropagateManifest) bool { return schema.VersionFeatures(m.Version).Reconciles }

// EncryptionRound returns the number of the first scores round in protocols 4 and 5.
func EncryptionRound(m schema.PropagateManifest) int { return len(firstRounds(m)) }

// firstRounds returns the names of the setup rounds in protocols 4 and 5.
func firstRounds(m schema.PropagateManifest) []string {
	if reconciles(m) {
		return []string{"agree", "accept"}
	}
	return []string{"agree"}
}

// planTags adds the messages of the match round to the plan of the agree round.
func (r *agree) planTags(plan *party.Plan) {
	tags, collect := r.tagMessages()
	plan.Messages = append(plan.Messages, tags...)
	plan.Collect = collect
	plan.About.Summary = "the terms, and payment tags"
	plan.About.Purpose += " " + aboutMatch().Purpose
	plan.About.Sealed = aboutMatch().Sealed
	slices.SortFunc(plan.Messages, func(a, b party.Message) int { return cmp.Or(a.From-b.From, a.To-b.To) })
}

// skipAccept returns the round that follows the matching in protocol 4, which has no accept round.
func (a *agreed) skipAccept() (party.Round, error) {
	if err := a.checkPolicies(BookRules{}); err != nil {
		return nil, err
	}
	return &scores{agreed: a}, nil
}

// embedInitial encodes initial scores as protocol 4 does; see [InitialScores].
func (s *setup) embedInitial(initial []uint64) []byte {
	return s.embed(len(initial), func(i int) uint64 { return initial[i] }).Append(nil)
}

// InitialScores decodes own, a party's message to itself in the first scores round of protocol 4.
// It holds unrandomized ciphertexts, 1 + N·score. The results are in units of 2^-score_bits.
func InitialScores(key *paillier.Key, own []byte) []*big.Int {
	width := key.Ring().Width()
	scores := make([]*big.Int, len(own)/width)
	for i := range scores {
		score := new(big.Int).SetBytes(own[i*width : (i+1)*width])
		scores[i] = score.Div(score, key.N)
	}
	return scores
}

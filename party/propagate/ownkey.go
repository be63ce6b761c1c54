package propagate

import (
	"slices"

	"riskprop/party"
	"riskprop/party/keygen"
)

// ownKey is a round of the key generation within a session of protocol 6; PROTOCOL.md, section 4.1.
type ownKey struct {
	party.Round // of package keygen
	agreed      *agreed
}

// generateKey returns the first round of the key generation. It passes over that protocol's round
// agree: the members have compared their manifests, and have brought fresh randomness.
func (a *agreed) generateKey() (party.Round, error) {
	agree, err := keygen.Start(a.Manifest.Keygen(), a.Roster)
	if err != nil {
		return nil, err
	}
	return (&ownKey{agree, a}).Next(party.Inbox{})
}

func (r *ownKey) Plan() party.Plan {
	plan := r.Round.Plan()
	plan.Rest = slices.Concat(plan.Rest, r.agreed.roundsFrom(0))
	return plan
}

func (r *ownKey) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	if err != nil {
		return nil, err
	}
	done, ended := next.(*keygen.Done)
	if !ended {
		return &ownKey{next, r.agreed}, nil
	}
	s, a := *r.agreed.setup, *r.agreed
	s.Key, s.Share = done.Key, done.Share
	s.generated = &keygen.Done{Key: done.Key, ID: done.ID, Stats: done.Stats}
	s.signs = done.Key.Signs()
	a.setup = &s
	return &scores{agreed: &a}, nil
}

package propagate

import (
	"slices"

	"riskprop/party"
	"riskprop/party/keygen"
)

// ownKey wraps a key generation round within a propagation; see PROTOCOL.md, section 2.
type ownKey struct {
	party.Round // current keygen round
	agreed      *agreed
}

// generateKey returns the first key generation round.
func (a *agreed) generateKey() (party.Round, error) {
	first, err := keygen.StartOwn(a.Manifest, a.Roster)
	if err != nil {
		return nil, err
	}
	return &ownKey{first, a}, nil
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

package session

import (
	"context"
	"errors"
	"slices"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/propagate"
)

// Reach replays a session without writing to log. It calls found at the start of each round, and
// stops when found returns true. It is not an error if the log or the session ends first.
func Reach(ctx context.Context, log bus.Log, machine *party.Machine, found func(party.Plan) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reached := false
	_, err := node.Run(ctx, node.Config{
		Log: log, Roster: machine.Session().Roster, Machine: machine, Logger: zerolog.Nop(), ReadOnly: true,
		Observe: func(e node.Event) {
			if !reached && e.Kind == node.Began && found(e.Plan) {
				reached = true
				cancel()
			}
		},
	})
	if reached || errors.Is(err, node.ErrIncomplete) || party.VerdictOf(err).Ended() {
		return nil
	}
	return err
}

// HasEnded replays a propagation that generates its own key, and reports whether it is over, with
// or without a result. Unlike a scan of the heads, the replay gives the answer that the members
// reach: they also look for aborts that the log has not yet put in order.
func (s *Description) HasEnded(ctx context.Context, log bus.Log) (bool, error) {
	t, err := s.replay(ctx, log)
	if err != nil {
		return false, err
	}
	return t.machine.Done() || t.failure != nil, nil
}

// replay returns a tracker that has read a propagation with its own key to the end of the log.
func (s *Description) replay(ctx context.Context, log bus.Log) (*Tracker, error) {
	machine, err := s.Auditor(nil)
	if err != nil {
		return nil, err
	}
	t := NewTracker(log, machine, 0, 0)
	return t, t.Run(ctx, zerolog.Nop())
}

// EncryptionRound returns the number of a propagation's first score round. In protocol 6, finding
// that round requires replaying the key generation. If the replay ends early, the result is the
// earliest round in which scores could have followed.
func (s *Description) EncryptionRound(ctx context.Context, log bus.Log) (int, error) {
	if !s.Propagate.OwnKey() || s.CheckRoster() != nil {
		// A session with a different roster cannot be replayed. In protocol 6, the length of its
		// key generation is then unknown, so this result is a lower bound.
		return propagate.EncryptionRound(s.Propagate), nil
	}
	machine, err := s.Auditor(nil)
	if err != nil {
		return 0, err
	}
	round := 0
	err = Reach(ctx, log, machine, func(plan party.Plan) bool {
		found := plan.Phase == propagate.Encryption
		round = machine.Number()
		if !found {
			// Members may have sent in the next round too, since an abort takes precedence over
			// withheld parts that they have already read. So skip all rounds that must come first.
			round += 1 + max(0, slices.IndexFunc(plan.Rest, propagate.SendsScores))
		}
		return found
	})
	return round, err
}

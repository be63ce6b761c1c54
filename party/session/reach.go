package session

import (
	"context"
	"errors"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/propagate"
)

// Reach folds a session without writing to it, and calls found at the beginning of each round until
// that reports true. It is no error if the log or the session ends before.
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

// EncryptionRound returns the number of a propagation's first round of scores. In protocol 6 that
// takes a replay of the key generation. If the replay does not get so far, the number is that of
// the first round that it has not come to.
func (s *Description) EncryptionRound(ctx context.Context, log bus.Log) (int, error) {
	if !s.Propagate.OwnKey() || s.CheckRoster() != nil {
		return propagate.EncryptionRound(s.Propagate), nil // for other members of protocol 6, a lower bound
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
			round++
		}
		return found
	})
	return round, err
}

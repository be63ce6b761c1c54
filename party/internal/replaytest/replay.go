package replaytest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// finiteLog is a log whose Tail returns errWaiting instead of blocking.
type finiteLog struct {
	bus.Log
	appended bool // whether a new head was appended since Tail last reached the end of the log
}

// copyLogs copies the records of logs into one new log.
func copyLogs(logs ...*partytest.Log) *finiteLog {
	copied := mem.NewStore().Open(nil)
	for _, log := range logs {
		for _, subject := range log.Order {
			if data := log.Records[subject]; data != nil {
				_ = copied.Append(context.Background(), subject, data) // drop invalid subjects, as a server would
			}
		}
	}
	return &finiteLog{Log: copied}
}

func (l *finiteLog) Append(ctx context.Context, subject string, data []byte) error {
	if _, err := l.Get(ctx, subject); err != nil && bus.Match(bus.Heads, subject) {
		l.appended = true
	}
	return l.Log.Append(ctx, subject, data)
}

func (l *finiteLog) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	return l.Log.Tail(ctx, after, filter, record, func() error {
		l.appended = false
		if err := caughtUp(); err != nil || l.appended {
			return err
		}
		return errWaiting
	})
}

// restart reruns m with [node.Run] on a copy of the log.
func (s *scenario) restart(m party.Machine, afterDeadline bool) outcome {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	waits := 0
	// Stop waiting for withheld parts once the node has checked for aborts.
	stopWaiting := func(e node.Event) {
		if e.Kind == node.CaughtUp && m.HeadsComplete() {
			waits++
		}
		if waits > 1 {
			cancel()
		}
	}
	config := node.Config{Log: copyLogs(s.log), Roster: m.Session().Roster, Machine: &m,
		Logger: zerolog.Nop(), PartTimeout: time.Nanosecond, Observe: stopWaiting}
	if afterDeadline {
		config.Deadline, config.Start = time.Unix(1, 0), time.Unix(2, 0)
	}
	_, err := node.Run(ctx, config)
	if errors.Is(err, errWaiting) {
		s.finishAlone(&m)
	}
	return outcomeOf(&m, err)
}

// replayInAnyOrder checks that a read-only replay has the same outcome whether parts arrive as late
// as possible, as early as possible, or at random.
func (s *scenario) replayInAnyOrder(m party.Machine) error {
	late := s.replay(m, 0)
	for _, early := range []float64{1, 0.5} {
		if other := s.replay(m, early); !other.equal(late) {
			return fmt.Errorf("late parts give %v, and a share of %v of early ones %v", late, early, other)
		}
	}
	return nil
}

// replay applies the log to m and returns the outcome. After each head, it prefetches parts in
// random order. The parameter early is the probability that a given part is prefetched.
func (s *scenario) replay(m party.Machine, early float64) outcome {
	random := rand.New(rand.NewPCG(uint64(len(s.log.Order)), 0))
	for _, subject := range s.log.Heads {
		err := s.apply(&m, subject)
		if errors.Is(err, party.ErrStale) || (errors.Is(err, schema.ErrUntrusted) && !errors.Is(err, party.ErrInput)) {
			continue
		}
		if err == nil && m.HeadsComplete() {
			err = s.fetch(&m)
		}
		if err != nil {
			return s.conclude(&m, err)
		}
		slots := m.Prefetch()
		for _, i := range random.Perm(len(slots)) {
			if random.Float64() < early {
				_ = s.apply(&m, slots[i].Subject()) // a failed part is refetched when the round completes
			}
		}
	}
	s.finishAlone(&m)
	return outcomeOf(&m, nil)
}

// fetch applies the current round's parts to m, which must already have the round's heads.
func (s *scenario) fetch(m *party.Machine) error {
	for effect, err := range m.Ready() {
		subject := effect.Slot.Subject()
		switch {
		case err != nil:
		case effect.Op == party.Lookup:
			m.Restore(effect.Slot, s.log.Records[subject])
		case effect.Withheld && s.log.Records[subject] == nil:
			err = errWaiting
		case effect.Op == party.Fetch:
			err = s.apply(m, subject)
		}
		if errors.Is(err, schema.ErrUntrusted) {
			return fmt.Errorf("%w: %w", party.ErrMissing, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// apply applies the record stored under subject to m.
func (s *scenario) apply(m *party.Machine, subject string) error {
	event, err := s.log.Event(subject)
	if err != nil {
		return err
	}
	event.Raw = slices.Clone(event.Raw)
	return m.Apply(event)
}

// conclude returns the outcome of a reader that stopped with err. If err ended the session,
// conclude first tries to compute a result from the messages already on the log, as a node does.
func (s *scenario) conclude(m *party.Machine, err error) outcome {
	if err != nil && party.VerdictOf(err).Ended() {
		s.finishAlone(m)
	}
	return outcomeOf(m, err)
}

// finishAlone applies the available parts to m and tries to finish the session; see
// [party.Machine.FinishAlone].
func (s *scenario) finishAlone(m *party.Machine) {
	for _, slot := range m.Prefetch() {
		_ = s.apply(m, slot.Subject()) // invalid parts are skipped
	}
	m.FinishAlone()
}

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"sync"
	"time"

	"riskprop/cmd/internal/cluster"
)

// banks returns the names of the members.
func banks() []string { return []string{"alice", "bob", "charlie"} }

// What every propagation computes.
const (
	periods    = 2
	iterations = 3
	delta      = "0.5"
)

const (
	stillLimit = 3 * time.Minute // longest time without a new round
	maxRetries = 100             // number of times that parties may fail in one session
)

// soak runs sessions while something kills their processes, and checks the results.
type soak struct {
	*cluster.Cluster
	options   options
	network   *network        // nil without options.Links
	completed chan completion // gets the rounds of all parties while there is room; may be nil
	finished  []string        // the sessions that all parties have finished

	mu       sync.Mutex
	now      *session
	retries  int // number of times that a party failed and was started again
	excluded int // number of results that were opened without all members
}

// completion is a round that a bank has completed.
type completion struct{ session, bank, round string }

// session is what the parties have printed in a session.
type session struct {
	*cluster.Session
	rounds   map[string]string // last completed round by bank, and under "" that of the first bank
	furthest int               // number of the latter
	progress func()            // called when it grows
	keys     map[string]string // id of the key, by bank
	retries  int
}

func newSession(s *cluster.Session, progress func()) *session {
	return &session{Session: s, furthest: -1, progress: progress,
		rounds: make(map[string]string), keys: make(map[string]string)}
}

// newSoak starts three servers, makes data, and computes the scores that the parties must get.
func newSoak(ctx context.Context, o options) (*soak, error) {
	s := &soak{options: o}
	config := cluster.Config{Binary: o.Riskprop, Dir: o.Dir, Banks: banks(), ServerCount: 3, Quota: o.Quota}
	if o.Links {
		var err error
		if s.network, err = newNetwork(); err != nil {
			return nil, err
		}
		config.Network = s.network
	}
	c, err := cluster.New(ctx, config)
	if o.Links {
		context.AfterFunc(ctx, s.network.close)
	}
	if err != nil {
		return nil, err
	}
	s.Cluster = c
	plain := []string{"plain", "--data", c.Path("data"), "--out", c.Path("plain"),
		"--iterations", strconv.Itoa(iterations), "--delta", delta}
	if o.AlertShare > 0 {
		plain = append(plain, "--alert-share", fmt.Sprint(o.AlertShare))
	}
	for _, args := range [][]string{
		{"gen", "--out", c.Path("data"), "--periods", strconv.Itoa(periods),
			"--accounts", strconv.Itoa(o.Accounts), "--transactions", strconv.Itoa(3 * o.Accounts)},
		plain,
	} {
		if _, err := c.Run(ctx, args...); err != nil {
			c.Stop()
			return nil, err
		}
	}
	return s, nil
}

// runSession generates a key, if both names are the same, or propagates scores with one. It calls
// disturb meanwhile, which must return soon after its context is done, with all servers running.
func (s *soak) runSession(ctx context.Context, id, key string, disturb func(context.Context)) error {
	config := cluster.SessionConfig{ID: id, KeyBits: s.options.KeyBits, Data: "../data", Grace: s.options.Grace,
		AlertShare: s.options.AlertShare, Line: s.read, Retry: s.retry}
	if id != key {
		config.KeySession = key
		config.Periods = periods
		config.Iterations = iterations
		config.Delta = delta
	}
	c, err := s.NewSession(config)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	still := time.AfterFunc(stillLimit, func() { cancel(fmt.Errorf("no round was completed for %v", stillLimit)) })
	defer still.Stop()
	now := newSession(c, func() { still.Reset(stillLimit) })
	s.mu.Lock()
	s.now = now
	s.mu.Unlock()

	disturbed, calm := context.WithCancel(ctx)
	var disturbance sync.WaitGroup
	disturbance.Go(func() { disturb(disturbed) })
	err = now.Run(ctx)
	calm()
	disturbance.Wait()
	if err != nil {
		return fmt.Errorf("%w; the last completed rounds were %v", err, now.rounds)
	}
	s.finished = append(s.finished, id)
	return s.check(now)
}

// read reads a line that a party has printed.
func (s *soak) read(bank, line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if round, ok := cluster.ParseRound([]byte(line)); ok && round.Session == s.now.ID {
		s.now.complete(bank, round)
		select {
		case s.completed <- completion{round.Session, bank, round.Name}:
		default:
		}
	}
	var outcome struct {
		Key      string
		Excluded []string
	}
	if json.Unmarshal([]byte(line), &outcome) != nil || outcome.Key == "" {
		return // a line for people, or of the log
	}
	s.now.keys[bank] = outcome.Key
	if len(outcome.Excluded) > 0 {
		s.excluded++
	}
}

// complete notes a round that a bank has completed.
func (n *session) complete(bank string, round cluster.Round) {
	n.rounds[bank] = round.Name
	if round.Round > n.furthest {
		n.furthest, n.rounds[""] = round.Round, round.Name
		n.progress()
	}
}

// phase returns what a bank has completed, or the first bank if the name is empty.
func (s *soak) phase(bank string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return phaseAfter(s.now.rounds[bank])
}

// retry reports whether to start a party again: if its exit status, 1, says that it can go on.
func (s *soak) retry(_ string, err error) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || exit.ExitCode() != 1 || s.now.retries == maxRetries {
		return false
	}
	s.now.retries++
	s.retries++
	return true
}

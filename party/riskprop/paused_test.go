package riskprop_test

import (
	"context"
	"errors"
	"testing"

	"golang.org/x/sync/errgroup"

	"riskprop/bus/jet"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

// hookedData calls before ahead of each read.
type hookedData struct {
	riskprop.Data
	before func()
}

func (d hookedData) Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	d.before()
	return d.Data.Read(rules, bank, banks)
}

func TestCancellationPausesAtAnyStage(t *testing.T) {
	long.Gate(t)
	s := startPlayers(t)
	atRead := func(p *riskprop.Party, n int, cancel func()) {
		p.Data = hookedData{p.Data, func() {
			if n--; n == 0 {
				cancel()
			}
		}}
	}
	// Each invocation resumes the session, and gets one stage further.
	for _, c := range []struct {
		stage   string
		arrange func(p *riskprop.Party, cancel func())
	}{
		{"start", func(_ *riskprop.Party, cancel func()) { cancel() }},
		{"loading", func(p *riskprop.Party, cancel func()) { atRead(p, 1, cancel) }},
		{"connecting", func(p *riskprop.Party, cancel func()) { p.Trace.Connected = func(*jet.Log) { cancel() } }},
		{"round", func(p *riskprop.Party, cancel func()) { inRound(2, cancel)(p) }},
		{"ranking", func(p *riskprop.Party, cancel func()) { atRead(p, 2, cancel) }},
	} {
		others, stopOthers := context.WithCancel(s.context())
		var group errgroup.Group
		for _, name := range playerNames[1:] {
			group.Go(func() error {
				_, err := s.party(name, "run").Run(others)
				return err
			})
		}
		stopped := errors.New("the service is stopping")
		ctx, cancel := context.WithCancelCause(s.context())
		alice := s.party("alice", "run")
		c.arrange(alice, func() { cancel(stopped) })
		if _, err := alice.Run(ctx); !errors.As(err, new(*riskprop.Paused)) || !errors.Is(err, stopped) {
			t.Errorf("%s: got %v, want Paused", c.stage, err)
		}
		cancel(nil)
		stopOthers()
		if err := group.Wait(); err != nil && !errors.As(err, new(*riskprop.Paused)) {
			t.Errorf("%s: another player: %v", c.stage, err)
		}
	}
	s.run("run")
}

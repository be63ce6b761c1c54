package main

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"riskprop/cmd/internal/cluster"
)

// TestDisturb checks that kills are counted, and that every process is running again when disturb
// returns.
func TestDisturb(t *testing.T) {
	dir := t.TempDir()
	sleeper := func(name string) *cluster.Process {
		p := &cluster.Process{Path: "/bin/sh", Args: []string{"sh", "-c", "exec sleep 1000"},
			Dir: filepath.Join(dir, "work", name), Log: filepath.Join(dir, name+".log"),
			Ended: func(err error) { t.Errorf("%s has ended by itself: %v", name, err) }}
		t.Cleanup(p.Stop)
		p.Start()
		return p
	}
	inner := &cluster.Cluster{Config: cluster.Config{Dir: dir}, Servers: []*cluster.Process{sleeper("nats-1"), sleeper("nats-2")}}
	up := inner.Servers
	parties := make(map[string]*cluster.Process)
	for _, bank := range banks() {
		parties[bank] = sleeper(bank)
		up = append(up, parties[bank])
	}
	now := newSession(&cluster.Session{Parties: parties}, func() {})
	s := &soak{Cluster: inner, options: options{Grace: time.Millisecond, Pace: time.Second}, current: now}
	c := &chaos{soak: s, random: rand.New(rand.NewPCG(1, 0)), faults: make(map[faultKind]int)}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	over := make(chan struct{})
	go func() {
		c.disturb(ctx)
		close(over)
	}()
	for c.total() < 2 && pause(ctx, 10*time.Millisecond) {
	}
	cancel()
	<-over
	if c.total() < 2 {
		t.Errorf("%d kills", c.total())
	}
	for _, p := range up {
		if !p.Kill() {
			t.Errorf("the process with the log %s is not running", p.Log)
		}
		p.Start()
	}
	end := faultKind{"everything", "in the end"}
	if !c.kill(end, up...) || c.faults[end] != 1 {
		t.Error("not counted once")
	}
	if left, err := filepath.Glob(filepath.Join(dir, "work", "*")); err != nil || len(left) != 0 {
		t.Errorf("left are %v, %v", left, err)
	}
	if before := c.total(); c.kill(end, up...) || c.total() != before {
		t.Error("counted processes that were not running")
	}
}

func TestPhaseAfter(t *testing.T) {
	for round, want := range map[string]string{"": "at the start", "final": "after final", "scores.1.2": "after scores"} {
		if got := phaseAfter(round); got != want {
			t.Errorf("%q: %q, not %q", round, got, want)
		}
	}
}

func TestSummary(t *testing.T) {
	c := &chaos{faults: map[faultKind]int{
		{"server", "after final"}: 1, {"party", "after share"}: 20, {"party", "after agree"}: 300,
	}}
	const want = "321 faults\n  party: 300 after agree; 20 after share;\n  server: 1 after final;\n"
	if got := c.summary(); got != want {
		t.Errorf("%q, not %q", got, want)
	}
}

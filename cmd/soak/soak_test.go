package main

import (
	"errors"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"riskprop/cmd/internal/cluster"
	"riskprop/party/ledger"
)

func TestCompareScores(t *testing.T) {
	want := []ledger.Score{{ID: "a", Final: 0.25}, {ID: "b", Final: 1}}
	for name, c := range map[string]struct {
		got []ledger.Score
		ok  bool
	}{
		"equal":    {[]ledger.Score{{ID: "a", Final: 0.25}, {ID: "b", Final: 1}}, true},
		"nearly":   {[]ledger.Score{{ID: "a", Final: 0.25 + 1e-10}, {ID: "b", Final: 1}}, true},
		"off":      {[]ledger.Score{{ID: "a", Final: 0.25}, {ID: "b", Final: 1 - 1e-8}}, false},
		"missing":  {want[:1], false},
		"more":     {append(want[:2:2], want[0]), false},
		"other id": {[]ledger.Score{{ID: "a", Final: 0.25}, {ID: "c", Final: 1}}, false},
		"none":     {[]ledger.Score{{ID: "a", Final: math.NaN()}, {ID: "b", Final: 1}}, false},
	} {
		if err := compareScores(c.got, want, 1e-9); (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
	if compareScores(nil, nil, 1e-9) == nil {
		t.Error("no scores pass for the right ones")
	}
}

// A soak test with zero duration is rejected before its folder is created.
func TestZeroDurationIsRejected(t *testing.T) {
	o := options{Pace: time.Second, Dir: filepath.Join(t.TempDir(), "soak")}
	err := o.run(t.Context())
	if _, missing := os.Stat(o.Dir); err == nil || missing == nil {
		t.Errorf("%v, %v", err, missing)
	}
}

// TestHandleLine checks that progress is tracked from the parties' output lines.
func TestHandleLine(t *testing.T) {
	progress := 0
	run := &cluster.Session{SessionConfig: cluster.SessionConfig{ID: "run"}}
	s := &soak{current: newSession(run, func() { progress++ }), completed: make(chan completion, 1)}
	for _, line := range []string{
		`alice takes part in propagate run with bob, charlie.`,
		`{"level":"info","session":"key","round":9,"name":"prove","message":"round complete"}`,
		`{"level":"info","session":"run","round":1,"name":"scores.0.0","message":"round complete"}`,
		`{"level":"info","session":"run","round":2,"name":"scores.0.1","message":"waiting"}`,
		`{"party":"alice","session":"run","key":"77","excluded":["bob"]}`,
	} {
		s.handleLine("alice", line)
	}
	s.handleLine("bob", `{"session":"run","round":0,"name":"agree","message":"round complete"}`)
	if got := s.phase("alice") + ", " + s.phase("bob") + ", " + s.phase("charlie") + ", " + s.phase(""); got !=
		"after scores, after agree, at the start, after scores" {
		t.Error(got)
	}
	if got := <-s.completed; got != (completion{"run", "alice", "scores.0.0"}) {
		t.Error(got)
	}
	if s.current.keys["alice"] != "77" || s.excluded != 1 || s.current.furthest != 1 || progress != 1 {
		t.Errorf("%+v, %d excluded, progress %d times", s.current, s.excluded, progress)
	}
}

// Kills are limited until some attempt has its key, and a later attempt counts as progress.
func TestKillsLeaveAttempts(t *testing.T) {
	progress := 0
	run := &cluster.Session{SessionConfig: cluster.SessionConfig{ID: "run"}}
	s := &soak{current: newSession(run, func() { progress++ })}
	s.handleLine("bob", `{"session":"run","round":9,"name":"moduli","message":"round complete"}`)
	s.handleLine("bob", `{"session":"run-try2","round":0,"name":"agree","message":"round complete"}`)
	s.handleLine("alice", `{"session":"run","round":10,"name":"biprime","message":"round complete"}`)
	kills := 0
	for s.claimKill() {
		kills++
	}
	if kills != 6 || progress != 2 || s.current.attempt != 1 {
		t.Errorf("%d kills, progress %d times, attempt %d", kills, progress, s.current.attempt)
	}
	s.handleLine("bob", `{"session":"run-try2","round":20,"name":"prove","message":"round complete"}`)
	if !s.claimKill() {
		t.Error("no party may be killed after the key")
	}
}

// A party is restarted only after exit status 1, and at most maxRetries times.
func TestRetry(t *testing.T) {
	s := &soak{current: newSession(new(cluster.Session), nil)}
	status1, status3 := exec.Command("sh", "-c", "exit 1").Run(), exec.Command("sh", "-c", "exit 3").Run()
	if s.retry("bob", status3) || s.retry("bob", errors.New("no such file")) {
		t.Error("started again after another end")
	}
	for range maxRetries {
		if !s.retry("bob", status1) {
			t.Fatalf("not started again after %d times", s.retries)
		}
	}
	if s.retry("bob", status1) || s.retries != maxRetries {
		t.Errorf("started again after %d times", s.retries)
	}
}

func TestCheckAudit(t *testing.T) {
	const audit = `[{"session":"ended","holds":true}, {"session":"refuted","rounds":[{"name":"open"}]},
		{"session":"opened","unfinished":true,"rounds":[{"name":"final"},{"name":"open"}]},
		{"session":"truncated","unfinished":true,"rounds":[{"name":"agree"}]}]`
	for id, ok := range map[string]bool{"ended": true, "opened": true, "refuted": false, "truncated": false, "lost": false} {
		if err := checkAudit([]byte(audit), []string{"ended", id}); (err == nil) != ok {
			t.Errorf("%s: %v", id, err)
		}
	}
}

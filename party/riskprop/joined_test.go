package riskprop_test

import (
	"strings"
	"testing"

	"riskprop/party/config"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

// A session file whose lines YAML joins starts no session, but resumes one that has begun.
func TestJoinedLinesStopOnlyANewSession(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	const text = "version: 4\nkind: propagate\nsession: run\nkey_bits: 256\nperiods: 1\niterations: 2\ndelta: 0.5\n"
	leaveOut := func(kinds string) func(*riskprop.Party) {
		return func(p *riskprop.Party) {
			p.Session = must(config.ParseSession("run.yaml", []byte(text+"leave_out:\n"+kinds)))
		}
	}
	oneLine, joined := leaveOut("  - wages - fees\n"), leaveOut("  - wages\n   - fees\n")
	s := startPlayers(t)
	if _, err := s.try("run", joined); err == nil || !strings.Contains(err.Error(), "run.yaml:9:") {
		t.Fatalf("a new session: %v", err)
	}
	if _, err := s.try("run", oneLine, inRound(3, s.conns["alice"].Close)); err == nil {
		t.Fatal("the session was not interrupted")
	}
	s.conns["alice"] = s.connect(s.server.URL())
	s.run("run", joined)
}

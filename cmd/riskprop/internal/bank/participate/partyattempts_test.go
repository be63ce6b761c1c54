package participate_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/audit"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/month"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
	"riskprop/party/session"
)

// interruptParty runs alice's side of the session in file until the named round begins.
func (l *league) interruptParty(file, round string) {
	l.t.Helper()
	ctx, stop := context.WithTimeout(l.t.Context(), clitest.Timeout)
	defer stop()
	p, err := riskprop.LoadParty(l.path("alice/config.yaml"), file)
	clitest.Check(l.t, err)
	p.Trace.Observe = func(e node.Event) {
		if e.Kind == node.Began && e.Name == round {
			stop()
		}
	}
	if _, err := p.Run(ctx); !errors.Is(err, context.Canceled) {
		l.t.Fatalf("alice was not interrupted in %s: %v", round, err)
	}
}

// succeeds waits for the process, and returns its standard output.
func (c *invocation) succeeds() string {
	c.t.Helper()
	if err := c.wait(); err != nil {
		c.t.Fatalf("%s: %v: %s%s", c.cmd.Dir, err, &c.stdout, c.stderr)
	}
	return c.stdout.String()
}

// TestPartyAfterARestart restarts a party during the key generation, and then uses each command
// that takes the session or its results. Each step builds on those before it.
func TestPartyAfterARestart(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, first, second = "2025-01", "run-2025-01", "run-2025-01-try2"
	l := newLeague(t)
	l.serve()
	l.export(name, 28, founders()...)
	for _, bank := range founders() {
		clitest.MustRun(t, "prepare", "--bank", bank, "--month", name, "--out", l.path(bank+"/data/"+name),
			"--map", l.path(bank+"/mapping.yaml"), "--invitation", l.path("operator/invitation.txt"),
			l.path(bank+"/exports/"+name))
	}
	file, scores := l.path("template.yaml@"+name), l.path("alice/scores/"+first+"/scores.csv")
	party := func(l *league, bank string) *invocation { return l.launch(bank, "party", "--json", "--session", file) }
	wantDone := func(t *testing.T, c *invocation) riskprop.Outcome {
		t.Helper()
		o := decoded[riskprop.Outcome](t, c.succeeds())
		if o.Session != first || o.Attempt != second || !strings.HasSuffix(o.Scores, first+"/scores.csv") {
			t.Fatalf("%+v", o)
		}
		return o
	}
	// audited returns the one session that an audit with args selects.
	audited := func(l *league, args ...string) *audit.Session {
		l.t.Helper()
		r := decoded[audit.Report](l.t, l.mustRunAs("alice", append([]string{"audit", "--json"}, args...)...))
		if len(r.Sessions) != 1 {
			l.t.Fatalf("%q: %+v", args, r)
		}
		return r.Sessions[0]
	}

	l.step("restart", func(t *testing.T, l *league) {
		follow := l.launch("auditor", "audit", "--json", "--follow", "--session", file)
		followMonth := l.launch("auditor", "audit", "--json", "--follow", "--month", name)
		watch := l.launch("auditor", "status", "--watch", "--session", file)
		bob, charlie := party(l, "bob"), party(l, "charlie")
		l.interruptParty(file, "moduli")
		alice, twin := party(l, "alice"), party(l, "alice")
		o := wantDone(t, alice)
		for _, c := range []*invocation{twin, bob, charlie} {
			wantDone(t, c)
		}
		for _, c := range []*invocation{follow, followMonth} {
			if s := decoded[audit.Report](t, c.succeeds()).Sessions[0]; s.History != o.Transcript {
				t.Errorf("%q ends with %s", c.cmd.Args, s.Session)
			}
		}
		if text := watch.succeeds() + watch.stderr; !strings.Contains(text, "ended with a result") {
			t.Errorf("status --watch ends with %s", text)
		}
		run := store.ReadRun(l.path("alice/scores/" + first))
		if run.Session != first || run.Attempt != second || run.Transcript != o.Transcript {
			t.Errorf("%+v", run)
		}
		l.wantNoRecords(func() { wantDone(t, party(l, "alice")) })
		l.wantSent(name, second)
		l.wantSessions("*", first, second)
		l.wantPlain(name, first, founders()...)
		l.mustRunAs("alice", "report", "--month", name)
		l.mustRunAs("bob", "audit", "sessions", "--strict") // compares the bank's files with the log
	})

	l.step("a session file or results follow", func(t *testing.T, l *league) {
		l.mustRunAs("alice", "audit", "export", "--session", file, "--file", l.path("last.rplog"))
		for _, args := range [][]string{
			{"--session", file},
			{"--session", file, "--as", "alice", "--scores", scores},
			{"--as", "alice", "--scores", scores},
			{l.path("last.rplog")},
			{l.path("last.rplog"), "--session", file},
		} {
			if s := audited(l, args...); s.Session != second || s.State != session.Ended {
				t.Errorf("%q: %s is %s", args, s.Session, s.State)
			}
		}
		s := decoded[session.Status](t, l.mustRunAs("bob", "status", "--json", "--session", file))
		if s.Session != second {
			t.Errorf("the status is that of %s", s.Session)
		}
		text := l.mustRunAs("bob", "replay", "--all", "--session", file)
		if !strings.Contains(text, "risk."+second+".") {
			t.Errorf("the replay is %s", text)
		}
		c, err := config.Load(l.path("alice/config.yaml"), config.ParseParty)
		clitest.Check(t, err)
		c.Session = file
		r, err := riskprop.Audit(t.Context(), riskprop.AuditOptions{Party: c})
		if err != nil || r.Sessions[0].Session != second {
			t.Errorf("with the configuration's session: %+v, %v", r, err)
		}
	})

	l.step("an id names one attempt", func(t *testing.T, l *league) {
		o := l.runAs("alice", "audit", "export", "--session", first, "--file", l.path("first.rplog"))
		if o.Status != cli.StatusOK || !strings.Contains(o.Stderr, "--session "+second) {
			t.Errorf("%+v", o)
		}
		for _, args := range [][]string{
			{"--session", first},
			{l.path("first.rplog"), "--session", file},
			{l.path("first.rplog"), l.path("last.rplog"), "--session", first},
		} {
			if s := audited(l, args...); s.Session != first || s.State != session.Aborted || s.NextAttempt != second {
				t.Errorf("%q: %+v", args, s)
			}
		}
		if s := audited(l, l.path("first.rplog"), l.path("last.rplog"), "--session", file); s.Session != second {
			t.Errorf("of both files, the session file selects %s", s.Session)
		}
		o = l.runAs("bob", "status", "--json", "--session", first)
		if s := decoded[session.Status](t, o.Stdout); o.Status != cli.StatusEnded || s.NextAttempt != second {
			t.Errorf("%+v", o)
		}
		o = l.runAs("alice", "audit", "--session", first, "--as", "alice", "--scores", scores)
		if o.Status != cli.StatusFailed || !strings.Contains(o.Stderr, "--session "+second) {
			t.Errorf("%+v", o)
		}
		audited(l, "--session", second, "--as", "alice", "--scores", scores)
		o = l.runAs("alice", "audit", l.path("last.rplog"), "--session", first)
		if o.Status != cli.StatusFailed || !strings.Contains(o.Stderr, "--session "+second) {
			t.Errorf("%+v", o)
		}
	})

	l.step("a grant never follows", func(t *testing.T, l *league) {
		const passphrase = "correct horse battery staple"
		l.write("passphrase", passphrase+"\n")
		c, _ := l.connect("alice")
		for _, selected := range []struct{ flag, value, want string }{
			{"--session", file, first},
			{"--session", first, first},
			{"--session", l.path("alice/accepted-invitation.txt@" + name), ""},
			{"--month", name, ""},
			{"--session", second, second},
		} {
			l.remove("grant")
			o := l.runAs("alice", "audit", "grant", selected.flag, selected.value, "--file", l.path("grant"),
				"--passphrase-file", l.path("passphrase"))
			grant, err := config.ReadGrant(l.path("grant"), []byte(passphrase), c.Consortium.Roster())
			if grant.Session.ID != selected.want || errors.Is(err, os.ErrNotExist) != (o.Status == cli.StatusFailed) {
				t.Errorf("%+v: the grant is for %q (%v): %+v", selected, grant.Session.ID, err, o)
			}
			if !strings.Contains(o.Stderr, second) {
				t.Errorf("%+v: the output does not name %s: %s", selected, second, o.Stderr)
			}
		}
	})

	l.step("monthly recovers the same run", func(t *testing.T, l *league) {
		l.remove("alice/data")
		for range 2 {
			if o := l.start("alice", name).ends(cli.StatusOK, "done"); o.Session != second {
				t.Errorf("%+v", o)
			}
		}
		if l.read("alice/scores/"+second+"/scores.csv") != fileText(t, scores) {
			t.Error("monthly has other scores")
		}
		for range 2 { // running party again does not make its folder the month's current one
			if run := store.ReadRun(l.path("alice/scores/" + first)); run.SupersededBy != second {
				t.Errorf("%+v", run)
			}
			wantDone(t, party(l, "alice"))
		}
		l.awaitStanding(name, month.Done, "alice")
		l.wantSent(name, second)
		l.wantSessions("*", first, second)
	})

	l.step("forget", func(t *testing.T, l *league) {
		for _, bank := range []string{"alice", "bob"} {
			l.mustRunAs(bank, "forget", "--before", "2025-02", "--yes")
			for path := range l.files(bank) {
				if strings.Contains(path, first) {
					t.Errorf("%s is left", path)
				}
			}
		}
	})
}

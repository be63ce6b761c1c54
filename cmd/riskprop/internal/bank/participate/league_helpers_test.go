package participate_test

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/month"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
)

// serveStock is like serve, but builds and runs a stock nats-server if slow tests are enabled.
func (l *league) serveStock() (stop func()) {
	l.t.Helper()
	if !long.Enabled() {
		return l.serve()
	}
	ready := make(chan bool, 1)
	log := &testbed.Trigger{Text: "Server is ready", Do: func() error { ready <- true; return nil }}
	server := exec.Command(clitest.Build(l.t, clitest.StockServer), "-c", l.path("nats/nats-1.conf"))
	server.Stderr = log
	clitest.Check(l.t, server.Start())
	go func() {
		_ = server.Wait() // the server's output explains failures
		close(ready)
	}()
	stop = sync.OnceFunc(func() {
		_ = server.Process.Signal(os.Interrupt) // the server may already have exited
		<-ready
	})
	l.t.Cleanup(stop)
	if !<-ready {
		l.t.Fatalf("the server has ended: %s", &log.Seen)
	}
	l.mustRunAs("operator", "log", "create")
	return stop
}

// step runs a subtest and stops the parent test if it fails.
func (l *league) step(name string, do func(*testing.T, *league)) {
	if !l.t.Run(name, func(t *testing.T) { do(t, l.in(t)) }) {
		l.t.FailNow()
	}
}

// await watches the named month, using alice's terms, until holds returns true. It reads as the
// auditor, because two readers with one login share a consumer and can delay each other for longer
// than a test's grace period.
func (l *league) await(name string, holds func(*month.Fold, month.View) bool) month.View {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), clitest.Timeout)
	defer cancel()
	_, log := l.connect("auditor")
	terms, err := l.config("alice").Invitation.Terms(name)
	clitest.Check(l.t, err)
	reader := client.NewMonthReader(terms)
	for {
		clitest.Check(l.t, reader.Read(ctx, log))
		view := reader.View(time.Now().Unix())
		if holds(reader.Fold, view) {
			return view
		}
		if err := reader.Await(ctx, log); err != nil {
			l.t.Fatalf("%v: %+v", err, view)
		}
	}
}

// awaitStanding waits until exactly the listed banks have the given standing.
func (l *league) awaitStanding(name string, standing month.Standing, banks ...string) month.View {
	l.t.Helper()
	return l.await(name, func(_ *month.Fold, v month.View) bool { return slices.Equal(v.Names(standing), banks) })
}

func (l *league) startAll(month string, banks ...string) (calls []*invocation) {
	l.t.Helper()
	for _, bank := range banks {
		calls = append(calls, l.start(bank, month))
	}
	return calls
}

// stall kills one bank after the first round and returns the others' processes, blocked in key
// generation. One bank is always down, so the session cannot advance too far before the kill.
func (l *league) stall(name, killed string, others ...string) []*invocation {
	l.t.Helper()
	written := func(bank string, heads int) {
		l.await(name, func(f *month.Fold, v month.View) bool { return f.Seat(v.Session, bank).Heads == heads })
	}
	l.start(killed, name).waitsFor(others[0]).kill()
	calls := l.startAll(name, others...)
	l.awaitStanding(name, month.Starting, others...)
	calls[0].kill()
	victim := l.start(killed, name)
	written(killed, 1)
	victim.kill()
	calls[0] = l.start(others[0], name)
	for _, bank := range others {
		written(bank, 2)
	}
	return calls
}

// finish waits for the processes in calls and checks that each completed the given session.
func (l *league) finish(session string, calls ...*invocation) {
	l.t.Helper()
	for _, c := range calls {
		if o := c.ends(cli.StatusOK, "done"); o.Session != session || o.Run == nil || o.Run.Verdict != "done" {
			l.t.Fatalf("want %s: %s%s", session, &c.stdout, c.stderr)
		}
	}
}

// wantPlain compares a session's scores with the output of "riskprop plain" on the month's current
// data.
func (l *league) wantPlain(month, session string, banks ...string) {
	l.t.Helper()
	data, out := "all/"+session+"/", "plain/"+session+"/"
	for _, bank := range banks {
		clitest.Check(l.t, os.CopyFS(l.path(data+bank), os.DirFS(l.path(bank+"/data/"+month+"/"+bank))))
		l.remove(data + bank + "/monthly.json") // its labels path is invalid in the copy
	}
	clitest.MustRun(l.t, "plain", "--data", l.path(data), "--out", l.path(out), "--iterations=1", "--key-bits=256")
	for _, bank := range banks {
		got := l.scores(bank + "/scores/" + session + "/scores.csv")
		if err := clitest.SameScores(got, l.scores(out+bank+"/scores.csv"), 1e-6); err != nil {
			l.t.Errorf("%s: %v", bank, err)
		}
	}
}

// wantSessions checks that the sessions matching pattern are exactly want, pass their audits and
// blame nobody.
func (l *league) wantSessions(pattern string, want ...string) {
	l.t.Helper()
	var got []string
	for _, s := range l.sessions() {
		if matches, _ := filepath.Match(pattern, s.Session); !matches {
			continue
		}
		got = append(got, s.Session)
		status := decoded[session.Status](l.t, l.runAs("auditor", "status", "--json", "--session", s.Session).Stdout)
		if !s.Holds || status.Culprit != "" {
			l.t.Errorf("the culprit is %q: %+v", status.Culprit, l.runAs("auditor", "audit", "--session", s.Session))
		}
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("the sessions are %q, want %q", got, want)
	}
}

// wantSent checks that alice's .sent files for month list exactly the sessions in want.
func (l *league) wantSent(month string, want ...string) {
	l.t.Helper()
	var got []string
	files, _ := filepath.Glob(l.path("alice/alice-" + month + "-*.sent"))
	for _, file := range files {
		got = append(got, decoded[struct{ Session string }](l.t, fileText(l.t, file)).Session)
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("alice has sent scores in %q, want %q", got, want)
	}
}

// wantNoRecords checks that calling do adds no record to the log.
func (l *league) wantNoRecords(do func()) {
	l.t.Helper()
	before := l.records()
	do()
	if added := l.records() - before; added != 0 {
		l.t.Errorf("%d records were added", added)
	}
}

func (l *league) wantNoLinks() {
	l.t.Helper()
	clitest.Check(l.t, filepath.WalkDir(l.path("alice"), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type() == fs.ModeSymlink {
			l.t.Errorf("%s is a link", path)
		}
		return err
	}))
}

func (l *league) remove(name string) {
	l.t.Helper()
	clitest.Check(l.t, os.RemoveAll(l.path(name)))
}

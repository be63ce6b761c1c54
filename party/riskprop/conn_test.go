package riskprop_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

func TestRunsLeaveTheConnectionAsItWas(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	onError := func(_ *nats.Conn, _ *nats.Subscription, err error) { t.Error(err) }
	s := startPlayers(t, nats.ErrorHandler(onError), nats.NoEcho(), nats.CustomInboxPrefix("app.replies"))
	nc := s.conns["bob"]           // riskprop has not used this connection yet
	options := fmt.Sprint(nc.Opts) // prints the addresses of the handlers
	check(riskprop.CreateLog(t.Context(), nc, s.consortium, "", 0))
	subscriptions := nc.NumSubscriptions()
	for i := range 4 {
		s.run(fmt.Sprint("run-", i%2), func(p *riskprop.Party) { p.Conn = nc })
	}
	if fmt.Sprint(nc.Opts) != options {
		t.Error("an option or a handler has changed")
	}
	if err := nc.Flush(); err != nil || nc.NumSubscriptions() != subscriptions || nc.Stats().Reconnects != 0 {
		t.Errorf("%v; %d subscriptions, want %d; %+v", err, nc.NumSubscriptions(), subscriptions, nc.Stats())
	}
}

func TestDefaultConnectionSurvivesAServerRestart(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	var restart sync.WaitGroup
	defer restart.Wait()
	s.run("run", inRound(3, func() {
		s.server.Shutdown()
		restart.Go(s.startServer)
	}))
	if s.conns["alice"].Stats().Reconnects == 0 {
		t.Error("the connection was not interrupted")
	}
}

func TestRunBuffersNothingDuringAnOutage(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	nc := s.conns["alice"]
	ctx, cancel := context.WithCancel(s.context())
	defer cancel()
	p := s.party("alice", "run")
	var sent uint64
	inRound(0, func() {
		reconnecting := nc.StatusChanged(nats.RECONNECTING)
		s.server.Shutdown()
		<-reconnecting
		sent = nc.Stats().OutMsgs
		time.AfterFunc(time.Second, cancel)
	})(p)
	if _, err := p.Run(ctx); !errors.As(err, new(*riskprop.Paused)) {
		t.Fatal(err)
	}
	if buffered := nc.Stats().OutMsgs - sent; buffered != 0 {
		t.Errorf("%d messages wait in the reconnect buffer", buffered)
	}
	s.startServer()
	s.run("run") // begins while the connections are still down
}

// delayedLink is a connection that buffers all writes, starting at the first publish whose subject
// begins with trigger, until release is called.
type delayedLink struct {
	net.Conn
	trigger string
	onHold  func()

	mu       sync.Mutex
	held     []byte
	released bool
}

func (l *delayedLink) Dial(network, address string) (_ net.Conn, err error) {
	l.Conn, err = net.Dial(network, address)
	return l, err
}

func (l *delayedLink) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.released || (l.held == nil && !bytes.Contains(p, []byte("HPUB "+l.trigger))) {
		return l.Conn.Write(p)
	}
	l.held = append(l.held, p...)
	l.onHold()
	return len(p), nil
}

func (l *delayedLink) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	must(l.Conn.Write(l.held))
	l.held = nil
	l.released = true
}

// A write from the reconnect buffer can arrive while a later Run repeats the same round. Round 0
// uses fresh randomness, so its late record differs from the repeated one.
func TestLateWriteDoesNotDisturbTheNextRun(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	for _, round := range []int{0, 2} {
		for _, stream := range []string{"parts", "heads"} {
			session := fmt.Sprint(stream, round)
			ctx, cancel := context.WithCancel(s.context())
			subject := fmt.Sprintf("%s.RISK.risk.%s.propagate.%d.", stream, session, round)
			link := &delayedLink{trigger: subject, onHold: cancel}
			nc := s.connect(s.server.URL(), nats.SetCustomDialer(link))
			var first sync.WaitGroup
			for _, name := range playerNames {
				p := s.party(name, session)
				if name == "alice" {
					p.Conn = nc
				}
				first.Go(func() {
					if _, err := p.Run(ctx); !errors.Is(err, context.Canceled) {
						t.Errorf("%s in %s: %v", name, session, err)
					}
				})
			}
			first.Wait()
			s.run(session, inRound(round, func() {
				link.release()
				check(nc.Flush())
			}))
		}
	}
}

func TestRunResumesOnANewConnection(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	if _, err := s.try("run", inRound(3, s.conns["alice"].Close)); !errors.Is(err, nats.ErrConnectionClosed) {
		t.Fatalf("closed during the run: %v", err)
	}
	if _, err := s.try("run"); !errors.Is(err, nats.ErrConnectionClosed) {
		t.Fatalf("closed before the run: %v", err)
	}
	s.conns["alice"] = s.connect(s.server.URL())
	p := s.party("alice", "drained")
	inRound(0, func() { time.AfterFunc(200*time.Millisecond, func() { check(p.Conn.Drain()) }) })(p)
	if _, err := p.Run(s.context()); !errors.Is(err, nats.ErrConnectionClosed) {
		t.Fatalf("drained during the run: %v", err)
	}
	s.conns["alice"] = s.connect(s.server.URL())
	s.run("run")
}

// connectTo connects to site with the named party's credentials.
func (s *players) connectTo(site *servertest.Site, name string, options ...nats.Option) *nats.Conn {
	login := site.Credentials(name)
	defaults := []nats.Option{nats.Nkey(login.NKey, login.Sign), nats.CustomInboxPrefix("_INBOX_" + name)}
	return s.connect(strings.Join(site.URLs(), ","), append(defaults, options...)...)
}

func separateAccounts(p *riskprop.Party) { p.Config.SharedAccount = false }

func TestDeniedSubjectEndsTheRunAndReachesTheHandler(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newPlayers(t)
	site := servertest.New(t, 1, false, playerNames...)
	site.StartAll(t)
	reported := make(chan error, 100)
	onError := nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { reported <- err })
	for _, name := range playerNames {
		s.conns[name] = s.connectTo(site, name, onError)
	}
	wrongInbox := s.connectTo(site, "alice", onError, nats.CustomInboxPrefix("other"))
	for _, nc := range []*nats.Conn{s.conns["bob"], wrongInbox, wrongInbox} {
		p := s.party("alice", "run")
		separateAccounts(p)
		p.Conn = nc
		if _, err := p.Run(s.context()); !errors.Is(err, jet.ErrDenied) {
			t.Fatal(err)
		}
	}
	if err := <-reported; !errors.Is(err, nats.ErrPermissionViolation) {
		t.Error(err)
	}
	// A permission violation by the caller must not fail the run.
	check(s.conns["alice"].Publish("_INBOX_alice.denied", nil))
	s.run("run", separateAccounts)
}

func TestDefaultConnectionSurvivesALeaderChange(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newPlayers(t)
	site := servertest.New(t, 3, false, playerNames...)
	for i := range site.Servers {
		site.Start(t, i)
	}
	operator := s.connectTo(site, servertest.Operator)
	check(riskprop.CreateLog(t.Context(), operator, s.consortium, "", 0))
	for _, name := range playerNames {
		s.conns[name] = s.connectTo(site, name)
	}
	leader := func() string {
		streams := must(jet.Check(t.Context(), operator, jet.LogConfig{Name: "RISK", Members: playerNames}))
		return streams[len(streams)-1].Leader
	}
	first := leader()
	for s.conns["alice"].ConnectedServerName() != first { // so that alice loses her server too
		s.conns["alice"].Close()
		s.conns["alice"] = s.connectTo(site, "alice")
	}
	url := s.conns["alice"].ConnectedUrl()
	s.run("run", separateAccounts, inRound(3, func() {
		for _, server := range site.Servers {
			if server.URL() == url {
				server.Shutdown()
			}
		}
	}))
	if leader() == first {
		t.Errorf("%s still leads the log", first)
	}
}

// A party that owns its connection switches servers after ten seconds without a reply. It must not
// do so on a connection supplied by the caller.
func TestRunNeverForcesAReconnect(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := startPlayers(t)
	p := s.party("alice", "run")
	p.Conn = s.connect(fmt.Sprintf("%s,localhost:%d", s.server.URL(), s.port))
	p.Trace.Connected = func(*jet.Log) { check(must(jetstream.New(p.Conn)).DeleteStream(t.Context(), "RISK")) }
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if _, err := p.Run(ctx); !errors.Is(err, context.DeadlineExceeded) || p.Conn.Stats().Reconnects > 0 {
		t.Errorf("%v, after %d reconnects", err, p.Conn.Stats().Reconnects)
	}
}

func TestCreateLog(t *testing.T) {
	t.Parallel()
	s := startPlayers(t)
	nc := s.conns["alice"]
	js := must(jetstream.New(nc))
	create := func(name string, quota int64) error {
		return riskprop.CreateLog(t.Context(), nc, s.consortium, name, quota)
	}
	quota := func(log string) int64 {
		return must(js.Stream(t.Context(), jet.PartsStream(log, "bob"))).CachedInfo().Config.MaxBytes
	}
	if create("a.b", 0) == nil || create("NEW", 1) == nil || create("NEW", 1<<50) == nil {
		t.Error("an invalid name or quota is accepted")
	}
	if err := create("NEW", 1<<24); err != nil || quota("NEW") != 1<<24 {
		t.Errorf("after a failure: %v", err)
	}
	s.run("run")
	if err := create("", 1<<24); err != nil || quota("RISK") != -1 {
		t.Errorf("an existing log: %v, with the quota %d", err, quota("RISK"))
	}

	others := newPlayers(t)
	others.conns = s.conns
	if err := riskprop.CreateLog(t.Context(), nc, others.consortium, "", 0); !errors.Is(err, jet.ErrOtherOwner) {
		t.Errorf("another consortium creates the log: %v", err)
	}
	if _, err := others.try("theirs"); !errors.Is(err, jet.ErrOtherOwner) {
		t.Errorf("another consortium uses the log: %v", err)
	}

	check(js.DeleteStream(t.Context(), jet.PartsStream("RISK", "bob")))
	if create("", 0) == nil {
		t.Error("a lost stream is silently replaced")
	}
}

package natsserver_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// slot returns the subject of from's head in round i.
func slot(from string, i int) string { return fmt.Sprintf("risk.s.p.%d.all.%s.head", i, from) }

// leader returns the index of the server that leads the common stream.
func leader(t *testing.T, s *servertest.Site) int {
	t.Helper()
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(servertest.Operator))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	states, err := jet.Check(t.Context(), nc, s.Log())
	if err != nil {
		t.Fatal(err)
	}
	var number int
	if _, err := fmt.Sscanf(states[len(states)-1].Leader, "nats-%d", &number); err != nil {
		t.Fatalf("no server leads: %+v", states)
	}
	return number - 1
}

// race has all logs concurrently append different data to from's head slots for rounds first
// through last, and waits for them to finish.
func race(t *testing.T, logs []*jet.Log, from string, first, last int) {
	t.Helper()
	var writers sync.WaitGroup
	for w, log := range logs {
		writers.Go(func() {
			for i := first; i <= last; i++ {
				err := log.Append(context.Background(), slot(from, i), []byte(fmt.Sprint("writer ", w)))
				if err != nil && !errors.Is(err, bus.ErrTaken) {
					t.Errorf("Append(%s) = %v", slot(from, i), err)
				}
			}
		})
	}
	writers.Wait()
}

// Several clients of one party race for the same slots on a three-server TLS cluster. Each slot
// must have one winner, and all readers must see the same records in the same order, even after the
// stream's leader stops and after the whole cluster restarts.
func TestAClusterLosesNothing(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := servertest.New(t, 3, true, "alice", "bob", "charlie")
	s.StartAll(t)
	const rounds, racers = 8, 3
	errEnough := errors.New("enough")
	var mu sync.Mutex
	var readers sync.WaitGroup
	got := map[string][]bus.Record{}
	for _, name := range []string{"bob", "charlie", servertest.Auditor} {
		log := s.Open(t, name)
		readers.Go(func() {
			var mine []bus.Record
			err := log.Tail(t.Context(), 0, bus.Heads, func(r bus.Record) error {
				if mine = append(mine, r); len(mine) == 3*rounds {
					return errEnough
				}
				return nil
			}, func() error { return nil })
			if err != errEnough {
				t.Errorf("Tail = %v", err)
			}
			mu.Lock()
			defer mu.Unlock()
			got[name] = mine
		})
	}
	var writers []*jet.Log
	for range racers {
		writers = append(writers, s.Open(t, "alice"))
	}
	race(t, writers, "alice", 1, rounds)

	lead := leader(t, s)
	s.Servers[lead].Shutdown()
	race(t, writers, "alice", rounds+1, 2*rounds)

	for _, server := range s.Servers {
		server.Shutdown()
	}
	for i := range s.Servers {
		s.Start(t, i)
	}
	race(t, writers, "alice", 2*rounds+1, 3*rounds)
	readers.Wait()
	if len(got["bob"]) != 3*rounds {
		t.Fatalf("bob read %d records", len(got["bob"]))
	}
	for i, r := range got["bob"] {
		for name, records := range got {
			if o := records[i]; r.Seq != o.Seq || r.Subject != o.Subject || string(r.Data) != string(o.Data) {
				t.Errorf("readers disagree on record %d: %s %q for bob and %s %q for %s",
					i, r.Subject, r.Data, o.Subject, o.Data, name)
			}
		}
	}
}

// recreateUnreplicated deletes the log and recreates it with a single replica per stream.
func recreateUnreplicated(t *testing.T, nc *jet.Conn) {
	t.Helper()
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	var streams []jetstream.StreamConfig
	var consumers []jetstream.ConsumerConfig
	all := js.ListStreams(t.Context())
	for info := range all.Info() {
		streams = append(streams, info.Config)
	}
	common, err := js.Stream(t.Context(), servertest.Stream)
	if err != nil {
		t.Fatal(err)
	}
	readers := common.ListConsumers(t.Context())
	for info := range readers.Info() {
		consumers = append(consumers, info.Config)
	}
	if _, err := jet.Delete(t.Context(), nc, servertest.Stream); errors.Join(all.Err(), readers.Err(), err) != nil {
		t.Fatal(all.Err(), readers.Err(), err)
	}
	for _, c := range streams {
		c.Replicas = 1
		if _, err := js.CreateStream(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range consumers {
		if _, err := js.CreatePushConsumer(t.Context(), servertest.Stream, c); err != nil {
			t.Fatal(err)
		}
	}
}

// The operator can add replicas to a log that is in use, after which the log survives the loss of a
// server.
func TestReplicasAreRaised(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := servertest.New(t, 3, false, "alice", "bob")
	for i := range s.Servers {
		s.Start(t, i)
	}
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(servertest.Operator))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if err := jet.Prepare(t.Context(), nc, s.Log()); err != nil {
		t.Fatal(err)
	}
	recreateUnreplicated(t, nc)
	if _, err := jet.Check(t.Context(), nc, s.Log()); !errors.As(err, new(*jet.ConfigError)) {
		t.Errorf("Check of a log without replicas = %v", err)
	}
	alice := s.Open(t, "alice")
	race(t, []*jet.Log{alice}, "alice", 1, 5)
	enough := errors.New("enough")
	err = alice.Tail(t.Context(), 0, bus.Heads, func(bus.Record) error { return nil }, func() error { return enough })
	if err != enough || !alice.Unreplicated() {
		t.Errorf("a member sees replicas that are not there: %v", err)
	}
	if err := jet.Prepare(t.Context(), nc, s.Log()); err != nil {
		t.Fatal(err)
	}
	for behind := 1; behind > 0; {
		states, err := jet.Check(t.Context(), nc, s.Log())
		if err != nil {
			t.Fatal(err)
		}
		behind = 0
		for _, state := range states {
			behind += state.Behind
		}
	}
	lead := leader(t, s)
	s.Servers[lead].Shutdown()
	race(t, []*jet.Log{alice}, "alice", 6, 10)
	count, bob := 0, s.Open(t, "bob")
	err = bob.Tail(t.Context(), 0, bus.Heads, func(r bus.Record) error {
		if count++; r.Subject != slot("alice", count) {
			t.Errorf("record %d is %s", count, r.Subject)
		}
		if count == 10 {
			return enough
		}
		return nil
	}, func() error { return nil })
	if err != enough || bob.Unreplicated() {
		t.Errorf("Tail = %v, on a single server: %v", err, bob.Unreplicated())
	}
}

// logBuffer collects a server's log output. It is safe for concurrent use.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// count returns the number of occurrences of text in the output.
func (l *logBuffer) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

// A server logs only its first failed attempt to connect to a peer that is down, so that retries do
// not flood its log.
func TestRouteRetriesAreNotLogged(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 3, false, "alice", "bob")
	var log logBuffer
	first, err := natsserver.StartFile(s.Write(t, 0), zerolog.New(&log).Level(zerolog.InfoLevel))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(first.Shutdown)
	second := s.Start(t, 1)
	for log.count("Route connection created") == 0 {
		time.Sleep(10 * time.Millisecond)
	}
	const failed = "Error trying to connect to route"
	second.Shutdown()
	for log.count(failed+" (attempt 1)") < 2 { // one each for the stopped and the unstarted server
		time.Sleep(10 * time.Millisecond)
	}
	time.Sleep(2500 * time.Millisecond)
	if n := log.count(failed) - log.count(failed+" (attempt 1)"); n > 0 {
		t.Errorf("%d more attempts were logged:\n%s", n, &log.text)
	}
}

// A server that is cut off from its cluster still accepts clients. Parties and the operator's
// jet.Watch must fail over to another server.
func TestClientsFailOverFromIsolatedServer(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := servertest.New(t, 3, false, "alice")
	s.StartAll(t)
	s.Servers[0].Shutdown()
	s.Config.RouteSecret = strings.Repeat("x", 32)
	s.Start(t, 0)
	alice, operator := s.Open(t, "alice"), dial(t, s, servertest.Operator)
	ctx, seen := context.WithCancel(t.Context())
	var watch sync.WaitGroup
	watch.Go(func() {
		jet.Watch(ctx, operator, s.Log(), func(_ map[string]jet.Progress, _ bool, err error) {
			if err == nil {
				seen()
			}
		})
	})
	race(t, []*jet.Log{alice}, "alice", 1, 3)
	watch.Wait()
}

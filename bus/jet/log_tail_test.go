package jet_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/partytest/long"
)

// slot returns the subject of member a's head in round i.
func slot(i int) string { return fmt.Sprintf("risk.s.p.%d.all.a.head", i) }

// write appends heads for rounds first through last, using each subject as the data.
func write(t testing.TB, log *jet.Log, first, last int) {
	t.Helper()
	for i := first; i <= last; i++ {
		if err := log.Append(t.Context(), slot(i), []byte(slot(i))); err != nil {
			t.Fatal(err)
		}
	}
}

// tailing holds the output of a Tail call running in the background.
type tailing struct {
	records  chan bus.Record
	caughtUp chan struct{} // holds a value after Tail has caught up
	done     chan error
}

// tail starts a Tail over the whole log.
func tail(t testing.TB, log *jet.Log) *tailing {
	ctx, cancel := context.WithCancel(t.Context())
	x := &tailing{
		records:  make(chan bus.Record, 1000),
		caughtUp: make(chan struct{}, 1),
		done:     make(chan error, 1),
	}
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		x.done <- log.Tail(ctx, 0, bus.Heads,
			func(r bus.Record) error { x.records <- r; return nil },
			func() error {
				select {
				case x.caughtUp <- struct{}{}:
				default:
				}
				return nil
			})
	}()
	t.Cleanup(func() { cancel(); <-finished })
	return x
}

// expect checks that the next records are the heads for rounds first through last.
func (x *tailing) expect(t testing.TB, first, last int) {
	t.Helper()
	for i := first; i <= last; i++ {
		select {
		case r := <-x.records:
			if r.Subject != slot(i) || string(r.Data) != slot(i) {
				t.Fatalf("got %s %q, want %s", r.Subject, r.Data, slot(i))
			}
		case err := <-x.done:
			t.Fatalf("Tail = %v before %s", err, slot(i))
		}
	}
}

// expectNoMore waits until Tail has caught up, and fails if there are more records.
func (x *tailing) expectNoMore(t testing.TB) {
	t.Helper()
	<-x.caughtUp
	if len(x.records) > 0 {
		t.Fatalf("record %s was delivered again", (<-x.records).Subject)
	}
}

func TestTailAndAppendSurviveARestartOfTheServer(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	reader, writer := s.open(t), s.open(t)
	x := tail(t, reader)
	write(t, writer, 1, 10)
	x.expect(t, 1, 10)
	s.stop()
	done := make(chan error, 1)
	go func() { done <- writer.Append(t.Context(), slot(11), []byte(slot(11))) }()
	s.start(t)
	if err := <-done; err != nil {
		t.Fatalf("Append across a restart = %v", err)
	}
	write(t, writer, 12, 20)
	x.expect(t, 11, 20)
	x.expectNoMore(t)
	if reader.Stats().Rebuilt == 0 {
		t.Error("Tail did not verify the log over the new connection")
	}
}

// tailAcrossRollback tails ten records, restores the server from a five-record backup, calls
// afterRestore, and returns Tail's error.
func tailAcrossRollback(t *testing.T, afterRestore func(*jet.Log)) error {
	s := newSite(t)
	x, writer := tail(t, s.open(t)), s.open(t)
	write(t, writer, 1, 5)
	x.expect(t, 1, 5)
	s.stop()
	backup := t.TempDir()
	if err := os.CopyFS(backup, os.DirFS(s.dir)); err != nil {
		t.Fatal(err)
	}
	s.start(t)
	write(t, writer, 6, 10)
	x.expect(t, 6, 10)
	s.stop()
	s.dir = backup
	s.start(t)
	afterRestore(writer)
	return <-x.done
}

func TestTailDetectsRollback(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for name, then := range map[string]func(*jet.Log){
		"nothing is written":                 func(*jet.Log) {},
		"other records are written":          func(l *jet.Log) { write(t, l, 16, 20) },
		"the last record has another number": func(l *jet.Log) { write(t, l, 10, 10) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if err := tailAcrossRollback(t, then); !errors.Is(err, bus.ErrRollback) {
				t.Fatalf("Tail = %v, want ErrRollback", err)
			}
		})
	}
}

func TestTailContinuesIfTheLogIsUnchanged(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	x, writer := tail(t, s.open(t)), s.open(t)
	write(t, writer, 1, 5)
	x.expect(t, 1, 5)
	for i := 6; i <= 8; i++ {
		s.stop()
		s.start(t)
		write(t, writer, i, i)
		x.expect(t, i, i)
	}
	x.expectNoMore(t)
}

// heartbeats starts counting the heartbeats sent to party's readers, and returns a function that
// reports the count.
func heartbeats(t *testing.T, s *site, party string) func() uint64 {
	nc := s.connect(t, party)
	sub, err := nc.SubscribeSync(jet.Deliveries(stream, party))
	if err != nil {
		t.Fatal(err)
	}
	var count uint64
	return func() uint64 {
		if err := nc.Flush(); err != nil {
			t.Fatal(err)
		}
		for m, err := sub.NextMsg(0); err == nil; m, err = sub.NextMsg(0) {
			if m.Header.Get("Nats-Last-Stream") != "" {
				count++
			}
		}
		return count
	}
}

// Concurrent processes of one party each receive all records in order, without interrupting each
// other. If two find the shared consumer unused, the second to subscribe misses the first records,
// and resyncs at the next heartbeat.
func TestConcurrentReadersOfOneParty(t *testing.T) {
	t.Parallel()
	for _, n := range []int{2, 3, 4, 5} {
		if long.Sampled() && n > 2 {
			continue
		}
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			writer := s.open(t)
			write(t, writer, 1, 300)
			beats := heartbeats(t, s, "twin")
			twins, logs := make([]*tailing, n), make([]*jet.Log, n)
			for i := range twins {
				logs[i] = s.handle(t, s.connect(t, "twin"), jet.Config{Stream: stream, Party: "twin", Auditor: true})
				twins[i] = tail(t, logs[i])
			}
			write(t, writer, 301, 310)
			for i, x := range twins {
				x.expect(t, 1, 310)
				x.expectNoMore(t)
				if got := logs[i].Stats(); got.Noise != 0 || got.Retries != 0 || got.Rebuilt > beats() {
					t.Errorf("twin %d has %+v after %d heartbeats", i, got, beats())
				}
			}
		})
	}
}

// Tail recovers if another process moves the party's shared consumer forward.
func TestTailRecoversFromParkedConsumer(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	writer := s.open(t)
	x := tail(t, s.handle(t, s.connect(t, "twin"), jet.Config{Stream: stream, Party: "twin", Auditor: true}))
	write(t, writer, 1, 5)
	x.expect(t, 1, 5)
	js, err := jetstream.New(s.connect(t, "twin"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := js.ResetConsumerToSequence(t.Context(), stream, "twin", 8); err != nil {
		t.Fatal(err)
	}
	write(t, writer, 6, 10)
	x.expect(t, 6, 10)
	x.expectNoMore(t)
}

// Tail rejects filters that can match anything other than broadcast heads.
func TestOnlyHeadsCanBeTailed(t *testing.T) {
	t.Parallel()
	log := newSite(t).open(t)
	for _, filter := range []string{jet.Subjects, "risk.*.*.*.all.*.*", "risk.s.p.1.b.a.0", "risk.s.p.*.*.a.head"} {
		if err := log.Tail(t.Context(), 0, filter, nil, nil); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("Tail of %s = %v, want ErrInvalid", filter, err)
		}
	}
}

// All readers see the same timestamp for a record.
func TestRecordTimestamps(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	write(t, s.open(t), 1, 2)
	one, two := tail(t, s.open(t)), tail(t, s.open(t))
	first := <-one.records
	if again := <-two.records; first.Time.IsZero() || !first.Time.Equal(again.Time) {
		t.Errorf("stored at %v for one reader and at %v for another", first.Time, again.Time)
	}
	if second := <-one.records; second.Time.Before(first.Time) {
		t.Errorf("record 2 was stored at %v, record 1 at %v", second.Time, first.Time)
	}
}

// publish writes a raw message to a heads stream, bypassing Append's validation.
func publish(t *testing.T, s *site, subject string, data []byte, headers ...string) {
	t.Helper()
	m := &nats.Msg{Subject: jet.HeadsPrefix + stream + "." + subject, Data: data, Header: nats.Header{}}
	for i := 0; i < len(headers); i += 2 {
		m.Header.Set(headers[i], headers[i+1])
	}
	js, err := jetstream.New(s.connect(t, "attacker"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := js.PublishMsg(t.Context(), m); err != nil {
		t.Fatal(err)
	}
}

func TestInvalidMessagesAreSkippedAndCounted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	log := s.open(t)
	write(t, log, 1, 1)
	publish(t, s, slot(100), nil)
	publish(t, s, "risk.s.p.ü.all.a.head", []byte("x"))
	write(t, log, 2, 3)
	x := tail(t, log)
	x.expect(t, 1, 3)
	x.expectNoMore(t)
	if got := log.Stats(); got.Noise != 2 || got.Rebuilt != 0 {
		t.Errorf("stats are %+v, want 2 messages of noise and no interruption", got)
	}
	if data, err := log.Get(t.Context(), slot(100)); !errors.Is(err, bus.ErrNone) {
		t.Errorf("Get = %d bytes, %v, want ErrNone", len(data), err)
	}
	if err := log.Append(t.Context(), slot(100), []byte("x")); !errors.Is(err, bus.ErrTaken) {
		t.Errorf("Append = %v, want ErrTaken", err)
	}
}

// Headers set by a publisher cannot alter a record or make Tail mistake it for a server status
// message.
func TestPublisherHeadersAreIgnored(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	x := tail(t, s.open(t))
	for i, headers := range [][]string{
		{"Status", "100", "Description", "Idle Heartbeat", "Nats-Last-Stream", "1000000"},
		{"Status", "100", "Nats-Consumer-Stalled", "risk.s.p.5.all.a.head"},
		{"Status", "404"},
		{"Status", "409", "Description", "Consumer Deleted"},
		{"Status", "503"},
		{"Nats-Sequence", "7", "Nats-Subject", slot(9)},
		{"Nats-Msg-Id", "1"},
	} {
		publish(t, s, slot(i), []byte(slot(i)), headers...)
		x.expect(t, i, i)
		if data, err := s.open(t).Get(t.Context(), slot(i)); err != nil || string(data) != slot(i) {
			t.Errorf("Get with the headers %v = %q, %v", headers, data, err)
		}
	}
	x.expectNoMore(t)
}

// A member cannot use headers to attribute its head to another member. The server normally rejects
// a Nats-Stream-Source header, but misses it after certain other headers.
func TestHeadersCannotForgeSender(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	js, err := jetstream.New(s.connect(t, "attacker"))
	if err != nil {
		t.Fatal(err)
	}
	const from = "Nats-Stream-Source"
	forged := &nats.Msg{Data: []byte("x"), Header: nats.Header{
		"X":  {from + from},
		from: {jet.HeadsStream(stream, "a") + " 1000 > > " + jet.HeadsPrefix + stream + "." + slot(1)},
	}}
	for i := 0; ; i++ { // header order varies, so retry until the server accepts the message
		forged.Subject = fmt.Sprintf("%s%s.risk.s.p.%d.all.b.head", jet.HeadsPrefix, stream, i)
		if _, err := js.PublishMsg(t.Context(), forged); err == nil {
			break
		}
	}
	x := tail(t, s.open(t))
	if r := <-x.records; !strings.HasSuffix(r.Subject, ".b.head") {
		t.Errorf("b has written %s", r.Subject)
	}
	write(t, s.open(t), 1, 2)
	x.expect(t, 1, 2)
	all, err := jet.Follow(t.Context(), s.connect(t, "operator"), testLogConfig)
	if err != nil || all["a"] != (jet.Progress{Written: 2, Taken: 2}) || all["b"].Missing() != 0 {
		t.Errorf("Follow = %+v, %v", all, err)
	}
}

// If heartbeats queue up and the connection drops during a slow callback, Tail must resume promptly
// instead of resetting its consumer for each stale heartbeat.
func TestHeartbeatBacklog(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	nc := s.connect(t, "a")
	log := s.handle(t, nc, jet.Config{Stream: stream, Party: "a", RetryFor: jet.Forever})
	write(t, log, 1, 1)
	computes, done, got := make(chan struct{}), make(chan struct{}), make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go log.Tail(ctx, 0, bus.Heads, func(r bus.Record) error {
		if r.Subject == slot(1) {
			close(computes)
			<-done
			return nil
		}
		close(got)
		return nil
	}, func() error { return nil })
	<-computes
	before := nc.Stats().InMsgs
	waitUntil(t, func() bool { return nc.Stats().InMsgs >= before+5 })
	if err := nc.ForceReconnect(); err != nil {
		t.Fatal(err)
	}
	waitUntil(t, func() bool { return nc.Stats().Reconnects == 1 && nc.IsConnected() })
	if log.Current() {
		t.Error("the reader is current before it has resumed")
	}
	close(done)
	write(t, log, 2, 2)
	<-got
	waitUntil(t, log.Current)
	if n := log.Stats().Rebuilt; n > 2 {
		t.Errorf("the party has asked %d times for what it had not read", n)
	}
}

// A reader that is slow enough to stall the server's flow control still gets every head.
func TestReadAllThroughFlowControl(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newSite(t)
	const heads = 300 // spans several flow control windows, which start at 2 MB and double
	writer := s.open(t)
	for i := range heads {
		if err := writer.Append(t.Context(), slot(i), make([]byte, bus.MaxHead)); err != nil {
			t.Fatal(err)
		}
	}
	nc := s.connect(t, "twin")
	if err := jet.Settle(t.Context(), nc, testLogConfig); err != nil {
		t.Fatal(err)
	}
	log, got := s.handle(t, nc, jet.Config{Stream: stream, Party: "twin", Auditor: true}), 0
	err := bus.ReadAll(t.Context(), log, 0, bus.Heads, func(bus.Record) error {
		if got++; got != 50 && got != 100 {
			return nil
		}
		sub, err := nc.SubscribeSync(jet.Deliveries(stream, "twin"))
		if err != nil {
			return err
		}
		for {
			m, err := sub.NextMsgWithContext(t.Context())
			if err != nil || m.Header.Get("Nats-Last-Stream") != "" { // a heartbeat
				return errors.Join(err, sub.Unsubscribe())
			}
		}
	})
	if err != nil || got != heads {
		t.Errorf("read %d of %d heads: %v", got, heads, err)
	}
}

package jet

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// ConnectBare connects to a new server that announces JetStream but has none, so that tests can
// fake the JetStream API.
func ConnectBare(t *testing.T) *nats.Conn {
	t.Helper()
	return connectTo(t, announcer{startBare(t)})
}

// ConnectWithoutJetStream connects to a new server without JetStream.
func ConnectWithoutJetStream(t *testing.T) *nats.Conn {
	t.Helper()
	return connectTo(t, startBare(t))
}

func startBare(t *testing.T) *server.Server {
	t.Helper()
	s, err := server.NewServer(&server.Options{DontListen: true, NoLog: true, NoSigs: true})
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(s.Shutdown)
	return s
}

// announcer is a server whose INFO messages announce JetStream.
type announcer struct{ InProcess }

func (a announcer) InProcessConn() (net.Conn, error) {
	conn, err := a.InProcess.InProcessConn()
	return announcingConn{conn}, err
}

type announcingConn struct{ net.Conn }

func (c announcingConn) Read(p []byte) (int, error) {
	const field = `"jetstream":true,`
	n, err := c.Conn.Read(p[:len(p)-len(field)])
	return copy(p, bytes.Replace(p[:n], []byte("INFO {"), []byte("INFO {"+field), 1)), err
}

func connectTo(t *testing.T, s InProcess) *nats.Conn {
	t.Helper()
	nc, err := nats.Connect("", nats.InProcessServer(s))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	return nc
}

// receiver wraps a reader for party "a" so that tests can feed it messages directly.
type receiver struct {
	*reader
	t   *testing.T
	got []string // round numbers of the delivered heads
}

func newReceiver(t *testing.T, nc *nats.Conn) *receiver {
	r := &receiver{t: t}
	r.reader = &reader{log: &Log{nc: nc, cfg: Config{Stream: "RISK", Party: "a"}}, filter: bus.Heads, seen: make(map[string]bool),
		synced: true, verified: true, record: func(record bus.Record) error {
			r.got = append(r.got, strings.Split(record.Subject, ".")[3])
			return nil
		}}
	return r
}

// feed passes the reader one head for each of rounds, with stream sequence numbers starting at seq.
func (r *receiver) feed(seq uint64, rounds ...int) {
	r.t.Helper()
	for i, n := range rounds {
		subject := fmt.Sprintf("risk.s.p.%d.all.a.head", n)
		m := &nats.Msg{Subject: HeadsPrefix + "RISK." + subject, Data: []byte(subject)}
		meta := &nats.MsgMetadata{NumPending: uint64(len(rounds) - i - 1)}
		meta.Sequence.Stream = seq + uint64(i)
		if err := r.handle(m, meta); err != nil {
			r.t.Fatal(err)
		}
	}
}

func (r *receiver) expect(want string, synced bool) {
	r.t.Helper()
	if got := strings.Join(r.got, " "); got != want || r.synced != synced {
		r.t.Errorf("got %q, in sync: %t; want %q, %t", got, r.synced, want, synced)
	}
}

// The reader skips duplicate heads in the common stream.
func TestDuplicateHeadsAreSkipped(t *testing.T) {
	r := newReceiver(t, nil)
	r.feed(1, 1, 2, 3, 2, 3, 4)
	r.expect("1 2 3 4", true)
	if r.last != 6 || r.end != 6 {
		t.Errorf("last %d, end %d", r.last, r.end)
	}
}

// The reader ignores redeliveries, including those for another process of the party. After a gap,
// it rereads from its last handled message, which must be unchanged.
func TestGaps(t *testing.T) {
	r := newReceiver(t, nil)
	r.feed(1, 1, 2)
	r.feed(1, 1, 2)
	r.expect("1 2", true)
	r.feed(4, 4)
	r.expect("1 2", false)
	r.synced, r.verified = true, false // simulate a consumer reset
	r.feed(5, 5)                       // already in flight before the reset
	r.feed(1, 1, 2, 3, 4)
	r.expect("1 2 3 4", true)

	r.verified = false
	changed, meta := &nats.Msg{Data: []byte("other")}, new(nats.MsgMetadata)
	meta.Sequence.Stream = 4
	if err := r.handle(changed, meta); err == nil || !strings.Contains(err.Error(), "record 4 was changed") {
		t.Errorf("%v", err)
	}
}

// The reader uses heartbeats to detect missed messages at the end of the log. It also answers flow
// control requests, including any left unanswered by an exited process.
func TestStatusMessages(t *testing.T) {
	nc := ConnectBare(t)
	answers, err := nc.SubscribeSync("$JS.FC.>")
	if err != nil {
		t.Fatal(err)
	}
	r := newReceiver(t, nc)
	r.feed(1, 1, 2)
	for _, c := range []struct {
		reply  string
		header nats.Header
		synced bool
		answer string
	}{
		{"", nats.Header{lastHeader: {"2"}}, true, ""},
		{"", nats.Header{lastHeader: {"3"}}, false, ""},
		{"$JS.FC.RISK.a.1", nats.Header{}, true, "$JS.FC.RISK.a.1"},
		{"", nats.Header{lastHeader: {"2"}, stalledHeader: {"$JS.FC.RISK.a.2"}}, true, "$JS.FC.RISK.a.2"},
	} {
		r.synced = true
		if err := r.handleStatus(t.Context(), &nats.Msg{Reply: c.reply, Header: c.header}); err != nil {
			t.Error(err)
		}
		r.expect("1 2", c.synced)
		if c.answer == "" {
			continue
		}
		if m, err := answers.NextMsg(tryTimeout); err != nil || m.Subject != c.answer {
			t.Errorf("%v, %v, want %s", m, err, c.answer)
		}
	}
}

// A partitioned server may report a stale last head for the party. After a failover the reader must
// look it up again, or it would call caughtUp before seeing all of its own heads.
func TestOwnHeadIsRefreshedAfterFailover(t *testing.T) {
	nc := ConnectBare(t)
	var asked atomic.Int32
	for subject, answer := range map[string]func(*nats.Msg) error{
		"$JS.API.DIRECT.GET.>": func(m *nats.Msg) error {
			last := fmt.Sprintf("%sRISK.risk.s.p.%d.all.a.head", HeadsPrefix, asked.Add(1))
			return m.RespondMsg(&nats.Msg{Header: nats.Header{
				jetstream.SubjectHeader: {last}, jetstream.SequenceHeader: {fmt.Sprint(asked.Load())},
			}, Data: []byte("x")})
		},
		"$JS.API.CONSUMER.RESET.>": func(m *nats.Msg) error {
			return m.Respond([]byte(`{"stream_name":"RISK","name":"a","num_pending":2}`))
		},
	} {
		if _, err := nc.Subscribe(subject, func(m *nats.Msg) {
			if err := answer(m); err != nil {
				t.Error(err)
			}
		}); err != nil {
			t.Fatal(err)
		}
	}
	log, err := New(t.Context(), nc, Config{Stream: "RISK", Party: "a"})
	if err != nil {
		t.Fatal(err)
	}
	r := newReceiver(t, nc)
	r.log, r.begun = log, time.Now()
	if r.sub, err = r.log.subscribeDeliveries(); err != nil {
		t.Fatal(err)
	}
	for range 2 { // sync twice, as if the first server had delivered nothing
		if err := r.sync(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	r.feed(1, 1)
	if r.own.seen {
		t.Error("the reader takes the first head for the last one")
	}
	r.feed(2, 2)
	if !r.own.seen {
		t.Error("the reader does not know its last head")
	}
}

// A heartbeat that arrives before the expected end of the log does not lower r.end. The reader
// resyncs unless flow control has paused delivery.
func TestHeartbeatBeforeTheEnd(t *testing.T) {
	nc := ConnectBare(t)
	for stalled, synced := range map[string]bool{"$JS.FC.RISK.a.1": true, "": false} {
		r := newReceiver(t, nc)
		r.feed(1, 1, 2)
		r.end = 5
		err := r.handleStatus(t.Context(), &nats.Msg{Header: nats.Header{lastHeader: {"2"}, stalledHeader: {stalled}}})
		if err != nil || r.end != 5 || r.synced != synced {
			t.Errorf("stalled on %q: end %d, synced %t, %v", stalled, r.end, r.synced, err)
		}
	}
}

// A reset is retried if the server calls it invalid, but not forever.
func TestInvalidResetIsRetried(t *testing.T) {
	nc := ConnectBare(t)
	var failures atomic.Int32
	_, err := nc.Subscribe("$JS.API.CONSUMER.RESET.>", func(m *nats.Msg) {
		answer := `{"stream_name":"RISK","name":"a","num_pending":2}`
		if failures.Add(-1) >= 0 {
			answer = `{"error":{"code":400,"err_code":10204,"description":"invalid reset: consumer closed"}}`
		}
		if err := m.Respond([]byte(answer)); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	log, err := New(t.Context(), nc, Config{Stream: "RISK", Party: "a"})
	if err != nil {
		t.Fatal(err)
	}
	failures.Store(2)
	if info, err := log.moveConsumer(t.Context(), 1); err != nil || info.NumPending != 2 {
		t.Errorf("after two failures: %+v, %v", info, err)
	}
	failures.Store(1000)
	if _, err := log.moveConsumer(t.Context(), 1); !errors.Is(err, jetstream.ErrConsumerInvalidReset) {
		t.Errorf("got %v, want an invalid reset", err)
	}
}

// A busy reader does not queue without limit what the party's other processes have the server send.
func TestDeliveriesAreLimitedInBytes(t *testing.T) {
	t.Parallel()
	nc := ConnectBare(t)
	log := &Log{nc: nc, cfg: Config{Stream: "RISK", Party: "a"}}
	d, err := log.subscribeDeliveries()
	if err != nil {
		t.Fatal(err)
	}
	const most = nats.DefaultSubPendingBytesLimit/bus.MaxHead + 1
	head := make([]byte, bus.MaxHead)
	for range 2 * most {
		if err := errors.Join(nc.Publish(Deliveries("RISK", "a"), head), nc.Flush()); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(d.messages); n == 0 || n > most {
		t.Errorf("%d heads are queued, want 1 to %d", n, most)
	}
}

// Get reads a record whose reply never arrives as long as it carries the stored headers.
func TestGetRetriesWithoutHeaders(t *testing.T) {
	t.Parallel()
	nc := ConnectBare(t)
	_, err := nc.Subscribe(DefaultAPIPrefix+".DIRECT.GET.>", func(m *nats.Msg) {
		if len(m.Data) > 0 {
			_ = m.Respond([]byte("x")) // Get fails if this does
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	log, err := New(t.Context(), nc, Config{Stream: "RISK", Party: "a"})
	if err != nil {
		t.Fatal(err)
	}
	if data, err := log.Get(t.Context(), "risk.s.p.0.a.b.0"); err != nil || string(data) != "x" {
		t.Errorf("Get = %q, %v", data, err)
	}
}

package serverconf_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// unreadInbox is a reply subject in bob's inbox that has no subscriber.
const unreadInbox = "_INBOX_bob.nobody"

// floods maps each kind of flood to a function that sends one of its messages. n is unique to each
// call.
var floods = map[string]func(bob *nats.Conn, n int) error{
	"heads": func(bob *nats.Conn, n int) error { return bob.Publish(natsSubject(head("bob", n)), []byte("x")) },
	"parts": func(bob *nats.Conn, n int) error {
		return bob.Publish(natsSubject(part("bob", "all", n)), make([]byte, 1<<20))
	},
	"resets": func(bob *nats.Conn, _ int) error {
		return bob.PublishRequest(api+"CONSUMER.RESET.RISK.bob", unreadInbox, []byte(`{"seq":1}`))
	},
	"gets": func(bob *nats.Conn, _ int) error {
		return bob.PublishRequest(api+"DIRECT.GET.RISK-PARTS-bob."+natsSubject(part("bob", "bob", 0)), unreadInbox, nil)
	},
}

// floodQuota is each member's storage quota for parts in TestFloods, in bytes.
const floodQuota = 100 << 20

// flood has bob send the given kinds of flood at full speed until stop is called. Each flood uses
// its own connection, which also subscribes to all members' heads.
func flood(t testing.TB, s *servertest.Site, kinds ...string) (stop func()) {
	t.Helper()
	largest := &nats.Msg{Subject: natsSubject(part("bob", "bob", 0)), Data: make([]byte, bus.MaxRecord)}
	if _, err := dialBob(t, s).RequestMsg(largest, waitTimeout); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var senders sync.WaitGroup
	var sent atomic.Int64
	for _, kind := range kinds {
		bob := dialBob(t, s, nats.FlusherTimeout(time.Second)) // time out writes that block
		if _, err := bob.Subscribe("READ.RISK.bob", func(*nats.Msg) {}); err != nil {
			t.Fatal(err)
		}
		senders.Go(func() {
			for ctx.Err() == nil {
				if floods[kind](bob, int(sent.Add(1))) != nil {
					_ = bob.FlushWithContext(ctx) // wait until the server responds again
				}
			}
			bob.Close()
		})
	}
	return func() { cancel(); senders.Wait() }
}

// exchangeHeads has alice write the given number of heads, each preceded by a part, and checks that
// charlie receives them in order. It returns the write latency and the delivery latency of each
// head.
func exchangeHeads(t testing.TB, s *servertest.Site, heads int) (written, heard []time.Duration) {
	t.Helper()
	alice, charlie := s.Open(t, "alice"), s.Open(t, "charlie")
	begun, first := make(chan time.Time, heads), make(chan struct{})
	errAll := errors.New("all heads")
	done := make(chan error, 1)
	go func() {
		done <- charlie.Tail(t.Context(), 0, "risk.s.keygen.*.all.alice.head", func(r bus.Record) error {
			i := len(heard)
			heard = append(heard, time.Since(<-begun))
			if r.Subject != head("alice", i) || string(r.Data) != r.Subject {
				return fmt.Errorf("charlie got %s %q, want %s", r.Subject, r.Data, head("alice", i))
			}
			if err := awaitPart(t, charlie, part("alice", "all", i)); err != nil {
				return err
			}
			if i == 0 {
				close(first)
			}
			if len(heard) == heads {
				return errAll
			}
			return nil
		}, func() error { return nil })
	}()
	for i := range heads {
		mustAppend(t, alice, part("alice", "all", i))
		now := time.Now()
		begun <- now
		mustAppend(t, alice, head("alice", i))
		written = append(written, time.Since(now))
		if i == 0 { // the common stream may still be starting
			select {
			case <-first:
			case err := <-done:
				t.Fatal(err)
			}
		}
	}
	if err := <-done; err != errAll {
		t.Fatal(err)
	}
	return written, heard
}

// awaitPart fetches part and checks that its data equals its subject. It retries while the part is
// missing, because a cluster replica may lag.
func awaitPart(t testing.TB, log bus.Log, part string) error {
	for begin := time.Now(); ; {
		data, err := log.Get(t.Context(), part)
		if errors.Is(err, bus.ErrNone) && time.Since(begin) < waitTimeout {
			continue
		}
		if err == nil && string(data) != part {
			return fmt.Errorf("the part %s is %q", part, data)
		}
		return err
	}
}

// startSite starts a test site with the given per-member quota, and returns it with an operator
// connection.
func startSite(t testing.TB, servers int, quota int64) (*servertest.Site, *nats.Conn) {
	t.Helper()
	s := servertest.New(t, servers, false, "alice", "bob", "charlie")
	s.StartAll(t)
	operator, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(servertest.Operator))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(operator.Close)
	log := s.Log()
	log.Quota = quota
	if err := jet.Prepare(t.Context(), operator, log); err != nil {
		t.Fatal(err)
	}
	return s, operator
}

// Charlie must receive all of alice's records while bob floods the servers.
func TestFloods(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, c := range map[string]struct {
		servers, heads int
		kinds          []string
	}{
		"all kinds":                 {1, 10, []string{"heads", "parts", "resets", "gets"}},
		"heads, with three servers": {3, 5, []string{"heads", "heads"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, _ := startSite(t, c.servers, floodQuota)
			stop := flood(t, s, c.kinds...)
			defer stop()
			exchangeHeads(t, s, c.heads)
		})
	}
}

// BenchmarkFloods logs write and delivery latencies with and without a flood from four connections.
func BenchmarkFloods(b *testing.B) {
	for _, servers := range []int{1, 3} {
		for kind := range floods {
			b.Run(fmt.Sprintf("%s/servers=%d", kind, servers), func(b *testing.B) {
				heads := 100 / servers
				calm, _ := startSite(b, servers, 1<<30)
				written, heard := exchangeHeads(b, calm, heads)
				flooded, _ := startSite(b, servers, 1<<30)
				stop := flood(b, flooded, kind, kind, kind, kind)
				slowlyWritten, slowlyHeard := exchangeHeads(b, flooded, heads)
				stop()
				compare(b, "alice writes", written, slowlyWritten)
				compare(b, "charlie hears", heard, slowlyHeard)
			})
		}
	}
}

// compare logs the medians and the maxima of two series, and their ratios.
func compare(b *testing.B, what string, calm, flooded []time.Duration) {
	b.Helper()
	slices.Sort(calm)
	slices.Sort(flooded)
	for name, i := range map[string]int{"median": len(calm) / 2, "longest": len(calm) - 1} {
		b.Logf("%s, %s: %v, with the flood %v, %.1f times as long", what, name,
			calm[i].Round(10*time.Microsecond), flooded[i].Round(10*time.Microsecond), float64(flooded[i])/float64(calm[i]))
	}
}

// When bob has filled both of his streams, his writes fail with ErrFull, but alice can still write.
func TestQuotaIsPerMember(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s, _ := startSite(t, 1, 1<<20)
	bob := dialBob(t, s)
	for i := range 1300 { // write more than 64 MiB in total
		if err := bob.Publish(natsSubject(head("bob", i)), make([]byte, bus.MaxHead)); err != nil {
			t.Fatal(err)
		}
	}
	for _, record := range []string{part("bob", "alice", 0), head("bob", 1300)} {
		if _, err := bob.Request(natsSubject(record), make([]byte, 1000<<10), waitTimeout); err != nil {
			t.Fatal(err)
		}
	}
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials("bob"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	log, err := jet.New(t.Context(), nc, jet.Config{Stream: servertest.Stream, Party: "bob",
		APIPrefix: jet.MemberAPIPrefix, RetryFor: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	for _, record := range []string{head("bob", 2000), part("bob", "alice", 1)} {
		if err := log.Append(t.Context(), record, make([]byte, bus.MaxHead)); !errors.Is(err, jet.ErrFull) {
			t.Errorf("Append(%s) = %v, want ErrFull", record, err)
		}
	}
	exchangeHeads(t, s, 10)
}

// stallingConn is a connection that can be made to stop reading permanently.
type stallingConn struct {
	net.Conn
	stopped chan struct{} // once closed, Read blocks until end is closed
	end     <-chan struct{}
}

// Read implements net.Conn.
func (d *stallingConn) Read(b []byte) (int, error) {
	select {
	case <-d.stopped:
		<-d.end
		return 0, net.ErrClosed
	default:
		return d.Conn.Read(b)
	}
}

// Dial implements nats.CustomDialer.
func (d *stallingConn) Dial(network, address string) (_ net.Conn, err error) {
	d.Conn, err = net.Dial(network, address)
	return d, err
}

// If one of bob's clients stalls without answering flow control requests, his other client must
// still receive every head.
func TestStalledClientDoesNotBlockOthers(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s, _ := startSite(t, 1, 0)
	first := &stallingConn{stopped: make(chan struct{}), end: t.Context().Done()}
	var once sync.Once
	if _, err := dialBob(t, s, nats.SetCustomDialer(first)).Subscribe("READ.RISK.bob", func(*nats.Msg) {
		once.Do(func() { close(first.stopped) })
	}); err != nil {
		t.Fatal(err)
	}
	const heads = 400 // 22 MB, far more than the server's flow control window
	errAll := errors.New("all heads")
	done := make(chan error, 1)
	second := s.Open(t, "bob")
	go func() {
		next := 0
		done <- second.Tail(t.Context(), 0, bus.Heads, func(r bus.Record) error {
			if r.Subject != head("alice", next) {
				return fmt.Errorf("got %s, want %s", r.Subject, head("alice", next))
			}
			if next++; next == heads {
				return errAll
			}
			return nil
		}, func() error { return nil })
	}()
	alice := s.Open(t, "alice")
	for i := range heads {
		if err := alice.Append(t.Context(), head("alice", i), make([]byte, bus.MaxHead)); err != nil {
			t.Fatal(err)
		}
	}
	<-first.stopped
	select {
	case err := <-done:
		if err != errAll {
			t.Error(err)
		}
	case <-time.After(waitTimeout):
		t.Error("the other process does not get all heads")
	}
}

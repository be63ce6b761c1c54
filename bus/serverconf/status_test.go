package serverconf_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"

	"riskprop/bus"
	"riskprop/bus/serverconf/servertest"
)

// An empty message whose headers imitate a reply of the server counts as no record, and holds up no
// reader.
func TestStoredStatusIsNotTheServers(t *testing.T) {
	t.Parallel()
	for name, headers := range map[string]string{
		"no responders":              "NATS/1.0\r\nStatus: 503\r\n\r\n",
		"bad request":                "NATS/1.0\r\nStatus: 408\r\n\r\n",
		"not found":                  "NATS/1.0\r\nStatus: 404\r\n\r\n",
		"heartbeat":                  "NATS/1.0\r\nStatus: 100\r\nNats-Last-Stream: 99\r\n\r\n",
		"hides the server's headers": "NATS/1.0\r\nStatus: 503\r\n\r\n\r\n",
		"inline":                     "NATS/1.0 503\r\n\r\n",
		"malformed":                  "NATS/1.0\r\nStatus 503\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := servertest.New(t, 1, false, "alice", "bob", "charlie")
			s.StartAll(t)
			bob := newRawConn(t, s)
			records := []string{part("bob", "all", 0), head("bob", 0)}
			for _, record := range records {
				bob.store(t, record, headers, "")
			}
			s.Settle(t)
			alice := s.Open(t, "alice")
			mustAppend(t, alice, head("alice", 0))
			limited := func() context.Context {
				ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
				t.Cleanup(cancel)
				return ctx
			}
			for _, record := range records {
				if _, err := alice.Get(limited(), record); !errors.Is(err, bus.ErrNone) {
					t.Errorf("Get(%s): %v, want ErrNone", record, err)
				}
			}
			if _, _, err := alice.LastHead(limited(), "bob", "*"); !errors.Is(err, bus.ErrNone) {
				t.Errorf("LastHead: %v, want ErrNone", err)
			}
			heads := 0
			err := bus.ReadAll(limited(), alice, 0, bus.Heads, func(bus.Record) error { heads++; return nil })
			if err != nil || heads != 1 {
				t.Errorf("read %d heads, %v, want alice's", heads, err)
			}
		})
	}
}

// A party reads to the end of the log although the headers of its own last head name another
// subject.
func TestForgedSubjectOfOwnHead(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice", "bob")
	s.StartAll(t)
	bob := newRawConn(t, s)
	for i, forged := range []string{natsSubject(head("bob", 99)), natsSubject(part("alice", "alice", 0)), "\xff"} {
		bob.store(t, head("bob", i), "NATS/1.0\r\nNats-Subject: "+forged+"\r\n\r\n", "x")
		s.Settle(t)
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		heads := 0
		err := bus.ReadAll(ctx, s.Open(t, "bob"), 0, bus.Heads, func(bus.Record) error { heads++; return nil })
		cancel()
		if err != nil || heads != i+1 {
			t.Fatalf("with the subject %q: read %d heads, %v", forged, heads, err)
		}
	}
}

// store stores a message under record's subject, writing headers to the socket verbatim.
func (w *rawConn) store(t *testing.T, record, headers, data string) {
	t.Helper()
	acks, err := w.nc.SubscribeSync(w.nc.NewInbox())
	if err = errors.Join(err, w.nc.FlushTimeout(waitTimeout)); err != nil {
		t.Fatal(err)
	}
	defer acks.Unsubscribe()
	fmt.Fprintf(w.conn, "HPUB %s %s %d %d\r\n%s%s\r\n",
		natsSubject(record), acks.Subject, len(headers), len(headers)+len(data), headers, data)
	if ack, err := acks.NextMsg(waitTimeout); err != nil || bytes.Contains(ack.Data, []byte("error")) {
		t.Fatalf("the server has not stored %s: %v, %v", record, ack, err)
	}
}

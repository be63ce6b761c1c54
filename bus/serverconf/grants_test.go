package serverconf_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
)

// checkAnsweredOnce verifies that alice can read only broadcast parts and parts sent to or by her,
// and that each read gets exactly one reply. The recipient "gone" is not a configured member.
func checkAnsweredOnce(t *testing.T, s *servertest.Site) {
	t.Helper()
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials("alice"))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	alice, err := jet.New(t.Context(), nc, jet.Config{Stream: servertest.Stream, Party: "alice", APIPrefix: jet.MemberAPIPrefix})
	if err != nil {
		t.Fatal(err)
	}
	record := bytes.Repeat([]byte("x"), 100_000)
	for _, from := range []string{"alice", "bob"} {
		writer := s.Open(t, from)
		for _, to := range []string{"all", "alice", "bob", "gone"} {
			if err := writer.Append(t.Context(), part(from, to, 7), record); err != nil {
				t.Fatal(err)
			}
			before := nc.Stats().InBytes
			data, err := alice.Get(t.Context(), part(from, to, 7))
			if from != "alice" && to != "alice" && to != "all" {
				if !errors.Is(err, nats.ErrPermissionViolation) {
					t.Errorf("from %s to %s: %v, want a permission violation", from, to, err)
				}
				continue
			}
			// A stream replies in order, so any duplicate of the previous reply arrives before this
			// Get returns.
			if _, err := alice.Get(t.Context(), part(from, to, 8)); !errors.Is(err, bus.ErrNone) {
				t.Errorf("from %s to %s, missing: %v", from, to, err)
			}
			if copies := int(nc.Stats().InBytes-before) / len(record); err != nil || copies != 1 || !bytes.Equal(data, record) {
				t.Errorf("from %s to %s: %d copies, %v", from, to, copies, err)
			}
		}
	}
}

func TestEveryGetIsAnsweredOnce(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice", "bob")
	s.StartAll(t)
	checkAnsweredOnce(t, s)
	s.Join(t, "charlie")
	if err := s.Servers[0].Reload(s.Write(t, 0)); err != nil {
		t.Fatal(err)
	}
	checkAnsweredOnce(t, s)
}

// The permissions must cover the v2 format of flow control subjects. The test reads enough data to
// trigger flow control, which starts after about 2 MB.
func TestFlowControlV2(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice")
	s.Edit = func(text string) string { return text + "feature_flags: {js_ack_fc_v2: true}\n" }
	s.StartAll(t)
	alice := s.Open(t, "alice")
	const heads = 80
	for i := range heads {
		if err := alice.Append(t.Context(), head("alice", i), []byte(strings.Repeat("x", bus.MaxHead))); err != nil {
			t.Fatal(err)
		}
	}
	s.Settle(t)
	auditor, read, caughtUp := s.Open(t, servertest.Auditor), 0, errors.New("caught up")
	err := auditor.Tail(t.Context(), 0, bus.Heads, func(bus.Record) error { read++; return nil }, func() error { return caughtUp })
	if err != caughtUp || read != heads {
		t.Errorf("read %d heads: %v", read, err)
	}
}

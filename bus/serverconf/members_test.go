package serverconf_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
)

// head returns the subject of from's head in round i.
func head(from string, i int) string { return fmt.Sprintf("risk.s.keygen.%d.all.%s.head", i, from) }

// part returns the subject of part i of a round 1 message with the given sender and recipient.
func part(from, to string, i int) string {
	return fmt.Sprintf("risk.s.keygen.1.%s.%s.%d", to, from, i)
}

// readAll returns the subjects of all heads. It fails unless each head's data is its subject.
func readAll(t *testing.T, s *servertest.Site, log bus.Log) (subjects []string) {
	t.Helper()
	s.Settle(t)
	caughtUp := errors.New("caught up")
	err := log.Tail(t.Context(), 0, bus.Heads, func(r bus.Record) error {
		if string(r.Data) != r.Subject {
			return fmt.Errorf("record %s holds %q", r.Subject, r.Data)
		}
		subjects = append(subjects, r.Subject)
		return nil
	}, func() error { return caughtUp })
	if err != caughtUp {
		t.Fatalf("Tail = %v", err)
	}
	return subjects
}

func mustAppend(t testing.TB, log bus.Log, subject string) {
	t.Helper()
	if err := log.Append(t.Context(), subject, []byte(subject)); err != nil {
		t.Fatal(err)
	}
}

// Members and the auditor have all the permissions that they need for normal operation. The test
// uses TLS and the maximum number of members.
func TestPermissionsSuffice(t *testing.T) {
	t.Parallel()
	names := []string{"alice", "bob"}
	for i := len(names); i < 31; i++ {
		names = append(names, fmt.Sprint("member-", i))
	}
	s := servertest.New(t, 1, true, names...)
	s.StartAll(t)
	alice, bob, auditor := s.Open(t, "alice"), s.Open(t, "bob"), s.Open(t, servertest.Auditor)
	for _, log := range []*jet.Log{alice, auditor} {
		if now, err := log.Now(t.Context()); err != nil || now.IsZero() {
			t.Errorf("the server's time: %v, %v", now, err)
		}
	}
	const records = 300
	for i := range records {
		mustAppend(t, alice, head("alice", i))
	}
	for _, to := range []string{"all", "bob", "alice"} {
		mustAppend(t, alice, part("alice", to, 0))
		mustAppend(t, alice, part("alice", to, 0))
		if err := alice.Append(t.Context(), part("alice", to, 0), []byte("other")); !errors.Is(err, bus.ErrTaken) {
			t.Errorf("Append of other data = %v, want ErrTaken", err)
		}
		if _, err := alice.Get(t.Context(), part("alice", to, 0)); err != nil {
			t.Errorf("alice's Get of her own record for %s = %v", to, err)
		}
	}
	if data, err := auditor.Get(t.Context(), part("alice", "all", 0)); err != nil || string(data) != part("alice", "all", 0) {
		t.Errorf("the auditor's Get of a part = %q, %v", data, err)
	}
	for _, subject := range []string{part("alice", "all", 0), part("alice", "bob", 0), head("alice", 7)} {
		if data, err := bob.Get(t.Context(), subject); err != nil || string(data) != subject {
			t.Errorf("bob's Get of %s = %q, %v", subject, data, err)
		}
	}
	if _, err := bob.Get(t.Context(), head("bob", 1)); !errors.Is(err, bus.ErrNone) {
		t.Errorf("Get of nothing = %v, want ErrNone", err)
	}
	if data, err := auditor.Get(t.Context(), head("alice", 7)); err != nil || string(data) != head("alice", 7) {
		t.Errorf("the auditor's Get = %q, %v", data, err)
	}
	logs := map[string]*jet.Log{"bob": bob, "auditor": auditor, "alice": alice, names[30]: s.Open(t, names[30])}
	for name, log := range logs {
		got := readAll(t, s, log)
		if len(got) != records || got[records-1] != head("alice", records-1) {
			t.Errorf("%s read %d records", name, len(got))
		}
		if stats := log.Stats(); stats != (jet.Stats{}) {
			t.Errorf("stats of %s are %+v, want zeros", name, stats)
		}
	}
}

// A forbidden operation must fail immediately instead of timing out.
func TestPermissionViolations(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice", "bob")
	s.StartAll(t)
	open := func(key, name string) (*nats.Conn, *jet.Log) {
		c := s.Credentials(key)
		c.Name = name
		nc, err := jet.Dial(t.Context(), s.URLs(), c)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(nc.Close)
		cfg := jet.Config{Stream: servertest.Stream, Party: name, APIPrefix: jet.MemberAPIPrefix}
		log, err := jet.New(t.Context(), nc, cfg)
		if err != nil {
			t.Fatal(err)
		}
		return nc, log
	}
	nc, alice := open("alice", "alice")
	_, stranger := open("alice", "bob") // alice's key, but bob's inbox, to which she may not subscribe
	_, auditor := open(servertest.Auditor, servertest.Auditor)
	_, get := alice.Get(t.Context(), part("bob", "bob", 0))
	_, inbox := stranger.Get(t.Context(), head("alice", 1))
	_, private := auditor.Get(t.Context(), part("alice", "bob", 0))
	for call, err := range map[string]error{
		"Append under another name":   alice.Append(t.Context(), head("bob", 1), []byte("x")),
		"Append under another name 2": alice.Append(t.Context(), part("bob", "alice", 1), []byte("x")),
		"Get of what is another's":    get,
		"Get to another's inbox":      inbox,
		"Append to another's inbox":   stranger.Append(t.Context(), head("alice", 1), []byte("x")),
		"Tail as another":             stranger.Tail(t.Context(), 0, bus.Heads, nil, nil),
		"Prepare by a member":         jet.Prepare(t.Context(), nc, s.Log()),
		"Append by the auditor":       auditor.Append(t.Context(), head(servertest.Auditor, 1), []byte("x")),
		"Get by the auditor":          private,
	} {
		if !errors.Is(err, nats.ErrPermissionViolation) {
			t.Errorf("%s = %v, want a permission violation", call, err)
		}
	}
}

// Each member has its own limit of 8 connections.
func TestConnectionLimit(t *testing.T) {
	site := servertest.New(t, 1, false, "alice", "bob", "charlie")
	site.StartAll(t)
	for range 8 {
		site.Open(t, "bob")
	}
	if _, err := jet.Dial(t.Context(), site.URLs(), site.Credentials("bob")); !errors.Is(err, jet.ErrCrowded) {
		t.Errorf("the ninth connection: %v, want ErrCrowded", err)
	}
	mustAppend(t, site.Open(t, "alice"), head("alice", 0))
}

package serverconf_test

import (
	"bytes"
	"crypto/rand"
	"testing"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// The operator can back up a log that is large enough to need flow control, and restore it to an
// empty cluster with three replicas per stream.
func TestBackup(t *testing.T) {
	long.Gate(t)
	s := servertest.New(t, 3, false, "alice", "bob")
	s.StartAll(t)
	alice := s.Open(t, "alice")
	data := make([]byte, 2<<20)
	rand.Read(data) // crypto/rand.Read never returns an error
	const parts = 4
	for i := range parts {
		if err := alice.Append(t.Context(), part("alice", "bob", i), data); err != nil {
			t.Fatal(err)
		}
	}
	if err := alice.Append(t.Context(), head("alice", 1), []byte("x")); err != nil {
		t.Fatal(err)
	}
	restoreEdited(t, s, nil)
	states, err := jet.Check(t.Context(), dialOperator(t, s), s.Log())
	if err != nil || len(states) != 5 {
		t.Fatalf("%+v, %v", states, err)
	}
	for _, state := range states {
		if state.Replicas != 3 {
			t.Errorf("%+v", state)
		}
	}
	bob := s.Open(t, "bob")
	for i := range parts {
		if got, err := bob.Get(t.Context(), part("alice", "bob", i)); err != nil || !bytes.Equal(got, data) {
			t.Errorf("part %d: %d bytes, %v", i, len(got), err)
		}
	}
}

func dialOperator(t *testing.T, s *servertest.Site) *jet.Conn {
	t.Helper()
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(servertest.Operator))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	return nc
}

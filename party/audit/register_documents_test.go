package audit

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/bus/archive"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withDocuments copies an export, replacing the first occurrence of old with new in each document's
// name and content. It returns the copy's path.
func withDocuments(t *testing.T, from, old, new string) string {
	t.Helper()
	f, err := evidence.Open(from, nil)
	noError(t, err)
	defer f.Log.Close()
	var documents []archive.Document
	for _, name := range []string{"consortium.yaml", "evidence.json"} {
		documents = append(documents, archive.Document{Name: strings.Replace(name, old, new, 1),
			Data: []byte(strings.Replace(string(f.Log.Document(name)), old, new, 1))})
	}
	path := filepath.Join(t.TempDir(), "changed.rplog")
	w, err := archive.Create(path, documents)
	noError(t, err)
	for _, r := range records(t, from) {
		noError(t, w.Add(r))
	}
	noError(t, w.Finish())
	return path
}

// enlarged returns the fixture's consortium with two more members.
func (s *fixture) enlarged(t *testing.T) *config.Consortium {
	publics := append([]config.Public{s.Consortium.Operator}, s.Consortium.Members...)
	for _, name := range []string{"dave", "erin"} {
		id, err := config.NewIdentity(name, config.Member, rand.Reader)
		noError(t, err)
		publics = append(publics, id.Public())
	}
	c, err := config.NewConsortium(publics, 0)
	noError(t, err)
	return c
}

// writeInvitation writes an invitation with an edition for each consortium.
func (s *fixture) writeInvitation(t *testing.T, editions ...*config.Consortium) string {
	s.write("template.yaml", "version: 4\nkind: propagate\nsession: run-MONTH\nkey_bits: 256\n"+
		"periods: 1\niterations: 1\ndelta: 0.8\ncovers: MONTH\n")
	v := new(config.Invitation)
	for _, c := range editions {
		var err error
		v, err = v.Amend(config.Amendment{Consortium: c, Session: "template.yaml",
			Servers: []string{"nats://127.0.0.1:1"}})
		noError(t, err)
	}
	s.write("invitation.txt", string(v.Marshal()))
	return "invitation.txt"
}

func TestChangedDocuments(t *testing.T) {
	s := finishedFixture(t)
	file, later := s.export("x.rplog", "audrey"), s.enlarged(t)
	for _, trusted := range []string{"", s.writeInvitation(t, s.Consortium, later)} {
		_, err := run(t, request{File: []string{withDocuments(t, file, "bob", "bob")}, Consortium: trusted})
		noError(t, err)
		for _, change := range [][2]string{
			{"bob", "bod"},
			{"threshold: 1", "threshold: 2"},
			{"members:", "members"},
			{string(s.Consortium.Marshal()), string(later.Marshal())},
			{"consortium.yaml", "other.yaml"},
			{"evidence.json", "other.json"},
			{"{", "["},
			{`"version": 1,`, ""},
			{`"software"`, `"program"`},
			{`"reader": "audrey"`, `"reader": ""`},
			{`"reader": "audrey"`, `"reader": "alice"`},
			{"run-2026", "run-2027"},
			{"propagate", "other"},
		} {
			changed := withDocuments(t, file, change[0], change[1])
			if _, err := run(t, request{File: []string{changed}, Consortium: trusted}); !errors.Is(err, ErrRefuted) {
				t.Errorf("%.30q, compared with %q: %v", change, trusted, err)
			}
		}
	}
}

// With five or more members, several thresholds are valid, so an altered threshold must be detected
// by comparing it with the signed one.
func TestChangedThreshold(t *testing.T) {
	s := newFixture(t)
	five := s.enlarged(t)
	known, err := config.Load(s.writeInvitation(t, five), config.ParseConsortium)
	noError(t, err)
	for _, c := range []struct {
		stated, signed int
		want           error
	}{{2, 2, nil}, {2, 1, nil}, {1, 1, nil}, {1, 2, ErrRefuted}} {
		stated := *five
		stated.Threshold = c.stated
		var described session.Description
		described.Roster = five.Roster()
		described.Propagate.Roster = five.Roster().Digest()
		described.Propagate.Threshold = uint32(c.signed)
		a, file := newAudit(Options{}), &source{consortium: &stated, stated: &stated}
		noError(t, file.trust(known, ""))
		if err := a.sources.checkRoster(file, &described); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// A bank's former identity recovers its key share for an old session. Supplying the wrong identity
// is an ordinary error, not a finding against the bank.
func TestFormerIdentity(t *testing.T) {
	s := finishedFixture(t)
	file := s.export("alice.rplog", "alice")
	ids, _ := testbed.KnownIdentities(t)
	renewed, err := config.NewIdentity("alice", config.Member, rand.Reader)
	noError(t, err)
	later, err := config.NewConsortium(
		[]config.Public{renewed.Public(), ids[1].Public(), ids[2].Public(), ids[3].Public()}, 0)
	noError(t, err)
	noError(t, os.Rename("identity.yaml", "old.yaml"))
	noError(t, testbed.WriteIdentity("identity.yaml", renewed, nil))
	noError(t, testbed.WriteIdentity("bob.yaml", ids[1], nil))
	o := Options{Files: []string{file}, Config: "alice.yaml", As: "alice", Session: "run-2026",
		Consortium: s.writeInvitation(t, s.Consortium, later)}
	for _, o.Identity = range []string{"", "bob.yaml", "missing.yaml", "old.yaml"} {
		_, verified := Verify(t.Context(), o)
		_, granted := Grant(t.Context(), o)
		for _, err := range []error{verified, granted} {
			if errors.Is(err, ErrRefuted) || (err == nil) != (o.Identity == "old.yaml") {
				t.Errorf("%q: %v", o.Identity, err)
			}
		}
	}
}

package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/partytest"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// fixture is a test consortium whose sessions run in lockstep. Alice's files are in a temporary
// directory, which becomes the working directory.
type fixture struct{ *testbed.Sessions }

func newFixture(t *testing.T) *fixture {
	t.Helper()
	t.Chdir(t.TempDir())
	s := &fixture{testbed.NewSessions(t)}
	ids, consortium := testbed.KnownIdentities(t)
	if err := testbed.WriteIdentity("identity.yaml", ids[0], nil); err != nil {
		t.Fatal(err)
	}
	s.write("consortium.yaml", string(consortium.Marshal()))
	s.write("alice.yaml", "version: 1\nname: alice\nidentity: identity.yaml\nconsortium: consortium.yaml\nservers: [nats://127.0.0.1:1]\ndata: data\n")
	s.write("data/accounts.csv", "id,risk_score\nx,0.5\n")
	s.write("data/transactions.csv", "id_source,bank_source,id_destination,bank_destination,amount\nx,alice,x,bob,10\n")
	return s
}

// finishedLog caches the log for finishedFixture. It needs no lock, because tests that use a
// fixture never run in parallel.
var finishedLog *partytest.Log

// finishedFixture returns a fixture whose log contains a successful key generation and propagation.
// It has no readers, so its members cannot be stepped.
func finishedFixture(t *testing.T) *fixture {
	t.Helper()
	if finishedLog == nil {
		played := testbed.NewSessions(t)
		played.BeginKeys()
		played.Play(nil)
		played.BeginRun()
		played.Play(nil)
		finishedLog = played.Log
	}
	s := newFixture(t)
	for _, subject := range finishedLog.Order {
		s.put(subject, string(finishedLog.Records[subject]))
	}
	return s
}

func (s *fixture) write(path, text string) {
	s.T.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		s.T.Fatal(err)
	}
}

// sessions returns the key generation and, if it has begun, the propagation.
func (s *fixture) sessions() []party.Session {
	roster := s.Consortium.Roster()
	found := []party.Session{{Proto: schema.Keygen, ID: "keys-2026", Roster: roster}}
	if last := s.Log.Order[len(s.Log.Order)-1]; inSession(last, party.Session{Proto: schema.Propagate, ID: "run-2026"}) {
		found = append(found, party.Session{Proto: schema.Propagate, ID: "run-2026", Roster: roster})
	}
	return found
}

// export writes all session records that reader may read to a new file at path, and returns path.
func (s *fixture) export(path, reader string) string {
	s.T.Helper()
	return s.exportOnly(path, reader, s.sessions()...)
}

func (s *fixture) exportOnly(path, reader string, sessions ...party.Session) string {
	s.T.Helper()
	log := testbed.Timed(s.Store().Open(nil))
	if err := evidence.Write(s.T.Context(), path, s.Consortium, evidence.Reader{Log: log, Name: reader}, sessions, func(int64) {}); err != nil {
		s.T.Fatal(err)
	}
	return path
}

// request holds the equivalents of the audit command's flags.
type request struct {
	File                                        []string
	Config, Consortium, As, Grant, Data, Scores string
	Session, PassphraseFile, Compare, HTML      string
	JSON, All                                   bool
}

// run performs the audit and returns the report as text or JSON.
func (o request) run(ctx context.Context) (string, error) {
	if o.Compare != "" {
		c, err := Compare(ctx, o.File[0], o.Compare, client.Hooks{})
		if c == nil {
			return "", err
		}
		return c.Text, err
	}
	hooks := client.Hooks{Passphrase: func(ctx context.Context, _ string) ([]byte, error) {
		return config.Passphrase{File: o.PassphraseFile}.Read(ctx)
	}}
	r, err := Verify(ctx, Options{Files: o.File, Config: o.Config, Session: o.Session, Consortium: o.Consortium,
		As: o.As, Grant: o.Grant, Data: o.Data, Scores: o.Scores, Digests: o.JSON || o.HTML != "", Hooks: hooks})
	switch {
	case r == nil:
		return "", err
	case o.HTML != "":
		err = cmp.Or(os.WriteFile(o.HTML, r.HTML(), 0o600), err)
	case o.JSON:
		text, bad := json.Marshal(r)
		return string(text), cmp.Or(bad, err)
	}
	return r.Text(o.All), err
}

func run(t *testing.T, o request) (string, error) { return o.run(t.Context()) }

// records returns the records of the export at path, in file order.
func records(t *testing.T, path string) []bus.Record {
	t.Helper()
	var list []bus.Record
	f, err := evidence.Open(path, func(r bus.Record) error {
		r.Data = append([]byte{}, r.Data...)
		list = append(list, r)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Log.Close(); err != nil {
		t.Fatal(err)
	}
	return list
}

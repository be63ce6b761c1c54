package blackbox_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// keygenSession returns a three-party key generation that needs two attempts, because the first
// finds no modulus. It also returns a function that creates a member's machine, optionally with
// altered messages.
func keygenSession(t *testing.T) (partytest.Session, func(member int, alter alteration) *party.Machine) {
	t.Helper()
	w := newWorld(t)
	manifest := schema.KeygenManifest{Version: schema.ManifestVersion1, Session: "s36", Roster: w.roster.Digest(),
		KeyBits: 256, Threshold: 1, Kappa: 80, Batch: 4, TrialTo: 4096}
	first, err := keygen.Start(manifest, w.roster)
	if err != nil {
		t.Fatal(err)
	}
	start := func(member int, alter alteration) *party.Machine {
		frame := party.Session{Proto: schema.Keygen, ID: manifest.Session, Roster: w.roster}
		return w.begin(t, frame, member, schema.Digest("test", schema.Encode(manifest)), cheating(first, alter))
	}
	session := partytest.Session{
		Watch:  replaytest.Watch(t),
		Roster: w.roster,
		Start:  func(member int) (*party.Machine, error) { return start(member, nil), nil },
		Result: func(r party.Round) string { return fmt.Sprintf("%x %+v", r.(*keygen.Done).ID, r.(*keygen.Done).Stats) },
	}
	ref, err := session.Run()
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(ref.Results[0], "{Attempts:2 ") {
		t.Fatalf("session %s ends with %s: it does not need two attempts, choose another name", manifest.Session,
			ref.Results[0])
	}
	return session, start
}

// alteration modifies the chunks that a malicious party sends. It is nil for an honest party.
type alteration func(round string, chunk party.Chunk) party.Chunk

// cheating wraps first so that alter is applied to the party's outgoing messages. If alter is nil,
// it returns first unchanged.
func cheating(first party.Round, alter alteration) party.Round {
	if alter == nil {
		return first
	}
	return partytest.Cheat(first, alter)
}

// begin returns a new machine for member, or for an auditor if member is -1.
func (w *world) begin(t *testing.T, session party.Session, member int, input [32]byte,
	first party.Round) *party.Machine {
	t.Helper()
	var id *party.Identity
	if member >= 0 {
		id = w.identities[member]
	}
	m, err := party.NewMachine(session, id, input, first)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// propagateSession returns a propagation between three banks, with a small key and two iterations.
func propagateSession(t *testing.T) (partytest.Session, func(member int, alter alteration) *party.Machine) {
	return propagateVersion(t, schema.ManifestVersion1)
}

// propagateSession5 is like propagateSession but uses protocol 5.
func propagateSession5(t *testing.T) (partytest.Session, func(member int, alter alteration) *party.Machine) {
	return propagateVersion(t, schema.ManifestVersion2)
}

func propagateVersion(t *testing.T, version uint8) (partytest.Session, func(member int, alter alteration) *party.Machine) {
	t.Helper()
	w := newWorld(t)
	keys := w.smallKeys(t)
	manifest := schema.PropagateManifest{Version: version, Session: "run", KeySession: "key",
		Roster: w.roster.Digest(), Key: keys[0].ID,
		Periods: 1, Delta: []uint64{fixed.Delta(0.5, 40), fixed.Delta(0.25, 40)}, ScoreBits: 32, WeightBits: 40,
		MaxAccounts: 100, MaxEdges: 100}
	ab, bc := "a,alice,x,bob,5,0\nx,bob,a,alice,2,0\n", "x,bob,p,charlie,3,0\np,charlie,x,bob,4,0\n"
	files := []ledger.File{{Name: "alice", Data: []byte(ab)}, {Name: "bob", Data: []byte(ab + bc)},
		{Name: "charlie", Data: []byte(bc)}}
	accounts := []string{"a,0.5\nb,1\n", "x,0.25\n", "p,0.125\n"}
	start := func(member int, alter alteration) *party.Machine {
		config := propagate.Config{Manifest: manifest, Roster: w.roster, Key: keys[0].Key, KeyID: keys[0].ID}
		if member >= 0 {
			transactions := ledger.File{Name: files[member].Name,
				Data: append([]byte(transactionColumns), files[member].Data...)}
			l, err := ledgertest.Read(propagate.Rules(manifest), w.roster.Member(member).Name, w.roster.Names(),
				ledger.File{Name: "accounts.csv", Data: []byte(accountColumns + accounts[member])}, transactions)
			if err != nil {
				t.Fatal(err)
			}
			config.Ledger, config.Share = l, keys[member].Share
		}
		first, err := propagate.Start(config)
		if err != nil {
			t.Fatal(err)
		}
		frame := party.Session{Proto: schema.Propagate, ID: "run", Roster: w.roster}
		return w.begin(t, frame, member, config.Input(), cheating(first, alter))
	}
	return partytest.Session{
		Watch:  replaytest.Watch(t, w.log),
		Roster: w.roster,
		Start:  func(member int) (*party.Machine, error) { return start(member, nil), nil },
		Result: func(r party.Round) string { return fmt.Sprintf("%+v", *r.(*propagate.Done)) },
	}, start
}

// Header lines of a bank's CSV files.
const (
	accountColumns     = "id,risk_score\n"
	transactionColumns = "id_source,bank_source,id_destination,bank_destination,amount,period\n"
)

// smallKeys generates a 512-bit threshold key for alice, bob and charlie.
func (w *world) smallKeys(t *testing.T) []*keygen.Done {
	t.Helper()
	manifest := schema.KeygenManifest{Version: schema.ManifestVersion1, Session: "key", Roster: w.roster.Digest(),
		KeyBits: 512, Threshold: 1, Kappa: 80, Batch: 64, TrialTo: 4096}
	first, err := keygen.Start(manifest, w.roster)
	if err != nil {
		t.Fatal(err)
	}
	var machines []*party.Machine
	for member := range 3 {
		frame := party.Session{Proto: schema.Keygen, ID: manifest.Session, Roster: w.roster}
		machines = append(machines, w.begin(t, frame, member, [32]byte{}, first))
	}
	if err := partytest.Run(w.log, machines...); err != nil {
		t.Fatal(err)
	}
	var keys []*keygen.Done
	for _, m := range machines {
		keys = append(keys, m.Round().(*keygen.Done))
	}
	return keys
}

// TestHeadOfAnotherVersion checks that an upgraded party accepts a head written by its previous
// software version as its own, provided the content is otherwise identical.
func TestHeadOfAnotherVersion(t *testing.T) {
	_, start := keygenSession(t)
	machines := []*party.Machine{start(0, nil), start(0, nil)}
	machines[1].Software = "2"
	var heads []party.Effect
	for _, m := range machines {
		for effect, err := range m.Ready() {
			if err != nil {
				t.Fatal(err)
			}
			if effect.Op == party.Append && effect.Slot.Part == schema.HeadPart {
				heads = append(heads, effect)
			}
		}
	}
	if len(heads) != 2 || bytes.Equal(heads[0].Data, heads[1].Data) {
		t.Fatalf("%d heads, which are the same", len(heads))
	}
	if err := machines[1].ResolveConflict(heads[1], heads[0].Data); err != nil {
		t.Error(err)
	}
}

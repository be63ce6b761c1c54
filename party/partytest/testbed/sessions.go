package testbed

import (
	"cmp"
	"fmt"
	"testing"

	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Sessions is a three-member consortium whose sessions run in lock step, so that a test can stop
// them at any round.
type Sessions struct {
	T          *testing.T
	ids        []*party.Identity
	Consortium *config.Consortium
	Log        *partytest.Log
	readers    []*partytest.Reader
	altInput   bool // whether to use a different input digest, so that the transcript diverges

	// Alter maps a member's name to a function that tampers with its messages; see
	// [partytest.Cheat].
	Alter map[string]func(round string, chunk party.Chunk) party.Chunk
	// PerPage overrides [party.Machine.PerPage] for the named members, to make their pages smaller.
	PerPage map[string]int
}

func NewSessions(t *testing.T) *Sessions {
	t.Helper()
	all, consortium := KnownIdentities(t)
	s := &Sessions{T: t, Consortium: consortium, Log: partytest.NewLog(consortium.Roster())}
	for _, one := range all[:3] {
		id, err := one.Party()
		must(t, err)
		s.ids = append(s.ids, id)
	}
	return s
}

// session builds and parses a session file with the given kind and id, followed by the YAML in
// rest.
func (s *Sessions) session(kind, id, rest string) *config.Session {
	s.T.Helper()
	text := fmt.Sprintf("version: 1\nkind: %s\nsession: %s\n%s", kind, id, rest)
	parsed, err := config.ParseSession("session.yaml", []byte(text))
	must(s.T, err)
	return parsed
}

// Keys returns the configuration of a key generation that takes a few attempts to succeed.
func (s *Sessions) Keys() *config.Session {
	return s.session("keygen", "keys-2026", "key_bits: 256\nbatch: 5\ntrial_to: 153\n")
}

// Run returns the configuration of a propagation with two periods of two iterations each.
func (s *Sessions) Run() *config.Session {
	return s.session("propagate", "run-2026", "key_session: keys-2026\nperiods: 2\niterations: 2\n"+
		"delta: 0.5\ndeadline: 2026-12-31T18:00:00Z\nrules: reference\n")
}

// begin creates a machine and a reader for each member. The callback supplies the member's initial
// round and input digest.
func (s *Sessions) begin(proto, id string, first func(member int) (party.Round, [32]byte, error)) {
	s.T.Helper()
	s.readers = nil
	for i, identity := range s.ids {
		round, input, err := first(i)
		must(s.T, err)
		if alter := s.Alter[s.name(i)]; alter != nil {
			round = partytest.Cheat(round, alter)
		}
		if s.altInput {
			input = [32]byte{1}
		}
		session := party.Session{Proto: proto, ID: id, Roster: s.Consortium.Roster()}
		m, err := party.NewMachine(session, identity, input, round)
		must(s.T, err)
		m.PerPage = cmp.Or(s.PerPage[s.name(i)], m.PerPage)
		s.readers = append(s.readers, partytest.NewReader(s.Log, m))
	}
}

// BeginKeys starts the key generation.
func (s *Sessions) BeginKeys() {
	s.T.Helper()
	manifest, err := s.Keys().KeygenManifest(s.Consortium)
	must(s.T, err)
	s.begin(schema.Keygen, "keys-2026", func(int) (party.Round, [32]byte, error) {
		first, err := keygen.Start(manifest, s.Consortium.Roster())
		return first, keygen.Input(manifest), err
	})
}

// BeginRun starts the propagation, with the key that was just generated.
func (s *Sessions) BeginRun() {
	s.T.Helper()
	var keys []*keygen.Done
	for _, r := range s.readers {
		keys = append(keys, r.Machine.Round().(*keygen.Done))
	}
	const header = "id_source,bank_source,id_destination,bank_destination,amount\n"
	s.begin(schema.Propagate, "run-2026", func(i int) (party.Round, [32]byte, error) {
		name := s.name(i)
		transactions := header
		if name != "charlie" {
			transactions += "x,alice,x,bob,10\n"
		}
		manifest, err := s.Run().PropagateManifest(s.Consortium, keys[i].ID)
		if err != nil {
			return nil, [32]byte{}, err
		}
		l, err := ledgertest.Read(propagate.Rules(manifest), name, s.Consortium.Roster().Names(),
			ledger.File{Name: "accounts", Data: []byte("id,risk_score\nx,0.5\n")},
			ledger.File{Name: "transactions", Data: []byte(transactions)})
		if err != nil {
			return nil, [32]byte{}, err
		}
		c := propagate.Config{Manifest: manifest, Roster: s.Consortium.Roster(), Key: keys[i].Key, KeyID: keys[i].ID,
			Share: keys[i].Share, Ledger: l}
		first, err := propagate.Start(c)
		return first, c.Input(), err
	})
}

// Play steps the members in turn until none can make progress. If limits has an entry for a member,
// that member stops on reaching the round with that number.
func (s *Sessions) Play(limits map[string]int) {
	s.T.Helper()
	for moved := true; moved; {
		moved = false
		for i, r := range s.readers {
			limit, limited := limits[s.name(i)]
			for !limited || r.Machine.Number() < limit {
				stepped, err := r.Step()
				must(s.T, err)
				if !stepped {
					break
				}
				moved = true
			}
		}
	}
}

// PlayToTheEnd steps the members until none can make progress. A member that hits an error stops,
// and publishes an abort if the error calls for one.
func (s *Sessions) PlayToTheEnd() {
	s.T.Helper()
	stopped := make([]bool, len(s.readers))
	for moved := true; moved; {
		moved = false
		for i, r := range s.readers {
			for !stopped[i] {
				stepped, err := r.Step()
				if effect, due := r.Machine.AbortFor(err); due {
					s.put(effect.Slot.Subject(), effect.Data)
				}
				stopped[i] = err != nil
				if stopped[i] || !stepped {
					break
				}
				moved = true
			}
		}
	}
}

// Everybody returns limits for [Sessions.Play] that stop all members at the given round.
func Everybody(round int) map[string]int {
	return map[string]int{"alice": round, "bob": round, "charlie": round}
}

// Until advances the session until the first member, alice, reaches the named round.
func (s *Sessions) Until(name string) {
	s.T.Helper()
	for s.readers[0].Machine.Name() != name {
		before := s.readers[0].Machine.Number()
		s.Play(Everybody(before + 1))
		if s.readers[0].Machine.Number() == before {
			s.T.Fatalf("no round %s", name)
		}
	}
}

// Reader returns a member's reader.
func (s *Sessions) Reader(name string) *partytest.Reader {
	s.T.Helper()
	i, ok := s.Consortium.Roster().Index(name)
	if !ok {
		s.T.Fatalf("no member %s", name)
	}
	return s.readers[i]
}

// Settle makes the named members vote to continue without the missing members.
func (s *Sessions) Settle(names ...string) {
	s.T.Helper()
	for _, name := range names {
		if ok, err := s.Reader(name).Settle(); !ok || err != nil {
			s.T.Fatal(ok, err)
		}
	}
}

// Abort publishes an abort from the named member, with the given culprit and reason.
func (s *Sessions) Abort(name, culprit, reason string) {
	s.T.Helper()
	effect, ok := s.Reader(name).Machine.Abort(culprit, reason)
	if !ok {
		s.T.Fatal("nothing to say")
	}
	s.put(effect.Slot.Subject(), effect.Data)
}

func (s *Sessions) put(subject string, data []byte) {
	s.T.Helper()
	must(s.T, s.Log.Put(subject, data))
}

// Split simulates diverging transcripts in a key generation. It writes the named member's head for
// the current round, taken from a run with different input.
func (s *Sessions) Split(name string) {
	s.T.Helper()
	other := NewSessions(s.T)
	other.altInput = true
	other.BeginKeys()
	number := s.Reader(name).Machine.Number()
	other.Play(Everybody(number))
	other.Play(Everybody(number + 1))
	slot := schema.Slot{Session: "keys-2026", Proto: schema.Keygen, Round: number, To: schema.All,
		From: name, Part: schema.HeadPart}
	s.put(slot.Subject(), other.Log.Records[slot.Subject()])
}

// Store copies the log into a [mem.Store], so that it can be read as a bus.Log.
func (s *Sessions) Store() *mem.Store {
	s.T.Helper()
	store := mem.NewStore()
	log := store.Open(nil)
	for _, subject := range s.Log.Order {
		must(s.T, log.Append(s.T.Context(), subject, s.Log.Records[subject]))
	}
	return store
}

// name returns the name of a member.
func (s *Sessions) name(member int) string { return s.Consortium.Roster().Member(member).Name }

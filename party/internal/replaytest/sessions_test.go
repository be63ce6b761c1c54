package replaytest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// fixture is a test session, with the log, rounds and results of a fault-free reference run.
type fixture struct {
	party.Session
	identities []*party.Identity
	first      func(member int) (party.Round, error)
	keygen     *fixture // separate key generation that this session depends on, or nil

	log     *partytest.Log
	rounds  []round
	results []party.Round
}

// round describes one round of the reference run.
type round struct {
	party.Plan
	number int
}

// kind returns the round's name without numeric suffixes such as ".2".
func (r round) kind() string {
	kind, _, _ := strings.Cut(r.Name, ".")
	return kind
}

func (r round) withholds() bool {
	return slices.ContainsFunc(r.Messages, func(m party.Message) bool { return m.Withheld })
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// eachFixture calls f for the key generation and propagation sessions of every protocol version in
// package schema, so new versions and rounds are covered automatically. By default, only the latest
// version is tested. Version 4 never is, since it has the alerts of version 3 and the other rounds
// of version 5.
func eachFixture(t *testing.T, members int, f func(*testing.T, *fixture)) {
	roster, identities, err := partytest.Identities([]string{"alice", "bob", "charlie", "dave", "erin"}[:members]...)
	if err != nil {
		t.Fatal(err)
	}
	for version := uint8(1); schema.VersionFeatures(version).Protocol != 0; version++ {
		features := schema.VersionFeatures(version)
		isLatest := schema.VersionFeatures(version+1).Protocol == 0
		if version == schema.ManifestVersion4 || (long.Sampled() && !isLatest) {
			continue
		}
		try := func(name string, s *fixture) {
			s.Roster, s.identities = roster, identities
			s.record(t)
			name = fmt.Sprintf("%d-banks-protocol-%d-%s", members, features.Protocol, name)
			t.Run(name, func(t *testing.T) { f(t, s) })
		}
		m := schema.PropagateManifest{Version: version, Session: "run", Roster: roster.Digest(), Periods: 1,
			Delta: []uint64{fixed.Delta(0.5, 28)}, ScoreBits: 24, WeightBits: 28, MaxAccounts: 9, MaxEdges: 9}
		var key *fixture
		if features.OwnKey {
			m.KeyBits, m.Threshold = 256, uint32(members-1)/2
		} else {
			key = keygenFixture(version, roster)
			try("keygen", key)
			m.KeySession, m.Key = key.ID, key.results[0].(*keygen.Done).ID
		}
		try("scores", propagationFixture(m, roster, key))
		m.AlertShare = 300_000
		if features.OwnKey || m.Validate() == nil {
			try("alerts", propagationFixture(m, roster, key))
		}
	}
}

func keygenFixture(version uint8, roster *schema.Roster) *fixture {
	m := schema.KeygenManifest{Version: version, Session: "key", Roster: roster.Digest(), KeyBits: 256,
		Threshold: uint32(roster.Len()-1) / 2, Kappa: 80, Batch: 64, TrialTo: 4096}
	first := func(int) (party.Round, error) { return keygen.Start(m, roster) }
	return &fixture{Session: party.Session{Proto: schema.Keygen, ID: m.Session}, first: first}
}

// propagationFixture returns a session in which every bank pays the next one.
func propagationFixture(m schema.PropagateManifest, roster *schema.Roster, key *fixture) *fixture {
	first := func(member int) (party.Round, error) {
		names, n := roster.Names(), roster.Len()
		rows := fmt.Sprintf("id_source,bank_source,id_destination,bank_destination,amount\n"+
			"b,%s,a,%s,5\nb,%[2]s,a,%s,5\n", names[(member+n-1)%n], names[member], names[(member+1)%n])
		c := propagate.Config{Manifest: m, Roster: roster, KeyID: m.Key}
		c.Ledger = must(ledgertest.Read(propagate.Rules(m), names[member], names,
			ledger.File{Data: []byte("id,risk_score\na,0.9\nb,0.7\nc,0.1\n")}, ledger.File{Data: []byte(rows)}))
		if key != nil {
			done := key.results[member].(*keygen.Done)
			c.Key, c.Share = done.Key, done.Share
		}
		return propagate.Start(c)
	}
	return &fixture{Session: party.Session{Proto: schema.Propagate, ID: m.Session}, first: first, keygen: key}
}

// record runs the session without faults and stores its log, rounds and results in s.
func (s *fixture) record(t *testing.T) {
	s.log = partytest.NewLog(s.Roster)
	p := s.begin(s.log, -1, nil)
	m := p.readers[0].Machine
	p.readers[0].Fault = func(partytest.Step) error {
		if !m.Done() && !slices.ContainsFunc(s.rounds, func(r round) bool { return r.number == m.Number() }) {
			s.rounds = append(s.rounds, round{m.Round().Plan(), m.Number()})
		}
		return nil
	}
	if err := partytest.RunReaders(p.readers...); err != nil {
		t.Fatal(err)
	}
	for _, r := range p.readers {
		s.results = append(s.results, r.Machine.Round())
	}
}

// keyLogs returns the log of the key generation, if there is one.
func (s *fixture) keyLogs() []*partytest.Log {
	if s.keygen == nil {
		return nil
	}
	return []*partytest.Log{s.keygen.log}
}

// logBefore returns a copy of the reference log up to, but excluding, round r. The copy is replayed
// during test cleanup.
func (s *fixture) logBefore(t *testing.T, r round) *partytest.Log {
	log := NewLog(t, s.Roster, s.keyLogs()...)
	for _, subject := range s.log.Order {
		if must(schema.ParseSubject(subject)).Round >= r.number {
			continue
		}
		if err := log.Put(subject, s.log.Records[subject]); err != nil {
			t.Fatal(err)
		}
	}
	return log
}

// alteration modifies a chunk before a malicious party sends it.
type alteration func(round string, chunk party.Chunk) party.Chunk

// corruptMessage returns an alteration that applies change to a copy of round r's message for the
// given recipient.
func corruptMessage(r round, to int, change func([]byte) []byte) alteration {
	return func(name string, chunk party.Chunk) party.Chunk {
		if name == r.Name && chunk.To == to && len(chunk.Data) > 0 {
			chunk.Data = change(slices.Clone(chunk.Data))
		}
		return chunk
	}
}

func flipped(data []byte) []byte {
	data[len(data)/2] ^= 1
	return data
}

func doubled(data []byte) []byte { return append(data, data...) }

// execution is one run of a fixture's session, which the test drives step by step.
type execution struct {
	log     *partytest.Log
	readers []*partytest.Reader
	cheater int
	stopped party.Set
}

// begin starts all members and applies alter to cheater's messages. If cheater is -1, all are
// honest.
func (s *fixture) begin(log *partytest.Log, cheater int, alter alteration) *execution {
	p := &execution{log: log, cheater: cheater}
	for member, identity := range s.identities {
		first := must(s.first(member))
		if member == cheater {
			first = partytest.Cheat(first, alter)
		}
		m := must(party.NewMachine(s.Session, identity, [32]byte{}, first))
		p.readers = append(p.readers, partytest.NewReader(log, m))
	}
	return p
}

// step runs member's next operation and reports whether there was one. On error the member stops
// and, if honest, aborts as a real node would.
func (p *execution) step(member int) bool {
	if p.stopped.Has(member) {
		return false
	}
	if member == p.cheater {
		defer func() {
			if recover() != nil { // a machine trusts its own messages, so altered ones can make it panic
				p.stopped |= party.SetOf(member)
			}
		}()
	}
	r := p.readers[member]
	stepped, err := r.Step()
	if err != nil {
		p.stopped |= party.SetOf(member)
		r.Close()
		if abort, due := r.Machine.AbortFor(err); due && member != p.cheater {
			_ = p.log.Append(abort) // if the slot is taken, the earlier abort applies
		}
	}
	return stepped
}

// run steps the members in turn until none can make progress.
func (p *execution) run() {
	for moved := true; moved; {
		moved = false
		for member := range p.readers {
			moved = p.step(member) || moved
		}
	}
}

// finish runs the session to its end. Whenever it stalls, honest members vote as if the grace
// period had expired.
func (p *execution) finish() {
	for records := -1; records < len(p.log.Order); {
		p.run()
		records = len(p.log.Order)
		for member, r := range p.readers {
			if !p.stopped.Has(member) && member != p.cheater {
				must(r.Settle())
			}
		}
	}
}

// complete steps each member until it has finished round r or is blocked.
func (p *execution) complete(r round) {
	for moved := true; moved; {
		moved = false
		for member, reader := range p.readers {
			if reader.Machine.Number() <= r.number {
				moved = p.step(member) || moved
			}
		}
	}
}

// sendHead steps member until it has published its head for round r or is blocked.
func (p *execution) sendHead(member int, r round) {
	m := p.readers[member].Machine
	for p.log.Records[m.Session().HeadSlot(r.number, m.Self()).Subject()] == nil {
		if !p.step(member) {
			return
		}
	}
}

// abort makes member abort the session without cause.
func (p *execution) abort(member int) {
	if abort, due := p.readers[member].Machine.Abort("", "no reason"); due {
		_ = p.log.Append(abort) // if the slot is taken, the earlier abort applies
	}
}

// checkBlame fails the test if an honest party blames an honest member.
func (p *execution) checkBlame(t *testing.T) {
	for member, r := range p.readers {
		for _, err := range append(r.Machine.LeaveReasons(), r.Err()) {
			culprit, blamed := r.Machine.Session().Roster.Index(party.Culprit(err))
			if member != p.cheater && blamed && culprit != p.cheater {
				t.Errorf("%s: %v", r.Machine.Self(), err)
			}
		}
	}
}

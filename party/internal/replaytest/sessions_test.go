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
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// sample is a kind of session, with the rounds of an undisturbed run.
type sample struct {
	party.Session
	identities []*party.Identity
	first      func(member int) (party.Round, error)
	keygen     *sample // nil if the session needs no key of another

	log     *partytest.Log
	rounds  []round
	results []party.Round
}

// round is a round of the undisturbed run.
type round struct {
	party.Plan
	number int
}

// kind returns the name of a round without its counters.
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

// eachSample calls f for the key generation and the propagations of every protocol that package
// schema knows. So a new protocol joins all sweeps by itself, as a new round does through its plan.
// The default run tries only the latest protocol.
func eachSample(t *testing.T, members int, f func(*testing.T, *sample)) {
	roster, identities, err := partytest.Identities([]string{"alice", "bob", "charlie", "dave", "erin"}[:members]...)
	if err != nil {
		t.Fatal(err)
	}
	for version := uint8(1); schema.VersionFeatures(version).Protocol != 0; version++ {
		features := schema.VersionFeatures(version)
		if long.Sampled() && schema.VersionFeatures(version+1).Protocol != 0 {
			continue
		}
		try := func(name string, s *sample) {
			s.Roster, s.identities = roster, identities
			s.record(t)
			name = fmt.Sprintf("%d-banks-protocol-%d-%s", members, features.Protocol, name)
			t.Run(name, func(t *testing.T) { f(t, s) })
		}
		m := schema.PropagateManifest{Version: version, Session: "run", Roster: roster.Digest(), Periods: 1,
			Delta: []uint64{fixed.Delta(0.5, 28)}, ScoreBits: 24, WeightBits: 28, MaxAccounts: 9, MaxEdges: 9}
		var key *sample
		if features.OwnKey {
			m.KeyBits, m.Threshold = 256, uint32(members-1)/2
		} else {
			key = keygenSample(version, roster)
			try("keygen", key)
			m.KeySession, m.Key = key.ID, key.results[0].(*keygen.Done).ID
		}
		try("scores", propagationSample(m, roster, key))
		m.AlertShare = 300_000
		if features.OwnKey || m.Validate() == nil {
			try("alerts", propagationSample(m, roster, key))
		}
	}
}

func keygenSample(version uint8, roster *schema.Roster) *sample {
	m := schema.KeygenManifest{Version: version, Session: "key", Roster: roster.Digest(), KeyBits: 256,
		Threshold: uint32(roster.Len()-1) / 2, Kappa: 80, Batch: 64, TrialTo: 4096}
	first := func(int) (party.Round, error) { return keygen.Start(m, roster) }
	return &sample{Session: party.Session{Proto: schema.Keygen, ID: m.Session}, first: first}
}

// propagationSample returns a session in which every bank pays the next one.
func propagationSample(m schema.PropagateManifest, roster *schema.Roster, key *sample) *sample {
	first := func(member int) (party.Round, error) {
		names, n := roster.Names(), roster.Len()
		rows := fmt.Sprintf("id_source,bank_source,id_destination,bank_destination,amount\n"+
			"b,%s,a,%s,5\nb,%[2]s,a,%s,5\n", names[(member+n-1)%n], names[member], names[(member+1)%n])
		c := propagate.Config{Manifest: m, Roster: roster, KeyID: m.Key}
		c.Ledger = must(ledger.Read(propagate.Rules(m), names[member], names,
			ledger.File{Data: []byte("id,risk_score\na,0.9\nb,0.7\nc,0.1\n")}, ledger.File{Data: []byte(rows)}))
		if key != nil {
			done := key.results[member].(*keygen.Done)
			c.Key, c.Share = done.Key, done.Share
		}
		return propagate.Start(c)
	}
	return &sample{Session: party.Session{Proto: schema.Propagate, ID: m.Session}, first: first, keygen: key}
}

// record runs the session undisturbed.
func (s *sample) record(t *testing.T) {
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
func (s *sample) keyLogs() []*partytest.Log {
	if s.keygen == nil {
		return nil
	}
	return []*partytest.Log{s.keygen.log}
}

// before returns a watched log with the records of the undisturbed run before a round.
func (s *sample) before(t *testing.T, r round) *partytest.Log {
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

// alteration changes what a liar sends.
type alteration func(round string, chunk party.Chunk) party.Chunk

// lie changes a copy of the message to one recipient in one round.
func lie(r round, to int, change func([]byte) []byte) alteration {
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

// play is a run of a sample.
type play struct {
	log     *partytest.Log
	readers []*partytest.Reader
	liar    int
	stopped party.Set
}

// begin starts all members. The liar may be -1.
func (s *sample) begin(log *partytest.Log, liar int, alter alteration) *play {
	p := &play{log: log, liar: liar}
	for member, identity := range s.identities {
		first := must(s.first(member))
		if member == liar {
			first = partytest.Cheat(first, alter)
		}
		m := must(party.NewMachine(s.Session, identity, [32]byte{}, first))
		p.readers = append(p.readers, partytest.NewReader(log, m))
	}
	return p
}

// step lets a member do one operation, and reports whether it has. After an error it aborts, as a
// node does, and stops.
func (p *play) step(member int) bool {
	if p.stopped.Has(member) {
		return false
	}
	if member == p.liar {
		defer func() {
			if recover() != nil { // its machine takes its own messages for honest ones
				p.stopped |= party.SetOf(member)
			}
		}()
	}
	r := p.readers[member]
	stepped, err := r.Step()
	if err != nil {
		p.stopped |= party.SetOf(member)
		r.Close()
		if abort, due := r.Machine.AbortFor(err); due && member != p.liar {
			_ = p.log.Append(abort) // an earlier abort counts
		}
	}
	return stepped
}

// run lets the members take one step each in turn, until none can.
func (p *play) run() {
	for moved := true; moved; {
		moved = false
		for member := range p.readers {
			moved = p.step(member) || moved
		}
	}
}

// finish runs the session, and lets the grace pass whenever it stands still.
func (p *play) finish() {
	for records := -1; records < len(p.log.Order); {
		p.run()
		records = len(p.log.Order)
		for member, r := range p.readers {
			if !p.stopped.Has(member) && member != p.liar {
				must(r.Settle())
			}
		}
	}
}

// complete steps all members until they have left a round.
func (p *play) complete(r round) {
	for moved := true; moved; {
		moved = false
		for member, reader := range p.readers {
			if reader.Machine.Number() <= r.number {
				moved = p.step(member) || moved
			}
		}
	}
}

// sendHead steps a member until its head of a round is on the log.
func (p *play) sendHead(member int, r round) {
	m := p.readers[member].Machine
	for p.log.Records[m.Session().HeadSlot(r.number, m.Self()).Subject()] == nil {
		if !p.step(member) {
			return
		}
	}
}

// abort lets a member abort for no reason.
func (p *play) abort(member int) {
	if abort, due := p.readers[member].Machine.Abort("", "no reason"); due {
		_ = p.log.Append(abort) // an earlier abort counts
	}
}

// checkBlame fails if an honest party blames another member than the liar.
func (p *play) checkBlame(t *testing.T) {
	for member, r := range p.readers {
		for _, err := range append(r.Machine.Left(), r.Err()) {
			culprit, blamed := r.Machine.Session().Roster.Index(party.Culprit(err))
			if member != p.liar && blamed && culprit != p.liar {
				t.Errorf("%s: %v", r.Machine.Self(), err)
			}
		}
	}
}

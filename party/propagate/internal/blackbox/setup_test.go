// Package blackbox_test holds the tests of package propagate that run whole sessions.
// They import replaytest, which depends on propagate. In that package's own folder, go test would
// recompile the audit packages against its internal test files.
package blackbox_test

import (
	"flag"
	"fmt"
	"math/big"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/fixed"
	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// tb is the subset of testing.TB that these helpers need and *rapid.T also implements.
type tb interface {
	replaytest.TB
	Helper()
	Fatal(...any)
}

// checkSessions is like rapid.Check, but scales the number of cases with long.Count because
// sessions are slow. It changes a global flag, so parallel tests must not use it.
func checkSessions(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	checks := flag.Lookup("rapid.checks").Value
	all := checks.(flag.Getter).Get().(int)
	if err := checks.Set(fmt.Sprint(long.Count(all))); err != nil {
		t.Fatal(err)
	}
	defer checks.Set(fmt.Sprint(all))
	rapid.Check(t, property)
}

// bank holds the two files of a bank, without their header lines.
type bank struct{ accounts, transactions string }

// read parses banks into ledgers, in the order given by names.
func read(t tb, banks map[string]bank, names []string) []*ledger.Ledger {
	t.Helper()
	return readWith(t, ledger.Rules{}, "", banks, names)
}

// readWith is like read, but applies rules and appends extraColumns to the transactions header.
func readWith(t tb, rules ledger.Rules, extraColumns string, banks map[string]bank, names []string) []*ledger.Ledger {
	t.Helper()
	var ledgers []*ledger.Ledger
	for _, name := range names {
		l, err := ledgertest.Read(rules, name, names,
			ledger.File{Name: name + "/accounts.csv", Data: []byte("id,risk_score\n" + banks[name].accounts)},
			ledger.File{Name: name + "/transactions.csv",
				Data: []byte("id_source,bank_source,id_destination,bank_destination,amount,period" + extraColumns + "\n" + banks[name].transactions)})
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	return ledgers
}

// consortium holds a test roster with its members' identities and key shares.
type consortium struct {
	roster *schema.Roster
	ids    []*party.Identity
	keys   []*keygen.Done
	keygen []*partytest.Log // key generation logs; empty from protocol 6 on
	seeded bool             // whether the machines replace the system's randomness; see seededSeals

	ownKeyBits int // if not 0, sessions have version 4 and generate a key of this size
}

// log returns an empty log. Unless ownKeyBits is set, it is replayed and audited when the test is
// over.
func (c *consortium) log(t tb) *partytest.Log {
	if c.ownKeyBits > 0 {
		return partytest.NewLog(c.roster) // no replay: it triples the cost, and the older version's run has one
	}
	return replaytest.NewLog(t, c.roster, c.keygen...)
}

// consortia caches consortia by member names and key size, because key generation is slow.
var consortia = struct {
	sync.Mutex
	made map[string]*consortium
}{made: map[string]*consortium{}}

func newConsortium(t tb, names []string, bits int) *consortium {
	t.Helper()
	consortia.Lock()
	defer consortia.Unlock()
	label := fmt.Sprint(names, bits)
	if c := consortia.made[label]; c != nil {
		return c
	}
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		t.Fatal(err)
	}
	manifest := schema.KeygenManifest{Version: schema.ManifestVersion1, Session: "key", Roster: roster.Digest(),
		KeyBits: uint32(bits), Threshold: uint32((len(names) - 1) / 2), Kappa: 80, Batch: 64, TrialTo: 4096}
	var machines []*party.Machine
	for _, id := range ids {
		first, err := keygen.Start(manifest, roster)
		if err != nil {
			t.Fatal(err)
		}
		m, err := party.NewMachine(party.Session{Proto: schema.Keygen, ID: "key", Roster: roster}, id, [32]byte{}, first)
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, m)
	}
	log := partytest.NewLog(roster) // no replay: no faults are injected
	if err := partytest.Run(log, machines...); err != nil {
		t.Fatal(err)
	}
	c := &consortium{roster: roster, ids: ids, keygen: []*partytest.Log{log}}
	for _, m := range machines {
		c.keys = append(c.keys, m.Round().(*keygen.Done))
	}
	consortia.made[label] = c
	return c
}

// consortiumFor returns a consortium for sessions of the given version. Version 4 sessions are
// seeded, and generate a key of ownKeyBits. Versions 1 and 2 share a 512-bit key, and the ledgers'
// rules choose between them.
func consortiumFor(t tb, version uint8, names []string, ownKeyBits int) *consortium {
	t.Helper()
	if version != schema.ManifestVersion4 {
		return newConsortium(t, names, 512)
	}
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		t.Fatal(err)
	}
	return &consortium{roster: roster, ids: ids, seeded: true, ownKeyBits: ownKeyBits}
}

// forVersionAnd4 runs test for an older version and for version 4.
func forVersionAnd4(t *testing.T, older uint8, test func(t *testing.T, version uint8)) {
	for _, version := range []uint8{older, schema.ManifestVersion4} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) { test(t, version) })
	}
}

// rulesOf returns the default rules of a version.
func rulesOf(version uint8) ledger.Rules {
	return propagate.Rules(schema.PropagateManifest{Version: version})
}

// keyOf returns the key of the session with these configurations, and member's share of it.
func (c *consortium) keyOf(t *testing.T, configs []propagate.Config, member int) (*paillier.Key, *big.Int) {
	t.Helper()
	log := partytest.NewLog(c.roster) // no replay: no faults are injected
	var readers []*partytest.Reader
	for i, config := range configs {
		readers = append(readers, partytest.NewReader(log, c.machine(t, i, config)))
		defer readers[i].Close()
	}
	advanceTo(t, "scores.0.0", readers...)
	return keyIn(readers[member].Machine.Round())
}

// configs returns the configurations of the parties for a session with these ledgers.
func (c *consortium) configs(ledgers []*ledger.Ledger, periods int, deltas ...float64) []propagate.Config {
	manifest := schema.PropagateManifest{Version: schema.ManifestVersion1, Session: "run",
		Roster: c.roster.Digest(), Periods: uint32(periods),
		ScoreBits: 32, WeightBits: 40, MaxAccounts: 1000, MaxEdges: 10000}
	rules := ledgers[0].Rules
	manifest.OwnFunds, manifest.LeaveOut, manifest.Outside = rules.OwnFunds, rules.LeaveOut, rules.Outside
	if rules.Reconcile {
		manifest.Version = schema.ManifestVersion2
	}
	if manifest.MinAmount = rules.MinAmount.Big().Uint64(); rules.Neighbourhood {
		manifest.Neighbourhood, manifest.ScoreBits, manifest.WeightBits, deltas = true, 52, 48, nil
	}
	for _, d := range deltas {
		manifest.Delta = append(manifest.Delta, fixed.Delta(d, 40))
	}
	var configs []propagate.Config
	for i, l := range ledgers {
		config := propagate.Config{Manifest: manifest, Roster: c.roster, Ledger: l}
		if m := &config.Manifest; c.ownKeyBits > 0 {
			m.Version = schema.ManifestVersion4
			m.KeyBits, m.Threshold = uint32(c.ownKeyBits), uint32(c.roster.Len()-1)/2
		} else {
			m.KeySession, m.Key = "key", c.keys[0].ID
			config.Key, config.KeyID, config.Share = c.keys[i].Key, c.keys[i].ID, c.keys[i].Share
		}
		configs = append(configs, config)
	}
	return configs
}

// alteration changes what a member sends in a round.
type alteration func(round string, chunk party.Chunk) party.Chunk

// machine returns member's state machine, or an auditor's if member is -1.
func (c *consortium) machine(t tb, member int, config propagate.Config) *party.Machine {
	t.Helper()
	return c.altered(t, member, config, nil)
}

// altered is like machine, but passes outgoing messages through alter if it is non-nil.
func (c *consortium) altered(t tb, member int, config propagate.Config, alter alteration) *party.Machine {
	t.Helper()
	var id *party.Identity
	if member >= 0 {
		id = c.ids[member]
	} else {
		config.Ledger, config.Share = nil, nil
	}
	first, err := propagate.Start(config)
	if err != nil {
		t.Fatal(err)
	}
	if c.seeded {
		first = seededSeals{Round: first}
	}
	if alter != nil {
		first = partytest.Cheat(first, alter)
	}
	session := party.Session{Proto: schema.Propagate, ID: config.Manifest.Session, Roster: c.roster}
	m, err := party.NewMachine(session, id, config.Input(), first)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// run runs a session and returns each member's result, followed by an auditor's.
func (c *consortium) run(t tb, log *partytest.Log, configs []propagate.Config) ([]*propagate.Done, error) {
	t.Helper()
	var machines []*party.Machine
	for i, config := range configs {
		machines = append(machines, c.machine(t, i, config))
	}
	machines = append(machines, c.machine(t, -1, configs[0]))
	if err := partytest.Run(log, machines...); err != nil {
		return nil, err
	}
	var done []*propagate.Done
	for _, m := range machines {
		done = append(done, m.Round().(*propagate.Done))
	}
	return done, nil
}

// mustPropagate runs a session with a 512-bit key and returns the banks' results.
func mustPropagate(t tb, ledgers []*ledger.Ledger, periods int, deltas ...float64) []*propagate.Done {
	t.Helper()
	var names []string
	for _, l := range ledgers {
		names = append(names, l.Bank)
	}
	c := newConsortium(t, names, 512)
	done, err := c.run(t, partytest.NewLog(c.roster), c.configs(ledgers, periods, deltas...)) // no replay: fault-free
	if err != nil {
		t.Fatal(err)
	}
	return done[:len(ledgers)]
}

var _ tb = (*testing.T)(nil)

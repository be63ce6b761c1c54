package blackbox_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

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

// scenario runs the commands of one script.
type scenario struct {
	roster    *schema.Roster
	ids       []*party.Identity
	first     func(t *testing.T, member int) party.Round // returns a member's first round
	session   party.Session
	keyLog    *partytest.Log
	keys      []*keygen.Done
	banks     map[string][2]string // accounts and transactions CSV, by bank name
	cheats    map[string]alteration
	logs      []*shownLog
	processes []*process
	names     map[int]string // round names by round number
	out       strings.Builder
}

// process is a running party.
type process struct {
	*partytest.Reader
	name  string
	log   *shownLog
	ended bool
}

// shownLog is a log that tracks which of its heads have been printed.
type shownLog struct {
	*partytest.Log
	name  string
	shown int // number of heads printed so far
	round int // round of the last heading printed, or -1
}

func newScenario() *scenario {
	return &scenario{banks: make(map[string][2]string)}
}

func (s *scenario) command(t *testing.T, d *datadriven.TestData) string {
	t.Helper()
	s.out.Reset()
	commands := map[string]func(*testing.T, *datadriven.TestData){
		"consortium": s.consortium, "keygen": s.keygen, "key": s.key, "bank": s.bank, "propagate": s.propagate,
		"start": s.start, "cheat": s.cheat, "step": s.step, "run": s.run, "crash": s.crash, "leave": s.leave,
		"settle": s.settle, "noise": s.noise, "log": s.log, "relay": s.relay, "show": s.show,
	}
	run, known := commands[d.Cmd]
	if !known {
		d.Fatalf(t, "unknown command %s", d.Cmd)
	}
	run(t, d)
	if s.out.Len() == 0 {
		return "ok"
	}
	return s.out.String()
}

func (s *scenario) printf(format string, args ...any) { fmt.Fprintf(&s.out, format, args...) }

// positionalArgs returns the arguments of d that have no "=value" part.
func positionalArgs(d *datadriven.TestData) []string {
	var list []string
	for _, arg := range d.CmdArgs {
		if len(arg.Vals) == 0 {
			list = append(list, arg.Key)
		}
	}
	return list
}

// stringArg returns the value of the argument named key, or fallback if it is not set.
func stringArg(d *datadriven.TestData, key, fallback string) string {
	for _, arg := range d.CmdArgs {
		if arg.Key == key && len(arg.Vals) > 0 {
			return strings.Join(arg.Vals, ", ")
		}
	}
	return fallback
}

func intArg(t *testing.T, d *datadriven.TestData, key string, fallback int) int {
	n, err := strconv.Atoi(stringArg(d, key, strconv.Itoa(fallback)))
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	return n
}

func (s *scenario) consortium(t *testing.T, d *datadriven.TestData) {
	var err error
	if s.roster, s.ids, err = partytest.Identities(positionalArgs(d)...); err != nil {
		d.Fatalf(t, "%v", err)
	}
	for _, p := range s.processes {
		p.Close()
	}
	s.processes, s.cheats, s.names = nil, make(map[string]alteration), make(map[int]string)
	if s.keys == nil {
		s.keyLog = partytest.NewLog(s.roster) // no replay: the key generation runs without faults
	}
	s.logs = []*shownLog{{Log: replaytest.NewLog(t, s.roster, s.keyLog), name: "the log", round: -1}}
	s.printf("roster %s\n", shortDigest(s.roster.Digest()))
}

func (s *scenario) manifest(bits, threshold, batch int, session string) schema.KeygenManifest {
	return schema.KeygenManifest{Version: schema.ManifestVersion1, Session: session, Roster: s.roster.Digest(),
		KeyBits: uint32(bits), Threshold: uint32(threshold), Kappa: 80, Batch: uint32(batch), TrialTo: 4096}
}

func (s *scenario) keygen(t *testing.T, d *datadriven.TestData) {
	manifest := s.manifest(256, intArg(t, d, "threshold", 1), intArg(t, d, "batch", 8), stringArg(d, "session", ""))
	odd := stringArg(d, "odd", "")
	s.session = party.Session{Proto: schema.Keygen, ID: manifest.Session, Roster: s.roster}
	s.first = func(t *testing.T, member int) party.Round {
		own := manifest
		if s.roster.Member(member).Name == odd {
			own.TrialTo++
		}
		return mustStart(t)(keygen.Start(own, s.roster))
	}
}

func mustStart(t *testing.T) func(party.Round, error) party.Round {
	return func(first party.Round, err error) party.Round {
		if err != nil {
			t.Fatal(err)
		}
		return first
	}
}

func (s *scenario) key(t *testing.T, d *datadriven.TestData) {
	manifest := s.manifest(512, 1, 64, "key")
	var machines []*party.Machine
	for _, id := range s.ids {
		first := mustStart(t)(keygen.Start(manifest, s.roster))
		m, err := party.NewMachine(party.Session{Proto: schema.Keygen, ID: "key", Roster: s.roster}, id, [32]byte{}, first)
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, m)
	}
	if err := partytest.Run(s.keyLog, machines...); err != nil {
		t.Fatal(err)
	}
	for _, m := range machines {
		s.keys = append(s.keys, m.Round().(*keygen.Done))
	}
	s.printf("key %s of %d bits\n", shortDigest(s.keys[0].ID), s.keys[0].Key.N.BitLen())
}

func (s *scenario) bank(t *testing.T, d *datadriven.TestData) {
	accounts, transactions := accountColumns, transactionColumns
	for line := range strings.Lines(d.Input + "\n") {
		if strings.Count(line, ",") == 1 {
			accounts += line
		} else {
			transactions += line
		}
	}
	s.banks[positionalArgs(d)[0]] = [2]string{accounts, transactions}
	s.printf("%d accounts, %d transactions\n", strings.Count(accounts, "\n")-1, strings.Count(transactions, "\n")-1)
}

func (s *scenario) propagate(t *testing.T, d *datadriven.TestData) {
	manifest := schema.PropagateManifest{Version: schema.ManifestVersion1, Session: stringArg(d, "session", ""),
		KeySession: "keys", Roster: s.roster.Digest(),
		Key: s.keys[0].ID, Periods: uint32(intArg(t, d, "periods", 1)), ScoreBits: 32, WeightBits: 40, MaxAccounts: 100, MaxEdges: 100,
		FailOnMismatch: stringArg(d, "mismatch", "ignore") == "fail"}
	for _, text := range strings.Split(stringArg(d, "delta", "0.5"), ", ") {
		delta, err := strconv.ParseFloat(text, 64)
		if err != nil {
			t.Fatal(err)
		}
		manifest.Delta = append(manifest.Delta, fixed.Delta(delta, 40))
	}
	s.session = party.Session{Proto: schema.Propagate, ID: manifest.Session, Roster: s.roster}
	s.first = func(t *testing.T, member int) party.Round {
		files := s.banks[s.roster.Member(member).Name]
		l, err := ledgertest.Read(ledger.Rules{}, s.roster.Member(member).Name, s.roster.Names(),
			ledger.File{Name: "accounts.csv", Data: []byte(files[0])},
			ledger.File{Name: "transactions.csv", Data: []byte(files[1])})
		if err != nil {
			t.Fatal(err)
		}
		return mustStart(t)(propagate.Start(propagate.Config{Manifest: manifest, Roster: s.roster,
			Key: s.keys[0].Key, KeyID: s.keys[0].ID,
			Share: s.keys[member].Share, Ledger: l}))
	}
}

// start starts a process for each named party. The input digest covers the bank's files and the
// input= argument, which scripts use to simulate changed data.
func (s *scenario) start(t *testing.T, d *datadriven.TestData) {
	log := s.logs[0]
	if i := slices.IndexFunc(s.logs, func(l *shownLog) bool { return l.name == stringArg(d, "log", "") }); i >= 0 {
		log = s.logs[i]
	}
	for _, name := range positionalArgs(d) {
		member, ok := s.roster.Index(name)
		if !ok {
			d.Fatalf(t, "%s is not a member", name)
		}
		files := s.banks[name]
		input := schema.Digest("test", []byte(stringArg(d, "input", "")), []byte(files[0]), []byte(files[1]))
		m, err := party.NewMachine(s.session, s.ids[member], input, cheating(s.first(t, member), s.cheats[name]))
		if err != nil {
			d.Fatalf(t, "%v", err)
		}
		s.processes = append(s.processes, &process{Reader: partytest.NewReader(log.Log, m), name: name, log: log})
	}
	slices.SortStableFunc(s.processes, func(a, b *process) int { return strings.Compare(a.name, b.name) })
}

// dataCorruptions returns the ways a malicious party can corrupt a message, keyed by the cheat
// command's say= argument.
func dataCorruptions() map[string]func([]byte) []byte {
	return map[string]func([]byte) []byte{
		"nothing": func([]byte) []byte { return nil },
		"ones": func(data []byte) []byte {
			return []byte(strings.Repeat("\xff", len(data)))
		},
		"twice": func(data []byte) []byte { return slices.Concat(data, data) },
	}
}

func (s *scenario) cheat(t *testing.T, d *datadriven.TestData) {
	name, at, to := positionalArgs(d)[0], stringArg(d, "round", ""), party.Everybody
	if recipient := stringArg(d, "to", schema.All); recipient != schema.All {
		to, _ = s.roster.Index(recipient)
	}
	change, known := dataCorruptions()[stringArg(d, "say", "")]
	if !known {
		d.Fatalf(t, "unknown value of say")
	}
	s.cheats[name] = func(round string, chunk party.Chunk) party.Chunk {
		if round == at && chunk.To == to {
			chunk.Data = change(chunk.Data)
		}
		return chunk
	}
}

package blackbox_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// session6 is a test session that generates its own key. It defaults to protocol 6, one period, a
// 512-bit key and, for the flow method, two iterations with δ = 0.5.
type session6 struct {
	*consortium
	t       *testing.T
	ledgers []*ledger.Ledger
	configs []propagate.Config
}

func newSession6(t *testing.T, ledgers []*ledger.Ledger, change func(*schema.PropagateManifest)) *session6 {
	var names []string
	for _, l := range ledgers {
		names = append(names, l.Bank)
	}
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		t.Fatal(err)
	}
	rules := ledgers[0].Rules
	m := schema.PropagateManifest{Version: schema.ManifestVersion3, Session: "run", Roster: roster.Digest(), Periods: 1,
		KeyBits: 512, Threshold: uint32(len(names)-1) / 2, MaxEdges: schema.MaxEdges1, AlertShare: 100_000,
		OwnFunds: rules.OwnFunds, Outside: rules.Outside, LeaveOut: rules.LeaveOut, ScoreBits: 24, WeightBits: 28}
	m.Delta = []uint64{fixed.Delta(0.5, 28), fixed.Delta(0.5, 28)}
	if rules.Neighbourhood {
		m.Neighbourhood, m.Delta = true, nil
		m.ScoreBits, m.WeightBits = 44, 40
	}
	if change != nil {
		change(&m)
	}
	s := &session6{consortium: &consortium{roster: roster, ids: ids}, t: t, ledgers: ledgers}
	for _, l := range ledgers {
		s.configs = append(s.configs, propagate.Config{Manifest: m, Roster: roster, Ledger: l})
	}
	return s
}

// reader starts member on log. If member is -1, it starts an auditor.
func (s *session6) reader(log *partytest.Log, member int, alter alteration) *partytest.Reader {
	r := partytest.NewReader(log, s.altered(s.t, member, s.configs[max(member, 0)], alter))
	s.t.Cleanup(r.Close)
	return r
}

// readers starts every member, followed by an auditor. If given, alter[i] modifies member i's
// messages.
func (s *session6) readers(log *partytest.Log, alter ...alteration) (readers []*partytest.Reader) {
	alter = append(alter, make([]alteration, len(s.configs))...)
	for member := range s.configs {
		readers = append(readers, s.reader(log, member, alter[member]))
	}
	return append(readers, s.reader(log, -1, nil))
}

// until runs the session up to the start of round and returns its log. Once the log contains the
// randomized sealing secrets, the rest of the session is deterministic.
func (s *session6) until(round string) *partytest.Log {
	log := s.log(s.t)
	advanceTo(s.t, round, s.readers(log)...)
	return log
}

func (s *session6) copyOf(log *partytest.Log) *partytest.Log {
	copied := s.log(s.t)
	relay(s.t, log, copied, func(schema.Slot) bool { return true })
	return copied
}

// relay copies the records whose slots are chosen from one log to another. It fails t if the logs
// have different records in such a slot.
func relay(t *testing.T, from, to *partytest.Log, chosen func(schema.Slot) bool) {
	t.Helper()
	for _, subject := range from.Order {
		slot, err := schema.ParseSubject(subject)
		if err == nil && chosen(slot) {
			err = to.Put(subject, from.Records[subject])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// finish runs readers to completion and returns their results.
func (s *session6) finish(readers ...*partytest.Reader) (done []*propagate.Done) {
	s.t.Helper()
	advanceTo(s.t, "done", readers...)
	for _, r := range readers {
		done = append(done, r.Machine.Round().(*propagate.Done))
	}
	return done
}

// randomLedgers returns ledgers with random scores and payments. Every tenth account is marked as
// reported, alternately in risk_score and private_score. Bank i has accounts + 10·i accounts.
func randomLedgers(t *testing.T, banks, accounts int, neighbourhood bool) []*ledger.Ledger {
	random := rand.New(rand.NewPCG(uint64(banks), 6))
	names, scores, rows := make([]string, banks), make([]string, banks), make([]string, banks)
	for i := range names {
		names[i] = fmt.Sprintf("bank%02d", i)
		for a := range accounts + 10*i {
			sent, private := math.Pow(random.Float64(), 2), ""
			switch a % 20 {
			case 0:
				sent = 1
			case 10:
				private = "1"
			}
			scores[i] += fmt.Sprintf("a%03d,%v,%s\n", a, sent, private)
		}
	}
	for range 2 * banks * accounts {
		from, to := random.IntN(banks), random.IntN(banks)
		row := fmt.Sprintf("a%03d,%s,a%03d,%s,%d\n",
			random.IntN(accounts), names[from], random.IntN(accounts), names[to], 1+random.IntN(5000))
		rows[from] += row
		if from != to {
			rows[to] += row
		}
	}
	rules := ledger.Rules{Reconcile: true, Neighbourhood: neighbourhood, OwnFunds: !neighbourhood}
	var ledgers []*ledger.Ledger
	for i, name := range names {
		l, err := ledgertest.Read(rules, name, names,
			ledger.File{Data: []byte("id,risk_score,private_score\n" + scores[i])},
			ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\n" + rows[i])})
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	return ledgers
}

// checkAgainstPlain checks that the banks' results match the unencrypted computation.
func (s *session6) checkAgainstPlain(done []*propagate.Done) {
	s.t.Helper()
	share := float64(s.configs[0].Manifest.AlertShare) / schema.ShareUnit
	options := plain.Options{Delta: []float64{0.5, 0.5}, Periods: 1, AlertShare: share}
	for i, want := range plain.Join(s.ledgers).Run(options) {
		if len(done[i].Scores) != len(want.Scores) {
			s.t.Fatalf("%s has %d scores: %v", want.Bank, len(done[i].Scores), done[i].Err)
		}
		for k, score := range want.Scores {
			got := done[i].Scores[k]
			distance := math.Abs(got.Final-score.Final) + math.Abs(got.G-score.G)/max(1, score.G)
			if got.ID != score.ID || got.Basis() != score.Basis() || !(distance <= 1e-4) {
				s.t.Errorf("%s has %+v, want %+v", want.Bank, got, score)
			}
		}
	}
}

func TestAlertsEqualPlain(t *testing.T) {
	long.NoRace(t)
	forEachOwnKeyVersion(t, testAlertsEqualPlain)
}

func testAlertsEqualPlain(t *testing.T, version uint8) {
	for _, test := range []struct {
		banks, threshold int
		neighbourhood    bool
		share            uint32
	}{
		{3, 1, false, 100_000}, {4, 1, true, 20_000}, {5, 2, true, 100_000}, {5, 1, false, schema.ShareUnit},
		{3, 1, true, 0}, // without alert_share, scores are decrypted as in protocol 5
	} {
		if long.Sampled() && test.banks > 4 {
			continue
		}
		s := newSession6(t, randomLedgers(t, test.banks, 45, test.neighbourhood), func(m *schema.PropagateManifest) {
			m.Version = version
			m.Threshold, m.AlertShare = uint32(test.threshold), test.share
			if !long.Enabled() && !test.neighbourhood { // the neighbourhood method needs more bits per score
				m.KeyBits = 256
			}
		})
		done := s.finish(s.readers(s.log(t))...)
		s.checkAgainstPlain(done)
		auditor := done[test.banks]
		if auditor.Key.ID != done[0].Key.ID || auditor.Key.Key.Threshold != test.threshold || done[0].Key.Share != nil {
			t.Errorf("%+v: the auditor has the key %+v", test, auditor.Key)
		}
		if (auditor.Report.Alerts == nil) != (test.share == 0) {
			t.Errorf("%+v: the auditor counts %v", test, auditor.Report.Alerts)
		}
		for i, count := range auditor.Report.Alerts {
			joint := slices.DeleteFunc(slices.Clone(done[i].Scores), func(s ledger.Score) bool {
				filler := test.share == schema.ShareUnit && s.Initial == 1 // chosen, since the budget covers it
				return s.Local && !filler
			})
			if count.Released != len(joint) || count.Released > count.Budget || count.Accounts != len(done[i].Scores) {
				t.Errorf("%+v: the auditor counts %+v, the bank has %d alerts", test, count, len(joint))
			}
		}
	}
}

// The bound on alert values must hold even if the ledgers disagree wildly: the hub's bank records
// 10^14 for each payment, and the payers' bank one cent. Charlie has no accounts.
func TestAlertOfTheLargestHub(t *testing.T) {
	long.NoRace(t)
	banks := [3]books{{accounts: "h,0.9\nk,0.5\nl,0.4\n"}}
	for i := range 4 {
		banks[1].accounts += fmt.Sprintf("x%d,0.9\n", i)
		banks[1].transactions += fmt.Sprintf("x%d,bob,h,alice,0.01,0,\n", i)
		banks[0].transactions += fmt.Sprintf("x%d,bob,h,alice,100000000000000,0,\n", i)
	}
	s := newSession6(t, readBooks(t, neighbourhood(0), banks), func(m *schema.PropagateManifest) {
		m.Version = schema.ManifestVersion5
		m.AlertShare = schema.ShareUnit
	})
	done := s.finish(s.readers(s.log(t))...)
	s.checkAgainstPlain(done)
	if g := done[0].Scores[0].G; g < 1e4 {
		t.Errorf("the hub has g = %v", g)
	}
}

func TestWithheldAccountsAreNotAlerts(t *testing.T) {
	long.NoRace(t)
	payment := paymentFromBob("a", "5")
	banks := [3]books{{"a,0.9\nb,0.1\nc,0.05\n", payment, ""}, {"x,0.8\n", payment, ""}}
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		s := newSeededSession(t, version, readBooks(t, protocol5(), banks), func(m *schema.PropagateManifest) {
			m.MinSources = 2
		})
		done := s.finish(s.readers(s.log(t))...)[0]
		if a, b := done.Scores[0], done.Scores[1]; a.Basis() != ledger.BasisAlone || b.Basis() != ledger.BasisJoint {
			t.Errorf("%+v", done.Scores)
		}
	})
}

// Repeating a session on an empty log must generate a new key, even with the same identities and
// data.
func TestEveryRunHasItsOwnKey(t *testing.T) {
	long.NoRace(t)
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		s := newSession6(t, randomLedgers(t, 3, 2, false), func(m *schema.PropagateManifest) {
			m.Version = version
			m.AlertShare, m.KeyBits = 0, 256
		})
		first := s.finish(s.readers(s.log(t))...)
		second := s.finish(s.readers(s.log(t))...)
		if first[0].Key.Key.N.Cmp(second[0].Key.Key.N) == 0 {
			t.Error("two runs have one modulus")
		}
		config := s.configs[0]
		config.Key = first[0].Key.Key
		if config.Validate() == nil {
			t.Error("a session takes the key of another")
		}
	})
}

func TestMismatchEndsTheSessionBeforeTheKey(t *testing.T) {
	banks := [3]books{{"a,0.9\n", paymentFromBob("a", "5"), ""}, {"x,0.8\n", paymentFromBob("a", "6"), ""}}
	s := newSession6(t, readBooks(t, protocol5(), banks), func(m *schema.PropagateManifest) { m.FailOnMismatch = true })
	readers := s.readers(s.log(t))
	errs := runErrors(readers...)
	if _, ok := propagate.Unaccepted(readers[0].Machine); !ok || party.VerdictOf(errs[0]) != party.VerdictRefused {
		t.Errorf("alice ends in %s: %v", readers[0].Machine.Name(), errs[0])
	}
	if name := readers[2].Machine.Name(); name != "accept" {
		t.Errorf("charlie has come to %s", name)
	}
}

// Bob is repeatedly killed mid-round and restarted, while two copies of alice run throughout. A
// fault-free session with the same sealing secrets must write identical parts. Bob is killed about
// every fifth round, or up to once per round if slow tests are enabled.
func TestKillsAndTwinsWithAlerts(t *testing.T) {
	long.Gate(t)
	forEachOwnKeyVersion(t, testKillsAndTwins)
}

func testKillsAndTwins(t *testing.T, version uint8) {
	s := newSession6(t, randomLedgers(t, 3, 8, false), func(m *schema.PropagateManifest) {
		m.Version = version
		m.KeyBits = 256
	})
	log := s.log(t)
	readers := append(s.readers(log), s.reader(log, 0, nil))
	var sealed *partytest.Log
	stride := 5
	if long.Enabled() {
		stride = 1
	}
	for killed, steps := -stride, 0; !readers[1].Machine.Done(); steps++ {
		for _, r := range readers {
			if _, err := r.Step(); err != nil {
				t.Fatal(r.Machine.Name(), err)
			}
		}
		if sealed == nil && readers[1].Machine.Name() == "match" {
			sealed = s.copyOf(log)
		}
		if number := readers[1].Machine.Number(); number >= killed+stride && steps%7 == 0 {
			killed, readers[1] = number, s.reader(log, 1, nil)
			for readers[1].Machine.Number() < number {
				if _, err := readers[1].Step(); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	done := s.finish(readers...)
	s.checkAgainstPlain(done)
	if !slices.Equal(done[0].Scores, done[4].Scores) {
		t.Error("the twins differ")
	}
	s.finish(s.readers(sealed)...)
	for subject, data := range sealed.Records {
		if !strings.HasSuffix(subject, ".head") && !bytes.Equal(data, log.Records[subject]) {
			t.Fatalf("%s differs", subject)
		}
	}
}

// Two of five banks stop in the release round, the first to reveal scores. The others finish, and
// the two get their results from the log later. If a bank stops earlier, the others wait and nobody
// gets a score.
func TestMajorityOpensAlerts(t *testing.T) {
	long.Test(t)
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		s := newSeededSession(t, version, randomLedgers(t, 5, 12, false), nil)
		round := searchRound(version, 3)
		log := s.until(round)
		present := s.readers(s.copyOf(log))[1:]
		if err := errors.Join(runErrors(present...)...); err != nil || present[0].Machine.Name() != round {
			t.Errorf("without a bank the others have come to %s: %v", present[0].Machine.Name(), err)
		}
		all := s.readers(log)[:5]
		advanceTo(t, "release", all...)
		done := s.finish(all[2:]...)
		if want := []string{"bank00", "bank01"}; !slices.Equal(done[0].Report.Excluded, want) {
			t.Errorf("without %v", done[0].Report.Excluded)
		}
		s.checkAgainstPlain(slices.Concat(s.finish(s.reader(log, 0, nil), s.reader(log, 1, nil)), done))
	})
}

// searchRound returns the name of the first round of a step in the search for alerts.
func searchRound(version uint8, step int) string {
	if schema.VersionFeatures(version).Ranks {
		return fmt.Sprintf("rank.%d.1", step)
	}
	return fmt.Sprint("flags.", step)
}

// The top account takes one of three alerts, and seven accounts tie for the other two.
func TestTiedAlertsAreCounted(t *testing.T) {
	long.NoRace(t)
	banks := [3]books{{accounts: "top,0.9\nlow,0.1\nlower,0.05\n"}}
	for i := range 7 {
		banks[0].accounts += fmt.Sprintf("mule%d,0.3\n", i)
	}
	s := newSession6(t, readBooks(t, protocol5(), banks), func(m *schema.PropagateManifest) {
		m.KeyBits, m.AlertShare = 256, 300_000
	})
	got := s.finish(s.readers(s.log(t))...)[3].Report.Alerts[0]
	want := propagate.AlertCount{Bank: "alice", Accounts: 10, Budget: 3, Released: 3, Crowded: 7, Tied: 5}
	if got != want {
		t.Errorf("the auditor counts %+v", got)
	}
}

func TestWorkersDoNotChangeAlerts(t *testing.T) {
	long.Gate(t)
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		s := newSession6(t, randomLedgers(t, 3, 12, true), func(m *schema.PropagateManifest) { m.Version = version })
		alone := s.until("scores.0.0")
		helped := s.copyOf(alone)
		s.finish(s.readers(alone)...)
		s.configs = withWorkers(s.configs, &localWorkers{})
		s.finish(s.readers(helped)...)
		if !alone.Equal(helped) {
			t.Error("workers change the log")
		}
	})
}

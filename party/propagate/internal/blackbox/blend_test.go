package blackbox_test

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/ladder"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// evenBook describes a session in which alice has 40 accounts, a00 to a39, with the same score.
type evenBook struct {
	version    uint8 // 4 by default
	rules      ledger.Rules
	score      float64
	others     string // further rows of alice's accounts
	internal   string // payments between alice's accounts
	paidByBob  int    // number of accounts, counted down from a39, that bob's account x pays
	share      uint32 // alert_share
	minSources uint32
}

// session returns the session in which alice hides reports about her first accounts.
func (b evenBook) session(t *testing.T, reports int) *session6 {
	accounts, payments := "id,risk_score,private_score\n"+b.others, ""
	for i := range 40 {
		private := ""
		if i < reports {
			private = "1"
		}
		accounts += fmt.Sprintf("a%02d,%v,%s\n", i, b.score, private)
		if i >= 40-b.paidByBob {
			payments += paymentFromBob(fmt.Sprintf("a%02d", i), "50")
		}
	}
	const header = "id_source,bank_source,id_destination,bank_destination,amount,period,kind\n"
	alice, err := ledgertest.Read(b.rules, "alice", threeBanks(), ledger.File{Data: []byte(accounts)},
		ledger.File{Data: []byte(header + payments + b.internal)})
	if err != nil {
		t.Fatal(err)
	}
	ledgers := readBooks(t, b.rules, [3]books{1: {"x,0.9\n", payments, ""}})
	ledgers[0] = alice
	return newSeededSession(t, cmp.Or(b.version, schema.ManifestVersion4), ledgers, func(m *schema.PropagateManifest) {
		m.AlertShare = b.share
		m.MinSources = b.minSources
	})
}

// publicView runs s and returns all that its log shows about the alert values: alice's counts, and
// the number of flags that are set in each round.
func publicView(s *session6) (propagate.AlertCount, []int) {
	var shares [3][][]byte // by member and round
	record := func(member int) alteration {
		return func(round string, chunk party.Chunk) party.Chunk {
			if strings.HasPrefix(round, "flags.") {
				shares[member] = append(shares[member], chunk.Data)
			}
			return chunk
		}
	}
	done := s.finish(s.readers(s.log(s.t), record(0), record(1), record(2))...)
	if done[0].Err != nil {
		s.t.Fatal(done[0].Err)
	}
	set := make([]int, len(shares[0]))
	for i := range set {
		flags, err := ladder.Sharing{Parties: 3, Threshold: 1}.Open([][]byte{shares[0][i], shares[1][i], shares[2][i]})
		if err != nil {
			s.t.Fatal(err)
		}
		for _, b := range flags {
			set[i] += bits.OnesCount8(b)
		}
	}
	return done[3].Report.Alerts[0], set
}

// Nearly all of alice's accounts land on one step, so an account that is missing there would stand
// out. The log must show the same with seven hidden reports as with none.
func TestFlagsDoNotCountHiddenReports(t *testing.T) {
	long.NoRace(t)
	flow, around := protocol5(), neighbourhood(0)
	var ring string // among the accounts that are never reported
	for i := range 33 {
		ring += fmt.Sprintf("a%02d,alice,a%02d,alice,50,0,\n", 7+i, 7+(i+1)%33)
	}
	for name, book := range map[string]evenBook{
		"neighbourhood":          {rules: around, share: 100_000},
		"neighbourhood, scaled":  {rules: around, score: 0.01, others: "low,0,\n", paidByBob: 2, share: 100_000},
		"neighbourhood, all":     {rules: around, score: 0.01, others: "low,0,\n", share: schema.ShareUnit},
		"neighbourhood, sources": {rules: around, score: 0.01, paidByBob: 5, share: 100_000, minSources: 2},
		"flow":                   {rules: flow, paidByBob: 2, share: 100_000},
		"flow, scaled":           {rules: flow, score: 0.01, internal: ring, paidByBob: 2, share: 100_000},
		"flow, all":              {rules: flow, score: 0.01, others: "low,0.001,\n", share: schema.ShareUnit},
		"flow, sources":          {rules: flow, score: 0.01, paidByBob: 5, share: 100_000, minSources: 2},
	} {
		t.Run(name, func(t *testing.T) {
			if !strings.HasSuffix(name, "scaled") {
				long.Test(t)
			}
			wantCount, wantFlags := publicView(book.session(t, 0))
			count, flags := publicView(book.session(t, 7))
			if count != wantCount || !slices.Equal(flags, wantFlags) {
				t.Errorf("with reports: %+v, %v\nwithout: %+v, %v", count, flags, wantCount, wantFlags)
			}
		})
	}
}

// A bank cannot foresee what other banks add to its values. If they lift every account but the
// reported ones to the same step, the counts still show how many are missing.
func TestFlagsCountAccountsThatNoBankLifts(t *testing.T) {
	long.Test(t)
	count, _ := publicView(evenBook{rules: neighbourhood(0), paidByBob: 33, share: 100_000}.session(t, 7))
	if missing := count.Accounts - count.Crowded; missing != 7 {
		t.Errorf("%d accounts are missing from the crowded step: %+v", missing, count)
	}
}

// Two accounts have joint risk, and the rest tie for the other alerts. Reported accounts win some
// of these ties, but keep their local scores, and displace neither of the two.
func TestReportedAccountsWinOnlyTies(t *testing.T) {
	long.Test(t)
	for _, rules := range []ledger.Rules{protocol5(), neighbourhood(0)} {
		// The budget of 20 exceeds the 10 accounts that are not reported.
		s := evenBook{version: 5, rules: rules, score: 0.01, paidByBob: 2, share: 500_000}.session(t, 30)
		done := s.finish(s.readers(s.log(t))...)
		if released := done[3].Report.Alerts[0].Released; released != 20 || done[0].Err != nil {
			t.Fatalf("%d scores are released: %v", released, done[0].Err)
		}
		options := plain.Options{Delta: []float64{0.5, 0.5}, Periods: 1, AlertShare: 0.5}
		for i, want := range plain.Join(s.ledgers).Run(options)[0].Scores {
			got := done[0].Scores[i]
			tied := 30 <= i && i < 38
			if distance := got.Final - want.Final; distance*distance > 1e-8 || (!tied && got.Local != want.Local) {
				t.Errorf("%+v, want %+v", got, want)
			}
		}
	}
}

// Alice's accounts share a payer, which has so many other payees that it relays almost nothing.
// Her own data overstate their values, but the reported accounts must not take their alerts.
func TestReportedAccountsStayBelowAlerts(t *testing.T) {
	long.NoRace(t)
	var banks [3]books
	for i := range 20 {
		banks[0].accounts += fmt.Sprintf("a%02d,%v\n", i, 0.5+float64(i)/1000)
		banks[0].transactions += paymentFromBob(fmt.Sprintf("a%02d", i), "50")
	}
	banks[0].accounts += "r1,1\nr2,1\n"
	banks[1] = books{"x,0\ny,0\n", banks[0].transactions + "x,bob,y,bob,1000000000,0,\n", ""}
	s := newSeededSession(t, schema.ManifestVersion5, readBooks(t, neighbourhood(0), banks), nil)
	s.checkAgainstPlain(s.finish(s.readers(s.log(t))...))
}

// A session keeps the rule with which it began. The digests are those of release 0.9.0, in which
// reported accounts had the value 0. Alice writes her header as that release did, and a restarted
// party must then write the rest of that release's log.
func TestSessionKeepsItsRuleForReports(t *testing.T) {
	long.NoRace(t)
	asReleased := tamper("agree", 0, func(data []byte) []byte {
		data[27] ^= 1
		return data
	})
	for digest, rules := range map[string]ledger.Rules{
		"601bda251a24e9540924c66c7d41a286ca71037fc2d40d39b7acf07a196e36c4": protocol5(),
		"0371b8d03374bc4a879087c53acca241b9a158f2c81e0f38423b978b7840ee50": neighbourhood(0),
	} {
		s := evenBook{rules: rules, score: 0.01, paidByBob: 2, share: 100_000}.session(t, 7)
		log := s.log(t)
		advanceTo(t, "match", s.readers(log, asReleased)...)
		done := s.finish(s.readers(log)...)
		if got := logDigest(log); got != digest || done[0].Err != nil {
			t.Errorf("the digest of the log is %s, want %s: %v", got, digest, done[0].Err)
		}
	}
}

// All parties restart before and after the values of the reported accounts are encrypted.
func TestRestartKeepsReportsBlended(t *testing.T) {
	long.Test(t)
	s := evenBook{version: 5, rules: protocol5(), score: 0.01, paidByBob: 2, share: 500_000}.session(t, 30)
	steady, restarted := s.log(t), s.log(t)
	want := s.finish(s.readers(steady)...)[0]
	for _, round := range []string{"match", "final", "deal", "rank.2.1", "release"} {
		advanceTo(t, round, s.readers(restarted)...)
	}
	got := s.finish(s.readers(restarted)...)[0]
	if logDigest(restarted) != logDigest(steady) || got.Err != nil || !slices.Equal(got.Scores, want.Scores) {
		t.Errorf("after restarts, alice has %v, %v", got.Scores, got.Err)
	}
}

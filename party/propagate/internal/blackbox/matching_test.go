package blackbox_test

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

func threeBanks() []string { return []string{"alice", "bob", "charlie"} }

// books holds the CSV rows of a bank's input files. Payment rows end with the amount, period and
// kind.
type books struct{ accounts, transactions, margin string }

func protocol5() ledger.Rules {
	return ledger.Rules{OwnFunds: true, Outside: true, LeaveOut: []string{"wages"}, Reconcile: true}
}

// readBooks parses banks into ledgers for alice, bob and charlie.
func readBooks(t tb, rules ledger.Rules, banks [3]books) []*ledger.Ledger {
	t.Helper()
	const header = "id_source,bank_source,id_destination,bank_destination,amount,period,kind\n"
	var ledgers []*ledger.Ledger
	for i, b := range banks {
		l, err := ledger.Files{
			Accounts:     ledger.File{Data: []byte("id,risk_score\n" + b.accounts)},
			Transactions: ledger.File{Data: []byte(header + b.transactions)},
			Margin:       ledger.File{Data: []byte(header + b.margin)},
		}.Read(rules, threeBanks()[i], threeBanks())
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	return ledgers
}

// paymentToBob returns a CSV row in which alice's account payer pays bob's account x.
func paymentToBob(payer string, amount int, kind string) string {
	return fmt.Sprintf("%s,alice,x,bob,%d,0,%s\n", payer, amount, kind)
}

// trial is the outcome of a three-bank session, which defaults to one iteration with δ = 0.5.
type trial struct {
	machines []*party.Machine
	errs     []error
	sent     int // number of encrypted scores that alice and charlie sent to other banks
}

// runTrial runs a three-bank session. If non-nil, change modifies the manifest and lie modifies
// bob's messages.
func runTrial(t *testing.T, ledgers []*ledger.Ledger, change func(*schema.PropagateManifest), lie alteration) *trial {
	t.Helper()
	return runTrialIn(t, schema.ManifestVersion2, ledgers, change, lie)
}

// runTrialIn is like runTrial, but passes version to consortiumFor.
func runTrialIn(t *testing.T, version uint8, ledgers []*ledger.Ledger, change func(*schema.PropagateManifest),
	lie alteration) *trial {
	t.Helper()
	c, r := consortiumFor(t, version, threeBanks(), 256), new(trial)
	width := cmp.Or(c.ownKeyBits, 512) / 4 // of a ciphertext, in bytes
	log := c.log(t)
	var readers []*partytest.Reader
	for i, config := range c.configs(ledgers, 1, 0.5) {
		if change != nil {
			change(&config.Manifest)
		}
		alter := lie
		if i != 1 {
			alter = func(round string, chunk party.Chunk) party.Chunk {
				if strings.HasPrefix(round, "scores") && chunk.To != i {
					r.sent += len(chunk.Data) / width
				}
				return chunk
			}
		}
		r.machines = append(r.machines, c.altered(t, i, config, alter))
		readers = append(readers, partytest.NewReader(log, r.machines[i]))
	}
	r.errs = runErrors(readers...)
	return r
}

func (r *trial) done(t *testing.T, bank int) *propagate.Done {
	t.Helper()
	done, ok := r.machines[bank].Round().(*propagate.Done)
	if !ok {
		t.Fatal("no result:", r.errs)
	}
	return done
}

// Bob's account x receives 100 from account b (score 0.2). Each case varies how the two banks
// record further payments from account a (score 1).
func TestMatchingRules(t *testing.T) {
	long.Gate(t)
	forVersionAnd4(t, schema.ManifestVersion2, testMatchingRules)
}

func testMatchingRules(t *testing.T, version uint8) {
	pay, wages := paymentToBob("a", 100, ""), paymentToBob("a", 700, "wages")
	const counted, ignored, unconfirmed = 0.3, 0.1, 0.05
	for name, c := range map[string]struct {
		payer, payerMargin, payee, payeeMargin string
		score, protocol4                       float64
		sent                                   int     // number of scores sent in addition to account b's
		edges, money                           float64 // fractions of edges and money that bob finds unmatched
	}{
		"agreed":                   {pay, "", pay, "", counted, counted, 1, 0, 0},
		"fee":                      {paymentToBob("a", 115, ""), "", pay, "", counted, ignored, 1, 0, 0},
		"another case":             {pay, "", paymentToBob("A", 100, ""), "", counted, ignored, 1, 0, 0},
		"a row in another case":    {pay + "a,alice,X,bob,1,0,\n", "", pay, "", counted, counted, 1, 0, 0},
		"a margin in another case": {pay, "a,alice,X,bob,1,0,\n", pay, paymentToBob("A", 1, ""), counted, counted, 1, 0, 0},
		"only the payee":           {"", "", pay, "", unconfirmed, ignored, 0, 0.5, 0.5},
		"only the payer":           {pay, "", "", "", ignored, ignored, 0, 0.5, 0},
		"left last month":          {"", pay, pay, "", counted, ignored, 1, 0, 0},
		"arrives next month":       {pay, "", "", pay, ignored, ignored, 0, 0, 0},
		"one more arrives late":    {pay + pay, "", pay, pay, counted, ignored, 1, 0, 0},
		"both margins":             {"", pay, "", pay, ignored, ignored, 0, 0, 0},
		"the payer's margin":       {"", pay, "", "", ignored, ignored, 0, 0, 0},
		"the payee's margin":       {"", "", "", pay, ignored, ignored, 0, 0, 0},
		"wages beside a payment":   {wages + pay, "", pay + wages, "", counted, ignored, 1, 0, 0},
		"wages at the payer":       {wages, "", pay, "", ignored, ignored, 0, 0, 0},
		"wages at the payee":       {pay, "", wages, "", ignored, ignored, 0, 0, 0},
		"late wages":               {"", wages, pay, "", ignored, ignored, 0, 0, 0},
		"wages and a late payment": {wages, pay, wages + pay, "", counted, ignored, 1, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			other, rules := paymentToBob("b", 100, ""), protocol5()
			banks := [3]books{{"a,1\nb,0.2\n", other + c.payer, c.payerMargin}, {"x,0\n", other + c.payee, c.payeeMargin}}
			r := runTrialIn(t, version, readBooks(t, rules, banks), nil, nil)
			bob := r.done(t, 1)
			edges, money := bob.Report.Matching.Peers[0].Unmatched()
			if !(math.Abs(bob.Scores[0].Final-c.score) <= 1e-9) || r.sent != 1+c.sent || edges != c.edges || money != c.money {
				t.Errorf("score %v, %d sent, unmatched %v and %v", bob.Scores[0].Final, r.sent, edges, money)
			}
			if theirs, _ := r.done(t, 0).Report.Matching.Peers[0].Unmatched(); theirs != edges {
				t.Errorf("alice finds %v of the edges unmatched", theirs)
			}
			if version == schema.ManifestVersion4 {
				return // the remaining sessions have versions 2 and 1
			}
			compareWithPlain(t, readBooks(t, rules, banks), 1, []float64{0.5})
			rules.Reconcile = false
			if got := runTrial(t, readBooks(t, rules, banks), nil, nil).done(t, 1).Scores[0].Final; !(math.Abs(got-c.protocol4) <= 1e-9) {
				t.Errorf("protocol 4 gives %v", got)
			}
		})
	}
}

// randomBooks generates random payments in two periods. If agree is false, the two banks may record
// a payment differently.
func randomBooks(t *rapid.T, agree bool) (banks [3]books) {
	for i := range banks {
		banks[i] = books{accounts: "a,0.9\nC,0.6\nb,0.3\n", transactions: fmt.Sprintf("a,%s,b,%[1]s,5,1,\n", threeBanks()[i])}
	}
	draw := func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "choice") }
	for range draw(20) {
		from, to := draw(3), draw(3)
		payer, payee := draw(3), draw(3)
		amount, period := 1+draw(50), draw(2)
		for _, bank := range []int{from, to} {
			file, fee, kind := &banks[bank].transactions, 0, ""
			ids := "aCb"
			if !agree {
				ids = []string{ids, "AcB"}[draw(2)]
				file = []*string{file, file, &banks[bank].margin, new(string)}[draw(4)]
				fee, kind = draw(3)/2, []string{"", "", "wages"}[draw(3)]
			}
			pair := fmt.Sprintf("%c,%s,%c,%s", ids[payer], threeBanks()[from], ids[payee], threeBanks()[to])
			*file += fmt.Sprintf("%s,%d,%d,%s\n", pair, amount+fee, period, kind)
		}
	}
	return banks
}

func randomRules(t *rapid.T) ledger.Rules {
	rules := protocol5()
	rules.OwnFunds, rules.Outside = rapid.Bool().Draw(t, "own funds"), rapid.Bool().Draw(t, "outside")
	return rules
}

func TestRandomBooks(t *testing.T) {
	long.NoRace(t)
	checkSessions(t, func(t *rapid.T) {
		compareWithPlain(t, readBooks(t, randomRules(t), randomBooks(t, false)), 2, []float64{0.5})
	})
}

func TestAgreeingBooksScoreAsInProtocol4(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules, banks := randomRules(t), randomBooks(t, true)
		current := plain.Propagate(readBooks(t, rules, banks), []float64{0.8, 0.5}, 2)
		rules.Reconcile = false
		if old := plain.Propagate(readBooks(t, rules, banks), []float64{0.8, 0.5}, 2); !reflect.DeepEqual(old, current) {
			t.Fatal(current, "want", old)
		}
	})
}

func limitUnmatched(share uint32) func(*schema.PropagateManifest) {
	return func(m *schema.PropagateManifest) { m.LimitUnmatched, m.MaxUnmatched = true, share }
}

// Half of the edges between alice and bob are unmatched, which is three quarters of the money in
// bob's view. If either bank refuses, charlie must not send scores, although his own edges match.
func TestMaxUnmatched(t *testing.T) {
	const third = "p,charlie,x,bob,1,0,\n"
	ledgers := readBooks(t, protocol5(), [3]books{{"a,1\n", paymentToBob("a", 10, ""), ""},
		{"x,0\n", paymentToBob("a", 10, "") + paymentToBob("b", 30, "") + third, ""}, {"p,1\n", third, ""}})
	for share, want := range map[uint32][3]bool{750_000: {}, 749_999: {1: true}, 500_000: {1: true}, 499_999: {true, true}} {
		r := runTrial(t, ledgers, limitUnmatched(share), nil)
		var refused [3]bool
		for i, err := range r.errs {
			refused[i] = party.VerdictOf(err) == party.VerdictRefused
		}
		m, stopped := propagate.Unaccepted(r.machines[1])
		if refused != want || stopped != want[1] || stopped != (r.sent == 0) || (stopped && m.Peers[0].OnlyHere != 1) {
			t.Errorf("limit %d: %v, %d scores sent, %+v", share, r.errs, r.sent, m)
		}
	}
}

func TestMismatchFailAcceptsTheMargin(t *testing.T) {
	strict := func(m *schema.PropagateManifest) { m.FailOnMismatch = true }
	pay := paymentToBob("a", 10, "")
	runTrial(t, readBooks(t, protocol5(), [3]books{{"a,1\n", "", pay}, {"x,0\n", pay, ""}}), strict, nil).done(t, 1)
	r := runTrial(t, readBooks(t, protocol5(), [3]books{{"a,1\n", pay + pay, ""}, {"x,0\n", pay, ""}}), strict, nil)
	if party.VerdictOf(r.errs[1]) != party.VerdictRefused {
		t.Errorf("different amounts: %v", r.errs)
	}
}

func TestMixedVersionsBlameNobody(t *testing.T) {
	c := newConsortium(t, threeBanks(), 512)
	configs := c.configs(readBooks(t, protocol5(), [3]books{}), 1, 0.5)
	configs[2] = c.configs(readBooks(t, ledger.Rules{}, [3]books{}), 1, 0.5)[2]
	log := c.log(t)
	var readers []*partytest.Reader
	for i, config := range configs {
		readers = append(readers, partytest.NewReader(log, c.machine(t, i, config)))
	}
	for i, err := range runErrors(readers...) {
		if party.VerdictOf(err) != party.VerdictDisagree {
			t.Errorf("%s: %v", threeBanks()[i], err)
		}
	}
}

// Versions 3 and 4 have the same terms, but a bank must not run without the verification while the
// others expect it.
func TestMixedVersions3And4BlameNobody(t *testing.T) {
	s := newSeededSession(t, schema.ManifestVersion4, readBooks(t, protocol5(), [3]books{}), nil)
	s.configs[2].Manifest.Version = schema.ManifestVersion3
	for i, err := range runErrors(s.readers(s.log(t))[:3]...) {
		if party.VerdictOf(err) != party.VerdictDisagree {
			t.Errorf("%s: %v", threeBanks()[i], err)
		}
	}
}

func TestChangedMarginIsChangedInput(t *testing.T) {
	c, pay := newConsortium(t, threeBanks(), 512), paymentToBob("a", 10, "")
	banks, log := [3]books{{"a,1\n", "", pay}, {"x,0\n", pay, ""}}, c.log(t)
	if _, err := c.run(t, log, c.configs(readBooks(t, protocol5(), banks), 1, 0.5)); err != nil {
		t.Fatal(err)
	}
	for margin, want := range map[string]party.Verdict{pay + pay: party.VerdictDone, "": party.VerdictInput} {
		banks[0].margin = margin
		err := partytest.Run(log, c.machine(t, 0, c.configs(readBooks(t, protocol5(), banks), 1, 0.5)[0]))
		if party.VerdictOf(err) != want {
			t.Errorf("restarted with %q: %v", margin, err)
		}
	}
}

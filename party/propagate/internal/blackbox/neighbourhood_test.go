package blackbox_test

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// neighbourhood returns rules for the neighbourhood method. minAmount is in whole currency units.
func neighbourhood(minAmount uint64) ledger.Rules {
	return ledger.Rules{LeaveOut: []string{"wages"}, Reconcile: true, Neighbourhood: true,
		MinAmount: fixed.Units(10_000 * minAmount)}
}

// paymentFromBob returns a CSV row in which bob's account x pays alice's account payee.
func paymentFromBob(payee, amount string) string {
	return fmt.Sprintf("x,bob,%s,alice,%s,0,\n", payee, amount)
}

// inOnePeriod returns books with all payments in period 0.
func inOnePeriod(banks [3]books) [3]books {
	first := strings.NewReplacer(",1,\n", ",0,\n", ",1,wages", ",0,wages")
	for i, b := range banks {
		banks[i].transactions, banks[i].margin = first.Replace(b.transactions), first.Replace(b.margin)
	}
	return banks
}

func TestNeighbourhoodOfRandomBooks(t *testing.T) {
	long.NoRace(t)
	checkSessions(t, func(t *rapid.T) {
		rules := neighbourhood(rapid.SampledFrom([]uint64{0, 20}).Draw(t, "min_amount"))
		compareWithPlain(t, readBooks(t, rules, inOnePeriod(randomBooks(t, false))), 1, nil)
	})
}

// Bob's account x pays alice's account a, whose score is 1. The same matching rules must apply when
// a score propagates backwards, from payee to payer.
func TestMatchingRulesBackwards(t *testing.T) {
	pay, wages := paymentFromBob("a", "100"), "x,bob,a,alice,100,0,wages\n"
	for name, c := range map[string]struct {
		alice, aliceMargin, bob, bobMargin string
		g                                  float64
	}{
		"agreed":             {pay, "", pay, "", 1},
		"fee":                {paymentFromBob("a", "6.25"), "", pay, "", 2}, // g = (100/6.25)^(1/4)
		"another case":       {pay, "", paymentFromBob("A", "100"), "", 1},
		"only the payer":     {"", "", pay, "", 0},
		"only the payee":     {pay, "", "", "", 0},
		"left next month":    {pay, "", "", pay, 0},
		"wages at the payee": {wages, "", pay, "", 0},
		"no such account":    {"", paymentFromBob("gone", "100"), paymentFromBob("gone", "100"), "", 0},
		"arrives next month": {"a,alice,b,alice,100,0,\n", pay, pay, "", 1},
	} {
		ledgers := readBooks(t, neighbourhood(0), [3]books{{"a,1\nb,0\n", c.alice, c.aliceMargin}, {"x,0\n", c.bob, c.bobMargin}})
		if got := runTrial(t, ledgers, nil, nil).done(t, 1).Scores[0].G; !(math.Abs(got-c.g) <= 1e-9) {
			t.Errorf("%s: g is %v, want %v", name, got, c.g)
		}
		compareWithPlain(t, ledgers, 1, nil)
	}
}

// Bob probes the score (0.7) of alice's account a by paying it from a new account. The only other
// edge of a has weight 30.
func TestProbe(t *testing.T) {
	long.Gate(t)
	forVersionAnd4(t, schema.ManifestVersion2, testProbe)
}

func testProbe(t *testing.T, version uint8) {
	const other = "a,alice,b,alice,900,0,\n"
	for name, c := range map[string]struct {
		minAmount          uint64
		alice, margin, bob string
		weight             float64 // weight of the probing edge, or 0 if the probe fails
	}{
		"a cent":                  {0, paymentFromBob("a", "0.01"), "", paymentFromBob("a", "0.01"), 0.1},
		"a cent, with a minimum":  {100, paymentFromBob("a", "0.01"), "", paymentFromBob("a", "0.01"), 0},
		"booked as more":          {100, paymentFromBob("a", "0.01"), "", paymentFromBob("a", "100"), 0},
		"a cent in the margin":    {100, "", paymentFromBob("a", "0.01"), paymentFromBob("a", "100"), 0},
		"made up":                 {100, "", "", paymentFromBob("a", "100"), 0},
		"the minimum, paid truly": {100, paymentFromBob("a", "100"), "", paymentFromBob("a", "100"), 10},
	} {
		banks := [3]books{{"a,0.7\nb,0\n", other + c.alice, c.margin}, {"x,0\n", c.bob, ""}}
		r := runTrialIn(t, version, readBooks(t, neighbourhood(c.minAmount), banks), nil, nil)
		got, want := r.done(t, 1).Scores[0].G, 0.7*math.Sqrt(c.weight/(30+c.weight))
		if !(math.Abs(got-want) <= 1e-9) || (r.sent > 0) != (c.weight > 0) {
			t.Errorf("%s: g is %v, want %v; %d scores sent", name, got, want, r.sent)
		}
	}
}

// Bob's tags claim that his one-cent payment meets min_amount. Alice must still exclude it, based
// on her own ledger.
func TestSenderEnforcesTheMinimum(t *testing.T) {
	forVersionAnd4(t, schema.ManifestVersion2, testSenderEnforcesTheMinimum)
}

func testSenderEnforcesTheMinimum(t *testing.T, version uint8) {
	ledgers := readBooks(t, neighbourhood(100), [3]books{{"a,0.7\n", paymentFromBob("a", "0.01"), ""}, {"x,0\n", paymentFromBob("a", "0.01"), ""}})
	lied := false
	r := runTrialIn(t, version, ledgers, nil, func(round string, chunk party.Chunk) party.Chunk {
		if (round == "agree" || round == "match") && chunk.To == 0 { // version 4 sends the tags in match
			chunk.Data[20] = 1
			lied = true
		}
		return chunk
	})
	if !lied || r.sent != 0 || r.done(t, 0).Report.Peers[0].LeftOut != 1 {
		t.Errorf("lied: %t, %d scores sent, %v", lied, r.sent, r.errs)
	}
}

func TestMinSourcesCountsPayees(t *testing.T) {
	rows := paymentFromBob("a", "5") + paymentFromBob("b", "5") + "y,bob,a,alice,5,0,\n"
	ledgers := readBooks(t, neighbourhood(0),
		[3]books{{"a,0.7\nb,0.1\n", rows, ""}, {"x,0\ny,0\nz,0\n", rows + "z,bob,y,bob,1,0,\n", ""}})
	scores := runTrial(t, ledgers, func(m *schema.PropagateManifest) { m.MinSources = 2 }, nil).done(t, 1).Scores
	for i, withheld := range []bool{false, true, true} { // z's only foreign source is a, via y
		if s := scores[i]; s.Withheld != withheld || (s.G == 0) != withheld {
			t.Errorf("%+v", s)
		}
	}
}

// star returns books in which alice's account hub has an edge with each of bob's accounts. Amounts
// are from a cent to a billion.
func star(leaves int) [3]books {
	var accounts, rows strings.Builder
	random := rand.New(rand.NewPCG(1, 1))
	for i := range leaves {
		fmt.Fprintf(&accounts, "%06d,%d\n", i, random.IntN(2))
		fmt.Fprintf(&rows, "%06d,bob,hub,alice,%.2f,0,\n", i, math.Pow(10, 11*random.Float64()-2))
	}
	return [3]books{{"hub,1\n", rows.String(), ""}, {accounts.String(), rows.String(), ""}}
}

// propagateWith runs a session with a changed manifest, and returns the results of the banks.
func propagateWith(t *testing.T, ledgers []*ledger.Ledger, change func(*schema.PropagateManifest),
	deltas ...float64) []*propagate.Done {
	t.Helper()
	c := newConsortium(t, threeBanks(), 512)
	done, err := c.run(t, c.log(t), c.configsWith(ledgers, change, deltas...))
	if err != nil {
		t.Fatal(err)
	}
	return done[:len(ledgers)]
}

// configsWith returns the configurations for a one-period session, with the size limits lifted and
// change applied to each manifest.
func (c *consortium) configsWith(ledgers []*ledger.Ledger, change func(*schema.PropagateManifest),
	deltas ...float64) []propagate.Config {
	configs := c.configs(ledgers, 1, deltas...)
	for i := range configs {
		configs[i].Manifest.MaxAccounts, configs[i].Manifest.MaxEdges = 0, schema.MaxEdges1
		change(&configs[i].Manifest)
	}
	return configs
}

var hubSize = flag.Int("hub", 500, "neighbours of the hub in TestHubIsPrecise")

func TestHubIsPrecise(t *testing.T) {
	leaves := *hubSize
	ledgers, largest := readBooks(t, neighbourhood(0), star(leaves)), 0.0
	done := propagateWith(t, ledgers, func(*schema.PropagateManifest) {})
	for i, want := range plain.Propagate(ledgers, nil, 1) {
		for k, s := range want.Scores {
			largest = max(largest, math.Abs(s.G-done[i].Scores[k].G))
		}
	}
	if t.Logf("%d neighbours: g differs by at most %.1e", leaves, largest); largest > 1e-6 || done[0].Scores[0].G < 1 {
		t.Errorf("g differs by %v, and is %v at the hub", largest, done[0].Scores[0].G)
	}
}

func openShare(m *schema.PropagateManifest) { m.OpenShare = 250_000 }

func TestOpenShare(t *testing.T) {
	ledgers := readBooks(t, neighbourhood(0), star(42))
	done := propagateWith(t, ledgers, openShare)
	alone := plain.Alone(ledgers[1], nil).Propagate(nil, 1)[0].Scores
	joint := plain.Propagate(ledgers, nil, 1)[1].Scores
	simulated := plain.Join(ledgers).Run(plain.Options{OpenShare: 0.25})[1].Scores
	opened, lowestOpened, highestClosed := 0, 1.0, 0.0
	for i, s := range done[1].Scores {
		want := joint[i]
		if s.Local {
			want, highestClosed = alone[i], max(highestClosed, alone[i].Final)
		} else {
			opened, lowestOpened = opened+1, min(lowestOpened, alone[i].Final)
		}
		if s.ID != want.ID || !(math.Abs(s.G-want.G) <= 1e-9) ||
			s.Local != simulated[i].Local || !(math.Abs(s.Final-simulated[i].Final) <= 1e-9) {
			t.Errorf("%+v, want %+v; in the clear %+v", s, want, simulated[i])
		}
	}
	if opened != 11 || lowestOpened < highestClosed {
		t.Errorf("%d opened, down to %v alone; a closed one has %v", opened, lowestOpened, highestClosed)
	}
}

// Bob may decrypt 11 of his 42 scores. At 3 scores per ciphertext that allows 4 ciphertexts, so he
// must be blamed for a fifth.
func TestOpeningMoreThanTheShare(t *testing.T) {
	forVersionAnd4(t, schema.ManifestVersion2, testOpeningMoreThanTheShare)
}

func testOpeningMoreThanTheShare(t *testing.T, version uint8) {
	c := consortiumFor(t, version, threeBanks(), 512)
	configs := c.configsWith(readBooks(t, neighbourhood(0), star(42)), openShare)
	for _, more := range []int{0, 1} {
		log, published := c.log(t), 0
		bob := c.altered(t, 1, configs[1], func(round string, chunk party.Chunk) party.Chunk {
			if width := 512 / 8; round == "final" && chunk.To == party.Everybody {
				chunk.Data = slices.Concat(chunk.Data, chunk.Data[:more*width])
				published += len(chunk.Data) / width
			}
			return chunk
		})
		errs := runErrors(partytest.NewReader(log, c.machine(t, 0, configs[0])), partytest.NewReader(log, bob),
			partytest.NewReader(log, c.machine(t, 2, configs[2])))
		if blamed := party.Culprit(errs[0]) == "bob"; published != 4+more || blamed != (more > 0) {
			t.Errorf("%d ciphertexts: %v", published, errs)
		}
	}
}

func TestCrashesWithNoiseAndOpenShare(t *testing.T) {
	long.Test(t)
	rows := paymentFromBob("a", "5") + paymentToBob("b", 7, "")
	third := "x,bob,p,charlie,3,0,\n" // so that the score of x goes to two banks
	ledgers := readBooks(t, neighbourhood(0),
		[3]books{{"a,0.7\nb,0.1\n", rows, ""}, {"x,0.2\ny,0\n", rows + third, ""}, {"p,1\n", third, ""}})
	c := newConsortium(t, threeBanks(), 512)
	configs := c.configsWith(ledgers, func(m *schema.PropagateManifest) { m.OpenShare, m.Noise = 500_000, 50_000 })
	if _, _, err := checkCrashes(c.reference(t, configs), 1); err != nil {
		t.Fatal(err)
	}
}

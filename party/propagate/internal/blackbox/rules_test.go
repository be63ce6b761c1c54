package blackbox_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// TestRules compares random networks with package plain under random combinations of rules: own
// funds, outside income and excluded wages. A payment may be labelled as wages by one bank or both.
func TestRules(t *testing.T) {
	checkSessions(t, func(t *rapid.T) {
		names := []string{"alice", "bob", "charlie"}
		rules := ledger.Rules{OwnFunds: rapid.Bool().Draw(t, "own funds"), Outside: rapid.Bool().Draw(t, "outside")}
		if rapid.Bool().Draw(t, "leave out") {
			rules.LeaveOut = []string{"wages"}
		}
		banks := map[string]bank{}
		for _, name := range names {
			b := bank{accounts: "0,0.9\n1,0.5\n2,0.1\n"}
			for k := range 3 {
				if rapid.Bool().Draw(t, "cash") {
					b.transactions += fmt.Sprintf(",,%d,%s,%d,0,cash\n", k, name, rapid.IntRange(1, 50).Draw(t, "amount"))
				}
				if rapid.Bool().Draw(t, "income from outside") {
					b.transactions += fmt.Sprintf("x,other,%d,%s,%d,0,\n", k, name, rapid.IntRange(1, 50).Draw(t, "amount"))
				}
			}
			banks[name] = b
		}
		for range rapid.IntRange(0, 8).Draw(t, "transactions") {
			from, to := rapid.SampledFrom(names).Draw(t, "from"), rapid.SampledFrom(names).Draw(t, "to")
			line := fmt.Sprintf("%d,%s,%d,%s,%d,0,", rapid.IntRange(0, 2).Draw(t, "source"), from,
				rapid.IntRange(0, 2).Draw(t, "destination"), to, rapid.IntRange(1, 50).Draw(t, "amount"))
			for _, name := range names {
				if name == from || name == to {
					b := banks[name]
					b.transactions += line + rapid.SampledFrom([]string{"", "wages"}).Draw(t, "kind") + "\n"
					banks[name] = b
				}
			}
		}
		compareWithPlain(t, readWith(t, rules, ",kind", banks, names), 1, []float64{0.5, 0.25})
	})
}

// TestExcludedEdgesAreCountedSeparately checks that both banks count an edge as excluded by the
// rules, even if only one labels it as wages or lists it at all.
func TestExcludedEdgesAreCountedSeparately(t *testing.T) {
	pay := func(id, kind string) string { return fmt.Sprintf("%s,alice,%s,bob,5,0,%s\n", id, id, kind) }
	done := mustPropagate(t, readWith(t, ledger.Rules{LeaveOut: []string{"wages"}}, ",kind", map[string]bank{
		"alice": {"a,1\nb,1\nc,1\nd,1\n", pay("a", "wages") + pay("b", "wages") + pay("c", "") + pay("d", "wages")},
		"bob":   {"a,0\nb,0\nc,0\nd,0\n", pay("a", "wages") + pay("b", "") + pay("c", "")},
	}, []string{"alice", "bob", "charlie"}), 1, 0.5)
	const want = "1 agreed, 0 only here, 0 only there, 0 with different amounts, 3 excluded by the rules"
	for i := range 2 {
		if got := done[i].Report.Peers[0].String(); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// TestExclusionWithoutRuleIsBlamed has bob mark a transaction as excluded although the session has
// no exclusion rule. If accepted, this would bypass "mismatch: fail".
func TestExclusionWithoutRuleIsBlamed(t *testing.T) {
	const line = "x,bob,a,alice,5,0\n"
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(read(t, map[string]bank{"alice": {"a,0\n", line}, "bob": {"x,1\n", line}}, names), 1, 0.5)
	for i := range configs {
		configs[i].Manifest.FailOnMismatch = true
	}
	bob := c.altered(t, 1, configs[1], func(round string, chunk party.Chunk) party.Chunk {
		if round == "agree" && chunk.To == 0 {
			clear(chunk.Data[16:32]) // a zero amount tag marks the edge as excluded
		}
		return chunk
	})
	err := partytest.Run(c.log(t), c.machine(t, 0, configs[0]), bob, c.machine(t, 2, configs[2]))
	if party.Culprit(err) != "bob" || !strings.Contains(err.Error(), "it leaves out a transaction, and no rule of the session does") {
		t.Errorf("%v", err)
	}
}

// TestMinSources checks that min_sources: 3 withholds scores that depend, directly or indirectly,
// on just one or two foreign accounts, and that the other scores are correct.
func TestMinSources(t *testing.T) { forVersionAnd4(t, schema.ManifestVersion1, testMinSources) }

func testMinSources(t *testing.T, version uint8) {
	var lines strings.Builder
	scores := "none,0.5\n"
	for sources := 1; sources <= 4; sources++ {
		scores += fmt.Sprintf("from%d,0.5\n", sources)
		for i := range sources {
			fmt.Fprintf(&lines, "s%d,alice,from%d,bob,5,0\ns%d,alice,from%d,bob,5,1\n", i, sources, i, sources)
		}
	}
	own := "none,bob,from1,bob,5,0\nfrom1,bob,next,bob,5,1\nfrom4,bob,well,bob,5,1\n"
	scores += "next,0.5\nwell,0.5\n"
	ledgers := readWith(t, rulesOf(version), "", map[string]bank{
		"alice": {"s0,1\ns1,1\ns2,1\ns3,1\n", lines.String()},
		"bob":   {scores, lines.String() + own},
	}, []string{"alice", "bob", "charlie"})
	c := consortiumFor(t, version, threeBanks(), 256)
	configs := c.configs(ledgers, 2, 0.5)
	for i := range configs {
		configs[i].Manifest.MinSources = 3
		configs[i].Manifest.LimitDisclosure = true // withheld scores must not count as single-source disclosures
	}
	done, err := c.run(t, c.log(t), configs)
	if err != nil {
		t.Fatal(err)
	}
	if done[1].Report.Withheld != 3 || done[0].Report.Withheld != 0 {
		t.Errorf("withheld: %d and %d, want 3 and 0", done[1].Report.Withheld, done[0].Report.Withheld)
	}
	want := map[string]float64{"none": 0.125, "from3": 0.625, "from4": 0.625, "well": 0.5}
	for _, s := range done[1].Scores {
		final, open := want[s.ID]
		if s.Withheld == open || !(math.Abs(s.Final-final) <= 1e-9) {
			t.Errorf("%+v, want %v", s, final)
		}
	}
}

package blackbox_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/party/propagate/plain"
)

// The tests in this file check properties of the scores in complete encrypted sessions; see
// PROTOCOL.md, section 3, which follows [vE24, section 3]. Package plain runs the same tests on
// many random networks without encryption. Here a few networks show that encryption, packing and
// the order of the agreed edges do not affect the results, which stay within package fixed's error
// bound.

// world is a test network of bank accounts and the payments between them.
type world struct {
	scores []float64
	home   []int    // each account's bank, as an index into banks
	names  []string // account IDs
	flows  []flow
	delta  []float64
	banks  []string
}

type flow struct {
	from, to, period int
	amount           int
}

const worldPeriods = 2

// drawWorld returns a random network of nine accounts at three banks.
func drawWorld(seed uint64) world {
	r := rand.New(rand.NewPCG(seed, 0))
	w := world{delta: []float64{0.5, 0.3}, banks: []string{"alice", "bob", "charlie"}}
	for i := range 9 {
		w.scores = append(w.scores, r.Float64())
		w.home = append(w.home, i%3)
		w.names = append(w.names, fmt.Sprintf("n%d", i))
	}
	for range 20 {
		w.flows = append(w.flows, flow{r.IntN(9), r.IntN(9), r.IntN(worldPeriods), 2 + r.IntN(100000)})
	}
	return w
}

func (w world) clone() world {
	w.scores, w.home, w.names, w.flows = slices.Clone(w.scores), slices.Clone(w.home), slices.Clone(w.names),
		slices.Clone(w.flows)
	return w
}

// files returns each bank's input files, keyed by bank name.
func (w world) files() map[string]bank {
	files := map[string]bank{}
	for i, name := range w.names {
		b := files[w.banks[w.home[i]]]
		b.accounts += fmt.Sprintf("%s,%v\n", name, w.scores[i])
		files[w.banks[w.home[i]]] = b
	}
	for _, f := range w.flows {
		source, destination := w.banks[w.home[f.from]], w.banks[w.home[f.to]]
		line := fmt.Sprintf("%s,%s,%s,%s,%d.%04d,%d\n", w.names[f.from], source, w.names[f.to], destination,
			f.amount/10000, f.amount%10000, f.period)
		for _, name := range slices.Compact([]string{source, destination}) {
			b := files[name]
			b.transactions += line
			files[name] = b
		}
	}
	return files
}

// final runs the protocol, compares the result with that of package plain, and returns the final
// scores of the accounts.
func (w world) final(t *testing.T) []float64 {
	t.Helper()
	banks := []string{"alice", "bob", "charlie"}
	ledgers := read(t, w.files(), banks)
	byName := map[string]float64{}
	want := plain.Propagate(ledgers, w.delta, worldPeriods)
	for b, done := range mustPropagate(t, ledgers, worldPeriods, w.delta...) {
		for k, score := range done.Scores {
			byName[banks[b]+"/"+score.ID] = score.Final
			if !(math.Abs(score.Final-want[b].Scores[k].Final) <= 1e-9) {
				t.Errorf("%s of %s has %v, in the clear %v", score.ID, banks[b], score.Final, want[b].Scores[k].Final)
			}
		}
	}
	list := make([]float64, len(w.names))
	for i, name := range w.names {
		final, ok := byName[w.banks[w.home[i]]+"/"+name]
		if !ok || !(final >= 0 && final <= 1) {
			t.Errorf("account %d has %v", i, final)
		}
		list[i] = final
	}
	return list
}

// checkNear checks that got and want differ by at most twice the error bound. With 4 iterations, at
// most 20 incoming edges and 40 weight bits, that is 2·4·(1/2 + 20/4)·2^-40 = 4·10^-11. Rounding to
// 32 score bits affects both equally.
func checkNear(t *testing.T, what string, got, want []float64) {
	t.Helper()
	for i := range want {
		if !(math.Abs(got[i]-want[i]) <= 4e-11) {
			t.Errorf("%s: account %d has %v, want %v", what, i, got[i], want[i])
		}
	}
}

// TestScoresOfEncryptedRuns checks that the scores depend neither on the names of accounts and
// banks, nor on which bank has an account, nor on how amounts are split. A higher initial score
// must not lower any final score.
func TestScoresOfEncryptedRuns(t *testing.T) {
	for seed := range uint64(3) {
		base := drawWorld(seed)
		want := base.final(t)

		w := base.clone()
		for i := range w.names {
			w.names[i] = fmt.Sprintf("other %d", (5*i+3)%9)
		}
		checkNear(t, "other names", w.final(t), want)

		w = base.clone()
		w.banks = []string{"charlie", "alice", "bob"}
		checkNear(t, "banks with each other's names", w.final(t), want)

		w = base.clone()
		for i := range w.home {
			w.home[i] = (i / 2) % 3
		}
		checkNear(t, "accounts at other banks", w.final(t), want)

		w = base.clone()
		for i := range w.home {
			w.home[i] = 1
		}
		checkNear(t, "all accounts at one bank", w.final(t), want)

		// Split payments are summed before propagation, so the scores must be exactly equal.
		w = base.clone()
		w.flows = nil
		for k, f := range base.flows {
			part := 1 + (k*7919)%(f.amount-1)
			w.flows = append(w.flows, flow{f.from, f.to, f.period, part}, flow{f.from, f.to, f.period, f.amount - part})
		}
		if got := w.final(t); !slices.Equal(got, want) {
			t.Errorf("split transactions: %v, want %v", got, want)
		}

		// Weights are non-negative, so raising an initial score cannot lower any final score, even
		// through rounding.
		for _, i := range []int{0, 4} {
			w = base.clone()
			w.scores[i] = (w.scores[i] + 1) / 2
			for k, x := range w.final(t) {
				// Since δ < 1, account i retains part of its initial score, so its final score must
				// rise.
				if x < want[k] || (k == i && x == want[k]) {
					t.Errorf("account %d riskier: account %d goes from %v to %v", i, k, want[k], x)
				}
			}
		}
	}
}

// TestExtremesOfEncryptedRuns checks edge cases: a single account, a single edge, scores of 1
// (which fill their slots), and an account that receives many payments of 0.0001 and 2^63.
func TestExtremesOfEncryptedRuns(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	edge := "x,bob,a,alice,0.0001,0\n"
	// The rounded weights of three equal payments must still add up to 1.
	three := edge + "y,bob,a,alice,0.0001,0\nz,bob,a,alice,0.0001,0\n"
	circle := "x,bob,x,bob,9223372036854775808,0\nx,bob,y,bob,7,0\nx,bob,z,bob,7,0\n"
	var sources, incomes string
	for j := range 60 {
		sources += fmt.Sprintf("s%d,%d\n", j, j%2)
		incomes += fmt.Sprintf("s%d,bob,a,alice,%s,0\n", j, []string{"0.0001", "9223372036854775808"}[j%2])
	}
	for what, banks := range map[string]map[string]bank{
		"one account":                       {"bob": {accounts: "x,1\n"}},
		"one edge":                          {"alice": {"a,0\n", edge}, "bob": {"x,1\n", edge}},
		"all at 1":                          {"alice": {"a,1\n", three}, "bob": {"x,1\ny,1\nz,1\n", three + circle}},
		"the least and the largest amounts": {"alice": {"a,0.5\n", incomes}, "bob": {sources, incomes}},
	} {
		ledgers := read(t, banks, names)
		deltas := []float64{0.75, 0.5}
		done := mustPropagate(t, ledgers, 1, deltas...)
		for b, want := range plain.Propagate(ledgers, deltas, 1) {
			if len(done[b].Scores) != len(want.Scores) {
				t.Errorf("%s: %d scores at %s, want %d", what, len(done[b].Scores), want.Bank, len(want.Scores))
				continue
			}
			for k, score := range want.Scores {
				got := done[b].Scores[k].Final
				if !(math.Abs(got-score.Final) <= 1e-9) || (what == "all at 1" && got != 1) {
					t.Errorf("%s: %s has %v, want %v", what, score.ID, got, score.Final)
				}
			}
		}
	}
}

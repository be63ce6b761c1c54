package ladder_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/crypto/ladder"
	"riskprop/party/partytest/long"
)

// rank runs a ranking on plaintext keys. It returns the finished ranking and all outcomes.
func rank(t *testing.T, keys []uint64, budget int) (r ladder.Ranking, outcomes []byte) {
	t.Helper()
	for r = ladder.NewRanking(len(keys), budget); !r.Done(); {
		positions, pivot := r.Question()
		var err error
		r, err = r.Next(func(i int) bool {
			if keys[positions[i]] > keys[pivot] {
				outcomes = append(outcomes, '>')
				return true
			}
			outcomes = append(outcomes, '<')
			return false
		})
		if err != nil {
			t.Fatalf("%d of %d: %v", budget, len(keys), err)
		}
	}
	return r, outcomes
}

// shuffledKeys returns count distinct keys in random order, which differ above ladder.LowestBit.
func shuffledKeys(random *rand.Rand, count int) (keys []uint64) {
	for _, key := range random.Perm(count) {
		keys = append(keys, uint64(key)<<ladder.LowestBit+random.Uint64N(1<<ladder.LowestBit))
	}
	return keys
}

func chosenKeys(r ladder.Ranking, keys []uint64) (chosen []uint64) {
	for _, position := range r.Chosen {
		chosen = append(chosen, keys[position])
	}
	return chosen
}

func TestRankingChoosesTheLargest(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 3000 {
		keys := shuffledKeys(random, random.IntN(300))
		budget := random.IntN(len(keys) + 1)
		r, _ := rank(t, keys, budget)
		got := chosenKeys(r, keys)
		if at := r.Misfit(got); at >= 0 {
			t.Fatalf("%d of %d: number %d of %v does not fit", budget, len(keys), at, got)
		}
		slices.Sort(got)
		if want := slices.Sorted(slices.Values(keys))[len(keys)-budget:]; !slices.Equal(got, want) {
			t.Fatalf("%d of %d: got %v, want %v", budget, len(keys), got, want)
		}
	}
}

// orders returns all permutations of the numbers below n.
func orders(n int) [][]uint64 {
	if n == 0 {
		return [][]uint64{nil}
	}
	var all [][]uint64
	for _, order := range orders(n - 1) {
		for at := range n {
			all = append(all, slices.Insert(slices.Clone(order), at, uint64(n-1)))
		}
	}
	return all
}

// Over all shuffles of five accounts and all assignments of tie numbers, every list of values gives
// each sequence of outcomes equally often. Without the tie numbers, equal values would show.
func TestOutcomesDependOnNoValue(t *testing.T) {
	long.NoRace(t)
	all := orders(5)
	count := func(values [5]uint64, budget int, tieOrders [][]uint64) map[string]int {
		seen := make(map[string]int)
		for _, shuffle := range all {
			for _, ties := range tieOrders {
				keys := make([]uint64, len(values))
				for position, account := range shuffle {
					keys[position] = values[account]<<3 | ties[position]
				}
				_, outcomes := rank(t, keys, budget)
				seen[string(outcomes)]++
			}
		}
		return seen
	}
	distinct, equal := [5]uint64{1, 2, 3, 4, 5}, [5]uint64{7, 7, 7, 7, 7}
	for budget := 1; budget < 5; budget++ {
		want := count(distinct, budget, all)
		for _, values := range [][5]uint64{equal, {0, 0, 0, 0, 1 << 40}, {9, 9, 2, 2, 2}, {3, 0, 8, 3, 1}} {
			if got := count(values, budget, all); !maps.Equal(got, want) {
				t.Errorf("budget %d, values %v: got %v, want %v", budget, values, got, want)
			}
		}
		if maps.Equal(count(equal, budget, all[:1]), count(distinct, budget, all[:1])) {
			t.Errorf("budget %d: the test does not detect predictable tie numbers", budget)
		}
	}
}

// Even if a malicious party forces arbitrary outcomes, a ranking chooses exactly its budget or
// fails, and stays within both of its limits.
func TestAnyOutcomesKeepTheBudgetAndTheLimits(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var finished, outOfSteps, outOfComparisons int
	for range 1500 {
		count := 1 + random.IntN(1<<random.IntN(11))
		budget := 1 + random.IntN(max(count>>random.IntN(10), 1))
		chance := []float64{0, 0.002, 0.5, 0.998, 1, random.Float64()}[random.IntN(6)]
		r := ladder.NewRanking(count, budget)
		var steps, comparisons int
		var err error
		for !r.Done() && err == nil {
			positions, pivot := r.Question()
			if len(positions) == 0 || slices.Contains(positions, pivot) {
				t.Fatalf("%d of %d: %v are compared with %d", budget, count, positions, pivot)
			}
			steps++
			comparisons += len(positions)
			r, err = r.Next(func(int) bool { return random.Float64() < chance })
		}
		if steps > 250 || comparisons > 16*(count+64) {
			t.Fatalf("%d of %d: %d steps with %d comparisons", budget, count, steps, comparisons)
		}
		distinct := slices.Compact(slices.Sorted(slices.Values(r.Chosen)))
		switch {
		case err == nil && len(r.Chosen) == budget && len(distinct) == budget:
			finished++
		case errors.Is(err, ladder.ErrUnranked) && r.Chosen == nil && steps == 250:
			outOfSteps++
		case errors.Is(err, ladder.ErrUnranked) && r.Chosen == nil && comparisons+count > 16*(count+64):
			outOfComparisons++
		default:
			t.Fatalf("%d of %d: %v after %d steps with %d comparisons: %v",
				budget, count, r.Chosen, steps, comparisons, err)
		}
	}
	if finished == 0 || outOfSteps == 0 || outOfComparisons == 0 {
		t.Errorf("%d rankings finish, %d run out of steps, and %d of comparisons",
			finished, outOfSteps, outOfComparisons)
	}
}

func TestMisfitChecksEveryPivot(t *testing.T) {
	// The pivots are 70 and 40, and the positions are chosen in the order 1, 2, 0, 4, 3, 6.
	keys := []uint64{70, 90, 80, 40, 50, 10, 30, 20}
	r, _ := rank(t, keys, 6)
	if want := []uint32{1, 2, 0, 4, 3, 6}; !slices.Equal(r.Chosen, want) {
		t.Fatalf("chose %v, want %v", r.Chosen, want)
	}
	for _, test := range []struct {
		numbers [6]uint64
		want    int
	}{
		{[6]uint64{90, 80, 70, 50, 40, 30}, -1},
		{[6]uint64{80, 90, 70, 50, 40, 30}, -1}, // the first two were not compared
		{[6]uint64{5, 5, 5, 5, 5, 5}, -1},
		{[6]uint64{69, 80, 70, 50, 40, 30}, 2},
		{[6]uint64{90, 80, 70, 71, 40, 30}, 3},
		{[6]uint64{90, 80, 70, 39, 40, 30}, 4},
		{[6]uint64{90, 80, 70, 50, 40, 41}, 5},
	} {
		for _, falling := range []bool{false, true} { // the bits that are ignored
			numbers := slices.Clone(test.numbers[:])
			for i := range numbers {
				numbers[i] = numbers[i]<<ladder.LowestBit + uint64(12*i)
				if falling {
					numbers[i] ^= 1<<ladder.LowestBit - 1
				}
			}
			if got := r.Misfit(numbers); got != test.want {
				t.Errorf("%v: got %d, want %d", numbers, got, test.want)
			}
		}
	}
}

// Comparing shares gives the outcomes of comparing plaintext, for every width of the keys. The
// padding compares zero with zero.
func TestComparisonEqualsPlaintext(t *testing.T) {
	long.NoRace(t)
	sharings := []ladder.Sharing{{Parties: 3, Threshold: 1}, {Parties: 5, Threshold: 2}, {Parties: 8, Threshold: 1}}
	for bits := 2; bits <= 64; bits++ {
		s, random := sharings[bits%len(sharings)], rand.New(rand.NewPCG(uint64(bits), 3))
		// Each key differs from the last in one bit, and at random below it.
		keys := []uint64{random.Uint64() >> (64 - bits)}
		var positions, pivots []uint32
		for bit := range uint32(bits) {
			keys = append(keys, keys[bit]^1<<bit^random.Uint64N(1<<bit))
			positions = append(positions, bit, bit+1)
			pivots = append(pivots, bit+1, bit)
		}
		size := ladder.Size(len(keys))
		comparisons := make([]ladder.Comparison, s.Parties)
		for party, share := range deal(t, s, 0, s.Embed(ladder.Lists(keys, bits)), "keys") {
			var shares []ladder.Vector
			for bit := range bits {
				shares = append(shares, share.Slice(bit*size, (bit+1)*size))
			}
			comparisons[party] = ladder.NewComparison(shares, positions, pivots)
		}
		for blocks := bits; blocks > 1; blocks = (blocks + 1) / 2 {
			received := make([][]ladder.Vector, s.Parties)
			for dealer := range s.Multipliers() {
				for party, share := range deal(t, s, dealer, comparisons[dealer].Multiply(), fmt.Sprint(blocks)) {
					received[party] = append(received[party], share)
				}
			}
			for party := range comparisons {
				comparisons[party] = comparisons[party].Next(s.Reduce(received[party]))
			}
		}
		outcomes := open(t, s, random, func(p int) ladder.Vector { return comparisons[p].Greater() })
		for i := range 8 * len(outcomes) {
			want := i < len(positions) && keys[positions[i]] > keys[pivots[i]]
			if got := ladder.Bit(outcomes, i) == 1; got != want {
				t.Fatalf("%+v, %d bits: outcome %d is %t", s, bits, i, got)
			}
		}
	}
}

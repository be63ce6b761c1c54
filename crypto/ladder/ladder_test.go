package ladder_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/crypto/ladder"
	"riskprop/crypto/sample"
	"riskprop/party/partytest/long"
)

// deal secret-shares secret on behalf of dealer and returns the shares, indexed by party.
func deal(t *testing.T, s ladder.Sharing, dealer int, secret ladder.Vector, label string) []ladder.Vector {
	shares := make([]ladder.Vector, s.Parties)
	for party, message := range s.Deal(dealer, secret, sample.Hash(label, []byte{byte(dealer)})) {
		if len(message) != s.Dealt(dealer, party, secret.Len()) {
			t.Fatalf("%+v: %d bytes from %d to %d", s, len(message), dealer, party)
		}
		shares[party] = s.Share(dealer, party, secret.Len(), message)
	}
	return shares
}

// runAdder splits numbers into s.Threshold+1 additive terms, secret-shares them, and runs the
// addition circuit for every party. It returns the finished circuits and the last term.
func runAdder(t *testing.T, s ladder.Sharing, numbers []uint64, bits int, random *rand.Rand) ([]ladder.Circuit, []uint64) {
	size, last := ladder.Size(len(numbers)), slices.Clone(numbers)
	terms := make([][][]ladder.Vector, s.Parties)
	for party := range terms {
		terms[party] = make([][]ladder.Vector, bits)
	}
	for j := range s.Threshold + 1 {
		term := last
		if j < s.Threshold {
			term = make([]uint64, len(numbers))
			for i := range term {
				// 0 and MaxUint64 give the shortest and longest carry chains.
				term[i] = []uint64{random.Uint64(), 0, math.MaxUint64}[i%3]
				last[i] -= term[i]
			}
		}
		for party, share := range deal(t, s, j, s.Embed(ladder.Lists(term, bits)), "term") {
			for bit := range bits {
				terms[party][bit] = append(terms[party][bit], share.Slice(bit*size, (bit+1)*size))
			}
		}
	}
	circuits := make([]ladder.Circuit, s.Parties)
	for party := range circuits {
		circuits[party] = ladder.NewCircuit(terms[party]).WithRungs()
	}
	for bit := range bits {
		received := make([][]ladder.Vector, s.Parties)
		for dealer := range s.Multipliers() {
			products := circuits[dealer].Multiply()
			if products.Len() != size*ladder.Products(s.Threshold+1, bit) {
				t.Fatalf("bit %d: products of %d bytes", bit, products.Len())
			}
			for party, share := range deal(t, s, dealer, products, fmt.Sprint(bit)) {
				received[party] = append(received[party], share)
			}
		}
		for party := range circuits {
			circuits[party] = circuits[party].Next(s.Reduce(received[party]))
		}
	}
	return circuits, last
}

// open reconstructs a secret-shared vector from the shares of a random majority of parties.
func open(t *testing.T, s ladder.Sharing, random *rand.Rand, share func(party int) ladder.Vector) []byte {
	shares := make([][]byte, s.Parties)
	for _, party := range random.Perm(s.Parties)[:s.Parties/2+1] {
		shares[party] = share(party).Bytes()
	}
	list, err := s.Open(shares)
	if err != nil {
		t.Fatalf("%+v: %v", s, err)
	}
	return list
}

// drawNumbers returns count random numbers of varied magnitude, many of them equal to or just below
// a ladder threshold.
func drawNumbers(random *rand.Rand, count, bits int) []uint64 {
	numbers := make([]uint64, count)
	for i := range numbers {
		rung := uint64(4+random.IntN(4)) << random.IntN(bits-2)
		numbers[i] = []uint64{rung, rung - 1, random.Uint64N(rung), 1<<(bits-3) + random.Uint64N(1<<(bits-8))}[i%4]
	}
	return numbers
}

// The secret-shared circuit must choose the same positions as a plaintext descent. Adding the
// opened masks to the last additive term must recover the inputs.
func TestCircuitEqualsPlainDescent(t *testing.T) {
	long.NoRace(t)
	sharings := []ladder.Sharing{{Parties: 15, Threshold: 7}, {Parties: 16, Threshold: 1}, {Parties: 31, Threshold: 15}}
	for n := 3; n <= 9; n++ {
		for threshold := 1; 2*threshold < n; threshold++ {
			sharings = append(sharings, ladder.Sharing{Parties: n, Threshold: threshold})
		}
	}
	for i, s := range sharings {
		random, bits := rand.New(rand.NewPCG(uint64(i), 1)), 28+20*(i%2)
		numbers := drawNumbers(random, 100, bits)
		circuits, last := runAdder(t, s, numbers, bits, random)
		for _, budget := range []int{1, 17, 100} {
			d := ladder.NewDescent(len(numbers), budget, bits)
			for !d.Done() {
				flags := open(t, s, random, func(p int) ladder.Vector {
					return circuits[p].Flags(d.Rung()).Gather(d.Candidates)
				})
				d = d.Next(func(i int) bool { return ladder.Bit(flags, i) == 1 })
			}
			if want, _ := descend(numbers, budget, bits); !slices.Equal(d.Chosen, want) {
				t.Fatalf("%+v, budget %d: chose %v, want %v", s, budget, d.Chosen, want)
			}
		}
		var masks []byte
		for bit := range bits {
			masks = append(masks, open(t, s, random, func(p int) ladder.Vector { return circuits[p].Mask(bit) })...)
		}
		for position, want := range numbers {
			if got := (last[position] + ladder.Number(masks, position, bits)) % (1 << bits); got != want {
				t.Fatalf("%+v: position %d has %d, want %d", s, position, got, want)
			}
		}
	}
}

// Sharing and reconstructing a secret must work for 3 to 31 parties and every valid threshold.
func TestEverySharingOpens(t *testing.T) {
	random, secret := rand.New(rand.NewPCG(2, 2)), []byte("8 bytes.")
	for n := 3; n <= 31; n++ {
		for threshold := 1; 2*threshold < n; threshold++ {
			s := ladder.Sharing{Parties: n, Threshold: threshold}
			shares := deal(t, s, random.IntN(n), s.Embed(secret), "all")
			if got := open(t, s, random, func(p int) ladder.Vector { return shares[p] }); !bytes.Equal(got, secret) {
				t.Errorf("%+v: %q", s, got)
			}
		}
	}
}

// The combined 3-bit shares of any two of five parties must be uniformly distributed, regardless of
// the secret.
func TestSharesOfAMinorityAreUniform(t *testing.T) {
	const positions = 64 * 400
	s := ladder.Sharing{Parties: 5, Threshold: 2}
	for _, secret := range []byte{0, 0xff} {
		shares := deal(t, s, 3, s.Embed(bytes.Repeat([]byte{secret}, positions/8)), "uniform")
		for a := range shares {
			for b := range a {
				var counts [64]int
				both := append(shares[a].Bytes(), shares[b].Bytes()...)
				for position := range positions {
					counts[ladder.Number(both, position, 6)]++
				}
				if slices.Min(counts[:]) < 310 || slices.Max(counts[:]) > 490 { // mean of 400 ± 4.5 standard deviations
					t.Errorf("parties %d and %d: %v", a, b, counts)
				}
			}
		}
	}
}

func TestWrongSharesAreDetected(t *testing.T) {
	s := ladder.Sharing{Parties: 5, Threshold: 2}
	shares := deal(t, s, 0, s.Embed(make([]byte, 8)), "wrong")
	for malicious := range shares {
		for at := range 8 * s.Planes() {
			var sent [][]byte
			for _, share := range shares {
				sent = append(sent, share.Bytes())
			}
			sent[malicious][at] ^= 4
			if _, err := s.Open(sent); !errors.Is(err, ladder.ErrInconsistent) {
				t.Fatalf("party %d, byte %d: %v", malicious, at, err)
			}
		}
	}
	var sent [][]byte
	for _, share := range deal(t, s, 0, shares[4], "no bits") {
		sent = append(sent, share.Bytes())
	}
	if _, err := s.Open(sent); !errors.Is(err, ladder.ErrInconsistent) {
		t.Errorf("values that are not bits: %v", err)
	}
}

// descend runs a descent on plaintext numbers. It returns the chosen positions and, for each
// number, the range that the comparisons reveal.
func descend(numbers []uint64, budget, bits int) ([]uint32, []ladder.Range) {
	known := slices.Repeat([]ladder.Range{{High: math.MaxUint64}}, len(numbers))
	d := ladder.NewDescent(len(numbers), budget, bits)
	for !d.Done() {
		d = d.Next(func(i int) bool {
			position := d.Candidates[i]
			if numbers[position] < d.Threshold() {
				known[position].High = d.Threshold()
				return false
			}
			known[position].Low = d.Threshold()
			return true
		})
	}
	return d.Chosen, known
}

// A descent must choose the largest numbers at or above the lowest rung. It may treat numbers as
// tied if they differ by less than that threshold or a relative 2^-12.
func TestDescentTakesTheLargest(t *testing.T) {
	const lowest = 1 << 6
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 3))
		numbers, budget := drawNumbers(random, 200, 10+random.IntN(39)), random.IntN(220)
		chosen, known := descend(numbers, budget, 48)
		eligible, least := 0, uint64(math.MaxUint64)
		for _, position := range chosen {
			least = min(least, numbers[position])
		}
		for position, number := range numbers {
			if number >= lowest {
				eligible++
			}
			if !slices.Contains(chosen, uint32(position)) && number > least && number-least >= max(lowest, least>>12) {
				t.Fatalf("seed %d: %d is chosen, and %d is not", seed, least, number)
			}
			if number < known[position].Low || number >= known[position].High {
				t.Fatalf("seed %d: %d is not in %v", seed, number, known[position])
			}
		}
		distinct := slices.Compact(slices.Sorted(slices.Values(chosen)))
		if len(distinct) != min(budget, eligible) || len(chosen) != len(distinct) {
			t.Fatalf("seed %d: %d chosen of %d, with a budget of %d", seed, len(chosen), eligible, budget)
		}
	}
}

// Misfit must accept exactly the numbers in the range implied by a chosen position's opened flags.
func TestMisfitMatchesRevealedRange(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 5))
		numbers, budget := drawNumbers(random, 200, 10+random.IntN(39)), random.IntN(220)
		_, known := descend(numbers, budget, 48)
		d := ladder.NewDescent(len(numbers), budget, 48)
		for !d.Done() {
			d = d.Next(func(i int) bool { return numbers[d.Candidates[i]] >= d.Threshold() })
		}
		var released []uint64
		for i, position := range d.Chosen {
			r := known[position]
			fits := func(number uint64) bool { return d.Misfit(append(released[:i:i], number)) < 0 }
			inside := fits(numbers[position]) && fits(r.Low) && fits(r.High-1)
			if !inside || fits(r.Low-1) || fits(r.High) {
				t.Fatalf("seed %d: %d in %v", seed, numbers[position], r)
			}
			released = append(released, numbers[position])
		}
	}
}

// Even if a malicious party forces arbitrary flags, the descent must terminate and stay within its
// budget. The unchosen positions must reveal at most 14 distinct flag sequences.
func TestAnyFlagsKeepTheCap(t *testing.T) {
	long.NoRace(t)
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 4))
		const positions = 300
		budget, steps := 1+random.IntN(30), 0
		histories := make([]string, positions)
		d := ladder.NewDescent(positions, budget, 48)
		for ; !d.Done(); steps++ {
			if len(d.Chosen) == budget {
				t.Fatalf("seed %d: flags are opened although the budget is full", seed)
			}
			density := cmp.Or(float64(seed%2)*float64(random.IntN(2))*0.9,
				math.Pow(random.Float64(), float64(seed%50*8)))
			d = d.Next(func(i int) bool {
				flag := random.Float64() < density
				histories[d.Candidates[i]] += fmt.Sprint(flag)
				return flag
			})
		}
		closed := make(map[string]bool)
		for position, history := range histories {
			if !slices.Contains(d.Chosen, uint32(position)) {
				closed[history] = true
			}
		}
		if len(d.Chosen) > budget || steps > 102 || len(closed) > 14 {
			t.Fatalf("seed %d: %d chosen of %d, %d steps, %d classes", seed, len(d.Chosen), budget, steps, len(closed))
		}
	}
}

// A share that is expanded from a seed hides the secret only as well as the seed's bytes that it
// uses.
func TestSharesUseTheirWholeSeed(t *testing.T) {
	s := ladder.Sharing{Parties: 3, Threshold: 1}
	seed := make([]byte, 32)
	seen := map[string]bool{string(s.Share(0, 0, 16, seed).Bytes()): true}
	for i := range seed {
		seed[i] = 1
		seen[string(s.Share(0, 0, 16, seed).Bytes())] = true
	}
	if len(seen) != 33 {
		t.Errorf("got %d different shares from 33 seeds", len(seen))
	}
}

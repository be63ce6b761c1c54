package partytest

import (
	"errors"
	"fmt"
	"math/bits"
)

// Shuffle steps the readers in a random order derived from seed. Heads are delivered in log order
// but with random delays, and some readers run more slowly than others.
func Shuffle(seed uint64, readers ...*Reader) error {
	keep := func(i int) (*Reader, error) { return readers[i], nil }
	return shuffle(&random{seed}, readers, keep)
}

// shuffle is like Shuffle, but when a reader fails with errCrash it calls restart, whose result
// replaces the reader.
func shuffle(random *random, readers []*Reader, restart func(int) (*Reader, error)) error {
	defer func() { closeAll(readers) }()
	seed := random.state
	indices := weightedIndices(random, len(readers))
	for _, r := range readers {
		r.visible = 0
	}
	for idle := 0; idle < 100*len(readers); {
		i := indices[random.below(len(indices))]
		r := readers[i]
		if random.below(3) == 0 {
			r.visible = r.read + random.below(len(r.log.Heads)-r.read+1)
		}
		stepped, err := r.Step()
		if errors.Is(err, errCrash) {
			r.Close()
			readers[i], err = restart(i)
		}
		if err != nil {
			return fmt.Errorf("seed %d: machine %d: %w", seed, i, err)
		}
		idle++
		if stepped {
			idle = 0
		}
	}
	for _, r := range readers {
		r.visible, r.Fault = -1, nil
	}
	if err := checkAllDone(readers); !errors.Is(err, errStall) {
		return err
	}
	if err := RunReaders(readers...); err != nil { // finish any readers that the random schedule starved
		return fmt.Errorf("seed %d: %w", seed, err)
	}
	return nil
}

// weightedIndices returns a list in which each reader's index appears 1, 4 or 16 times, chosen at
// random. Drawing from this list makes some readers run more often than others.
func weightedIndices(random *random, readers int) []int {
	var indices []int
	for i := range readers {
		for range 1 << (2 * random.below(3)) {
			indices = append(indices, i)
		}
	}
	return indices
}

// random is a SplitMix64 generator (Steele, Lea, Flood: "Fast splittable pseudorandom number
// generators", OOPSLA 2014).
type random struct{ state uint64 }

func (r *random) next() uint64 {
	r.state += 0x9e3779b97f4a7c15
	z := r.state
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// below returns a number from 0 to n-1, uniform up to a bias of n/2^64.
func (r *random) below(n int) int {
	high, _ := bits.Mul64(r.next(), uint64(n))
	return int(high)
}

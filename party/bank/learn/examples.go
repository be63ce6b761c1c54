package learn

import (
	"hash/fnv"
	"math/rand/v2"
	"slices"

	"riskprop/party/parallel"
)

// example holds one account's features for one month.
type example struct {
	row     []float32
	columns []column // mean and standard deviation of each feature in the example's month
	hash    idHash
}

// idHash is the hash of an account's id.
type idHash uint64

// fold returns the account's cross-validation fold. The fold is the same in every month, so the
// account is scored by models that were not trained on it.
func (h idHash) fold(salt uint64) int { return int(rand.NewPCG(uint64(h), salt).Uint64() % folds) }

func (f *Features) example(account int) example {
	return example{f.row(account), f.columns, f.hash(account)}
}

func (f *Features) hash(account int) idHash {
	hash := fnv.New64a()
	hash.Write([]byte(f.Ledger.Accounts[account].ID))
	return idHash(hash.Sum64())
}

// detached returns a copy of e with its own row, so that the month's feature matrix can be freed.
func (e example) detached() example {
	e.row = slices.Clone(e.row)
	return e
}

// position locates an example in a [History]: the accounts of all months are numbered in sequence.
type position uint32

// class lists the examples of one training class, either reported or unreported accounts. It does
// not store their features, so each example takes only 12 bytes.
type class struct {
	positions []position
	hashes    []idHash
}

func (c *class) size() int { return len(c.positions) }

// monthRange finds the subslice positions[from:to] that belongs to month k. positions must be
// sorted.
func (h *History) monthRange(positions []position, k int) (from, to int) {
	from, _ = slices.BinarySearch(positions, h.starts[k])
	to, _ = slices.BinarySearch(positions, h.starts[k+1])
	return from, to
}

// eachMonth groups the sorted positions by month. For each group positions[from:to], it loads the
// month's features and calls do. Within do, at(i) returns the example at positions[i].
func (h *History) eachMonth(positions []position, do func(from, to int, at func(i int) example)) error {
	for k, m := range h.months {
		from, to := h.monthRange(positions, k)
		if from == to {
			continue
		}
		f, err := m.Loaded(true)
		if err != nil {
			return err
		}
		do(from, to, func(i int) example { return f.example(int(positions[i] - h.starts[k])) })
	}
	return nil
}

// fetch returns the examples for each list of positions. It loads each month at most once.
func (h *History) fetch(lists ...[]position) ([][]example, error) {
	positions := slices.Concat(lists...)
	slices.Sort(positions)
	positions = slices.Compact(positions)
	found := make([]example, len(positions))
	err := h.eachMonth(positions, func(from, to int, at func(int) example) {
		parallel.Each(to-from, batch, func(i int) { found[from+i] = at(from + i).detached() })
	})
	examples := make([][]example, len(lists))
	parallel.For(len(lists), func(k int) {
		for _, p := range lists[k] {
			i, _ := slices.BinarySearch(positions, p)
			examples[k] = append(examples[k], found[i])
		}
	})
	return examples, err
}

// spaced returns up to limit evenly spaced positions in [0, end).
func spaced(end position, limit int) []position {
	kept := make([]position, min(limit, int(end)))
	for i := range kept {
		kept[i] = position(i * int(end) / len(kept))
	}
	return kept
}

// thinned returns at most limit positions of the class, evenly spaced.
func (c *class) thinned(limit int) []position {
	kept := spaced(position(c.size()), limit)
	for i, index := range kept {
		kept[i] = c.positions[index]
	}
	return kept
}

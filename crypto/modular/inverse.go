package modular

import (
	"math/big"
	"runtime"
	"slices"
)

// inverseBlock is the maximum number of packs that share one inversion. An inversion costs the
// equivalent of 10 to 15 multiplications on the portable backend. The ratio is higher on the other
// backends.
const inverseBlock = 128

// NonUnit returns the index of the first residue that is not invertible, or -1 if there is none.
// Such a residue, for example 0, shares a factor with the modulus. NonUnit is fastest when all
// residues are invertible: it then multiplies them together and computes one gcd. It is not
// constant-time.
func (v *Vector) NonUnit() int {
	if v.productIsUnit() {
		return -1
	}
	span := v
	index := 0
	for span.n > 1 { // binary search: span starts at v[index] and contains the first non-unit
		half := span.n / 2
		if left := span.Slice(0, half); !left.productIsUnit() {
			span = left
		} else {
			span, index = span.Slice(half, span.n), index+half
		}
	}
	return index
}

func (v *Vector) productIsUnit() bool {
	if root := v.ring.root; root != nil { // N has the same prime factors as N², so work modulo N
		v = v.productOfBlocks(root)
	}
	return coprime(v.Product(), v.ring.m)
}

// coprime reports whether gcd(x, m) = 1, for x >= 0 and m > 0.
func coprime(x, m *big.Int) bool {
	gcd := new(big.Int).GCD(nil, nil, x, m)
	return gcd.IsInt64() && gcd.Int64() == 1
}

// Inverse returns the element-wise inverse. If a residue has no inverse, it returns an
// [ElementError] with [ErrNotUnit] for the first one. Blocks of residues share one inversion
// (Montgomery's trick), so an element costs about three multiplications. Inverse is not
// constant-time.
func (v *Vector) Inverse() (*Vector, error) {
	c := v.ring.context
	packs := min(inverseBlock, ceilDiv(max(1, ceilDiv(v.n, runtime.GOMAXPROCS(0))), c.e.lanes))
	block := packs * c.e.lanes
	out := v.ring.empty(v.n)
	failed := make([]bool, ceilDiv(v.n, block)) // failed[b] is set if block b contains a non-invertible element
	c.each(len(failed), heavy, packs+inverseScratch, func(w *worker, b int) {
		lo, hi := b*block, min(v.n, (b+1)*block)
		failed[b] = !w.invert(out.residues(lo, hi), v.residues(lo, hi), v.ring.m)
	})
	if b := slices.Index(failed, true); b >= 0 {
		lo := b * block
		return nil, &ElementError{Index: lo + v.Slice(lo, min(v.n, lo+block)).NonUnit(), Err: ErrNotUnit}
	}
	return out, nil
}

// inverseScratch is the number of scratch packs to reserve for worker.invert, in addition to one
// for each pack of input.
const inverseScratch = 7

// invert writes the inverses of the input residues to out and reports whether all were invertible.
// The input must not be empty. Each lane computes its own prefix products, and all lanes share one
// inversion.
func (w *worker) invert(out, in []uint64, m *big.Int) bool {
	count := ceilDiv(len(in), w.size)
	run := func(residues []uint64, k int) []uint64 { return residues[k*w.size : min(len(residues), (k+1)*w.size)] }
	// Pack k of prefix is the product of input packs 0 to k.
	prefix := w.take(count)
	x := w.take(1)
	inverse := w.take(1)
	w.load(w.pack(prefix, 0), run(in, 0))
	for k := 1; k < count; k++ {
		w.load(x, run(in, k))
		w.mul(w.pack(prefix, k), w.pack(prefix, k-1), x)
	}
	if !w.invertLanes(inverse, w.pack(prefix, count-1), m) {
		return false
	}
	for k := count - 1; k > 0; k-- { // invariant: inverse = 1/(product of input packs 0 to k)
		z := w.pack(prefix, k)
		w.mul(z, inverse, w.pack(prefix, k-1))
		w.store(run(out, k), z)
		w.load(x, run(in, k))
		w.mul(inverse, inverse, x)
	}
	w.store(run(out, 0), inverse)
	return true
}

// invertLanes sets each lane of z to the inverse of that lane of x, and reports whether all were
// invertible.
func (w *worker) invertLanes(z, x []uint64, m *big.Int) bool {
	others := w.take(1)
	total := w.take(1)
	mate := w.take(1)
	copy(total, x)
	copy(others, w.one)
	// After this loop, every lane of total holds the product of all lanes of x, and lane l of
	// others holds the product of all lanes except l.
	for distance := 1; distance < w.e.lanes; distance *= 2 {
		for i := range mate {
			mate[i] = total[i^distance]
		}
		w.mul(others, others, mate)
		w.mul(total, total, mate)
	}
	w.fromMontgomery(total)
	inverse := w.number(total, 0)
	if inverse.ModInverse(inverse, m) == nil {
		return false
	}
	wordsOf(w.value, inverse)
	for l := range w.e.lanes {
		w.setLane(z, l, w.value)
	}
	w.toMontgomery(z)
	w.mul(z, z, others)
	return true
}

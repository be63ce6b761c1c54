package modular

// Buffer accumulates residues of one ring in preallocated memory. Residues can be written at any
// position. A Buffer is not safe for concurrent use, but the vectors it returns are.
type Buffer struct {
	all *Vector
	n   int
}

// Buffer returns an empty buffer for up to capacity residues. It panics if capacity is negative.
func (r *Ring) Buffer(capacity int) *Buffer {
	require(capacity >= 0, "buffer for %d residues", capacity)
	return &Buffer{all: r.empty(capacity)}
}

// Put copies the residues of v into the buffer, starting at position at. Skipped positions have
// undefined values until they are set. Put panics if v belongs to a different ring, at is negative,
// or the capacity is exceeded.
func (b *Buffer) Put(at int, v *Vector) {
	require(b.all.ring.same(v.ring), "put a vector of another ring")
	require(0 <= at && at+v.n <= b.all.n, "%d residues at %d in a buffer for %d", v.n, at, b.all.n)
	b.all.set(at, v)
	b.n = max(b.n, at+v.n)
}

// Vector returns the buffer's contents up to the highest position set, without copying. A later
// [Buffer.Put] affects the result only within its range.
func (b *Buffer) Vector() *Vector { return b.all.Slice(0, b.n) }

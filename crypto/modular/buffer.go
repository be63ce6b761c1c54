package modular

// Buffer accumulates residues of one ring in preallocated memory. Residues can be appended or
// written at any position. A Buffer is not safe for concurrent use, but the vectors it returns are.
type Buffer struct {
	all *Vector
	n   int
}

// Buffer returns an empty buffer for up to capacity residues. It panics if capacity is negative.
func (r *Ring) Buffer(capacity int) *Buffer {
	require(capacity >= 0, "buffer for %d residues", capacity)
	return &Buffer{all: r.empty(capacity)}
}

// Append appends copies of the residues of v. It panics if v belongs to a different ring or the
// capacity is exceeded.
func (b *Buffer) Append(v *Vector) {
	require(b.all.ring.same(v.ring), "append a vector of another ring")
	require(b.n+v.n <= b.all.n, "%d residues in a buffer for %d", b.n+v.n, b.all.n)
	b.all.set(b.n, v)
	b.n += v.n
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

// Len returns the number of residues in the buffer: one more than the highest position set.
func (b *Buffer) Len() int { return b.n }

// Vector returns the buffer's contents without copying. Later appends do not affect the result, but
// a [Buffer.Put] within its range does.
func (b *Buffer) Vector() *Vector { return b.all.Slice(0, b.n) }

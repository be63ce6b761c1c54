package modular

import (
	"math/big"
	"math/bits"
	"sync"
)

// context holds a modulus and its precomputed constants for each lane of an engine. The lanes'
// moduli may differ.
//
// A residue x is stored in Montgomery form, as x·R mod m, where R = 2^(digitBits·digits)
// (Montgomery, "Modular multiplication without trial division", 1985). The stored value need not be
// below m; its bound depends on the engine. A ring modulo a square N² sets m = N and stores each
// residue as a pair of numbers; see pairs.go.
type context struct {
	e        *engine
	digits   int      // digits per residue
	size     int      // words per pack
	words    int      // 64-bit words per residue in ordinary (non-Montgomery) form
	m        []uint64 // pack holding each lane's modulus
	unpacked []uint64 // m in the kernels' layout; see engine.unpack
	k0       []uint64 // -1/m mod 2^digitBits, one word for each lane
	toForm   []uint64 // pack of R² mod m (R³ mod m² for pairs), for converting to Montgomery form
	one      []uint64 // pack with the Montgomery form of 1 in every lane
	plainOne []uint64 // pack with the integer 1 in every lane, for converting from Montgomery form
	// offset is a constant that is added to keep intermediate values non-negative; see pairs.go. It
	// is nil unless residues are stored as pairs.
	offset []uint64
	// The remaining fields are used only by a Ring's context, where all lanes share one modulus.
	oneResidue []uint64 // 1 in Montgomery form, as a single residue
	pool       sync.Pool
}

// newContext returns a context without a modulus, for moduli of up to bitLen bits.
func newContext(e *engine, bitLen int) *context {
	c := &context{e: e, digits: e.digits(bitLen), words: ceilDiv(bitLen, 64)}
	c.size = c.digits * e.lanes
	memory := aligned(4*c.size + e.lanes)
	for _, pack := range []*[]uint64{&c.m, &c.toForm, &c.one, &c.plainOne} {
		*pack, memory = memory[:c.size:c.size], memory[c.size:]
	}
	c.k0 = memory
	c.unpacked = aligned(e.unpackedPacks * c.size)
	for l := range e.lanes {
		c.plainOne[l] = 1
	}
	return c
}

// setModulus sets the modulus of lane l. It does not update c.one; call setOne after setting all
// lanes.
func (c *context) setModulus(l int, m *big.Int) {
	words := make([]uint64, c.words)
	c.setLane(c.m, l, wordsOf(words, m))
	c.unpackModuli()
	c.k0[l] = -inverseOfWord(c.m[l]) & c.mask()
	square := new(big.Int).Lsh(big.NewInt(1), uint(2*c.e.digitBits*c.digits))
	c.setLane(c.toForm, l, wordsOf(words, square.Mod(square, m)))
}

// unpackModuli recomputes c.unpacked after c.m has changed.
func (c *context) unpackModuli() {
	if c.e.unpack != nil {
		c.e.unpack(c.unpacked, c.m)
	}
}

// setOne computes c.one from c.toForm, using t as scratch memory.
func (c *context) setOne(t []uint64) {
	c.e.mul(c.one, c.toForm, c.plainOne, &operands{m: c.m, unpacked: c.unpacked, k0: c.k0, t: t})
}

// ringContext returns a context with modulus m in all lanes, sized for numbers of bitLen bits.
func ringContext(e *engine, m *big.Int, bitLen int) *context {
	c := newContext(e, bitLen)
	c.setModulus(0, m)
	c.setOne(aligned(e.scratch(c.digits)))
	c.fillLanes()
	return c
}

// fillLanes copies the constants of lane 0 to all other lanes and sets c.oneResidue.
func (c *context) fillLanes() {
	lanes := c.e.lanes
	for _, pack := range [][]uint64{c.m, c.k0, c.toForm, c.one, c.offset} {
		for i := range pack {
			pack[i] = pack[i/lanes*lanes]
		}
	}
	c.unpackModuli()
	c.oneResidue = make([]uint64, c.digits)
	for d := range c.digits {
		c.oneResidue[d] = c.one[d*lanes]
	}
}

// mask returns a word with the low digitBits bits set. It also works for 64-bit digits, because
// 1<<64 wraps to 0.
func (c *context) mask() uint64 { return 1<<c.e.digitBits - 1 }

// setLane stores a number in lane l of pack. words holds the number, least significant word first.
func (c *context) setLane(pack []uint64, l int, words []uint64) {
	mask, lanes := c.mask(), c.e.lanes
	for d := range len(pack) / lanes {
		pack[d*lanes+l] = digitAt(words, d*c.e.digitBits) & mask
	}
}

// digitAt returns 64 bits of the little-endian number in words, starting at the given bit offset.
func digitAt(words []uint64, bit int) uint64 {
	k, shift := bit/64, bit%64
	var digit uint64
	if k < len(words) {
		digit = words[k] >> shift
	}
	if k+1 < len(words) {
		digit |= words[k+1] << (64 - shift)
	}
	return digit
}

// lane copies the number in lane l of pack into the slice words, least significant word first. The
// slice must be long enough.
func (c *context) lane(words, pack []uint64, l int) {
	k, have := 0, 0
	var word uint64
	for d := range c.digits {
		digit := pack[d*c.e.lanes+l]
		word |= digit << have
		have += c.e.digitBits
		if have >= 64 {
			if k < len(words) {
				words[k] = word
				k++
			}
			have -= 64
			word = digit >> (c.e.digitBits - have)
		}
	}
	if k < len(words) {
		words[k] = word
	}
}

// subtractModulus subtracts the modulus m from every lane whose value is at least m. It returns 1
// for those lanes and 0 for the others. All values must be below 2m. Neither branches nor memory
// addresses depend on the values.
func (c *context) subtractModulus(pack []uint64) (subtracted [maxLanes]uint64) {
	mask, lanes := c.mask(), c.e.lanes
	m := c.m[:len(pack)]
	for l := range lanes {
		var borrow, z uint64
		for i := l; i < len(pack); i += lanes {
			_, borrow = bits.Sub64(pack[i], m[i], borrow)
		}
		keep := borrow - 1
		subtracted[l], borrow = 1-borrow, 0
		for i := l; i < len(pack); i += lanes {
			z, borrow = bits.Sub64(pack[i], m[i]&keep, borrow)
			pack[i] = z & mask
		}
	}
	return subtracted
}

// wordsOf stores x in the given slice, least significant word first, and returns the slice. x must
// be non-negative, and the slice must be long enough.
func wordsOf(words []uint64, x *big.Int) []uint64 {
	clear(words)
	for i, w := range x.Bits() {
		bit := i * bits.UintSize
		words[bit/64] |= uint64(w) << (bit % 64)
	}
	return words
}

// setWords sets z to a copy of the little-endian number in words and returns z.
func setWords(z *big.Int, words []uint64) *big.Int {
	out := make([]big.Word, len(words)*64/bits.UintSize)
	for i := range out {
		bit := i * bits.UintSize
		out[i] = big.Word(words[bit/64] >> (bit % 64))
	}
	return z.SetBits(out)
}

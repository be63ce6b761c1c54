// Package job splits the heavy arithmetic of a propagation into jobs that another machine can
// compute, and checks the answers. A job carries all its operands, so it can be retried anywhere.
//
// A job is a header and a list of items. Its answer is one residue modulo N² for each item. All
// numbers are big-endian. Residues are encoded by a [modular.Codec] in the radix of the party's
// backend, so a worker with the same backend needs no conversion.
//
//	header   the kind (1 byte), the size of N (2 bytes), N, the radix (2 bytes), and h_s, which has
//	         twice the size of N
//
//	kind       item                                                          result
//	1 powers   an exponent α with half as many bits as N, rounded up         h_s^α
//	2 units    a number ρ of the size of N                                   ρ^N
//	3 sums     a count (1 byte), and that many terms: a weight w (8 bytes)   ∏ c^w
//	           and the number of an operand c (2 bytes)
//	4 packs    g residues c_i, or fewer in the last item                     ∏ c_i^(2^(i·s))
//
// For sums, the header continues with a count (2 bytes) and that many residues, the operands. For
// packs, it continues with g (1 byte) and s (2 bytes).
package job

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"sync"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
)

type kind byte

const (
	powers kind = 1 + iota
	units
	sums
	packs
)

const (
	itemBits = 11
	maxItems = 1 << itemBits
	termSize = 10
)

// ErrMalformed is wrapped by the errors returned for invalid jobs.
var ErrMalformed = errors.New("malformed job")

// header returns the encoded job header and the codec for the job's residues.
func header(k kind, key *paillier.Key) ([]byte, *modular.Codec) {
	n, radix := key.N.Bytes(), key.Ring().Radix()
	data := append(binary.BigEndian.AppendUint16([]byte{byte(k)}, uint16(len(n))), n...)
	data = binary.BigEndian.AppendUint16(data, uint16(radix))
	return append(data, key.HS.FillBytes(make([]byte, 2*len(n)))...), key.Ring().Codec(radix)
}

// Probe returns a test job that contains no secrets. It computes 2^3 modulo 15².
func Probe() []byte { return []byte{byte(powers), 0, 1, 15, 0, 0, 0, 2, 3} }

// Computer computes jobs and checks answers. It caches precomputed tables for a few recent keys.
// The zero value is ready to use, and safe for concurrent use.
type Computer struct {
	mu   sync.Mutex
	keys map[string]*key // cache indexed by the encoded N, radix and h_s
}

const maxKeys = 8

// key holds a Paillier modulus and the precomputed state that jobs need.
type key struct {
	n     *big.Int
	ring  *modular.Ring
	codec *modular.Codec
	table func() *modular.FixedBase // lazily built table for raising h_s to one item's exponent
	wide  func() *modular.FixedBase // like table, but wide enough for the sum of a job's exponents
}

// parsed is a job whose structure has been validated. Its slices alias the encoded job.
type parsed struct {
	*key
	kind  kind
	items [][]byte // encoded items; for sums, without the leading term count

	operands     []byte // encoded input residues of a sums or packs job
	group, shift int    // for packs: residues per pack, and bits per packed value
}

func (c *Computer) parse(data []byte) (parsed, error) {
	if len(data) < 3 || kind(data[0]) < powers || kind(data[0]) > packs {
		return parsed{}, fmt.Errorf("%w: unknown kind", ErrMalformed)
	}
	j := parsed{kind: kind(data[0])}
	size := int(binary.BigEndian.Uint16(data[1:]))
	data = data[3:]
	if size == 0 || size > min(len(data), modular.MaxBits/16) || data[0] == 0 {
		return parsed{}, fmt.Errorf("%w: invalid modulus of %d bytes", ErrMalformed, size)
	}
	n := new(big.Int).SetBytes(data[:size])
	end := size + 2 + 2*size
	if n.Bit(0) == 0 || n.BitLen() < 2 || len(data) < end {
		return parsed{}, fmt.Errorf("%w: invalid public key", ErrMalformed)
	}
	j.key = c.key(n, data[:end], size)
	data, ok := j.parseParameters(data[end:])
	if !ok {
		return parsed{}, fmt.Errorf("%w: its header is incomplete, or a pack does not fit into a plaintext",
			ErrMalformed)
	}
	for len(data) > 0 {
		length := size
		switch j.kind {
		case powers:
			length = (paillier.RandomizerBits(n) + 7) / 8
		case sums:
			length, data = int(data[0])*termSize, data[1:]
		case packs:
			length = min(j.group, len(data)/j.codec.Width()) * j.codec.Width()
		}
		if length == 0 || length > len(data) || len(j.items) == maxItems {
			return parsed{}, fmt.Errorf("%w: item %d is empty, incomplete or over the item limit",
				ErrMalformed, len(j.items))
		}
		j.items, data = append(j.items, data[:length]), data[length:]
	}
	if len(j.items) == 0 {
		return parsed{}, fmt.Errorf("%w: no items", ErrMalformed)
	}
	return j, nil
}

// parseParameters parses the kind-specific part of the header and returns the remaining bytes,
// which hold the items.
func (j *parsed) parseParameters(data []byte) (items []byte, ok bool) {
	switch {
	case j.isRandomizerJob():
		return data, true
	case len(data) < 3:
		return nil, false
	case j.kind == packs:
		j.group = int(data[0])
		j.shift = int(binary.BigEndian.Uint16(data[1:]))
		j.operands = data[3:]
		return j.operands, j.group*j.shift <= j.n.BitLen()
	}
	end := 2 + int(binary.BigEndian.Uint16(data))*j.codec.Width()
	if end > len(data) {
		return nil, false
	}
	j.operands = data[2:end]
	return data[end:], true
}

// key returns the cached key for modulus n, creating it if necessary. encoded holds N (size bytes),
// the radix and h_s.
func (c *Computer) key(n *big.Int, encoded []byte, size int) *key {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.keys[string(encoded)]; k != nil {
		return k
	}
	if c.keys == nil || len(c.keys) == maxKeys {
		c.keys = make(map[string]*key)
	}
	ring, base := modular.NewRing(new(big.Int).Mul(n, n)), new(big.Int).SetBytes(encoded[size+2:])
	table := func(bits int) func() *modular.FixedBase {
		return sync.OnceValue(func() *modular.FixedBase { return ring.FixedBase(base, bits) })
	}
	k := &key{n: n, ring: ring, codec: ring.Codec(int(binary.BigEndian.Uint16(encoded[size:]))),
		table: table(paillier.RandomizerBits(n)), wide: table(paillier.RandomizerBits(n) + itemBits)}
	c.keys[string(encoded)] = k
	return k
}

// Compute returns the results of the job encoded in data. Any error wraps [ErrMalformed].
func (c *Computer) Compute(data []byte) (*modular.Vector, error) {
	j, err := c.parse(data)
	if err != nil {
		return nil, err
	}
	return j.compute()
}

// Answer is like [Computer.Compute], but encodes the results.
func (c *Computer) Answer(data []byte) ([]byte, error) {
	j, err := c.parse(data)
	if err != nil {
		return nil, err
	}
	results, err := j.compute()
	if err != nil {
		return nil, err
	}
	return j.codec.Append(nil, results), nil
}

func (j parsed) compute() (*modular.Vector, error) {
	if !j.isRandomizerJob() {
		return j.combine()
	}
	numbers := j.numbers()
	if j.kind == units {
		return j.ring.Vector(numbers).Exp(j.n), nil
	}
	for i, exponent := range numbers {
		if exponent.BitLen() > paillier.RandomizerBits(j.n) {
			return nil, fmt.Errorf("%w: exponent %d is too long", ErrMalformed, i)
		}
	}
	return j.table().Exp(numbers), nil
}

func (j parsed) isRandomizerJob() bool { return j.kind == powers || j.kind == units }

func (j parsed) numbers() []*big.Int {
	numbers := make([]*big.Int, len(j.items))
	for i, item := range j.items {
		numbers[i] = new(big.Int).SetBytes(item)
	}
	return numbers
}

// combine computes the results of a sums or packs job.
func (j parsed) combine() (*modular.Vector, error) {
	v, err := j.codec.Decode(j.operands)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if j.kind == packs {
		return v.Horner(j.group, j.shift), nil
	}
	s := modular.Sums{Offsets: []int{0}}
	for _, item := range j.items {
		for term := range slices.Chunk(item, termSize) {
			s.Weights = append(s.Weights, binary.BigEndian.Uint64(term))
			s.Index = append(s.Index, uint32(binary.BigEndian.Uint16(term[8:])))
		}
		s.Offsets = append(s.Offsets, len(s.Index))
	}
	if err := s.Validate(v.Len()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return v.MultiExp(s), nil
}

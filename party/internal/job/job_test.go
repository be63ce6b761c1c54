package job

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	_ "riskprop/party/partytest/hermetic"
)

// recorder runs jobs locally, verifies their answers and records the encoded jobs.
type recorder struct {
	Computer
	testing.TB
	jobs [][]byte
}

func (r *recorder) Limit() int    { return MinLimit }
func (r *recorder) Capacity() int { return 1 }

func (r *recorder) Run(n int, encode func(int, []byte) []byte) (results []*modular.Vector) {
	for i := range n {
		data := encode(i, nil)
		answer, err := r.Answer(data)
		if err != nil {
			r.Fatal(err)
		}
		v, err := r.Check(data, answer, func(n int) int { return i % n })
		if err != nil || max(len(data), len(answer)) > MinLimit {
			r.Fatalf("a job of %d bytes with an answer of %d: %v", len(data), len(answer), err)
		}
		r.jobs, results = append(r.jobs, data), append(results, v)
	}
	return results
}

func testKey(bits int) *paillier.Key {
	key, _ := pailliertest.Deal(sample.Hash("job"), bits, 3, 1)
	return key
}

func stream(i int) io.Reader { return sample.Hash("randomizer", big.NewInt(int64(i)).Bytes()) }

func ones(key *paillier.Key, n int) *modular.Vector {
	return key.Embed(slices.Repeat([]*big.Int{new(big.Int)}, n))
}

// randomSums returns 50 ciphertexts and random weighted sums of them. Sum i has lengths[i] terms.
func randomSums(key *paillier.Key, lengths ...int) (*modular.Vector, modular.Sums) {
	sources, random := key.RerandomizeEach(stream, ones(key, 50)), rand.New(rand.NewPCG(1, 2))
	s := modular.Sums{Offsets: []int{0}}
	for _, length := range lengths {
		for range length {
			s.Index, s.Weights = append(s.Index, random.Uint32N(50)), append(s.Weights, random.Uint64()>>random.IntN(65))
		}
		s.Offsets = append(s.Offsets, len(s.Index))
	}
	return sources, s
}

func TestRandomizers(t *testing.T) {
	key := testKey(256)
	for _, c := range []struct {
		full    bool
		n, jobs int
	}{{false, 0, 0}, {false, 1, 1}, {false, powersPerJob + 1, 2}, {true, 1, 1}, {true, 2 * unitsPerJob, 2}} {
		r, want := &recorder{TB: t}, key.RerandomizeEach
		if c.full {
			want = key.RerandomizeFullEach
		}
		got := Randomizers(r, key, c.full, stream, c.n)
		if !bytes.Equal(got.Append(nil), want(stream, ones(key, c.n)).Append(nil)) || len(r.jobs) != c.jobs {
			t.Errorf("%+v: other randomizers, or %d jobs", c, len(r.jobs))
		}
	}
}

func TestSums(t *testing.T) {
	key := testKey(256)
	for name, c := range map[string]struct {
		lengths []int
		jobs    int
	}{
		"no rows":             {nil, 0},
		"empty rows":          {[]int{0, 0}, 0},
		"around a piece":      {[]int{0, 1, termsPerItem, 0, termsPerItem + 1, 17, 0}, 1},
		"an empty and a long": {[]int{0, termsPerItem + 1}, 1},
		"longer than a job":   {[]int{3, 6000, 2}, 3},
		"few operands":        {slices.Repeat([]int{100}, 150), 1},
		"many short rows":     {slices.Repeat([]int{1}, maxItems+1), 2},
	} {
		r := &recorder{TB: t}
		sources, s := randomSums(key, c.lengths...)
		if name == "longer than a job" { // give each term its own operand
			sources = modular.Concat(slices.Repeat([]*modular.Vector{sources}, len(s.Index))...)
			for i := range s.Index {
				s.Index[i] += uint32(50 * i)
			}
		}
		got := Sums(r, key, sources, s)
		if !bytes.Equal(got.Append(nil), sources.MultiExp(s).Append(nil)) || len(r.jobs) != c.jobs {
			t.Errorf("%s: other sums, or %d jobs", name, len(r.jobs))
		}
	}
}

func TestPacks(t *testing.T) {
	key := testKey(256)
	for n, jobs := range map[int]int{0: 0, 1: 1, 5: 1, 5 * packsPerJob: 1, 5*packsPerJob + 7: 2} {
		r, v := &recorder{TB: t}, key.RerandomizeEach(stream, ones(key, n))
		if !bytes.Equal(Packs(r, key, v, 5, 51).Append(nil), v.Horner(5, 51).Append(nil)) || len(r.jobs) != jobs {
			t.Errorf("%d ciphertexts: other packs, or %d jobs", n, len(r.jobs))
		}
	}
}

func TestLongestItemFits(t *testing.T) {
	const width = modular.MaxBits/8 + 2
	if size := 7 + width/2 + width + 1 + termsPerItem*(termSize+width); size > MinLimit {
		t.Errorf("a sum has %d bytes", size)
	}
	// Use the smallest sizes that a manifest allows, which give the largest pack.
	group, err := fixed.Packing{ScoreBits: 8, WeightBits: 1, Steps: 1}.PerCiphertext(modular.MaxBits / 2)
	if size := 8 + width/2 + (1+group)*width; err != nil || group > 255 || size > MinLimit {
		t.Errorf("a pack of %d has %d bytes: %v", group, size, err)
	}
}

// examples returns a job of each kind, with three items.
func examples(t testing.TB, key *paillier.Key) [][]byte {
	r := &recorder{TB: t}
	Randomizers(r, key, false, stream, 3)
	Randomizers(r, key, true, stream, 3)
	sources, s := randomSums(key, 2, 1, 2)
	Sums(r, key, sources, s)
	Packs(r, key, sources.Slice(0, 5), 2, 30)
	return r.jobs
}

// TestWrongAnswers corrupts an answer's length or last result, and runs Check with each item in
// turn as the spot check.
func TestWrongAnswers(t *testing.T) {
	key, c := testKey(256), new(Computer)
	_, codec := header(sums, key)
	width, limit := codec.Width(), new(big.Int).Lsh(key.N, 1)
	last := func(x *big.Int) func([]byte) []byte {
		return func(answer []byte) []byte { return codec.Append(answer[:2*width], key.Ring().Vector([]*big.Int{x})) }
	}
	for _, data := range examples(t, key) {
		for name, lie := range map[string]struct {
			change func([]byte) []byte
			unit   bool // the wrong result is invertible, so in sums and packs only a spot check detects it
		}{
			"one short": {func(answer []byte) []byte { return answer[width:] }, false},
			"one long":  {func(answer []byte) []byte { return append(answer, answer[:width]...) }, false},
			"too large": {func(answer []byte) []byte { limit.FillBytes(answer[len(answer)-width/2:]); return answer }, false},
			"zero":      {last(new(big.Int)), false},
			"N":         {last(key.N), false},
			"one":       {last(big.NewInt(1)), true},
			"a bit":     {func(answer []byte) []byte { answer[3*width-1] ^= 1; return answer }, true},
		} {
			for sample := range 3 {
				answer, _ := c.Answer(data)
				_, err := c.Check(data, lie.change(answer), func(int) int { return sample })
				if passes := kind(data[0]) >= sums && lie.unit && sample != 2; passes != (err == nil) {
					t.Errorf("kind %d, %s, sample %d: %v", data[0], name, sample, err)
				}
			}
		}
	}
}

// TestSampleCoversLongAnswers corrupts each block of itemsPerSample sums in turn, and expects the
// spot check to detect it.
func TestSampleCoversLongAnswers(t *testing.T) {
	key, r := testKey(256), &recorder{TB: t}
	sources, s := randomSums(key, slices.Repeat([]int{2}, 2*itemsPerSample+1)...)
	_, codec := header(sums, key)
	right := codec.Append(nil, Sums(r, key, sources, s))
	for from := 0; from < s.Rows(); from += itemsPerSample {
		answer := slices.Clone(right)
		copy(answer[from*codec.Width():], codec.Append(nil, ones(key, itemsPerSample)))
		if _, err := r.Check(r.jobs[0], answer, func(n int) int { return n - 1 }); !errors.Is(err, errSample) {
			t.Errorf("from %d on: %v", from, err)
		}
	}
}

// A worker must accept jobs from a party whose arithmetic backend uses a different radix.
func TestOtherRadix(t *testing.T) {
	key, c := testKey(256), new(Computer)
	_, own := header(sums, key)
	other := key.Ring().Codec(key.Ring().Radix() + 12)
	sources, _ := randomSums(key)
	r := &recorder{TB: t}
	want := Packs(r, key, sources, 5, 51)
	data := r.jobs[0][:len(r.jobs[0])-sources.Len()*own.Width()]
	binary.BigEndian.PutUint16(data[3+len(key.N.Bytes()):], uint16(key.Ring().Radix()+12))
	answer, err := c.Answer(other.Append(data, sources))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := other.Decode(answer); err != nil || !bytes.Equal(got.Append(nil), want.Append(nil)) {
		t.Errorf("other packs, or %v", err)
	}
}

func TestMalformed(t *testing.T) {
	job := func(k kind, rest ...byte) []byte { return append([]byte{byte(k), 0, 1, 15, 0, 0, 0, 2}, rest...) }
	for _, data := range [][]byte{job(sums, 0, 1, 7, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0), job(packs, 2, 0, 2, 7, 0, 7, 0)} {
		if _, err := new(Computer).Compute(data); err != nil {
			t.Errorf("%v: %v", data, err)
		}
	}
	for name, data := range map[string][]byte{
		"nothing":              nil,
		"unknown kind":         job(5, 3),
		"no modulus":           {1, 0, 0, 0, 0, 0, 2, 3},
		"a leading zero":       {1, 0, 2, 0, 15, 0, 0, 0, 0, 0, 2, 3},
		"an even modulus":      {1, 0, 1, 14, 0, 0, 0, 2, 3},
		"the modulus 1":        {1, 0, 1, 1, 0, 0, 0, 2, 1},
		"a huge modulus":       append([]byte{1, 2, 1}, bytes.Repeat([]byte{0xff}, 2000)...),
		"no base":              {1, 0, 1, 15, 0, 0},
		"no items":             job(powers),
		"too many items":       job(powers, make([]byte, maxItems+1)...),
		"a long exponent":      job(powers, 4),
		"an empty sum":         job(sums, 0, 1, 7, 0, 0),
		"packs of nothing":     job(packs, 0, 0, 1, 7, 0),
		"packs without a size": job(packs, 7),
		"too wide a pack":      job(packs, 2, 0, 3, 7, 0, 7, 0),
		"half a term":          job(sums, 0, 1, 7, 0, 1, 0, 0, 0, 0),
		"too large an operand": job(sums, 0, 1, 30, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0),
		"an unknown operand":   job(sums, 0, 1, 7, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1),
		"too few operands":     job(sums, 0, 9, 7, 7),
	} {
		if _, err := new(Computer).Compute(data); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if v, err := new(Computer).Compute(Probe()); err != nil || v.At(0).Int64() != 8 {
		t.Errorf("the probe: %v", err)
	}
}

// FuzzCompute checks that no job makes a worker panic, and that Check accepts correctly computed
// randomizers.
func FuzzCompute(f *testing.F) {
	for _, data := range append(examples(f, testKey(128)), Probe()) {
		f.Add(data)
	}
	c := new(Computer)
	f.Fuzz(func(t *testing.T, data []byte) {
		v, err := c.Compute(data)
		if err != nil {
			if !errors.Is(err, ErrMalformed) {
				t.Fatal(err)
			}
			return
		}
		answer, _ := c.Answer(data)
		_, err = c.Check(data, answer, func(n int) int { return n / 2 })
		if (err != nil && (kind(data[0]) < sums || v.NonUnit() < 0)) || len(c.keys) > maxKeys {
			t.Fatal(err, len(c.keys))
		}
	})
}

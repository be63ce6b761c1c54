package job

import (
	"encoding/binary"
	"io"
	"math"
	"math/big"
	"slices"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
)

// Runner distributes jobs to workers. It cannot fail, because it falls back to computing jobs
// locally.
type Runner interface {
	// Run returns the results of jobs 0 to n-1. It calls encode, possibly concurrently, to append
	// job i to buffer when that job is about to run.
	Run(n int, encode func(i int, buffer []byte) []byte) []*modular.Vector
	// Limit returns the maximum size of a job or answer in bytes, which is at least [MinLimit].
	Limit() int
	// Capacity returns the maximum number of jobs in flight.
	Capacity() int
}

// MinLimit is the smallest value that [Runner.Limit] may return. It is enough for a job with one
// item of maximum length, even with the largest supported key.
const MinLimit = 192 << 10

// Limits on the size of jobs and items. A job should take at most about a second on one core, yet
// have enough items that recomputing one as a check is relatively cheap. A sum with more than
// termsPerItem terms is therefore split into several items.
const (
	powersPerJob = 1024
	unitsPerJob  = 128
	packsPerJob  = 128
	termsPerItem = 128
)

// Randomizers returns the factors by which [paillier.Key.RerandomizeEach] (or
// [paillier.Key.RerandomizeFullEach], if full is set) multiplies n ciphertexts. Workers receive
// only the public key and the numbers drawn from the streams.
func Randomizers(r Runner, key *paillier.Key, full bool, stream func(i int) io.Reader, n int) *modular.Vector {
	if full {
		return exponentiate(r, key, units, n, func(i int) *big.Int { return sample.Unit(stream(i), key.N) })
	}
	return exponentiate(r, key, powers, n, func(i int) *big.Int {
		return sample.Bits(stream(i), paillier.RandomizerBits(key.N))
	})
}

// exponentiate computes n randomizers using jobs of kind k, which is powers or units.
func exponentiate(r Runner, key *paillier.Key, k kind, n int, number func(i int) *big.Int) *modular.Vector {
	perJob, size := powersPerJob, (paillier.RandomizerBits(key.N)+7)/8
	if k == units {
		perJob, size = unitsPerJob, len(key.N.Bytes())
	}
	begin, codec := header(k, key)
	perJob = min(perJob, (r.Limit()-len(begin))/codec.Width())
	return concat(key, r.Run((n+perJob-1)/perJob, func(job int, data []byte) []byte {
		data, item := append(data, begin...), make([]byte, size)
		for i := job * perJob; i < min(n, (job+1)*perJob); i++ {
			data = append(data, number(i).FillBytes(item)...)
		}
		return data
	}))
}

// Sums computes [modular.Vector.MultiExp] using r. The ciphertexts in sources must be invertible
// modulo N².
func Sums(r Runner, key *paillier.Key, sources *modular.Vector, s modular.Sums) *modular.Vector {
	begin, codec := header(sums, key)
	width := codec.Width()
	jobs, join := splitSums(s, width, r.Limit()-len(begin)-2)
	pieces := concat(key, r.Run(len(jobs), func(i int, data []byte) []byte {
		j := jobs[i]
		data = slices.Grow(data, len(begin)+2+len(j.sources)*width+len(j.items))
		data = binary.BigEndian.AppendUint16(append(data, begin...), uint16(len(j.sources)))
		for _, source := range j.sources {
			data = codec.Append(data, sources.Slice(source, source+1))
		}
		return append(data, j.items...)
	}))
	for row, offset := range join.Offsets {
		if offset != row {
			return pieces.MultiExp(join)
		}
	}
	return pieces // each row was a single item, so there is nothing to join
}

// sumsJob is a partly encoded sums job. The header and operands are added when it runs.
type sumsJob struct {
	sources []int // index of each operand in the source vector
	items   []byte
	count   int // number of items
}

// splitSums divides s into jobs. Each job's operands and items together fit in capacity bytes, as
// does its answer. width is the size of a residue in bytes. Long rows of s are split into several
// items; join describes how to combine the items' results into one result per row.
func splitSums(s modular.Sums, width, capacity int) (jobs []*sumsJob, join modular.Sums) {
	var j *sumsJob
	operands := make(map[uint32]uint16) // maps a source index to its operand index in j
	join.Offsets = []int{0}
	for row := range s.Rows() {
		for from := s.Offsets[row]; from < s.Offsets[row+1]; from += termsPerItem {
			terms := min(termsPerItem, s.Offsets[row+1]-from)
			if j == nil || j.count == min(maxItems, capacity/width) || len(j.sources)+terms > math.MaxUint16 ||
				(len(j.sources)+terms)*width+len(j.items)+1+terms*termSize > capacity {
				j = new(sumsJob)
				jobs = append(jobs, j)
				clear(operands)
			}
			j.items = append(j.items, byte(terms))
			j.count++
			for i := from; i < from+terms; i++ {
				operand, known := operands[s.Index[i]]
				if !known {
					operand = uint16(len(j.sources))
					j.sources = append(j.sources, int(s.Index[i]))
					operands[s.Index[i]] = operand
				}
				j.items = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint64(j.items, s.Weights[i]), operand)
			}
			join.Index = append(join.Index, uint32(len(join.Index)))
			join.Weights = append(join.Weights, 1)
		}
		join.Offsets = append(join.Offsets, len(join.Index))
	}
	return jobs, join
}

// Packs computes [modular.Vector.Horner] using r. The elements of v must be invertible modulo N²,
// and each group must fit in a plaintext.
func Packs(r Runner, key *paillier.Key, v *modular.Vector, group, shift int) *modular.Vector {
	begin, codec := header(packs, key)
	begin = binary.BigEndian.AppendUint16(append(begin, byte(group)), uint16(shift))
	perJob := group * min(packsPerJob, (r.Limit()-len(begin))/(group*codec.Width()))
	return concat(key, r.Run((v.Len()+perJob-1)/perJob, func(job int, data []byte) []byte {
		return codec.Append(append(data, begin...), v.Slice(job*perJob, min(v.Len(), (job+1)*perJob)))
	}))
}

func concat(key *paillier.Key, results []*modular.Vector) *modular.Vector {
	return modular.Concat(append(results, key.Ring().Vector(nil))...)
}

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

// Runner has jobs computed. It cannot fail: what nobody else computes, it computes itself.
type Runner interface {
	// Run returns the results of jobs 0 to n-1. It calls encode, concurrently, for each job whose
	// turn has come, to append it to a buffer.
	Run(n int, encode func(i int, buffer []byte) []byte) []*modular.Vector
	// Limit returns the largest size of a job or an answer, which is at least [MinLimit].
	Limit() int
	// Capacity returns the number of jobs that may be under way.
	Capacity() int
}

// MinLimit is enough for the longest item under the largest key.
const MinLimit = 192 << 10

// A job should take a core about a second at most, and have enough items that recomputing one of
// them costs little. So a longer sum is cut into pieces.
const (
	powersPerJob = 1024
	unitsPerJob  = 128
	packsPerJob  = 128
	termsPerItem = 128
)

// Randomizers returns the factors by which [paillier.Key.RerandomizeEach], or with full
// [paillier.Key.RerandomizeFullEach], multiplies n ciphertexts. A job has only the numbers that are
// drawn from the streams.
func Randomizers(r Runner, key *paillier.Key, full bool, stream func(i int) io.Reader, n int) *modular.Vector {
	if full {
		return raise(r, key, units, n, func(i int) *big.Int { return sample.Unit(stream(i), key.N) })
	}
	return raise(r, key, powers, n, func(i int) *big.Int {
		return sample.Bits(stream(i), paillier.RandomizerBits(key.N))
	})
}

// raise runs jobs of the kind powers or units for n numbers.
func raise(r Runner, key *paillier.Key, k kind, n int, number func(i int) *big.Int) *modular.Vector {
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

// Sums is [modular.Vector.MultiExp] over ciphertexts, which must be units.
func Sums(r Runner, key *paillier.Key, sources *modular.Vector, s modular.Sums) *modular.Vector {
	begin, codec := header(sums, key)
	width := codec.Width()
	jobs, join := cut(s, width, r.Limit()-len(begin)-2)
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
	return pieces // every row is one item
}

// sumsJob is a job of sums without its header, whose operands are still to be copied.
type sumsJob struct {
	sources []int // of the operands
	items   []byte
	count   int // of the items
}

// cut distributes sums over jobs whose operands and items, and whose answers, have at most so many
// bytes. It also returns the sums that join the results of the items into those of the rows.
func cut(s modular.Sums, width, room int) (jobs []*sumsJob, join modular.Sums) {
	var j *sumsJob
	operands := make(map[uint32]uint16) // of j, by source
	join.Offsets = []int{0}
	for row := range s.Rows() {
		for from := s.Offsets[row]; from < s.Offsets[row+1]; from += termsPerItem {
			terms := min(termsPerItem, s.Offsets[row+1]-from)
			if j == nil || j.count == min(maxItems, room/width) || len(j.sources)+terms > math.MaxUint16 ||
				(len(j.sources)+terms)*width+len(j.items)+1+terms*termSize > room {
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

// Packs is [modular.Vector.Horner] for units whose groups fit into a plaintext.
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

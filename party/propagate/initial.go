package propagate

import (
	"encoding/binary"
	"math/big"
	"math/bits"

	"riskprop/crypto/fixed"
	"riskprop/crypto/modular"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// initialWidth is the size in bytes of an initial score in a party's message to itself.
const initialWidth = 8

// initialScores returns the fixed-point plaintext scores with which this party's accounts enter the
// first iteration. They exclude the private part of each score.
func (a *agreed) initialScores() []uint64 {
	initial := make([]uint64, a.accounts())
	parallel.Each(len(initial), stride, func(account int) {
		score := fixed.Score(a.Ledger.Accounts[account].Sent(), int(a.Manifest.ScoreBits))
		initial[account] = a.scaled(account, score).Uint64()
	})
	return initial
}

// encodeInitial encodes initial scores for the party's message to itself; see PROTOCOL.md, section
// 3.2.
func (s *setup) encodeInitial(initial []uint64) []byte {
	if !schema.VersionFeatures(s.Manifest.Version).PlainInitial {
		return s.embedInitial(initial)
	}
	data := make([]byte, 0, initialWidth*len(initial))
	for _, score := range initial {
		data = binary.BigEndian.AppendUint64(data, score)
	}
	return data
}

// embed encodes plaintext(0) to plaintext(count-1) as unrandomized ciphertexts, which provide no
// secrecy.
func (s *setup) embed(count int, plaintext func(i int) uint64) *modular.Vector {
	plaintexts := make([]*big.Int, count)
	for i := range plaintexts {
		plaintexts[i] = new(big.Int).SetUint64(plaintext(i))
	}
	return s.Key.Embed(plaintexts)
}

// splitSums splits the weighted sums of the first iteration into terms from this party's accounts
// and terms from peers' accounts. The party knows its own initial scores, so it sums those terms in
// plaintext. This is equivalent to combining unrandomized ciphertexts: ∏ (1 + m·N)^w = 1 + (Σ
// w·m)·N mod N². The peers' terms are returned with their sources renumbered from 0.
func splitSums(sums modular.Sums, initial []uint64) (own []*big.Int, foreign modular.Sums) {
	foreign.Offsets = []int{0}
	for row := range sums.Rows() {
		// The 128-bit sum cannot overflow, because a score fits in 53 bits and a row's total weight
		// fits in 65 bits.
		var high, low uint64
		for i := sums.Offsets[row]; i < sums.Offsets[row+1]; i++ {
			source, weight := sums.Index[i], sums.Weights[i]
			if int(source) >= len(initial) {
				foreign.Index = append(foreign.Index, source-uint32(len(initial)))
				foreign.Weights = append(foreign.Weights, weight)
				continue
			}
			h, l := bits.Mul64(weight, initial[source])
			var carry uint64
			low, carry = bits.Add64(low, l, 0)
			high += h + carry
		}
		sum := new(big.Int).SetUint64(high)
		own = append(own, sum.Lsh(sum, 64).Add(sum, new(big.Int).SetUint64(low)))
		foreign.Offsets = append(foreign.Offsets, len(foreign.Index))
	}
	return own, foreign
}

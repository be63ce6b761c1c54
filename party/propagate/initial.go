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

// initialWidth is the size of a score in a party's first message of scores to itself, in protocol 5.
const initialWidth = 8

// initialScores returns the plaintexts of the party's own accounts in step 0.
func (a *agreed) initialScores() []uint64 {
	initial := make([]uint64, a.accounts())
	parallel.Each(len(initial), stride, func(account int) {
		score := fixed.Score(a.Ledger.Accounts[account].Sent(), int(a.Manifest.ScoreBits))
		initial[account] = a.scaled(account, score).Uint64()
	})
	return initial
}

// encodeInitial returns initial scores as a party sends them to itself; PROTOCOL.md, section 3.2.
func (s *setup) encodeInitial(initial []uint64) []byte {
	if !schema.VersionFeatures(s.Manifest.Version).PlainInitial {
		return s.embed(len(initial), func(i int) uint64 { return initial[i] }).Append(nil)
	}
	data := make([]byte, 0, initialWidth*len(initial))
	for _, score := range initial {
		data = binary.BigEndian.AppendUint64(data, score)
	}
	return data
}

// embed returns ciphertexts without randomness.
func (s *setup) embed(count int, plaintext func(i int) uint64) *modular.Vector {
	plaintexts := make([]*big.Int, count)
	for i := range plaintexts {
		plaintexts[i] = new(big.Int).SetUint64(plaintext(i))
	}
	return s.Key.Embed(plaintexts)
}

// splitSums adds up the terms over the party's own accounts in step 0, whose ciphertexts have no
// randomness: ∏ (1 + m·N)^w = 1 + (Σ w·m)·N mod N². It also returns the other terms, with their
// sources numbered from 0.
func splitSums(sums modular.Sums, initial []uint64) (own []*big.Int, foreign modular.Sums) {
	foreign.Offsets = []int{0}
	for row := range sums.Rows() {
		var high, low uint64 // scores have at most 53 bits, and the weights of a row add up to at most 65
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

package propagate

import (
	"fmt"
	"io"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/schema"
)

// noiseTerms is the number of uniform variables of width σ that are summed for one noise sample;
// see PROTOCOL.md, section 3.8. The centred sum of twelve is nearly normal, has standard deviation
// σ, stays within ±6σ and needs only integer arithmetic.
const noiseTerms = 12

// addNoise adds noise to the outgoing ciphertexts v, where element i belongs to account(i).
//
// Each account's noise is the sum of two samples. One is fixed for the session, so it does not
// average out over the steps. The other is fresh in each step. Without it, a bank could cancel the
// noise by observing each step's value through a chain of its own accounts.
func (a *agreed) addNoise(s *party.Secrets, step int, v *modular.Vector, account func(i int) int) *modular.Vector {
	if a.Manifest.Noise == 0 {
		return v
	}
	// Sample at the precision of the last step, which is the highest, and scale down for earlier
	// steps. The noise then covers the score's low-order bits in every step.
	steps := a.packing.Steps
	sigma := new(big.Int).Lsh(big.NewInt(int64(a.Manifest.Noise)), uint(a.packing.ScaleBits()-a.packing.WeightBits))
	sigma.Quo(sigma, big.NewInt(schema.ShareUnit))
	coarser := new(big.Int).Lsh(big.NewInt(1), uint(a.packing.WeightBits*(steps-1-step)))
	noise := make([]*big.Int, v.Len())
	for i := range noise {
		label := fmt.Sprintf("noise %d", account(i))
		x := sampleNoise(s.SessionStream(label), sigma)
		x = a.scaled(account(i), x.Quo(x.Add(x, sampleNoise(s.Stream(label), sigma)), coarser))
		noise[i] = x.Mod(x, a.Key.N)
	}
	return v.Mul(a.Key.Embed(noise))
}

// sampleNoise returns an approximately normal random integer in [-6σ, 6σ].
func sampleNoise(r io.Reader, sigma *big.Int) *big.Int {
	x, bound := new(big.Int).Mul(sigma, big.NewInt(-noiseTerms/2)), new(big.Int).Add(sigma, big.NewInt(1))
	for range noiseTerms {
		x.Add(x, sample.Below(r, bound))
	}
	return x
}

// offset returns the integer added to every final value so that noise cannot make the value
// negative. Each step takes a weighted mean of values with at most 12σ of new noise, so a final
// value lies within 12σ·steps of its noise-free range. The offset is that bound, rounded up. Since
// σ ≤ 1 and no key is large enough for 512 steps, a value plus the offset stays below 2^14.
func (s *setup) offset() uint16 {
	return uint16((noiseTerms*int64(s.Manifest.Noise)*int64(s.packing.Steps) + schema.ShareUnit - 1) / schema.ShareUnit)
}

// scaledOffset returns the noise offset in the fixed-point format of the final values.
func (s *setup) scaledOffset() *big.Int {
	return new(big.Int).Lsh(big.NewInt(int64(s.offset())), uint(s.packing.ScaleBits()))
}

// addOffset homomorphically adds the noise offset to the final values in v.
func (s *setup) addOffset(v *modular.Vector) *modular.Vector {
	if s.offset() == 0 {
		return v
	}
	return v.Mul(s.Key.Embed([]*big.Int{s.scaledOffset()}).Select(make([]int, v.Len())))
}

package modular

import (
	"math/big"
	"math/bits"

	"riskprop/crypto/modular/internal/ifma"
)

// packedBits is the maximum bit length of a modulus in a divisorPack.
const packedBits = 51

// divisorPack holds the trial division tables for eight moduli, one per lane. Each modulus is a
// product of consecutive primes.
type divisorPack struct{ moduli, primes []uint64 }

func newDivisorPacks(primes []int) []divisorPack {
	var packs []divisorPack
	for len(primes) > 0 {
		var pack divisorPack
		pack, primes = newDivisorPack(primes)
		packs = append(packs, pack)
	}
	return packs
}

// newDivisorPack builds a pack from a prefix of primes and returns the unused primes. If the primes
// run out, the remaining lanes repeat the last modulus.
func newDivisorPack(primes []int) (pack divisorPack, rest []int) {
	pack.moduli = make([]uint64, (ifma.Run+3)*ifma.Lanes)
	var factors [ifma.Lanes][]int
	most := 0
	for l := range ifma.Lanes {
		m, count := product(primes, packedBits)
		if count > 0 {
			factors[l], primes = primes[:count], primes[count:]
		} else {
			factors[l] = factors[l-1]
			m, _ = product(factors[l], packedBits)
		}
		most = max(most, len(factors[l]))
		set := func(row int, value uint64) { pack.moduli[row*ifma.Lanes+l] = value }
		power := uint64(1) // 2^(52·i) mod m
		for i := range ifma.Run {
			set(ifma.Run-1-i, power)
			power = timesDigit(power, m)
		}
		set(ifma.Run, timesDigit(timesDigit(power, m), m))
		set(ifma.Run+1, m)
		set(ifma.Run+2, -inverseOfWord(m)&(1<<ifma.DigitBits-1))
	}
	pack.primes = make([]uint64, 2*most*ifma.Lanes)
	for l, list := range factors {
		for k := range most {
			p := uint64(list[min(k, len(list)-1)])
			at := 2*k*ifma.Lanes + l
			pack.primes[at], pack.primes[at+ifma.Lanes] = ifma.Divisor(p, inverseOfWord(p))
		}
	}
	return pack, primes
}

// timesDigit returns x·2^52 mod m, for x below m.
func timesDigit(x, m uint64) uint64 {
	return bits.Rem64(x>>(64-ifma.DigitBits), x<<ifma.DigitBits, m)
}

// dividePacks sets out[i] to whether ns[i] is divisible by none of the primes in packs. It tests
// all remaining numbers against one pack at a time, so that each table is loaded only once.
func dividePacks(packs []divisorPack, out []bool, ns []*big.Int) {
	longest := 0
	for _, n := range ns {
		longest = max(longest, n.BitLen())
	}
	// Split the numbers into groups of ifma.Run digits, most significant first. runs[r] holds group
	// r of every number.
	runs := make([][]uint64, ceilDiv(longest, ifma.Run*ifma.DigitBits))
	words := make([]uint64, ceilDiv(longest, 64))
	for r := range runs {
		runs[r] = make([]uint64, len(ns)*ifma.Run)
	}
	left := make([]int, len(ns)) // indices of the numbers with no divisor found yet
	for i, n := range ns {
		wordsOf(words, n)
		for d := range len(runs) * ifma.Run {
			r, at := len(runs)-1-d/ifma.Run, ifma.Run-1-d%ifma.Run
			runs[r][i*ifma.Run+at] = digitAt(words, d*ifma.DigitBits) & (1<<ifma.DigitBits - 1)
		}
		left[i], out[i] = i, true
	}
	remainders := aligned(len(ns) * ifma.Lanes)
	for _, pack := range packs {
		if len(left) == 0 {
			return
		}
		z := remainders[:len(left)*ifma.Lanes]
		clear(z)
		for _, run := range runs {
			ifma.Remainders(z, run[:len(left)*ifma.Run], pack.moduli)
		}
		ifma.Divisibility(z, pack.primes)
		for i := len(left) - 1; i >= 0; i-- {
			lanes := (*[ifma.Lanes]uint64)(z[i*ifma.Lanes:])
			if lanes[0]&lanes[1]&lanes[2]&lanes[3]&lanes[4]&lanes[5]&lanes[6]&lanes[7]&ifma.Indivisible != 0 {
				continue
			}
			// A prime divides this number. Remove it by moving the last remaining number into its
			// place.
			out[left[i]] = false
			last := len(left) - 1
			left[i], left = left[last], left[:last]
			for _, run := range runs {
				copy(run[i*ifma.Run:], run[last*ifma.Run:][:ifma.Run])
			}
		}
	}
}

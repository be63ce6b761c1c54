package biprime

import "math/big"

// primes returns the primes in (above, upTo] in ascending order, found with the sieve of
// Eratosthenes.
func primes(above, upTo int) []int {
	var found []int
	composite := make([]bool, max(upTo, 0)+1)
	for p := 2; p <= upTo; p++ {
		if composite[p] {
			continue
		}
		if p > above {
			found = append(found, p)
		}
		for multiple := p * p; multiple <= upTo; multiple += p {
			composite[multiple] = true
		}
	}
	return found
}

// fieldPrime returns the first prime above 2^(bits+1).
func fieldPrime(bits int) *big.Int {
	base := new(big.Int).Lsh(big.NewInt(1), uint(bits+1))
	if offset, known := fieldOffset(bits); known {
		return base.Add(base, big.NewInt(offset))
	}
	return primeAfter(base)
}

// fieldOffset returns the distance from 2^(bits+1) to the next prime, if it is tabulated.
func fieldOffset(bits int) (offset int64, known bool) {
	switch bits {
	case 256:
		return 155, true
	case 512:
		return 159, true
	case 1024:
		return 1481, true
	case 2048:
		return 227, true
	case 3072:
		return 1151, true
	case 4096:
		return 51, true
	}
	return 0, false
}

// primeAfter returns the first prime above base, which must be even. ProbablyPrime(20) accepts a
// composite with a probability of at most 4^-20 unless an adversary chose the number. That is not a
// concern here, because base is always a power of two.
func primeAfter(base *big.Int) *big.Int {
	candidate, two := new(big.Int).Add(base, big.NewInt(1)), big.NewInt(2)
	for !candidate.ProbablyPrime(20) {
		candidate.Add(candidate, two)
	}
	return candidate
}

package biprime_test

import (
	"fmt"
	"io"
	"math/big"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party/partytest/long"
)

// These tests check the statements in party/PROTOCOL.md, sections 2 and 8.2, and in the papers it
// cites there. The numbers are small, so that the bounds proved in the papers can be checked by
// counting.

// The test simulates sieving and candidate generation for thresholds t = 1, 2 and 3, and checks
// these guarantees of the protocol:
//
//   - Section 8.2 and [MWB99, section 3]: the product of the shared units of Z_M is a unit, so no
//     prime up to B1 divides p or q.
//   - Section 8.2: the pieces are ≡ b_i (mod M) and ≡ -1 or 0 (mod m0), so that p ≡ q ≡ 3 (mod 4),
//     and N has exactly k bits.
//   - Section 2.5: N ≡ 1 (mod m0).
func TestSieveAndCandidatesOfASimulatedKeygen(t *testing.T) {
	for _, c := range []struct{ bits, n, t int }{{256, 3, 1}, {256, 5, 2}, {288, 7, 3}, {320, 9, 3}} {
		f := newForm(t, c.bits, c.n)
		r := sample.Hash("simulated keygen", fmt.Append(nil, c))
		var small []*big.Int // primes up to B1
		for p := 2; p <= f.B1; p++ {
			if isPrime(p) {
				small = append(small, big.NewInt(int64(p)))
			}
		}
		for range 60 {
			var factors [2]*big.Int
			for k := range factors {
				var pieces []*big.Int
				for i, b := range sievedShares(r, f, c.t) {
					pieces = append(pieces, f.Piece(i+1, b, r))
				}
				factors[k] = sum(pieces)
				for _, prime := range small {
					if new(big.Int).Mod(factors[k], prime).Sign() == 0 {
						t.Errorf("%v: %v divides the factor %v", c, prime, factors[k])
					}
				}
				checkFactor(t, f, factors[k])
				if factors[k].Bit(0) != 1 || factors[k].Bit(1) != 1 {
					t.Errorf("%v: the factor %v is not 3 modulo 4", c, factors[k])
				}
			}
			n := new(big.Int).Mul(factors[0], factors[1])
			if n.BitLen() != c.bits || new(big.Int).Mod(n, f.M0).Cmp(big.NewInt(1)) != 0 {
				t.Errorf("%v: N = %v has %d bits", c, n, n.BitLen())
			}
		}
	}
}

// sievedShares simulates the distributed sieve. It returns each party's additive piece, modulo M,
// of the product of threshold+1 secret-shared random units.
func sievedShares(r io.Reader, f *biprime.Form, threshold int) []*big.Int {
	n, multipliers := f.Parties, shamir.Points(2*threshold+1)
	lambda := shamir.Lagrange(multipliers, f.M)
	shares := shamir.Share(r, sample.Unit(r, f.M), threshold, n, f.M)
	for factor := 1; factor <= threshold; factor++ {
		other := shamir.Share(r, sample.Unit(r, f.M), threshold, n, f.M)
		for j := range shares {
			shares[j].Mul(shares[j], other[j]).Mod(shares[j], f.M)
		}
		if factor == threshold {
			break // the last product is converted to additive pieces without degree reduction
		}
		reduced := make([]*big.Int, n)
		for j := range reduced {
			reduced[j] = new(big.Int)
		}
		for k := range multipliers {
			for j, share := range shamir.Share(r, shares[k], threshold, n, f.M) {
				reduced[j].Add(reduced[j], share.Mul(share, lambda[k])).Mod(reduced[j], f.M)
			}
		}
		shares = reduced
	}
	for j := range shares {
		if j >= len(lambda) {
			shares[j] = new(big.Int)
			continue
		}
		shares[j].Mul(shares[j], lambda[j]).Mod(shares[j], f.M)
	}
	return shares
}

// countPassing counts the bases g in [2, p·q) with Jacobi symbol 1, and how many of them satisfy
// g^((p-1)(q-1)/4) ≡ ±1, the condition that Passes checks (see checkPassesAgrees). If stop is set,
// it returns at the first base that fails.
func countPassing(p, q uint64, stop bool) (passed, all int) {
	n, e := p*q, (p-1)*(q-1)/4
	for g := uint64(2); g < n; g++ {
		if jacobi(g, n) != 1 {
			continue
		}
		all++
		if x := power(g, e, n); x == 1 || x == n-1 {
			passed++
		} else if stop {
			return passed, all
		}
	}
	return passed, all
}

// checkPassesAgrees verifies for a few bases that biprime.Passes agrees with the formula used by
// countPassing.
func checkPassesAgrees(t *testing.T, p, q uint64) {
	t.Helper()
	n := new(big.Int).SetUint64(p * q)
	for g := uint64(2); g < min(12, p*q); g++ {
		if jacobi(g, p*q) != 1 {
			continue
		}
		x := power(g, (p-1)*(q-1)/4, p*q)
		v := powers(n, new(big.Int).SetUint64(g), pieces(int64(p)), pieces(int64(q)))
		if got := biprime.Passes(n, v); got != (x == 1 || x == p*q-1) {
			t.Errorf("%d·%d, base %d: Passes returns %v", p, q, g, got)
		}
	}
}

// power returns g^e mod n for n below 2^32.
func power(g, e, n uint64) uint64 {
	x := uint64(1)
	for ; e > 0; e >>= 1 {
		if e&1 == 1 {
			x = x * g % n
		}
		g = g * g % n
	}
	return x
}

func jacobi(a, n uint64) int {
	symbol := 1
	for a %= n; a != 0; a %= n {
		for a%2 == 0 {
			a /= 2
			if n%8 == 3 || n%8 == 5 {
				symbol = -symbol
			}
		}
		a, n = n, a
		if a%4 == 3 && n%4 == 3 {
			symbol = -symbol
		}
	}
	if n == 1 {
		return symbol
	}
	return 0
}

func gcd(a, b uint64) uint64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// factors returns the prime factors of x with multiplicity, in ascending order.
func factors(x uint64) (list []uint64) {
	for p := uint64(2); x > 1; p++ {
		for ; x%p == 0; x /= p {
			list = append(list, p)
		}
	}
	return list
}

func TestSmallArithmetic(t *testing.T) {
	for n := uint64(3); n < 200; n += 2 {
		for a := range n {
			x, m, e := new(big.Int).SetUint64(a), new(big.Int).SetUint64(n), new(big.Int).SetUint64(n/2+3)
			if jacobi(a, n) != big.Jacobi(x, m) ||
				power(a, n/2+3, n) != new(big.Int).Exp(x, e, m).Uint64() ||
				gcd(a, n) != new(big.Int).GCD(nil, nil, x, m).Uint64() {
				t.Fatalf("a = %d, n = %d", a, n)
			}
		}
	}
}

// kind classifies the product of p and q.
func kind(p, q uint64) string {
	list := append(factors(p), factors(q)...)
	different := map[uint64]bool{}
	for _, x := range list {
		different[x] = true
	}
	switch {
	case len(list) == 2 && p != q:
		return "biprime"
	case len(list) == 2:
		return "square of a prime"
	case len(different) == 1:
		return "prime power"
	case len(different) == 2:
		return "p^a·q^b"
	}
	return "three primes or more"
}

// Every biprime passes for every base (party/PROTOCOL.md, section 2.6; [BF97, section 3]). Any
// other modulus with gcd(N, p+q-1) = 1 passes for at most a quarter of the bases (section 8.2;
// [2024/2072]). The test counts the passing bases for all p <= q <= 151 that are ≡ 3 (mod 4), prime
// or not. This covers squares of primes, products of prime powers and products of three or more
// primes. N is limited to 4000 unless slow tests are enabled.
func TestFalsePositiveRatePerBase(t *testing.T) {
	counts := map[string]int{}
	worst, where := 0.0, ""
	for p := uint64(3); p <= 151; p += 4 {
		for q := p; q <= 151; q += 4 {
			if !long.Enabled() && p*q > 4000 {
				break
			}
			k := kind(p, q)
			if k != "biprime" && gcd(p*q, p+q-1) != 1 {
				continue
			}
			counts[k]++
			checkPassesAgrees(t, p, q)
			passed, all := countPassing(p, q, false)
			switch {
			case k == "biprime" && passed != all:
				t.Errorf("%d·%d: a biprime fails for %d of %d bases", p, q, all-passed, all)
			case k != "biprime" && 4*passed > all:
				t.Errorf("%d·%d, %s: passes for %d of %d bases", p, q, k, passed, all)
			}
			if rate := float64(passed) / float64(all); k != "biprime" && rate > worst {
				worst, where = rate, fmt.Sprintf("%d·%d, %s", p, q, k)
			}
		}
	}
	for _, k := range []string{"biprime", "square of a prime", "prime power", "p^a·q^b", "three primes or more"} {
		if counts[k] == 0 {
			t.Errorf("no %s among the moduli", k)
		}
	}
	t.Logf("%v; the worst of them passes for %.4f of the bases: %s", counts, worst, where)
	if worst < 0.15 {
		t.Errorf("the worst rate is %.4f: these moduli come nowhere near the bound 1/4", worst)
	}
}

// party/PROTOCOL.md, section 2.10: gcd(θ, N) = 1 implies gcd(N, p+q-1) = 1, the last condition of
// [BF97], because φ(N) ≡ -(p+q-1) (mod N). Without that check some composites would be accepted.
// According to [BF97, section 3] they are N = p·q with p = r^d, d > 1, and a prime q ≡ 1
// (mod r^(d-1)). The test searches all p <= q ≡ 3 (mod 4) up to 500: exactly these composites pass
// for every base, and the gcd check rejects each of them. Package paillier tests that its Theta
// discards them.
func TestGCDRejectsCompositesThatPassForEveryBase(t *testing.T) {
	found := 0
	for p := uint64(3); p < 500; p += 4 {
		for q := p; q < 500; q += 4 {
			if kind(p, q) == "biprime" {
				continue
			}
			passed, all := countPassing(p, q, true)
			always := passed == all
			if want := alwaysPasses(p, q) || alwaysPasses(q, p); always != want {
				t.Errorf("%d·%d passes for every base: %v, want %v", p, q, always, want)
			}
			if always {
				found++
				t.Logf("%d·%d passes for every base", p, q)
				if gcd(p*q, p+q-1) == 1 {
					t.Errorf("%d·%d passes for every base and also the gcd check", p, q)
				}
			}
		}
	}
	if found < 10 {
		t.Errorf("only %d composites pass for every base, want at least 10", found)
	}
}

// alwaysPasses reports whether p = r^d with d > 1 and q is a prime ≡ 1 (mod r^(d-1)).
func alwaysPasses(p, q uint64) bool {
	list := factors(p)
	r := list[0]
	return len(list) > 1 && list[len(list)-1] == r && len(factors(q)) == 1 && q%(p/r) == 1
}

// Even a non-biprime of the form required by party/PROTOCOL.md, section 2.4 (p ≡ q ≡ -1 modulo m0 =
// 12) can pass for every base. The example is 11³·2663, where 2663 ≡ 1 (mod 11²). It is 1 modulo m0
// and passes for every base with Jacobi symbol 1, including the bases that the parties would
// derive, so only the gcd check of section 2.10 rejects it.
func TestCompositeOfFullFormPassesForEveryBase(t *testing.T) {
	const p, q = 1331, 2663
	if p%12 != 11 || q%12 != 11 || !alwaysPasses(p, q) {
		t.Fatal("the modulus does not have the required form")
	}
	if passed, all := countPassing(p, q, true); passed != all || all < p*q/3 {
		t.Errorf("passes for %d of %d bases", passed, all)
	}
	n := big.NewInt(p * q)
	for index := range biprime.Tests(80) {
		g := biprime.Bases([]byte("seed"), []*big.Int{n}, index)[0]
		if !biprime.Passes(n, powers(n, g, pieces(p), pieces(q))) {
			t.Errorf("fails for base %v", g)
		}
	}
	if gcd(p*q, p+q-1) != p {
		t.Errorf("gcd(N, p+q-1) = %d", gcd(p*q, p+q-1))
	}
}

package keygen_test

import (
	"fmt"
	"math/big"
	"slices"
	"sync"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// The tests in this file run whole sessions, combine all parties' secrets, and check them against
// PROTOCOL.md, section 8.2. Degree reduction handles no pairs of units for t = 1, one for t = 2 and
// two for t = 3. With n = 4, one party does not multiply.

// tracedSession is a session with the secrets of all its parties.
type tracedSession struct {
	*keygen.Trace
	n, t int
	form *biprime.Form
	done []*keygen.Done
}

// sessions returns the traced sessions, running them on first use.
var sessions = sync.OnceValues(func() ([]*tracedSession, error) {
	var list []*tracedSession
	for _, size := range [][3]int{{3, 1, 600}, {4, 1, 32}, {5, 2, 32}, {7, 3, 32}} {
		w, err := runTraced(size[0], size[1], size[2])
		if err != nil {
			return nil, fmt.Errorf("%v: %w", size, err)
		}
		list = append(list, w)
	}
	return list, nil
})

func everySession(t *testing.T, check func(t *testing.T, w *tracedSession)) {
	t.Helper()
	list, err := sessions()
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range list {
		t.Run(fmt.Sprintf("%d of %d", w.t+1, w.n), func(t *testing.T) { check(t, w) })
	}
}

func runTraced(n, threshold, batch int) (*tracedSession, error) {
	names := []string{"alice", "bob", "charlie", "dave", "erin", "frank", "grace"}[:n]
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		return nil, err
	}
	manifest := schema.KeygenManifest{Version: schema.ManifestVersion1, Session: "watched", Roster: roster.Digest(),
		KeyBits: 256, Threshold: uint32(threshold), Kappa: 80, Batch: uint32(batch), TrialTo: 1000}
	w := &tracedSession{Trace: keygen.NewTrace(n), n: n, t: threshold}
	if w.form, err = biprime.NewForm(256, n); err != nil {
		return nil, err
	}
	machines := make([]*party.Machine, n)
	for i, id := range ids {
		first, err := keygen.Start(manifest, roster)
		if err != nil {
			return nil, err
		}
		session := party.Session{Proto: schema.Keygen, ID: manifest.Session, Roster: roster}
		if machines[i], err = party.NewMachine(session, id, [32]byte{}, w.Record(first, i)); err != nil {
			return nil, err
		}
	}
	if err := partytest.Run(partytest.NewLog(roster), machines...); err != nil { // no replay: fault-free run
		return nil, err
	}
	for _, m := range machines {
		w.done = append(w.done, m.Round().(*keygen.Done))
	}
	return w, nil
}

// factors returns p and q of candidate c in an attempt.
func (w *tracedSession) factors(a *keygen.Attempt, c int) (p, q *big.Int) {
	p, q = new(big.Int), new(big.Int)
	for _, pieces := range a.Pieces {
		p.Add(p, pieces[c][0])
		q.Add(q, pieces[c][1])
	}
	return p, q
}

// candidates calls check for every candidate of the session.
func (w *tracedSession) candidates(check func(a *keygen.Attempt, c int)) {
	for _, a := range w.Attempts {
		for c := range a.Opened {
			check(a, c)
		}
	}
}

// TestEveryCandidateHasRequiredForm checks all candidates, including discarded ones, against
// PROTOCOL.md, sections 2.4, 2.5 and 8.2:
//
//   - No prime up to B1 divides p or q [MWB99, section 3].
//   - Both are -1 modulo m0 and half as long as N, which has exactly k bits.
//   - Modulo m0, the first party's pieces are -1 and all others are 0.
//   - Each piece includes its own random multiple of m0·M.
//   - The values published in the moduli round interpolate to N, which is 1 modulo m0.
func TestEveryCandidateHasRequiredForm(t *testing.T) {
	long.Gate(t)
	everySession(t, func(t *testing.T, w *tracedSession) {
		found, multiples := map[string]bool{}, map[string]bool{}
		w.candidates(func(a *keygen.Attempt, c int) {
			p, q := w.factors(a, c)
			for _, x := range []*big.Int{p, q} {
				if found[x.String()] {
					t.Errorf("a factor of candidate %d occurs twice", c)
				}
				found[x.String()] = true
				square := new(big.Int).Mul(x, x)
				if x.BitLen() != 128 || square.BitLen() != 256 {
					t.Errorf("candidate %d has %d bits, its square %d", c, x.BitLen(), square.BitLen())
				}
				if new(big.Int).GCD(nil, nil, x, w.form.M).Cmp(big.NewInt(1)) != 0 {
					t.Errorf("candidate %d has a prime factor up to B1", c)
				}
				if r := new(big.Int).Add(x, big.NewInt(1)); x.Bit(0) != 1 || x.Bit(1) != 1 || r.Mod(r, w.form.M0).Sign() != 0 {
					t.Errorf("candidate %d is not -1 modulo m0", c)
				}
			}
			for i, pieces := range a.Pieces {
				for _, piece := range pieces[c] {
					residue := new(big.Int).Mod(piece, w.form.M0)
					if i == 0 {
						residue.Add(residue, big.NewInt(1)).Mod(residue, w.form.M0)
					}
					if residue.Sign() != 0 {
						t.Errorf("a piece of party %d has the wrong residue modulo m0", i+1)
					}
					multiple := fmt.Sprint(i, new(big.Int).Quo(piece, w.form.Step))
					if multiples[multiple] {
						t.Errorf("party %d adds the same multiple of M·m0 twice", i+1)
					}
					multiples[multiple] = true
				}
			}
			n := new(big.Int).Mul(p, q)
			if n.Cmp(a.Opened[c]) != 0 || n.BitLen() != 256 || new(big.Int).Mod(n, w.form.M0).Int64() != 1 {
				t.Errorf("candidate %d has the modulus %v and the factors %v and %v", c, a.Opened[c], p, q)
			}
		})
	})
}

// TestPublishedProductsAreMasked checks the shares underlying the moduli round's broadcasts
// (PROTOCOL.md, sections 2.4 and 2.5, based on [BF97, section 2]). The sharings of p and q must
// have degree exactly t, and the sharing of zero exactly 2t. A different sharing of zero must
// change the broadcasts but not N.
func TestPublishedProductsAreMasked(t *testing.T) {
	everySession(t, func(t *testing.T, w *tracedSession) {
		field, points := w.form.Field, shamir.Points(w.n)
		fresh := sample.Hash("fresh zeros", fmt.Append(nil, w.n))
		w.candidates(func(a *keygen.Attempt, c int) {
			p, q := w.factors(a, c)
			ps, qs, zeros := column(a.P, c), column(a.Q, c), column(a.Zero, c)
			for _, sharing := range []struct {
				shares []*big.Int
				secret *big.Int
				degree int
			}{{ps, p, w.t}, {qs, q, w.t}, {zeros, new(big.Int), 2 * w.t}} {
				if shamir.Combine(points, sharing.shares, field).Cmp(sharing.secret) != 0 ||
					!shamir.Consistent(points, sharing.shares, sharing.degree, field) ||
					shamir.Consistent(points, sharing.shares, sharing.degree-1, field) {
					t.Errorf("candidate %d: want shares of %v with degree %d", c, sharing.secret, sharing.degree)
				}
			}
			other := make([]*big.Int, w.n)
			for j, zero := range shamir.Share(fresh, new(big.Int), 2*w.t, w.n, field) {
				product := new(big.Int).Mul(ps[j], qs[j])
				product.Mod(product, field)
				want := new(big.Int).Add(product, zeros[j])
				if public := a.Public[j][c]; public.Cmp(want.Mod(want, field)) != 0 || public.Cmp(product) == 0 {
					t.Errorf("candidate %d: party %d publishes %v, want %v; its product is %v", c, j+1, public, want, product)
				}
				other[j] = product.Add(product, zero)
				if other[j].Mod(other[j], field).Cmp(a.Public[j][c]) == 0 {
					t.Errorf("party %d publishes the same value with another share of zero", j+1)
				}
			}
			if n := shamir.Combine(points, other, field); n.Cmp(a.Opened[c]) != 0 {
				t.Errorf("candidate %d: with other shares of zero N is %v, want %v", c, n, a.Opened[c])
			}
		})
	})
}

// TestPublishedProductsLookUniform runs a chi-square test on the published values, using 16 equal
// bins (15 degrees of freedom). Uniform values fail with a probability of one in a million.
func TestPublishedProductsLookUniform(t *testing.T) {
	everySession(t, func(t *testing.T, w *tracedSession) {
		var counts [16]int
		total := 0
		w.candidates(func(a *keygen.Attempt, c int) {
			for j := range w.n {
				cell := new(big.Int).Lsh(a.Public[j][c], 4)
				counts[cell.Quo(cell, w.form.Field).Int64()]++
				total++
			}
		})
		sum, expected := 0.0, float64(total)/16
		for _, count := range counts {
			sum += (float64(count) - expected) * (float64(count) - expected) / expected
		}
		if sum > 56.5 {
			t.Errorf("chi-square is %.1f: %v", sum, counts)
		}
	})
}

func column(lists [][]*big.Int, c int) (values []*big.Int) {
	for _, list := range lists {
		values = append(values, list[c])
	}
	return values
}

// TestTheFirstBiprimeIsChosen checks that N is the first candidate that is a product of two primes,
// and that the search stops at that attempt (PROTOCOL.md, sections 2.6 and 8.2, based on [BF97,
// section 3]). To exercise the choice, at least one session must have several biprimes in its last
// attempt.
func TestTheFirstBiprimeIsChosen(t *testing.T) {
	most := 0
	everySession(t, func(t *testing.T, w *tracedSession) {
		var first *big.Int
		count := 0
		for number, a := range w.Attempts {
			for c := range a.Opened {
				p, q := w.factors(a, c)
				if !p.ProbablyPrime(20) || !q.ProbablyPrime(20) {
					continue
				}
				if count++; first == nil {
					first = a.Opened[c]
					if number != len(w.Attempts)-1 {
						t.Errorf("candidate %d of attempt %d is a biprime, but there are %d attempts", c, number+1, len(w.Attempts))
					}
				}
			}
		}
		if n := w.done[0].Key.N; first == nil || n.Cmp(first) != 0 {
			t.Errorf("N is %v, the first biprime is %v", n, first)
		}
		most = max(most, count)
	})
	if most < 2 {
		t.Error("no attempt has two biprimes, so it is not tested which one is chosen")
	}
}

// TestConfirmUsesFreshBases recomputes the confirm round's values from the pieces of p and q
// (PROTOCOL.md, section 8.2). If a base were reused, or known before N, a modulus with more than
// two factors could pass.
func TestConfirmUsesFreshBases(t *testing.T) {
	everySession(t, func(t *testing.T, w *tracedSession) {
		a := w.Attempts[len(w.Attempts)-1]
		if len(a.Powers) != w.n || len(a.Powers[0]) != 40*len(a.Confirmed) {
			t.Fatalf("the values of %d parties for %d moduli", len(a.Powers), len(a.Confirmed))
		}
		for k := range a.Powers[0] {
			n := a.Confirmed[k%len(a.Confirmed)]
			c := slices.IndexFunc(a.Opened, func(opened *big.Int) bool { return opened.Cmp(n) == 0 })
			base := biprime.Bases(a.Transcript[:], []*big.Int{n}, k/len(a.Confirmed))[0]
			for i, powers := range a.Powers {
				e := biprime.Exponent(i+1, n, a.Pieces[i][c][0], a.Pieces[i][c][1])
				if e.Exp(base, e, n).Cmp(powers[k]) != 0 {
					t.Fatalf("value %d of party %d is not the power of its base", k, i+1)
				}
			}
		}
	})
}

// TestKeySharesMatchSpecification checks the shares of φ(N), β and the key by interpolation over
// the rationals (PROTOCOL.md, sections 2.8 to 2.11, based on [TNO19, section 4] and [GRR98, section
// 3]). The summed shares of φ(N) must be a degree-t sharing of Δ·φ(N), and both passes must satisfy
// checkPass. After the second pass, θ must be Δ^-1 mod N, and the key shares must be a sharing of
// (Δ⁴·φ(N)·β - Δ^-1 mod N)/N.
func TestKeySharesMatchSpecification(t *testing.T) {
	everySession(t, func(t *testing.T, w *tracedSession) {
		last := w.Attempts[len(w.Attempts)-1]
		n := w.done[0].Key.N
		delta := new(big.Int).MulRange(1, int64(w.n))
		phi := new(big.Int)
		for c, opened := range last.Opened {
			if opened.Cmp(n) == 0 {
				p, q := w.factors(last, c)
				phi.Mul(p.Sub(p, big.NewInt(1)), q.Sub(q, big.NewInt(1)))
			}
		}
		want := new(big.Rat).SetInt(new(big.Int).Mul(delta, phi))
		if interpolate(w.Phi, shamir.Points(w.t+1)).Cmp(want) != 0 {
			t.Error("the sums of the round share are not shares of Δ·φ(N)")
		}
		checkPass(t, w, w.Passes[0], phi)
		d := checkPass(t, w, w.Passes[1], phi)
		unit := new(big.Int).ModInverse(delta, n)
		if new(big.Int).Mod(d, n).Cmp(unit) != 0 {
			t.Errorf("after the second pass θ is %v, want Δ^-1 mod N = %v", new(big.Int).Mod(d, n), unit)
		}
		shares := make([]*big.Int, w.n)
		for i := range shares {
			shares[i] = w.done[i].Share
		}
		key := new(big.Rat).SetFrac(d.Sub(d, unit), n)
		for points := range pailliertest.Subsets(w.n, w.t+1) {
			if interpolate(shares, points).Cmp(key) != 0 {
				t.Errorf("parties %v do not have shares of the key", points)
			}
		}
	})
}

// checkPass checks that β is a sum of n numbers below N, that pass.Sums is a degree-t sharing of d
// = Δ⁴·φ(N)·β, and that the products of the shares of φ(N) and β lie on a polynomial of degree 2t.
// It returns d.
func checkPass(t *testing.T, w *tracedSession, pass keygen.Pass, phi *big.Int) *big.Int {
	t.Helper()
	n, delta := w.done[0].Key.N, new(big.Int).MulRange(1, int64(w.n))
	beta := interpolate(pass.Beta, shamir.Points(w.t+1))
	beta.Quo(beta, new(big.Rat).SetInt(delta))
	if !beta.IsInt() || beta.Sign() < 0 || beta.Num().Cmp(new(big.Int).Mul(n, big.NewInt(int64(w.n)))) >= 0 {
		t.Errorf("β is %v, which is not a sum of n numbers below N", beta)
	}
	if beta.Num().BitLen() < n.BitLen()-40 {
		t.Errorf("β is %v, too small for a sum of uniform numbers below N", beta)
	}
	for name, shares := range map[string][]*big.Int{"φ": w.Phi, "β": pass.Beta, "d": pass.Sums} {
		if interpolate(shares, shamir.Points(w.t)).Cmp(interpolate(shares, shamir.Points(w.t+1))) == 0 {
			t.Errorf("the shares of %s have a degree below t", name)
		}
	}
	d := new(big.Int).Exp(delta, big.NewInt(4), nil)
	d.Mul(d, phi).Mul(d, beta.Num())
	for points := range pailliertest.Subsets(w.n, w.t+1) {
		if got := interpolate(pass.Sums, points); got.Cmp(new(big.Rat).SetInt(d)) != 0 {
			t.Errorf("the S_i of parties %v are not shares of Δ⁴·φ(N)·β", points)
		}
	}
	products := make([]*big.Int, w.n)
	for j := range products {
		products[j] = new(big.Int).Mul(w.Phi[j], pass.Beta[j])
	}
	opened := new(big.Rat).SetFrac(d, new(big.Int).Mul(delta, delta))
	for size := 2 * w.t; size <= w.n; size++ {
		if got := interpolate(products, shamir.Points(size)).Cmp(opened) == 0; got != (size > 2*w.t) {
			t.Errorf("%d products interpolate Δ²·φ(N)·β: %t", size, got)
		}
	}
	if new(big.Int).GCD(nil, nil, d, n).Cmp(big.NewInt(1)) != 0 {
		t.Errorf("Δ⁴·φ(N)·β is not a unit modulo N")
	}
	return d
}

// interpolate evaluates at 0, over the rationals, the polynomial defined by the shares of the
// parties in points.
func interpolate(shares []*big.Int, points []int) *big.Rat {
	sum := new(big.Rat)
	for _, p := range points {
		term := new(big.Rat).SetInt(shares[p-1])
		for _, q := range points {
			if q != p {
				term.Mul(term, big.NewRat(int64(q), int64(q-p)))
			}
		}
		sum.Add(sum, term)
	}
	return sum
}

package verify

import (
	"bytes"
	"errors"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/sample"
	_ "riskprop/party/partytest/hermetic"
)

func newForm(t *testing.T, bits, parties int) *Form {
	t.Helper()
	form, err := biprime.NewPublicForm(bits, parties)
	if err != nil {
		t.Fatal(err)
	}
	return NewForm(form)
}

func power2(bits int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(bits)) }

// instance is a modulus with its factors, as if one party held all shares.
type instance struct {
	*Verifier
	factors [2]*big.Int
}

func newInstance(t *testing.T) instance {
	form, random := newForm(t, 256, 3), sample.Hash("primes")
	var factors [2]*big.Int
	for k := range factors {
		for factors[k] == nil || !factors[k].ProbablyPrime(0) {
			factors[k] = new(big.Int).Mod(form.Residues[k], form.M)
			factors[k] = form.Piece(1, factors[k], random)
		}
	}
	return instance{form.Verifier(new(big.Int).Mul(factors[0], factors[1])), factors}
}

// TestConstants pins the table in party/PROTOCOL.md, section 2.2.
func TestConstants(t *testing.T) {
	type row struct {
		bits, b1, stepBits, boundBits, expected int
		a, b                                    int64 // modulo 2^32
	}
	for _, want := range []row{
		{512, 47, 61, 285, 605, 3976114671, 1102142759},
		{2048, 277, 377, 737, 4886, 3964464687, 1505940851},
		{3072, 461, 633, 993, 9332, 2438971287, 2130697103},
		{4096, 643, 888, 1250, 14989, 678850091, 628927679},
	} {
		f := newForm(t, want.bits, 3)
		low := func(x *big.Int) int64 { return new(big.Int).Mod(x, power2(32)).Int64() }
		got := row{f.Bits, f.B1, f.Step.BitLen(), f.maskBound().BitLen() - 1, f.Expected,
			low(f.Residues[0]), low(f.Residues[1])}
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

// TestBounds checks the inequalities on which soundness and secrecy rest, for every key size and
// threshold.
func TestBounds(t *testing.T) {
	for _, bits := range []int{256, 512, 1024, 2048, 3072, 4096} {
		for threshold := 1; threshold <= 15 && (bits > 256 || threshold <= 10); threshold++ {
			f := newForm(t, bits, 2*threshold+1)
			limit := new(big.Int).Mul(f.maskBound(), big.NewInt(int64(threshold+2)))
			factor := new(big.Int).Mul(limit, f.Step)
			if f.Step.BitLen() > max(bits/8, bits/4-128) {
				t.Errorf("%d bits: the public residues have %d bits", bits, f.Step.BitLen())
			}
			if new(big.Int).Mul(f.maskBound(), f.Step).Cmp(power2(bits/2+89)) < 0 {
				t.Errorf("%d bits: the masks are too short", bits)
			}
			if factor.BitLen() > bits-2 {
				t.Errorf("%d bits, t = %d: a response can make the exponent of the power check negative",
					bits, threshold)
			}
			reach := new(big.Int).Mul(factor, factor)
			reach.Add(reach, power2(bits))
			if bits >= 2048 && new(big.Int).Mul(f.Field, f.Step).Cmp(reach.Lsh(reach, 180)) <= 0 {
				t.Errorf("%d bits, t = %d: the product of two factors can wrap around", bits, threshold)
			}
		}
	}
}

func TestResidues(t *testing.T) {
	one := big.NewInt(1)
	for _, bits := range []int{256, 512, 1024, 2048, 3072, 4096} {
		f := newForm(t, bits, 5)
		for _, x := range f.Residues {
			above, product := new(big.Int).Add(x, one), new(big.Int).Sub(x, one)
			product.Mul(product, x)
			divisor := new(big.Int).GCD(nil, nil, product, f.M)
			if x.Cmp(f.Step) >= 0 || above.Mod(above, f.M0).Sign() != 0 || divisor.Cmp(one) != 0 {
				t.Errorf("%d bits: invalid residue %v", bits, x)
			}
		}
		n := new(big.Int).Mul(f.Residues[0], f.Residues[1])
		if err := f.CheckResidue(n.Add(n, new(big.Int).Lsh(f.Step, 100))); err != nil {
			t.Errorf("%d bits: %v", bits, err)
		}
		// Each offset changes the residue modulo only one prime.
		for _, prime := range []int64{2, 3, int64(f.B1)} {
			offset := new(big.Int).Quo(f.Step, big.NewInt(prime))
			if err := f.CheckResidue(offset.Add(offset, n)); !errors.Is(err, ErrResidue) {
				t.Errorf("%d bits, another residue modulo %d: %v", bits, prime, err)
			}
		}
	}
}

// TestBases checks that the bases are different elements of Jacobi symbol 1, and that about half of
// them are not squares. Squares pass the power check for more moduli.
func TestBases(t *testing.T) {
	v := newInstance(t)
	seen, squares := make(map[string]bool), 0
	for _, g := range v.bases {
		seen[g.String()] = true
		if big.Jacobi(g, v.n) != 1 {
			t.Errorf("the base %v does not have the symbol 1", g)
		}
		if big.Jacobi(g, v.factors[0]) == 1 {
			squares++
		}
	}
	if len(seen) != 256 || squares < 96 || squares > 160 {
		t.Errorf("%d different bases, of which %d are squares", len(seen), squares)
	}
}

func TestChallengeDependsOnEveryCoin(t *testing.T) {
	coins := [][]byte{bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32), bytes.Repeat([]byte{3}, 32)}
	challenges := []Challenge{NewChallenge([32]byte{}, coins), NewChallenge([32]byte{31: 1}, coins)}
	for i := range coins {
		changed := slices.Clone(coins)
		changed[i] = append(slices.Clone(coins[i][:31]), 0)
		challenges = append(challenges, NewChallenge([32]byte{}, changed))
	}
	var multiplierBits, bits int
	for i, c := range challenges {
		multiplierBits, bits = max(multiplierBits, c.Multiplier.BitLen()), max(bits, c.Bits.BitLen())
		if i > 0 && (c.Multiplier.Cmp(challenges[0].Multiplier) == 0 || c.Bits.Cmp(challenges[0].Bits) == 0) {
			t.Errorf("challenge %d repeats the first", i)
		}
	}
	if multiplierBits != 128 || bits != 256 {
		t.Errorf("the challenges have %d and %d bits, want 128 and 256", multiplierBits, bits)
	}
}

// TestEveryRepetitionIsChecked changes one value of each repetition in turn.
func TestEveryRepetitionIsChecked(t *testing.T) {
	v := newInstance(t)
	masks, commitments := v.Deal(sample.Hash("masks"))
	c := NewChallenge([32]byte{}, nil)
	honest := v.Respond(c, masks, v.factors)
	if err := v.CheckResponses(c, honest, [][]*big.Int{commitments}); err != nil {
		t.Fatal(err)
	}
	limit := new(big.Int).Lsh(v.bound, 1) // for one dealer
	for i := 1; i < Masks; i++ {
		responses := slices.Clone(honest)
		responses[i] = limit
		if err := v.CheckResponses(c, responses, [][]*big.Int{commitments}); !errors.Is(err, ErrRange) {
			t.Errorf("response %d at the limit: %v", i, err)
		}
	}
	for j := range Repetitions {
		responses := slices.Clone(honest)
		responses[1+2*j+j%2] = new(big.Int).Sub(limit, big.NewInt(1))
		if err := v.CheckResponses(c, responses, [][]*big.Int{commitments}); !errors.Is(err, ErrPower) {
			t.Errorf("a false response in repetition %d: %v", j, err)
		}
	}
}

// TestKnownBitsPassAnyFactors shows why the challenge must follow the commitments: a dealer that
// knows the bits can make false factors pass, but only for those bits.
func TestKnownBitsPassAnyFactors(t *testing.T) {
	v := newInstance(t)
	masks, commitments := v.Deal(sample.Hash("masks"))
	factors := [2]*big.Int{new(big.Int).Add(v.factors[0], v.form.Step), v.factors[1]}
	known := NewChallenge([32]byte{}, nil)
	for j, commitment := range commitments {
		if known.Bits.Bit(j) == 1 {
			commitment.Mul(commitment, new(big.Int).Exp(v.bases[j], new(big.Int).Rsh(v.form.Step, 2), v.n))
		}
	}
	if err := v.CheckResponses(known, v.Respond(known, masks, factors), [][]*big.Int{commitments}); err != nil {
		t.Errorf("the known challenge: %v", err)
	}
	other := NewChallenge([32]byte{1}, nil)
	responses := v.Respond(other, masks, factors)
	if err := v.CheckResponses(other, responses, [][]*big.Int{commitments}); !errors.Is(err, ErrPower) {
		t.Errorf("another challenge: %v", err)
	}
}

// TestSignsHideSquares compares the commitments with the powers that anybody can compute from the
// responses. Without a dealer's random signs, the two would be equal exactly if a base is a square.
func TestSignsHideSquares(t *testing.T) {
	v := newInstance(t)
	masks, commitments := v.Deal(sample.Hash("masks"))
	allOnes := Challenge{Multiplier: new(big.Int), Bits: new(big.Int).Sub(power2(Repetitions), big.NewInt(1))}
	responses := v.Respond(allOnes, masks, v.factors)
	guessed := 0
	for j, g := range v.bases {
		power := new(big.Int).Exp(g, new(big.Int).Sub(v.exponent(responses, j), v.publicExponent()), v.n)
		if (power.Cmp(commitments[j]) == 0) == (big.Jacobi(g, v.factors[0]) == 1) {
			guessed++
		}
	}
	if guessed < 96 || guessed > 160 {
		t.Errorf("the signs tell for %d of %d bases whether they are squares", guessed, Repetitions)
	}
}

package keygen

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/party/keygen/internal/verify"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// plot is a forgery by t members in protocol 7. They know two primes of the required form, and try
// to have a key accepted although the sharings hold something else. With t = 1, leader and
// accomplice are one member.
type plot struct {
	*forgery
	leader     int // sends last, and so can adapt to everybody
	accomplice int
	p, q       *big.Int // the primes
	modulus    *big.Int // p·q
	phi        *big.Int
}

func newPlot(t *testing.T, members int) *plot {
	f := newForgery(t, schema.ManifestVersion4, members, 512)
	x := f.plot(f.t, 1)
	x.lie(x.accomplice, func(m message) {
		if m.round == "candidates" {
			x.shift(m.values[shareP], num(12345)) // plant makes up for this
		}
	})
	return x
}

// plot returns a plot in which leader and accomplice have chosen their primes, but do not lie yet.
func (f *forgery) plot(leader, accomplice int) *plot {
	f.batch = 1 // the planted candidate
	x := &plot{forgery: f, leader: leader, accomplice: accomplice}
	x.choose(0)
	return x
}

// choose sets the primes, which depend on seed.
func (x *plot) choose(seed int) {
	x.p = x.prime(x.form.Bits/2, x.public.Residues[0], seed)
	x.q = x.prime(x.form.Bits/2, x.public.Residues[1], seed)
	x.modulus = times(x.p, x.q)
	x.phi = times(minus(x.p, num(1)), minus(x.q, num(1)))
}

// deal shares p and q in place of the primes. The leader also lies in biprime and share, so that
// every round outside the verification accepts x.modulus.
func (x *plot) deal(p, q *big.Int) {
	x.lie(x.leader, x.plant(p, q, x.modulus))
	x.lie(x.leader, x.fakeTests(x.modulus))
	x.lie(x.leader, x.sharePhi(new(int), x.phi))
}

// dealPrimes shares the true primes, which passes every check.
func (x *plot) dealPrimes() { x.deal(x.p, x.q) }

// dealSameSum shares two numbers with the primes' sum and residues, which pass the respond round.
// It returns their product minus the modulus.
func (x *plot) dealSameSum() *big.Int {
	p, q := plus(x.p, x.form.Step), minus(x.q, x.form.Step)
	x.deal(p, q)
	return minus(times(p, q), x.modulus)
}

// add makes member add offset to one value of its messages in a round: of its broadcast if to is
// Everybody, and otherwise of its messages to the listed members, or to each if there are none.
func (x *plot) add(member int, round string, index int, offset *big.Int, to ...int) {
	x.lie(member, func(m message) {
		if m.round == round && (slices.Contains(to, m.to) || (len(to) == 0 && m.to != party.Everybody)) {
			m.values[index].Add(m.values[index], offset)
		}
	})
}

// betas returns every member's piece of β, from its own message in the share round.
func (x *plot) betas(d *derivation) []*big.Int {
	first := newDerivation(d.setup, d.stats, d.math.N)
	offset := new(big.Int).Lsh(num(1), uint(8*first.shareWidth()-1))
	var pieces []*big.Int
	for member := range x.n {
		pieces = append(pieces, minus(x.sent[route{"share", member, member}][2], offset))
	}
	return pieces
}

func (x *plot) composite() {
	small := x.prime(100, num(1), 0)
	large := x.prime(x.form.Bits/2-100, x.public.Residues[0], 0)
	x.p = times(small, large)
	x.modulus = times(x.p, x.q)
	x.phi = times(times(minus(small, num(1)), minus(large, num(1))), minus(x.q, num(1)))
	x.dealPrimes()
}

// negative shares the negatives of two primes that are 1 modulo 4.
func (x *plot) negative() {
	p := x.prime(x.form.Bits/2, minus(x.form.Step, x.public.Residues[0]), 0)
	q := x.prime(x.form.Bits/2, minus(x.form.Step, x.public.Residues[1]), 0)
	x.modulus = times(p, q)
	x.phi = times(minus(p, num(1)), minus(q, num(1)))
	x.deal(p.Neg(p), q.Neg(q))
}

// otherResidue shares two true primes, one of which has a residue of the cheats' choice.
func (x *plot) otherResidue() {
	x.p = x.prime(x.form.Bits/2, num(-1), 0)
	x.modulus = times(x.p, x.q)
	x.phi = times(minus(x.p, num(1)), minus(x.q, num(1)))
	x.dealPrimes()
}

// oversized shares two field elements whose product is the modulus, and whose p' and q' add up to
// 2·φ more than those of the primes. That passes the power check and the product check.
func (x *plot) oversized() {
	field, step := x.form.Field, x.form.Step
	for seed := 0; ; seed++ {
		x.choose(seed)
		sum := plus(plus(x.p, x.q), times(step, times(num(2), x.phi)))
		root := minus(times(sum, sum), times(num(4), x.modulus))
		if root.ModSqrt(root.Mod(root, field), field) == nil {
			continue
		}
		p := over(plus(sum, root), num(2), field)
		// p' and q' are reduced modulo the field, and their sum must not wrap around.
		if over(minus(p, x.public.Residues[0]), step, field).Cmp(times(num(2), x.phi)) < 0 {
			x.deal(p, minus(sum, p))
			return
		}
	}
}

// rootOfOne multiplies a commitment by a square root of 1 other than ±1.
func (x *plot) rootOfOne() {
	x.dealPrimes()
	root := minus(num(1), times(times(num(2), x.p), over(num(1), x.p, x.q)))
	x.lie(x.accomplice, func(m message) {
		if m.round == "commit" && m.to == party.Everybody {
			last := m.values[verify.Repetitions-1]
			last.Mod(times(last, root), x.modulus)
		}
	})
}

// falseD opens a d with which the product check passes.
func (x *plot) falseD() {
	excess := x.dealSameSum()
	x.lie(x.leader, func(m message) {
		if r, ok := m.state.(*respond); ok {
			offset := over(times(r.challenge.Multiplier, excess), minus(x.form.Step, x.q), x.form.Field)
			x.outvote(m, m.values[0], offset, x.form.Field)
		}
	})
}

// falseZero opens 0 in the product check.
func (x *plot) falseZero() {
	excess := x.dealSameSum()
	var c *big.Int
	x.lie(x.leader, func(m message) {
		switch r := m.state.(type) {
		case *respond:
			c = new(big.Int).Neg(r.challenge.Multiplier)
		case *check:
			x.outvote(m, m.values[0], times(c, excess), x.form.Field)
		}
	})
}

// falseResponses shares two arbitrary factors of the modulus in the field, and opens the responses
// that the primes would give.
func (x *plot) falseResponses() {
	field := x.form.Field
	p := num(7)
	q := over(x.modulus, p, field)
	x.deal(p, q)
	offsets := [2]*big.Int{over(minus(x.p, p), x.form.Step, field), over(minus(x.q, q), x.form.Step, field)}
	x.lie(x.leader, func(m message) {
		r, ok := m.state.(*respond)
		for i := 0; ok && i < 2*verify.Repetitions; i++ {
			if r.challenge.Bits.Bit(i/2) == 1 {
				x.outvote(m, m.values[1+i], offsets[i%2], field)
			}
		}
	})
}

// predictChallenge computes c from the coins that are on the log before the leader must sign its
// head, and shares a w with which the product check passes for that c.
func (x *plot) predictChallenge() {
	excess := x.dealSameSum()
	x.lie(x.leader, func(m message) {
		switch {
		case m.round != "challenge":
		case m.to == party.Everybody:
			m.values[0].SetInt64(0)
		default:
			c := x.guessChallenge().Multiplier
			lagrange := shamir.Lagrange(shamir.Points(x.multipliers()), x.form.Field)[m.from]
			x.shift(m.values[0], over(times(c, excess), lagrange, x.form.Field))
		}
	})
}

// guessChallenge returns the challenge of the log's latest round, with zeros for missing coins.
func (x *plot) guessChallenge() verify.Challenge {
	latest, _ := x.log.Event(x.log.Heads[len(x.log.Heads)-1]) // the log holds only valid heads
	coins := make([][]byte, x.n)
	for i, name := range x.roster.Names() {
		slot := latest.Slot
		slot.From, slot.Part = name, 0
		coins[i] = make([]byte, coinSize)
		if part, err := schema.Decode[schema.PartBody](x.log.Records[slot.Subject()], schema.MaxRecord); err == nil {
			coins[i] = part.Data
		}
	}
	return verify.NewChallenge(latest.Head.Transcript, coins)
}

// zeroTheta cancels the first product, so that θ is 0. It would not lie in a second attempt.
func (x *plot) zeroTheta() {
	x.dealPrimes()
	x.lie(x.leader, func(m message) {
		if r, ok := m.state.(*product); ok && r.pass == 1 && r.stats.Attempts == 1 {
			m.values[0].Sub(m.values[0], x.key(x.phi, x.betas(r.derivation)))
		}
	})
}

// key returns Δ⁴·phi·β, where β is the sum of betas.
func (x *plot) key(phi *big.Int, betas []*big.Int) *big.Int {
	beta := new(big.Int)
	for _, piece := range betas {
		beta.Add(beta, piece)
	}
	return times(times(phi, beta), new(big.Int).Exp(x.delta(), num(4), nil))
}

// falseRescale adds 1 to β in the rescale round, with which theta.2 reveals φ.
func (x *plot) falseRescale() {
	x.dealPrimes()
	x.add(x.accomplice, "rescale", 0, x.delta())
}

// hiddenRescale is like falseRescale, but then opens the expected constant.
func (x *plot) hiddenRescale() {
	x.falseRescale()
	x.lie(x.leader, func(m message) {
		if m.round == "theta.2" {
			x.outvote(m, m.values[0], x.key(x.phi, []*big.Int{num(-1)}), x.modulus)
		}
	})
}

// predictedPhi shares φ+N, and subtracts the effect of that in product.2. It is told the rescaled
// pieces of β modulo N, but not the multiples of N that the members add.
func (x *plot) predictedPhi() {
	x.dealPrimes()
	x.add(x.accomplice, "share", 0, times(x.delta(), x.modulus))
	var rescaled []*big.Int
	x.lie(x.leader, func(m message) {
		if r, ok := m.state.(*rescale); ok && rescaled == nil {
			for _, piece := range x.betas(r.derivation) {
				rescaled = append(rescaled, r.math.Rescale(piece, r.theta))
			}
		}
		if m.round == "product.2" {
			m.values[0].Sub(m.values[0], x.key(x.modulus, rescaled))
		}
	})
}

// checkFailure checks that all readers have failed in the named round with want, and blame nobody.
func checkFailure(t *testing.T, readers []*partytest.Reader, round string, want error) {
	t.Helper()
	for _, r := range readers {
		err := r.Err()
		if !errors.Is(err, want) || r.Machine.Name() != round {
			t.Errorf("%q ends in %s with %v, want %s with %v", r.Machine.Self(), r.Machine.Name(), err, round, want)
		} else if party.VerdictOf(err) != party.VerdictUnfit || party.Culprit(err) != "" {
			t.Errorf("%q has the verdict %s, and blames %q", r.Machine.Self(), party.VerdictOf(err), party.Culprit(err))
		}
	}
}

// acceptedKey returns the key that all readers have accepted.
func acceptedKey(t *testing.T, readers []*partytest.Reader) *paillier.Key {
	t.Helper()
	var key *paillier.Key
	for _, r := range readers {
		done, ok := r.Machine.Round().(*Done)
		if !ok {
			t.Fatalf("%q ends in %s with %v, want a key", r.Machine.Self(), r.Machine.Name(), r.Err())
		}
		key = done.Key
	}
	return key
}

// TestEveryCheckStopsItsCheat runs a cheat against each check of protocol 7. Each gets past all
// earlier checks. Every honest member and the auditor must stop at the same one.
func TestEveryCheckStopsItsCheat(t *testing.T) {
	cases := []struct {
		name  string
		cheat func(*plot)
		round string
		want  error
	}{
		{"other residue", (*plot).otherResidue, "moduli", verify.ErrResidue},
		{"composite factor", (*plot).composite, "respond", verify.ErrPower},
		{"negative factors", (*plot).negative, "respond", verify.ErrPower},
		{"root of 1", (*plot).rootOfOne, "respond", verify.ErrPower},
		{"oversized factors", (*plot).oversized, "respond", verify.ErrRange},
		{"false d", (*plot).falseD, "respond", errDegree},
		{"false y and z", (*plot).falseResponses, "respond", errDegree},
		{"other product", func(x *plot) { x.dealSameSum() }, "check", errProduct},
		{"false zero", (*plot).falseZero, "check", errDegree},
		{"predicted challenge", (*plot).predictChallenge, "check", errProduct},
		{"zero theta", (*plot).zeroTheta, "theta", paillier.ErrDiscard},
		{"false rescale", (*plot).falseRescale, "theta.2", paillier.ErrInconsistent},
		{"hidden rescale", (*plot).hiddenRescale, "theta.2", paillier.ErrInconsistent},
		{"predicted phi", (*plot).predictedPhi, "prove", paillier.ErrVerification},
		{"false phi", func(x *plot) {
			x.dealPrimes()
			x.add(x.accomplice, "share", 0, x.delta())
		}, "prove", paillier.ErrVerification},
		{"false key share", func(x *plot) {
			x.dealPrimes()
			x.add(x.accomplice, "product.2", 0, x.modulus, x.n-1)
		}, "prove", paillier.ErrVerification},
		{"false mask for the last member", func(x *plot) {
			x.dealPrimes()
			x.add(x.accomplice, "commit", verify.Masks-1, num(1), x.n-1)
		}, "respond", errDegree},
		{"false w for the last member", func(x *plot) {
			x.dealPrimes()
			x.add(x.accomplice, "challenge", 0, num(1), x.n-1)
		}, "check", errDegree},
	}
	for i, c := range cases {
		for members := 3; members <= 5; members++ {
			if long.Sampled() && members != 3+i%3 {
				continue
			}
			t.Run(fmt.Sprintf("%s among %d", c.name, members), func(t *testing.T) {
				t.Parallel()
				x := newPlot(t, members)
				c.cheat(x)
				checkFailure(t, x.run(t), c.round, c.want)
			})
		}
	}
}

// TestPlotsNeedTheirChecks shows that the cheats above fail only for the reason that they name: the
// true primes pass, and so does a predicted challenge if the coins are not withheld.
func TestPlotsNeedTheirChecks(t *testing.T) {
	for members := 3; members <= 5; members++ {
		primes, rushing := newPlot(t, members), newPlot(t, members)
		primes.dealPrimes()
		rushing.predictChallenge()
		rushing.noWithhold = true
		for _, x := range []*plot{primes, rushing} {
			if key := acceptedKey(t, x.run(t)); key.N.Cmp(x.modulus) != 0 {
				t.Errorf("%d members accept another modulus than the planted one", members)
			}
		}
	}
}

// TestKeyDependsOnlyOnTheModulus plants one modulus in two sessions. A cheat that varies its
// messages must not get a choice of the key's bases.
func TestKeyDependsOnlyOnTheModulus(t *testing.T) {
	var keys []*paillier.Key
	for _, session := range []string{"first", "second"} {
		x := newPlot(t, 3)
		x.manifest.Session = session
		x.dealPrimes()
		keys = append(keys, acceptedKey(t, x.run(t)))
	}
	if keys[0].HS.Cmp(keys[1].HS) != 0 || keys[0].Y.Cmp(keys[1].Y) != 0 {
		t.Error("the bases depend on the transcript")
	}
}

// TestEveryShareIsChecked lets each member in turn, including those that neither deal nor multiply,
// publish one false share. The failure must be final: a restarted member fails in the same way, and
// writes nothing.
func TestEveryShareIsChecked(t *testing.T) {
	for members := 3; members <= 5; members++ {
		for cheat := range members {
			for _, round := range []string{"respond", "check"} {
				if !long.Enabled() && cheat != members-1 {
					continue
				}
				f := newForgery(t, schema.ManifestVersion4, members, 256)
				f.batch = 64
				f.lie(cheat, func(m message) {
					if m.round == round {
						f.shift(m.values[len(m.values)-1], num(1))
					}
				})
				checkFailure(t, f.run(t), round, errDegree)

				records := len(f.log.Records)
				restarted := f.reader(t, (cheat+1)%members)
				stepInOrder(restarted)
				checkFailure(t, []*partytest.Reader{restarted}, round, errDegree)
				if len(f.log.Records) != records {
					t.Errorf("a restarted member writes %d records", len(f.log.Records)-records)
				}
			}
		}
	}
}

// keyAttack makes the first member mount the attack with which one bank learns the key of protocol
// 6. It shares zeros in the sieve, if there is one, so that the others' pieces are multiples of
// Step. In candidates it shares p and q, and a large constant in place of zero, so the moduli are
// no products at all. It takes the first that is a prime, and fakes its tests and its φ. The real
// attack finds the others' pieces by lattice reduction; this one is told them.
//
// keyAttack returns the modulus, which is set once the moduli round is complete.
func keyAttack(f *forgery, p, q *big.Int) *big.Int {
	residue := num(1)
	if f.verifies() {
		residue = times(f.public.Residues[0], f.public.Residues[1])
	}
	constant := new(big.Int).Lsh(num(1), uint(f.form.Bits-1))
	constant.Add(constant, new(big.Int).Mod(minus(minus(residue, times(p, q)), constant), f.form.Step))
	n, phi, candidate := new(big.Int), new(big.Int), 0
	f.lie(0, func(m message) {
		switch {
		case m.round == "sieve":
			for _, value := range m.values {
				value.SetInt64(0)
			}
		case m.round == "candidates":
			for row := range slices.Chunk(m.values, len(m.values)/f.batch) {
				row[shareP].Set(p)
				row[shareQ].Set(q)
				row[shareZero].Set(constant)
			}
		case m.round == "biprime" && n.Sign() == 0:
			for candidate = range f.batch {
				var shares []*big.Int
				for from := range f.n {
					shares = append(shares, f.sent[route{"moduli", from, party.Everybody}][candidate])
				}
				if n.Set(shamir.Combine(shamir.Points(f.n), shares, f.form.Field)).ProbablyPrime(0) {
					break
				}
			}
			phi.Sub(n, num(1))
		}
	})
	f.lie(0, f.fakeTests(n))
	f.lie(0, f.sharePhi(&candidate, phi))
	return n
}

// TestOneBankCannotLearnTheKey runs the key attack. In protocol 6 the cheat decrypts alone. In
// protocol 7 its modulus passes moduli and biprime, but not the verification, even if the cheat
// shares numbers of the required form.
func TestOneBankCannotLearnTheKey(t *testing.T) {
	bits := 512
	if long.Enabled() {
		bits = 2048
	}
	t.Run("protocol 6", func(t *testing.T) {
		f := newForgery(t, schema.ManifestVersion3, 3, bits)
		n := keyAttack(f, num(1), num(0))
		key := acceptedKey(t, f.run(t))
		score, phi := num(123456), minus(n, num(1))
		ciphertext := key.Rerandomize(sample.Hash("randomizer"), key.Embed([]*big.Int{score})).At(0)
		power := new(big.Int).Exp(ciphertext, phi, times(n, n))
		if read := over(power.Quo(power, n), phi, n); read.Cmp(score) != 0 {
			t.Errorf("the cheat reads %v, want %v", read, score)
		}
	})
	for _, size := range []struct{ members, bits int }{{3, bits}, {4, 256}, {5, 256}} {
		t.Run(fmt.Sprintf("protocol 7 among %d", size.members), func(t *testing.T) {
			for _, want := range []error{verify.ErrRange, verify.ErrPower} {
				f := newForgery(t, schema.ManifestVersion4, size.members, size.bits)
				p, q := num(1), num(0)
				if want == verify.ErrPower {
					p, q = f.public.Residues[0], f.public.Residues[1]
				}
				n := keyAttack(f, p, q)
				readers := f.run(t)
				checkFailure(t, readers, "respond", want)
				r, ok := readers[0].Machine.Round().(forgedRound).Round.(*respond)
				if !ok || r.chosen.n.Cmp(n) != 0 || !n.ProbablyPrime(0) {
					t.Error("the modulus that was verified is not the cheat's prime")
				}
			}
		})
	}
}

// TestHonestMembersGetAVerifiedKey checks the rounds of protocol 7, and that the last t+1
// members can decrypt.
func TestHonestMembersGetAVerifiedKey(t *testing.T) {
	for _, size := range []struct{ members, bits int }{{3, 1024}, {4, 512}, {7, 256}} {
		f := newForgery(t, schema.ManifestVersion4, size.members, size.bits)
		readers := f.run(t)
		key := acceptedKey(t, readers)
		var rounds []string
		for r := range f.sent {
			rounds = append(rounds, r.round)
		}
		want := append(f.keyRounds(), "candidates", "moduli", "biprime")
		slices.Sort(rounds)
		slices.Sort(want)
		if rounds = slices.Compact(rounds); !slices.Equal(rounds, want) || !slices.Contains(rounds, "check") {
			t.Errorf("%+v: the rounds are %v", size, rounds)
		}

		d := paillier.Derivation{
			Parties: key.Parties, Threshold: key.Threshold, Kappa: key.Kappa, N: key.N, ExtraBits: key.ExtraBits,
		}
		shareBits := d.KeyShareBound().BitLen()
		last := readers[f.n-f.t:]
		for _, r := range last {
			if share := r.Machine.Round().(*Done).Share; share.BitLen() < shareBits-40 {
				t.Errorf("%+v: a key share has %d of %d bits", size, share.BitLen(), shareBits)
			}
		}
		f.checkDecryption(t, key, last)
	}
}

// checkDecryption checks that members, who have accepted key, can decrypt together.
func (f *forgery) checkDecryption(t *testing.T, key *paillier.Key, members []*partytest.Reader) {
	t.Helper()
	want := num(123456)
	ciphertexts := key.Rerandomize(sample.Hash("randomizer"), key.Embed([]*big.Int{want}))
	var points []int
	var partials []*modular.Vector
	for _, r := range members {
		index, _ := f.roster.Index(r.Machine.Self())
		points = append(points, index+1)
		partials = append(partials, key.PartialDecrypt(r.Machine.Round().(*Done).Share, key.Residues(ciphertexts)))
	}
	if opened, err := key.Decrypt(ciphertexts, points, partials); err != nil || opened[0].Cmp(want) != 0 {
		t.Errorf("members %v of %d decrypt %v with error %v, want %v", points, f.n, opened, err, want)
	}
}

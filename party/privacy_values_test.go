package party_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/schema"
)

// A draw is a list of random values with one purpose, recovered from a bank's messages.
type draw struct {
	purpose string
	bound   *big.Int // the values must be uniform below this bound, or a larger one
	values  []*big.Int

	perSession bool // the values do not depend on the round or its transcript
	disclosed  bool // some of the values are sent to another bank
	published  bool // the values are broadcast, once all banks have committed to theirs
}

// draws recovers the secret random values from the messages that u could have sent. It reports
// false for a round that it does not know.
//
// The randomizers, signs and noise of ciphertexts cannot be recovered, and have their own tests.
func (r *recording) draws(u *turn, sent mailing) (draws []draw, known bool) {
	switch u.kind() {
	case "sieve", "sieve-reduce", "candidates", "moduli", "biprime", "confirm":
		return r.searchDraws(u, sent), true
	case "commit":
		return r.commitDraws(u, sent), true
	case "challenge":
		coin := draw{purpose: "coin", bound: powerOfTwo(256), values: u.numbers(sent, party.Everybody), published: true}
		_, coefficients := r.fieldSharings(u, sent, "r·q")
		return append(coefficients, coin), true
	case "share":
		own := u.signedNumbers(sent, u.bank)
		beta := draw{purpose: "β", bound: r.key.N, values: own[len(own)-1:]}
		return append(r.integerSharings(u, sent, r.key.N, "φ", "β"), beta), true
	case "rescale":
		return r.rescaleDraws(u, sent), true
	case "product":
		if u.plan.Name == "product.2" {
			bound := new(big.Int).Lsh(r.productBound(), r.multipleBits())
			return r.integerSharings(u, sent, bound, "a rescaled product"), true
		}
		return r.integerSharings(u, sent, r.productBound(), "a product"), true
	case "mask":
		bound := new(big.Int).Quo(r.key.N, big.NewInt(int64(r.threshold)))
		return []draw{
			{purpose: "mask", bound: bound, values: r.decrypt(r.ciphertexts(u, sent))},
			{purpose: "seed of the order", bound: powerOfTwo(256), values: u.numbers(sent, u.bank), perSession: true},
		}, true
	case "deal", "add", "rank": // the tie numbers have their own test
		seeds := draw{purpose: "seed of a share", bound: powerOfTwo(256), disclosed: true}
		for to := range r.banks {
			if len(sent[to]) == 32 {
				seeds.values = append(seeds.values, new(big.Int).SetBytes(sent[to]))
			}
		}
		return []draw{seeds}, true
	case "open", "stand-in":
		return []draw{r.nonce(u, sent)}, true
	case "seal-secrets":
		secrets := draw{purpose: "ML-KEM secret", bound: powerOfTwo(256)}
		for entry := range slices.Chunk(sent[u.bank], len(sent[u.bank])/r.banks) {
			secrets.values = append(secrets.values, new(big.Int).SetBytes(entry[:32]))
		}
		return []draw{secrets}, true
	case "agree", "match", "seal-keys", "scores", "final": // other tests cover these
		return nil, true
	case "respond", "check", "theta", "prove", "flags", "release": // these draw nothing
		return nil, true
	}
	return nil, len(u.plan.Messages) == 0
}

// searchDraws returns the draws of a round of the search for a modulus. Such a round is named after
// its test, so the preparation's step follows from the sealed messages (PROTOCOL.md, section 2.3).
func (r *recording) searchDraws(u *turn, sent mailing) []draw {
	if len(sent[u.bank]) == 0 {
		return nil
	}
	form := r.form
	if u.width(u.bank) == form.FieldWidth() {
		return r.candidateDraws(u, sent)
	}
	units := draw{purpose: "unit", bound: form.M}
	coefficients := make([]draw, r.threshold)
	for k := range coefficients {
		coefficients[k] = draw{purpose: fmt.Sprintf("coefficient %d of a unit", k+1), bound: form.M}
	}
	for f := range polynomials(r.shareLists(u, sent, u.numbers), form.M) {
		units.values = append(units.values, f[0])
		for k := range coefficients {
			coefficients[k].values = append(coefficients[k].values, f[k+1])
		}
	}
	isReduction := slices.ContainsFunc(u.plan.Messages, func(m party.Message) bool {
		return m.To != party.Everybody && m.From > r.threshold
	})
	if isReduction { // the secrets are products of earlier shares
		return coefficients
	}
	return append(coefficients, units)
}

// candidateDraws returns the pieces of p and q, and the coefficients that share them and zero
// (PROTOCOL.md, section 2.4).
func (r *recording) candidateDraws(u *turn, sent mailing) (draws []draw) {
	form := r.form
	lowest := new(big.Int).Sqrt(powerOfTwo(r.keyBits - 1))
	multiples := new(big.Int).Sub(powerOfTwo(r.keyBits/2), lowest)
	multiples.Quo(multiples, new(big.Int).Mul(form.Step, big.NewInt(int64(r.banks))))
	offset := new(big.Int)
	if u.bank == 0 {
		offset.Quo(lowest, form.Step).Add(offset, big.NewInt(1))
	}

	lists := r.shareLists(u, sent, u.numbers)
	own := lists[u.bank]
	lists[u.bank] = nil
	for row := range slices.Chunk(own, 5) { // three shares, then two pieces
		lists[u.bank] = append(lists[u.bank], row[:3]...)
	}
	all := slices.Collect(polynomials(lists, form.Field))
	for column, secret := range []string{"p", "q", "zero"} {
		of := func(k int) (values []*big.Int) {
			for row := range slices.Chunk(all, 3) {
				values = append(values, row[column][k])
			}
			return values
		}
		degree := 2 * r.threshold
		if secret != "zero" {
			degree = r.threshold
			pieces := of(0)
			for _, piece := range pieces {
				piece.Quo(piece, form.Step).Sub(piece, offset)
			}
			draws = append(draws, draw{purpose: "piece of " + secret, bound: multiples, values: pieces})
		}
		for k := 1; k <= degree; k++ {
			purpose := fmt.Sprintf("coefficient %d of %s", k, secret)
			draws = append(draws, draw{purpose: purpose, bound: form.Field, values: of(k)})
		}
	}
	return draws
}

// coefficientBound returns 2^κ·Δ²·B, the range of the coefficients that hide an integer secret of
// at most B (PROTOCOL.md, section 2.8).
func (r *recording) coefficientBound(b *big.Int) *big.Int {
	delta := new(big.Int).MulRange(1, int64(r.banks))
	bound := new(big.Int).Lsh(b, 80)
	return bound.Mul(bound, delta).Mul(bound, delta)
}

// productBound returns a lower bound on the B of PROTOCOL.md, section 2.9: Δ·(n·C(N))², counting
// only the leading term of C(N).
func (r *recording) productBound() *big.Int {
	n := big.NewInt(int64(r.banks))
	sum := new(big.Int).Exp(n, big.NewInt(int64(r.threshold+1)), nil)
	sum.Mul(sum, r.coefficientBound(r.key.N))
	sum.Mul(sum, sum)
	return sum.Mul(sum, new(big.Int).MulRange(1, int64(r.banks)))
}

// integerSharings returns the coefficients of sharings over the integers. The bank sends each
// member one share for each of secrets, which are at most b.
func (r *recording) integerSharings(u *turn, sent mailing, b *big.Int, secrets ...string) (draws []draw) {
	if len(sent[u.bank]) == 0 {
		return nil
	}
	for i, f := range r.integerPolynomials(u, sent, len(secrets)) {
		for k := 1; k <= r.threshold; k++ {
			purpose := fmt.Sprintf("coefficient %d of %s", k, secrets[i])
			draws = append(draws, draw{purpose: purpose, bound: r.coefficientBound(b), values: f[k : k+1]})
		}
	}
	return draws
}

// integerPolynomials returns the polynomials of the bank's first count sharings over the integers.
// The constant term of each is Δ times its secret.
func (r *recording) integerPolynomials(u *turn, sent mailing, count int) [][]*big.Int {
	lists := r.shareLists(u, sent, u.signedNumbers)
	lists[u.bank] = lists[u.bank][:count]
	// This modulus exceeds every coefficient, and is coprime to the differences of the points.
	modulus := new(big.Int).MulRange(1, int64(r.banks))
	modulus.Lsh(modulus, uint(8*u.width(u.bank))).Add(modulus, big.NewInt(1))
	return slices.Collect(polynomials(lists, modulus))
}

// shareLists decodes the bank's message to each member.
func (r *recording) shareLists(u *turn, sent mailing, decode func(mailing, int) []*big.Int) (lists [][]*big.Int) {
	for to := range r.banks {
		lists = append(lists, decode(sent, to))
	}
	return lists
}

// polynomials yields, for each i, the coefficients modulo m of the polynomial f with f(j+1) =
// lists[j][i], starting with the constant term.
func polynomials(lists [][]*big.Int, m *big.Int) iter.Seq[[]*big.Int] {
	// f = Σ_j f(j+1)·basis[j], where basis[j] is 1 at the point j+1 and 0 at the others.
	points := shamir.Points(len(lists))
	basis := make([][]*big.Int, len(lists))
	for j, x := range points {
		product, denominator := []int64{1}, int64(1)
		for _, other := range slices.Concat(points[:j], points[j+1:]) {
			product = append([]int64{0}, product...)
			for k := range len(product) - 1 {
				product[k] -= int64(other) * product[k+1]
			}
			denominator *= int64(x - other)
		}
		inverse := new(big.Int).ModInverse(big.NewInt(denominator), m)
		for _, c := range product {
			basis[j] = append(basis[j], new(big.Int).Mul(inverse, big.NewInt(c)))
		}
	}
	return func(yield func([]*big.Int) bool) {
		for i := range lists[0] {
			f, term := make([]*big.Int, len(lists)), new(big.Int)
			for k := range f {
				f[k] = new(big.Int)
				for j, list := range lists {
					f[k].Add(f[k], term.Mul(list[i], basis[j][k]))
				}
				f[k].Mod(f[k], m)
			}
			if !yield(f) {
				return
			}
		}
	}
}

// A windowSet finds byte strings that overlap, such as two values from one stream. It maps runs of
// 8 bytes to the name of the value that has them.
type windowSet map[uint64]string

// add records data under name. It stores every eighth run, so find detects any overlap of 15 bytes,
// and any copy of data. It skips the first byte, which a sampler may have shortened.
func (s windowSet) add(data []byte, name string) {
	for at := len(data) - 8; at > 0; at -= 8 {
		s[binary.BigEndian.Uint64(data[at:])] = name
	}
}

// find returns the name of a recorded value that overlaps data, or "".
func (s windowSet) find(data []byte) string {
	for at := range len(data) - 7 {
		if name, found := s[binary.BigEndian.Uint64(data[at:])]; found {
			return name
		}
	}
	return ""
}

// addNew is like add, but fails t if a value overlaps an earlier one.
func (s windowSet) addNew(t *testing.T, values []*big.Int, name string) {
	t.Helper()
	for _, value := range values {
		if other := s.find(value.Bytes()); other != "" {
			t.Fatalf("%s repeats bytes of %s", name, other)
		}
		s.add(value.Bytes(), name)
	}
}

// enoughValues is the sample size at which uniform values fail checkLength with negligible
// probability.
const enoughValues = 48

// checkLength fails t unless values fill the range below bound: none is very small, one is in the
// upper half, and each of the lower bits is set in some values and clear in others.
func checkLength(t *testing.T, name string, values []*big.Int, bound *big.Int) {
	t.Helper()
	if len(values) < enoughValues {
		t.Fatalf("%s: got %d values, want %d", name, len(values), enoughValues)
	}
	lowest, highest := slices.MinFunc(values, (*big.Int).Cmp), slices.MaxFunc(values, (*big.Int).Cmp)
	if lowest.BitLen() < bound.BitLen()-40 || highest.Cmp(new(big.Int).Rsh(bound, 1)) < 0 {
		t.Fatalf("%s: got %d to %d bits, want %d", name, lowest.BitLen(), highest.BitLen(), bound.BitLen())
	}
	varying, difference := new(big.Int), new(big.Int)
	for _, value := range values {
		varying.Or(varying, difference.Xor(value, values[0]))
	}
	for bit := range bound.BitLen() - 1 {
		if varying.Bit(bit) == 0 {
			t.Fatalf("%s: bit %d of %d is constant", name, bit, bound.BitLen())
		}
	}
}

// sampledTurns limits the work for a long session. It returns the turns of the first two banks and
// the last, and for each of them only the first two turns of each shape: the same kind of round,
// with a message of the same size to the bank itself. That still shows values that repeat from one
// round or bank to the next.
func (r *recording) sampledTurns() (turns []*turn) {
	seen := make(map[string]int)
	for _, u := range r.turns {
		shape := fmt.Sprint(u.bank, u.kind(), len(u.sent[u.bank]))
		seen[shape]++
		if seen[shape] <= 2 && (u.bank < 2 || u.bank == r.banks-1) {
			turns = append(turns, u)
		}
	}
	return turns
}

// Every random value is secret, fresh and long enough. It shares no bytes with any other value of
// the session, nor with the values that its bank would draw with another root key or transcript.
func TestRandomValuesAreSecretFreshAndLong(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		seen := windowSet{}
		samples := make(map[string]*draw) // by purpose
		// collect checks the draws in sent, and reports whether their purposes need more values.
		collect := func(u *turn, sent mailing, variant string, sameRoot bool) (needsMore bool) {
			draws, known := r.draws(u, sent)
			if !known {
				t.Fatalf("add the round %s to recording.draws and to PROTOCOL.md, section 6.1", u.plan.Name)
			}
			for _, d := range draws {
				if (d.perSession && sameRoot) || len(d.values) == 0 {
					continue
				}
				seen.addNew(t, d.values, fmt.Sprintf("the %s of %v%s", d.purpose, u, variant))
				if samples[d.purpose] == nil {
					samples[d.purpose] = &draw{bound: d.bound}
				}
				sample := samples[d.purpose]
				sample.values = append(sample.values, d.values...)
				needsMore = needsMore || len(sample.values) < enoughValues
			}
			return needsMore
		}
		for _, u := range r.sampledTurns() {
			collect(u, u.sent, "", false)
			collect(u, u.resend(u.secrets.WithOtherTranscript()), " with another transcript", true)
			for variant, needsMore := byte(0), true; needsMore; variant++ {
				sent := u.resend(u.secrets.WithOtherRoot(variant))
				if u.kind() == "commit" && variant > 0 { // only the first mask, r, needs more values
					sent = u.firstElements(sent)
				}
				needsMore = collect(u, sent, " with another root", false)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(samples)) {
			checkLength(t, name, samples[name].values, samples[name].bound)
		}
	})
}

// A bank's random values appear neither on the log nor in a message that another bank can read.
func TestRandomValuesStayInTheBank(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		private, all := windowSet{}, windowSet{}
		for _, u := range r.sampledTurns() {
			draws, _ := r.draws(u, u.sent)
			for _, d := range draws {
				if d.published {
					continue
				}
				name := fmt.Sprintf("the %s of %v", d.purpose, u)
				for _, value := range d.values {
					// Look only for the last bytes: a value that hides a shorter secret shows its
					// first.
					data := value.Bytes()
					if len(data) < 8 {
						t.Fatalf("%s has only %d bytes", name, len(data))
					}
					last := binary.BigEndian.Uint64(data[len(data)-8:])
					all[last] = name
					if !d.disclosed {
						private[last] = name
					}
				}
			}
		}
		for _, u := range r.turns {
			for to, data := range u.sent {
				if name := private.find(data); to != u.bank && name != "" {
					t.Fatalf("%v sends %s to recipient %d", u, name, to)
				}
			}
		}
		for subject, record := range r.log.Records {
			if name := all.find(record); name != "" {
				t.Fatalf("%s contains %s", subject, name)
			}
		}
	})
}

// In every round, even one that no other test knows, each element that a bank seals for another
// changes with the sender's root key. Otherwise it would be a function of the secrets that it
// should hide. Only the tags are deterministic, since both banks must compute them.
func TestSealedMessagesAreRandomized(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		for _, u := range r.sampledTurns() {
			other := u.resend(u.secrets.WithOtherRoot(0))
			for to, data := range u.sent {
				if to == u.bank || to == party.Everybody || u.kind() == "agree" || u.kind() == "match" {
					continue
				}
				for at, width := 0, u.width(to); at < len(data); at += width {
					if bytes.Equal(data[at:at+width], other[to][at:at+width]) {
						t.Fatalf("%v: element %d for bank %d does not depend on the root key", u, at/width, to)
					}
				}
			}
		}
	})
}

// A sharing of bits has degree t only if t of its shares are random, so t members get a seed.
func TestBitsAreSharedWithFullDegree(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		for _, u := range r.turns {
			if !slices.Contains([]string{"deal", "add", "rank"}, u.kind()) || len(u.sent[u.bank]) == 0 {
				continue
			}
			if len(u.sent[(u.bank+r.banks-1)%r.banks]) == 32 { // a whole share is as short as a seed
				continue
			}
			if draws, _ := r.draws(u, u.sent); len(draws[0].values) != r.threshold {
				t.Fatalf("%v: got %d seeds, want %d", u, len(draws[0].values), r.threshold)
			}
		}
	})
}

// The last sender of the moduli could choose N, the last sender of a coin could choose the
// challenge, and the last helper could cancel another's mask. These broadcasts must therefore reach
// the log only after every bank has signed its own.
func TestCommitmentsPrecedeModuliAndMasks(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		withheld := make(map[[32]byte]string) // names of the rounds, by transcript
		for _, u := range r.turns {
			if u.kind() == "moduli" || u.kind() == "challenge" || u.kind() == "mask" {
				withheld[u.secrets.Transcript()] = u.plan.Name
			}
		}
		heads, checked := make(map[string]int), 0
		for _, subject := range r.log.Order {
			slot, err := schema.ParseSubject(subject)
			if err != nil {
				t.Fatal(err)
			}
			round := fmt.Sprint(slot.Proto, slot.Round)
			if slot.Part == schema.HeadPart {
				heads[round]++
				continue
			}
			head := slot
			head.To, head.Part = schema.All, schema.HeadPart
			event, err := r.log.Event(head.Subject())
			if err != nil {
				t.Fatal(err)
			}
			if name := withheld[event.Head.Transcript]; name != "" && slot.To == schema.All {
				checked++
				if heads[round] != r.banks {
					t.Fatalf("%s (%s) is on the log after %d of %d heads", subject, name, heads[round], r.banks)
				}
			}
		}
		if want := len(withheld) * r.banks; checked != want || want == 0 {
			t.Errorf("checked %d broadcasts, want %d", checked, want)
		}
	})
}

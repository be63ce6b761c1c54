package party_test

import (
	"fmt"
	"io"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"testing"

	"gonum.org/v1/gonum/stat"

	"riskprop/crypto/fixed"
	"riskprop/crypto/ladder"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// checkRandomizers fails t unless every ciphertext has a randomizer of its own, which depends on
// the bank's root key and on the transcript.
//
// A ciphertext's residue modulo N is its randomizer times the residue of the input. The input is
// the same under another transcript, so it cancels in the quotient of the two residues.
func (r *recording) checkRandomizers(t *testing.T, variants ...func(*party.Secrets) *party.Secrets) {
	t.Helper()
	seen := windowSet{}
	residues := func(u *turn, sent mailing) []*big.Int {
		ciphertexts := r.ciphertexts(u, sent)
		for _, c := range ciphertexts {
			c.Mod(c, r.key.N)
		}
		return ciphertexts
	}
	for _, u := range r.turns {
		sent := residues(u, u.sent)
		if sent == nil {
			continue
		}
		seen.addNew(t, sent, fmt.Sprintf("a residue of %v", u))
		for _, variant := range variants {
			other := residues(u, u.resend(variant(u.secrets)))
			if len(other) != len(sent) {
				t.Fatalf("%v: got %d and %d different ciphertexts", u, len(sent), len(other))
			}
			seen.addNew(t, other, fmt.Sprintf("a residue of %v with other secrets", u))
			for i, residue := range other {
				residue.ModInverse(residue, r.key.N)
				residue.Mul(residue, sent[i]).Mod(residue, r.key.N)
			}
			seen.addNew(t, other, fmt.Sprintf("a quotient of two residues of %v", u))
		}
	}
	if len(seen) == 0 {
		t.Fatal("the session has no ciphertexts")
	}
}

func otherRoot(s *party.Secrets) *party.Secrets { return s.WithOtherRoot(0) }

func otherTranscript(s *party.Secrets) *party.Secrets { return s.WithOtherTranscript() }

// The quotient of two ciphertexts with one randomizer shows the difference of their plaintexts, and
// a public randomizer shows the plaintext itself.
func TestRandomizersAreSecretAndFresh(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) { r.checkRandomizers(t, otherRoot, otherTranscript) })
}

// The parts of a long message are computed separately, and must not start their streams afresh.
func TestLongMessagesRepeatNoRandomness(t *testing.T) {
	long.Test(t)
	const keyBits = 256 // one alert value in each ciphertext
	perPart, extra := schema.PerPart(keyBits/8), 20
	r := recordSession(t, recordedSetting{version: newestVersion(), banks: 3, alerts: true,
		accounts: perPart + extra, keyBits: keyBits})
	helper := r.turnOf(1, "mask")
	masks := r.ciphertexts(helper, helper.sent)
	if len(masks) < perPart+extra {
		t.Fatalf("%d masks fit into one part", len(masks))
	}
	r.checkRandomizers(t, otherTranscript)
	windowSet{}.addNew(t, r.decrypt(slices.Concat(masks[:extra], masks[perPart:])), "a mask")
}

// Ciphertexts keep a mark in their Jacobi symbol, unless the sender flips each symbol by a secret,
// fresh bit of its own (PROTOCOL.md, section 2.13).
func TestJacobiSymbolsAreSecretAndFresh(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		if !r.manifest.OwnKey() && !r.manifest.FullRandomizer {
			return // protocols 4 and 5 keep the symbols, unless the randomizer is a uniform unit
		}
		for _, u := range r.turns {
			sent := r.ciphertexts(u, u.sent)
			if len(sent) < 64 {
				continue
			}
			for _, other := range []*party.Secrets{otherRoot(u.secrets), otherTranscript(u.secrets)} {
				var flipped []bool
				for i, c := range r.ciphertexts(u, u.resend(other)) {
					flipped = append(flipped, big.Jacobi(c, r.key.N) != big.Jacobi(sent[i], r.key.N))
				}
				flips, changes := 0.0, 0.0 // changes counts neighbours that differ
				for i, flip := range flipped {
					if flip {
						flips++
					}
					if flip != flipped[(i+1)%len(flipped)] {
						changes++
					}
				}
				n := float64(len(flipped))
				if limit := 2.5 * math.Sqrt(n); math.Abs(flips-n/2) > limit || math.Abs(changes-n/2) > limit { // 5σ
					t.Errorf("%v: %v of %v symbols flip with other secrets, in %v runs", u, flips, n, changes)
				}
			}
		}
	})
}

// noiseChange returns how much each score that bank 0 sends in a step changes with other secrets,
// in units of the noise's standard deviation. It fails t if two accounts have the same change.
func (r *recording) noiseChange(t *testing.T, step int, vary func(*party.Secrets) *party.Secrets) (changes []float64) {
	t.Helper()
	u := r.turnOf(0, fmt.Sprintf("scores.%d.%d", step/2, step%2))
	scores := r.decrypt(r.ciphertexts(u, u.sent))
	if len(scores) != r.accounts {
		t.Fatalf("got %d ciphertexts for %d accounts: recipients could average their noise", len(scores), r.accounts)
	}
	scaleBits := int(r.manifest.ScoreBits) + step*int(r.manifest.WeightBits)
	half := new(big.Int).Rsh(r.key.N, 1)
	others := r.decrypt(r.ciphertexts(u, u.resend(vary(u.secrets))))
	if r.manifest.Periods > 1 { // each period sends the accounts in another order
		slices.SortFunc(scores, (*big.Int).Cmp)
		slices.SortFunc(others, (*big.Int).Cmp)
	}
	odd := 0
	for i, x := range others {
		x.Sub(x, scores[i]).Add(x, half).Mod(x, r.key.N).Sub(x, half)
		odd += int(x.Bit(0))
		changes = append(changes, fixed.Float(x, scaleBits)/recordedNoise)
	}
	if distinct := len(slices.Compact(slices.Sorted(slices.Values(changes)))); distinct != len(changes) || odd == 0 {
		t.Fatalf("step %d: %d accounts have %d different changes, %d of them odd", step, len(changes), distinct, odd)
	}
	return changes
}

// Noise is the sum of two secret draws of variance 1, in units of its standard deviation. One is
// fixed, so that it does not average out. The other is fresh in each step, so that a chain of
// accounts cannot cancel it (PROTOCOL.md, section 3.8).
func TestNoiseIsSecretFixedAndFresh(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		if r.manifest.Noise == 0 {
			return
		}
		// Each change is a difference of two draws. Another root changes both draws, and another
		// transcript only the fresh one.
		check := func(name string, step int, got, want, tolerance float64) { // about four standard errors
			if !(math.Abs(got-want) <= tolerance) {
				t.Errorf("step %d: the %s is %.2f, want %v", step, name, got, want)
			}
		}
		var first []float64
		for step := range 2 * int(r.manifest.Periods) {
			both, fresh := r.noiseChange(t, step, otherRoot), r.noiseChange(t, step, otherTranscript)
			check("variance of both draws", step, stat.Variance(both, nil), 4, 1.4)
			check("variance of the fresh draw", step, stat.Variance(fresh, nil), 2, 0.7)
			if step == 0 {
				first = both
			} else {
				check("covariance with step 0", step, stat.Covariance(first, both, nil), 2, 1)
			}
		}
	})
}

// shuffle returns the numbers below n after a Fisher-Yates shuffle with the given randomness.
func shuffle(n int, stream io.Reader) (order []uint64) {
	for i := range uint64(n) {
		position := sample.Below(stream, new(big.Int).SetUint64(i+1)).Int64()
		order = append(order, i)
		order[i], order[position] = order[position], i
	}
	return order
}

// alertValues returns bank 0's alert values with the given secrets, by position and by account. It
// assumes that the order is a Fisher-Yates shuffle by the seed that the bank saves in mask.
func (r *recording) alertValues(vary func(*party.Secrets) *party.Secrets) (byPosition, byAccount []string) {
	slotBits := propagate.ScorePacking(r.manifest).ScaleBits() + 2
	if r.neighbourhood {
		slotBits = int(r.manifest.ScoreBits+r.manifest.WeightBits) + 40 + 22
	}
	final, mask := r.turnOf(0, "final"), r.turnOf(0, "mask")
	for _, packed := range r.decrypt(r.ciphertexts(final, final.resend(vary(final.secrets)))) {
		for range (r.keyBits - 85) / slotBits {
			slot := new(big.Int)
			packed.QuoRem(packed, powerOfTwo(slotBits), slot)
			byPosition = append(byPosition, slot.String())
		}
	}
	order := shuffle(r.accounts, sample.Stream([32]byte(mask.resend(vary(mask.secrets))[0])))
	byAccount = make([]string, r.accounts)
	for position, account := range order {
		byAccount[account] = byPosition[position]
	}
	return byPosition[:r.accounts], byAccount
}

// The outcomes are public by position, so positions must say nothing about accounts. The order is a
// uniform shuffle by the bank's whole secret seed (PROTOCOL.md, section 4.3).
func TestPositionsAreSecret(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		if !r.alerts {
			return
		}
		positions, accounts := r.alertValues(func(s *party.Secrets) *party.Secrets { return s })
		otherPositions, otherAccounts := r.alertValues(otherRoot)
		kept := 0
		for position, value := range positions {
			if value == accounts[position] || value == otherPositions[position] {
				kept++
			}
		}
		if kept > 12 { // 2 are expected
			t.Errorf("%d of %d accounts have their own position, or the same with another root", kept, r.accounts)
		}
		if !slices.Equal(accounts, otherAccounts) {
			t.Error("the order is not the Fisher-Yates shuffle of the bank's seed")
		}
	})
}

// tieNumbers returns the tie numbers that bank 0 deals with the given secrets, by position.
func (r *recording) tieNumbers(t *testing.T, s *party.Secrets) (numbers []uint64) {
	sent, shares := r.turnOf(0, "deal").resend(s), make([][]byte, r.banks)
	for to := r.threshold; to < r.banks; to++ { // the others get seeds
		shares[to] = sent[to]
	}
	lists, err := ladder.Sharing{Parties: r.banks, Threshold: r.threshold}.Open(shares)
	if err != nil {
		t.Fatal(err)
	}
	width := bits.Len(uint(r.accounts))
	for position := range r.accounts {
		numbers = append(numbers, ladder.Number(lists[len(lists)-width*ladder.Size(r.accounts):], position, width))
	}
	return numbers
}

// The tie numbers are a uniform shuffle from a stream of their own (PROTOCOL.md, section 4.5). They
// change with the root key and the transcript, although the order of the accounts does not.
func TestTieNumbersAreSecretAndFresh(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		if !r.alerts || !schema.VersionFeatures(r.version).Ranks {
			return
		}
		secrets := r.turnOf(0, "deal").secrets
		ties := r.tieNumbers(t, secrets)
		if want := shuffle(r.accounts, secrets.Stream("ties")); !slices.Equal(ties, want) {
			t.Fatalf("got %v, want %v", ties, want)
		}
		mask := r.turnOf(0, "mask")
		for name, other := range map[string][]uint64{
			"the accounts' indexes":       shuffle(r.accounts, sample.Stream([32]byte(mask.sent[0]))),
			"those of another root":       r.tieNumbers(t, otherRoot(secrets)),
			"those of another transcript": r.tieNumbers(t, secrets.WithOtherTranscript()),
		} {
			equal := 0
			for position, tie := range ties {
				if tie == other[position] {
					equal++
				}
			}
			if equal > 10 { // 1 is expected
				t.Errorf("%d tie numbers equal %s", equal, name)
			}
		}
	})
}

// A mask below N/t hides a packed plaintext only if that is 80 bits shorter, for every t up to 15.
func TestMasksExceedThePlaintexts(t *testing.T) {
	for version := uint8(schema.ManifestVersion3); version <= newestVersion(); version++ {
		for scoreBits := range uint32(64) {
			m := schema.PropagateManifest{Version: version, Periods: 1, AlertShare: 1, ScoreBits: 24 + scoreBits,
				WeightBits: 28, Delta: []uint64{1}}
			per, err := propagate.PerCiphertext(m, 2048)
			plaintextBits := per * (propagate.ScorePacking(m).ScaleBits() + 2)
			if maskBits := 2047 - 4; err != nil || plaintextBits+80 > maskBits {
				t.Errorf("version %d: got a plaintext of %d bits under a mask of %d: %v",
					version, plaintextBits, maskBits, err)
			}
		}
	}
}

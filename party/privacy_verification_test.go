package party_test

import (
	"fmt"
	"math/big"
	"slices"
	"testing"

	"riskprop/party"
)

// This file covers the secrets that protocol 7 adds to the key generation (PROTOCOL.md, section
// 2.7).

// fieldSharings returns the secrets that the bank shares over the field, and the coefficients that
// hide them. It returns nothing if the bank sends no shares.
func (r *recording) fieldSharings(u *turn, sent mailing, name string) (secrets []*big.Int, coefficients []draw) {
	for k := range r.threshold {
		purpose := fmt.Sprintf("coefficient %d of %s", k+1, name)
		coefficients = append(coefficients, draw{purpose: purpose, bound: r.form.Field})
	}
	for f := range polynomials(r.shareLists(u, sent, u.numbers), r.form.Field) {
		secrets = append(secrets, f[0])
		for k := range coefficients {
			coefficients[k].values = append(coefficients[k].values, f[k+1])
		}
	}
	return secrets, coefficients
}

// commitDraws returns a dealer's masks r, ρ_j and τ_j, and the coefficients that share them.
func (r *recording) commitDraws(u *turn, sent mailing) []draw {
	masks, coefficients := r.fieldSharings(u, sent, "a mask of the factors")
	if masks == nil {
		return nil
	}
	bound := powerOfTwo(r.keyBits/2 + 90 - r.form.Step.BitLen())
	rho, tau := draw{purpose: "mask ρ", bound: bound}, draw{purpose: "mask τ", bound: bound}
	for pair := range slices.Chunk(masks[1:], 2) {
		rho.values = append(rho.values, pair[0])
		tau.values = append(tau.values, pair[1])
	}
	return append(coefficients, draw{purpose: "mask r", bound: r.form.Field, values: masks[:1]}, rho, tau)
}

// multipleBits returns the length of μ, by which the secrets of rescale and product.2 are longer
// if the key is verified.
func (r *recording) multipleBits() uint {
	if r.verifiesKey() {
		return 80
	}
	return 0
}

// rescaleDraws returns the coefficients that share the rescaled β, which is below N. If the key is
// verified, the bank shares β + N·μ instead, and μ is returned too.
func (r *recording) rescaleDraws(u *turn, sent mailing) []draw {
	coefficients := r.integerSharings(u, sent, new(big.Int).Lsh(r.key.N, r.multipleBits()), "the rescaled β")
	if !r.verifiesKey() {
		return coefficients
	}
	mu := r.integerPolynomials(u, sent, 1)[0][0]
	mu.Quo(mu, new(big.Int).MulRange(1, int64(r.banks)))
	mu.Quo(mu, r.key.N)
	// μ comes first, because a windowSet finds so short a value only in those that are added later.
	multiple := draw{purpose: "multiple μ", bound: powerOfTwo(int(r.multipleBits())), values: []*big.Int{mu}}
	return append([]draw{multiple}, coefficients...)
}

// forEachVerifiedRecording is like forEachRecording, but omits the sessions with unverified keys.
func forEachVerifiedRecording(t *testing.T, test func(*testing.T, *recording)) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		if r.verifiesKey() {
			test(t, r)
		}
	})
}

// A public residue of k/4 bits would let anyone factor N. The pieces must therefore agree only
// modulo S, which is at most 2^max(k/8, k/4−128).
func TestPublicResiduesAreShort(t *testing.T) {
	forEachVerifiedRecording(t, func(t *testing.T, r *recording) {
		for bank := range r.banks {
			u := r.turnOf(bank, "candidates")
			rows := slices.Collect(slices.Chunk(u.numbers(u.sent, bank), 5)) // three shares, then two pieces
			for column := 3; column < 5; column++ {
				step := new(big.Int)
				for _, row := range rows {
					step.GCD(nil, nil, step, new(big.Int).Sub(row[column], rows[0][column]))
				}
				if step.Cmp(r.form.Step) != 0 || step.BitLen() > max(r.keyBits/8, r.keyBits/4-128) {
					t.Errorf("%v: the pieces agree modulo %v, and S is %v", u, step, r.form.Step)
				}
			}
		}
	})
}

// responsesAfter returns the shares that bank 0 would broadcast in respond, if change had been
// applied to its inbox of the named round. The inbox has its own lists of messages.
func (r *recording) responsesAfter(t *testing.T, round string, change func(*party.Inbox)) []*big.Int {
	t.Helper()
	u := r.turnAfter(t, 0, round, "respond", func(name string, in *party.Inbox) {
		if name == round {
			in.Private = slices.Clone(in.Private)
			in.Broadcast = slices.Clone(in.Broadcast)
			change(in)
		}
	})
	return u.numbers(u.resend(u.secrets), party.Everybody)
}

// If t banks knew the sum of a mask, its response would show them p or q. So every response
// includes a mask from each of t+1 dealers.
func TestResponsesIncludeEveryDealersMask(t *testing.T) {
	forEachVerifiedRecording(t, func(t *testing.T, r *recording) {
		sent := r.responsesAfter(t, "commit", func(*party.Inbox) {})
		for dealer := range r.threshold + 1 {
			without := r.responsesAfter(t, "commit", func(in *party.Inbox) {
				in.Private[dealer] = make([]byte, len(in.Private[dealer]))
			})
			for i := range sent {
				if sent[i].Cmp(without[i]) == 0 {
					t.Fatalf("response %d does not include a mask of bank %d", i, dealer)
				}
			}
		}
	})
}

// A cheat that predicts the challenge can pass the verification. So c and the bits e_j depend on
// all of each bank's coin, and on the transcript.
func TestChallengeDependsOnEveryCoin(t *testing.T) {
	forEachVerifiedRecording(t, func(t *testing.T, r *recording) {
		changes := map[string]func(*party.Inbox){"the transcript": func(in *party.Inbox) { in.Transcript[0] ^= 1 }}
		for bank := range r.banks {
			for _, at := range []int{0, 31} {
				changes[fmt.Sprintf("byte %d of the coin of bank %d", at, bank)] = func(in *party.Inbox) {
					in.Broadcast[bank] = slices.Clone(in.Broadcast[bank])
					in.Broadcast[bank][at] ^= 1
				}
			}
		}
		sent := r.responsesAfter(t, "challenge", func(*party.Inbox) {})
		for name, change := range changes {
			other, flipped := r.responsesAfter(t, "challenge", change), 0
			for i := 1; i < len(sent); i += 2 {
				if sent[i].Cmp(other[i]) != 0 {
					flipped++
				}
			}
			// Of 256 bits, 128 are expected to flip, with a standard deviation of 8.
			if sameC := sent[0].Cmp(other[0]) == 0; sameC || flipped < 80 || flipped > 176 {
				t.Errorf("%s flips %d bits; c stays the same: %t", name, flipped, sameC)
			}
		}
	})
}

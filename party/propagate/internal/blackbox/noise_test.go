package blackbox_test

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// pairs returns books in which alice has count payers with the given score. Each pays one account
// at every bank, including hers.
func pairs(count int, score float64) (banks [3]books) {
	for i := range count {
		banks[0].accounts += fmt.Sprintf("a%04d,%v\nb%04[1]d,0\n", i, score)
		banks[0].transactions += fmt.Sprintf("a%04d,alice,b%04[1]d,alice,100,0,\n", i)
		for b := 1; b < 3; b++ {
			row := fmt.Sprintf("a%04d,alice,x%04[1]d,%s,100,0,\n", i, threeBanks()[b])
			banks[b].accounts += fmt.Sprintf("x%04d,0.5\n", i)
			banks[0].transactions, banks[b].transactions = banks[0].transactions+row, banks[b].transactions+row
		}
	}
	return banks
}

func noise(sigma uint32) func(*schema.PropagateManifest) {
	return func(m *schema.PropagateManifest) { m.Noise = sigma }
}

// moments returns the mean and standard deviation of the differences between got and exact.
func moments(got, exact []ledger.Score) (mean, deviation float64) {
	squares := 0.0
	for i, s := range got {
		x := s.Final - exact[i].Final
		if s.G != 0 {
			x = s.G - exact[i].G
		}
		mean, squares = mean+x/float64(len(got)), squares+x*x/float64(len(got))
	}
	return mean, math.Sqrt(squares - mean*mean)
}

// Noise is the sum of a per-session and a per-step sample, and omitting either would change the
// standard deviation. With two steps of δ = 0.5, the payer's noise has weights 1/4 and 1/2. With
// the neighbourhood method, alice's account forwards the noise of two payees and adds its own.
func TestNoiseHasItsDeviation(t *testing.T) {
	long.Test(t)
	const count, sigma = 600, 0.05
	for name, c := range map[string]struct {
		rules ledger.Rules
		want  float64
	}{
		"flow":          {protocol5(), sigma * math.Sqrt(0.75*0.75+0.25*0.25+0.5*0.5)},
		"neighbourhood": {neighbourhood(0), sigma * math.Sqrt(2.0/3+2*2.0/9)},
	} {
		ledgers := readBooks(t, c.rules, pairs(count, 0.5))
		exact := plain.Propagate(ledgers, []float64{0.5, 0.5}, 1)
		done := propagateWith(t, ledgers, noise(50_000), 0.5, 0.5)
		simulated := plain.Join(ledgers).Run(plain.Options{Delta: []float64{0.5, 0.5}, Periods: 1, Noise: sigma})
		for how, scores := range map[string][]ledger.Score{"encrypted": done[1].Scores, "plain": simulated[1].Scores} {
			// The key, and hence the noise, differs between test runs. Allow six standard errors.
			if mean, deviation := moments(scores, exact[1].Scores); !(math.Abs(mean) <= 0.25*c.want) || !(math.Abs(deviation/c.want-1) <= 0.17) {
				t.Errorf("%s, %s: mean %v, deviation %v, want %v", name, how, mean, deviation, c.want)
			}
		}
		if !slices.Equal(done[1].Scores, done[2].Scores) {
			t.Errorf("%s: two recipients get different noise, which they could average", name)
		}
		if _, deviation := moments(done[0].Scores, exact[0].Scores); (deviation > 1e-9) != c.rules.Neighbourhood {
			t.Errorf("%s: alice's own scores deviate by %v", name, deviation)
		}
	}
}

// Maximum noise pushes values far outside their normal range, but must not overflow into
// neighbouring slots.
func TestLargestNoiseFitsTheSlots(t *testing.T) {
	for _, rules := range []ledger.Rules{protocol5(), neighbourhood(0)} {
		banks := pairs(60, 1)
		for i := range banks { // the smallest amount gives the largest encrypted values
			banks[i].transactions = strings.ReplaceAll(banks[i].transactions, ",100,", ",0.0001,")
		}
		banks[1].accounts += "z,0.25\n"
		ledgers := readBooks(t, rules, banks)
		scores := propagateWith(t, ledgers, noise(schema.ShareUnit), 0.99, 0.99, 0.99)[1].Scores
		low := slices.ContainsFunc(scores, func(s ledger.Score) bool { return s.Final == 0 || s.G < 0 })
		invalid := slices.ContainsFunc(scores, func(s ledger.Score) bool { return s.Final < 0 || s.Final > 1 })
		exact := plain.Propagate(ledgers, []float64{0.99}, 1)[1].Scores
		if idle := 60; !low || invalid || scores[idle] != exact[idle] {
			t.Errorf("%+v", scores)
		}
	}
}

// Noise must have full precision, or it would leave a score's low-order bits exposed.
func TestNoiseFillsTheLowBits(t *testing.T) {
	c := newConsortium(t, threeBanks(), 512)
	for _, rules := range []ledger.Rules{protocol5(), neighbourhood(0)} {
		configs, sent := c.configsWith(readBooks(t, rules, pairs(40, 0)), noise(62_500), 0.5, 0.5), make(map[string][]byte)
		alice := c.altered(t, 0, configs[0], func(round string, chunk party.Chunk) party.Chunk {
			if strings.HasPrefix(round, "scores") && chunk.To == 1 {
				sent[round] = chunk.Data
			}
			return chunk
		})
		err := partytest.Run(c.log(t), alice, c.machine(t, 1, configs[1]), c.machine(t, 2, configs[2]))
		if err != nil || len(sent) != 2 {
			t.Fatal(len(sent), err)
		}
		for round, data := range sent {
			var seen [2]uint64 // seen[b] marks the bit positions observed with value b
			for _, m := range c.decrypt(t, configs[0], data) {
				if m.BitLen() > 400 {
					m.Sub(configs[0].Key.N, m)
				}
				seen[0], seen[1] = seen[0]|^m.Uint64(), seen[1]|m.Uint64()
			}
			if low := uint32(seen[0]&seen[1]) << 8; low != 0xffffff00 {
				t.Errorf("%s: only the bits %x vary", round, low>>8)
			}
		}
	}
}

// decrypt decrypts data with the first two members' key shares.
func (c *consortium) decrypt(t *testing.T, config propagate.Config, data []byte) []*big.Int {
	t.Helper()
	key := config.Key
	v, err := key.Ring().Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	residues := key.Residues(v)
	partials := []*modular.Vector{key.PartialDecrypt(c.keys[0].Share, residues), key.PartialDecrypt(c.keys[1].Share, residues)}
	plaintexts, err := key.Decrypt(v, []int{1, 2}, partials)
	if err != nil {
		t.Fatal(err)
	}
	return plaintexts
}

// Bob sends a value too far out of range to be caused by noise. Alice must get an error rather than
// a wrong score.
func TestValueBeyondTheNoise(t *testing.T) {
	ledgers := readBooks(t, neighbourhood(0), [3]books{{"a,0.7\n", paymentFromBob("a", "5"), ""}, {"x,0\n", paymentFromBob("a", "5"), ""}})
	key := newConsortium(t, threeBanks(), 512).keys[0].Key
	for _, value := range []int64{-100, 100} {
		r := runTrial(t, ledgers, noise(50_000), func(round string, chunk party.Chunk) party.Chunk {
			if round == "scores.0.1" && chunk.To == 0 {
				x := new(big.Int).Lsh(big.NewInt(value), 52+48)
				chunk.Data = key.Embed([]*big.Int{x.Mod(x, key.N)}).Append(nil)
			}
			return chunk
		})
		if party.VerdictOf(r.errs[0]) != party.VerdictRefused || party.Culprit(r.errs[0]) != "" {
			t.Errorf("%d: %v", value, r.errs)
		}
	}
}

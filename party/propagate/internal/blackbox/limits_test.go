package blackbox_test

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// The tests in this file demonstrate protocol limitations documented in SECURITY.md. If a later
// protocol removes one, update both the test and the document.

// alteredRun runs three banks, each with its own alteration, and returns their machines and errors.
func (c *consortium) alteredRun(t *testing.T, configs []propagate.Config,
	alter [3]alteration) ([]*party.Machine, []error) {
	log := c.log(t)
	var machines []*party.Machine
	var readers []*partytest.Reader
	for i, config := range configs {
		machines = append(machines, c.altered(t, i, config, alter[i]))
		readers = append(readers, partytest.NewReader(log, machines[i]))
	}
	return machines, runErrors(readers...)
}

// mustFinish is like alteredRun, but fails the test if any bank reports an error. It returns bob's
// result.
func (c *consortium) mustFinish(t *testing.T, configs []propagate.Config, alter [3]alteration) *propagate.Done {
	t.Helper()
	machines, errs := c.alteredRun(t, configs, alter)
	done, ok := machines[1].Round().(*propagate.Done)
	if err := errors.Join(errs...); err != nil || !ok {
		t.Fatalf("the session ends in %s: %v", machines[1].Name(), err)
	}
	return done
}

func (c *consortium) decode(t *testing.T, data []byte) *modular.Vector {
	t.Helper()
	v, err := c.keys[0].Key.Ring().Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// repeated returns a vector of count copies of v's first element.
func repeated(v *modular.Vector, count int) *modular.Vector { return v.Select(make([]int, count)) }

// Bob pays alice's "a" accounts and is paid by her "b" accounts. He marks otherwise correct
// ciphertexts with Jacobi symbol -1. The mark returns to him only if an "a" account pays a "b"
// account, which reveals alice's internal payments. The full randomizer makes the symbol random
// either way.
func TestJacobiSymbolShowsInternalPayments(t *testing.T) {
	const count = 40
	var banks [3]books
	var internal string
	for i := range count {
		banks[0].accounts += fmt.Sprintf("a%02d,0.1\nb%02[1]d,0.2\n", i)
		banks[1].accounts += fmt.Sprintf("x%02d,0.3\ny%02[1]d,0.4\n", i)
		rows := fmt.Sprintf("x%02d,bob,a%02[1]d,alice,%d,0,\nb%02[1]d,alice,y%02[1]d,bob,5,0,\n", i, 100+7*i)
		ownFunds := fmt.Sprintf("a%02d,alice,a%02[1]d,alice,13,0,\nb%02[1]d,alice,b%02[1]d,alice,%d,0,\n", i, 17+i)
		banks[0].transactions += rows + ownFunds
		banks[1].transactions += rows
		internal += fmt.Sprintf("a%02d,alice,b%02[1]d,alice,%d,0,\n", i, 50+3*i)
	}
	c := newConsortium(t, threeBanks(), 512)
	key := c.keys[0].Key
	unit := int64(2)
	for big.Jacobi(big.NewInt(unit), key.N) != -1 {
		unit++
	}
	mark := key.Ring().Vector([]*big.Int{big.NewInt(unit)}).Exp(key.N) // an encryption of 0
	for _, test := range []struct{ internal, full, marked bool }{
		{},
		{internal: true, marked: true},
		{full: true, marked: true},
	} {
		data := banks
		if test.internal {
			data[0].transactions += internal
		}
		configs := c.configsWith(readBooks(t, protocol5(), data), func(m *schema.PropagateManifest) {
			m.Noise, m.FullRandomizer = 50_000, test.full
		}, 0.8, 0.8, 0.8)
		marked := 0
		toBob := func(round string, chunk party.Chunk) party.Chunk {
			if round == "scores.0.2" && chunk.To == 1 {
				for _, x := range c.decode(t, chunk.Data).Ints() {
					if big.Jacobi(x, key.N) < 0 {
						marked++
					}
				}
			}
			return chunk
		}
		fromBob := func(round string, chunk party.Chunk) party.Chunk {
			if round == "scores.0.0" && chunk.To == 0 {
				v := c.decode(t, chunk.Data)
				chunk.Data = v.Mul(repeated(mark, v.Len())).Append(nil)
			}
			return chunk
		}
		c.mustFinish(t, configs, [3]alteration{toBob, fromBob})
		if (marked > 0) != test.marked {
			t.Errorf("%+v: %d of %d come back with -1", test, marked, count)
		}
	}
}

// Alice's account only receives money, so its score is never sent. Bob sends a value that puts her
// result out of range only if that score exceeds 0.7, so her abort leaks one bit. The other banks
// still finish.
func TestRangeErrorShowsOneBit(t *testing.T) {
	c := newConsortium(t, threeBanks(), 512)
	value := c.keys[0].Key.Embed([]*big.Int{big.NewInt(33 << 32 / 10)}) // (score + 3.3)/2 > 2 if score > 0.7
	fromBob := func(round string, chunk party.Chunk) party.Chunk {
		if round == "scores.0.0" && chunk.To == 0 {
			chunk.Data = value.Append(nil)
		}
		return chunk
	}
	for score, want := range map[string]bool{"0.69": false, "0.71": true} {
		banks := [3]books{{"a," + score + "\n", paymentFromBob("a", "5"), ""}, {"x,0\n", paymentFromBob("a", "5"), ""}}
		configs := c.configsWith(readBooks(t, protocol5(), banks), noise(50_000), 0.5) // valid results range from -1 to 2
		machines, errs := c.alteredRun(t, configs, [3]alteration{1: fromBob})
		if _, aborts := machines[0].AbortFor(errs[0]); aborts != want {
			t.Errorf("score %s: alice aborts: %t, after %v", score, aborts, errs[0])
		}
		if err := errors.Join(errs[1:]...); err != nil || !machines[1].Done() || !machines[2].Done() {
			t.Errorf("score %s: the others have no result: %v", score, err)
		}
	}
}

// stalledRun runs a session that bob abandons in the first scores round, and returns the
// ciphertexts that alice sent him.
func (c *consortium) stalledRun(t *testing.T, configs []propagate.Config) (sent *modular.Vector) {
	log := c.log(t)
	alice := partytest.NewReader(log, c.altered(t, 0, configs[0], func(round string, chunk party.Chunk) party.Chunk {
		if round == "scores.0.0" && chunk.To == 1 {
			sent = c.decode(t, chunk.Data)
		}
		return chunk
	}))
	bob := partytest.NewReader(log, c.machine(t, 1, configs[1]))
	charlie := partytest.NewReader(log, c.machine(t, 2, configs[2]))
	advanceTo(t, "scores.0.0", alice, bob, charlie)
	run(t, alice, charlie)
	return sent
}

// Bob collects encrypted scores from several sessions, which he abandons before the final round
// without sending anything invalid. In a later session with the same key he decrypts their mean,
// which has less noise.
func TestLaterSessionOpensEarlierScores(t *testing.T) {
	long.Gate(t)
	const accounts, sessions, score = 20, 16, 0.7
	var banks, later [3]books
	for i := range accounts {
		banks[0].accounts += fmt.Sprintf("a%02d,%v\n", i, score)
		banks[0].transactions += paymentToBob(fmt.Sprintf("a%02d", i), 5, "")
		later[1].accounts += fmt.Sprintf("z%02d,0\n", i)
	}
	banks[1] = books{"x,0\n", banks[0].transactions, ""}
	c := newConsortium(t, threeBanks(), 512)
	key := c.keys[0].Key
	session := func(id string, data [3]books) []propagate.Config {
		return c.configsWith(readBooks(t, protocol5(), data), func(m *schema.PropagateManifest) {
			m.Session, m.Noise = id, 50_000
		}, 0.5)
	}
	readError := func(sum *modular.Vector, terms int64) float64 {
		configs := session("later", later)
		packing := propagate.ScorePacking(configs[0].Manifest)
		per, err := packing.PerCiphertext(512)
		if err != nil {
			t.Fatal(err)
		}
		offset := repeated(key.Embed([]*big.Int{new(big.Int).Lsh(big.NewInt(1), 72)}), accounts)
		packed := sum.Exp(big.NewInt(1<<40/terms)).Mul(offset).Horner(per, packing.SlotBits())
		done := c.mustFinish(t, configs, [3]alteration{1: func(round string, chunk party.Chunk) party.Chunk {
			if round == "final" && chunk.To == 1 {
				chunk.Data = packed.Append(nil)
			} else if round == "final" {
				chunk.Data = key.Residues(packed).Append(nil)
			}
			return chunk
		}})
		squares := 0.0
		for _, s := range done.Scores {
			squares += (s.Final - score) * (s.Final - score)
		}
		return math.Sqrt(squares / accounts)
	}
	sum := c.stalledRun(t, session("run0", banks))
	one := readError(sum, 1)
	for i := 1; i < sessions; i++ {
		sum = sum.Mul(c.stalledRun(t, session(fmt.Sprint("run", i), banks)))
	}
	if all := readError(sum, sessions); one > 0.15 || all > one/2 {
		t.Errorf("bob's error is %.3f after one session, and %.3f after %d", one, all, sessions)
	}
}

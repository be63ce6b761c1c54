package blackbox_test

import (
	"math/big"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/internal/job"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// localWorkers computes worker jobs in the test process.
type localWorkers struct {
	job.Computer
	jobs atomic.Int64
}

func (*localWorkers) Limit() int    { return job.MinLimit }
func (*localWorkers) Capacity() int { return 5 }

func (w *localWorkers) Run(n int, encode func(int, []byte) []byte) (results []*modular.Vector) {
	for i := range n {
		v, err := w.Compute(encode(i, nil))
		if err != nil {
			panic(err)
		}
		w.jobs.Add(1)
		results = append(results, v)
	}
	return results
}

func withWorkers(configs []propagate.Config, workers *localWorkers) []propagate.Config {
	configs = slices.Clone(configs)
	for i := range configs {
		configs[i].Workers = workers
	}
	return configs
}

func TestLongMessagesWithWorkers(t *testing.T) {
	long.Gate(t)
	c, configs := longMessages(t)
	log := c.log(t)
	if _, err := c.run(t, log, withWorkers(configs, new(localWorkers))); err != nil {
		t.Fatal(err)
	}
	checkLongMessages(t, log)
}

// TestWorkersDoNotChangeLog checks that protocol 5 writes the same log with and without workers.
func TestWorkersDoNotChangeLog(t *testing.T) {
	pay := paymentToBob("a", 100, "") + paymentToBob("b", 7, "") + "y,bob,b,alice,1,0,\n"
	c, neighbourhood := newConsortium(t, threeBanks(), 512), protocol5()
	neighbourhood.Neighbourhood, neighbourhood.OwnFunds, neighbourhood.Outside = true, false, false
	banks := [3]books{{"a,0.5\nb,0\n", pay + "a,alice,b,alice,3,0,\n", ""}, {"x,0.25\ny,1\n", pay, ""}}
	for name, configs := range map[string][]propagate.Config{
		"flow":          c.configs(readBooks(t, protocol5(), banks), 1, 0.5, 0.25),
		"neighbourhood": c.configs(readBooks(t, neighbourhood, banks), 1),
	} {
		for i := range configs {
			configs[i].Manifest.Noise, configs[i].Manifest.FullRandomizer = schema.ShareUnit/20, name == "flow"
		}
		alone, helped, workers := c.log(t), c.log(t), new(localWorkers)
		if _, err := c.run(t, alone, configs); err != nil {
			t.Fatal(name, err)
		}
		if _, err := c.run(t, helped, withWorkers(configs, workers)); err != nil || !helped.Equal(alone) || workers.jobs.Load() == 0 {
			t.Errorf("%s: another log after %d jobs, or %v", name, workers.jobs.Load(), err)
		}
	}
}

// TestLiesWithWorkers checks that an invalid ciphertext produces the same blame error with and
// without workers.
func TestLiesWithWorkers(t *testing.T) {
	long.Gate(t)
	c, configs := longMessages(t)
	key := configs[0].Key
	width := key.Ring().Width()
	for name, value := range map[string]*big.Int{"no unit": key.N, "too large": new(big.Int).Mul(key.N, key.N)} {
		var texts []string
		for _, bob := range []propagate.Config{configs[1], withWorkers(configs, new(localWorkers))[1]} {
			alice := c.altered(t, 0, configs[0], func(round string, chunk party.Chunk) party.Chunk {
				if round == "scores.0.0" && chunk.To == 1 && len(chunk.Data) > 2000*width {
					chunk.Data = slices.Clone(chunk.Data)
					value.FillBytes(chunk.Data[2000*width:][:width])
				}
				return chunk
			})
			err := partytest.Run(c.log(t), alice, c.machine(t, 1, bob), c.machine(t, 2, configs[2]))
			if party.Culprit(err) != "alice" {
				t.Fatalf("%s: %v", name, err)
			}
			texts = append(texts, err.Error())
		}
		if texts[0] != texts[1] {
			t.Errorf("%s: without and with workers: %q", name, texts)
		}
	}
}

// recordingWorkers wraps localWorkers and records the result of every job.
type recordingWorkers struct {
	localWorkers
	mu      sync.Mutex
	results []*big.Int
}

func (w *recordingWorkers) Run(n int, encode func(int, []byte) []byte) []*modular.Vector {
	results := w.localWorkers.Run(n, encode)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, v := range results {
		w.results = append(w.results, v.Ints()...)
	}
	return results
}

// An attacker with a bank's final ciphertext and the log needs just one more key share to decrypt
// its scores. Workers must therefore not learn that ciphertext, either as a job result or as the
// product of two results.
func TestWorkersLackTheFinalCiphertext(t *testing.T) {
	forVersionAnd4(t, schema.ManifestVersion2, testWorkersLackTheFinalCiphertext)
}

func testWorkersLackTheFinalCiphertext(t *testing.T, version uint8) {
	c := consortiumFor(t, version, threeBanks(), 256)
	pay := paymentFromBob("a", "5") + paymentToBob("a", 3, "")
	ledgers := readBooks(t, protocol5(), [3]books{{"a,0.5\n", pay, ""}, {"x,0.25\n", pay, ""}})
	for _, full := range []bool{false, true} {
		configs := c.configsWith(ledgers, func(m *schema.PropagateManifest) { m.FullRandomizer = full }, 0.5)
		key, _ := c.keyOf(t, configs, 0)
		square := new(big.Int).Mul(key.N, key.N)
		workers := &recordingWorkers{results: []*big.Int{big.NewInt(1)}}
		configs[0].Workers = workers
		final := new(big.Int)
		c.mustFinish(t, configs, [3]alteration{func(round string, chunk party.Chunk) party.Chunk {
			if round == "final" && chunk.To == 0 {
				final.SetBytes(chunk.Data)
			}
			return chunk
		}})
		// Expect at least the initial 1, a randomizer, a sum and a packed ciphertext.
		if final.Sign() == 0 || len(workers.results) < 4 {
			t.Fatalf("full: %t: the ciphertext is %v after %d results", full, final, len(workers.results))
		}
		for i, a := range workers.results {
			for j, b := range workers.results[:i] {
				product := new(big.Int).Mul(a, b)
				if product.Mod(product, square).Cmp(final) == 0 {
					t.Errorf("full: %t: it is the product of results %d and %d", full, j, i)
				}
			}
		}
	}
}

// A worker that knew the randomizer of a mask could read the mask from its helper's messages.
func TestWorkersDoNotEncryptMasks(t *testing.T) {
	long.Test(t)
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		s := newSeededSession(t, version, randomLedgers(t, 3, 8, false), nil)
		workers := &localWorkers{}
		s.configs = withWorkers(s.configs, workers)
		readers := s.readers(s.log(t))
		advanceTo(t, "mask", readers...)
		before := workers.jobs.Load()
		s.finish(readers...)
		if after := workers.jobs.Load(); before == 0 || after != before {
			t.Errorf("workers got %d jobs before the masks and %d later, want some and none", before, after-before)
		}
	})
}

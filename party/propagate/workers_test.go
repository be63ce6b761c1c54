package propagate_test

import (
	"math/big"
	"slices"
	"sync/atomic"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/internal/job"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// nearby computes jobs in this process.
type nearby struct {
	job.Computer
	jobs atomic.Int64
}

func (*nearby) Limit() int    { return job.MinLimit }
func (*nearby) Capacity() int { return 5 }

func (w *nearby) Run(n int, encode func(int, []byte) []byte) (results []*modular.Vector) {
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

func withWorkers(configs []propagate.Config, workers *nearby) []propagate.Config {
	configs = slices.Clone(configs)
	for i := range configs {
		configs[i].Workers = workers
	}
	return configs
}

func TestLongMessagesWithWorkers(t *testing.T) {
	c, configs := longMessages(t)
	log := partytest.NewLog(c.roster)
	if _, err := c.run(t, log, withWorkers(configs, new(nearby))); err != nil {
		t.Fatal(err)
	}
	checkLongMessages(t, log)
}

// TestWorkersKeepTheLog compares the logs of protocol 5 with and without workers.
func TestWorkersKeepTheLog(t *testing.T) {
	pay := pays("a", 100, "") + pays("b", 7, "") + "y,bob,b,alice,1,0,\n"
	c, neighbourhood := newConsortium(t, three(), 512), protocol5()
	neighbourhood.Neighbourhood, neighbourhood.OwnFunds, neighbourhood.Outside = true, false, false
	banks := [3]books{{"a,0.5\nb,0\n", pay + "a,alice,b,alice,3,0,\n", ""}, {"x,0.25\ny,1\n", pay, ""}}
	for name, configs := range map[string][]propagate.Config{
		"flow":          c.configs(readBooks(t, protocol5(), banks), 1, 0.5, 0.25),
		"neighbourhood": c.configs(readBooks(t, neighbourhood, banks), 1),
	} {
		for i := range configs {
			configs[i].Manifest.Noise, configs[i].Manifest.FullRandomizer = schema.ShareUnit/20, name == "flow"
		}
		alone, helped, workers := partytest.NewLog(c.roster), partytest.NewLog(c.roster), new(nearby)
		if _, err := c.run(t, alone, configs); err != nil {
			t.Fatal(name, err)
		}
		if _, err := c.run(t, helped, withWorkers(configs, workers)); err != nil || !helped.Equal(alone) || workers.jobs.Load() == 0 {
			t.Errorf("%s: another log after %d jobs, or %v", name, workers.jobs.Load(), err)
		}
	}
}

// TestLiesWithWorkers checks that a party with workers blames as one without does.
func TestLiesWithWorkers(t *testing.T) {
	c, configs := longMessages(t)
	key := configs[0].Key
	width := key.Ring().Width()
	for name, value := range map[string]*big.Int{"no unit": key.N, "too large": key.Ring().Modulus()} {
		var texts []string
		for _, bob := range []propagate.Config{configs[1], withWorkers(configs, new(nearby))[1]} {
			alice := c.altered(t, 0, configs[0], func(round string, chunk party.Chunk) party.Chunk {
				if round == "scores.0.0" && chunk.To == 1 && len(chunk.Data) > 2000*width {
					chunk.Data = slices.Clone(chunk.Data)
					value.FillBytes(chunk.Data[2000*width:][:width])
				}
				return chunk
			})
			err := partytest.Run(partytest.NewLog(c.roster), alice, c.machine(t, 1, bob), c.machine(t, 2, configs[2]))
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

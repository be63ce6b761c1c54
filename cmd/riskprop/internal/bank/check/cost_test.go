package check

import (
	"math"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"

	"riskprop/cmd/internal/cluster"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/exampledata"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/local"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// TestWriteEstimate compares the estimated and actual bytes written in a session, without its key.
func TestWriteEstimate(t *testing.T) {
	long.Test(t)
	p := config.Parameters{KeyBits: 512, Delta: []float64{0.5, 0.5}}
	written := new(byteCounter)
	c, err := local.Start(t.Context(), exampledata.BankNames(3), client.Hooks{Logger: zerolog.New(written)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for session, transactions := range map[string]int{"sparse": 9000, "dense": 36000, "neighbourhood": 9000} {
		p := p
		if session == "neighbourhood" {
			p = config.Parameters{KeyBits: p.KeyBits, Method: session, Noise: 0.05, OpenShare: 0.25}
		}
		data, err := exampledata.Random(exampledata.Config{Banks: 3, Accounts: 3000, Transactions: transactions, Periods: 1, Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		in, err := folders.New("random data", "random", data, p.Rules())
		if err != nil {
			t.Fatal(err)
		}
		manifest, err := p.Propagate(1)
		if err != nil {
			t.Fatal(err)
		}
		manifest.Session = session
		written.bytes = make(map[string]float64)
		if _, err := c.Propagate(t.Context(), &manifest, in.Ledgers); err != nil {
			t.Fatal(err)
		}
		var estimated int64
		for _, l := range in.Ledgers {
			cost := factsOf(l, terms{PropagateManifest: manifest, members: exampledata.BankNames(3)}).Cost
			estimated += cost.Written - int64(cost.Key)
		}
		if measured := written.withoutKey(); !(math.Abs(float64(estimated)/measured-1) <= 0.02) {
			t.Errorf("%s: %d bytes are estimated, and %.0f were written", session, estimated, measured)
		}
	}
}

// byteCounter parses the parties' log lines and totals the bytes written in each phase. It
// skips the add and rank rounds, whose bytes are largely heads and encoding in a small session.
type byteCounter struct {
	sync.Mutex
	bytes map[string]float64
}

func (w *byteCounter) Write(line []byte) (int, error) {
	w.Lock()
	defer w.Unlock()
	if round, ok := cluster.ParseRound(line); ok && !isAddOrRank(round.Name) {
		w.bytes[round.Phase] += float64(round.Bytes)
	}
	return len(line), nil
}

// withoutKey returns the bytes written outside key generation.
func (w *byteCounter) withoutKey() (sum float64) {
	for _, bytes := range w.bytes {
		sum += bytes
	}
	return sum - w.bytes[schema.Keygen]
}

// TestWriteEstimateWithAlerts compares the estimated and actual bytes written in a five-bank
// session.
func TestWriteEstimateWithAlerts(t *testing.T) {
	long.Test(t)
	const banks, accounts = 5, 3200
	p := config.Parameters{KeyBits: 256, Threshold: 2, Delta: []float64{0.5}, AlertShare: 0.02}
	written := &byteCounter{bytes: make(map[string]float64)}
	c, err := local.Start(t.Context(), exampledata.BankNames(banks), client.Hooks{Logger: zerolog.New(written)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	data, err := exampledata.Random(
		exampledata.Config{Banks: banks, Accounts: accounts, Transactions: accounts, Periods: 1, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	in, err := folders.New("random data", "random", data, p.Rules())
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	manifest.Session = "alerts"
	var outcomes, shares atomic.Int64 // every bank adds to both
	c.Observe = func(e node.Event) {
		if e.Kind == node.Began {
			outcomes.Add(int64(outcomeBytes(e.Plan)))
			for _, message := range shareMessages(e.Plan) {
				shares.Add(int64(message.Width * message.Max))
			}
		}
	}
	done, err := c.Propagate(t.Context(), &manifest, in.Ledgers)
	if err != nil {
		t.Fatal(err)
	}
	// The key search has a random length, so correct its estimate for the candidates actually tried.
	candidate, _, expected := cost.KeyParts(manifest.Keygen(), banks)
	luck := candidate * (done[0].Key.Stats.Candidates - expected - int(manifest.Keygen().Batch)/2)
	// The number of comparisons is random too.
	more, _ := rankingLuck(manifest, banks, accounts, int(outcomes.Load())/banks)
	var key, rest float64
	for _, l := range in.Ledgers {
		f := factsOf(l, terms{PropagateManifest: manifest, members: exampledata.BankNames(banks)})
		key += float64(f.Cost.Key + luck)
		rest += float64(f.Cost.Written) - float64(f.Cost.Key) + float64(more)
	}
	if got := written.bytes[schema.Keygen]; !(math.Abs(key/got-1) <= 0.15) {
		t.Errorf("the key: %.0f bytes are estimated for such a search, and %.0f were written", key, got)
	}
	if got := written.withoutKey() + float64(shares.Load()/banks); !(math.Abs(rest/got-1) <= 0.08) {
		t.Errorf("the rest: %.0f bytes are estimated, and %.0f were written", rest, got)
	}
}

// Large consortiums get a warning about their traffic, even with a low threshold.
func TestImpracticalTraffic(t *testing.T) {
	for _, c := range []struct {
		banks, threshold, accounts, warnings int
	}{
		{5, 0, 6_000_000, 0}, {9, 0, 10_000, 0}, {9, 0, 1_000_000, 1}, {15, 0, 1000, 0}, {15, 0, 100_000, 1},
		{31, 0, 1000, 0}, {31, 0, 4000, 1}, {31, 2, 4000, 1},
	} {
		manifest, err := config.Parameters{Threshold: c.threshold, AlertShare: 0.02}.Propagate(1)
		if err != nil {
			t.Fatal(err)
		}
		f := &facts{Bank: "alice", Accounts: c.accounts, sent: 2 * c.accounts}
		cost := f.cost(terms{PropagateManifest: manifest, members: exampledata.BankNames(c.banks)},
			config.DefaultKeyBits)
		if len(cost.warnings()) != c.warnings {
			t.Errorf("%+v: %+v has the warnings %q", c, cost, cost.warnings())
		}
	}
}

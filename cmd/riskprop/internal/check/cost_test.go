package check

import (
	"math"
	"testing"

	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/exampledata"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/local"
)

// TestWritten compares the estimate with what the banks write in a session.
func TestWritten(t *testing.T) {
	p := config.Parameters{KeyBits: 512, Delta: []float64{0.5, 0.5}}
	c, err := local.Start(t.Context(), exampledata.BankNames(3), client.Hooks{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	keygen, err := p.Keygen(3)
	if err != nil {
		t.Fatal(err)
	}
	keys, err := c.GenerateKey(t.Context(), &keygen)
	if err != nil {
		t.Fatal(err)
	}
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
		before := c.BytesWritten()
		if _, err := c.Propagate(t.Context(), &manifest, keys, in.Ledgers); err != nil {
			t.Fatal(err)
		}
		var estimated, measured int64
		for _, l := range in.Ledgers {
			terms := terms{PropagateManifest: manifest}
			estimated += factsOf(l, terms).cost(terms, p.KeyBits).Written
			measured += c.BytesWritten()[l.Bank] - before[l.Bank]
		}
		if !(math.Abs(float64(estimated)/float64(measured)-1) <= 0.02) {
			t.Errorf("%s: %d bytes are estimated, and %d were written", session, estimated, measured)
		}
	}
}

package analysis

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"

	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate/plain"
)

// randomResult returns the result for a bank with random payments. That bank and each of the other
// two have one hub account.
func randomResult(t *testing.T, rules ledger.Rules, size int) *Report {
	random, banks := rand.New(rand.NewPCG(1, 2)), []string{"alice", "bob", "outside"}
	accounts := []byte("id,risk_score\n")
	for i := range size {
		accounts = fmt.Appendf(accounts, "a%d,%.3f\n", i, math.Pow(random.Float64(), 20))
	}
	payments := []byte("id_source,bank_source,id_destination,bank_destination,amount,day\n")
	for i := range 8 * size {
		sides := [2]string{fmt.Sprintf("a%d,alice", random.IntN(size)),
			fmt.Sprintf("a%d,%s", min(i%5, 1)*random.IntN(size), banks[i%3])}
		payments = fmt.Appendf(payments, "%s,%s,%d.3,%d\n", sides[i%2], sides[1-i%2], random.IntN(99), random.IntN(28))
	}
	files := ledger.Files{Accounts: ledger.File{Data: accounts}, Transactions: ledger.File{Data: payments}}
	l, err := files.Read(rules.Itemized().Compacted(), "alice", banks[:2])
	if err != nil {
		t.Fatal(err)
	}
	return Draft(Alone(l, banks[:2], []float64{0.5, 0.4}))
}

var bothMethods = []ledger.Rules{{Reconcile: true, OwnFunds: true, Outside: true},
	{Reconcile: true, Neighbourhood: true}}

func TestFilesDoNotDependOnProcessors(t *testing.T) {
	long.Gate(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, rules := range bothMethods {
		var texts [2]bytes.Buffer
		for i, processors := range []int{1, 5} {
			runtime.GOMAXPROCS(processors)
			r := randomResult(t, rules, 4200)
			r.limits = Limits{Alerts: 8, Top: 20}
			for _, f := range r.Files("") {
				if f.Text == nil {
					texts[i].Write(f.Data)
				} else if err := f.Text(&texts[i]); err != nil {
					t.Fatal(err)
				}
			}
		}
		if !bytes.Equal(texts[0].Bytes(), texts[1].Bytes()) {
			t.Errorf("%+v: the files differ", rules)
		}
	}
}

// insideNetwork returns the network of l in which accounts at other banks do not relay scores.
func insideNetwork(l *ledger.Ledger) *plain.Network {
	return plain.Alone(l, func(e ledger.Edge) bool { return e.Source.Bank != l.Bank })
}

func TestBaselinesMatchSeparateNetworks(t *testing.T) {
	for _, rules := range bothMethods {
		r := randomResult(t, rules, 50)
		l, b := r.ledger, r.network.baselines
		others := func(e ledger.Edge) bool { return e.Source != e.Destination }
		for network, values := range map[*plain.Network][]float64{
			plain.Alone(l, others): b.Self, insideNetwork(l): b.Inside, plain.Alone(l, nil): b.Alone,
		} {
			for i, want := range network.Propagate(r.Run.Delta, 1)[0].Scores {
				if got := rules.Score(l.Accounts[i], values[i]); got != want {
					t.Fatalf("%+v: got %v, want %v", rules, got, want)
				}
			}
		}
	}
}

func TestRoundAgreesWithText(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for range 10_000 {
		tie := (float64(random.Int64N(1e13)-5e12) + 0.5) / 1e12
		for _, x := range []float64{tie, math.Nextafter(tie, 0), tie + 2e-15, random.NormFloat64()} {
			if want, _ := strconv.ParseFloat(number(x, decimals), 64); round(x) != want {
				t.Fatalf("round(%v) = %v, want %v", x, round(x), want)
			}
		}
	}
}

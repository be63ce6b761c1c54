package plain_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/propagate/plain"
)

const size = 12 // number of accounts; account a belongs to bank a mod 3

// formula computes g = U(q + Uq) as docs/model.md states it, with a dense matrix.
func formula(amounts [size][size]float64, q [size]float64) [size]float64 {
	var w [size][size]float64
	var d [size]float64
	for a := range size {
		for b := range size {
			if a != b {
				w[a][b] = math.Sqrt(amounts[a][b]) + math.Sqrt(amounts[b][a])
				d[a] += w[a][b]
			}
		}
	}
	u := func(x [size]float64) (y [size]float64) {
		for a := range size {
			for b := range size {
				if w[a][b] > 0 {
					y[a] += w[a][b] * x[b] / math.Sqrt(d[a]*d[b])
				}
			}
		}
		return y
	}
	x := u(q)
	for a := range x {
		x[a] += q[a]
	}
	return u(x)
}

func TestNeighbourhoodFollowsItsFormula(t *testing.T) {
	banks := []string{"alice", "bob", "charlie"}
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var amounts, seen [size][size]float64 // all payments, and the subset visible to alice
		var q, known [size]float64
		var accounts, rows [3]string
		for a := range size {
			q[a] = random.Float64()
			if a%3 == 0 {
				known[a] = q[a]
			}
			accounts[a%3] += fmt.Sprintf("%02d,%v,7\n", a, q[a])
			rows[a%3] += fmt.Sprintf("o,outside,%02d,%s,9\n", a, banks[a%3])
		}
		for range 15 {
			a, b, amount := random.IntN(size), random.IntN(size), float64(1+random.IntN(5000))/100
			row := fmt.Sprintf("%02d,%s,%02d,%s,%.2f\n", a, banks[a%3], b, banks[b%3], amount)
			if amounts[a][b] += amount; a%3 == 0 || b%3 == 0 {
				seen[a][b] += amount
			}
			if rows[a%3] += row; a%3 != b%3 {
				rows[b%3] += row
			}
		}
		var ledgers []*ledger.Ledger
		for i, bank := range banks {
			l, err := ledgertest.Read(ledger.Rules{Reconcile: true, Neighbourhood: true, OwnFunds: true, Outside: true},
				bank, banks,
				ledger.File{Data: []byte("id,risk_score,own_funds\n" + accounts[i])},
				ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\n" + rows[i])})
			if err != nil {
				t.Fatal(err)
			}
			ledgers = append(ledgers, l)
		}
		check := func(results []plain.Result, g [size]float64) {
			for bank, result := range results {
				for i, s := range result.Scores {
					a := 3*i + bank
					priority := (q[a] + 0.0001) * (0.05 + g[a]) * (0.05 + g[a])
					if !(math.Abs(s.G-g[a]) <= 1e-12) || !(math.Abs(s.Final-priority/(priority+0.0025)) <= 1e-12) {
						t.Errorf("seed %d, %d banks: %+v, want g = %v", seed, len(results), s, g[a])
					}
				}
			}
		}
		check(plain.Propagate(ledgers, nil, 1), formula(amounts, q))
		check(plain.Alone(ledgers[0], nil).Propagate(nil, 1), formula(seen, known))
	}
}

package evaluate

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// TestQuality evaluates a ranking of 300 accounts with 10 launderers, half of which are layering
// accounts.
func TestQuality(t *testing.T) {
	l := make(labels)
	var scores []ledger.Score
	for i := range 300 {
		id := fmt.Sprintf("%03d", i)
		scores = append(scores, ledger.Score{ID: id, Final: 1 - float64(i)/300})
		if i%30 == 3 { // ranks 4, 34, 64, 94, 124, …
			l[id] = []string{"chain layer", "chain placement"}[i/30%2]
		}
	}
	slices.Reverse(scores)
	got := qualityOf(scores, l)
	average := 0.0
	for i := range 10 {
		average += float64(i+1) / float64(30*i+4) / 10
	}
	want := Quality{Precision: 2.0 / 34, Average: average, First: 0.4, Layers: 0.4}
	if !(math.Abs(got[Average]-want[Average]) <= 1e-12) {
		t.Errorf("average precision %v, want %v", got[Average], want[Average])
	}
	if got[Average] = want[Average]; got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// Accounts that the bank has already reported count as neither true nor false positives.
func TestQualityWithoutReported(t *testing.T) {
	l := labels{"c": "mule", "e": "mule"}
	scores := []ledger.Score{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}, {ID: "e"}} // ranked by id
	want := qualityOf(scores[1:], l)
	l["a"] = ledger.Reported
	if got := qualityOf(scores, l); got != want || l.unreported() != 2 {
		t.Errorf("%+v, want %+v; %d launderers are sought", got, want, l.unreported())
	}
}

func TestEstimate(t *testing.T) {
	got := estimate([]float64{0.1, 0.2, 0.3})
	if !(math.Abs(got.Mean-20) <= 1e-9) || !(math.Abs(got.Plus-4.302653*10/math.Sqrt(3)) <= 1e-5) {
		t.Errorf("%+v", got)
	}
	for freedom, want := range map[int]float64{1: 12.71, 10: 2.23, 11: 2.20, 29: 2.05, 99: 1.98} {
		samples := make([]float64, freedom+1)
		samples[0] = float64(len(samples)) / 100 // so that the standard error is 1 %
		if got := estimate(samples).Plus; !(math.Abs(got-want) <= 0.02) {
			t.Errorf("%d degrees of freedom: %v, want %v", freedom, got, want)
		}
	}
}

// Results computed from one bank's data do not depend on other banks' scores.
func TestAloneIgnoresOtherBanks(t *testing.T) {
	long.Gate(t)
	n, err := exampledata.World{}.Generate(exampledata.Size{Banks: 3, Accounts: 1000, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	quality := func(change bool, view View) Quality {
		e := experiment{network: n}
		if err := e.load(initial(baseWorld())); err != nil {
			t.Fatal(err)
		}
		e.labels[1], e.labels[2] = nil, nil // measure only alice's results
		if change {
			for i := range e.Ledgers[1].Accounts {
				e.Ledgers[1].Accounts[i].Score = float64(i%10) / 10
			}
		}
		q, err := e.measure(variant{"base", view, suggested})
		if err != nil {
			t.Fatal(err)
		}
		return q
	}
	for view, depends := range map[View]bool{Initial: false, AloneIgnore: false, AloneIncome: false, Joint: true} {
		if before, after := quality(false, view), quality(true, view); (before != after) != depends {
			t.Errorf("%s: %+v, then %+v", view, before, after)
		}
	}
}

// smallExperiment returns a three-bank experiment in which own holds alice's labels. Each element
// of files holds one bank's accounts and transactions.
func smallExperiment(t *testing.T, header string, own labels, files ...[2]string) *experiment {
	d := &data{banks: exampledata.BankNames(3), labels: []labels{own, nil, nil}}
	for _, f := range files {
		d.files = append(d.files, ledger.Files{
			Accounts:     ledger.File{Data: []byte("id,risk_score\n" + f[0])},
			Transactions: ledger.File{Data: []byte(header + f[1])}})
	}
	var err error
	if d.Ledgers, err = d.read(rules(ownFunds)); err != nil {
		t.Fatal(err)
	}
	e := new(experiment)
	e.setData(d, 1)
	return e
}

// The evaluation withholds the same scores as a session, and ranks those accounts by the bank's own
// data. Accounts a and b depend on a single foreign payer (a through b), whereas c has two.
func TestWithhold(t *testing.T) {
	const header = "id_source,bank_source,id_destination,bank_destination,amount\n"
	const bob, charlie = "x,bob,b,alice,5\nx,bob,c,alice,1\n", "y,charlie,c,alice,9\n"
	e := smallExperiment(t, header, labels{"c": "mule"},
		[2]string{"a,0\nb,0\nc,0\nd,0\n", "b,alice,a,alice,5\n" + bob + charlie},
		[2]string{"x,1\n", bob}, [2]string{"y,0.1\n", charlie})
	for least, want := range map[int][2]float64{0: {0, 1. / 3}, 2: {0.5, 1}} {
		s := suggested
		s.MinSources = least
		if q, err := e.measure(variant{"base", Joint, s}); err != nil || [2]float64{q[Withheld], q[Precision]} != want {
			t.Errorf("min_sources %d: %v, want withheld and precision %v; %v", least, q, want, err)
		}
	}
}

// A payer of wages counts towards min_sources unless the rules exclude wages.
func TestWithheldByRules(t *testing.T) {
	const header = "id_source,bank_source,id_destination,bank_destination,amount,kind\n"
	const wage, gift = "x,bob,a,alice,5,wages\n", "y,charlie,a,alice,5,transfer\n"
	e := smallExperiment(t, header, labels{"a": "mule"}, [2]string{"a,0\n", wage + gift},
		[2]string{"x,1\n", wage}, [2]string{"y,1\n", gift})
	for name, want := range map[string]float64{ownFunds: 0, noWages: 1} {
		s := setting(name, 0.8, 3, 1)
		s.MinSources = 2
		if q, err := e.measure(variant{"base", Joint, s}); err != nil || q[Withheld] != want {
			t.Errorf("%s: the share of closed scores is %v, want %v; %v", name, q[Withheld], want, err)
		}
	}
}

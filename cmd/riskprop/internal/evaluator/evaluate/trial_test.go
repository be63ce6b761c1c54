package evaluate

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/alecthomas/kong"

	"riskprop/exampledata"
	"riskprop/party/bank/learn"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate/plain"
)

func generate(t *testing.T, accounts int, reported float64) *data {
	t.Helper()
	n, err := exampledata.World{}.Generate(exampledata.Size{Banks: 3, Accounts: accounts, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	d, err := export(n, exampledata.Layout{Periods: 1, Days: true, Reported: reported, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// The flag defaults match the shipped session template.
func TestTemplate(t *testing.T) {
	var o Options
	if err := kong.ApplyDefaults(&o); err != nil {
		t.Fatal(err)
	}
	shipped := Options{Session: "../../../../../configs/neighbourhood.yaml@2026-11"}
	if err := shipped.readSession(); err != nil {
		t.Fatal(err)
	}
	if o.MinAmount != shipped.MinAmount || (shipped.AlertShare > 0 && o.AlertShare != shipped.AlertShare) {
		t.Errorf("the flags have %+v, and the template %+v", o, shipped)
	}
}

// Held-out labels must not affect training, so moving them to other accounts changes no score.
func TestHeldBackLabels(t *testing.T) {
	long.Test(t)
	d := generate(t, 600, 0)
	random := rand.New(rand.NewPCG(1, 1))
	label := func(with string) {
		for bank, l := range d.Ledgers {
			for _, i := range random.Perm(len(l.Accounts))[:20] {
				if id := l.Accounts[i].ID; d.labels[bank][id] == "" {
					d.labels[bank][id] = with
				}
			}
		}
	}
	scores := func() (all []*ledger.Ledger) {
		tr := newTrial(d, 1)
		own, err := d.train(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		tr.model = own.results
		for _, r := range append(new(Options).summary(true)[1:], Row{Scores: modelScores, Hidden: true}) {
			all = append(all, tr.prepared(r)...)
		}
		return all
	}
	label(ledger.Reported)
	before := scores()
	for _, own := range d.labels {
		maps.DeleteFunc(own, func(_, label string) bool { return label != ledger.Reported })
	}
	if label("mule"); !reflect.DeepEqual(scores(), before) {
		t.Error("a label that is held back has reached training")
	}
	if label(ledger.Reported); reflect.DeepEqual(scores(), before) {
		t.Error("more reports make no difference")
	}
}

// Tied scores give chance-level precision, even if the launderers' ids sort first or last.
func TestTies(t *testing.T) {
	const accounts = 5000
	for _, first := range []int{0, accounts - 500} {
		l, own := &ledger.Ledger{}, make(labels)
		for i := range accounts {
			l.Accounts = append(l.Accounts, ledger.Account{ID: fmt.Sprintf("%04d", i)})
			if i >= first && i < first+500 {
				own[l.Accounts[i].ID] = "mule"
			}
		}
		tr := trial{ledgers: []*ledger.Ledger{l}, labels: []labels{own}}
		if got := tr.measure(Row{Method: byScore})[alone]; !(math.Abs(got-0.1) <= 0.02) {
			t.Errorf("launderers from %d: %v, want their share", first, got)
		}
	}
}

// Precision skips reported accounts and weights each bank by its number of unreported launderers.
func TestPrecision(t *testing.T) {
	l := &ledger.Ledger{Accounts: []ledger.Account{{ID: "a", Score: 1}, {ID: "b", Score: 0.5}, {ID: "c", Score: 0.2}}}
	tr := trial{ledgers: []*ledger.Ledger{l, l, l},
		labels: []labels{{"a": ledger.Reported, "b": "mule", "c": "mule"}, {"c": "mule"}, nil}}
	if got, want := tr.measure(Row{Method: byScore})[alone], (1+1+1.0/3)/3; !(math.Abs(got-want) <= 1e-12) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestLists(t *testing.T) {
	const header, pays = "id_source,bank_source,id_destination,bank_destination,amount\n", "a,alice,x,bob,3\nx,bob,a,alice,5\n"
	e := smallExperiment(t, header, nil, [2]string{"a,0.5\nb,0\n", pays + "z,far,a,alice,100\n,,a,alice,20\nb,alice,a,alice,7\n"},
		[2]string{"x,0\n", pays}, [2]string{"y,0\n", ""})
	want := [][]float64{{0.5, 0}, {132, 0}, {12, 0}, {3, 7}, {2, 0}, {1, 1}, {3, 1}}
	for i, name := range simpleLists() {
		if got := newTrial(e.data, 1).list(name, 0); !slices.Equal(got, want[i]) {
			t.Errorf("%s: %v, want %v", name, got, want[i])
		}
	}
}

// Exact results reveal the scores of dominant payers. Noise hides them, but combining twelve runs
// recovers some.
func TestScoresDisclosed(t *testing.T) {
	long.Test(t)
	tr := newTrial(generate(t, 3000, 0), 1)
	for _, method := range []string{flow, neighbourhood} {
		exact := tr.measure(Row{Method: method, Scores: initialScores})
		noisy := tr.measure(Row{Method: method, Scores: initialScores, Limits: Limits{Noise: 0.02}})
		year := tr.measure(Row{Method: method, Scores: initialScores, Limits: Limits{Noise: 0.02}, Runs: monthlyRuns})
		if !(exact[recovered] > 0.85 && noisy[recovered] < exact[guessed]+0.1 && year[recovered] > noisy[recovered]+0.15) {
			t.Errorf("%s: exact %.2f, with noise %.2f, in a year %.2f", method, exact, noisy, year)
		}
	}
}

// The bounds that a bank learns contain the true scores, and unreleased scores stay unknown, even
// if reports are hidden. Releasing only alerts discloses less than releasing all scores, and hiding
// reports discloses less still.
func TestAlerts(t *testing.T) {
	long.Test(t)
	tr := newTrial(generate(t, 2000, 0.7), 1)
	random := rand.New(rand.NewPCG(1, 1))
	for bank, l := range tr.ledgers { // give each bank an uninformative, random model
		var m learn.Scoring
		for _, a := range l.Accounts {
			sent := random.Float64() / 100
			m.Sent = append(m.Sent, sent)
			m.Scores = append(m.Scores, max(sent, float64(count(tr.labels[bank][a.ID] == ledger.Reported))))
		}
		tr.model = append(tr.model, &m)
	}
	for _, r := range (Options{AlertShare: 0.02}).alerts(true) {
		options := plain.Options{Delta: []float64{0.8, 0.8, 0.8}, Periods: 1}
		truth := newSession(tr.prepared(r), options, false).opened(1).Values
		options.AlertShare = r.AlertShare
		o := newSession(tr.prepared(r), options, false).opened(1)
		released, bounded := 0, 0
		for i, b := range o.Bounds {
			released += count(!o.Closed[i])
			bounded += count(o.Closed[i] && b.High < 1)
			if !(b.Low-1e-9 <= truth[i] && truth[i] < b.High) || (o.Closed[i] && o.Values[i] != 0) {
				t.Fatalf("%+v: the value is %v; the bank has %v and %v", r, truth[i], o.Values[i], b)
			}
		}
		if released == 0 || released > (len(truth)+49)/50 || bounded < len(truth)/2 {
			t.Errorf("%+v: of %d accounts, %d are released and %d bounded", r, len(truth), released, bounded)
		}
	}
	r := Row{Method: neighbourhood, Scores: modelScores}
	all := tr.measure(r)
	r.AlertShare = 0.02
	alerts := tr.measure(r)
	r.Hidden = true
	hidden := tr.measure(r)
	if !(all[reportsFound] > alerts[reportsFound] && alerts[reportsFound] > hidden[reportsFound]+0.1 &&
		all[reportsAUC] > hidden[reportsAUC]+0.1) {
		t.Errorf("all %.2f, alerts %.2f, hidden %.2f", all, alerts, hidden)
	}
}

// The ranking puts every closed account at or below the cut-off. It also gives those near the
// cut-off a lower bound, and many others a lower ceiling, depending on the shuffle.
func TestBoundsFromRanking(t *testing.T) {
	const accounts, budget, shuffles = 1000, 20, 50
	keys := make([]uint64, accounts)
	for i := range keys {
		keys[i] = uint64(i / 2) // with ties
	}
	cutOff := float64(keys[accounts-budget])
	floors, ceilings := 0, 0
	for seed := range uint64(shuffles) {
		for i, b := range keyBounds(keys, plain.Options{AlertShare: 0.02, Seed: seed}) {
			key, isClosed := float64(keys[i]), i < accounts-budget
			if key < b.Low || key >= b.High || (isClosed && b.High > cutOff+1) || (!isClosed && b.High != b.Low+1) {
				t.Fatalf("seed %d: account %d has the key %v and the bounds %v", seed, i, key, b)
			}
			floors += count(isClosed && b.Low > 0)
			ceilings += count(b.High < cutOff)
		}
	}
	if floors < shuffles*budget/2 || ceilings < shuffles*accounts/2 {
		t.Errorf("%d floors and %d ceilings in %d shuffles", floors, ceilings, shuffles)
	}
}

// Noise does not hide which accounts are reported, but opening very few scores does.
func TestReportsDisclosed(t *testing.T) {
	long.Test(t)
	tr := newTrial(generate(t, 4000, 0.7), 1)
	noisy := tr.measure(Row{Method: neighbourhood, Scores: initialScores, Limits: Limits{Noise: 0.05}})
	few := tr.measure(Row{Method: neighbourhood, Scores: initialScores, Limits: Limits{OpenShare: 0.001}})
	if !(noisy[reportsFound] > noisy[reportsSuspected]+0.15 && few[reportsFound] < few[reportsSuspected]+0.1) {
		t.Errorf("with noise %.2f, with few opened %.2f", noisy, few)
	}
}

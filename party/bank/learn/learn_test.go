package learn

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// bank generates CSV files for size accounts. Accounts with an index below mules forward one
// incoming payment the next day.
func bank(seed uint64, size, mules int) (accounts, transactions string, ids []string) {
	random := rand.New(rand.NewPCG(seed, 1))
	amount := func() float64 { return math.Exp(3 + 6*random.Float64()) }
	day := func() int { return random.IntN(60) }
	var a, t strings.Builder
	a.WriteString("id,risk_score\n")
	t.WriteString(columns + ",day\n")
	for i := range size {
		id := fmt.Sprintf("%05d", i)
		ids = append(ids, id)
		fmt.Fprintf(&a, "%s,0\n", id)
		for k := range 3 {
			gets, on, pays, later := amount(), day(), amount(), day()
			if i < mules && k == 0 {
				pays, later = 0.97*gets, on+1
			}
			fmt.Fprintf(&t, "%d,b,%s,a,%.2f,%d\n%[2]s,a,%[5]d,b,%.2f,%d\n", random.IntN(size), id, gets, on,
				random.IntN(size), pays, later)
		}
	}
	return a.String(), t.String(), ids
}

// judged holds the options for training a model and measuring its quality.
var judged = Pipeline{Seed: 1, Judge: true}

// trainAndScore trains on one month and scores it, given the ids of the accounts that are reported.
func trainAndScore(ctx context.Context, f *Features, reported []string, seed uint64) (*Result, error) {
	labels := make(map[string]string)
	for _, id := range reported {
		labels[id] = ledger.Reported
	}
	h, err := NewHistory([]Month{{Features: f, Labels: ledger.Labels{ByID: labels}}})
	if err != nil {
		return nil, err
	}
	m, err := h.train(ctx, Pipeline{Seed: seed, Judge: true})
	if err != nil {
		return nil, err
	}
	return m.Score(f, reported)
}

func train(t testing.TB, f *Features, reported []string, seed uint64) *Result {
	t.Helper()
	r, err := trainAndScore(t.Context(), f, reported, seed)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Number of accounts and of mules in the standard test bank.
const size, mules = 300, 45

// standardFeatures returns one month of features for the standard test bank.
func standardFeatures(seed uint64, name string) *Features {
	accounts, transactions, _ := bank(seed, size, mules)
	f := read(accounts, transactions)
	f.Ledger.Bank = name
	return f
}

// reporting returns a month in which f.Ledger.Accounts[from:to] are reported.
func reporting(f *Features, from, to int) Month {
	labels := make(map[string]string)
	for _, a := range f.Ledger.Accounts[from:to] {
		labels[a.ID] = ledger.Reported
	}
	return Month{Features: f, Labels: ledger.Labels{ByID: labels}}
}

func history(months ...Month) *History { return must(NewHistory(months)) }

// Shared read-only fixtures: the standard test bank's history with 15 reports, its model, and a
// later month.
var (
	pastHistory = sync.OnceValue(func() *History { return history(reporting(standardFeatures(1, "a"), 0, 15)) })
	pastModel   = sync.OnceValue(func() *Model { return must(pastHistory().train(context.Background(), judged)) })
	laterMonth  = sync.OnceValue(func() *Features { return standardFeatures(2, "a") })
)

// markFirst returns total booleans, of which the first n are true.
func markFirst(n, total int) []bool {
	return append(slices.Repeat([]bool{true}, n), make([]bool, total-n)...)
}

func TestFindsTheUnreported(t *testing.T) {
	month := pastHistory().months[0]
	r := must(pastModel().Score(month.Features, month.Select(month.Labels.ByID).Reported))
	if slices.Min(r.Scores[:15]) != 1 || slices.Max(r.Scores[15:]) >= 1 || slices.Min(r.Scores) < 0 {
		t.Errorf("scores %v", r.Scores)
	}
	if q := judge(r.Scores[15:], markFirst(mules-15, size-15)); q.AveragePrecision < 0.6 {
		t.Errorf("on the unreported: %+v", q)
	}
	if q := r.Quality; q.BaseRate != 0.05 || q.AUC < 0.9 {
		t.Errorf("on the reported: %+v", q)
	}
	if top := r.Importance[0]; !strings.HasPrefix(top.Feature, "quick_") || !top.Higher {
		t.Errorf("the most important is %+v", top)
	}
}

// Random labels must be unpredictable. Predicting them would mean that accounts are scored by a
// model trained on those same accounts, in either month.
func TestRandomLabelsAreNotFound(t *testing.T) {
	long.NoRace(t)
	const reports = 80
	accounts, transactions, ids := bank(1, 200, 0)
	months := []Month{reporting(read(accounts, transactions), 0, reports/2),
		reporting(read(accounts, transactions), 0, reports)}
	m := must(history(months...).train(t.Context(), judged))
	if q := m.Quality; q.AUC > 0.6 || q.AveragePrecision > 1.4*q.BaseRate {
		t.Errorf("%+v", q)
	}
	// The sent scores must not reveal the reported accounts either, by their size or their
	// rounding.
	r := must(m.Score(read(accounts, transactions), ids[:reports]))
	if q := judge(r.Sent, markFirst(reports, len(ids))); !(math.Abs(q.AUC-0.5) <= 0.1) {
		t.Errorf("sent: %+v", q)
	}
	if !slices.Equal(r.Sent[reports:], r.Scores[reports:]) {
		t.Error("accounts without a report send other scores than they have")
	}
	if slices.ContainsFunc(r.Sent, func(x float64) bool { return x >= 1 || x != math.Round(1e6*x)/1e6 }) {
		t.Errorf("sent: %v", r.Sent)
	}
}

// When accounts are indistinguishable, their scores must reflect the report rate of the whole bank,
// not of the training sample.
func TestSamplingIsCorrected(t *testing.T) {
	accounts, _, ids := bank(1, 2*baseUnreported, 0)
	f := read(accounts, columns+"\n")
	f.Names = f.Names[:1] // all features are 0; keeping just one speeds up training
	r := train(t, f, ids[:20], 1)
	// Compare the mean, because unequal fold sizes make the scores vary slightly.
	got, want := floats.Sum(r.Sent)/float64(len(ids)), score(math.Log(20/float64(len(ids)-20)))
	if !(math.Abs(got/want-1) <= 0.01) || len(r.Importance) > 0 {
		t.Errorf("the score is %v, want %v; importance %v", got, want, r.Importance)
	}
}

func TestSameOnAnyNumberOfProcessors(t *testing.T) {
	accounts, transactions, ids := bank(1, 100, 30)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	f := read(accounts, transactions)
	one := train(t, f, ids[:10], 1)
	runtime.GOMAXPROCS(7)
	reordered := append(slices.Clone(ids[5:10]), ids[:7]...)
	if many := train(t, read(accounts, transactions), reordered, 1); !reflect.DeepEqual(one, many) {
		t.Error("the results differ")
	}
	if slices.Equal(one.Scores, train(t, f, ids[:10], 2).Scores) {
		t.Error("the seed does not matter")
	}
}

func TestTrainRefuses(t *testing.T) {
	accounts, transactions, ids := bank(1, 2*MinReported, 0)
	f := read(accounts, transactions)
	train(t, f, ids[:MinReported], 1)
	for _, n := range []int{0, MinReported - 1, MinReported + 1, len(ids)} {
		if _, err := trainAndScore(t.Context(), f, ids[:n], 1); !errors.Is(err, ErrTooFew) {
			t.Errorf("%d reported: %v", n, err)
		}
	}
	withStranger := slices.Concat(ids[:MinReported], []string{"stranger"})
	if _, err := trainAndScore(t.Context(), f, withStranger, 1); err == nil || errors.Is(err, ErrTooFew) {
		t.Errorf("an unknown account: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := trainAndScore(ctx, f, ids[:MinReported], 1); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

func TestSelect(t *testing.T) {
	f := read("id,risk_score\n1,0\n2,0\n3,0\n4,1\n", columns+"\n")
	labels := map[string]string{"1": "SAR", "2": "reported", "3": "launderer", "closed": "reported"}
	if got := f.Select(labels).Reported; !slices.Equal(got, []string{"2"}) {
		t.Errorf("by default: %v", got)
	}
	want := Selection{[]string{"1", "2"}, map[string]int{"SAR": 1, "reported": 1},
		map[string]int{"launderer": 1}, []string{"mule"}}
	if got := f.Select(labels, "sar", "mule"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestJudge(t *testing.T) {
	got := judge([]float64{1, 4, 3, 3, 2}, []bool{false, true, true, false, false})
	if !(math.Abs(got.AveragePrecision-(1+2.0/3)/2) <= 1e-12) || got.AUC != 5.5/6 || got.BaseRate != 0.4 {
		t.Errorf("%+v", got)
	}
}

// The penalized loss must have zero gradient at the fitted weights, even if the classes are
// separable.
func TestRegressionConverges(t *testing.T) {
	prior, reported := math.Log(0.01), make([]float64, 3)
	var rows [][]float64
	for i := range 2020 {
		y := i / 2000
		rows = append(rows, []float64{float64(9*y + i%3), float64(i % 7), 10})
		floats.AddScaled(reported, float64(y), rows[i])
	}
	weights := regress(rows, reported, prior, linearRidge)
	for j, w := range weights {
		gradient := linearRidge * w
		for i, row := range rows {
			gradient += (sigmoid(prior+floats.Dot(weights, row)) - float64(i/2000)) * row[j]
		}
		if !(math.Abs(gradient) <= 0.1) {
			t.Errorf("the gradient of weight %d is %v", j, gradient)
		}
	}
}

// judge measures how well values ranks the reported accounts above the others.
func judge(values []float64, reported []bool) Quality {
	classes := make(map[bool][]float64)
	for i, x := range values {
		classes[reported[i]] = append(classes[reported[i]], x)
	}
	r := newRanking(classes[true])
	r.addOthers(classes[false])
	return r.quality()
}

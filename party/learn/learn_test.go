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
	"testing"
)

// bank returns files in which the first accounts are mules: each passes one payment on within a
// day.
func bank(size, mules int) (accounts, transactions string, ids []string) {
	random := rand.New(rand.NewPCG(1, 1))
	var a, t strings.Builder
	a.WriteString("id,risk_score\n")
	t.WriteString(header + ",day\n")
	for i := range size {
		id := fmt.Sprintf("%05d", i)
		ids = append(ids, id)
		fmt.Fprintf(&a, "%s,0\n", id)
		for k := range 3 {
			amount, day := func() float64 { return math.Exp(3 + 6*random.Float64()) }, func() int { return random.IntN(60) }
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

func train(t testing.TB, f *Features, reported []string, seed uint64) *Result {
	t.Helper()
	r, err := f.Train(t.Context(), reported, seed)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestFindsTheUnreported(t *testing.T) {
	accounts, transactions, ids := bank(600, 45)
	r := train(t, read(t, accounts, transactions), ids[:15], 1)
	if slices.Min(r.Scores[:15]) != 1 || slices.Max(r.Scores[15:]) >= 1 || slices.Min(r.Scores) < 0 {
		t.Errorf("scores %v", r.Scores)
	}
	mules := append(slices.Repeat([]bool{true}, 30), make([]bool, 555)...)
	if q := judge(r.Scores[15:], mules); q.AveragePrecision < 0.6 {
		t.Errorf("on the unreported: %+v", q)
	}
	if q := r.Quality; q.BaseRate != 0.025 || q.AUC < 0.9 {
		t.Errorf("on the reported: %+v", q)
	}
	if top := r.Importance[0]; !strings.HasPrefix(top.Feature, "quick_") || !top.Higher {
		t.Errorf("the most important is %+v", top)
	}
}

// A model that had seen the accounts that it scores would find random labels, too.
func TestRandomLabelsAreNotFound(t *testing.T) {
	accounts, transactions, ids := bank(400, 0)
	r := train(t, read(t, accounts, transactions), ids[:80], 1)
	if q := r.Quality; q.AUC > 0.6 || q.AveragePrecision > 1.4*q.BaseRate {
		t.Errorf("%+v", q)
	}
	// Nor do the scores that are sent tell them, by being higher, lower or of another form.
	reported := append(slices.Repeat([]bool{true}, 80), make([]bool, 320)...)
	if q := judge(r.Sent, reported); !(math.Abs(q.AUC-0.5) <= 0.1) || !slices.Equal(r.Sent[80:], r.Scores[80:]) {
		t.Errorf("sent: %+v", q)
	}
	if slices.ContainsFunc(r.Sent, func(x float64) bool { return x >= 1 || x != math.Round(1e6*x)/1e6 }) {
		t.Errorf("sent: %v", r.Sent)
	}
}

// Without anything to tell accounts apart, the odds are those of the bank, not those of the sample.
func TestSamplingIsCorrected(t *testing.T) {
	accounts, _, ids := bank(3*leastOthers, 0)
	r := train(t, read(t, accounts, header+"\n"), ids[:20], 1)
	got, want := r.Scores[20], score(math.Log(20/float64(len(ids)-20)))
	if !(math.Abs(got/want-1) <= 0.01) || len(r.Importance) > 0 {
		t.Errorf("the score is %v, want %v; importance %v", got, want, r.Importance)
	}
}

func TestSameOnAnyNumberOfProcessors(t *testing.T) {
	accounts, transactions, ids := bank(300, 30)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	f := read(t, accounts, transactions)
	one := train(t, f, ids[:10], 1)
	runtime.GOMAXPROCS(7)
	reordered := append(slices.Clone(ids[5:10]), ids[:7]...)
	if many := train(t, read(t, accounts, transactions), reordered, 1); !reflect.DeepEqual(one, many) {
		t.Error("the results differ")
	}
	if slices.Equal(one.Scores, train(t, f, ids[:10], 2).Scores) {
		t.Error("the seed does not matter")
	}
}

func TestTrainRefuses(t *testing.T) {
	accounts, transactions, ids := bank(2*MinReported, 0)
	f := read(t, accounts, transactions)
	train(t, f, ids[:MinReported], 1)
	for _, n := range []int{0, MinReported - 1, MinReported + 1, len(ids)} {
		if _, err := f.Train(t.Context(), ids[:n], 1); !errors.Is(err, ErrTooFew) {
			t.Errorf("%d reported: %v", n, err)
		}
	}
	if _, err := f.Train(t.Context(), []string{"stranger"}, 1); err == nil || errors.Is(err, ErrTooFew) {
		t.Errorf("an unknown account: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := f.Train(ctx, ids[:MinReported], 1); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

func TestSelect(t *testing.T) {
	f := read(t, "id,risk_score\n1,0\n2,0\n3,0\n4,1\n", header+"\n")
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

// At the optimum the gradient of the penalised loss is 0, also if the classes can be separated.
func TestRegressionConverges(t *testing.T) {
	s := sample{prior: math.Log(0.01)}
	for i := range 2020 {
		y := i / 2000
		s.rows, s.y = append(s.rows, []float32{float32(9*y + i%3), float32(i % 7), 5}), append(s.y, float64(y))
	}
	r, err := regress(s)
	if err != nil {
		t.Fatal(err)
	}
	for j := range 3 {
		gradient := ridge * r.weights[j]
		for i, row := range s.rows {
			gradient += (sigmoid(r.logOdds(row)) - s.y[i]) * r.standard(j, row[j])
		}
		if !(math.Abs(gradient) <= 0.05) {
			t.Errorf("the gradient of weight %d is %v", j, gradient)
		}
	}
}

package learn

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"riskprop/party/ledger"
)

// wantScaled checks that scaled has the given mean, stays below 1, and preserves the order of
// unscaled.
func wantScaled(t *testing.T, unscaled, scaled []float64, mean float64) {
	t.Helper()
	if got := stat.Mean(scaled, nil); !(math.Abs(got-mean) < 1e-6) || slices.Max(scaled) >= 1 {
		t.Fatalf("the mean is %v, not %v, and the highest score %v", got, mean, slices.Max(scaled))
	}
	for i := range scaled {
		for j := range scaled {
			if unscaled[i] < unscaled[j] && scaled[i] > scaled[j] {
				t.Fatalf("%v and %v become %v and %v", unscaled[i], unscaled[j], scaled[i], scaled[j])
			}
		}
	}
}

func scaled(column []float64, mean float64) []float64 {
	accounts := make([]ledger.Account, len(column))
	for i, x := range column {
		accounts[i].Score = x
	}
	_, sent := scaleOwn(accounts, mean)
	return sent
}

func TestScaleOwn(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for name, draw := range map[string]func() float64{
		"zeros":      func() float64 { return 0 },
		"ones":       func() float64 { return 1 },
		"ratings":    func() float64 { return 0.1 + 0.4*float64(random.IntN(3)) },
		"flags":      func() float64 { return float64(random.IntN(100) / 99) },
		"heavy tail": func() float64 { return math.Pow(random.Float64(), 3000) },
	} {
		t.Run(name, func(t *testing.T) {
			for _, size := range []int{1, 2, 300} {
				column := make([]float64, size)
				for i := range column {
					column[i] = draw()
				}
				for _, mean := range []float64{0.0001, 0.01, 0.5} {
					wantScaled(t, column, scaled(column, mean), mean)
				}
			}
		})
	}
	a, b := scaled([]float64{0, 0.001, 0.005}, 0.01), scaled([]float64{0, 1e-12, 5e-12}, 0.01)
	if !floats.EqualApprox(a, b, 2e-6) {
		t.Errorf("the unit matters: %v and %v", a, b)
	}
	if flags := scaled(append(make([]float64, 99), 1), 0.01); flags[99] > 0.35 || flags[99] < 40*flags[0] {
		t.Errorf("a flag gives %v, and no flag %v", flags[99], flags[0])
	}
}

func TestPipelineScalesTheModel(t *testing.T) {
	p := Pipeline{Model: pastModel()}
	h := history(reporting(laterMonth(), 0, 3))
	before := must(p.Run(t.Context(), h))
	released := must(pastModel().Score(laterMonth(), before.Reported))
	if len(before.Reported) != 3 || !slices.Equal(before.Scores, released.Scores) {
		t.Error("without a mean, the pipeline differs from Model.Score")
	}
	p.MeanScore = 0.01
	hidden := must(p.Run(t.Context(), h))
	wantScaled(t, before.Sent, hidden.Sent, 0.01)
	if without := must(p.Run(t.Context(), history(Month{Features: laterMonth()}))); !slices.Equal(hidden.Sent, without.Sent) {
		t.Error("hidden reports change the scale")
	}
	p.ShowReports = true
	if visible := must(p.Run(t.Context(), h)); !slices.Equal(visible.Sent, hidden.Scores) || visible.Sent[0] != 1 {
		t.Error("visible reports are not sent")
	}
}

func TestOnlyCurrentReportsScoreOne(t *testing.T) {
	october, november := dated("2026-10-01", "2026-10-31", "c", "m"), dated("2026-11-02", "2026-11-25", "m", "n")
	for name, c := range map[string]struct{ october, november, want string }{
		"dated":                    {"", "m,reported,2026-10-20 n,reported,2026-11-02", "n"},
		"carried forward":          {"m,reported,", "m,reported, n,reported,", "n"},
		"before the history":       {"", "m,reported,2026-01-20", ""},
		"the days around":          {"", "m,reported,2026-10-31 n,reported,2026-12-01", ""},
		"after the last payment":   {"", "m,reported,2026-11-30", "m"},
		"in several months":        {"", "m,reported,2026-10 m,reported,2026-11 m,reported,2026-12", "m"},
		"withdrawn":                {"", "m,reported,2026-11-02 m,cleared,2026-11-02", ""},
		"before the first payment": {"", "m,reported,2026-11-01", "m"},
		"undated, then cleared":    {"", "m,reported, m,cleared,2026-10", ""},
		"carried with a dated one": {"m,reported,2026-09 m,reported,", "m,reported,2026-09 m,reported,", ""},
		"closed":                   {"", "c,reported,2026-11-02", ""},
	} {
		h := history(labelled(october, c.october), labelled(november, c.november))
		s := must(Pipeline{Fallback: true, MeanScore: 0.01}.Run(t.Context(), h))
		var ones []string
		for i, a := range november.Ledger.Accounts {
			if s.Scores[i] == 1 {
				ones = append(ones, a.ID)
			}
		}
		if strings.Join(ones, " ") != c.want || !slices.Equal(ones, s.Reported) {
			t.Errorf("%s: %v have the score 1, and %v are listed; want %q", name, ones, s.Reported, c.want)
		}
	}
}

// A report dated the day before the scored month must not mark the account as currently reported.
func TestReportOfTheDayBefore(t *testing.T) {
	h := history(labelled(dated("2026-11-01", "2026-11-25", "m"), "m,reported,2026-10-31"))
	if s := must(Pipeline{Fallback: true, MeanScore: 0.01}.Run(t.Context(), h)); len(s.Reported) > 0 {
		t.Error(s.Reported)
	}
}

func TestMarksOfMostAccountsAreNotSent(t *testing.T) {
	h := history(labelled(read("id,risk_score\nm,1\nn,1\nx,0\n", columns+"\n"), "m,reported, n,reported,"))
	s := must(Pipeline{Fallback: true, MeanScore: 0.01}.Run(t.Context(), h))
	if !slices.Equal(s.Sent, []float64{0.01, 0.01, 0.01}) {
		t.Error(s.Sent)
	}
}

// A bank's own scores may mark reported accounts with 1. By default, the fallback must not
// send these marks, and keeps them locally only for current reports.
func TestFallbackRemovesMarks(t *testing.T) {
	f := read("id,risk_score,private_score\nnew,1,\nold,1,\np,0.2,1\nx,0.2,\ny,0.2,\n",
		columns+",date\nx,a,1,b,5,2026-11-03\n")
	h := history(labelled(f, "new,reported,2026-11 old,reported,2026-01 p,reported,2026-01"))
	p := Pipeline{MeanScore: 0.01}
	if _, err := p.Run(t.Context(), h); !errors.Is(err, ErrTooFew) {
		t.Errorf("without a fallback: %v", err)
	}
	p.Fallback = true
	s := must(p.Run(t.Context(), h))
	if got := fmt.Sprint(s.Scores, s.Sent); got != "[1 0.01 0.01 0.01 0.01] [0.01 0.01 0.01 0.01 0.01]" {
		t.Error(got)
	}
}

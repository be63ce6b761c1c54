// Package learn gives a bank's accounts initial scores from a model of its own past reports. It
// needs nothing of other banks, and does not use the file system.
//
// [Read] describes each account by its payments, once. [Features.Train] then tells the reported
// accounts from all others, as often as the caller likes. The initial scores of the files are never
// a feature, and labels reach training only as the list that the caller passes: see
// [Features.Select]. docs/learning.md has the method.
//
// Results depend on the files and the seed, and not on the number of processors.
package learn

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"riskprop/party/ledger"
)

// MinReported is the least number of reported accounts, and of other accounts, to train on.
const MinReported = 5

// ErrTooFew is wrapped by the error of [Features.Train] if there is too little to learn from.
var ErrTooFew = errors.New("too few labels to learn from")

const (
	folds   = 5
	repeats = 3 // of the whole cross-validation, with other folds and samples

	// A model sees samples of at most these sizes, so that its cost is bounded.
	mostReported = 2500
	leastOthers  = 3600 // or 4 for each reported account

	treeShare = 0.6 // of the log-odds; the regression has the rest
)

// Result is what training gives.
type Result struct {
	// Scores are in the order of Ledger.Accounts, with six decimals: 1 for a reported account, and for
	// any other a lower value from models that were trained without it.
	Scores []float64
	// Sent are like Scores, but a reported account too has the value of models that were trained without
	// it. They hide the reports: ledger.Account{Score: Sent[i]}.Raised(Scores[i]).
	Sent       []float64
	Quality    Quality
	Importance []Importance // of the features that the trees use, the highest first
}

// Train scores all accounts, given the ids of those that are reported. It may be called
// concurrently.
func (f *Features) Train(ctx context.Context, reported []string, seed uint64) (*Result, error) {
	is := make([]bool, len(f.Ledger.Accounts))
	for _, id := range reported {
		i, found := f.Ledger.Index(id)
		if !found {
			return nil, fmt.Errorf("%s has no account %s", f.Ledger.Bank, ledger.Quote(id))
		}
		is[i] = true
	}
	var classes [2][]int // the others, and the reported
	for i := range is {
		if is[i] {
			classes[1] = append(classes[1], i)
		} else {
			classes[0] = append(classes[0], i)
		}
	}
	if len(classes[0]) < MinReported || len(classes[1]) < MinReported {
		return nil, fmt.Errorf("%w: %d of the %d accounts of %s are reported; training needs %d that are, and %[5]d others",
			ErrTooFew, len(classes[1]), len(is), f.Ledger.Bank, MinReported)
	}
	logOdds, gains, err := f.crossValidate(ctx, classes, seed)
	if err != nil {
		return nil, err
	}
	r := &Result{Sent: make([]float64, len(is)), Quality: judge(logOdds, is), Importance: f.importance(gains, classes)}
	for i, z := range logOdds {
		r.Sent[i] = score(z)
	}
	r.Scores = slices.Clone(r.Sent)
	for _, i := range classes[1] {
		r.Scores[i] = 1
	}
	return r, nil
}

// score turns the log-odds of a report into a score below 1. The odds are the probability of
// laundering if a bank misses as many launderers as it reports. Tanh bends where a cap would make
// ties.
func score(logOdds float64) float64 {
	return min(math.Round(1e6*math.Tanh(math.Exp(logOdds))), 1e6-1) / 1e6
}

// crossValidate returns for each account the mean log-odds of the models that have not seen it, and
// for each feature the gain of all trees.
func (f *Features) crossValidate(ctx context.Context, classes [2][]int, seed uint64) (logOdds, gains []float64, err error) {
	byRepeat, byModel := make([][]float64, repeats), make([][]float64, repeats*folds)
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for repeat := range repeats {
		byRepeat[repeat] = make([]float64, len(f.Ledger.Accounts))
		dealer := rand.New(rand.NewPCG(seed, uint64(repeat)))
		dealt := [2][]int{shuffled(classes[0], dealer), shuffled(classes[1], dealer)}
		for fold := range folds {
			random := rand.New(rand.NewPCG(dealer.Uint64(), 0))
			group.Go(func() error {
				if err := context.Cause(ctx); err != nil {
					return err
				}
				s, unseen := f.split(dealt, fold, random)
				line, err := regress(s)
				if err != nil {
					return err
				}
				trees := boost(s, random)
				for _, i := range unseen {
					byRepeat[repeat][i] = (1-treeShare)*line.logOdds(f.Row(i)) + treeShare*trees.logOdds(f.Row(i)) + s.offset
				}
				byModel[repeat*folds+fold] = trees.gains
				return nil
			})
		}
	}
	if err := group.Wait(); err != nil {
		return nil, nil, err
	}
	return mean(byRepeat), mean(byModel), nil
}

// sample is what one model is trained on.
type sample struct {
	rows   [][]float32
	y      []float64 // 1 if reported, else 0
	prior  float64   // log-odds of a report in the sample
	offset float64   // makes log-odds in the sample those among all accounts
}

// split returns a sample of the accounts outside a fold, and all accounts in it.
func (f *Features) split(classes [2][]int, fold int, random *rand.Rand) (s sample, unseen []int) {
	reported := min(len(classes[1]), mostReported)
	for class, most := range [2]int{max(leastOthers, 4*reported), reported} {
		all := classes[class]
		from, to := len(all)*fold/folds, len(all)*(fold+1)/folds
		unseen = append(unseen, all[from:to]...)
		seen := shuffled(slices.Concat(all[:from], all[to:]), random)
		taken, sign := min(most, len(seen)), float64(2*class-1)
		for _, i := range seen[:taken] {
			s.rows, s.y = append(s.rows, f.Row(i)), append(s.y, float64(class))
		}
		s.prior += sign * math.Log(float64(taken))
		s.offset += sign * math.Log(float64(len(seen))/float64(taken))
	}
	return s, unseen
}

func shuffled(list []int, random *rand.Rand) []int {
	list = slices.Clone(list)
	random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// mean returns the mean of vectors.
func mean(vectors [][]float64) []float64 {
	sum := make([]float64, len(vectors[0]))
	for _, v := range vectors {
		for i, x := range v {
			sum[i] += x / float64(len(vectors))
		}
	}
	return sum
}

func sigmoid(z float64) float64 { return 1 / (1 + math.Exp(-z)) }

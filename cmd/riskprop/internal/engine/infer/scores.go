package infer

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// Tolerance is the largest error with which a score counts as recovered.
const Tolerance = 0.01

// Estimate is what a bank makes of a score of each of [View.Foreign]. With the neighbourhood method
// it is right up to the factor by which [View.Guessed] is wrong.
type Estimate struct {
	Expected  []float64 // aims at a small squared error
	Likeliest []float64 // aims to be within the tolerance
}

// Scores estimates two scores of foreign accounts by damped least squares: that as sent, see
// [View.Sent], and the initial one.
//
// The bank first makes a dry run of the session, with a random customer of its own in the place of
// each foreign account. That tells how scores and noise vary, which sets the damping. It also
// tells how the estimates of dominant sources err, which corrects them.
func (v *View) Scores(o Opened) (sent, initial Estimate) {
	if len(v.Foreign) == 0 {
		return sent, initial
	}
	r := v.simulate(o.Noise)
	prior := func(w []float64) []float64 {
		x := make([]float64, 0, len(w))
		for t := range v.mix {
			x = append(x, v.predict(r.covariances[t], 0, w)...)
		}
		return x
	}
	effect := v.effect()
	rows := effect.inverseNorms()
	expected := effect.times(r.expected)
	solve := func(values []float64) []float64 {
		foreign, rows := v.equations(Opened{Values: values, Closed: o.Closed}, rows)
		floats.Sub(foreign, expected)
		const damping = 1e-12 // the noise is in the prior; this only keeps the equations regular
		return dampedLeastSquares(effect.scaled(rows), prior, product(foreign, rows), damping)
	}
	actual, simulated := solve(o.Values), solve(r.opened)
	estimate := func(mix []float64) Estimate {
		truth, with := v.predict(mix, 0, r.exact), make([]float64, len(v.mix))
		for t, share := range mix {
			floats.AddScaled(with, share, v.covariances(r.exact, t, r.sent))
		}
		return v.corrected(v.predict(with, mean(truth), actual), v.predict(with, mean(truth), simulated), truth)
	}
	return estimate(v.mix), estimate([]float64{1})
}

// Bounded returns the estimate of the scores as sent that is nearest to e among those that agree with
// the bounds of the closed accounts.
func (v *View) Bounded(o Opened, e Estimate) Estimate {
	return Estimate{v.fit(o, v.steady(), e.Expected, 1e-3, 80), v.fit(o, v.steady(), e.Likeliest, 1e-3, 80)}
}

// dryRun is a session that a bank simulates by itself.
type dryRun struct {
	exact, sent []float64   // foreign values, without noise and with it
	expected    []float64   // the same, each replaced by the mean of its iteration
	covariances [][]float64 // of the sent values, between iterations
	opened      []float64
}

func (v *View) simulate(noise Noise) (r dryRun) {
	random := rand.New(rand.NewPCG(1, 2))
	twins, common := make([]int, len(v.Foreign)), make([]float64, len(v.Foreign))
	for f := range twins {
		twins[f], common[f] = random.IntN(len(v.initial)), random.NormFloat64()
		if len(v.senders) > 0 {
			twins[f] = v.senders[random.IntN(len(v.senders))]
		}
	}
	play := func(noise Noise) (sent, opened []float64) {
		opened = v.iterate(v.initial, func(t int, own []float64) []float64 {
			for f, twin := range twins {
				sent = append(sent, own[twin]+noise.Common*common[f]+noise.Fresh*random.NormFloat64())
			}
			return v.at(sent, t)
		})
		return sent, opened
	}
	r.exact, _ = play(Noise{})
	r.sent, r.opened = play(noise)
	for t := range v.mix {
		r.expected = append(r.expected, filled(len(twins), mean(v.at(r.sent, t)))...)
		r.covariances = append(r.covariances, v.covariances(r.sent, t, r.sent))
	}
	return r
}

// covariances returns that of one iteration of some foreign values with each iteration of others.
// It adds a little, since other banks' scores may vary even if the bank's own do not.
func (v *View) covariances(values []float64, iteration int, others []float64) []float64 {
	x, list := v.at(values, iteration), filled(len(v.mix), 1e-6)
	list[iteration] += 1e-7
	for t := range list {
		list[t] += dot(x, v.at(others, t))/float64(len(x)) - mean(x)*mean(v.at(others, t))
	}
	return list
}

// predict returns for each foreign account the offset plus a weighted sum of its values.
func (v *View) predict(weights []float64, offset float64, values []float64) []float64 {
	x := filled(len(v.Foreign), offset)
	for t, weight := range weights {
		floats.AddScaled(x, weight, v.at(values, t))
	}
	return x
}

// corrected improves the estimate of each dominant source by those that got a similar one in the
// dry run. The likeliest score is their most common one, or the estimate plus their most common
// error: least squares alone misses the many scores that lie close together below the mean.
func (v *View) corrected(estimates, simulated, truth []float64) Estimate {
	e := Estimate{slices.Clone(estimates), slices.Clone(estimates)}
	const neighbours, margin = 100, 0.05 // a smaller gain may be chance
	if len(v.Dominant) < neighbours {
		return e
	}
	order := slices.SortedFunc(slices.Values(v.Dominant), func(f, g int) int {
		return cmp.Compare(simulated[f], simulated[g])
	})
	scores, errors := make([]float64, neighbours), make([]float64, neighbours)
	for _, f := range v.Dominant {
		at, _ := slices.BinarySearchFunc(order, estimates[f], func(g int, x float64) int {
			return cmp.Compare(simulated[g], x)
		})
		for i, g := range order[max(0, min(at-neighbours/2, len(order)-neighbours)):][:neighbours] {
			scores[i], errors[i] = truth[g], truth[g]-simulated[g]
		}
		e.Expected[f] += mean(errors)
		score, byScore := BestGuess(scores)
		switch shift, byShift := BestGuess(errors); {
		case max(byScore, byShift) <= Within(errors)+margin:
		case byScore > byShift+margin:
			e.Likeliest[f] = score
		default:
			e.Likeliest[f] += shift
		}
	}
	return e
}

// Within returns the share of some errors that are at most [Tolerance].
func Within(errors []float64) float64 {
	n := floats.Count(func(e float64) bool { return math.Abs(e) <= Tolerance }, errors)
	return float64(n) / float64(len(errors))
}

// BestGuess returns a value that is within [Tolerance] of as many of some values as possible, and
// their share. There must be at least one.
func BestGuess(values []float64) (guess, share float64) {
	sorted := slices.Sorted(slices.Values(values))
	first, best := 0, sorted[:1]
	for last, x := range sorted {
		for x-sorted[first] > 2*Tolerance {
			first++
		}
		if last+1-first > len(best) {
			best = sorted[first : last+1]
		}
	}
	center := min(max(mean(best), best[len(best)-1]-Tolerance), best[0]+Tolerance)
	return center, float64(len(best)) / float64(len(values))
}

func mean(x []float64) float64 { return dot(x, filled(len(x), 1)) / float64(len(x)) }

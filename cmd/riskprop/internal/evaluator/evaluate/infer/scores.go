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

// Estimate holds estimated scores for the accounts in [View.Foreign]. With the neighbourhood
// method, any relative error in [View.Guessed] carries over to the estimates.
type Estimate struct {
	Expected  []float64 // estimates optimized for squared error
	Likeliest []float64 // estimates optimized for falling within Tolerance
}

// Scores estimates each foreign account's sent score (see [View.Sent]) and initial score by damped
// least squares.
//
// It first simulates the session, substituting a random customer of the bank for each foreign
// account. The covariance of the simulated values, including their noise, serves as the prior. The
// estimation errors in the simulation are then used to correct the estimates for the accounts in
// [View.Dominant].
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
		const damping = 1e-12 // only keeps the system non-singular; the prior models the noise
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

// Bounded adjusts e, an estimate of the sent scores, as little as possible to fit the opened values
// and bounds in o.
func (v *View) Bounded(o Opened, e Estimate) Estimate {
	return Estimate{v.fit(o, v.steady(), e.Expected, 1e-3, 80), v.fit(o, v.steady(), e.Likeliest, 1e-3, 80)}
}

// dryRun holds the results of a locally simulated session.
type dryRun struct {
	exact, sent []float64   // foreign values, without noise and with it
	expected    []float64   // like sent, but each value is replaced by the mean for its iteration
	covariances [][]float64 // covariance of the sent values between iterations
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

// covariances returns a slice whose element t is the covariance of v.at(values, iteration) and
// v.at(others, t), plus a small constant. The constant allows other banks' scores to vary even if
// this bank's are all equal.
func (v *View) covariances(values []float64, iteration int, others []float64) []float64 {
	x, list := v.at(values, iteration), filled(len(v.mix), 1e-6)
	list[iteration] += 1e-7
	for t := range list {
		list[t] += dot(x, v.at(others, t))/float64(len(x)) - mean(x)*mean(v.at(others, t))
	}
	return list
}

// predict returns, for each foreign account, offset plus the weighted sum of its per-iteration
// values.
func (v *View) predict(weights []float64, offset float64, values []float64) []float64 {
	x := filled(len(v.Foreign), offset)
	for t, weight := range weights {
		floats.AddScaled(x, weight, v.at(values, t))
	}
	return x
}

// corrected refines the estimates for the sources in v.Dominant, if there are at least 100. For
// each source, it selects 100 dominant sources whose simulated estimates are similar. It shifts
// Expected by that group's mean error.
//
// Least squares alone misses the many scores clustered below the mean. Likeliest may therefore be
// set to the group's most common true score, or shifted by its most common error.
func (v *View) corrected(estimates, simulated, truth []float64) Estimate {
	e := Estimate{slices.Clone(estimates), slices.Clone(estimates)}
	// A correction must raise the fraction of recovered scores by more than margin; a smaller gain
	// may be due to chance.
	const neighbours, margin = 100, 0.05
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

// Within returns the fraction of errors whose magnitude is at most [Tolerance].
func Within(errors []float64) float64 {
	n := floats.Count(func(e float64) bool { return math.Abs(e) <= Tolerance }, errors)
	return float64(n) / float64(len(errors))
}

// BestGuess returns a number within [Tolerance] of as many values as possible, and the fraction of
// values it matches. values must not be empty.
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

package learn

import (
	"math"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/optimize"
)

const (
	clip = 6.0 // features are clipped to this many standard deviations

	linearRidge   = 40.0 // L2 penalty of the regression on standardized features
	profileRidge  = 10.0 // L2 penalty of the regression on profiles
	profileLength = 4.0  // Euclidean norm of a profile, excluding the bias term
	profileBias   = 1.5  // constant term appended to each profile
)

// standardised returns e's features as regression input: z-scores relative to e's month, limited to
// ±clip. It appends a constant bias term, large enough that the L2 penalty barely affects the
// intercept.
func (e example) standardised() []float64 {
	return e.appendStandardised(make([]float64, 0, len(e.row)+1))
}

func (e example) appendStandardised(x []float64) []float64 {
	for j, value := range e.row {
		z := (float64(value) - e.columns[j].Mean) / e.columns[j].Deviation
		if math.Abs(z) > clip {
			z = math.Copysign(clip, z)
		}
		x = append(x, z)
	}
	return append(x, 10)
}

// profile returns e's profile, a regression input built from each standardized feature and its
// absolute value. All profiles are scaled to the same norm, so that accounts carry equal weight.
func (e example) profile() []float64 {
	return toProfile(e.appendStandardised(make([]float64, 0, 2*len(e.row)+1)))
}

// toProfile converts standardized features to a profile, in place if the slice has enough capacity.
func toProfile(standardised []float64) []float64 {
	x := standardised[:len(standardised)-1]
	for _, s := range x {
		x = append(x, math.Abs(s)-0.75)
	}
	floats.Scale(profileLength/math.Sqrt(floats.Dot(x, x)), x)
	return append(x, profileBias)
}

// regress fits an L2-penalized logistic regression and returns its weights w. A row's log-odds are
// offset + w·row. The reported argument is the sum of the reported accounts' rows, which is all
// that the loss needs to know about the labels.
func regress(rows [][]float64, reported []float64, offset, ridge float64) []float64 {
	gradient := make([]float64, len(reported))
	problem := optimize.Problem{
		Func: func(w []float64) float64 {
			loss := ridge/2*floats.Dot(w, w) - floats.Dot(w, reported)
			floats.ScaleTo(gradient, ridge, w)
			floats.Sub(gradient, reported)
			for _, row := range rows {
				z := offset + floats.Dot(w, row)
				loss += max(z, 0) + math.Log1p(math.Exp(-math.Abs(z)))
				floats.AddScaled(gradient, sigmoid(z), row)
			}
			return loss
		},
		Grad: func(to, _ []float64) { copy(to, gradient) }, // Func runs first and computes gradient
	}
	settings := &optimize.Settings{GradientThreshold: 0.1, MajorIterations: 200}
	// The error is ignored: the loss is smooth and convex, so a line search fails only at the limit
	// of precision, and result then holds the best weights found.
	result, _ := optimize.Minimize(problem, make([]float64, len(reported)), settings,
		&optimize.LBFGS{Linesearcher: &optimize.MoreThuente{}})
	return result.X
}

func rowsOf(examples []example, row func(example) []float64) (rows [][]float64) {
	for _, e := range examples {
		rows = append(rows, row(e))
	}
	return rows
}

// regress fits a logistic regression to s, using row to compute each account's input vector.
func (s sample) regress(row func(example) []float64, ridge float64) []float64 {
	rows := rowsOf(s.examples, row)
	reported := make([]float64, len(rows[0]))
	for i, y := range s.y {
		floats.AddScaled(reported, y, rows[i])
	}
	return regress(rows, reported, s.prior, ridge)
}

func sigmoid(z float64) float64 { return 1 / (1 + math.Exp(-z)) }

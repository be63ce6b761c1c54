package learn

import (
	"math"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/optimize"
)

const (
	clip = 6.0 // in standard deviations

	linearRidge   = 40.0 // L2 penalties
	profileRidge  = 10.0
	profileLength = 4.0 // Euclidean, without the constant
	profileBias   = 1.5 // the constant
)

// standardised returns what the first regression sees of an account: its features in standard
// deviations of its month, and a constant so large that the penalty hardly holds the intercept.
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

// profile returns what the second regression sees of an account: how far each feature is from the
// mean, with and without its sign. All profiles have the same length, so that no account weighs
// more than another.
func (e example) profile() []float64 {
	return toProfile(e.appendStandardised(make([]float64, 0, 2*len(e.row)+1)))
}

// toProfile turns standardised features into the profile, in place if they have the capacity.
func toProfile(standardised []float64) []float64 {
	x := standardised[:len(standardised)-1]
	for _, s := range x {
		x = append(x, math.Abs(s)-0.75)
	}
	floats.Scale(profileLength/math.Sqrt(floats.Dot(x, x)), x)
	return append(x, profileBias)
}

// regress returns the weights w of a logistic regression with the log-odds offset + w·row, and an
// L2 penalty. Of the labels, the loss needs only the sum of the reported rows.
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
		Grad: func(to, _ []float64) { copy(to, gradient) }, // the line search calls Func first
	}
	settings := &optimize.Settings{GradientThreshold: 0.1, MajorIterations: 200}
	// The loss is smooth and convex. A line search fails only at the limit of precision, and the
	// result then has the best weights so far.
	result, _ := optimize.Minimize(problem, make([]float64, len(reported)), settings,
		&optimize.LBFGS{Linesearcher: &optimize.MoreThuente{}})
	return result.X
}

func view(examples []example, row func(example) []float64) (rows [][]float64) {
	for _, e := range examples {
		rows = append(rows, row(e))
	}
	return rows
}

// regress fits a regression to one view of the accounts of a sample.
func (s sample) regress(row func(example) []float64, ridge float64) []float64 {
	rows := view(s.examples, row)
	reported := make([]float64, len(rows[0]))
	for i, y := range s.y {
		floats.AddScaled(reported, y, rows[i])
	}
	return regress(rows, reported, s.prior, ridge)
}

func sigmoid(z float64) float64 { return 1 / (1 + math.Exp(-z)) }

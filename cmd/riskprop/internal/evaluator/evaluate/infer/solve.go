package infer

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// sparse is a matrix stored as a list of entries. Entries at the same position are summed.
type sparse []entry

type entry struct {
	row, column int32
	value       float64
}

// merged returns m in row-major order with duplicate positions summed. It overwrites m.
func (m sparse) merged() sparse {
	compare := func(a, b entry) int { return cmp.Or(cmp.Compare(a.row, b.row), cmp.Compare(a.column, b.column)) }
	slices.SortFunc(m, compare)
	merged := m[:0]
	for _, e := range m {
		if last := len(merged) - 1; last >= 0 && compare(merged[last], e) == 0 {
			merged[last].value += e.value
		} else {
			merged = append(merged, e)
		}
	}
	return merged
}

// addTo computes y += m·x.
func (m sparse) addTo(y, x []float64) {
	for _, e := range m {
		y[e.row] += e.value * x[e.column]
	}
}

// addTransposedTo computes x += mᵀ·y.
func (m sparse) addTransposedTo(x, y []float64) {
	for _, e := range m {
		x[e.column] += e.value * y[e.row]
	}
}

// operator represents a matrix A by functions that compute Ax and Aᵀy. Both return new slices.
type operator struct {
	columns           int
	times, transposed func([]float64) []float64
}

// scaled returns the matrix with row i multiplied by rows[i].
func (a operator) scaled(rows []float64) operator {
	return operator{a.columns,
		func(x []float64) []float64 { return product(a.times(x), rows) },
		func(y []float64) []float64 { return a.transposed(product(y, rows)) }}
}

// inverseNorms estimates 1/|row| for each row, from products with random vectors. It is 0 for a row
// of zeros.
func (a operator) inverseNorms() []float64 {
	const probes = 16
	var squares []float64
	x, random := make([]float64, a.columns), rand.New(rand.NewPCG(1, 1))
	for range probes {
		for i := range x {
			x[i] = random.NormFloat64()
		}
		y := a.times(x)
		if squares == nil {
			squares = make([]float64, len(y))
		}
		for i, v := range y {
			squares[i] += v * v / probes
		}
	}
	for i, s := range squares {
		if s > 0 {
			squares[i] = 1 / math.Sqrt(s)
		}
	}
	return squares
}

// dampedLeastSquares returns w such that x = C·w minimizes |Ax - b|² + damping·xᵀC⁻¹x, where prior
// multiplies a vector by the covariance matrix C. It solves (ACAᵀ + damping)·y = b by conjugate
// gradients and returns Aᵀy. C is never inverted, so it may be singular.
func dampedLeastSquares(a operator, prior func([]float64) []float64, b []float64, damping float64) []float64 {
	const iterations, tolerance = 150, 1e-12
	y := make([]float64, len(b))
	residual := slices.Clone(b)
	direction := slices.Clone(b)
	norm := dot(b, b)
	for i, enough := 0, norm*tolerance; i < iterations && norm > enough; i++ {
		image := a.times(prior(a.transposed(direction)))
		floats.AddScaled(image, damping, direction)
		step := norm / dot(direction, image)
		floats.AddScaled(y, step, direction)
		floats.AddScaled(residual, -step, image)
		last := norm
		norm = dot(residual, residual)
		floats.AddScaledTo(direction, residual, norm/last, direction)
	}
	return a.transposed(y)
}

// nonNegativeLeastSquares uses accelerated projected gradient descent to find the x ≥ 0 that
// minimizes |Ax - b|² + damping·|x - prior|², where b is Ax clamped to bounds. A has no negative
// entries, so the row sums of AᵀA determine safe step sizes.
func nonNegativeLeastSquares(a operator, bounds []Bound, prior []float64, damping float64, iterations int) []float64 {
	x, ahead := slices.Clone(prior), slices.Clone(prior)
	bound := a.transposed(a.times(filled(a.columns, 1)))
	for i := range iterations {
		residual := a.times(ahead)
		for row, b := range bounds {
			residual[row] -= min(max(residual[row], b.Low), b.High)
		}
		for k, gradient := range a.transposed(residual) {
			next := max(0, ahead[k]-(gradient+damping*(ahead[k]-prior[k]))/(bound[k]+damping))
			x[k], ahead[k] = next, next+float64(i)/float64(i+3)*(next-x[k])
		}
	}
	return x
}

// product returns the element-wise product of x and y.
func product(x, y []float64) []float64 { return floats.MulTo(make([]float64, len(x)), x, y) }

func dot(x, y []float64) (sum float64) {
	for i := range x {
		sum += x[i] * y[i]
	}
	return sum
}

func filled(n int, value float64) []float64 { return slices.Repeat([]float64{value}, n) }

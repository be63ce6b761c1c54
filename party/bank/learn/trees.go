package learn

import (
	"math"
	"slices"
)

// Gradient boosting hyperparameters.
const (
	treeCount   = 60
	leaves      = 6
	rate        = 0.12
	leafRidge   = 8.0  // L2 penalty on the value of a leaf
	minRows     = 8    // minimum number of rows per leaf
	treeColumns = 0.35 // share of the features that a tree may use
	bins        = 64
)

// node is a decision tree node. A leaf holds a Value. An inner node sends a row to the child at
// index Left if the row's value for Feature is at most Threshold, and otherwise to Left+1.
type node struct {
	Feature   uint8   `json:"feature,omitempty"`
	Left      uint8   `json:"left,omitempty"` // index of the left child; 0 in a leaf
	Threshold float32 `json:"threshold,omitempty"`
	Value     float64 `json:"value,omitempty"`
}

// forest is a sum of trees, boosted on the logistic loss.
type forest [][]node

// logOdds returns the sum of the trees' outputs for row. The caller adds the baseline,
// member.Prior.
func (f forest) logOdds(row []float32) (z float64) {
	for _, tree := range f {
		n := &tree[0]
		for n.Left != 0 {
			if row[n.Feature] <= n.Threshold {
				n = &tree[n.Left]
			} else {
				n = &tree[n.Left+1]
			}
		}
		z += n.Value
	}
	return z
}

// valid reports whether every tree has a permitted size, every path ends in a leaf, and every split
// uses a feature index below width.
func (f forest) valid(width int) bool {
	for _, tree := range f {
		if len(tree) == 0 || len(tree) > 2*leaves {
			return false
		}
		for at, n := range tree {
			if left := int(n.Left); left != 0 && (left <= at || left+1 >= len(tree) || int(n.Feature) >= width) {
				return false
			}
		}
	}
	return true
}

// moments are the sums of the loss's first and second derivatives over some rows.
type moments struct {
	gradient, hessian float64
	rows              int
}

func (m moments) plus(o moments) moments {
	return moments{m.gradient + o.gradient, m.hessian + o.hessian, m.rows + o.rows}
}

func (m moments) minus(o moments) moments {
	return moments{m.gradient - o.gradient, m.hessian - o.hessian, m.rows - o.rows}
}

// score returns twice the loss reduction achieved by a leaf with moments m.
func (m moments) score() float64 { return m.gradient * m.gradient / (m.hessian + leafRidge) }

// grower holds the binned training data and working state for growing one forest.
type grower struct {
	cuts    [][]float32 // each feature's bin upper bounds, excluding the last bin
	binned  [][]uint8   // bin numbers, indexed by row and feature
	byRow   []moments
	columns []int // features that the current tree may use
}

// histogram holds summed moments, indexed by position in grower.columns and then by bin.
type histogram [][bins]moments

// leaf describes a leaf of a tree under construction, and the best split found for it.
type leaf struct {
	node         int
	rows         []int32
	histogram    histogram
	total        moments
	gain         float64 // gain of the best split, or 0 if no split reduces the loss
	feature, bin int
}

// boost trains a forest on s, and also returns each feature's total split gain.
func boost(s sample) (f forest, gains []float64) {
	g := newGrower(s.examples)
	width := len(g.cuts)
	gains = make([]float64, width)
	z, rows := slices.Repeat([]float64{s.prior}, len(s.y)), make([]int32, len(s.y))
	for range treeCount {
		for i, y := range s.y {
			p := sigmoid(z[i])
			g.byRow[i], rows[i] = moments{p - y, p * (1 - p), 1}, int32(i)
		}
		g.columns = s.random.Perm(width)[:1+int(treeColumns*float64(width-1))]
		tree, ends := g.grow(rows, gains)
		for _, l := range ends {
			tree[l.node].Value = -rate * l.total.gradient / (l.total.hessian + leafRidge)
			for _, i := range l.rows {
				z[i] += tree[l.node].Value
			}
		}
		f = append(f, tree)
	}
	return f, gains
}

// grow builds a tree by repeatedly splitting the leaf with the highest gain, up to the leaf limit.
// It accumulates each feature's gain in gains.
func (g *grower) grow(rows []int32, gains []float64) (tree []node, ends []leaf) {
	tree, ends = []node{{}}, []leaf{g.leaf(0, rows, g.histogram(rows))}
	for len(ends) < leaves {
		at := 0
		for i := range ends {
			if ends[i].gain > ends[at].gain {
				at = i
			}
		}
		l := ends[at]
		if l.gain == 0 {
			break
		}
		gains[l.feature] += l.gain
		small, large := g.divide(l)
		smallNode, largeNode := len(tree), len(tree)+1
		tree[l.node] = node{Feature: uint8(l.feature), Left: uint8(len(tree)), Threshold: g.cuts[l.feature][l.bin]}
		tree = append(tree, node{}, node{})
		if len(small) > len(large) {
			small, large = large, small
			smallNode, largeNode = largeNode, smallNode
		}
		h := g.histogram(small)
		for k := range h { // derive the larger child's histogram by subtraction
			for bin, m := range &h[k] {
				l.histogram[k][bin] = l.histogram[k][bin].minus(m)
			}
		}
		ends[at] = g.leaf(smallNode, small, h)
		ends = append(ends, g.leaf(largeNode, large, l.histogram))
	}
	return tree, ends
}

// newGrower returns a grower with each feature of examples binned by quantile. Boundaries lie
// halfway between adjacent values, so that a count scaled to 30 days stays in its bin when the
// length of the month changes slightly.
func newGrower(examples []example) *grower {
	g, column := &grower{byRow: make([]moments, len(examples))}, make([]float32, len(examples))
	width := len(examples[0].row)
	g.binned = slices.Collect(slices.Chunk(make([]uint8, len(examples)*width), width))
	for j := range width {
		for i, e := range examples {
			column[i] = e.row[j]
		}
		slices.Sort(column)
		var cuts []float32
		for k := 1; k < bins; k++ {
			cut := column[k*len(column)/bins]
			if next, _ := slices.BinarySearch(column, math.Nextafter32(cut, math.MaxFloat32)); next < len(column) {
				cuts = append(cuts, (cut+column[next])/2)
			}
		}
		cuts = slices.Compact(cuts)
		for i, e := range examples {
			bin, _ := slices.BinarySearch(cuts, e.row[j])
			g.binned[i][j] = uint8(bin)
		}
		g.cuts = append(g.cuts, cuts)
	}
	return g
}

func (g *grower) histogram(rows []int32) histogram {
	h := make(histogram, len(g.columns))
	for _, i := range rows {
		m, binned := g.byRow[i], g.binned[i]
		for k, j := range g.columns {
			sum := &h[k][binned[j]%bins]
			*sum = sum.plus(m)
		}
	}
	return h
}

func (g *grower) leaf(node int, rows []int32, h histogram) leaf {
	l := leaf{node: node, rows: rows, histogram: h}
	for _, m := range &h[0] {
		l.total = l.total.plus(m)
	}
	whole := l.total.score()
	for k, j := range g.columns {
		var left moments
		for bin := range g.cuts[j] {
			left = left.plus(h[k][bin])
			right := l.total.minus(left)
			if gain := left.score() + right.score() - whole; gain > l.gain && min(left.rows, right.rows) >= minRows {
				l.gain = gain
				l.feature = j
				l.bin = bin
			}
		}
	}
	return l
}

// divide partitions l.rows in place by l's best split, and returns both sides.
func (g *grower) divide(l leaf) (left, right []int32) {
	n := 0
	for at, i := range l.rows {
		if int(g.binned[i][l.feature]) <= l.bin {
			l.rows[n], l.rows[at] = i, l.rows[n]
			n++
		}
	}
	return l.rows[:n], l.rows[n:]
}

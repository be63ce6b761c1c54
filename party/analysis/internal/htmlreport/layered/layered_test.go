package layered

import (
	"math"
	"math/rand/v2"
	"testing"
)

// Nodes must lie within the drawing and not overlap. Each edge must connect its source and target
// without passing through another node.
func TestRandomGraphs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const slack = 1e-6
	for range 300 {
		nodes := 2 + random.IntN(20)
		var edges []Edge
		for range random.IntN(30) {
			if e := (Edge{random.IntN(nodes), random.IntN(nodes)}); e.From != e.To {
				edges = append(edges, e)
			}
		}
		l := New(nodes, edges)
		touches := func(p Point, node int) bool {
			n := l.Nodes[node]
			return p.X >= n.X && p.X <= n.X+nodeWidth && p.Y >= n.Y && p.Y <= n.Y+nodeHeight
		}
		for i, n := range l.Nodes {
			if n.X < 0 || n.Y < -slack || n.X+nodeWidth > l.Width || n.Y+nodeHeight > l.Height+slack {
				t.Fatalf("%v: node %d is outside", edges, i)
			}
			for _, o := range l.Nodes[:i] {
				if n.X == o.X && math.Abs(n.Y-o.Y) < nodeHeight {
					t.Fatalf("%v: node %d covers another", edges, i)
				}
			}
		}
		for i, route := range l.Routes {
			for j, p := range route {
				for node := range nodes {
					isStart := j == 0 && node == edges[i].From
					isEnd := j == len(route)-1 && node == edges[i].To
					if touches(p, node) != (isStart || isEnd) {
						t.Fatalf("%v: point %d of edge %d and node %d", edges, j, i, node)
					}
				}
			}
		}
	}
}

// Two chains that would cross if laid out in node order must be drawn as parallel lines, from left
// to right.
func TestNoNeedlessCrossing(t *testing.T) {
	n := New(6, []Edge{{0, 3}, {1, 2}, {3, 4}, {2, 5}}).Nodes
	if n[0].Y != n[3].Y || n[3].Y != n[4].Y || n[1].Y != n[2].Y || n[2].Y != n[5].Y || n[0].X >= n[3].X || n[3].X >= n[4].X {
		t.Error(n)
	}
}

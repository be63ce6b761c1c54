package layered

import (
	"math"
	"math/rand/v2"
	"testing"
)

// After swapping x and y, nodes must lie within the drawing and not overlap. Each edge must connect
// its source and target without touching another node, and point downwards if the graph is acyclic.
func TestDown(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(41, 1))
	const slack = 1e-6
	for round := range 200 {
		nodes, cycles := 2+random.IntN(20), round%2 == 0
		var edges []Edge
		for range random.IntN(30) {
			from, to := random.IntN(nodes), random.IntN(nodes)
			if from < to || (from > to && cycles) {
				edges = append(edges, Edge{from, to})
			}
		}
		l := Down(nodes, edges)
		width, height := l.Height, l.Width
		for i, n := range l.Nodes {
			left, top := n.Y, n.X
			if left < -slack || top < 0 || left+nodeWidth > width+slack || top+nodeHeight > height {
				t.Fatalf("%v: node %d is outside", edges, i)
			}
			for _, o := range l.Nodes[:i] {
				if math.Abs(left-o.Y) <= nodeWidth && math.Abs(top-o.X) <= nodeHeight {
					t.Fatalf("%v: node %d touches another", edges, i)
				}
			}
		}
		for i, e := range edges {
			if !cycles && l.Nodes[e.From].X >= l.Nodes[e.To].X {
				t.Fatalf("%v: edge %d does not lead down", edges, i)
			}
			for j, p := range l.Routes[i] {
				for node, n := range l.Nodes {
					touches := p.Y >= n.Y && p.Y <= n.Y+nodeWidth && p.X >= n.X && p.X <= n.X+nodeHeight
					isStart := j == 0 && node == e.From
					isEnd := j == len(l.Routes[i])-1 && node == e.To
					if touches != (isStart || isEnd) {
						t.Fatalf("%v: point %d of edge %d and node %d", edges, j, i, node)
					}
				}
			}
		}
	}
}

// Package layered lays out a small directed graph from left to right, by Sugiyama's method. It
// reverses edges to break cycles, assigns nodes to layers by the longest path, and orders the nodes
// in each layer by the mean position (barycentre) of their neighbours.
package layered

import (
	"cmp"
	"slices"
)

// Sizes, in pixels.
const (
	nodeWidth  = 164
	nodeHeight = 44

	nodeGap = 14
	// sweeps is the number of back-and-forth passes that arrange makes to order the nodes.
	sweeps = 6
)

// Edge joins two different nodes, which are numbered from 0.
type Edge struct{ From, To int }

// Point is a position; y grows downwards.
type Point struct{ X, Y float64 }

// Layout is a drawing of a graph.
type Layout struct {
	Width, Height float64
	Nodes         []Point // top left corner of each node

	// Routes holds the points along each edge, from source to target. The points come in pairs, one
	// pair for each gap between layers. From one pair to the next, the edge runs horizontally
	// through a layer.
	Routes [][]Point
}

// vertex is a node, or a dummy node where an edge crosses a layer.
type vertex struct {
	layer      int
	y, height  float64      // y is the vertical centre
	x, width   float64      // x is the left edge
	neighbours [2][]*vertex // left and right neighbours, one entry per edge
}

// New lays out a graph from left to right. An edge that would close a cycle with earlier edges
// points to the left.
func New(nodes int, edges []Edge) Layout { return layOut(nodes, edges, nodeWidth, nodeHeight, 120) }

// Wide is like New but leaves wider gaps between the layers for labels.
func Wide(nodes int, edges []Edge) Layout { return layOut(nodes, edges, nodeWidth, nodeHeight, 210) }

// Down lays out a graph from top to bottom. The result is transposed: the caller must swap X with
// Y, and Width with Height.
func Down(nodes int, edges []Edge) Layout { return layOut(nodes, edges, nodeHeight, nodeWidth, 84) }

func layOut(nodes int, edges []Edge, nodeWidth, nodeHeight, layerGap float64) Layout {
	forward := acyclic(nodes, edges)
	var layers [][]*vertex
	add := func(layer int, height float64) *vertex {
		for len(layers) <= layer {
			layers = append(layers, nil)
		}
		v := &vertex{layer: layer, y: float64(len(layers[layer])), height: height,
			x: float64(layer) * (nodeWidth + layerGap), width: nodeWidth}
		layers[layer] = append(layers[layer], v)
		return v
	}
	var vertices []*vertex
	for _, layer := range assignLayers(nodes, forward) {
		vertices = append(vertices, add(layer, nodeHeight))
	}
	chains := make([][]*vertex, len(edges))
	for i, e := range forward {
		chain := []*vertex{vertices[e.From]}
		for layer := chain[0].layer + 1; layer < vertices[e.To].layer; layer++ {
			chain = append(chain, add(layer, 0))
		}
		chains[i] = append(chain, vertices[e.To])
		for j, left := range chain {
			right := chains[i][j+1]
			left.neighbours[1] = append(left.neighbours[1], right)
			right.neighbours[0] = append(right.neighbours[0], left)
		}
	}
	l := Layout{Width: float64(len(layers))*(nodeWidth+layerGap) - layerGap, Height: arrange(layers),
		Routes: route(chains)}
	for _, v := range vertices {
		l.Nodes = append(l.Nodes, Point{v.x, v.y - nodeHeight/2})
	}
	for i := range edges {
		if edges[i] != forward[i] {
			slices.Reverse(l.Routes[i])
		}
	}
	return l
}

// acyclic returns a copy of edges, reversing each edge that would form a cycle with earlier ones.
func acyclic(nodes int, edges []Edge) []Edge {
	next, forward := make([][]int, nodes), slices.Clone(edges)
	for i, e := range edges {
		reached := []int{e.To}
		for j := 0; j < len(reached); j++ {
			for _, n := range next[reached[j]] {
				if !slices.Contains(reached, n) {
					reached = append(reached, n)
				}
			}
		}
		if slices.Contains(reached, e.From) {
			forward[i] = Edge{e.To, e.From}
		}
		next[forward[i].From] = append(next[forward[i].From], forward[i].To)
	}
	return forward
}

// assignLayers puts each node as far left as its predecessors allow. It then moves nodes with more
// outgoing than incoming edges as far right as their successors allow.
func assignLayers(nodes int, edges []Edge) []int {
	layers := make([]int, nodes)
	for range nodes {
		for _, e := range edges {
			layers[e.To] = max(layers[e.To], layers[e.From]+1)
		}
	}
	for range nodes {
		for n := range layers {
			nearest, pull := nodes, 0
			for _, e := range edges {
				if e.From == n {
					nearest, pull = min(nearest, layers[e.To]), pull+1
				} else if e.To == n {
					pull--
				}
			}
			if pull > 0 {
				layers[n] = nearest - 1
			}
		}
	}
	return layers
}

// arrange assigns each vertex its y coordinate, with the top at 0, and returns the drawing's
// height.
func arrange(layers [][]*vertex) float64 {
	for sweep := range 2*sweeps + 2 {
		order, sides := slices.All(layers), []int{0}
		if sweep%2 == 1 {
			order, sides = slices.Backward(layers), []int{1}
		}
		if sweep >= 2*sweeps {
			sides = []int{0, 1}
		}
		for _, layer := range order {
			for _, v := range layer {
				sum, count := 0.0, 0.0
				for _, side := range sides {
					for _, n := range v.neighbours[side] {
						sum, count = sum+n.y, count+1
					}
				}
				if count > 0 {
					v.y = sum / count
				}
			}
			spread(layer)
		}
	}
	all := slices.Concat(layers...)
	if len(all) == 0 {
		return 0
	}
	top, bottom := all[0].y, all[0].y
	for _, v := range all {
		top, bottom = min(top, v.y-max(v.height, nodeGap)/2), max(bottom, v.y+max(v.height, nodeGap)/2)
	}
	for _, v := range all {
		v.y -= top
	}
	return bottom - top
}

// spread sorts layer by y and separates its vertices, minimizing their squared displacement.
// Overlapping vertices are pooled into a block around their mean.
func spread(layer []*vertex) {
	slices.SortStableFunc(layer, func(a, b *vertex) int { return cmp.Compare(a.y, b.y) })
	type block struct{ sum, size float64 }
	var blocks []block
	offsets := make([]float64, len(layer))
	for i, v := range layer {
		if i > 0 {
			offsets[i] = offsets[i-1] + (layer[i-1].height+v.height)/2 + nodeGap
		}
		b := block{v.y - offsets[i], 1}
		for last := len(blocks) - 1; last >= 0 && blocks[last].sum/blocks[last].size > b.sum/b.size; last-- {
			b, blocks = block{b.sum + blocks[last].sum, b.size + blocks[last].size}, blocks[:last]
		}
		blocks = append(blocks, b)
	}
	i := 0
	for _, b := range blocks {
		for range int(b.size) {
			layer[i].y = b.sum/b.size + offsets[i]
			i++
		}
	}
}

// route returns the points along each edge. Edges that attach to the same side of a node are spaced
// out along it.
func route(chains [][]*vertex) [][]Point {
	type side struct {
		*vertex
		right int
	}
	taken := make(map[[2]side]int) // attachment points already used by edges between the same two vertices
	port := func(s side, other *vertex) Point {
		all, above := s.neighbours[s.right], taken[[2]side{s, {vertex: other}}]
		taken[[2]side{s, {vertex: other}}]++
		for _, n := range all {
			if n.y < other.y {
				above++
			}
		}
		step := min(s.height*0.36, s.height/float64(len(all)+1))
		return Point{s.x + float64(s.right)*s.width, s.y + step*(float64(above)-float64(len(all)-1)/2)}
	}
	routes := make([][]Point, len(chains))
	for i, chain := range chains {
		for j, right := range chain[1:] {
			routes[i] = append(routes[i], port(side{chain[j], 1}, right), port(side{right, 0}, chain[j]))
		}
	}
	return routes
}

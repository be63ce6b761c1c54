package htmlreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"riskprop/party/analysis/internal/htmlreport/layered"
	"riskprop/party/cases"
	"riskprop/party/human"
	"riskprop/party/internal/prose"
	"riskprop/party/ledger"
)

const (
	drawnArrows = 40   // at most, apart from the essential ones; see [Network.major]
	frameWidth  = 1310 // five layers, which the page shows at nine tenths of their size
)

// Network is the accounts and payments of a case, before their layout.
type Network struct {
	Alerts         []*Node                   // drawn even without an arrow
	Nodes          map[ledger.Endpoint]*Node // accounts may share a node; those without one are added up
	Flows          []cases.Flow
	Turnover       float64 // of the case; summed flows that are small beside it are omitted
	PaymentsAnchor string  // where the nodes of sums lead
}

// Graph is the money flow of a case, ready for SVG.
type Graph struct {
	Width, Height float64
	Down          bool // it flows from top to bottom: X and Y are swapped in all points
	Nodes         []*Node
	Arrows        []arrow
	Omitted       float64 // the sum of the major flows for which there is no room
	Labels        []label
}

// Node is a box in a graph: an account, or a sum of several.
type Node struct {
	layered.Point
	Class, Link  string
	Name, Detail string // the two lines
	Title        string // the name in full, if it is cut
	Faded        bool   // its arrows are thin and pale, whatever their amounts

	sum bool // the node stands for cash, or for an alert's further payers or payees
}

// link is the money between two nodes.
type link struct {
	from, to *Node
	cases.Flow
}

func (l link) faded() bool { return l.from.Faded || l.to.Faded }

// scale returns the largest amount among the links that are not faded, or 0.
func scale(links []link) (amount float64) {
	for _, l := range links {
		if !l.faded() {
			amount = max(amount, l.Amount)
		}
	}
	return amount
}

// Draw lays out a network without its minor flows, and sets the positions of its nodes.
func Draw(network Network) Graph {
	drawn, omitted := network.major(network.links())
	g := Graph{Nodes: slices.Clone(network.Alerts), Omitted: omitted}
	number := func(n *Node) int {
		if !slices.Contains(g.Nodes, n) {
			g.Nodes = append(g.Nodes, n)
		}
		return slices.Index(g.Nodes, n)
	}
	var edges []layered.Edge
	for _, l := range drawn {
		edges = append(edges, layered.Edge{From: number(l.from), To: number(l.to)})
	}
	layout := layered.Wide(len(g.Nodes), edges)
	if layout.Width > frameWidth {
		layout = layered.New(len(g.Nodes), edges)
	}
	g.Width, g.Height = layout.Width+4, math.Ceil(layout.Height)+4 // for the outlines
	if down := layered.Down(len(g.Nodes), edges); layout.Width > max(frameWidth, down.Height) {
		layout = down
		g.Down = true
		g.Width, g.Height = math.Ceil(down.Height)+4, down.Width+4
	}
	for i, p := range layout.Nodes {
		g.Nodes[i].Point = layered.Point{X: p.X, Y: math.Round(p.Y)}
	}
	widest := scale(drawn)
	for i, l := range drawn {
		width, time := 1.0, ""
		if !l.faded() {
			width, time = 1+5*l.Amount/widest, shortSpan(l.When)
		}
		a := newArrow(layout.Routes[i], bendOf(edges[i], edges), width)
		a.Faded = l.faded()
		title := fmt.Sprintf("%s in %s, %s", prose.Money(l.Amount), human.Count(l.Count, "payment"), l.When)
		a.Title = strings.TrimSuffix(title, ", ")
		a.amount, a.time = prose.Roughly(l.Amount), time
		g.Arrows = append(g.Arrows, a)
	}
	g.Labels = placeLabels(g.Arrows, g.Down)
	return g
}

// major returns the links to draw: those that are large or join two alerts. A maximum spanning
// forest, which shows why each account belongs to the case, is essential. So is each alert's largest
// link in each direction, unless it is small. Omitted is the sum of those for which there is no room.
func (network Network) major(links []link) (drawn []link, omitted float64) {
	isAlert := func(n *Node) bool { return slices.Contains(network.Alerts, n) }
	pays, receives := make(map[*Node]bool), make(map[*Node]bool)
	parents := make(map[*Node]*Node)
	root := func(n *Node) *Node {
		for parents[n] != nil {
			n = parents[n]
		}
		return n
	}
	for _, l := range links {
		least := 0.05 * links[0].Amount
		essential := (isAlert(l.from) && !pays[l.from]) || (isAlert(l.to) && !receives[l.to])
		switch {
		case l.from.sum, l.to.sum:
			least = min(4*least, network.Turnover/20)
		case root(l.from) != root(l.to):
			parents[root(l.from)] = root(l.to)
			least, essential = 0, true
		case isAlert(l.from) && isAlert(l.to):
			least = 0
		}
		switch {
		case l.Amount < least:
		case essential, len(drawn) < drawnArrows:
			drawn = append(drawn, l)
			pays[l.from], receives[l.to] = true, true
		default:
			omitted += l.Amount
		}
	}
	return drawn, omitted
}

// links adds up the flows between each pair of nodes, and returns the largest amount first.
func (network Network) links() (links []link) {
	type key struct {
		from, to *Node // nil for a sum
		cash     bool
	}
	places := make(map[key]int)
	for _, f := range network.Flows {
		k := key{network.Nodes[f.From], network.Nodes[f.To], f.OwnFunds() || f.Withdrawal()}
		if f.OwnFunds() {
			k.from = nil
		}
		if at, found := places[k]; found {
			links[at].Add(f)
		} else if k.from != k.to {
			places[k] = len(links)
			links = append(links, link{k.from, k.to, f})
		}
	}
	for i := range links {
		links[i].addSums(network.PaymentsAnchor)
	}
	slices.SortStableFunc(links, func(a, b link) int { return cmp.Compare(b.Amount, a.Amount) })
	return links
}

// addSums creates the node for the end of a link that is no drawn account, but cash or other
// counterparties.
func (l *link) addSums(anchor string) {
	sum := func(name, detail string) *Node {
		n := NewNode("sum", anchor, name, detail)
		n.sum = true
		return n
	}
	switch {
	case l.OwnFunds():
		l.from = sum("own funds", "such as cash")
	case l.Withdrawal():
		l.to = sum("cash", "withdrawn")
	case l.from == nil:
		l.from = sum("other payers", prose.Count(l.Count, "payment"))
	case l.to == nil:
		l.to = sum("other payees", prose.Count(l.Count, "payment"))
	}
}

// NewNode returns a box with CSS classes, a link to an anchor in the page, and two lines of text.
func NewNode(class, anchor, name, detail string) *Node {
	n := &Node{Class: class, Link: anchor, Name: abbreviate(name), Detail: abbreviate(detail)}
	if n.Name != name {
		n.Title = name
	}
	return n
}

// abbreviate cuts a text to the width of a node. The ends of account numbers tell them apart.
func abbreviate(text string) string {
	if runes := []rune(text); len(runes) > 22 {
		return string(runes[:8]) + "…" + string(runes[len(runes)-12:])
	}
	return text
}

// Squeezed reports whether the name may be wider than its node, and is to be narrowed.
func (n *Node) Squeezed() bool { return utf8.RuneCountInString(n.Name) > 18 }

package htmlreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/analysis/internal/htmlreport/layered"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

const (
	drawnArrows = 40   // soft limit on the arrows in a graph; see [Network.majorLinks]
	frameWidth  = 1310 // preferred maximum graph width in pixels; fits five node columns, displayed at about 90% scale
)

// Network holds the accounts and payments of a case, as input to [Draw].
type Network struct {
	Alerts []*Node // nodes of the alerts, drawn even if they have no arrow
	// Nodes maps accounts to their nodes, which may be shared. Accounts that are not in the map are
	// grouped into summary nodes such as "other payers".
	Nodes          map[ledger.Endpoint]*Node
	Flows          []cases.Flow
	Turnover       float64 // turnover of the case, used to decide which summary nodes are too small to draw
	PaymentsAnchor string  // HTML id that summary nodes such as "other payers" link to
}

// Graph is the money flow of a case, ready for SVG.
type Graph struct {
	Width, Height float64
	Down          bool // top-to-bottom layout; X and Y are swapped in Nodes and Arrows
	Nodes         []*Node
	Arrows        []arrow
	Omitted       float64 // total amount of the flows omitted because of the drawnArrows limit
	Labels        []label
}

// Node is a box in a graph, representing one account or a group of accounts.
type Node struct {
	layered.Point
	Class, Link  string
	Name, Detail string // first and second line of text
	Title        string // full name, if Name is abbreviated
	Faded        bool   // draw the node's arrows thin and pale, regardless of amount

	sum bool // whether the node summarizes cash or counterparties that are not drawn individually
}

// link is the total money flow from one node to another.
type link struct {
	from, to *Node
	cases.Flow
}

func (l link) faded() bool { return l.from.Faded || l.to.Faded }

// maxAmount returns the largest amount among the links that are not faded, or 0.
func maxAmount(links []link) (amount float64) {
	for _, l := range links {
		if !l.faded() {
			amount = max(amount, l.Amount)
		}
	}
	return amount
}

// Draw lays out a network without its minor flows, and sets the positions of its nodes.
func Draw(network Network) Graph {
	drawn, omitted := network.majorLinks(network.links())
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
	g.Width, g.Height = layout.Width+4, math.Ceil(layout.Height)+4 // padding for the node outlines
	if down := layered.Down(len(g.Nodes), edges); layout.Width > max(frameWidth, down.Height) {
		layout = down
		g.Down = true
		g.Width, g.Height = math.Ceil(down.Height)+4, down.Width+4
	}
	for i, p := range layout.Nodes {
		g.Nodes[i].Point = layered.Point{X: p.X, Y: math.Round(p.Y)}
	}
	widest, withYear := maxAmount(drawn), spansYears(drawn)
	for i, l := range drawn {
		width, time := 1.0, ""
		if !l.faded() {
			width, time = 1+5*l.Amount/widest, shortSpan(l.When, withYear)
		}
		a := newArrow(layout.Routes[i], bendOf(edges[i], edges), width)
		a.Faded = l.faded()
		title := fmt.Sprintf("%s in %s, %s", human.Money(l.Amount), human.Count(l.Count, "payment"), l.When)
		a.Title = strings.TrimSuffix(title, ", ")
		a.amount, a.time = human.Roughly(l.Amount), time
		g.Arrows = append(g.Arrows, a)
	}
	g.Labels = placeLabels(g.Arrows, g.Down)
	return g
}

// majorLinks selects the links to draw from a list sorted by descending amount. It picks links that
// are large or join two alerts until it has drawnArrows of them; omitted is the total amount that
// this limit excludes. Two kinds of link are drawn regardless of the limit:
//
//   - the links of a maximum spanning forest, which show why each account belongs to the case
//   - each alert's largest incoming and outgoing link, unless it is small
func (network Network) majorLinks(links []link) (drawn []link, omitted float64) {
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

// links adds up the flows between each pair of nodes and sorts the totals, largest first.
func (network Network) links() (links []link) {
	type key struct {
		from, to *Node // ends of the link; nil represents a summary node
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
		links[i].addSummaryNode(network.PaymentsAnchor)
	}
	slices.SortStableFunc(links, func(a, b link) int { return cmp.Compare(b.Amount, a.Amount) })
	return links
}

// addSummaryNode fills in the missing end of l, if there is one. The new node represents cash or
// the counterparties that are not drawn individually.
func (l *link) addSummaryNode(anchor string) {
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
		l.from = sum("other payers", human.LargeCount(l.Count, "payment"))
	case l.to == nil:
		l.to = sum("other payees", human.LargeCount(l.Count, "payment"))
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

// WithAmount prefixes the second line of a node with amount, unless the line would then be
// abbreviated, which would make the amount look smaller.
func WithAmount(amount float64, detail string) string {
	if line := human.Roughly(amount) + " · " + detail; abbreviate(line) == line {
		return line
	}
	return detail
}

// abbreviate shortens text to fit a node. It removes the middle, since account numbers differ at
// their ends.
func abbreviate(text string) string {
	if runes := []rune(text); len(runes) > 22 {
		return string(runes[:8]) + "…" + string(runes[len(runes)-12:])
	}
	return text
}

// Squeezed reports whether the name may overflow its node and should be condensed.
func (n *Node) Squeezed() bool { return utf8.RuneCountInString(n.Name) > 18 }

package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"riskprop/party/cases"
	"riskprop/party/human"
	"riskprop/party/internal/page/layered"
	"riskprop/party/ledger"
)

// What the graph of a case has room for. Further accounts are added up in a node for each side.
const (
	drawnAlerts   = 12
	drawnContacts = 12
	drawnArrows   = 40
)

// graph is the money flow of a case, ready for SVG.
type graph struct {
	Width, Height float64
	Nodes         []graphNode
	Arrows        []arrow
}

type graphNode struct {
	layered.Point
	Class, Link  string
	Name, Detail string // the two lines
	Title        string // in full
}

type arrow struct {
	Path, Head string
	Width      float64
	Title      string
	Label      string // empty if there is no room
	At         layered.Point
}

// link is the money between two nodes.
type link struct {
	from, to int
	cases.Flow
}

// graph draws a case.
func (r *Result) graph(c caseView) graph {
	nodes, links := r.links(c)
	var g graph
	var edges []layered.Edge
	numbers := make(map[int]int) // of the nodes that are drawn
	number := func(node int) int {
		if _, found := numbers[node]; !found {
			numbers[node], g.Nodes = len(g.Nodes), append(g.Nodes, nodes[node])
		}
		return numbers[node]
	}
	for i := range min(drawnAlerts, len(c.Alerts)) {
		number(i)
	}
	// Small amounts are left out, unless they are all that ties a named account to the case.
	var drawn []link
	for _, l := range links {
		_, hasFrom := numbers[l.from]
		_, hasTo := numbers[l.to]
		named := nodes[l.from].Class != "sum" && nodes[l.to].Class != "sum"
		alerts := l.from < len(c.Alerts) && l.to < len(c.Alerts)
		if share := l.Amount / links[0].Amount; len(drawn) < drawnArrows && (share >= 0.2 ||
			named && (share >= 0.05 || alerts || !hasFrom || !hasTo) || l.OwnFunds() && share >= 0.05) {
			drawn, edges = append(drawn, l), append(edges, layered.Edge{From: number(l.from), To: number(l.to)})
		}
	}
	layout := layered.New(len(g.Nodes), edges)
	g.Width, g.Height = layout.Width+4, math.Ceil(layout.Height)+4 // for the outlines
	for i, p := range layout.Nodes {
		g.Nodes[i].Point = layered.Point{X: p.X, Y: math.Round(p.Y)}
	}
	for i, l := range drawn {
		a := newArrow(layout.Routes[i], 1+6*l.Amount/links[0].Amount)
		a.Title = strings.TrimSuffix(fmt.Sprintf("%s → %s: %s in %s, %s", nodes[l.from].Title, nodes[l.to].Title,
			money(l.Amount), human.Count(l.Count, "payment"), l.When), ", ")
		a.place(roughly(l.Amount), layout.Routes[i], g.Arrows)
		g.Arrows = append(g.Arrows, a)
	}
	return g
}

// links returns the nodes of a case, the alerts first, and the money between them, the largest
// sum first.
func (r *Result) links(c caseView) (nodes []graphNode, links []link) {
	add := func(class, anchor, name, detail string) int {
		nodes = append(nodes, graphNode{Class: class, Link: anchor, Name: short(name), Detail: short(detail), Title: name})
		return len(nodes) - 1
	}
	payers, payees := make(map[ledger.Endpoint]int), make(map[ledger.Endpoint]int)
	for i, a := range c.Alerts {
		at := ledger.Endpoint{Bank: r.Run.Bank, ID: a.ID}
		if i == drawnAlerts && len(c.Alerts) > drawnAlerts+1 {
			add("alert", c.Anchor("alert", i), human.Count(len(c.Alerts)-i, "more alert"), "")
		} else if i <= drawnAlerts {
			add("alert "+string(a.Status), c.Anchor("alert", i), a.ID, a.standing())
		}
		payers[at], payees[at] = len(nodes)-1, len(nodes)-1
	}
	for i, p := range c.Contacts[:min(drawnContacts, len(c.Contacts))] {
		class, detail := "foreign", p.Bank
		if p.Own != nil {
			class, detail = "own "+string(p.Own.Status), p.Own.standing()
		}
		if p.Common() {
			class, detail = class+" common", p.Bank+" · common"
		}
		payers[p.Endpoint] = add(class, c.Anchor("contact", i), p.ID, detail)
		payees[p.Endpoint] = payers[p.Endpoint]
	}
	funds := add("sum", c.Anchor("payments", 0), "own funds", "such as cash")
	rest := [2]int{add("sum", c.Anchor("payments", 0), "other payers", ""), add("sum", c.Anchor("payments", 0), "other payees", "")}
	places := make(map[[2]int]int)
	for _, f := range c.Money.Flows {
		ends := rest
		if node, found := payers[f.From]; f.OwnFunds() {
			ends[0] = funds
		} else if found {
			ends[0] = node
		}
		if node, found := payees[f.To]; found {
			ends[1] = node
		}
		if at, found := places[ends]; found {
			links[at].Add(f)
		} else if ends[0] != ends[1] {
			places[ends], links = len(links), append(links, link{ends[0], ends[1], f})
		}
	}
	slices.SortStableFunc(links, func(a, b link) int { return cmp.Compare(b.Amount, a.Amount) })
	return nodes, links
}

// standing is the second line in the node of an own account.
func (e Entry) standing() string {
	rank := fmt.Sprint("rank ", e.Rank)
	if e.Withheld {
		rank = "withheld"
	}
	return strings.TrimSuffix(rank+" · "+string(e.Status), " · ")
}

// short cuts a text to the width of a node. The ends of account numbers tell them apart.
func short(text string) string {
	if runes := []rune(text); len(runes) > 22 {
		return string(runes[:8]) + "…" + string(runes[len(runes)-12:])
	}
	return text
}

// newArrow returns the curve along a route of [layered.Layout], and its head.
func newArrow(route []layered.Point, width float64) arrow {
	const length = 9
	tip := route[len(route)-1]
	base := tip.X - math.Copysign(length, tip.X-route[0].X)
	path, command := "", "M"
	for i := 0; i < len(route); i += 2 {
		from, to := route[i], route[i+1]
		if i+2 == len(route) {
			to.X = base
		}
		path += fmt.Sprintf("%s%.0f %.0fC%.0f %.0[3]f %.0[4]f %.0[5]f %.0f %.0[5]f", command, from.X, from.Y, (from.X+to.X)/2, to.Y, to.X)
		command = "L"
	}
	half := 3 + width/2
	return arrow{Path: path, Width: math.Round(10*width) / 10,
		Head: fmt.Sprintf("M%.0f %.0fL%.0f %.1fv%.1fz", tip.X, math.Round(tip.Y), base, math.Round(tip.Y)-half, 2*half)}
}

// place puts a label on an arrow, where it covers none of the others.
func (a *arrow) place(label string, route []layered.Point, others []arrow) {
	from, to := route[0], route[1]
	candidates := []float64{0.5, 0.3, 0.7}
	if len(route) > 2 { // where it passes a layer
		from, to = route[1], route[2]
	}
	for _, t := range candidates {
		at := layered.Point{X: math.Round(from.X + (to.X-from.X)*(1.5*t*(1-t)+t*t*t)), Y: math.Round(from.Y + (to.Y-from.Y)*t*t*(3-2*t))}
		if !slices.ContainsFunc(others, func(o arrow) bool {
			return o.Label != "" && math.Abs(o.At.Y-at.Y) < 13 && math.Abs(o.At.X-at.X) < 3.6*float64(len(label)+len(o.Label))
		}) {
			a.Label, a.At = label, at
			return
		}
	}
}

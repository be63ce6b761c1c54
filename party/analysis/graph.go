package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"riskprop/party/cases"
	"riskprop/party/human"
	"riskprop/party/internal/page/layered"
	"riskprop/party/ledger"
)

// What the graph of a case has room for. Further accounts are added up.
const (
	drawnAlerts   = 20
	drawnContacts = 12 // and fewer in a case with many alerts
	drawnArrows   = 40
	frameWidth    = 1310 // five layers, which the page shows at nine tenths of their size
)

// graph is the money flow of a case, ready for SVG.
type graph struct {
	Width, Height float64
	Down          bool // it flows from top to bottom: X and Y are swapped in all points
	Nodes         []*graphNode
	Arrows        []arrow
}

type graphNode struct {
	layered.Point
	Class, Link  string
	Name, Detail string // the two lines
	Title        string // the name in full, if it is cut

	alert, sum bool // a sum stands for cash, or for an alert's further payers or payees
}

// link is the money between two nodes.
type link struct {
	from, to *graphNode
	cases.Flow
}

// graph draws a case.
func (r *Result) graph(c caseView) graph {
	alerts, links := r.links(c)
	g := graph{Nodes: alerts}
	number := func(n *graphNode) int {
		if !slices.Contains(g.Nodes, n) {
			g.Nodes = append(g.Nodes, n)
		}
		return slices.Index(g.Nodes, n)
	}
	var drawn []link
	var edges []layered.Edge
	for _, l := range links {
		least := 0.05 * links[0].Amount
		known := slices.Contains(g.Nodes, l.from) && slices.Contains(g.Nodes, l.to)
		switch {
		case l.from.sum, l.to.sum:
			least = min(4*least, c.Turnover()/10)
		case l.from.alert && l.to.alert, !known:
			least = 0 // it is why an account is here
		}
		if l.Amount >= least && len(drawn) < drawnArrows {
			drawn = append(drawn, l)
			edges = append(edges, layered.Edge{From: number(l.from), To: number(l.to)})
		}
	}
	layout := layered.New(len(g.Nodes), edges)
	g.Width, g.Height = layout.Width+4, math.Ceil(layout.Height)+4 // for the outlines
	if down := layered.Down(len(g.Nodes), edges); layout.Width > max(frameWidth, down.Height) {
		layout = down
		g.Down = true
		g.Width, g.Height = math.Ceil(down.Height)+4, down.Width+4
	}
	for i, p := range layout.Nodes {
		g.Nodes[i].Point = layered.Point{X: p.X, Y: math.Round(p.Y)}
	}
	for i, l := range drawn {
		a := newArrow(layout.Routes[i], 1+5*l.Amount/links[0].Amount)
		title := fmt.Sprintf("%s in %s, %s", money(l.Amount), human.Count(l.Count, "payment"), l.When)
		a.Title = strings.TrimSuffix(title, ", ")
		a.Label = roughly(l.Amount)
		g.Arrows = append(g.Arrows, a)
	}
	placeLabels(g.Arrows, g.Down)
	return g
}

// links returns the nodes of a case's alerts, and the money between all its nodes, the largest sum
// first.
func (r *Result) links(c caseView) (alerts []*graphNode, links []link) {
	nodes := make(map[ledger.Endpoint]*graphNode)
	shown := listed(len(c.Alerts), drawnAlerts)
	for i, a := range c.Alerts {
		if i < shown {
			alerts = append(alerts, newNode("alert "+string(a.Status), c.Anchor("alert", i), a.ID, a.standing()))
		} else if i == shown {
			alerts = append(alerts,
				newNode("alert", c.Anchor("alert", i), human.Count(len(c.Alerts)-i, "more alert"), ""))
		}
		n := alerts[len(alerts)-1]
		n.alert = true
		nodes[r.endpoint(a.ID)] = n
	}
	for i, p := range c.Contacts[:listed(len(c.Contacts), drawnContacts-shown/3)] {
		class, detail := "foreign", p.Bank
		if p.Own != nil {
			class, detail = "own "+string(p.Own.Status), p.Own.standing()
		}
		routine := p.routine() && !p.Own.linked() && !p.Ask
		if routine && p.Payer.Flow.Amount <= c.Money.In.Amount/2 && p.Payee.Flow.Amount <= c.Money.Out.Amount/2 {
			continue // wages and rents would hide the scheme
		}
		if routine {
			class, detail = class+" common", p.Bank+" · common"
		} else if p.Payer.Alerts+p.Payee.Alerts > 1 && p.role() != roleBoth && p.Own == nil {
			detail = roughly(p.Flow().Amount) + " · " + detail
		}
		anchor := c.Anchor("contact", i)
		if p.Own.linked() {
			anchor = c.Anchor("links", 0)
		}
		nodes[p.Endpoint] = newNode(class, anchor, p.ID, detail)
	}
	type key struct {
		from, to *graphNode // nil for a sum
		cash     bool
	}
	places := make(map[key]int)
	for _, f := range c.Money.Flows {
		k := key{nodes[f.From], nodes[f.To], f.OwnFunds() || f.Withdrawal()}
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
		links[i].addSums(c.Anchor("payments", 0))
	}
	slices.SortStableFunc(links, func(a, b link) int { return cmp.Compare(b.Amount, a.Amount) })
	return alerts, links
}

// addSums gives a link a node of its own for the end that has none.
func (l *link) addSums(anchor string) {
	sum := func(name, detail string) *graphNode {
		n := newNode("sum", anchor, name, detail)
		n.sum = true
		return n
	}
	switch {
	case l.OwnFunds():
		l.from = sum("own funds", "such as cash")
	case l.Withdrawal():
		l.to = sum("cash", "withdrawn")
	case l.from == nil:
		l.from = sum("other payers", counted(l.Count, "payment"))
	case l.to == nil:
		l.to = sum("other payees", counted(l.Count, "payment"))
	}
}

func newNode(class, anchor, name, detail string) *graphNode {
	n := &graphNode{Class: class, Link: anchor, Name: short(name), Detail: short(detail)}
	if n.Name != name {
		n.Title = name
	}
	return n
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

// Squeezed reports whether the name may be wider than its node, and is to be narrowed.
func (n *graphNode) Squeezed() bool { return utf8.RuneCountInString(n.Name) > 18 }

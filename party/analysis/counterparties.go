package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/internal/prose"
	"riskprop/party/ledger"
)

// Counterparty is an account in the neighbourhood of another: it has paid that, or was paid by it.
type Counterparty struct {
	Kind        string  `json:"kind"` // "account", or "others" for a sum
	Name        string  `json:"name"` // the id of an account, or words for a sum
	Bank        string  `json:"bank"`
	Received    float64 `json:"received"`              // from it
	Paid        float64 `json:"paid"`                  // to it
	Weight      float64 `json:"weight"`                // the sum of the roots of both amounts
	Share       float64 `json:"share"`                 // of all weights, from 0 to 1
	Unconfirmed bool    `json:"unconfirmed,omitempty"` // its bank does not list the payments of a direction

	// Contribution is what an own account adds to g, from the scores that never leave the bank. What
	// it passes on from other banks is not known. It is nil for an account at another bank.
	Contribution *float64 `json:"contribution,omitempty"`
}

// Counterparties returns the neighbourhood of an account, the largest weight first. Where there
// are several more than most, these are added up in one. It is nil for the method flow.
func (r *Result) Counterparties(id string, most int) []Counterparty {
	self, known := r.ledger.Index(id)
	if !known || !r.ledger.Rules.Neighbourhood {
		return nil
	}
	n, list := r.network, r.counterparties(self)
	for i := range list {
		c := &list[i]
		c.Share = c.Weight / n.degree[self]
		if at, known := r.ledger.Index(c.Name); known && c.Bank == r.Run.Bank {
			added := c.Weight * n.baselines.Sends[at] / math.Sqrt(n.degree[self]*n.degree[at])
			c.Contribution = new(n.hubs.Damp(self, added))
		}
	}
	shown := prose.Listed(len(list), most)
	if shown == len(list) {
		return list
	}
	return append(list[:shown:shown], others(list[shown:]))
}

// counterparties returns those of an account with their amounts and weights, the largest first.
func (r *Result) counterparties(account int) []Counterparty {
	all := make(map[ledger.Endpoint]Counterparty)
	for t := range r.network.ties(account) {
		e := r.ledger.Entry(t.edge)
		other := e.Source
		received, paid := t.amount, 0.0
		if t.paid {
			other = e.Destination
			received, paid = paid, received
		}
		c := all[other]
		all[other] = Counterparty{Kind: "account", Name: other.ID, Bank: other.Bank,
			Received: c.Received + received, Paid: c.Paid + paid, Weight: c.Weight + math.Sqrt(t.amount),
			Unconfirmed: c.Unconfirmed || r.network.isUnconfirmed(t.edge)}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b Counterparty) int {
		return cmp.Or(cmp.Compare(b.Weight, a.Weight), strings.Compare(a.Bank, b.Bank), strings.Compare(a.Name, b.Name))
	})
}

// others adds up counterparties.
func others(list []Counterparty) Counterparty {
	sum := Counterparty{Kind: "others", Name: fmt.Sprintf("%d more", len(list)), Bank: "various"}
	for _, c := range list {
		sum.Received += c.Received
		sum.Paid += c.Paid
		sum.Weight += c.Weight
		sum.Share += c.Share
		if c.Contribution != nil {
			sum.Contribution = new(*c.Contribution + *cmp.Or(sum.Contribution, new(0.0)))
		}
	}
	return sum
}

// priority returns that of an account with four significant digits, and without an exponent.
func priority(a Account) string {
	return number(a.Priority(), max(0, 3-int(math.Floor(math.Log10(a.Priority())))))
}

// contribution returns the cell of what a counterparty adds to g.
func contribution(c Counterparty) string {
	if c.Contribution == nil {
		return human.Unknown
	}
	return number(*c.Contribution, 4)
}

// explainNeighbourhood says who is around an account, and how much of g the bank can explain.
func (x explainer) explainNeighbourhood(a Account) string {
	list := x.Counterparties(a.ID, 10)
	if len(list) == 0 {
		return "No counterparty is included in its score, so g is 0.\n"
	}
	t := &human.Table{Left: []int{0, 1}}
	t.Add("counterparty", "bank", "received", "paid", "weight", "adds to g")
	for _, c := range list {
		if c.Unconfirmed {
			c.Bank += " (unconfirmed)"
		}
		t.Add(human.Printable(c.Name), c.Bank, number(c.Received, 2), number(c.Paid, 2),
			prose.Percent(c.Share), contribution(c))
	}
	inside := *cmp.Or(others(list).Contribution, new(0.0))
	text := t.String() + fmt.Sprintf("\nA weight grows with the square root of the amount. "+
		"Scores that never left %s add %.4f to g.",
		x.Run.Bank, inside)
	rest := "comes through other banks"
	switch {
	case a.Withheld || math.Abs(a.G-inside) < 0.00005:
		return text + "\n"
	case a.Local:
		rest = "comes from " + x.Run.Bank + "'s own scores that pass through accounts at other banks"
	case x.Run.Noise > 0:
		rest += " and their noise"
	}
	if !a.Local && x.Run.Data.Private > 0 {
		rest += ", or from private scores that " + x.Run.Bank + " has traced through their accounts"
	}
	return text + fmt.Sprintf(" The rest, %.4f, %s.\n", a.G-inside, rest)
}

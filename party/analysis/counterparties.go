package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Counterparty is a payer or payee of the account being explained.
type Counterparty struct {
	Kind        string  `json:"kind"` // "account", or "others" for an aggregate
	Name        string  `json:"name"` // account id, or a label for an aggregate
	Bank        string  `json:"bank"`
	Received    float64 `json:"received"`              // amount received from the counterparty
	Paid        float64 `json:"paid"`                  // amount paid to the counterparty
	Weight      float64 `json:"weight"`                // √Received + √Paid, summed for an aggregate
	Share       float64 `json:"share"`                 // fraction of the total weight, from 0 to 1
	Unconfirmed bool    `json:"unconfirmed,omitempty"` // whether the other bank omits payments in either direction

	// Contribution is how much the counterparty adds to the account's neighbourhood risk through
	// scores that never leave this bank. It excludes risk relayed from other banks, which is
	// unknown. Contribution is nil for a counterparty at another bank.
	Contribution *float64 `json:"contribution,omitempty"`
}

// Counterparties returns the payers and payees of account id, largest weight first. If there are
// more than limit+1, the entries from index limit onwards are merged into one. It returns nil for
// the flow method.
func (r *Result) Counterparties(id string, limit int) []Counterparty {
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
	shown := human.Listed(len(list), limit)
	if shown == len(list) {
		return list
	}
	return append(list[:shown:shown], sumCounterparties(list[shown:]))
}

// counterparties returns account's payers and payees with their amounts and weights, largest weight
// first.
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

// sumCounterparties merges list into a single "others" entry.
func sumCounterparties(list []Counterparty) Counterparty {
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

// formatPriority formats a's priority with four significant digits and no exponent.
func formatPriority(a Account) string {
	return number(a.Priority(), max(0, 3-int(math.Floor(math.Log10(a.Priority())))))
}

// formatContribution formats c.Contribution for a table cell.
func formatContribution(c Counterparty) string {
	if c.Contribution == nil {
		return human.Unknown
	}
	return number(*c.Contribution, 4)
}

// explainNeighbourhood lists a's counterparties and states how much of its neighbourhood risk g
// arises within this bank.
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
			human.WholePercent(c.Share), formatContribution(c))
	}
	inside := *cmp.Or(sumCounterparties(list).Contribution, new(0.0))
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

package analysis

import (
	"fmt"
	"strings"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Transfer is either one payment row or the total of an account's payments from or to one
// counterparty.
type Transfer struct {
	Kind   string   `json:"kind"` // "account", "own_funds", "withdrawal" or "unnamed"
	Name   string   `json:"name"` // account id, or a description such as "cash"
	Bank   string   `json:"bank,omitempty"`
	Amount float64  `json:"amount"`
	Count  int      `json:"count"`
	First  string   `json:"first,omitempty"` // time of the first payment; see [cases.Span.First]
	Last   string   `json:"last,omitempty"`
	Kinds  []string `json:"kinds,omitempty"`

	Direction string `json:"direction"` // "from" or "to"

	when cases.Span
}

// Transfers returns the incoming and outgoing totals of account id per counterparty, largest first.
// They include payments excluded from scoring.
func (r *Result) Transfers(id string) (in, out []Transfer) {
	in, out = []Transfer{}, []Transfer{}
	at, found := r.ledger.Index(id)
	if !found {
		return in, out
	}
	for _, f := range cases.Flows(r.ledger.Payments, at) {
		if t := r.transfer(id, f); t.Direction == "from" {
			in = append(in, t)
		} else {
			out = append(out, t)
		}
	}
	return in, out
}

// SinglePayments returns the individual payment rows of account id in chronological order.
func (r *Result) SinglePayments(id string) []Transfer {
	list := []Transfer{}
	if at, found := r.ledger.Index(id); found {
		for _, row := range r.book().rowsOf(uint32(at)) {
			list = append(list, r.transfer(id, r.book().flow(row)))
		}
	}
	return list
}

// transfer converts f to a Transfer from the perspective of account id.
func (r *Result) transfer(id string, f cases.Flow) Transfer {
	direction, other := "to", f.To
	if f.To == r.endpoint(id) {
		direction, other = "from", f.From
	}
	t := Transfer{"account", other.ID, other.Bank, f.Amount, f.Count, f.When.First(), f.When.Last(), f.Kinds,
		direction, f.When}
	if f.OwnFunds() {
		t.Kind, t.Name = "own_funds", "own funds"
	} else if f.Withdrawal() {
		t.Kind, t.Name = ledger.Withdrawal, "cash"
	} else if other.ID == "" {
		t.Kind, t.Name = "unnamed", "unnamed"
	}
	return t
}

// explainPayments lists the largest payers and payees of an account.
func (x explainer) explainPayments(a Account) string {
	text := fmt.Sprintf("In total, it received %.2f and paid %.2f, including any payments excluded from scoring.\n",
		a.In.Float(), a.Out.Float())
	if currency := x.Currency(); currency != "" {
		text += "Amounts are in " + human.Printable(currency) + ".\n"
	}
	in, out := x.Transfers(a.ID)
	if len(in)+len(out) == 0 {
		return text
	}
	return text + "\n" + TransferTable(append(largest(in), largest(out)...))
}

// largest keeps the first few transfers of a sorted list and merges the rest into one entry.
func largest(list []Transfer) []Transfer {
	shown := human.Listed(len(list), 5)
	if shown == len(list) {
		return list
	}
	var rest cases.Flow
	for _, p := range list[shown:] {
		rest.Add(cases.Flow{Amount: p.Amount, Count: p.Count, When: p.when})
	}
	return append(list[:shown], Transfer{Name: fmt.Sprint(len(list)-shown, " more"), Bank: "various",
		Amount: rest.Amount, Count: rest.Count, Direction: list[0].Direction, when: rest.When})
}

// TransferTable formats list as a table for a terminal.
func TransferTable(list []Transfer) string {
	t := &human.Table{Left: []int{0, 1, 2, 5, 6}}
	t.Add("", "counterparty", "bank", "amount", "payments", "when", "kind")
	for _, p := range list {
		t.Add(p.Direction, human.Printable(p.Name), human.Printable(p.Bank), number(p.Amount, 2), fmt.Sprint(p.Count),
			p.when.String(), human.Printable(strings.Join(p.Kinds, ", ")))
	}
	return t.String()
}

package analysis

import (
	"fmt"

	"riskprop/party/cases"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Transfer is the sum of an account's payments from or to one counterparty.
type Transfer struct {
	Kind   string   `json:"kind"` // "account", "own_funds", "withdrawal" or "unnamed"
	Name   string   `json:"name"` // the id of an account, or words
	Bank   string   `json:"bank,omitempty"`
	Amount float64  `json:"amount"`
	Count  int      `json:"count"`
	First  string   `json:"first,omitempty"` // see [cases.Span.First]
	Last   string   `json:"last,omitempty"`
	Kinds  []string `json:"kinds,omitempty"`

	when cases.Span
}

// Transfers returns all that an account received and paid, whether it counts in a score or not,
// the largest sum first.
func (r *Result) Transfers(id string) (in, out []Transfer) {
	in, out = []Transfer{}, []Transfer{}
	at, found := r.ledger.Index(id)
	if !found {
		return in, out
	}
	for _, f := range cases.Flows(r.ledger.Payments, at) {
		list, other := &out, f.To
		if f.To == (ledger.Endpoint{Bank: r.Run.Bank, ID: id}) {
			list, other = &in, f.From
		}
		t := Transfer{"account", other.ID, other.Bank, f.Amount, f.Count, f.When.First(), f.When.Last(), f.Kinds, f.When}
		if f.OwnFunds() {
			t.Kind, t.Name = "own_funds", "own funds"
		} else if f.Withdrawal() {
			t.Kind, t.Name = ledger.Withdrawal, "cash"
		} else if other.ID == "" {
			t.Kind, t.Name = "unnamed", "unnamed"
		}
		*list = append(*list, t)
	}
	return in, out
}

// explainPayments lists the largest payers and payees of an account.
func (r *Result) explainPayments(a Account) string {
	text := fmt.Sprintf("In all, it received %.2f and paid %.2f, with any payments that count in no score.\n",
		a.In.Float(), a.Out.Float())
	in, out := r.Transfers(a.ID)
	if len(in)+len(out) == 0 {
		return text
	}
	t := &human.Table{Left: []int{0, 1, 2, 5}}
	t.Add("", "counterparty", "bank", "amount", "payments", "when")
	for i, list := range [][]Transfer{in, out} {
		direction, shown := []string{"from", "to"}[i], listed(len(list), 5)
		for _, p := range list[:shown] {
			t.Add(direction, human.Printable(p.Name), human.Printable(p.Bank),
				number(p.Amount, 2), fmt.Sprint(p.Count), p.when.String())
		}
		var rest cases.Flow
		for _, p := range list[shown:] {
			rest.Add(cases.Flow{Amount: p.Amount, Count: p.Count, When: p.when})
		}
		if shown < len(list) {
			t.Add(direction, fmt.Sprintf("%d more", len(list)-shown), "various",
				number(rest.Amount, 2), fmt.Sprint(rest.Count), rest.When.String())
		}
	}
	return text + "\n" + t.String()
}

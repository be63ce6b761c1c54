package analysis

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// maxRequest is the size of the largest request that is read, in bytes.
const maxRequest = 8 << 20

// Asked is an account of the bank that another bank's request names.
type Asked struct {
	ID      string   `json:"id"`
	Known   bool     `json:"known"` // the run has it; otherwise there is only Listed
	Status  Status   `json:"status,omitempty"`
	Rank    int      `json:"rank,omitempty"`
	Cases   []int    `json:"cases,omitempty"` // the one of which it is an alert, or those that name it
	Reasons []string `json:"reasons,omitempty"`
	Listed  float64  `json:"listed"` // the sum of its payments in the request
	Booked  float64  `json:"booked"` // of those with the same accounts in the data of the run

	// The time of the first of those payments, or empty; see [Transfer].
	ListedFrom string `json:"listed_from,omitempty"`
	BookedFrom string `json:"booked_from,omitempty"`

	with endpoints
}

// ReadRequest reads the CSV file of another bank's request, and returns the accounts that it names,
// by id. The result is for a person in the bank, and is no answer: it has ranks and outcomes.
func (r *Result) ReadRequest(path string) ([]*Asked, error) {
	text, err := config.ReadFile(path, maxRequest)
	if err != nil {
		return nil, err
	}
	accounts := make(map[string]*Asked)
	err = eachRowOf(path, text, requestColumns, 5, func(cells []string) error {
		id, other := cells[2], ledger.Endpoint{Bank: cells[1], ID: cells[0]}
		if other.Bank == r.Run.Bank {
			id, other = cells[0], ledger.Endpoint{Bank: cells[3], ID: cells[2]}
		}
		if asked := cmp.Or(cells[8], r.Run.Bank); asked != r.Run.Bank {
			return fmt.Errorf("this is a request to %s", ledger.Quote(asked))
		}
		if ledger.IsRounded(id) || ledger.IsRounded(other.ID) {
			return errors.New("a spreadsheet has rounded an id")
		}
		if (cells[1] == r.Run.Bank) == (cells[3] == r.Run.Bank) || slices.Contains(cells[:5], "") {
			return fmt.Errorf("this is no payment between an account of %s and one of another bank", r.Run.Bank)
		}
		n, err := tabular.ParseNumber(cells[4], 0)
		amount, _ := strconv.ParseFloat(n.String(), 64)
		if err != nil || !(amount >= 0 && amount < 1e18) {
			return fmt.Errorf("%s is no amount such as 1234.50", ledger.Quote(cells[4]))
		}
		a := cmp.Or(accounts[id], &Asked{ID: id, ListedFrom: cells[7], with: make(endpoints)})
		accounts[id] = a
		a.Listed += amount
		a.with[other] = true
		a.with[ledger.Endpoint{Bank: other.Bank, ID: ledger.NormalizeID(other.ID)}] = true
		return nil
	})
	if err == nil && len(accounts) == 0 {
		err = fmt.Errorf("%s lists no payment", path)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: use the CSV file of a request to %s, as it was sent", err, r.Run.Bank)
	}
	list := slices.SortedFunc(maps.Values(accounts), func(a, b *Asked) int { return cmp.Compare(a.ID, b.ID) })
	for _, a := range list {
		r.lookUp(a)
	}
	return list, nil
}

// lookUp fills in what the bank knows of an asked account.
func (r *Result) lookUp(a *Asked) {
	w := r.work()
	e := cmp.Or(w.own(r, r.endpoint(a.ID)), w.own(r, r.endpoint(ledger.NormalizeID(a.ID))))
	if e == nil {
		return
	}
	a.Known = true
	a.Status, a.Rank = e.Status, e.Rank
	a.Reasons = r.Reasons(e.Account)
	for _, c := range r.Cases() {
		named := slices.ContainsFunc(c.Counterparties, func(p Contact) bool { return p.Own != nil && p.ID == e.ID })
		if c.Number == e.Case || e.Case == 0 && named {
			a.Cases = append(a.Cases, c.Number)
		}
	}
	received, paid := r.book().between(r.book().number(e.ID), a.with)
	received.Add(paid)
	a.Booked, a.BookedFrom = received.Amount, received.When.First()
}

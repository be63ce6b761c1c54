package ledger

import (
	"slices"

	"riskprop/crypto/fixed"
)

// Rules say what counts as income. All members of a session have the same.
//
// With OwnFunds, money that did not come by a transaction, above all cash, is income of an account
// from itself, and an account without any income keeps its score. Without, such money does not
// count, and an account without income loses the fraction δ of its score, as in [vE24].
type Rules struct {
	OwnFunds bool
	LeaveOut []string // kinds of transactions that do not count
	Outside  bool     // income from banks that do not take part counts, with a score of 0

	// Reconcile selects the rules of protocol 5: banks match pairs of accounts rather than amounts,
	// the margin confirms pairs, LeaveOut removes rows rather than edges, and ids are normalised.
	Reconcile bool

	// Neighbourhood selects that method: scores travel both ways along the edges between accounts,
	// and neither own funds nor money from outside count. See [Ledger.Arcs].
	Neighbourhood bool
	MinAmount     fixed.Amount // smaller edges between two accounts are left out

	// Itemize also keeps the single payments, for reports; see [Ledger.Itemized]. It changes no
	// score, and need not be the same for all members.
	Itemize bool
	// Compact gives a compact ledger, whose fields Edges and Margin are nil; see the package
	// documentation. It must not be changed. It too need not be the same for all members.
	Compact bool
	// Absent names the members that a month leaves out. They are outside banks, but their names are
	// never taken for typing errors. It changes no score.
	Absent []string

	// HubLimit lowers the g of the bank's accounts that have more counterparties; see [Hubs]. Each
	// member chooses its own, and it has no effect on reading. 0: none.
	HubLimit uint32
}

// Itemized returns the rules with Itemize set.
func (r Rules) Itemized() Rules {
	r.Itemize = true
	return r
}

// Compacted returns the rules with Compact set.
func (r Rules) Compacted() Rules {
	r.Compact = true
	return r
}

// WithHubLimit returns the rules with a HubLimit. The method flow has none.
func (r Rules) WithHubLimit(limit uint32) Rules {
	r.HubLimit = 0
	if r.Neighbourhood {
		r.HubLimit = limit
	}
	return r
}

// DefaultRules are the default rules of protocol 4. Those of protocol 5 also set Reconcile.
func DefaultRules() Rules { return Rules{OwnFunds: true, Outside: true} }

// Equal reports whether two banks with these rules count the same.
func (r Rules) Equal(o Rules) bool {
	return r.OwnFunds == o.OwnFunds && r.Outside == o.Outside && r.Reconcile == o.Reconcile &&
		r.Neighbourhood == o.Neighbourhood && r.MinAmount == o.MinAmount && slices.Equal(r.LeaveOut, o.LeaveOut)
}

package ledger

import (
	"slices"

	"riskprop/crypto/fixed"
)

// Rules control how a bank's files are turned into a ledger and what counts as income. All members
// of a session must agree on the fields that [Rules.Equal] compares. The JSON form is stored in
// run.json.
//
// With OwnFunds, money that did not arrive by a transaction, mainly cash, is income from the
// account to itself, and an account with no income keeps its score. Otherwise such money is
// ignored, and an account with no income loses the fraction δ of its score in each iteration, as in
// the paper that PROTOCOL.md cites as [vE24].
type Rules struct {
	OwnFunds bool     `json:"own_funds"`
	LeaveOut []string `json:"leave_out"` // transaction kinds to exclude
	Outside  bool     `json:"outside"`   // include income from non-member banks, with a score of 0

	// Reconcile selects the rules of protocol 5 and later: two banks' edges match even if their
	// amounts differ, the margin file can confirm an edge, LeaveOut excludes rows rather than whole
	// edges, and ids are normalized.
	Reconcile bool `json:"reconcile,omitempty"`

	// Neighbourhood selects the neighbourhood method: scores propagate in both directions along
	// edges, and own funds and money from non-members are ignored. See [Ledger.Arcs].
	Neighbourhood bool `json:"neighbourhood,omitempty"`
	// An edge between two accounts is excluded if its amount is below MinAmount.
	MinAmount fixed.Amount `json:"min_amount,omitzero"`

	// Itemize retains the individual payments for reports; see [Ledger.Itemized]. It does not
	// affect scores and may differ between members.
	Itemize bool `json:"-"`
	// Compact selects a compact, read-only ledger, whose Edges and Margin fields are nil; see the
	// package documentation. The setting may differ between members.
	Compact bool `json:"-"`
	// Absent lists the members that are not taking part this month, so that their names are not
	// flagged as misspellings of other members' names. The list does not affect scores, because a
	// bank that is not taking part counts as a non-member anyway.
	Absent []string `json:"-"`

	// HubLimit is the number of counterparties above which an account's neighbourhood risk is
	// scaled down, or 0 for no limit; see [Hubs]. Each member chooses its own limit, which does not
	// affect how files are read.
	HubLimit uint32 `json:"hub_limit,omitempty"`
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

// WithHubLimit returns the rules with HubLimit set to limit, or to 0 if Neighbourhood is not set.
func (r Rules) WithHubLimit(limit uint32) Rules {
	r.HubLimit = 0
	if r.Neighbourhood {
		r.HubLimit = limit
	}
	return r
}

// Equal reports whether r and o agree on the fields that all members must share.
func (r Rules) Equal(o Rules) bool {
	return r.OwnFunds == o.OwnFunds && r.Outside == o.Outside && r.Reconcile == o.Reconcile &&
		r.Neighbourhood == o.Neighbourhood && r.MinAmount == o.MinAmount && slices.Equal(r.LeaveOut, o.LeaveOut)
}

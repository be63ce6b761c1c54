package sniff

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

var (
	isDeposit = cell.Matcher(`(?i)deposit|^(dep|cdpt|ein|cashin)$|[ _-]in$|einzahl|storting|versement|d[eé]p[oô]t`)
	isPayout  = cell.Matcher(`(?i)^(w|wdl?|wdr|wth|cwdl|aus)$`)
	isCounter = cell.Matcher(`^(counter|contract)(id|no|nr|number)?$`)
)

// namesTwoSides reports whether the header has a payer and a payee, or a counterparty.
func (s *sample) namesTwoSides() bool {
	other := s.byName(counterpartyRole)
	return (other.profile != nil && !isCounter(other.folded)) ||
		(s.byName(payerRole).profile != nil && s.byName(payeeRole).profile != nil)
}

// hasTwoSides reports whether the rows name two parties. Unlike namesTwoSides, it also looks at the
// values.
func (s *sample) hasTwoSides() bool {
	ibans, others := 0, 0
	for _, c := range s.columns {
		if c.mostly(cell.IsIBAN) {
			ibans++
		} else if partyRole.fits(c.folded) && !isCounter(c.folded) {
			others++
		}
	}
	known := purposeOf(s.general[0]) != unknownPurpose
	if other := s.byName(counterpartyRole); known && ibans == 1 && other.profile != nil {
		return len(other.some(cell.IsIBAN)) > 0 // otherwise a merchant's name, or the ledger account of a till
	}
	return s.namesTwoSides() || ibans > 1 || (ibans+others != 1 && !known)
}

// namesOnlyHolder reports whether each row has one account, which is neither payer nor payee.
func (s *sample) namesOnlyHolder() bool {
	holder := s.byName(holderRole).profile
	if holder == nil || namesSide(holder.folded) || partyRole.count(s.header) != 1 || s.hasTwoSides() {
		return false
	}
	isAccount := func(text string) bool { return holder.values[text] > 0 }
	return !slices.ContainsFunc(s.columns, func(c *profile) bool { return c != holder && c.mostly(isAccount) })
}

func paysOut(kind string) bool { return isWithdrawal(kind) || isPayout(kind) }

// movements returns the column whose words distinguish deposits from withdrawals. A column with
// only the usual debit and credit indicators does not count.
func (d *draft) movements() choice {
	for _, c := range d.columns {
		known := c.some(func(text string) bool { return (isDeposit(text) || paysOut(text)) && !isDirection(text) })
		listed := c.mostly(func(text string) bool { return slices.Contains(known, text) || isDirection(text) })
		if d.oneSided && len(known) > 0 && (kindRole.fits(c.folded) || (listed && len(c.values) <= 4)) {
			return choice{profile: c}
		}
	}
	return choice{}
}

// purpose guesses what a table lists that names no other party.
func (s *sample) purpose() purpose {
	use := purposeOf(s.general[0])
	if use == unknownPurpose && slices.ContainsFunc(s.header, namesSpending) {
		return forSpending
	}
	return use
}

// cashOrCards drafts the key cash for a table that names no other party.
func (d *draft) cashOrCards(kinds *profile) {
	use := d.purpose()
	// Beside a table of transfers, a table with an unrevealing name probably lists cash. On its own,
	// it probably lists all kinds of payments.
	general := use == unknownPurpose && d.common == nil
	in := kinds.some(func(text string) bool {
		return (isDeposit(text) || strings.EqualFold(text, "D")) && !paysOut(text) && !namesIncome(text) &&
			(use != forSpending || cell.IsCash(text))
	})
	if use == forCash && len(in) == 0 && len(kinds.some(paysOut)) > 0 {
		in = kinds.some(func(text string) bool { return !paysOut(text) && !namesIncome(text) && !namesSpending(text) })
	}
	if general && len(kinds.some(cell.IsCash)) > 0 {
		in = kinds.some(func(text string) bool { return cell.IsCash(text) && !paysOut(text) })
	} else if general {
		in = slices.DeleteFunc(in, func(text string) bool { return !isPlainCash(tabular.Fold(text)) })
	}
	out := kinds.some(func(text string) bool {
		return paysOut(text) || (use == forSpending && cell.IsCash(text) && !isDeposit(text))
	})
	switch {
	case len(in)+len(out) > 0 && use != forIncome:
		d.add(cashLine(in, out), "the kinds are "+ledger.QuoteAll(kinds.some(anyText)))
	case use == forSpending || use == forIncome || general:
		d.add("# cash: all", "the rows have no counterparty, and are not treated as cash")
	default:
		d.add("cash: all", "credits are treated as cash deposits; for withdrawals or cards, see docs/data.md")
	}
}

// isPlainCash matches the folded name of a kind that says no more than that cash is paid in or out.
var isPlainCash = cell.Matcher(`^(cash|atm|bar|geld|automaa?t|contante?|especes|branch|counter|teller|at|en|d|` +
	`dep(osit|ot)?|in|out|withdraw(al)?|(ein|aus)zahlung|abhebung|storting|opname|versement|retrait)+$`)

// namesMovement matches the folded name of a kind that cannot be a payment between customers, as
// "cash" or "cash out" can.
var namesMovement = cell.Matcher(`dep|withdraw|zahlung|abhebung|storting|opname|versement|retrait`)

// customersIn returns the accounts in the columns sides that have a row other than cash.
func customersIn(kinds *profile, sides ...*profile) map[string]bool {
	customers := make(map[string]bool)
	for _, side := range sides {
		for row, id := range side.cells {
			customers[id] = customers[id] || !cell.IsCash(kinds.cells[row])
		}
	}
	return customers
}

// keepsEdges reports whether a kind can be listed as cash, which drops the account in the column
// other. If any row names such an account, the kind must clearly be cash, and four in five rows
// must name none or a till: an account that has only cash rows.
func keepsEdges(kinds *profile, kind string, own, other *profile, customers map[string]bool) bool {
	if own.cells == nil || other.cells == nil {
		return true
	}
	rows := 0
	dropped := make(map[string]int) // rows by account
	for row, text := range kinds.cells {
		if !strings.EqualFold(text, kind) {
			continue
		}
		rows++
		if kept, id := own.cells[row], other.cells[row]; id != "" && kept != "" && id != kept {
			dropped[id]++
		}
	}
	name := tabular.Fold(kind)
	mayBeTills := len(dropped) == 1 || namesMovement(name)
	lost := 0
	for id, count := range dropped {
		if customers[id] || !mayBeTills {
			lost += count
		}
	}
	return len(dropped) == 0 || (isPlainCash(name) && 5*lost <= rows)
}

// cash drafts the key cash for a table with two parties: payer and payee, or account and
// counterparty. Doubtful kinds appear only in a comment.
func (d *draft) cash(kinds, first, second *profile, statement bool) {
	candidates := kinds.some(cell.IsCash)
	var customers map[string]bool
	if len(candidates) > 0 {
		customers = customersIn(kinds, first, second)
	}
	safe := slices.DeleteFunc(slices.Clone(candidates), func(kind string) bool {
		if first.key == "account" || isWithdrawal(kind) {
			return !keepsEdges(kinds, kind, first, second, customers)
		}
		return !keepsEdges(kinds, kind, second, first, customers)
	})
	if in, out := splitCash(safe); len(in) > 0 {
		d.add(cashLine(in, out), "the kinds are "+ledger.QuoteAll(kinds.some(anyText)))
	} else {
		assumed := "every row without a payer counts as cash"
		if statement {
			assumed = "no row counts as cash"
		}
		d.add("# cash: {in: []}", assumed+"; list the kinds that are cash deposits")
	}
	if len(safe) < len(candidates) {
		d.add("# "+cashLine(splitCash(candidates)),
			"use this instead only if all are cash: some rows name two accounts, and would lose one")
	}
}

// splitCash divides kinds of cash into deposits and withdrawals.
func splitCash(kinds []string) (in, out []string) {
	for _, kind := range kinds {
		if isWithdrawal(kind) {
			out = append(out, kind)
		} else {
			in = append(in, kind)
		}
	}
	return in, out
}

// cashLine returns the key cash for kinds of deposits and withdrawals.
func cashLine(in, out []string) string {
	var lists []string
	if len(in) > 0 {
		lists = append(lists, "in: "+sequence(in))
	}
	if len(out) > 0 {
		lists = append(lists, "out: "+sequence(out))
	}
	return "cash: {" + strings.Join(lists, ", ") + "}"
}

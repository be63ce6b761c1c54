package sniff

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

var (
	isDeposit = cell.Matcher(`(?i)deposit|[ _-]dep$|^(dep|cdpt|ein|cashin)$|[ _-]in$|` +
		`einzahl|storting|versement|d[eé]p[oô]t`)
	isPayout     = cell.Matcher(`(?i)^(w|wdl?|wdr|wth|cwdl|aus)$`)
	namesMachine = cell.Matcher(`(?i)atm|automa`)
	isCounter    = cell.Matcher(`^(counter|contract)(id|no|nr|number)?$`)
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
		return len(other.topValues(cell.IsIBAN)) > 0 // without IBANs, it probably lists merchants or tills
	}
	return s.namesTwoSides() || ibans > 1 || (ibans+others != 1 && !known)
}

// namesOnlyHolder reports whether the table's only account column is for the account holder, with
// no column for a payer, payee or counterparty.
func (s *sample) namesOnlyHolder() bool {
	holder := s.byName(holderRole).profile
	if holder == nil || namesSide(holder.folded) || partyRole.count(s.header) != 1 || s.hasTwoSides() {
		return false
	}
	isAccount := func(text string) bool { return holder.values[text] > 0 }
	return !slices.ContainsFunc(s.columns, func(c *profile) bool { return c != holder && c.mostly(isAccount) })
}

func paysOut(kind string) bool { return cell.IsWithdrawal(kind) || isPayout(kind) }

// outgoingRows returns a function that reports whether money leaves the account in a row of the
// sample. The columns other than sides may be nil.
func outgoingRows(amount, debit, direction *profile, sides []*profile, statement bool) func(row int) bool {
	return func(row int) bool {
		switch {
		case debit != nil:
			return strings.ContainsAny(debit.cells[row], "123456789")
		case direction != nil:
			side, _ := cell.ParseDirection(strings.ToUpper(direction.cells[row]))
			return side == cell.Debit
		case statement:
			return amount != nil && isNegative(amount.cells[row])
		}
		return sides[1].cells != nil && sides[1].cells[row] == ""
	}
}

// onlyLeaves reports whether money leaves the account in every row of a kind whose name does not
// say deposit. If the table shows no directions, only a cash machine is assumed to pay out.
func (d *draft) onlyLeaves(kinds *profile, kind string) bool {
	for row, text := range kinds.cells {
		if text == kind && !d.isOutgoing(row) {
			return false
		}
	}
	return !isDeposit(kind) && (d.directed || namesMachine(kind))
}

// movements returns the column that distinguishes deposits from withdrawals in a table without
// counterparties. Columns with only ordinary debit and credit indicators are ignored.
func (d *draft) movements() choice {
	for _, c := range d.columns {
		known := c.topValues(func(text string) bool { return (isDeposit(text) || paysOut(text)) && !isDirection(text) })
		listed := c.mostly(func(text string) bool { return slices.Contains(known, text) || isDirection(text) })
		onlyMovements := listed && len(c.values) <= 4
		if d.oneSided && len(known) > 0 && (kindRole.fits(c.folded) || onlyMovements) {
			return choice{profile: c}
		}
	}
	return choice{}
}

// purpose guesses whether a table without counterparties lists cash, spending or income.
func (s *sample) purpose() purpose {
	use := purposeOf(s.general[0])
	if use == unknownPurpose && slices.ContainsFunc(s.header, namesSpending) {
		return forSpending
	}
	if slices.ContainsFunc(s.columns, func(c *profile) bool { return c.key == "amount" && paysOut(c.name) }) {
		return forWithdrawals
	}
	return use
}

// cashOrCards drafts the "cash" key for a table without counterparties.
func (d *draft) cashOrCards(kinds *profile) {
	use := d.purpose()
	// If the table's purpose is unknown, assume that it lists cash. But if it is the only
	// transactions table, assume that it lists all kinds of payments.
	general := use == unknownPurpose && d.common == nil
	in := kinds.topValues(func(text string) bool {
		looksLikeDeposit := isDeposit(text) || strings.EqualFold(text, "D")
		return looksLikeDeposit && !paysOut(text) && !namesIncome(text) && (use != forSpending || cell.IsCash(text))
	})
	if use == forCash && len(in) == 0 && len(kinds.topValues(paysOut)) > 0 {
		in = kinds.topValues(func(text string) bool {
			return !paysOut(text) && !namesIncome(text) && !namesSpending(text)
		})
	}
	if general && len(kinds.topValues(cell.IsCash)) > 0 {
		in = kinds.topValues(func(text string) bool { return cell.IsCash(text) && !paysOut(text) })
	} else if general {
		in = slices.DeleteFunc(in, func(text string) bool { return !isPlainCash(tabular.Fold(text)) })
	}
	out := kinds.topValues(func(text string) bool {
		return paysOut(text) || (use == forSpending && cell.IsCash(text) && !isDeposit(text))
	})
	if !d.directed && slices.ContainsFunc(in, isDeposit) { // the conversion asks about a kind such as ATM
		in = slices.DeleteFunc(in, func(kind string) bool { return namesMachine(kind) && !isDeposit(kind) })
	}
	in, withdrawals := d.splitCash(kinds, in)
	out = append(out, withdrawals...)
	switch {
	case len(in)+len(out) > 0 && use != forIncome:
		d.add(cashLine(in, out), "the kinds are "+ledger.QuoteAll(kinds.topValues(anyText)))
	case use == forSpending || use == forIncome || general:
		d.add("# cash: all", "the rows have no counterparty, and are not treated as cash")
	default:
		d.add("cash: all", "credits are treated as cash deposits; for withdrawals or cards, see docs/sources.md")
	}
}

// isPlainCash matches normalized transaction kinds that consist only of words for cash deposits or
// withdrawals.
var isPlainCash = cell.Matcher(`^(cash|atm|bar|geld|automaa?t|contante?|especes|branch|counter|teller|at|en|d|` +
	`dep(osit|ot)?|in|out|withdraw(al)?|(ein|aus)zahlung|abhebung|storting|opname|versement|retrait)+$`)

// namesMovement matches normalized transaction kinds that explicitly name a deposit or withdrawal.
// "cash" and "cash out" do not match, because they can be payments between customers.
var namesMovement = cell.Matcher(`dep|withdraw|zahlung|abhebung|storting|opname|versement|retrait`)

// customersIn returns the set of accounts in sides that appear in a non-cash row.
func customersIn(kinds *profile, sides ...*profile) map[string]bool {
	customers := make(map[string]bool)
	for _, side := range sides {
		for row, id := range side.cells {
			customers[id] = customers[id] || !cell.IsCash(kinds.cells[row])
		}
	}
	return customers
}

// keepsEdges reports whether rows of the given kind can safely be treated as cash. Doing so keeps
// the account in own and discards the counterparty in other. That is safe if no row has a
// counterparty. Otherwise, kind must clearly mean cash, and at most 20% of its rows may lose a
// counterparty.
//
// Likely tills do not count as losses. An account that has only cash rows is a likely till if it is
// the sole counterparty, or if kind names a deposit or withdrawal.
func keepsEdges(kinds *profile, kind string, own, other *profile, customers map[string]bool) bool {
	if own.cells == nil || other.cells == nil {
		return true
	}
	rows := 0
	dropped := make(map[string]int) // row count per discarded account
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

// cash drafts the "cash" key for a table with two parties: payer and payee, or account and
// counterparty. Doubtful kinds are only suggested in a YAML comment.
func (d *draft) cash(kinds, first, second *profile, statement bool) {
	candidates := kinds.topValues(cell.IsCash)
	var customers map[string]bool
	if len(candidates) > 0 {
		customers = customersIn(kinds, first, second)
	}
	safe := slices.DeleteFunc(slices.Clone(candidates), func(kind string) bool {
		if first.key == "account" || cell.IsWithdrawal(kind) {
			return !keepsEdges(kinds, kind, first, second, customers)
		}
		return !keepsEdges(kinds, kind, second, first, customers)
	})
	assumed := "every row without a payer counts as cash"
	if statement {
		assumed = "no row counts as a cash deposit"
	}
	switch in, out := d.splitCash(kinds, safe); {
	case in != nil:
		d.add(cashLine(in, out), "the kinds are "+ledger.QuoteAll(kinds.topValues(anyText)))
	case out != nil:
		d.add(cashLine(nil, out), assumed+"; list the kinds that are cash deposits under in")
	default:
		d.add("# cash: {in: []}", assumed+"; list the kinds that are cash deposits")
	}
	if len(safe) < len(candidates) {
		d.add("# "+cashLine(d.splitCash(kinds, candidates)),
			"use this instead only if all are cash: some rows name two accounts, and would lose one")
	}
}

// splitCash divides the named kinds into deposits and withdrawals.
func (d *draft) splitCash(kinds *profile, names []string) (in, out []string) {
	for _, kind := range names {
		if cell.IsWithdrawal(kind) || d.onlyLeaves(kinds, kind) {
			out = append(out, kind)
		} else {
			in = append(in, kind)
		}
	}
	return in, out
}

// cashLine formats the "cash" key from the deposit kinds (in) and withdrawal kinds (out).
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

package convert

import (
	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// recordCash counts p, a row of the period, under its kind if it has no payer or is a withdrawal.
func (b *booker) recordCash(p payment, paidOut bool) {
	switch k := &b.kinds.list[p.kind]; {
	case paidOut && !k.cashOut && !b.row.layout.AllCash:
		k.debits++
	case p.source != 0:
	case p.flags&notCash != 0 && p.destination != 0:
		k.asIncome++
	case p.destination != 0:
		k.asCash++
	case k.cashIn || k.cashOut:
		k.withoutAccount++
		b.findings.cashWithoutAccount.add(b.row)
	}
}

// doubtCash records a doubt if the kinds that count as cash deposits are not those whose names say
// so. It affects the initial scores.
func (n *network) doubtCash() {
	var assumed, missed, skipped []string
	for _, k := range n.kinds.list {
		isDeposit := cell.IsCashDeposit(k.name)
		isOnOtherSide := k.withoutAccount > 0 || k.debits >= 10 // a small statement may lack deposits by chance
		switch {
		case k.asCash > 0 && !k.cashIn && !isDeposit && k.name != "":
			assumed = append(assumed, k.name)
		case k.asIncome+k.withoutAccount > 0 && !k.cashIn && isDeposit:
			missed = append(missed, k.name)
		// A kind that also has deposits is on the other side in its withdrawals.
		case isOnOtherSide && k.cashIn && !k.cashOut && k.asCash == 0 && !cell.IsWithdrawal(k.name):
			skipped = append(skipped, k.name)
		}
	}
	add := func(kinds []string, summary, remedy string) {
		if kinds != nil {
			n.doubt(config.CashKinds, summary, "the kinds "+ledger.QuoteAll(kinds)+"; "+remedy)
		}
	}
	add(assumed, "all money without a payer counts as cash, whatever its kind",
		"list the kinds that are cash deposits under cash.in, or write cash: {in: [cash]} if there are none")
	add(missed, "money that looks like cash deposits raises no score",
		"add deposits to cash.in, and withdrawals to cash.out")
	add(skipped, "no row of a kind under cash.in has its account on the expected side, so all are skipped",
		"if they are withdrawals, add them to cash.out; otherwise export all deposits with the account on one side, "+
			"and name that side as cash.account, or correct the direction of a statement")
}

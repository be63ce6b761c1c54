package convert

import (
	"cmp"
	"fmt"

	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// payeeSums holds the money of one kind in a table of payers and payees, apart from cash.
type payeeSums struct {
	named, lost float64 // with and without a payee
	lostRows    tally
}

// recordPayee adds p, a payment of the period, to its kind's sums if the row is from a table of
// payers and payees and is not cash.
func (b *booker) recordPayee(p payment) {
	k, l := &b.kinds.list[p.kind], b.row.layout
	if b.row.has(columns.Account) || k.cashIn || k.cashOut || (p.source == 0 && p.flags&notCash == 0) {
		return
	}
	for len(l.payees) <= int(p.kind) {
		l.payees = append(l.payees, payeeSums{})
	}
	if sums := &l.payees[p.kind]; p.destination == 0 {
		sums.lost += p.amount.float()
		sums.lostRows.add(b.row)
	} else {
		sums.named += p.amount.float()
	}
}

// doubtPayees records a doubt if over a tenth of l's money has no payee. It omits the kinds that
// never have one, such as card purchases.
func (n *network) doubtPayees(l *layout) {
	var all payeeSums
	for _, sums := range l.payees {
		if sums.named == 0 && l.Transactions.Kind != "" {
			continue
		}
		all.named += sums.named
		all.lost += sums.lost
		all.lostRows.count += sums.lostRows.count
		all.lostRows.first = cmp.Or(all.lostRows.first, sums.lostRows.first)
	}
	if 9*all.lost > all.named {
		n.doubtRows(config.LostPayees, "over a tenth of the money is in rows without a payee, which are dropped",
			all.lostRows, fmt.Sprintf("they have %.2f of %.2f, so fill in the column %s%s, or map another one as "+
				"transactions.destination; if they are withdrawals, list their kind under cash.out",
				all.lost, all.lost+all.named, ledger.Quote(l.Transactions.Destination), n.ofSource(l)))
	}
}

package convert

import (
	"slices"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
)

// findMirroredKinds marks the kinds of which most rows in the period mirror an earlier payment. It
// must run before the payments are netted.
//
// The journal may already have added up the rows of one day, kind and pair of accounts. These are
// compared by their mean.
func (n *network) findMirroredKinds() {
	kinds := n.kinds.list
	if len(kinds) == 1 { // only the unnamed kind
		return
	}
	balance := make([]int, len(kinds)) // mirroring rows minus other rows
	byPair.resort(n.journal.payments)
	for pair := range pairsIn(n.journal.payments) {
		for _, r := range pair {
			if r.flags&reverses != 0 || !n.journal.window.covers(r.day) {
				continue
			}
			mirrors := func(p payment) bool { return isMirror(&r, &p, kinds[r.kind].mayReverse) }
			if slices.ContainsFunc(upTo(pair, r.day), mirrors) {
				balance[r.kind] += int(r.rows)
			} else {
				balance[r.kind] -= int(r.rows)
			}
		}
	}
	for _, l := range n.layouts {
		for _, c := range l.surveyed {
			for text, v := range c.byText {
				if kind := l.kindOf[text]; c.isKind && kind != 0 && balance[kind] > 0 {
					v.isMirrored = true
					v.isAccepted = c.accepts(text, cell.Reversed)
				}
			}
		}
	}
}

// isMirror reports whether r sends back the amount of p, an earlier payment of another kind between
// the same accounts. isNamed says that r's kind may mean a reversal. Such a row may also keep the
// payer and payee of p, or lack one of them.
func isMirror(r, p *payment, isNamed bool) bool {
	sendsBack := p.source != r.source && r.source != 0 && r.destination != 0
	return p.kind != r.kind && (sendsBack || isNamed) && p.flags&reverses == 0 &&
		p.amount/money(p.rows) == r.amount/money(r.rows)
}

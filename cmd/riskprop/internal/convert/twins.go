package convert

import (
	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
)

// mergeTwins merges accounts that a party treats as one because their ids differ only in case, such
// as ac100 and AC100. The merged account has the upper-case id, unless a customer list has only the
// other. An id without a twin keeps its spelling.
func (n *network) mergeTwins(problems *ledger.Problems) {
	t := n.accounts
	var moved []uint32
	for from, a := range t.all {
		upper := cell.CanonicalID(a.id)
		if upper == a.id || n.banks.standIn[a.bank] || !n.mustMerge(a.bank) {
			continue
		}
		to := t.known.get(n.banks.respelled(a, upper))
		if to == 0 {
			continue
		}
		pair := ledger.Quote(a.id) + " and " + ledger.Quote(upper)
		n.findings.twinIDs.addAt("the form " + pair)
		values, lowerListed := t.listed[from]
		upperValues, upperListed := t.listed[to]
		switch {
		case lowerListed && !upperListed:
			from, to = to, from
		case lowerListed && values != upperValues:
			problems.Addf("%s are one account, but the accounts table gives them different values: "+
				"keep only one row", pair)
		case lowerListed:
			t.list[from].cash = 0 // count the own funds of both rows once
		}
		if moved == nil {
			moved = make([]uint32, len(t.list))
			for i := range moved {
				moved[i] = uint32(i)
			}
		}
		moved[from] = to
		t.merge(from, to)
	}
	if moved != nil {
		n.journal.renumber(moved)
	}
}

// mustMerge reports whether the converter has to merge twins at bank. In a pooled file it always
// does, since twins can be at different synthetic banks. In one bank's export it does so only at
// that bank, since a party refuses twins in accounts.csv. A party merges the other twins itself.
// Merging them here could change how payments are summed and netted, and monthly can recover a
// stored month only if the export yields the same data again.
func (n *network) mustMerge(bank uint32) bool {
	return n.banks.own == "" || n.banks.names[bank] == n.banks.own
}

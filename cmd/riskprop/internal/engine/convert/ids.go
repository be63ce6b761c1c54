package convert

import (
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// lists reports whether a set of the mapping has a value.
func lists(set map[string]bool, text string) bool {
	if len(set) == 0 {
		return false
	}
	text = config.FoldValue(text)
	return set[text] || set[cell.AsWhole(text)]
}

// checkID notes a new id that may stand for no account, or may be a number that was mangled.
func (t *table) checkID(id string) {
	_, fraction := cell.CutFraction(id)
	switch repeated := strings.Trim(id, id[:1]) == ""; {
	case repeated && len(id) >= 6 && strings.Contains("9Xx", id[:1]), repeated && id[0] == '0', id == "-1":
		if t.preset == "" { // simulators number their accounts from 0
			t.left.dummies.addValue(t, id)
		}
	case cell.AsWhole(id) != id:
		t.left.floats.addValue(t, id)
	case fraction != "" && !t.subaccounts && !t.givesUp():
		t.subaccounts = true
	}
}

// findPadded notes the ids that another id at the same bank equals but for leading zeros.
func (n *network) findPadded() {
	for _, a := range n.all {
		for id := a.id; strings.HasPrefix(id, "0"); {
			id = id[1:]
			if n.known.get(key{a.bank, id}) != 0 {
				n.left.padded.addAt("the form " + ledger.Quote(a.id) + " and " + ledger.Quote(id))
			}
		}
	}
}

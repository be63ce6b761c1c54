package prepare

import (
	"strings"

	"riskprop/party/config"
	"riskprop/party/ledger"
)

// cutFraction splits a decimal number such as 41.0. Other text has no fraction.
func cutFraction(text string) (whole, fraction string) {
	rest := strings.TrimLeft(text, "0123456789")
	if len(rest) < 2 || rest == text || rest[0] != '.' && rest[0] != ',' || strings.Trim(rest[1:], "0123456789") != "" {
		return text, ""
	}
	return text[:len(text)-len(rest)], rest[1:]
}

// asWhole returns 9 for 9.0, as data frames write the numbers of a column that has an empty cell.
// Other text stays as it is.
func asWhole(text string) string {
	if whole, fraction := cutFraction(text); strings.Trim(fraction, "0") == "" {
		return whole
	}
	return text
}

// lists reports whether a set of the mapping has a value.
func lists(set map[string]bool, text string) bool {
	if len(set) == 0 {
		return false
	}
	text = config.FoldValue(text)
	return set[text] || set[asWhole(text)]
}

// checkID notes a new id that may stand for no account, or may be a number that was mangled.
func (t *table) checkID(id string) {
	_, fraction := cutFraction(id)
	switch repeated := strings.Trim(id, id[:1]) == ""; {
	case repeated && len(id) >= 6 && strings.Contains("9Xx", id[:1]), repeated && id[0] == '0', id == "-1":
		if t.preset == "" { // simulators number their accounts from 0
			t.left.dummies.addValue(t, id)
		}
	case asWhole(id) != id:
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

package config

import (
	"fmt"
	"strconv"

	"riskprop/schema"
)

// ceilings reads max_accounts as a mapping from member to number.
func (m *mapping) ceilings() map[string]int {
	ceilings := make(map[string]int)
	for _, entry := range entries(m.fields["max_accounts"]) {
		name, _ := plain(entry.Key)
		text, _ := plain(entry.Value)
		number, _ := strconv.Atoi(text)
		at := entry.Key.GetToken()
		switch err := schema.ValidateName(name); {
		case number < 1 || number > schema.MaxAccounts || strconv.Itoa(number) != text:
			m.doc.fail(at, fmt.Sprintf("max_accounts: give each member a whole number from 1 to %d, "+
				"in digits only and without separators, as in alice: 50000", schema.MaxAccounts))
		case err != nil:
			m.doc.fail(at, "max_accounts: "+err.Error())
		case ceilings[name] > 0:
			m.doc.fail(at, "max_accounts."+name+" appears twice: remove one")
		}
		ceilings[name] = number
	}
	return ceilings
}

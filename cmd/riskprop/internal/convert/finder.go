package convert

import (
	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
)

// accountFinder looks up accounts by id, with or without their bank. For one bank's export, it has
// only that bank's accounts.
type accountFinder struct {
	accounts *accountTable
	banks    *bankTable

	first  *index            // first account with each canonical id; the keys have no bank
	later  *index            // other accounts with that id, by bank and canonical id
	second map[uint32]uint32 // for an account in first, an account at another bank with the same id
}

func newAccountFinder(accounts *accountTable, banks *bankTable) *accountFinder {
	f := &accountFinder{accounts, banks, newIndex(), newIndex(), make(map[uint32]uint32)}
	for i, a := range accounts.all {
		if banks.own != "" && banks.names[a.bank] != banks.own {
			continue
		}
		id := cell.CanonicalID(a.id)
		first := f.first.get(key{id: id})
		if first == 0 {
			f.first.add(key{id: id}, i)
		} else if accounts.bankAt[first] != a.bank {
			f.later.add(key{a.bank, id}, i)
			f.second[first] = i
		}
	}
	return f
}

// find returns the index of the named account, or 0 if there is none. name.ID must be canonical. If
// name.Bank is empty and several banks have the id, other is the index of another such account.
func (f *accountFinder) find(name ledger.Endpoint) (account, other uint32) {
	first := f.first.get(key{id: name.ID})
	bank, known := f.banks.byName[name.Bank]
	switch {
	case name.Bank == "":
		return first, f.second[first]
	case !known:
		return 0, 0
	case f.accounts.bankAt[first] == bank:
		return first, 0
	}
	return f.later.get(key{bank, name.ID}), 0
}

// has reports whether text, the content of a cell, is the id of an account.
func (f *accountFinder) has(text string) bool {
	return f.first.get(key{id: cell.CanonicalID(cell.NormalAccountID(text))}) != 0
}

// hasBank reports whether text, the content of a cell, identifies a bank of the payments.
func (f *accountFinder) hasBank(text string) bool {
	_, known := f.banks.byName[f.banks.nameOf(text)]
	return known
}

// bankOf returns the name of an account's bank.
func (f *accountFinder) bankOf(account uint32) string {
	return f.banks.names[f.accounts.bankAt[account]]
}

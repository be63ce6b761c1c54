package ledger

import "cmp"

func readFiles(rules Rules, bank string, banks []string, accounts, transactions File) (*Ledger, error) {
	return Files{Accounts: accounts, Transactions: transactions}.Read(rules, bank, banks)
}

func readLabels(l *Ledger, f File) (Labels, error) {
	j := ReadJournal(f, JournalFormat{})
	return j.Labels(l), cmp.Or(j.Err(), j.DateErr())
}

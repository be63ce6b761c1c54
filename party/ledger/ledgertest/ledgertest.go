// Package ledgertest reads small ledgers and labels in tests.
package ledgertest

import "riskprop/party/ledger"

// Rules returns the default rules of protocol 4, under which ids are used verbatim.
func Rules() ledger.Rules { return ledger.Rules{OwnFunds: true, Outside: true} }

// Read is like [ledger.Files.Read], without a margin file.
func Read(rules ledger.Rules, bank string, banks []string, accounts, transactions ledger.File) (*ledger.Ledger, error) {
	return ledger.Files{Accounts: accounts, Transactions: transactions}.Read(rules, bank, banks)
}

// Labels reads the labels of l's accounts from f, which has the default columns.
func Labels(l *ledger.Ledger, f ledger.File) (ledger.Labels, error) {
	j := ledger.ReadJournal(f, ledger.JournalFormat{})
	return j.Labels(l), j.Err()
}

package riskprop

import (
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Data is a bank's accounts and payments. [Dir] implements it, and so does [ledger.Files], for CSV
// text in memory.
type Data interface {
	// Read returns the ledger of bank, which is one of banks, under the rules of a session.
	Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error)
}

// Dir is a bank's folder, with accounts.csv, transactions.csv, and optionally margin.csv and
// labels.csv.
type Dir string

// Read implements [Data].
func (d Dir) Read(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	files, err := config.ReadBank(string(d))
	if err != nil {
		return nil, err
	}
	return files.Read(rules, bank, banks)
}

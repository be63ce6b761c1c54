// Package exampledata provides synthetic bank data. [Folders] returns a small three-bank example,
// which README.md describes. [Random] generates networks of any size, and [World.Generate]
// generates networks with labelled money launderers.
//
// The tests generate the files of the example. Each bank has a folder in the source tree with
// accounts.csv and transactions.csv, which are embedded, and with expected.csv, which contains the
// scores after 3 iterations per period with δ = 0.8.
//
// Amounts and initial scores are generated with integer arithmetic, so the same seed gives the same
// bytes on every 64-bit machine. The data do not describe real persons.
//
// A program needs only [Folders] and [Folder], which provide the example. The rest is for
// riskprop's own commands. Programs should use [riskprop/party/riskprop].
package exampledata

import "embed"

// The files are named, so that a user's own files in these folders do not enter the binary.
//
//go:embed alice/accounts.csv alice/transactions.csv
//go:embed bob/accounts.csv bob/transactions.csv
//go:embed charlie/accounts.csv charlie/transactions.csv
var files embed.FS

// Folder contains the data of one bank.
type Folder struct {
	Bank                   string
	Accounts, Transactions []byte // CSV files
	Labels                 []byte // CSV file that lists the launderers; nil if they are unknown
}

// Folders returns the embedded folders, sorted by the name of the bank.
func Folders() []Folder {
	entries, err := files.ReadDir(".")
	must(err)
	folders := make([]Folder, len(entries))
	for i, entry := range entries {
		f := Folder{Bank: entry.Name()}
		f.Accounts, err = files.ReadFile(f.Bank + "/accounts.csv")
		must(err)
		f.Transactions, err = files.ReadFile(f.Bank + "/transactions.csv")
		must(err)
		folders[i] = f
	}
	return folders
}

// must panics if err is not nil. It is for operations on embedded files or constant arguments,
// which cannot fail.
func must(err error) {
	if err != nil {
		panic("exampledata: " + err.Error())
	}
}

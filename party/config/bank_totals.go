package config

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"riskprop/party/ledger/tabular"
	"riskprop/party/store"
)

// CheckComplete returns an error if the data folder dir is known to be truncated. Call it before
// computing a new result. A stored result remains valid for the data that it was computed from.
func CheckComplete(dir string) error {
	return checkFiles(dir, store.AccountsFile, store.TransactionsFile, store.MarginFile)
}

// FolderWarnings returns the warnings from [IgnoredFiles]. It also warns of truncation like
// [CheckComplete], including in files that do not affect the scores.
func FolderWarnings(dir string) []string {
	warnings := IgnoredFiles(dir)
	if err := checkFiles(dir, store.DataFiles...); err != nil {
		return append(warnings, err.Error())
	}
	return warnings
}

// checkFiles returns an error if one of the named files is shorter than "riskprop monthly" wrote
// it, or if the transactions have a different size and less money than "riskprop prepare" recorded.
func checkFiles(dir string, names ...string) error {
	if err := store.CheckData(dir, names...); err != nil {
		return fmt.Errorf("%w: run riskprop monthly with that --month to rebuild them, or restore them from a backup",
			err)
	}
	path := filepath.Join(dir, store.TransactionsFile)
	totals := store.ReadTotals(filepath.Clean(dir))
	written := totals.WrittenMoney()
	if info, err := os.Stat(path); err != nil || written <= 0 || info.Size() == totals.Written.Bytes {
		return nil
	}
	money, err := sumPayments(path)
	tolerance := 0.005 + 1e-9*written             // allow for rounding errors
	if err != nil || money >= written-tolerance { // an invalid file is reported when the ledger is read
		return nil
	}
	return fmt.Errorf("%s is missing %.3g %% of the money that %s records, so it may be truncated: "+
		"restore the file or prepare the export again; if you removed rows on purpose, delete %[3]s",
		path, 100*(1-money/written), store.TotalsFile)
}

// sumPayments adds up the amounts in a transactions file, except for withdrawals. It skips an
// invalid last row, which a cut within a line leaves behind.
func sumPayments(path string) (sum float64, err error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	r, err := tabular.NewReader(path, file, tabular.Options{IsHeader: tabular.HasColumns("id_destination", "amount")})
	if errors.Is(err, tabular.ErrEmpty) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	payee, amount := tabular.Column(r.Header, "id_destination"), tabular.Column(r.Header, "amount")
	if payee < 0 || amount < 0 {
		return 0, fmt.Errorf("%s: a column is missing", path)
	}
	r.Use(payee, amount)
	r.Keys(payee)
	for err := r.Next(); err != io.EOF; err = r.Next() {
		var number tabular.Number
		if err == nil {
			number, err = r.Number(amount)
		}
		if err != nil && r.Next() != io.EOF {
			return 0, err
		}
		if err == nil && r.Row[payee] != "" {
			value, _ := strconv.ParseFloat(number.String(), 64) // r.Number has already validated the syntax
			sum += value
		}
	}
	return sum, nil
}

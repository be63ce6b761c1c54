package config

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"riskprop/party/ledger/tabular"
	"riskprop/party/store"
)

// FolderWarnings returns the warnings from [IgnoredFiles]. It also warns if a file that "riskprop
// monthly" wrote to dir is missing or truncated, or if the transactions file has a different size
// and a lower total amount than "riskprop prepare" recorded. Users may edit that command's output,
// so the difference is not an error.
func FolderWarnings(dir string) []string {
	warnings := IgnoredFiles(dir)
	if err := store.CheckData(dir, store.DataFiles...); err != nil {
		return append(warnings, err.Error()+", so results may be incomplete: "+
			"run riskprop monthly with that --month to rebuild them, or restore them from a backup")
	}
	path := filepath.Join(dir, store.TransactionsFile)
	totals := store.ReadTotals(filepath.Clean(dir))
	written := totals.WrittenMoney()
	if info, err := os.Stat(path); err != nil || written <= 0 || info.Size() == totals.Written.Bytes {
		return warnings
	}
	money, err := sumPayments(path)
	tolerance := 0.005 + 1e-9*written             // allow for rounding errors
	if err != nil || money >= written-tolerance { // an invalid file is reported when the ledger is read
		return warnings
	}
	return append(warnings, fmt.Sprintf("%s is missing %.3g %% of the money that %s records, so it may be truncated: "+
		"unless you removed rows on purpose, restore the file or prepare the export again",
		path, 100*(1-money/written), store.TotalsFile))
}

// sumPayments adds up the amounts in a transactions file, except for withdrawals.
func sumPayments(path string) (sum float64, err error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	r, err := tabular.NewReader(path, file, tabular.Options{IsHeader: tabular.HasColumns("id_destination", "amount")})
	if err != nil {
		return 0, err
	}
	payee, amount := tabular.Column(r.Header, "id_destination"), tabular.Column(r.Header, "amount")
	if payee < 0 || amount < 0 {
		return 0, fmt.Errorf("%s: a column is missing", path)
	}
	r.Use(payee, amount)
	for err := r.Next(); err != io.EOF; err = r.Next() {
		if err != nil {
			return 0, err
		}
		number, err := r.Number(amount)
		if err != nil {
			return 0, err
		}
		if r.Row[payee] != "" {
			value, _ := strconv.ParseFloat(number.String(), 64) // r.Number has already validated the syntax
			sum += value
		}
	}
	return sum, nil
}

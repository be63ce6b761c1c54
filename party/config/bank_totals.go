package config

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"riskprop/bus/disk"
	"riskprop/party/ledger/tabular"
)

// FolderWarnings returns the warnings of [IgnoredFiles] for a bank's folder, and one more if its
// transactions have lost payments since prepare wrote them. That is no error, because users may
// edit the file.
// It is exported for riskprop's own commands.
func FolderWarnings(dir string) []string {
	warnings := IgnoredFiles(dir)
	path := filepath.Join(dir, TransactionsFile)
	written := readWrittenTotals(dir)
	if info, err := os.Stat(path); err != nil || written.Money <= 0 || info.Size() == written.Bytes {
		return warnings
	}
	money, err := sumPayments(path)
	tolerance := 0.005 + 1e-9*written.Money             // for rounding
	if err != nil || money >= written.Money-tolerance { // the ledger's reader reports a bad file
		return warnings
	}
	return append(warnings, fmt.Sprintf("%s is missing %.3g %% of the money that %s records, so it may be truncated: "+
		"unless you removed rows on purpose, restore the file or prepare the export again",
		path, 100*(1-money/written.Money), TotalsFile))
}

// writtenTotals describes the transactions file that prepare wrote. A field is 0 if it is unknown.
type writtenTotals struct {
	Bytes int64
	Money float64
}

func readWrittenTotals(dir string) writtenTotals {
	var totals struct {
		Written     *writtenTotals
		Rows, Money struct{ Kept float64 }
		Daily       []float64
	}
	text, _ := disk.ReadText(filepath.Join(dir, TotalsFile)) // the file is optional
	if err := json.Unmarshal(text, &totals); err != nil {
		return writtenTotals{}
	}
	if totals.Written != nil {
		return *totals.Written
	}
	// Up to 0.5.0, only the money of the whole export was recorded. It is this bank's if the daily
	// counts, which are per bank, cover all rows.
	rows := 0.0
	for _, count := range totals.Daily {
		rows += count
	}
	if rows != totals.Rows.Kept {
		return writtenTotals{}
	}
	return writtenTotals{Money: totals.Money.Kept}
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
			value, _ := strconv.ParseFloat(number.String(), 64) // a parsed number is well-formed
			sum += value
		}
	}
	return sum, nil
}

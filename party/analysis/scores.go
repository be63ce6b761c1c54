package analysis

import (
	"bytes"
	"encoding/csv"
	"os"
	"strconv"

	"riskprop/party/ledger"
)

// decimals are those of a score in scores.csv.
const decimals = 12

// Columns returns the header of scores.csv.
func Columns() []string {
	return []string{"id", "initial_score", "risk_score", "rise", "rank", "rank_alone", "percentile", "part_self", "part_own_bank",
		"part_other_banks", "foreign_payers", "main_payer_bank", "main_payer_share", "list"}
}

// format returns scores.csv.
func format(accounts []Account) []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out) // writing to a bytes.Buffer never fails
	w.Write(Columns())
	for _, a := range accounts {
		w.Write(a.Row())
	}
	w.Flush()
	return out.Bytes()
}

// Row returns the line of the account in scores.csv.
func (a Account) Row() []string {
	row := []string{ledger.Escape(a.ID), exact(a.Initial), exact(a.Final), exact(a.Rise()), strconv.Itoa(a.Rank), strconv.Itoa(a.RankAlone),
		strconv.FormatFloat(a.Percentile, 'f', 2, 64), exact(a.Self), exact(a.OwnBank), exact(a.OtherBanks),
		strconv.Itoa(a.ForeignPayers), ledger.Escape(a.MainBank), strconv.FormatFloat(a.MainShare, 'f', 4, 64), string(a.List)}
	if a.Withheld {
		for _, column := range []int{2, 3, 4, 6, 9} { // what would tell the score
			row[column] = ""
		}
	}
	if a.MainBank == "" {
		row[12] = ""
	}
	return row
}

func exact(x float64) string { return strconv.FormatFloat(x, 'f', decimals, 64) }

// ReadScores reads the results of one bank.
func ReadScores(path string) ([]ledger.Score, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return ledger.ParseScores(ledger.File{Name: path, Data: text})
}

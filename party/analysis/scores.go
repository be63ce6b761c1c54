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

// Row returns the line of the account in scores.csv. What would tell a withheld score is empty.
func (a Account) Row() []string {
	cell := func(x float64, decimals int, known bool) string {
		if !known {
			return ""
		}
		return strconv.FormatFloat(x, 'f', decimals, 64)
	}
	open := !a.Withheld
	return append(a.Score.Row(), cell(a.Rise(), decimals, open), cell(float64(a.Rank), 0, open), strconv.Itoa(a.RankAlone),
		cell(a.Percentile, 2, open), cell(a.Self, decimals, true), cell(a.OwnBank, decimals, true), cell(a.OtherBanks, decimals, open),
		strconv.Itoa(a.ForeignPayers), ledger.Escape(a.MainBank), cell(a.MainShare, 4, a.MainBank != ""), string(a.List))
}

// ReadScores reads the results of one bank.
func ReadScores(path string) ([]ledger.Score, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return ledger.ParseScores(ledger.File{Name: path, Data: text})
}

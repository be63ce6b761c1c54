package analysis

import (
	"bytes"
	"encoding/csv"
	"io"
	"slices"
	"strconv"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// decimals is the number of decimal places for scores in scores.csv.
const decimals = 12

// column is a column of scores.csv.
type column struct {
	name string
	cell func(*Account) string
}

// firstColumns are the leading columns for both scoring methods.
var firstColumns = []column{
	{"id", func(a *Account) string { return ledger.Escape(a.ID) }},
	{"initial_score", func(a *Account) string { return number(a.Initial, decimals) }},
	{"risk_score", func(a *Account) string { return a.unlessWithheld(a.Final, decimals) }},
	{"rise", func(a *Account) string { return a.unlessWithheld(a.Rise(), decimals) }},
	{"rank", func(a *Account) string { return a.unlessWithheld(float64(a.Rank), 0) }},
	{"rank_alone", func(a *Account) string { return strconv.Itoa(a.RankAlone) }},
	{"percentile", func(a *Account) string { return a.unlessWithheld(a.Percentile, 2) }},
	{"part_self", func(a *Account) string { return number(a.Self, decimals) }},
	{"part_own_bank", func(a *Account) string { return number(a.OwnBank, decimals) }},
	{"part_other_banks", func(a *Account) string { return a.unlessWithheld(a.OtherBanks, decimals) }},
	{"foreign_payers", func(a *Account) string { return strconv.Itoa(a.ForeignPayers) }},
	{"main_payer_bank", func(a *Account) string { return ledger.Escape(a.MainBank) }},
	{"main_payer_share", func(a *Account) string {
		if a.MainBank == "" {
			return ""
		}
		return number(a.MainShare, 4)
	}},
	{"list", func(a *Account) string { return string(a.List) }},
}

// amountColumns are the trailing columns for both scoring methods.
var amountColumns = []column{
	{"amount_in", func(a *Account) string { return a.In.String() }},
	{"amount_out", func(a *Account) string { return a.Out.String() }},
}

var flowColumns = slices.Concat(firstColumns, amountColumns)

var basisColumn = column{"basis", func(a *Account) string { return string(a.Basis()) }}

// alertShareColumns are the columns for the flow method with alert_share.
var alertShareColumns = slices.Concat(firstColumns, []column{basisColumn}, amountColumns)

var neighbourhoodColumns = slices.Concat(firstColumns, []column{
	{"g", func(a *Account) string { return a.unlessWithheld(a.G, decimals) }},
	{"priority", func(a *Account) string { return a.unlessWithheld(a.Priority(), decimals) }},
	basisColumn,
}, amountColumns)

func number(x float64, decimals int) string { return strconv.FormatFloat(x, 'f', decimals, 64) }

// unlessWithheld formats x, or returns "" if a's score is withheld, since x would reveal it.
func (a *Account) unlessWithheld(x float64, decimals int) string {
	if a.Withheld {
		return ""
	}
	return number(x, decimals)
}

func (a Account) columns() []column {
	if a.neighbourhood {
		return neighbourhoodColumns
	}
	if a.limited {
		return alertShareColumns
	}
	return flowColumns
}

// Columns returns the scores.csv columns common to both methods; see [Account.Header].
func Columns() []string { return Account{}.Header() }

// Header returns the scores.csv column names that correspond to [Account.Row].
func (a Account) Header() []string {
	var names []string
	for _, c := range a.columns() {
		names = append(names, c.name)
	}
	return names
}

// Row returns the account's row in scores.csv. Cells that would reveal a withheld score are empty.
func (a Account) Row() []string { return a.appendRow(nil) }

func (a *Account) appendRow(row []string) []string {
	for _, c := range a.columns() {
		row = append(row, c.cell(a))
	}
	return row
}

// writeScores writes scores.csv.
func writeScores(to io.Writer, run Run, accounts []Account) error {
	header := Account{neighbourhood: run.Rules.Neighbourhood, limited: run.AlertShare > 0}.Header()
	if err := csv.NewWriter(to).WriteAll([][]string{header}); err != nil {
		return err
	}
	const chunkSize = 256
	for _, text := range parallel.Ordered((len(accounts)+chunkSize-1)/chunkSize, 32, func(i int) []byte {
		return formatRows(accounts[i*chunkSize : min(len(accounts), (i+1)*chunkSize)])
	}) {
		if _, err := to.Write(text); err != nil {
			return err
		}
	}
	return nil
}

func formatRows(accounts []Account) []byte {
	var out bytes.Buffer
	out.Grow(220 * len(accounts))
	w := csv.NewWriter(&out) // writing to a bytes.Buffer never fails
	var row []string
	for i := range accounts {
		row = accounts[i].appendRow(row[:0])
		w.Write(row)
	}
	w.Flush()
	return out.Bytes()
}

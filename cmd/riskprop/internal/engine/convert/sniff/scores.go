package sniff

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// ScoreListOptions returns the options for opening a list of suspects or scores, which may have no
// header. isAccount reports whether a cell is the id of an account in the payments.
func ScoreListOptions(isAccount func(string) bool) tabular.Options {
	isHeader := func(row []string) bool {
		isColumnName := func(text string) bool {
			name := tabular.Fold(text)
			return holderRole.whole(name) || (len(row) > 1 && !hasDigit(name) && scoreRole.fits(name))
		}
		return slices.ContainsFunc(row, isColumnName) && !slices.ContainsFunc(row, isAccount) &&
			!tabular.LooksLikeData(row)
	}
	return tabular.Options{IsHeader: isHeader, Headerless: func(row []string) bool {
		return !isHeader(row) && (slices.ContainsFunc(row, isAccount) || slices.ContainsFunc(row, hasDigit))
	}}
}

// NamesScore reports whether a column name suggests a score.
func NamesScore(name string) bool { return scoreRole.fits(tabular.Fold(name)) }

// ScoreListFields locates the columns [columns.ListID], [columns.ListBank] and [columns.ListScore]
// of a list of suspects or scores, given its header and first row. A missing column has the index
// -1. isBank reports whether a cell identifies a bank in the payments. guesses describes each
// choice that the header does not confirm.
//
// Columns are chosen by name if possible. Otherwise the bank is recognized by its value, the id is
// the first remaining column, and the score is the only one that remains after that.
func ScoreListFields(header, row []string, isBank func(string) bool) (fields []int, guesses []string, err error) {
	headerless := header[0] == "column 1"
	var free []int // fields without a role, except those left by a leading or trailing delimiter
	for field, name := range header {
		if name != "" && (!headerless || row[field] != "") {
			free = append(free, field)
		}
	}
	fields = []int{columns.ListID: -1, columns.ListBank: -1, columns.ListScore: -1}
	var ambiguous error
	// assign gives column the free field that passes test, unless it has one already.
	assign := func(column int, test func(name, value string) bool) {
		found := slices.DeleteFunc(slices.Clone(free), func(field int) bool {
			return !test(tabular.Fold(header[field]), row[field])
		})
		if fields[column] >= 0 || len(found) == 0 {
			return
		}
		if len(found) > 1 && ambiguous == nil {
			ambiguous = fmt.Errorf("cannot choose between the columns %s and %s: remove one, "+
				"or name the right ones account, score and bank",
				ledger.Quote(header[found[0]]), ledger.Quote(header[found[1]]))
		}
		fields[column] = found[0]
		free = slices.DeleteFunc(free, func(field int) bool { return field == found[0] })
	}
	documented := []string{columns.ListID: "account", columns.ListBank: "bank", columns.ListScore: "score"}
	for column, want := range documented {
		assign(column, func(name, _ string) bool { return name == want })
	}
	assign(columns.ListScore, func(name, _ string) bool { return name == "riskscore" })
	assign(columns.ListScore, func(name, _ string) bool { return scoreRole.fits(name) && len(header) > 1 })
	assign(columns.ListID, func(name, value string) bool {
		namesAccounts := accountRole.fits(name) && accountRole.whole(name)
		return namesAccounts || (strings.TrimSuffix(name, "s") == "suspect" && !isFlag(value))
	})
	assign(columns.ListID, func(name, _ string) bool { return name == "id" })
	assign(columns.ListID, func(name, _ string) bool { return holderRole.fits(name) })
	assign(columns.ListBank, func(_, value string) bool { return len(header) > 1 && isBank(value) && !isNumber(value) })
	assign(columns.ListBank, func(name, _ string) bool { return listBankRole.fits(name) })
	if fields[columns.ListID] < 0 {
		if len(free) == 0 {
			return nil, nil, errors.New("no column has the account ids: add one, and name it account")
		}
		fields[columns.ListID], free = free[0], free[1:]
		guesses = append(guesses, "the ids under "+ledger.Quote(header[fields[columns.ListID]]))
	}
	if headerless && len(free) > 1 {
		return nil, nil, errors.New("the list has too many columns to do without a header: " +
			"list one id on each line, or add a header with the names account, score and bank")
	}
	// A column of flags or larger numbers is taken as the score too, so that it is refused.
	// Ignoring it would turn the accounts that it clears into suspects.
	if fields[columns.ListScore] < 0 && len(free) == 1 {
		value := row[free[0]]
		if _, err := tabular.ParseScore(value); err == nil || isFlag(value) || headerless {
			fields[columns.ListScore] = free[0]
			guesses = append(guesses, "the scores under "+ledger.Quote(header[free[0]]))
		}
	}
	if headerless {
		guesses = nil // the order of the columns is documented
	}
	return fields, guesses, ambiguous
}

package convert

import (
	"fmt"
	"regexp"

	"riskprop/party/ledger"
)

// alikeErrors is the first of several errors that differ only in their line and values.
type alikeErrors struct {
	error
	more int
}

func (e *alikeErrors) Unwrap() error { return e.error }

func (e *alikeErrors) Error() string {
	if e.more == 0 {
		return e.error.Error()
	}
	return fmt.Sprintf("%v (further rows like it: %d)", e.error, e.more)
}

// variablePart matches the numbers in a message, and the quoted values that do not name a column.
var variablePart = regexp.MustCompile(`\d+(\.\d+)?|(found|account) "(\\.|[^"\\])*"…?`)

// alikeProblems holds the errors of one table, by their text without the variable parts.
type alikeProblems map[string]*alikeErrors

// add adds err to problems, unless it only needs to be counted as a repetition.
func (all alikeProblems) add(problems *ledger.Problems, err error) {
	key := variablePart.ReplaceAllString(err.Error(), "")
	if first := all[key]; first != nil {
		first.more++
		return
	}
	all[key] = &alikeErrors{error: err}
	problems.Add(all[key])
}

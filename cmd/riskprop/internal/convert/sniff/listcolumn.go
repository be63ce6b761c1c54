package sniff

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger/tabular"
)

// These functions test column names that tabular.Fold has normalized.
var (
	// namesVerdict matches names that judge the account, such as is_fraud. It omits facts such as
	// "sanctioned", since an account can be a suspect without them.
	namesVerdict = cell.Matcher(`^(is|ist|has|was)?(known|confirmed|aml)?(money)?` +
		`(fraud(e|ulent|ster)?|launder(er|ing)?|suspect(ed)?|suspici(ous|on)|mule|illicit|phish(er|ing)?|scam(mer)?|` +
		`malicious|flagged|verdae?cht(ig)?|betrug|geldwae?sche|witwas(sen|ser)|blanchiment|sar|str|aml|bad)` +
		`(account)?(fla?g|ind(icator)?|label|status|yn)?$|^(label|flag|target|class)$`)
	// namesOutcome matches names such as status_id, whose numbers are codes rather than keys.
	namesOutcome = cell.Matcher(`statu|outcome|result|verdict|decision|disposition`)

	// namesRowNumber also matches "#", which folds to the empty string.
	namesRowNumber = cell.Matcher(`^((row|line|seq|s|sr)(no|nr|num|number)?|index|idx|rowid|unnamed0|)$`)
	namesNumber    = cell.Matcher(`^(no|nr|num|number)$`)
	namesID        = cell.Matcher(`(id|no|nr|num|number|ref)$|^(customer|client)$`)
)

var isDigits = cell.Matcher(`^\d+$`)

// listColumn is a column of a list of suspects or scores, with a sample of its values.
type listColumn struct {
	field   int
	name    string   // header name, or the position as in "column 3" if there is none
	folded  string   // header name, normalized by tabular.Fold
	values  []string // value in each sampled row; never empty
	isSpare bool     // the column has no name or, in a list without a header, no first value
}

// sampleList returns the columns of a table with the given header and first rows.
func sampleList(header []string, rows [][]string, headerless bool) (list []*listColumn) {
	for field, name := range header {
		c := &listColumn{field: field, name: cmp.Or(name, fmt.Sprintf("column %d", field+1)), folded: tabular.Fold(name)}
		for _, row := range rows {
			c.values = append(c.values, row[field])
		}
		c.isSpare = name == "" || (headerless && c.values[0] == "")
		list = append(list, c)
	}
	return list
}

// all reports whether every value passes test.
func (c *listColumn) all(test func(string) bool) bool {
	return !slices.ContainsFunc(c.values, func(text string) bool { return !test(text) })
}

// namesAccounts reports whether c's name confirms that it holds the account ids.
func (c *listColumn) namesAccounts() bool {
	listsSuspects := strings.TrimSuffix(c.folded, "s") == "suspect" && !isBlank(c.values[0]) && !isFlag(c.values[0])
	return listsSuspects || (accountRole.fits(c.folded) && accountRole.whole(c.folded))
}

// mayBeFigure reports whether c, though named like a column of accounts, may hold a number of
// accounts or a level of suspicion.
func (c *listColumn) mayBeFigure() bool {
	return c.all(isDigits) && (strings.HasSuffix(c.folded, "accounts") || !accountRole.fits(c.folded))
}

// countsRows reports whether the values, in any order, count up from 0 or 1.
func (c *listColumn) countsRows() bool {
	seen := make(map[string]bool)
	for _, text := range c.values {
		seen[text] = true
	}
	next := 1
	if seen["0"] {
		next = 0
	}
	for range c.values {
		if !seen[strconv.Itoa(next)] {
			return false
		}
		next++
	}
	return true
}

// isRowNumber reports whether c's name says that it numbers the rows. A name such as "nr" may mean
// an account number too, so its values must agree.
func (c *listColumn) isRowNumber() bool {
	return namesRowNumber(c.folded) || (namesNumber(c.folded) && c.countsRows())
}

// isKey reports whether c holds row numbers, case numbers or the like, rather than scores.
func (c *listColumn) isKey() bool {
	if (c.folded == "id" || c.isRowNumber()) && c.countsRows() {
		return true
	}
	// A name such as "valid" only seems to end in id, so a column with a 0 may hold flags.
	return (namesID(c.folded) || namesRowNumber(c.folded)) && c.all(isDigits) && !slices.Contains(c.values, "0")
}

// rivals reports whether c, rather than the column id, may hold the account ids. Most of its rows
// must name different accounts. Numbers such as ages can do so by chance, so for numbers the name
// of one of the two columns must support the choice.
func (c *listColumn) rivals(id *listColumn, isAccount func(string) bool) bool {
	supported := !c.all(isDigits) || namesID(c.folded) || holderRole.fits(c.folded) || id.isRowNumber()
	if !supported || slices.Equal(c.values, id.values) {
		return false
	}
	accounts := slices.DeleteFunc(slices.Clone(c.values), func(text string) bool { return !isAccount(text) })
	slices.Sort(accounts)
	return 2*len(slices.Compact(accounts)) > len(c.values)
}

func (c *listColumn) isVerdict() bool { return namesVerdict(c.folded) }

// harmlessValues returns the test that every value of c must pass for the column to be ignored. It
// returns nil if the sample shows that c may clear an account.
func (c *listColumn) harmlessValues(isAccount func(string) bool) func(string) bool {
	isIndex := c.field == 0 && c.folded == "" // data frames write their row numbers there
	isNeutral := func(text string) bool { return isNeutralText(text) && !isAccount(text) }
	isFirst := func(text string) bool { return tabular.Fold(text) == tabular.Fold(c.values[0]) }
	switch {
	case c.isFreeText():
		return anyText
	case c.all(isEmpty):
		return isEmpty
	case c.all(IsMoment):
		return IsMoment
	case namesOutcome(c.folded), c.all(isCode) && !c.countsRows():
		return nil
	case c.all(isDigits) && (isIndex || (c.isKey() && !c.isSpare)):
		return isDigits
	case len(c.values) > 1 && c.all(isFirst) && isNeutral(c.values[0]):
		return isFirst
	case c.differsInAllRows() && c.all(isNeutral):
		return isNeutral
	}
	return nil
}

// isFreeText reports whether c's name says that its values only identify the account's holder.
func (c *listColumn) isFreeText() bool { return c.folded == "name" || c.folded == "address" }

// differsInAllRows reports whether c has too many different values to sort accounts into classes.
func (c *listColumn) differsInAllRows() bool {
	const few = 5
	return len(c.values) >= few && len(slices.Compact(slices.Sorted(slices.Values(c.values)))) == len(c.values)
}

func isText(text string) bool { return strings.ContainsFunc(text, unicode.IsLetter) }

var hasFraction = cell.Matcher(`(^|[^\d.,])0[.,]\d|\d ?%`)

// lowersNoScore reports whether text is neither a no nor a score below 1.
func lowersNoScore(text string) bool { return isSet(text) || !(isFlag(text) || isScore(text)) }

// isNeutralText reports whether text has words, and is neither a yes, a no, a status nor a score. A
// kind of suspicion, such as "mule", is neutral in a list of suspects.
func isNeutralText(text string) bool {
	isLabel := tabular.ClassifyLabel(text) != tabular.Unknown && !namesVerdict(tabular.Fold(text))
	return isText(text) && !isLabel && !isFlag(text) && !cell.IsListStatus(text) && !hasFraction(text)
}

// isMark reports whether text says yes or no. An empty cell says no.
func isMark(text string) bool {
	label := tabular.ClassifyLabel(text)
	return label == tabular.Positive || label == tabular.Negative
}

// isCode reports whether text is a single character, which is too short for a key.
func isCode(text string) bool { return len(text) == 1 }

func isEmpty(text string) bool { return text == "" }

func isBlank(text string) bool { return text == "" || tabular.IsPlaceholder(text) }

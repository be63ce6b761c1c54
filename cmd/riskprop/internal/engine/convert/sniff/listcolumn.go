package sniff

import (
	"slices"
	"strconv"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/ledger/tabular"
)

// suspicionWords matches the words that suggest a suspect wherever they occur in a column's name.
const suspicionWords = `fraud(e|ulent|ster)?|launder(er|ing)?|suspect(ed)?|suspici(ous|on)|mule|illicit|` +
	`phish(er|ing)?|scam(mer)?|malicious|criminal|(black|block|watch)list(ed)?|sanctioned|flagged|` +
	`verdae?cht(ig)?|betrug|geldwae?sche|witwas(sen|ser)|blanchiment`

// These functions test column names that tabular.Fold has normalized.
var (
	// namesSuspicion matches names in which a set flag counts against the account. It is either a
	// verdict, such as is_fraud, or a fact, such as sanctioned.
	namesSuspicion = cell.Matcher(`^(is|ist|has|was)?(known|confirmed|aml)?(money)?(` + suspicionWords +
		`|sar|str|aml|bad|hit|alert(ed)?|reported)(account|filed)?(fla?g|ind(icator)?|label|status|yn)?$|` +
		`^(label|flag|target|class)$`)
	// namesFact matches the facts among these names. An account can be a suspect without them.
	namesFact = cell.Matcher(`criminal|(black|block|watch)list|sanctioned|hit|alert|reported|filed`)
	// mentionsSuspicion also matches names whose meaning is unclear, such as fraud_checked.
	mentionsSuspicion = cell.Matcher(suspicionWords + `|^(is|has)?(not?)?sar|^label`)
	// deniesSuspicion matches names in which a set flag clears the account, such as not_fraud.
	deniesSuspicion = cell.Matcher(`(not?|non|un|keine?|geen)(` + suspicionWords + `|sar)|free$`)

	// namesRowNumber also matches "#", which folds to the empty string.
	namesRowNumber = cell.Matcher(`^((row|line|seq|s|sr)(no|nr|num|number)?|index|idx|rowid|unnamed0|)$`)
	namesNumber    = cell.Matcher(`^(no|nr|num|number)$`)
	namesID        = cell.Matcher(`(id|no|nr|num|number|ref)$|^(customer|client)$`)
)

var isDigits = cell.Matcher(`^\d+$`)

// listColumn is a named column of a list of suspects or scores, with a sample of its values.
type listColumn struct {
	field        int
	name, folded string   // header name, as written and as normalized by tabular.Fold
	values       []string // value in each sampled row; never empty
	partial      bool     // the list may have more rows than the sample
}

// sampleList returns the named columns of t, with the values of its current row and of the rows
// that follow. It does not advance t.
func sampleList(t *tables.Table) (list []*listColumn) {
	rows, more := t.Peek(sampleRows)
	for field, name := range t.Header {
		if name == "" {
			continue
		}
		c := &listColumn{field, name, tabular.Fold(name), []string{t.Row[field]}, more}
		for _, row := range rows {
			if field < len(row) {
				c.values = append(c.values, row[field])
			} else if field < len(t.Reader.Header) { // a worksheet omits trailing empty cells
				c.values = append(c.values, "")
			}
		}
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

// isVerdict reports whether c's name judges the account, as is_fraud and not_fraud do, rather than
// state a fact about it or merely mention a suspicion.
func (c *listColumn) isVerdict() bool {
	return (namesSuspicion(c.folded) || deniesSuspicion(c.folded)) && !namesFact(c.folded)
}

// marksSuspects reports whether c says which of the listed accounts are suspects.
func (c *listColumn) marksSuspects() bool { return namesSuspicion(c.folded) && c.clearsSome() }

// flagsSuspicion reports whether c holds flags that concern a suspicion, whatever they mean, and
// even if all are set.
func (c *listColumn) flagsSuspicion() bool {
	return (namesSuspicion(c.folded) || mentionsSuspicion(c.folded)) && c.all(isMark) && !c.all(isBlank)
}

// mayMarkSuspects reports whether ignoring c could turn accounts that it clears into suspects.
func (c *listColumn) mayMarkSuspects() bool { return c.flagsSuspicion() && c.clearsSome() }

// clearsSome reports whether c, read as labels, may clear an account. It does if it has a value
// such as 0 or "no", or only marks, unless they all agree and the sample is complete.
func (c *listColumn) clearsSome() bool {
	isNegative := func(text string) bool { return !isBlank(text) && tabular.ClassifyLabel(text) == tabular.Negative }
	isLikeFirst := func(text string) bool { return text == c.values[0] || (isBlank(text) && isBlank(c.values[0])) }
	agree := c.all(isLikeFirst) || c.all(statesSuspicion)
	return slices.ContainsFunc(c.values, isNegative) || (c.all(isMark) && (c.partial || !agree))
}

// statesSuspicion reports whether text is a label such as 1, "yes" or "scam".
func statesSuspicion(text string) bool {
	return tabular.ClassifyLabel(text) == tabular.Positive || namesSuspicion(tabular.Fold(text))
}

// isMark reports whether text looks like a cell in a column of flags. That includes an empty cell,
// and forms that the reader of the list refuses, such as a tick or "Yes - confirmed".
func isMark(text string) bool {
	word, _, _ := strings.Cut(text, " ")
	return statesSuspicion(text) || tabular.ClassifyLabel(text) == tabular.Negative || isFlag(word) ||
		tabular.Fold(text) == ""
}

func isBlank(text string) bool { return text == "" || tabular.IsPlaceholder(text) }

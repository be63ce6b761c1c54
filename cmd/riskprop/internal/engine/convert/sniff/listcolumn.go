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
	// namesSuspicion matches names in which a set flag can only mean a suspect, such as is_fraud.
	namesSuspicion = cell.Matcher(`^(is|ist|has|was)?(known|confirmed)?(money)?(` + suspicionWords +
		`|sar|str|aml|bad|alert(ed)?|reported)(account|filed)?(fla?g|ind(icator)?|label|status|yn)?$|` +
		`^(label|flag|target|class)$`)
	// mentionsSuspicion also matches names that may mean the opposite, such as not_fraud.
	mentionsSuspicion = cell.Matcher(suspicionWords + `|^(is|has|no|not)?sar|^label`)
	namesNegation     = cell.Matcher(`^(is)?no`)

	namesCount     = cell.Matcher(`^(no|nr|num|number)(of)?accounts$`)
	namesRowNumber = cell.Matcher(`^(row|line|seq|s|sr)?(no|nr|num|number)?$|^(index|idx|rowid|unnamed0)$`)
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
	return listsSuspects || (accountRole.fits(c.folded) && accountRole.whole(c.folded) && !namesCount(c.folded))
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

// isKey reports whether c holds row numbers, case numbers or the like, rather than scores.
func (c *listColumn) isKey() bool {
	if (c.folded == "id" || namesRowNumber(c.folded)) && c.countsRows() {
		return true
	}
	// A name such as "valid" only seems to end in id, so a column with a 0 may hold flags.
	return (namesID(c.folded) || namesRowNumber(c.folded)) && c.all(isDigits) && !slices.Contains(c.values, "0")
}

// rivals reports whether c, rather than the column id, may hold the account ids. Most of its rows
// must name different accounts. Numbers such as ages can do so by chance, so for numbers the name
// of one of the two columns must support the choice.
func (c *listColumn) rivals(id *listColumn, isAccount func(string) bool) bool {
	supported := !c.all(isDigits) || namesID(c.folded) || holderRole.fits(c.folded) || namesRowNumber(id.folded)
	if !supported || slices.Equal(c.values, id.values) {
		return false
	}
	accounts := slices.DeleteFunc(slices.Clone(c.values), func(text string) bool { return !isAccount(text) })
	slices.Sort(accounts)
	return 2*len(slices.Compact(accounts)) > len(c.values)
}

// marksSuspects reports whether c says which of the listed accounts are suspects.
func (c *listColumn) marksSuspects() bool { return namesSuspicion(c.folded) && c.clearsSome() }

// mayMarkSuspects reports whether c holds flags that concern a suspicion, whatever they mean.
func (c *listColumn) mayMarkSuspects() bool {
	return mentionsSuspicion(c.folded) && c.clearsSome() && c.all(func(text string) bool {
		label := tabular.ClassifyLabel(text)
		return label == tabular.Positive || label == tabular.Negative
	})
}

// clearsSome reports whether c, read as labels, may clear an account. It does if it has a value
// such as 0 or "no", flags that continue beyond the sample, or two kinds of value where a flag is
// expected: empty cells beside flags or a single mark, or anything under a name such as is_fraud.
func (c *listColumn) clearsSome() bool {
	isNegative := func(text string) bool { return !isBlank(text) && tabular.ClassifyLabel(text) == tabular.Negative }
	if slices.ContainsFunc(c.values, isNegative) {
		return true
	}
	filled := slices.DeleteFunc(slices.Clone(c.values), isBlank)
	someBlank := 0 < len(filled) && len(filled) < len(c.values)
	oneMark := len(slices.Compact(filled)) == 1
	asksQuestion := strings.HasPrefix(c.folded, "is")
	if c.hasOnlyFlags() {
		return c.partial || someBlank
	}
	return (oneMark && someBlank) || (asksQuestion && !oneMark)
}

// hasOnlyFlags reports whether every value is a Boolean or blank.
func (c *listColumn) hasOnlyFlags() bool {
	return c.all(func(text string) bool { return isBlank(text) || isFlag(text) })
}

func isBlank(text string) bool { return text == "" || tabular.IsPlaceholder(text) }

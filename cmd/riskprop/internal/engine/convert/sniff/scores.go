package sniff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/cmd/riskprop/internal/engine/tables"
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

// ScoreListLayout describes the columns of a list of suspects or scores.
type ScoreListLayout struct {
	// Fields holds the field of [columns.ListID], [columns.ListBank] and [columns.ListScore]. A
	// missing column has the index -1.
	Fields  []int
	Flags   bool     // the score column marks the suspects with values such as 1 and 0, or yes and no
	Guesses []string // a description of each choice that the header does not confirm
	// MayBeFlags is set if the score column's name does not say that it holds scores. If it has only
	// 0 and 1, it then marks the suspects.
	MayBeFlags bool
}

// Accounts describes the accounts of the payments that a list refers to.
type Accounts struct {
	Has, HasBank func(cell string) bool // report whether cell identifies an account, or a bank
	// MostAreListed reports whether the whole list names too many of the accounts for all to be
	// suspects. fields is like [ScoreListLayout.Fields].
	MostAreListed func(fields []int) bool
}

// DescribeScoreList locates the columns of a list of suspects or scores. t must be at its first
// row, and stays there.
//
// Flags such as "sanctioned" select the suspects in a table of all customers, but only describe
// them in a list of suspects. The name cannot tell the two apart, so the list's size decides.
func DescribeScoreList(t *tables.Table, accounts Accounts) (ScoreListLayout, error) {
	sample := sampleList(t)
	layout, err := describeColumns(t, sample, accounts, true)
	dependsOnSize := func(c *listColumn) bool { return !c.isVerdict() && (c.marksSuspects() || c.flagsSuspicion()) }
	if slices.ContainsFunc(sample, dependsOnSize) && !accounts.MostAreListed(layout.Fields) {
		return describeColumns(t, sample, accounts, false)
	}
	return layout, err
}

// describeColumns assigns roles to the columns of t in sample. listsMost says that t names most of
// the accounts.
//
// Columns are chosen by name if possible. Otherwise the bank is recognized by its value, the id is
// the first remaining column, and the score is the only one that remains after that.
func describeColumns(t *tables.Table, sample []*listColumn, accounts Accounts,
	listsMost bool) (ScoreListLayout, error) {
	l := &listSniffer{free: slices.Clone(sample), headerless: t.Header[0] == "column 1", listsMost: listsMost}
	if l.headerless { // drop the field left by a leading or trailing delimiter
		l.free = slices.DeleteFunc(l.free, func(c *listColumn) bool { return c.values[0] == "" })
	}
	documented := []string{columns.ListID: "account", columns.ListBank: "bank", columns.ListScore: "score"}
	for column, want := range documented {
		l.assign(column, func(c *listColumn) bool { return c.folded == want })
	}
	several := len(t.Header) > 1
	l.assign(columns.ListScore, func(c *listColumn) bool { return c.folded == "riskscore" })
	// Flags such as high_risk do not outrank flags of suspicion, so a list with both is refused.
	hasRiskFlags := slices.ContainsFunc(l.free, func(c *listColumn) bool {
		return scoreRole.fits(c.folded) && !strings.Contains(c.folded, "score") && c.all(isMark)
	})
	l.assign(columns.ListScore, func(c *listColumn) bool {
		return several && (scoreRole.fits(c.folded) || (hasRiskFlags && l.maySelect(c) && c.flagsSuspicion()))
	})
	l.assign(columns.ListID, (*listColumn).namesAccounts)
	named := l.chosen[columns.ListID]
	confirmed := named != nil && !named.mayBeFigure()
	l.assign(columns.ListID, func(c *listColumn) bool { return c.folded == "id" })
	l.assign(columns.ListID, func(c *listColumn) bool { return holderRole.fits(c.folded) })
	l.assign(columns.ListBank, func(c *listColumn) bool {
		return several && accounts.HasBank(c.values[0]) && !isNumber(c.values[0])
	})
	l.assign(columns.ListBank, func(c *listColumn) bool { return listBankRole.fits(c.folded) })
	scoreIsNamed := l.chosen[columns.ListScore] != nil
	if several {
		l.assignFlags()
	}
	if !confirmed {
		l.guessID(accounts.Has, hasUnnamedColumn(t))
	}
	if !scoreIsNamed {
		l.guessScore()
	}
	return l.layout(), l.err
}

// listSniffer assigns roles to the columns of a list of suspects or scores.
type listSniffer struct {
	headerless bool
	listsMost  bool                               // the list names most of the accounts
	hasKey     bool                               // a column of row or case numbers was removed from free
	free       []*listColumn                      // columns without a role
	chosen     [columns.ListScore + 1]*listColumn // column of each role; nil if there is none
	guesses    []string
	err        error // first reason to refuse the list
}

// maySelect reports whether flags of suspicion in c can decide which listed accounts are suspects.
func (l *listSniffer) maySelect(c *listColumn) bool { return l.listsMost || c.isVerdict() }

// assign gives role the free column that passes test, unless it has one already.
func (l *listSniffer) assign(role int, test func(*listColumn) bool) {
	found := slices.DeleteFunc(slices.Clone(l.free), func(c *listColumn) bool { return !test(c) })
	if l.chosen[role] != nil || len(found) == 0 {
		return
	}
	if len(found) > 1 {
		l.refuse("cannot choose between the columns %s and %s: remove one, "+
			"or name the right ones account, score and bank", ledger.Quote(found[0].name), ledger.Quote(found[1].name))
	}
	l.take(role, found[0])
}

func (l *listSniffer) take(role int, c *listColumn) {
	l.chosen[role] = c
	l.free = slices.DeleteFunc(l.free, func(other *listColumn) bool { return other == c })
}

func (l *listSniffer) refuse(format string, args ...any) {
	l.err = cmp.Or(l.err, fmt.Errorf(format, args...))
}

// assignFlags chooses the column that marks the suspects, unless there are scores. A column named
// suspect decides. Otherwise one is needed only if it clears some accounts, and no other column may
// then contradict it by marking them all.
func (l *listSniffer) assignFlags() {
	l.assign(columns.ListScore, func(c *listColumn) bool {
		return c.folded == "suspect" && (c.marksSuspects() || c.flagsSuspicion())
	})
	if slices.ContainsFunc(l.free, func(c *listColumn) bool { return l.maySelect(c) && c.marksSuspects() }) {
		l.assign(columns.ListScore, func(c *listColumn) bool {
			return l.maySelect(c) && (c.marksSuspects() || (namesSuspicion(c.folded) && c.flagsSuspicion()))
		})
	}
}

// hasUnnamedColumn reports whether t's current row has a value without a header. It ignores the
// first field, in which data frames write their index.
func hasUnnamedColumn(t *tables.Table) bool {
	for field, name := range t.Header {
		if field > 0 && name == "" && t.Row[field] != "" {
			return true
		}
	}
	return false
}

// guessID settles the id column if no name confirms it. A column named id, or the first one, may
// only number the rows, and low numbers may match accounts by chance. The choice is therefore
// checked against the other columns. hasUnnamed says that some of them have no name.
func (l *listSniffer) guessID(isAccount func(string) bool, hasUnnamed bool) {
	unsure := l.chosen[columns.ListID] == nil
	if unsure && len(l.free) == 0 {
		l.refuse("no column has the account ids: add one, and name it account")
		return
	}
	if unsure {
		l.take(columns.ListID, l.free[0])
	}
	id := l.chosen[columns.ListID]
	rival := slices.IndexFunc(l.free, func(c *listColumn) bool { return !l.headerless && c.rivals(id, isAccount) })
	switch {
	case rival >= 0 && !slices.ContainsFunc(id.values, isAccount):
		l.take(columns.ListID, l.free[rival])
		l.hasKey = id.isKey()
		if !l.hasKey { // it may hold the scores
			l.free = append(l.free, id)
		}
		unsure = true
	case rival >= 0 && l.mayNumberRows(id):
		l.refuse("the columns %s and %s both match accounts, and one may only number the rows: "+
			"name the right one account", ledger.Quote(id.name), ledger.Quote(l.free[rival].name))
	case rival >= 0 && id.all(isDigits):
		l.guesses = append(l.guesses, fmt.Sprintf("the ids under %s (although %s matches accounts too)",
			ledger.Quote(id.name), ledger.Quote(l.free[rival].name)))
		return
	case (len(l.free) > 0 || hasUnnamed) && id.all(isDigits):
		unsure = true
	}
	if unsure {
		l.guesses = append(l.guesses, "the ids under "+ledger.Quote(l.chosen[columns.ListID].name))
	}
}

// mayNumberRows reports whether id is too likely to hold row numbers to be preferred to a rival.
// Sorting or filtering a sheet breaks the sequence, so its name counts too. So does a list of just
// two columns of numbers, which gives no other clue.
func (l *listSniffer) mayNumberRows(id *listColumn) bool {
	isPair := len(l.free) == 1 && l.free[0].all(isDigits) && l.chosen[columns.ListScore] == nil
	return id.all(isDigits) && (id.countsRows() || id.isRowNumber() || isPair)
}

// guessScore settles the score column if no name suggests a score. Ignoring a column of flags or
// larger numbers would turn the accounts that it clears into suspects. So the only remaining column
// is taken even if its values will be refused, and doubtful flags that may select are not ignored.
func (l *listSniffer) guessScore() {
	if l.headerless && len(l.free) > 1 {
		l.refuse("the list has too many columns to do without a header: " +
			"list one id on each line, or add a header with the names account, score and bank")
	}
	if len(l.free) == 1 {
		l.assign(columns.ListScore, func(c *listColumn) bool {
			_, err := tabular.ParseScore(c.values[0])
			isInverted := deniesSuspicion(c.folded) && c.mayMarkSuspects()
			isIncidental := l.hasKey && !l.maySelect(c) && c.flagsSuspicion() // it is not the only further column
			return l.headerless || ((err == nil || isFlag(c.values[0])) && !c.isKey() && !isInverted && !isIncidental)
		})
	}
	score := l.chosen[columns.ListScore]
	doubtful := slices.IndexFunc(l.free, func(c *listColumn) bool { return l.maySelect(c) && c.mayMarkSuspects() })
	switch {
	case score == nil && doubtful >= 0:
		l.refuse("the column %s may say who is a suspect: if it marks them with 1 or yes, name it suspect; "+
			"if all accounts are suspects, remove it", ledger.Quote(l.free[doubtful].name))
	case score == nil, score.folded == "suspect":
	case namesSuspicion(score.folded):
		l.guesses = append(l.guesses, "the suspects marked under "+ledger.Quote(score.name))
	default:
		l.guesses = append(l.guesses, "the scores under "+ledger.Quote(score.name))
	}
}

func (l *listSniffer) layout() (layout ScoreListLayout) {
	for _, c := range l.chosen {
		layout.Fields = append(layout.Fields, cmp.Or(c, &listColumn{field: -1}).field)
	}
	score := l.chosen[columns.ListScore]
	layout.Flags = score != nil && namesSuspicion(score.folded)
	layout.MayBeFlags = score != nil && !l.headerless && !strings.Contains(score.folded, "score")
	if !l.headerless { // without a header, the order of the columns is documented
		layout.Guesses = l.guesses
	}
	return layout
}

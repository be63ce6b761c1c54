package sniff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/columns"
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
	hasAccount := func(row []string) bool { return slices.ContainsFunc(row, isAccount) }
	return tabular.Options{IsHeader: isHeader, IsNoTitle: hasAccount, Headerless: func(row []string) bool {
		return !isHeader(row) && (hasAccount(row) || slices.ContainsFunc(row, hasDigit))
	}}
}

// NamesScore reports whether a column name suggests a score.
func NamesScore(name string) bool { return scoreRole.fits(tabular.Fold(name)) }

// ScoreListLayout describes the columns of a list of suspects or scores.
type ScoreListLayout struct {
	// Fields holds the field of [columns.ListID], [columns.ListBank] and [columns.ListScore]. A
	// missing column has the index -1.
	Fields []int
	Flags  bool   // the score column marks the suspects with values such as 1 and 0, or yes and no
	Guess  string // describes the id column if the header does not confirm it
	// MayBeFlags is set if the score column's name does not say that it holds scores. If it has only
	// 0 and 1, it then marks the suspects.
	MayBeFlags bool

	Choices []RowChoice // the rows that count are those that all of these choose
	Remedy  string      // the advice if it is unclear who is a suspect
	// Undecided is the reason to refuse the list for its further columns, if any. It advises to
	// take every account for a suspect, so it holds only if no row fails
	// [ScoreListLayout.CheckRemoval].
	Undecided error

	further []furtherColumn
}

// Accounts describes the accounts of the payments that a list refers to.
type Accounts struct {
	Has, HasBank func(cell string) bool // report whether cell identifies an account, or a bank
}

// DescribeScoreList locates the columns of a list of suspects or scores, given its header and
// first rows. choices may have the user's name for the score column, or "none" if there is none,
// and any number of the form "COLUMN=VALUE,..." to choose rows.
//
// Without a choice, the score column must be named as a score or a verdict. If none is, the list is
// refused unless its further columns cannot clear an account. The other columns are chosen by name
// if possible. Otherwise the bank is recognized by its value, and the id is the first that remains.
func DescribeScoreList(header []string, rows [][]string, accounts Accounts, choices []string) (ScoreListLayout, error) {
	l := &listSniffer{headerless: header[0] == "column 1", isAccount: accounts.Has}
	l.free = sampleList(header, rows, l.headerless)
	several := len(header) > 1
	choice := l.takeChoices(header, choices)
	seeksScores := several && choice == ""
	l.assign(columns.ListID, func(c *listColumn) bool { return c.folded == "account" })
	l.assign(columns.ListBank, func(c *listColumn) bool { return c.folded == "bank" })
	if seeksScores {
		l.assignScores()
	}
	l.assign(columns.ListID, (*listColumn).namesAccounts)
	named := l.chosen[columns.ListID]
	confirmed := named != nil && !named.mayBeFigure()
	l.assign(columns.ListID, func(c *listColumn) bool { return c.folded == "id" })
	l.assign(columns.ListID, func(c *listColumn) bool { return holderRole.fits(c.folded) })
	l.assign(columns.ListBank, func(c *listColumn) bool {
		return several && accounts.HasBank(c.values[0]) && !isNumber(c.values[0])
	})
	l.assign(columns.ListBank, func(c *listColumn) bool { // but not "Cleared by bank"
		return listBankRole.fits(c.folded) && (listBankRole.whole(c.folded) || accounts.HasBank(c.values[0]))
	})
	if seeksScores {
		l.assignVerdict()
	}
	if !confirmed {
		l.guessID()
	}
	if id := l.chosen[columns.ListID]; id != nil && tabular.CheckText(id.name) != nil { // it may be the first id
		l.refuse("%w", tabular.ErrEncoding)
	}
	if choice != "none" || l.choices != nil {
		l.watchFurther(choice == "" && l.chosen[columns.ListScore] == nil)
	}
	return l.layout(choice != ""), l.err
}

// listSniffer assigns roles to the columns of a list of suspects or scores.
type listSniffer struct {
	headerless bool
	isAccount  func(string) bool
	free       []*listColumn                      // columns without a role
	chosen     [columns.ListScore + 1]*listColumn // column of each role; nil if there is none
	further    []furtherColumn
	choices    []RowChoice
	undecided  error  // see [ScoreListLayout.Undecided]
	guess      string // see [ScoreListLayout.Guess]
	err        error  // first reason to refuse the list
}

// assign gives role the free column that passes test, unless it has one already.
func (l *listSniffer) assign(role int, test func(*listColumn) bool) {
	found := slices.DeleteFunc(slices.Clone(l.free), func(c *listColumn) bool { return c.isSpare || !test(c) })
	if l.chosen[role] != nil || len(found) == 0 {
		return
	}
	if len(found) > 1 {
		remedy := "remove one, or name the right ones account and bank"
		if role == columns.ListScore {
			remedy = "remove one, or name the right one with --score-column"
		}
		l.refuse("cannot choose between the columns %s and %s: %s",
			ledger.Quote(found[0].name), ledger.Quote(found[1].name), remedy)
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

// assignScores chooses the column whose name says that it has scores, if there is one.
func (l *listSniffer) assignScores() {
	l.assign(columns.ListScore, func(c *listColumn) bool { return c.folded == "score" })
	l.assign(columns.ListScore, func(c *listColumn) bool { return c.folded == "riskscore" })
	// Flags such as high_risk do not outrank a verdict, so a list with both is refused.
	hasRiskFlags := slices.ContainsFunc(l.free, func(c *listColumn) bool {
		return scoreRole.fits(c.folded) && !strings.Contains(c.folded, "score") && c.all(isMark)
	})
	l.assign(columns.ListScore, func(c *listColumn) bool {
		return scoreRole.fits(c.folded) || (hasRiskFlags && c.isVerdict())
	})
}

// assignVerdict chooses the column that judges the accounts, unless there are scores. One named
// suspect outranks the others. If one of those is unreadable, none is chosen, since it may
// disagree.
func (l *listSniffer) assignVerdict() {
	isUnreadable := func(c *listColumn) bool {
		return c.isVerdict() && !c.all(func(text string) bool { return isMark(text) || isScore(text) })
	}
	l.assign(columns.ListScore, func(c *listColumn) bool { return c.folded == "suspect" && !isUnreadable(c) })
	if !slices.ContainsFunc(l.free, isUnreadable) {
		l.assign(columns.ListScore, (*listColumn).isVerdict)
	}
}

// guessID settles the id column if no name confirms it. A column named id, or the first one, may
// only number the rows, and low numbers may match accounts by chance. The choice is therefore
// checked against the other columns.
func (l *listSniffer) guessID() {
	unsure := l.chosen[columns.ListID] == nil
	first := slices.IndexFunc(l.free, func(c *listColumn) bool { return !c.isSpare })
	if unsure && first < 0 {
		l.refuse("no column has the account ids: add one, and name it account")
		return
	}
	if unsure {
		l.take(columns.ListID, l.free[first])
	}
	id := l.chosen[columns.ListID]
	rival := slices.IndexFunc(l.free, func(c *listColumn) bool {
		return !l.headerless && !c.isSpare && c.rivals(id, l.isAccount)
	})
	hasOthers := slices.ContainsFunc(l.free, func(c *listColumn) bool {
		return !c.isSpare || (c.field > 0 && !c.all(isEmpty)) // data frames write their index in the first field
	})
	switch {
	case rival >= 0 && !slices.ContainsFunc(id.values, l.isAccount):
		l.take(columns.ListID, l.free[rival])
		l.free = append(l.free, id)
		unsure = true
	case rival >= 0 && l.mayNumberRows(id):
		l.refuse("the columns %s and %s both match accounts, and one may only number the rows: "+
			"name the right one account", ledger.Quote(id.name), ledger.Quote(l.free[rival].name))
	case rival >= 0 && id.all(isDigits):
		l.guess = fmt.Sprintf("%s (although %s matches accounts too)",
			ledger.Quote(id.name), ledger.Quote(l.free[rival].name))
		return
	case hasOthers && id.all(isDigits):
		unsure = true
	}
	if unsure {
		l.guess = ledger.Quote(l.chosen[columns.ListID].name)
	}
}

// mayNumberRows reports whether id is too likely to hold row numbers to be preferred to a rival.
// Sorting or filtering a sheet breaks the sequence, so its name counts too. So does a list of just
// two columns of numbers, which gives no other clue.
func (l *listSniffer) mayNumberRows(id *listColumn) bool {
	named := slices.DeleteFunc(slices.Clone(l.free), func(c *listColumn) bool { return c.isSpare })
	isPair := len(named) == 1 && named[0].all(isDigits) && l.chosen[columns.ListScore] == nil
	return id.all(isDigits) && (id.countsRows() || id.isRowNumber() || isPair)
}

// watchFurther lists the further columns. mustBeHarmless says that the score column is still
// unknown. Without a header, the documented order then puts the scores after the ids.
func (l *listSniffer) watchFurther(mustBeHarmless bool) {
	var names []string
	var last *listColumn
	for _, c := range l.free {
		further := furtherColumn{listColumn: c, isRemoval: c.namesRemoval()}
		switch {
		case !mustBeHarmless:
			further.isHarmless = anyText
		case l.choices == nil:
			further.isHarmless = c.harmlessValues(l.isAccount)
		case further.isRemoval:
			further.isHarmless = anyText
		case !l.headerless || !isScore(c.values[0]): // the user has chosen rows, but has not waived any scores
			further.isHarmless = lowersNoScore
		}
		if further.isHarmless == nil {
			names = append(names, c.name)
			last = c
		}
		l.further = append(l.further, further)
	}
	switch score := l.chosen[columns.ListScore]; {
	case l.headerless && len(names) == 1 && isScore(last.values[0]):
		l.take(columns.ListScore, last)
		l.further = nil
		l.watchFurther(false)
	case names != nil:
		l.undecided = undecided(l.remedy(), names...)
	case score != nil:
		l.further = append(l.further, furtherColumn{listColumn: score})
	}
}

// layout returns the result. isChosen says that the user has chosen the score column.
func (l *listSniffer) layout(isChosen bool) ScoreListLayout {
	layout := ScoreListLayout{Choices: l.choices, Remedy: l.remedy(), Undecided: l.undecided, further: l.further}
	for _, c := range l.chosen {
		layout.Fields = append(layout.Fields, cmp.Or(c, &listColumn{field: -1}).field)
	}
	if score := l.chosen[columns.ListScore]; score != nil {
		layout.Flags = isChosen || score.isVerdict()
		layout.MayBeFlags = layout.Flags || (!l.headerless && !strings.Contains(score.folded, "score"))
	}
	if !l.headerless { // without a header, the order of the columns is documented
		layout.Guess = l.guess
	}
	return layout
}

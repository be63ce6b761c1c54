package convert

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// SuspectScore is the initial score of an account that [Job.Scores] lists without a score.
const SuspectScore = "1"

// listSample is the number of rows from which the columns of [Job.Scores] are recognized.
const listSample = 10_000

// scoreList holds the initial scores that [Job.Scores] supplies.
type scoreList struct {
	ScoreList
	byAccount []givenScore // by account index; zero for an unlisted account
}

// givenScore is a score and the first line that gives it.
type givenScore struct {
	score string
	line  int

	isOmitted bool // --score-column has chosen none of the account's rows so far
}

// readScores fills in n.scores, recording input errors in problems. banks lists the banks that get
// a folder. It returns an error only if ctx is cancelled or closing the file fails.
func (n *network) readScores(ctx context.Context, job Job, banks []uint32, problems *ledger.Problems) error {
	n.scores.byAccount = make([]givenScore, len(n.accounts.list))
	r := &scoreReader{
		list: n.scores, finder: newAccountFinder(n.accounts, n.banks), banks: n.banks, written: banks,
		unknown: make(map[ledger.Endpoint]*givenScore),
	}
	table, err := tables.Open(job.Scores, tables.Options{Options: sniff.ScoreListOptions(r.finder.has)})
	if err != nil {
		problems.Add(err)
		return nil
	}
	r.row = &cursor{Table: table, layout: new(layout), blanks: make(cellCache), problems: problems}
	if err := r.locate(job.ScoreColumns, job.Log); err != nil {
		problems.Add(err)
		return table.Close()
	}
	step := progress{job.Progress, "reading " + job.Scores, readingShare, readingShare}
	s := &scanner{row: r.row, log: job.Log, step: step}
	err = s.scanList(ctx, r.add)
	s.warnOfNotes()
	r.review(job.Log)
	n.doubtSheets(table)
	return errors.Join(err, table.Close())
}

// review reports the faults that show only once the whole list has been read.
func (r *scoreReader) review(log Logger) {
	problems := r.row.problems
	switch {
	// The remedies for other problems could make suspects of cleared accounts.
	case r.removal != nil && (r.removesSuspect || problems.Count > 0):
		*problems = ledger.Problems{}
		problems.Add(r.removal)
	case r.layout.Undecided != nil:
		problems.Addf("%s:%d: %w", r.row.Name, r.row.HeaderLine, r.layout.Undecided)
	case problems.Count == 0:
		for _, c := range r.choosers {
			c.review(r.list.File, problems, log)
		}
		if r.partlyChosen.count > 0 {
			log.Warn("some accounts count although only some of their rows are chosen, the first in %s; "+
				"if a later row clears an account, delete its earlier ones", r.partlyChosen.first)
		}
		r.reviewColumn(log)
		r.reviewIDs(log)
	}
}

// scoreReader matches the rows of a list of scores with the accounts of the payments.
type scoreReader struct {
	row     *cursor
	list    *scoreList
	finder  *accountFinder
	banks   *bankTable
	written []uint32 // banks that get a folder

	layout         sniff.ScoreListLayout
	choosers       []rowChooser
	removal        error // about an account that a column says is cleared or removed
	removesSuspect bool  // that account may start above 0
	hasUnused      bool  // the list has a column without a role
	hasValues      bool  // the column of flags has a cell that is not empty

	// onlyMarks is set while the score column can be read as marks: its name allows that, and every
	// score so far is 0 or 1. overruled counts the rows that differ from an earlier one meanwhile.
	onlyMarks bool
	overruled tally

	unknown      map[ledger.Endpoint]*givenScore // listed accounts that the finder does not have
	unmatched    tally                           // counts the accounts in unknown
	partlyChosen tally                           // counts rows chosen unlike an earlier one
	folderless   tally                           // counts listed accounts at banks that get no folder
}

// locate finds the columns of the list. choices is [Job.ScoreColumns].
func (r *scoreReader) locate(choices []string, log Logger) (err error) {
	row := r.row
	row.IsData = func(cells []string) bool { // an account may be named Total
		isNamedLikeTotal := func(text string) bool { return tabular.IsCaption(text) && r.finder.has(text) }
		return slices.ContainsFunc(cells, isNamedLikeTotal)
	}
	sample := row.Peek(listSample)
	if sample == nil {
		if err := row.Next(); err != nil && err != io.EOF { // every row is malformed
			return err
		}
		return fmt.Errorf("%s: no account is listed below the header %s: list one id on each line",
			row.place(), ledger.QuoteAll(row.Header))
	}
	accounts := sniff.Accounts{Has: r.finder.has, HasBank: r.finder.hasBank}
	r.layout, err = sniff.DescribeScoreList(row.Header, sample, accounts, choices)
	if err != nil {
		return fmt.Errorf("%s:%d: %w", row.Name, row.HeaderLine, err)
	}
	fields := r.layout.Fields
	r.list.HasBanks = fields[columns.ListBank] >= 0
	if r.banks.numSynthetic > 0 { // the payments name no banks to compare with
		fields[columns.ListBank] = -1
	}
	for _, c := range r.layout.Choices {
		r.choosers = append(r.choosers, rowChooser{c, make(map[string]bool)})
		r.list.HasChoice = true
		fields = append(fields, c.Field) // so that its text is checked
	}
	row.listRemedy = r.layout.Remedy
	row.Binding = columns.Binding{Fields: fields, Names: make([]string, len(fields)), IsList: true}
	var unused []string
	for field, name := range row.Header {
		if column := slices.Index(fields, field); column >= 0 {
			row.Names[column] = ledger.Quote(name)
		} else if name != "" {
			unused = append(unused, name)
		}
	}
	r.list.Column = row.Names[columns.ListScore]
	r.onlyMarks = r.layout.MayBeFlags
	r.hasUnused = unused != nil
	if r.layout.Guess != "" {
		log.Warn("%s:%d is treated as a header, with the ids under %s: if that is right, name the column account",
			row.Name, row.HeaderLine, r.layout.Guess)
	}
	if unused != nil && r.layout.Undecided == nil {
		log.Say("The columns %s of %s are not used.", ledger.QuoteAll(unused), row.Name)
	}
	row.selectFields()
	row.Decode(r.layout.FurtherFields()...)
	return nil
}

// add records the score in the current row. An account may have several rows. Its scores must then
// agree, whereas a single mark makes it a suspect.
func (r *scoreReader) add() {
	row := r.row
	name := ledger.Endpoint{ID: cell.CanonicalID(row.id(columns.ListID))}
	if !row.blank(columns.ListBank) {
		name.Bank = r.banks.nameOf(row.clean(columns.ListBank))
	}
	score, isChosen := "0", true
	for _, c := range r.choosers {
		isChosen = c.chooses(row.Row) && isChosen
	}
	if isChosen {
		score = r.score()
		r.checkFurther(row.failed || scoreValue(score) > 0)
	}
	if row.failed {
		return
	}
	account, other := r.finder.find(name)
	if other != 0 {
		first, second := r.finder.bankOf(account), r.finder.bankOf(other)
		remedy := "give its bank in a column named bank"
		if tabular.Fold(first) == tabular.Fold(second) {
			remedy = "if they are one bank, give them one name under banks in the mapping"
		}
		row.fail(columns.ListID,
			fmt.Sprintf("the id exists at both %s and %s (%s)", ledger.Quote(first), ledger.Quote(second), remedy))
		return
	}
	given := &r.list.byAccount[account]
	if account == 0 {
		given = cmp.Or(r.unknown[name], new(givenScore))
		if len(r.unknown) < maxHashes { // beyond that, a repeated id is merely counted again
			r.unknown[name] = given
		}
	}
	value := scoreValue(score)
	r.onlyMarks = r.onlyMarks && (value == 0 || value == 1)
	switch {
	case given.line == 0:
		*given = givenScore{score, row.Line, !isChosen}
		r.count(account, name)
	case isChosen == given.isOmitted:
		r.partlyChosen.add(row)
		if isChosen {
			*given = givenScore{score: score, line: row.Line}
		}
	case scoreValue(given.score) == value:
	case r.onlyMarks:
		r.overruled.addValue(row, row.text(columns.ListID))
		if value == 1 {
			*given = givenScore{score: score, line: row.Line}
		}
	default:
		row.fail(columns.ListScore, fmt.Sprintf("line %d gives the account %s the score %s (keep only one row)",
			given.line, ledger.Quote(row.text(columns.ListID)), given.score))
	}
}

// checkFurther examines the further columns of the current row. isSuspect says that its account may
// start above 0.
func (r *scoreReader) checkFurther(isSuspect bool) {
	row := r.row
	if err := r.layout.CheckRow(row.Row); err != nil {
		row.problems.Addf("%s: %w", row.place(), err)
	}
	if r.removesSuspect || (r.removal != nil && !isSuspect) {
		return
	}
	if err := r.layout.CheckRemoval(row.Row); err != nil {
		r.removal = fmt.Errorf("%s: %w", row.place(), err)
		r.removesSuspect = isSuspect
	}
}

// score returns the initial score that the current row gives its account.
func (r *scoreReader) score() string {
	if !r.row.has(columns.ListScore) {
		return SuspectScore
	}
	if r.layout.Flags {
		if score, isFlag := r.flag(); isFlag {
			return score
		}
	}
	r.list.HasScores = true
	return r.row.score()
}

// flag returns the score that the current row's flag represents. isFlag is false for a number other
// than 0 and 1, since a column named "fraud" may hold probabilities.
func (r *scoreReader) flag() (score string, isFlag bool) {
	text := r.row.text(columns.ListScore)
	r.hasValues = r.hasValues || text != ""
	x, err := tabular.ParseScore(text)
	set := x == 1
	if err != nil {
		label := r.row.labelIn(columns.ListScore)
		if label != tabular.Positive && label != tabular.Negative {
			r.row.fail(columns.ListScore, "expected 1, 0, yes or no (correct it, or "+r.layout.Remedy+")")
		}
		set = label == tabular.Positive
	} else if x != 0 && x != 1 {
		return "", false
	}
	if set {
		return SuspectScore, true
	}
	return "0", true
}

// suspectsAt returns the ids of the suspects at bank, or nil if the list has scores.
func (l *scoreList) suspectsAt(bank uint32, accounts *accountTable) (ids []string) {
	if l == nil || l.HasScores {
		return nil
	}
	for i, a := range accounts.all {
		if a.bank == bank && l.byAccount[i].score == SuspectScore {
			ids = append(ids, a.id)
		}
	}
	return ids
}

// hasFolder reports whether the account with the given index is written to a folder.
func (r *scoreReader) hasFolder(account uint32) bool {
	return account != 0 && slices.Contains(r.written, r.finder.accounts.bankAt[account])
}

// count counts the account that the current row names. Its index is 0 if it was not found.
func (r *scoreReader) count(account uint32, name ledger.Endpoint) {
	r.list.IDs++
	missed := &r.unmatched
	if account != 0 {
		if r.hasFolder(account) {
			r.list.Matched++
			return
		}
		missed = &r.folderless
		name.Bank = r.finder.bankOf(account)
	}
	if missed.add(r.row) {
		text := ledger.Quote(r.row.text(columns.ListID))
		if name.Bank != "" {
			text += " at " + ledger.Quote(name.Bank)
		}
		missed.first += " (" + text + ")"
	}
}

// reviewColumn counts the accounts that the score column leaves at 0, and reports the faults that
// show only once the whole column has been read.
func (r *scoreReader) reviewColumn(log Logger) {
	list, problems := r.list, r.row.problems
	for account, given := range list.byAccount {
		if given.line > 0 && scoreValue(given.score) == 0 && r.hasFolder(uint32(account)) {
			list.AtZero++
		}
	}
	switch {
	case r.layout.Flags && !r.hasValues:
		problems.Addf("%s: the column %s is empty: mark the suspects in it with 1, "+
			"or pass --score-column none if all accounts are suspects", list.File, list.Column)
	case !r.onlyMarks && r.overruled.count > 0:
		problems.Addf("%s: the column %s gives this account two different scores: keep only one row",
			r.overruled.first, list.Column)
	case r.onlyMarks && !r.layout.Flags:
		r.warnOfMarks(log)
	}
}

// warnOfMarks warns of the effects of a column that has only 0 and 1, but whose name says neither
// that it has scores nor that it marks the suspects.
func (r *scoreReader) warnOfMarks(log Logger) {
	list, remedy := r.list, r.layout.Remedy
	if r.removal != nil {
		remedy = "name the column with the scores as --score-column"
	}
	if list.AtZero > 0 {
		log.Warn("%s: the column %s has only 0 and 1, and is taken for scores, which leaves %s at 0: "+
			"to confirm or correct that, %s", list.File, list.Column, human.Count(list.AtZero, "listed account"), remedy)
	}
	if r.overruled.count > 0 {
		log.Warn("%s: the column %s gives this account both 0 and 1, so it starts at 1: "+
			"if that is wrong, keep only one row", r.overruled.first, list.Column)
	}
}

// reviewIDs warns about listed accounts whose scores are not written, or records a problem if that
// is true of all of them.
func (r *scoreReader) reviewIDs(log Logger) {
	where := "in the payments"
	if r.banks.own != "" {
		where = "among the accounts of " + r.banks.own
	}
	report := log.Warn
	if r.list.Matched == 0 {
		report = r.row.problems.Addf
	}
	if missed := r.unmatched; missed.count > 0 {
		otherColumn := ""
		if r.list.Matched == 0 && r.hasUnused {
			otherColumn = fmt.Sprintf(", or, if the column %s has other ids, name the right one account",
				r.row.Names[columns.ListID])
		}
		report("listed ids that are not %s: %d of %d, the first in %s; spell ids and banks as in the payments, "+
			"including their case and leading zeros%s",
			where, missed.count, r.list.IDs, missed.first, otherColumn)
	}
	if missed := r.folderless; missed.count > 0 {
		report("listed ids at banks that get no folder: %d of %d, the first in %s; "+
			"to use their scores, raise --banks, or list their bank's code under banks in the mapping",
			missed.count, r.list.IDs, missed.first)
	}
}

package audit

import (
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/propagate"
	"riskprop/party/session"
)

// describeScores fills in result from a member's completed replay, and compares the scores with
// b.scoresFile, if set.
func (b *bank) describeScores(result *Bank, described *session.Description, done *propagate.Done) error {
	result.opened = true
	result.SingleSource = done.Report.SingleSource
	result.Withheld = done.Report.Withheld
	result.HubLimit = done.Report.HubLimit
	result.reconciled = propagate.Rules(described.Propagate).Reconcile
	for _, p := range done.Report.Matching.Peers {
		result.Peers = append(result.Peers,
			Peer{p.Peer, p.Agreed, p.OnlyHere, p.OnlyThere, p.AmountsDiffer, p.LeftOut, p.InMargin})
	}
	for _, s := range done.Scores {
		if s.Local {
			result.NotOpened++
		}
	}
	result.Scores = &Scores{Accounts: len(done.Scores), File: b.scoresFile}
	if b.scoresFile == "" {
		return nil
	}
	text, err := disk.ReadText(b.scoresFile)
	if err != nil {
		return err
	}
	file := ledger.File{Name: b.scoresFile, Data: text}
	b.warnSkipped(file)
	result.Scores.Difference = scoresDifference(file, done.Scores)
	if result.Scores.Difference == "" {
		rules := propagate.Rules(described.Propagate).WithHubLimit(done.Report.HubLimit)
		l, err := b.read(described, rules.Itemized())
		if err != nil {
			return err
		}
		joint := analysis.Joint(described.Propagate, described.Roster.Names(), l, done.Report.Matching, done.Scores)
		result.Scores.Difference, result.Scores.NotChecked = reasonsDifference(file, joint.Accounts)
	}
	if result.Scores.Difference != "" && isResaved(file) {
		result.Scores.Difference += ". Another program has saved this file, and spreadsheets change numbers and ids: " +
			"use the original file that riskprop wrote"
	}
	return nil
}

// scoreFormat matches a score as riskprop formats it.
var scoreFormat = regexp.MustCompile(`^[01]\.[0-9]{12}$`)

// isResaved reports whether the number format in f suggests that another program rewrote the file.
func isResaved(f ledger.File) bool {
	rows, err := openScores(f)
	if err != nil {
		return false
	}
	for at := tabular.Column(rows.Header, "initial_score"); at >= 0 && rows.Next() == nil; {
		if !scoreFormat.MatchString(rows.Row[at]) {
			return true
		}
	}
	return false
}

// openScores opens the scores file f as a table. Unlike [ledger.EachScore], the reader does not
// skip rows of totals.
func openScores(f ledger.File) (*tabular.Reader, error) {
	rows, err := openTable(f, analysis.Columns()[:3]...)
	if err == nil {
		rows.IsData = func([]string) bool { return true }
	}
	return rows, err
}

// openTable opens f as a table whose header has the given columns. Cell values are validated
// elsewhere.
func openTable(f ledger.Input, columns ...string) (*tabular.Reader, error) {
	name, content := f.Open()
	rows, err := tabular.NewReader(name, content, tabular.Options{IsHeader: tabular.HasColumns(columns...)})
	if err == nil {
		rows.Use()
		rows.Keys(tabular.Column(rows.Header, columns[0]))
	}
	return rows, err
}

// warnSkipped warns about lines of the scores file that go unchecked because they are not data
// rows.
func (b *bank) warnSkipped(f ledger.File) {
	rows, err := openTable(f, analysis.Columns()[:3]...)
	if err != nil {
		return
	}
	for rows.Next() != io.EOF {
	}
	for _, note := range rows.Notes() {
		b.hooks.Notify(client.Warning, "%s", note)
	}
}

// scoresDifference describes the first difference between f and scores, or returns "" if they
// match. It ignores row order and additional columns.
func scoresDifference(f ledger.File, scores []ledger.Score) string {
	expected := make(map[string]string, len(scores))
	for _, s := range scores {
		expected[s.ID] = strings.Join(s.Row(), ",")
	}
	err := ledger.EachScore(f, func(line int, s ledger.Score) error {
		want, ok := expected[s.ID]
		delete(expected, s.ID)
		switch here := strings.Join(s.Row(), ","); {
		case !ok:
			return fmt.Errorf("%s:%d: the session gave no such line: %.100q", f.Name, line, here)
		case here != want:
			return fmt.Errorf("%s:%d: found %.100q, but the session gave %.100q", f.Name, line, here, want)
		case !hasScorePrecision(s.Initial) || !hasScorePrecision(s.Final):
			return fmt.Errorf("%s:%d: a score has more than 12 decimals, but the session gave %.100q",
				f.Name, line, want)
		}
		return nil
	})
	if err != nil {
		return err.Error()
	}
	for _, s := range scores {
		if want, missing := expected[s.ID]; missing {
			return fmt.Sprintf("%s is missing %d of %d accounts. For the first, the session gave %.100q",
				f.Name, len(expected), len(scores), want)
		}
	}
	return ""
}

// hasScorePrecision reports whether x has at most 12 decimal places.
func hasScorePrecision(x float64) bool {
	short, err := strconv.ParseFloat(strconv.FormatFloat(x, 'f', 12, 64), 64)
	return err == nil && short == x
}

// reasonsDifference compares the optional derived columns of f, such as rank, with accounts. It
// returns a description of the first mismatch or, if there is none, the names of any columns that
// riskprop does not write. The caller must already have verified the scores.
func reasonsDifference(f ledger.File, accounts []analysis.Account) (difference string, others []string) {
	expected := make(map[string]analysis.Account, len(accounts))
	for _, a := range accounts {
		expected[a.ID] = a
	}
	rows, err := openScores(f)
	if err != nil {
		return err.Error(), nil
	}
	header := rows.Header
	names := analysis.Columns()
	if len(accounts) > 0 {
		names = accounts[0].Header()
	}
	columns := make([]int, len(header)) // index in names of each header field, or -1
	for at, name := range header {
		columns[at] = tabular.Column(names, name)
		if columns[at] < 0 {
			others = append(others, human.Printable(name))
		}
	}
	id := tabular.Column(header, "id")
	for err := rows.Next(); err != io.EOF; err = rows.Next() {
		if err != nil {
			return err.Error(), nil
		}
		account, known := expected[rows.Row[id]]
		if !known { // a totals row; scoresDifference rejected any other unknown id
			continue
		}
		row, wanted := rows.Row, account.Row()
		for at, column := range columns {
			if column >= 0 && at != id && !sameValue(row[at], ledger.Unescape(wanted[column])) {
				origin := "follows from them"
				if names[column] == "g" || names[column] == "basis" {
					origin = "is what the session gave"
				}
				return fmt.Sprintf("%s:%d: the scores match, but %s is %.40q where %q %s",
					f.Name, rows.Line, names[column], row[at], wanted[column], origin), nil
			}
		}
	}
	return "", others
}

// sameValue reports whether a and b are equal as text or nearly equal as numbers. The tolerance
// allows for processors rounding the 12th decimal differently, and for spreadsheets keeping only 15
// significant digits.
func sameValue(a, b string) bool {
	x, errX := tabular.ParseScore(a)
	y, errY := strconv.ParseFloat(b, 64)
	return a == b || (errX == nil && errY == nil && math.Abs(x-y) < max(1.5e-12, 1e-14*math.Abs(y)))
}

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

// describeScores fills in what the replay of a member's side has come to, and compares its scores with the
// file that was given.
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
	if result.Scores.Difference != "" && resaved(file) {
		result.Scores.Difference += ". Another program has saved this file, and spreadsheets change numbers and ids: " +
			"use the original file that riskprop wrote"
	}
	return nil
}

// written is a score as riskprop writes it.
var written = regexp.MustCompile(`^[01]\.[0-9]{12}$`)

// resaved reports whether another program has written a file with scores.
func resaved(f ledger.File) bool {
	rows, err := openScores(f)
	if err != nil {
		return false
	}
	for at := tabular.Column(rows.Header, "initial_score"); at >= 0 && rows.Next() == nil; {
		if !written.MatchString(rows.Row[at]) {
			return true
		}
	}
	return false
}

// openScores finds the same header and rows as [ledger.EachScore], and the totals too.
func openScores(f ledger.File) (*tabular.Reader, error) {
	rows, err := openTable(f, analysis.Columns()[:3]...)
	if err == nil {
		rows.IsData = func([]string) bool { return true }
	}
	return rows, err
}

// openTable opens a file whose header has these columns. Its values have been checked already.
func openTable(f ledger.Input, columns ...string) (*tabular.Reader, error) {
	name, content := f.Open()
	rows, err := tabular.NewReader(name, content, tabular.Options{IsHeader: tabular.HasColumns(columns...)})
	if err == nil {
		rows.Use()
		rows.Keys(tabular.Column(rows.Header, columns[0]))
	}
	return rows, err
}

// warnSkipped names the lines of a file with scores that are not rows, and so are not checked.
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

// scoresDifference says in what a file differs from the scores that a session gave, or returns "". The file
// may be in any order, and have other columns.
func scoresDifference(f ledger.File, gave []ledger.Score) string {
	due := make(map[string]string, len(gave))
	for _, s := range gave {
		due[s.ID] = strings.Join(s.Row(), ",")
	}
	err := ledger.EachScore(f, func(line int, s ledger.Score) error {
		want, ok := due[s.ID]
		delete(due, s.ID)
		switch here := strings.Join(s.Row(), ","); {
		case !ok:
			return fmt.Errorf("%s:%d: the session gave no such line: %.100q", f.Name, line, here)
		case here != want:
			return fmt.Errorf("%s:%d: found %.100q, but the session gave %.100q", f.Name, line, here, want)
		case !isShort(s.Initial) || !isShort(s.Final):
			return fmt.Errorf("%s:%d: a score has more than 12 decimals, but the session gave %.100q",
				f.Name, line, want)
		}
		return nil
	})
	if err != nil {
		return err.Error()
	}
	for _, s := range gave {
		if want, missing := due[s.ID]; missing {
			return fmt.Sprintf("%s is missing %d of %d accounts. For the first, the session gave %.100q",
				f.Name, len(due), len(gave), want)
		}
	}
	return ""
}

// isShort reports whether a number has at most 12 decimals.
func isShort(x float64) bool {
	short, err := strconv.ParseFloat(strconv.FormatFloat(x, 'f', 12, 64), 64)
	return err == nil && short == x
}

// reasonsDifference says where a column beside the scores, such as rank, does not follow from them
// and from the bank's data, or returns "". The file has the right scores, and may lack such
// columns. Others are the columns that riskprop does not write.
func reasonsDifference(f ledger.File, accounts []analysis.Account) (difference string, others []string) {
	due := make(map[string]analysis.Account, len(accounts))
	for _, a := range accounts {
		due[a.ID] = a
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
	columns := make([]int, len(header)) // by field, as in names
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
		account, known := due[rows.Row[id]]
		if !known { // a total: scoresDifference has refused all other ids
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

// sameValue reports whether two fields have the same text, or the same number. The last of twelve decimals may
// differ, since processors round differently. Of a large number, spreadsheets keep 15 digits.
func sameValue(a, b string) bool {
	x, errX := tabular.ParseScore(a)
	y, errY := strconv.ParseFloat(b, 64)
	return a == b || (errX == nil && errY == nil && math.Abs(x-y) < max(1.5e-12, 1e-14*math.Abs(y)))
}

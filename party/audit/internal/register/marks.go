package register

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"riskprop/party"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/schema"
)

// Mark is a bank's own record of a session: a watermark, a *.sent file, or a run.json.
type Mark struct {
	Session    string
	Covers     string
	Log        string
	Transcript string // hex transcript hash from any point in the session; may be empty

	proto, file, month string
}

// Month returns the month of the session, or "" if unknown.
func (m Mark) Month() string { return m.month }

// Losses describes the sessions that the bank's files record but the given logs do not confirm.
func Losses(
	ctx context.Context, known *config.Consortium, logs []*Source, bank string, marks []Mark,
) ([]string, error) {
	v := NewSurvey(known)
	for _, s := range logs {
		if err := v.addStatements(ctx, s); err != nil {
			return nil, err
		}
	}
	var losses texts
	err := v.findLosses(ctx, bank, marks, func(m Mark, text string) { losses.addf("%s: %s", m.Session, text) })
	return losses, err
}

// findLosses checks marks against the live logs and saved heads, and calls lost once for each
// session with an unconfirmed mark. It skips a session if its log is unavailable and the given bank
// agreed to delete that log.
func (v *Survey) findLosses(ctx context.Context, bank string, marks []Mark, lost func(Mark, string)) error {
	for _, own := range groupMarks(marks) {
		m := own[0]
		if !v.hasLog(m.Log) && slices.Contains(v.consents[m.Log], bank) {
			continue
		}
		chains, err := v.chainsOf(ctx, m)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(own, func(m Mark) bool { return !slices.ContainsFunc(chains, m.fits) })
		switch {
		case at < 0:
		case chains != nil:
			lost(m, fmt.Sprintf("the log %s has only the beginning of this session, "+
				"or a different transcript hash from the one in %s",
				m.Log, own[at].file))
		case v.hasLog(m.Log):
			lost(m, fmt.Sprintf("the log %s has lost this session, which %s records", m.Log, m.file))
		default:
			lost(m, fmt.Sprintf("%s records it on the log %s, which does not respond", m.file, m.Log))
		}
	}
	return nil
}

func groupMarks(marks []Mark) (groups [][]Mark) {
	for _, m := range marks {
		at := slices.IndexFunc(groups, func(g []Mark) bool {
			return g[0].Session == m.Session && g[0].proto == m.proto && g[0].Log == m.Log
		})
		if at < 0 {
			groups = append(groups, []Mark{m})
		} else {
			groups[at] = append(groups[at], m)
		}
	}
	return groups
}

// chainsOf returns the chain of m's session from each log that contains it.
func (v *Survey) chainsOf(ctx context.Context, m Mark) (chains []*heads.Chain, err error) {
	for _, s := range v.logs {
		if !s.begun[m.Session] {
			continue
		}
		consortium, err := client.ConsortiumOf(ctx, s.Log, v.known, m.Session)
		if err != nil {
			return nil, err
		}
		named := party.Session{Proto: m.proto, ID: m.Session, Roster: consortium.Roster()}
		c, err := heads.ReadChain(ctx, s.Log, named)
		if err != nil {
			return nil, err
		}
		chains = append(chains, c)
	}
	return chains, nil
}

func (m Mark) fits(c *heads.Chain) bool { return m.Transcript == "" || c.Confirms(m.Transcript) }

// ReadMarks returns bank p's marks for the logs that it can read, and a message for each unreadable
// file.
func ReadMarks(p *config.Party, now time.Time) (marks []Mark, problems texts) {
	unreadable := func(path string, err error) bool {
		if err != nil && !errors.Is(err, syscall.ENOTDIR) {
			problems.addf("%s cannot be compared with the log: %v", path, err)
		}
		return err != nil
	}
	add := func(m Mark, err error) {
		if !unreadable(m.file, cmp.Or(err, schema.ValidateSession(m.Session))) {
			marks = append(marks, m)
		}
	}
	files := p.Store()
	runs, err := store.Runs(p.Scores)
	unreadable(p.Scores, err)
	for _, r := range runs {
		if (r.Bank == p.Name && r.Consortium != "") || (r.Err != nil && !r.Missing()) {
			add(Mark{r.LastAttempt(), r.Covers(), "", r.Transcript, schema.Propagate, r.File(), ""}, r.Err)
		}
	}
	sent, err := files.SentFiles()
	unreadable(p.State, err)
	for _, path := range sent {
		s, err := store.ReadSent(path)
		add(Mark{s.Session, s.Covers, s.Log, s.Transcript, schema.Propagate, path, ""}, err)
	}
	watermarks, _ := files.Watermarks() // SentFiles has already reported the same failure
	for _, w := range watermarks {
		w, err := w.Read()
		m := Mark{Session: w.Session, Log: w.Log, proto: w.Kind, file: w.Path}
		if w.Transcript != [32]byte{} { // before version 3, propagation watermarks have no transcript
			m.Transcript = hex.EncodeToString(w.Transcript[:])
		}
		if m.Transcript == "" || w.Round > 0 { // at round 0, the first head may never have reached the log
			add(m, err)
		}
	}
	logs := ReadableLogs(p, now)
	for i := range marks {
		m := &marks[i]
		for _, other := range slices.Backward(marks) {
			if other.Session == m.Session {
				m.Log = cmp.Or(m.Log, other.Log)
				m.Covers = cmp.Or(m.Covers, other.Covers)
			}
		}
		m.month = m.Covers
		if !dates.IsMonth(m.month) {
			m.month = p.Invitation.MonthOf(m.Session)
		}
		m.Log = cmp.Or(m.Log, p.LogOf(m.Month()))
	}
	return slices.DeleteFunc(marks, func(m Mark) bool {
		return m.Log != p.Log && !slices.ContainsFunc(logs, func(l config.Log) bool { return l.Name == m.Log })
	}), problems
}

package audit

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/schema"
)

// mark is a bank's own record of a session: a watermark, a file *.sent, or a run.json.
type mark struct {
	Session    string
	Covers     string
	Log        string
	Transcript string // before or after any round; may be empty

	proto, file string
}

func (m mark) month() string { return string(store.MonthOf(m.Session, m.Covers)) }

// Losses names the sessions that a bank's files record, and that its logs lack or have with another
// transcript, and any such file that is unreadable. It passes over forgotten months and retired
// logs. The handle is that of p.Log. It is exported for riskprop's own commands.
func Losses(ctx context.Context, p *config.Party, known *config.Consortium, log *jet.Log) ([]string, error) {
	forgotten, err := p.Forgotten()
	if err != nil {
		return nil, err
	}
	marks, losses := readMarks(p, time.Now())
	marks = slices.DeleteFunc(marks, func(m mark) bool { return forgotten.Has(m.month()) || hasSavedHeads(p, m.Log) })
	if len(marks) == 0 {
		return losses, nil
	}
	own := liveSource(p, known, log, p.Log)
	logs := slices.DeleteFunc(readableLogs(p, time.Now()), func(l config.Log) bool {
		return l.Name == p.Log || hasSavedHeads(p, l.Name)
	})
	others, err := openLogs(ctx, p, own, logs)
	if err != nil {
		return nil, err
	}
	v := newSurvey(known)
	for _, s := range append(others, own) {
		if err := v.addStatements(ctx, s); err != nil {
			return nil, err
		}
	}
	err = v.findLosses(ctx, p.Name, marks, func(m mark, text string) { losses = append(losses, m.Session+": "+text) })
	return losses, err
}

// findLosses calls lost once for each session with a mark that no log confirms, live or saved.
func (v *survey) findLosses(ctx context.Context, bank string, marks []mark, lost func(mark, string)) error {
	for _, own := range groupMarks(marks) {
		m := own[0]
		if !v.hasLog(m.Log) && slices.Contains(v.consents[m.Log], bank) {
			continue
		}
		chains, err := v.chainsOf(ctx, m)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(own, func(m mark) bool { return !slices.ContainsFunc(chains, m.fits) })
		switch {
		case at < 0:
		case chains != nil:
			lost(m, fmt.Sprintf("the log %s has only its beginning, or another transcript than %s records",
				m.Log, own[at].file))
		case v.hasLog(m.Log):
			lost(m, fmt.Sprintf("the log %s has lost this session, which %s records", m.Log, m.file))
		default:
			lost(m, fmt.Sprintf("%s records it on the log %s, which does not answer", m.file, m.Log))
		}
	}
	return nil
}

func groupMarks(marks []mark) (groups [][]mark) {
	for _, m := range marks {
		at := slices.IndexFunc(groups, func(g []mark) bool {
			return g[0].Session == m.Session && g[0].proto == m.proto && g[0].Log == m.Log
		})
		if at < 0 {
			groups = append(groups, []mark{m})
		} else {
			groups[at] = append(groups[at], m)
		}
	}
	return groups
}

// chainsOf returns the copies of a mark's session in all logs.
func (v *survey) chainsOf(ctx context.Context, m mark) (chains []*chain, err error) {
	for _, s := range v.logs {
		if !s.begun[m.Session] {
			continue
		}
		consortium, err := client.ConsortiumOf(ctx, s.log, v.known, m.Session)
		if err != nil {
			return nil, err
		}
		c, err := readChain(ctx, s.log, party.Session{Proto: m.proto, ID: m.Session, Roster: consortium.Roster()})
		if err != nil {
			return nil, err
		}
		chains = append(chains, c)
	}
	return chains, nil
}

// fits reports whether a chain has the mark's transcript. One of an unknown roster cannot be followed.
func (m mark) fits(c *chain) bool {
	unknown := len(c.headsAt(c.trail[0])) == 0 && len(c.senders) >= schema.MinMembers
	silent := c.names(sendersOf(c.rounds[0]) &^ sendersOf(c.votesAt(c.last())))
	return m.Transcript == "" || unknown || c.leadsTo(m.Transcript, silent)
}

// readMarks returns a bank's marks on the logs that it reads, and says which files are unreadable.
func readMarks(p *config.Party, now time.Time) (marks []mark, problems texts) {
	unreadable := func(path string, err error) bool {
		if err != nil && !errors.Is(err, syscall.ENOTDIR) {
			problems.addf("%s cannot be compared with the log: %v", path, err)
		}
		return err != nil
	}
	add := func(m mark, err error) {
		if !unreadable(m.file, cmp.Or(err, schema.ValidateSession(m.Session))) {
			marks = append(marks, m)
		}
	}
	files := p.Store()
	runs, err := store.Runs(p.Scores)
	unreadable(p.Scores, err)
	for _, r := range runs {
		if r.Bank == p.Name && r.Consortium != "" || r.Err != nil && !r.Missing() {
			add(mark{r.Session, r.Covers(), "", r.Transcript, schema.Propagate, r.File()}, r.Err)
		}
	}
	sent, err := files.SentFiles()
	unreadable(p.State, err)
	for _, path := range sent {
		s, err := store.ReadSent(path)
		add(mark{s.Session, s.Covers, s.Log, s.Transcript, schema.Propagate, path}, err)
	}
	watermarks, _ := files.Watermarks() // SentFiles has failed too
	for _, w := range watermarks {
		w, err := w.Read()
		m := mark{Session: w.Session, Log: w.Log, proto: w.Kind, file: w.Path}
		if w.Transcript != [32]byte{} { // a propagation before version 3 has no position
			m.Transcript = hex.EncodeToString(w.Transcript[:])
		}
		if m.Transcript == "" || w.Round > 0 { // otherwise the first head may never have been written
			add(m, err)
		}
	}
	logs := readableLogs(p, now)
	for i := range marks {
		m := &marks[i]
		for _, other := range slices.Backward(marks) {
			if other.Session == m.Session {
				m.Log = cmp.Or(m.Log, other.Log)
				m.Covers = cmp.Or(m.Covers, other.Covers)
			}
		}
		m.Log = cmp.Or(m.Log, p.LogOf(m.month()))
	}
	return slices.DeleteFunc(marks, func(m mark) bool {
		return m.Log != p.Log && !slices.ContainsFunc(logs, func(l config.Log) bool { return l.Name == m.Log })
	}), problems
}

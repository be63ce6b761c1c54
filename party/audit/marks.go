package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/analysis"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/schema"
)

// mark is a bank's own record of a session: a watermark, a file *.sent, or a run.json.
type mark struct {
	Session    string `json:"session"`
	Covers     string `json:"covers"`
	Log        string `json:"log"`
	Transcript string `json:"transcript"` // before or after any round; may be empty

	proto, file string
}

func (m mark) month() string {
	return config.Month(schema.PropagateManifest{Session: m.Session, Covers: m.Covers})
}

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
	read := func(folder string, parse func(bank, path string) (mark, error)) {
		entries, err := os.ReadDir(folder)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
			problems.addf("%s cannot be compared with the log: %v", folder, err)
		}
		for _, entry := range entries {
			m, err := parse(p.Name, filepath.Join(folder, entry.Name()))
			if m.file == "" {
				continue
			}
			if err := cmp.Or(err, schema.ValidateSession(m.Session)); err != nil {
				problems.addf("%s cannot be compared with the log: %v", m.file, err)
				continue
			}
			marks = append(marks, m)
		}
	}
	read(p.Scores, readResult)
	read(filepath.Clean(p.State), readSent)
	read(filepath.Clean(p.State), readWatermark)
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

// readResult, readSent and readWatermark return a zero mark for a path that is none of theirs.
func readResult(bank, folder string) (mark, error) {
	path := filepath.Join(folder, analysis.RunFile)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return mark{}, nil
	}
	var run analysis.Run
	text, err := os.ReadFile(path)
	err = cmp.Or(err, json.Unmarshal(text, &run))
	if err == nil && (run.Bank != bank || run.Consortium == "") {
		return mark{}, nil
	}
	return mark{Session: run.Session, Covers: run.Parameters["covers"], Transcript: run.Transcript,
		proto: schema.Propagate, file: path}, err
}

const maxMark = 4096 // bytes

func readSent(bank, path string) (mark, error) {
	if !strings.HasPrefix(filepath.Base(path), bank+"-") || filepath.Ext(path) != ".sent" {
		return mark{}, nil
	}
	m := mark{proto: schema.Propagate, file: path}
	text, err := config.ReadFile(path, maxMark)
	err = cmp.Or(err, json.Unmarshal(text, &m))
	return m, err
}

func readWatermark(bank, path string) (mark, error) {
	name, own := strings.CutPrefix(filepath.Base(path), bank+"-")
	name, marked := strings.CutSuffix(name, ".watermark")
	proto, id, _ := strings.Cut(name, "-")
	if !own || !marked || kind(proto) == "" {
		return mark{}, nil
	}
	m := mark{Session: id, proto: proto, file: path}
	text, err := config.ReadFile(path, maxMark)
	if err != nil {
		return m, err
	}
	var round int
	_, err = fmt.Sscan(string(text), &m.Log, &round, &m.Transcript)
	switch {
	case strings.Trim(m.Transcript, "0") == "": // a propagation before version 3 has no position
		m.Transcript = ""
	case round == 0: // the file precedes the first head, which may never have been written
		return mark{}, nil
	}
	return m, err
}

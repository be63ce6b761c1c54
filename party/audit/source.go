package audit

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
	"riskprop/schema"
)

// partTimeout is how long to wait for a part that a head lists and the servers' log does not hold,
// as replicas may lag behind.
const partTimeout = 5 * time.Second

// source is a log or a file that has sessions.
type source struct {
	name       string
	reader     string // who could read it; what is for all can be read by everybody
	consortium *config.Consortium
	known      *config.Consortium // the trusted file, with all its rosters; may be nil
	stated     *config.Consortium // what a file says itself, with any absent members
	month      *evidence.Month    // the terms that a file states; may be nil
	compared   bool               // the consortium is not only what the source says itself
	log        bus.Log
	live       *jet.Log                  // nil for a file
	outage     func() (jet.Outage, bool) // of a log on servers
	sessions   []party.Session           // nil: any
	index      *index                    // of a file; a log is read for each session

	logName string            // empty if a file does not tell it
	saved   *evidence.Summary // of saved heads
	begun   map[string]bool   // the ids with a first head, after a survey
	others  []string          // those of them that no known roster can read
}

func (s *source) isExport() bool { return s.index != nil }

// has reports whether a file has a session.
func (s *source) has(session party.Session) bool {
	return slices.ContainsFunc(s.sessions, func(one party.Session) bool { return same(one, session) })
}

// same reports whether two sessions are the same one, whoever knows its members.
func same(a, b party.Session) bool { return a.ID == b.ID && a.Proto == b.Proto }

// search returns the sessions with an id, each with the roster that it began with.
func (s *source) search(ctx context.Context, id string) ([]*session.Description, error) {
	if err := s.locate(ctx, id); err != nil {
		return nil, err
	}
	return session.Find(ctx, s.log, s.consortium.Roster(), id)
}

// find is search for an id that must have a session.
func (s *source) find(ctx context.Context, id string) ([]*session.Description, error) {
	found, err := s.search(ctx, id)
	if err == nil && len(found) == 0 {
		err = errNoSession(id, s.name)
	}
	return found, err
}

// open opens the files, or connects to the log, and loads the keys of the member whose side is
// replayed.
func (a *audit) open(ctx context.Context) error {
	var p *config.Party
	var known *config.Consortium
	var err error
	if a.Config == "" && len(a.Files) == 0 {
		return errors.New("name the configuration of a member or of the auditor")
	}
	if a.Config != "" {
		if p, err = config.Load(a.Config, config.ParseParty); err != nil {
			return err
		}
		if a.Consortium == "" {
			a.Consortium = p.Consortium
		}
		p.Consortium = a.Consortium
	}
	if a.Consortium != "" {
		if known, err = config.Load(a.Consortium, config.ParseConsortium); err != nil {
			return err
		}
	}
	if err := a.loadMember(ctx, p); err != nil {
		return err
	}
	if len(a.Files) > 0 {
		a.partTimeout = time.Nanosecond // what a file does not have will not come
		err = a.openFiles(ctx, known)
	} else {
		a.partTimeout = partTimeout
		err = a.dial(ctx, p, known)
	}
	if err == nil {
		err = a.checkUncompared()
	}
	if err != nil {
		return err
	}
	return a.loadGrant(ctx)
}

// openFiles opens all files. Each must have a roster of known, unless that is nil.
func (a *audit) openFiles(ctx context.Context, known *config.Consortium) error {
	for _, path := range a.Files {
		a.Hooks.Notify(client.Activity, "reading %s", path)
		s, err := readFile(ctx, path, a.openEvidence)
		if err != nil {
			return err
		}
		a.closers = append(a.closers, func() { _ = s.log.(io.Closer).Close() }) // it was only read
		a.sources = append(a.sources, s)
		if known != nil {
			err = a.trust(s, known)
		}
		if err == nil {
			err = a.checkCopies(s)
		}
		if err != nil {
			return err
		}
	}
	return a.findMonth(ctx)
}

// openEvidence opens a file. A view gets what comes before any damage, which then ends the audit.
func (a *audit) openEvidence(path string, each func(bus.Record) error) (*evidence.File, error) {
	if a.Trace.View == nil {
		return evidence.Open(path, each)
	}
	f, err := evidence.Salvage(path, each)
	if f == nil {
		return nil, err
	}
	a.damage = cmp.Or(a.damage, err)
	return f, nil
}

// openFile opens a file and checks that it has nothing but its sessions.
func openFile(ctx context.Context, path string) (*source, error) {
	return readFile(ctx, path, evidence.Open)
}

// opener opens a file of evidence, and calls each for its records.
type opener func(path string, each func(bus.Record) error) (*evidence.File, error)

func readFile(ctx context.Context, path string, open opener) (*source, error) {
	x := newIndex()
	f, err := open(path, func(r bus.Record) error {
		if err := ctx.Err(); err != nil {
			return err // large files take minutes
		}
		return x.Add(r)
	})
	x.wait()
	if err != nil {
		return nil, err
	}
	s := &source{name: path, reader: f.Reader, consortium: f.Consortium, stated: f.Consortium, month: f.Month,
		log: f.Log, index: x}
	if f.Terms != nil {
		s.logName = f.Terms.Log
	}
	if f.Month != nil && f.Month.Present.Absent != nil {
		s.consortium = f.Month.Present
	}
	for _, name := range f.Sessions {
		s.sessions = append(s.sessions,
			party.Session{Proto: name.Protocol, ID: name.Session, Roster: s.consortium.Roster()})
	}
	if subject := x.foreign(s.sessions); subject != "" {
		err := fmt.Errorf("%w: %s has %s, which does not belong to its sessions", ErrRefuted, path, subject)
		return nil, errors.Join(err, f.Log.Close())
	}
	return s, nil
}

// dial connects to the log of a configuration.
func (a *audit) dial(ctx context.Context, p *config.Party, known *config.Consortium) error {
	p = p.OnLog(p.LogOf(a.wantedMonth()))
	log, done, err := a.connect(ctx, p)
	if err != nil {
		return err
	}
	a.closers = append(a.closers, done)
	s, err := a.findLog(ctx, p, liveSource(p, known, log, p.Log))
	if err != nil {
		return err
	}
	if !a.Follow || a.Trace.Follow == nil {
		a.closers = append(a.closers, a.Hooks.ReportOutages(ctx, s.outage))
	}
	a.client.Consortium = s.consortium
	a.sources = []*source{s}
	if err := a.findMonth(ctx); err != nil {
		return err
	}
	err = s.locate(ctx, a.Session)
	a.client.Consortium = s.consortium
	return err
}

// checkLag verifies that a log on servers delivers all heads of a session.
func (a *audit) checkLag(ctx context.Context, session string) error {
	s := a.sources[0]
	if s.live == nil || session != client.AnySession && schema.ValidateSession(session) != nil {
		return nil // the search reports an invalid id
	}
	return a.client.CheckLag(ctx, s.live, a.IgnoreLag, session)
}

// connect connects with the configuration's identity. The servers admit no former one.
func (a *audit) connect(ctx context.Context, p *config.Party) (*jet.Log, func(), error) {
	if a.bank != nil && a.Identity == "" {
		a.client = a.bank.client
		a.client.Config = p
		return a.client.Connect(ctx, jet.Config{RetryFor: client.KeyTimeout, Auditor: true})
	}
	var err error
	if a.client, err = a.login(ctx, p); err != nil {
		return nil, nil, err
	}
	if a.client.Identity.Role == config.Operator {
		return nil, nil, fmt.Errorf("%s is the operator, which does not audit sessions: "+
			"use the configuration of a member or of the auditor", p.Name)
	}
	return client.Dial(ctx, p, a.client.Identity, a.Hooks.Logger)
}

// login loads the identity of a configuration.
func (a *audit) login(ctx context.Context, p *config.Party) (*client.Client, error) {
	c, err := client.Open(ctx, p, a.Hooks)
	if err == nil {
		a.closers = append(a.closers, c.Wipe)
	}
	return c, err
}

// source returns where a session is.
func (a *audit) source(session party.Session) (*source, error) {
	for _, s := range a.sources {
		if s.sessions == nil || s.has(session) {
			return s, nil
		}
	}
	return nil, unreplayable{fmt.Errorf("the session %s is not in %s: name a file that has it as well",
		session.ID, cmp.Or(strings.Join(a.Files, ", "), "the evidence"))}
}

// checkCopy compares a session that was audited with the copy in a second file.
func (a *audit) checkCopy(ctx context.Context, s *Session, other *source, session party.Session) error {
	first, err := a.source(session)
	if err != nil {
		return err
	}
	copied := *s
	copied.Findings = nil
	if err := copied.inspect(ctx, other.log, session, other.index, other.reader); err != nil {
		return err
	}
	result, text := compareSession(ctx, first, other, session)
	i := slices.IndexFunc(copied.Findings, func(f Finding) bool { return f.Serious })
	if result == identical && i >= 0 {
		result, text = different, copied.Findings[i].where()+" in "+other.name+" "+copied.Findings[i].Text
	}
	if result != identical && s.Holds {
		s.Holds, s.Problem = false, text
	}
	return nil
}

// identifyFiles returns the sizes and digests of all files that were read, for a report that is
// kept.
func (a *audit) identifyFiles(r *Report) ([]File, error) {
	if !a.Digests {
		return nil, nil
	}
	paths := slices.Clone(a.Files)
	s := r.replayed()
	if s != nil && s.Bank.Data != "" {
		paths = append(paths, filepath.Join(a.bank.folder, config.AccountsFile),
			filepath.Join(a.bank.folder, config.TransactionsFile))
	}
	if s != nil && s.Bank.margin {
		paths = append(paths, filepath.Join(a.bank.folder, config.MarginFile))
	}
	if a.Scores != "" {
		paths = append(paths, a.Scores)
	}
	var list []File
	for _, path := range paths {
		file, err := identify(path)
		if err != nil {
			return nil, err
		}
		list = append(list, file)
	}
	return list, nil
}

// identify returns the size and the digest of a file.
func identify(path string) (File, error) {
	file, err := os.Open(path)
	if err != nil {
		return File{}, err
	}
	defer file.Close() // it was only read
	digest := sha256.New()
	size, err := io.Copy(digest, file)
	return File{Name: path, Bytes: size, SHA256: fmt.Sprintf("%x", digest.Sum(nil))}, err
}

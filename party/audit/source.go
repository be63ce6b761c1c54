package audit

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/audit/internal/register"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
	"riskprop/schema"
)

// partTimeout is how long to wait for a listed part to appear on a live log, whose replicas may
// lag.
const partTimeout = 5 * time.Second

// filePartTimeout replaces partTimeout for files, where a missing part cannot arrive later.
const filePartTimeout = time.Nanosecond

// source is a live log or a file from which sessions are read.
type source struct {
	name       string
	reader     string // participant who read the log; other members' private parts are unavailable
	consortium *config.Consortium
	known      *config.Consortium // trusted consortium file, including former rosters; may be nil
	knownPath  string             // file that s.known was loaded from; set by trust
	stated     *config.Consortium // consortium declared by the file, including absent members
	month      *evidence.Month    // terms declared by the file; may be nil
	compared   bool               // the consortium is confirmed by a trusted file
	log        bus.Log
	live       *jet.Log                  // connection to the live log; nil for a file
	outage     func() (jet.Outage, bool) // reports server outages; nil for a file
	sessions   []party.Session           // sessions listed in an exported file; nil for other sources
	index      *index                    // records of an exported file; nil for other sources

	logName string // name of the log; empty if the file does not state it
}

func (s *source) isExport() bool { return s.index != nil }

// snapshot indexes a live log or saved heads so that many sessions can be read efficiently. Heads
// written afterwards are not visible.
func (s *source) snapshot(ctx context.Context) (err error) {
	if !s.isExport() {
		s.log, err = heads.Index(ctx, s.log)
	}
	return err
}

func (s *source) forRegister() *register.Source {
	r := &register.Source{Name: s.name, LogName: s.logName, Log: s.log, IsExport: s.isExport(), Sessions: s.sessions}
	if s.month != nil {
		r.Events = s.month.Events
	}
	return r
}

// has reports whether the exported file lists session.
func (s *source) has(session party.Session) bool {
	return slices.ContainsFunc(s.sessions, func(one party.Session) bool { return sameSession(one, session) })
}

// sameSession reports whether a and b identify the same session, ignoring their rosters.
func sameSession(a, b party.Session) bool { return a.ID == b.ID && a.Proto == b.Proto }

// search returns the sessions with the given id, and updates s.consortium to the consortium that
// ran them.
func (s *source) search(ctx context.Context, id string) ([]*session.Description, error) {
	if err := s.resolveConsortium(ctx, id); err != nil {
		return nil, err
	}
	return session.Find(ctx, s.log, s.consortium.Roster(), id)
}

// find is like search but returns an error if no session matches.
func (s *source) find(ctx context.Context, id string) ([]*session.Description, error) {
	found, err := s.search(ctx, id)
	if err == nil && len(found) == 0 {
		err = s.explainNoSession(ctx, id, s.name)
	}
	return found, err
}

// explainNoSession returns the error to report when session id is not found. name describes the
// sources searched.
func (s *source) explainNoSession(ctx context.Context, id, name string) error {
	for _, listed := range s.sessions {
		if slices.Contains(schema.Attempts(id)[1:], listed.ID) {
			return fmt.Errorf("%s does not have %s, but a later attempt: select that with --session %s",
				s.name, id, listed.ID)
		}
	}
	if s.live == nil || schema.ValidateSession(id) != nil {
		return errNoSession(id, name)
	}
	begun := false // whether the session was started under another consortium's keys
	err := session.Catalogue{Log: s.log, Only: schema.Slot{Session: id}}.Each(ctx, func(session.Entry) error {
		begun = true
		return nil
	})
	if err != nil || begun {
		return errNoSession(id, name)
	}
	return fmt.Errorf("there is no session %s in %s, since the banks have not begun it there: "+
		"riskprop replay --follow waits for it, and riskprop audit sessions lists the others", id, name)
}

// openFile opens an exported file and checks that every record belongs to a session it lists.
func openFile(ctx context.Context, path string) (*source, error) {
	return readFile(ctx, path, evidence.Open)
}

// An opener opens an evidence file and passes every record to the callback.
type opener func(path string, each func(bus.Record) error) (*evidence.File, error)

func readFile(ctx context.Context, path string, open opener) (*source, error) {
	x := newIndex()
	f, err := open(path, func(r bus.Record) error {
		if err := ctx.Err(); err != nil {
			return err // allow cancellation, since large files take minutes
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
	if subject := x.foreignSubject(s.sessions); subject != "" {
		err := fmt.Errorf("%w: %s has %s, which does not belong to its sessions", ErrRefuted, path, subject)
		return nil, errors.Join(err, f.Log.Close())
	}
	return s, nil
}

// identifyFiles returns the sizes and digests of the evidence, data and scores files, if a.Digests
// is set.
func (a *audit) identifyFiles(r *Report) ([]File, error) {
	if !a.Digests {
		return nil, nil
	}
	paths := slices.Clone(a.Files)
	s := r.replayed()
	if s != nil && s.Bank.Data != "" {
		paths = append(paths, filepath.Join(a.bank.folder, store.AccountsFile),
			filepath.Join(a.bank.folder, store.TransactionsFile))
	}
	if s != nil && s.Bank.Data != "" && s.Bank.margin {
		paths = append(paths, filepath.Join(a.bank.folder, store.MarginFile))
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
	defer file.Close() // read-only, so a close error loses no data
	digest := sha256.New()
	size, err := io.Copy(digest, file)
	return File{Name: path, Bytes: size, SHA256: fmt.Sprintf("%x", digest.Sum(nil))}, err
}

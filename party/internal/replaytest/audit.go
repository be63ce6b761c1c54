package replaytest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/audit"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/session"
	"riskprop/schema"
)

// audit replays the log as an auditor and returns the outcome. It checks that [audit.Verify]
// agrees, unless the test uses a custom protocol or key generation ID.
func (s *scenario) audit() (outcome, error) {
	member := s.runs[0].start
	log := copyLogs(append(slices.Clone(s.keygen), s.log)...)
	described, err := session.Describe(context.Background(), log, member.Session())
	var auditor *party.Machine
	if errors.Is(err, bus.ErrNone) {
		auditor, err = party.NewMachine(member.Session(), nil, [32]byte{}, member.Round())
	} else if err == nil {
		auditor, err = s.auditor(log, described)
	}
	if err != nil {
		return outcome{}, err
	}
	public := s.restart(*auditor, false)
	if err := s.replayInAnyOrder(*auditor); err != nil || described == nil {
		return public, err
	}
	sessions := []party.Session{described.Session}
	if key := described.KeySession(); key.ID != "" && described.Proto == schema.Propagate {
		if key != s.keySession(key.Roster) {
			return public, nil
		}
		sessions = []party.Session{key, described.Session}
	}
	folder, err := os.MkdirTemp("", "replaytest")
	if err != nil {
		return public, err
	}
	defer os.RemoveAll(folder)
	path := filepath.Join(folder, "evidence.rplog")
	if err := export(path, log, "auditor", sessions); err != nil {
		return public, err
	}
	report, err := audit.Verify(context.Background(), audit.Options{Files: []string{path}, Session: described.ID})
	if report == nil {
		return public, err
	}
	return public, public.compare(report.Sessions[0])
}

// auditor returns a state machine that audits the given session. If the key was generated in a
// separate session, auditor replays the key generation first.
func (s *scenario) auditor(log bus.Log, described *session.Description) (*party.Machine, error) {
	if described.Proto == schema.Keygen || described.Propagate.OwnKey() {
		return described.Auditor(nil)
	}
	if len(s.keygen) == 0 {
		return nil, errors.New("pass the log of the key generation to NewLog")
	}
	generation, err := session.Describe(context.Background(), log, s.keySession(described.Roster))
	if err != nil {
		return nil, err
	}
	m, err := generation.Auditor(nil)
	if err != nil {
		return nil, err
	}
	unwatched := *s.keygen[0]
	unwatched.Started = nil
	if err := partytest.Run(&unwatched, m); err != nil {
		return nil, err
	}
	return described.Auditor(m.Round().(*keygen.Done))
}

// keySession returns the session recorded in the key generation log.
func (s *scenario) keySession(roster *schema.Roster) party.Session {
	slot, _ := schema.ParseSubject(s.keygen[0].Heads[0]) // Heads has only valid subjects
	return party.Session{Proto: slot.Proto, ID: slot.Session, Roster: roster}
}

// compare returns an error if the audit report s disagrees with o.
func (o outcome) compare(s *audit.Session) error {
	var same bool
	switch o.verdict {
	case party.VerdictDone:
		same = o.history == fmt.Sprintf("%s without %v", s.History, s.Without) &&
			((s.State == session.Ended && s.Holds) || s.State == session.Running)
	case party.VerdictAborted:
		same = s.State == session.Aborted
	case party.VerdictFailed:
		same = !s.Holds
	case party.VerdictSplit, party.VerdictMissing:
		same = s.State == session.Failed && !s.Holds
	default:
		same = s.State == session.Failed && s.Outcome == fmt.Sprintf("no result: %v", o.err)
	}
	if !same {
		return fmt.Errorf("the auditor has %v, and its report %s: %s (%s)", o, s.State, s.Outcome, s.Problem)
	}
	return nil
}

// export writes sessions to an evidence file, as seen by the named reader.
func export(path string, log bus.Log, name string, sessions []party.Session) error {
	consortium, err := consortiumOf(sessions[0].Roster)
	if err != nil {
		return err
	}
	reader := evidence.Reader{Log: log, Name: name}
	return evidence.Write(context.Background(), path, consortium, reader, sessions, func(int64) {})
}

// consortiumOf builds a consortium from roster, with random login keys.
func consortiumOf(roster *schema.Roster) (*config.Consortium, error) {
	operator, err := config.NewIdentity("operator", config.Operator, rand.Reader)
	if err != nil {
		return nil, err
	}
	publics := []config.Public{operator.Public()}
	for i := range roster.Len() {
		member := roster.Member(i)
		login, err := config.NewIdentity(member.Name, config.Member, rand.Reader)
		if err != nil {
			return nil, err
		}
		public := login.Public()
		public.Sign, public.Seal = member.Sign, member.Seal
		publics = append(publics, public)
	}
	return config.NewConsortium(publics, 0)
}

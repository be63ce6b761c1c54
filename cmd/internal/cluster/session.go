package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// SessionConfig describes a session.
type SessionConfig struct {
	ID    string
	Data  string        // folder with the data of each bank, relative to that of the session
	Grace time.Duration // how long the opening waits for all members

	KeyBits int // of a key generation

	KeySession          string // of a propagation of version 2
	Periods, Iterations int
	Delta               string
	AlertShare          float64 // above 0: a propagation of version 3, which takes KeyBits and ignores KeySession

	// Line is called with every line that a party prints. Lines of different parties may come at
	// the same time.
	Line func(bank, line string)
	// Retry reports whether to start a party again that has ended with an error. Nil: never.
	Retry func(bank string, err error) bool
}

// retryPause is the time until a party that failed is started again.
const retryPause = 300 * time.Millisecond

// Session is a session with a party for each bank. Its folder is named after it:
//
//	session.yaml          terms of the session
//	BANK.yaml             configuration of a party
//	BANK.log              everything that the party has printed
//	scores/BANK/SESSION/  result of a propagation
type Session struct {
	SessionConfig
	Parties map[string]*Process // by bank

	cluster *Cluster
	ends    chan error // of parties that are not started again
}

// NewSession writes the files of a new session. No party runs yet.
func (c *Cluster) NewSession(config SessionConfig) (*Session, error) {
	s := &Session{SessionConfig: config, cluster: c,
		Parties: make(map[string]*Process), ends: make(chan error, len(c.Banks))}
	if err := os.MkdirAll(s.path(), 0o700); err != nil {
		return nil, err
	}
	if err := os.Mkdir(s.path("scores"), 0o700); err != nil { // there was such a session
		return nil, err
	}
	if err := os.WriteFile(s.path("session.yaml"), []byte(s.terms()), 0o600); err != nil {
		return nil, err
	}
	for _, bank := range c.Banks {
		more := fmt.Sprintf("data: %[1]s/%[2]s\nscores: scores/%[2]s\n", config.Data, bank)
		if err := c.configure(s.ID, bank, more); err != nil {
			return nil, err
		}
		party := c.process(s.path(bank), "party", "--json",
			"--config", s.path(bank+".yaml"), "--session", s.path("session.yaml"), "--json-logs")
		party.Line = func(line string) { s.Line(bank, line) }
		party.Ended = func(err error) { s.ended(bank, err) }
		s.Parties[bank] = party
	}
	return s, nil
}

// terms returns the file on which the members agree.
func (s *Session) terms() string {
	run := fmt.Sprintf("kind: propagate\nsession: %s\nperiods: %d\niterations: %d\ndelta: %s\ngrace: %v\n",
		s.ID, s.Periods, s.Iterations, s.Delta, s.Grace)
	switch {
	case s.AlertShare > 0:
		return fmt.Sprintf("version: 3\n%skey_bits: %d\nalert_share: %f\n", run, s.KeyBits, s.AlertShare)
	case s.KeySession != "":
		return fmt.Sprintf("version: 2\n%skey_session: %s\n", run, s.KeySession)
	}
	return fmt.Sprintf("version: 2\nkind: keygen\nsession: %s\nkey_bits: %d\n", s.ID, s.KeyBits)
}

// path returns a path below the folder of the session.
func (s *Session) path(parts ...string) string {
	return s.cluster.Path(append([]string{s.ID}, parts...)...)
}

// Scores returns the path of the scores that a bank gets.
func (s *Session) Scores(bank string) string {
	return s.path("scores", bank, s.ID, "scores.csv")
}

// Run runs the parties until all have ended well. It ends them all when one has failed and is not
// started again, when a server has ended by itself, or when ctx is done.
func (s *Session) Run(ctx context.Context) error {
	for _, party := range s.Parties {
		defer party.Stop()
		party.Start()
	}
	for range s.Parties {
		var err error
		select {
		case err = <-s.ends:
		case <-s.cluster.alive.Done():
			err = context.Cause(s.cluster.alive)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if err != nil {
			return fmt.Errorf("session %s: %w", s.ID, err)
		}
	}
	return nil
}

// ended handles the end of a party.
func (s *Session) ended(bank string, err error) {
	if err != nil {
		if s.Retry != nil && s.Retry(bank, err) {
			time.AfterFunc(retryPause, s.Parties[bank].Start)
			return
		}
		err = fmt.Errorf("%s: %w", bank, err)
	}
	s.ends <- err
}

// Round is the line that a party prints when it has completed a round.
type Round struct {
	Session string
	Round   int    // number, from 0
	Name    string // such as scores.0.1
	Phase   string
	Bytes   int64   // that the party has written
	Seconds float64 // since it came to the round
	CPU     float64 `json:"cpu_seconds"` // of the process, since it joined the session
}

// ParseRound parses such a line, and reports whether it is one. Its message is node.RoundComplete.
func ParseRound(line []byte) (Round, bool) {
	var entry struct {
		Round
		Message string
	}
	err := json.Unmarshal(line, &entry)
	return entry.Round, err == nil && entry.Message == "round complete"
}

package riskprop

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/node"
	"riskprop/party/propagate"
)

// Party is one member's part in one session: a key generation or a propagation.
type Party struct {
	Config  *config.Party
	Session *config.Session // from [config.Parameters.Session] or a session file

	// Conn, if set, replaces the configuration's servers, login, TLS settings and inbox prefix. Run
	// leaves it open, changes none of its handlers or options, and pauses while it reconnects. Other
	// code, including other parties, may use it at the same time. If it closes, Run fails with
	// [nats.ErrConnectionClosed], and can resume on a new connection.
	Conn *nats.Conn

	// Data replaces the folder that the configuration names under data. It may be read more than
	// once. With it, the configuration's scores may be empty, and then no result is written.
	Data Data

	// DryRun checks everything that the session needs, and compares the session file with those of
	// the other members, without beginning the session.
	DryRun bool

	Hooks Hooks
	Trace Trace
}

// Trace has optional callbacks for monitoring a party. They are called from Run's goroutine.
type Trace struct {
	Loaded    func(*ledger.Ledger)    // the data are read and checked; nil in a key generation
	Connected func(*jet.Log)          // the log answers; do not use it after Run returns
	Observe   func(node.Event)        // something has happened in the session
	Jobs      func(count func() Jobs) // a propagation with workers begins; count may be called from any goroutine
}

// LoadParty reads the files that the command party takes as --config and --session. If sessionFile
// is empty, it reads the one that the configuration names.
func LoadParty(configFile, sessionFile string) (*Party, error) {
	c, err := config.Load(configFile, config.ParseParty)
	if err != nil {
		return nil, err
	}
	if sessionFile == "" && c.Session == "" {
		return nil, fmt.Errorf("%s names no session: pass a session file", configFile)
	}
	s, err := config.LoadSession(cmp.Or(sessionFile, c.Session))
	if err != nil {
		return nil, err
	}
	return &Party{Config: c, Session: s}, nil
}

// Run takes part in the session until it ends, waiting for servers and members as long as ctx and
// the session's deadline allow. After a crash or a cancellation, another Run resumes from the log.
//
// Like the command, it refuses to go on with a key generation or a session of version 3 on a log
// that was rolled back, to go on with any session on a log of another name, to exceed max_runs, and
// to use another month's data. An incomplete result is an error. Once the identity is loaded, there
// is an outcome even if there is an error.
func (p *Party) Run(ctx context.Context) (*Outcome, error) {
	r, err := p.open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Wipe()
	begun := time.Now()
	err = withCause(ctx, r.connectAndRun(ctx))
	r.outcome.conclude(r.Hooks, begun, err)
	return &r.outcome, err
}

// open loads the member's identity, and returns its run of the session.
func (p *Party) open(ctx context.Context) (*run, error) {
	m, err := p.openMember(ctx, nil)
	if err != nil {
		return nil, err
	}
	return m.newRun(m.client.Consortium, p.Session, source{data: p.Data}), nil
}

// Outcome is how a party's session ended. The command party prints it as JSON.
type Outcome struct {
	Party      string        `json:"party"`
	Session    string        `json:"session"`
	Protocol   string        `json:"protocol"`
	Verdict    party.Verdict `json:"verdict"`
	Culprit    string        `json:"culprit,omitempty"` // the member that is blamed
	Reason     string        `json:"reason,omitempty"`  // the error, if there is no result
	Key        string        `json:"key,omitempty"`     // id
	Seconds    float64       `json:"seconds"`
	Transcript string        `json:"transcript,omitempty"` // hash of the heads of a session with a result
	Records    int           `json:"records_written"`
	Bytes      int64         `json:"bytes_written"`
	Noise      int           `json:"noise"`

	KeyBits  int           `json:"key_bits,omitempty"`
	Keygen   *keygen.Stats `json:"keygen,omitempty"`
	Scores   string        `json:"scores,omitempty"` // path of the file
	Accounts int           `json:"accounts,omitempty"`
	Single   *int          `json:"single_source,omitempty"` // accounts with one foreign source, which they may reveal
	Excluded []string      `json:"excluded,omitempty"`      // members without which the scores were opened
	Left     []Departure   `json:"left,omitempty"`          // why members have left; the session went on

	Alerts   *propagate.AlertCount `json:"alerts,omitempty"` // with alert_share
	Matching []analysis.Match      `json:"matching,omitempty"`
	Jobs     *Jobs                 `json:"jobs,omitempty"` // of a party with workers

	// Result has the ranked scores of a propagation. It is nil if the data changed during the
	// session; then Run returns an error, and writes only scores-unranked.csv.
	Result *analysis.Result `json:"-"`
}

// Departure is a member's abort, or what is wrong with its records.
type Departure struct {
	By      string `json:"by,omitempty"` // the member that aborted
	Culprit string `json:"culprit,omitempty"`
	Reason  string `json:"reason"`
}

// Paused is the error of a party that was stopped in the middle of its session.
type Paused struct {
	Name, Where string
	Cause       error
}

// waitPrefix begins Paused.Where if the session has not started yet.
const waitPrefix = "the wait for "

func (p *Paused) Error() string {
	where := "in " + p.Where
	if session, waiting := strings.CutPrefix(p.Where, waitPrefix); waiting {
		where = "while waiting for " + session
	}
	return fmt.Sprintf("interrupted %s (%v); run the same command to resume", where, p.Cause)
}

func (p *Paused) Unwrap() error { return p.Cause }

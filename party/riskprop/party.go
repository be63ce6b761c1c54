package riskprop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus/jet"
	"riskprop/party"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/node"
	"riskprop/party/propagate"
)

// Party runs one session on behalf of one member.
type Party struct {
	Config  *config.Party
	Session *config.Session // from [config.Parameters.Session] or a session file

	// Conn, if set, replaces the configuration's servers, login, TLS settings and inbox prefix. Run
	// leaves it open, changes none of its handlers or options, and pauses while it reconnects. Other
	// code, including other parties, may use it at the same time. If it closes, Run fails with
	// [nats.ErrConnectionClosed], and can resume on a new connection.
	Conn *nats.Conn

	// Data, if set, is used instead of the folder Config.Data, and may be read more than once.
	// Config.Scores may then be empty, in which case no result files are written.
	Data Data

	// DryRun makes Run perform its preliminary checks and compare the session file with those of
	// the other members, without beginning the session.
	DryRun bool

	Hooks Hooks
	Trace Trace
}

// Trace has optional callbacks for monitoring a party. Calls to Observe do not overlap, but may
// come from different goroutines. The other callbacks run on the goroutine that called Run.
type Trace struct {
	Loaded    func(*ledger.Ledger)    // called with the validated ledger
	Connected func(*jet.Log)          // called once connected; do not use the log after Run returns
	Observe   func(node.Event)        // called for each session event
	Jobs      func(count func() Jobs) // called when workers are set up; count is safe for concurrent use
}

// LoadParty reads the files that "riskprop party" takes as --config and --session. If sessionFile
// is empty, it reads the one named in the configuration.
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
// If the key generation was interrupted, all members begin a fresh attempt instead, and make at
// most nine. Run waits while another copy of the party with the same state folder runs the session.
//
// Like "riskprop party", Run refuses to resume a session on a rolled-back or differently named log,
// to exceed max_runs, or to use another month's data. The first three checks need the party's state
// folder. An incomplete result is an error. Once the identity has been loaded, the outcome is
// non-nil even on error.
func (p *Party) Run(ctx context.Context) (*Outcome, error) {
	r, err := p.open(ctx)
	if err != nil {
		return nil, p.asPaused(ctx, err)
	}
	defer r.Wipe()
	begun := time.Now()
	err = p.asPaused(ctx, r.connectAndRun(ctx))
	r.outcome.conclude(r.Hooks, begun, err)
	return &r.outcome, err
}

// asPaused returns a [Paused] error if err is due to the end of ctx. Otherwise, or if the session
// has ended too, it returns err as [withCause] does.
func (p *Party) asPaused(ctx context.Context, err error) error {
	err = withCause(ctx, err)
	interrupted := ctx.Err() != nil && errors.Is(err, context.Cause(ctx))
	if !interrupted || errors.As(err, new(*Paused)) || party.VerdictOf(err).Ended() {
		return err
	}
	return &Paused{p.Config.Name, p.Session.ID, err}
}

// open loads the member's identity and creates a run for p.Session.
func (p *Party) open(ctx context.Context) (*run, error) {
	m, err := p.openMember(ctx, nil)
	if err != nil {
		return nil, err
	}
	return m.newRun(m.client.Consortium, p.Session, source{data: p.Data}), nil
}

// Outcome describes how a party's session ended. "riskprop party" prints it as JSON.
type Outcome struct {
	Party      string        `json:"party"`
	Session    string        `json:"session"`
	Protocol   string        `json:"protocol"`
	Verdict    party.Verdict `json:"verdict"`
	Culprit    string        `json:"culprit,omitempty"` // the member that is blamed
	Reason     string        `json:"reason,omitempty"`  // error message, if any
	Key        string        `json:"key,omitempty"`     // key id in hexadecimal
	Seconds    float64       `json:"seconds"`
	Attempt    string        `json:"attempt"`              // ID of the last attempt, such as Session-try2
	Transcript string        `json:"transcript,omitempty"` // hash of the session's heads, if it has a result
	Records    int           `json:"records_written"`
	Bytes      int64         `json:"bytes_written"`
	Noise      int           `json:"noise"`

	KeyBits  int           `json:"key_bits,omitempty"`
	Keygen   *keygen.Stats `json:"keygen,omitempty"`
	Scores   string        `json:"scores,omitempty"` // path of the scores file
	Accounts int           `json:"accounts,omitempty"`
	// Single counts the accounts whose score could reveal a foreign score, because they have
	// foreign payers but fewer than two with matched payments.
	Single   *int        `json:"single_source,omitempty"`
	Excluded []string    `json:"excluded,omitempty"` // members excluded from decrypting the scores
	Left     []Departure `json:"left,omitempty"`     // why members left a session that continued without them

	Alerts   *propagate.AlertCount `json:"alerts,omitempty"` // alert statistics; nil without alert_share
	Matching []analysis.Match      `json:"matching,omitempty"`
	Jobs     *Jobs                 `json:"jobs,omitempty"` // job statistics; nil without workers

	// Result holds the ranked scores of a propagation. It is nil if the data changed or became
	// unreadable during the session. Run then returns an error, and writes only
	// scores-unranked.csv.
	Result *analysis.Result `json:"-"`
}

// Departure describes why a member left a session: it aborted, or its records were invalid.
type Departure struct {
	By      string `json:"by,omitempty"` // the member that aborted
	Culprit string `json:"culprit,omitempty"`
	Reason  string `json:"reason"`
}

// Paused is the error returned when the context of [Party.Run] or [Month.Run] ends, at any stage.
// Another Run resumes.
type Paused struct {
	Name, Where string
	Cause       error
}

// waitPrefix is the prefix of Paused.Where if the session has not started yet.
const waitPrefix = "the wait for "

func (p *Paused) Error() string {
	where := "in " + p.Where
	if session, waiting := strings.CutPrefix(p.Where, waitPrefix); waiting {
		where = "while waiting for " + session
	}
	return human.OneLine(fmt.Errorf("interrupted %s (%v); run the same command to resume", where, p.Cause))
}

func (p *Paused) Unwrap() error { return p.Cause }

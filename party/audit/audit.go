// Package audit replays sessions and verifies their records.
//
// A party computes its state deterministically from the log's records, so anyone who has the log
// can replay a session. The audit does so with the same code that the parties run:
//
//   - Without secrets, an auditor's state machine processes all heads (the signed records that end
//     each member's turn in a round). It verifies every signature, the transcript chain, the sizes
//     and digests of all broadcasts, the public arithmetic of the key generation, and the proof of
//     every partial decryption.
//   - With a member's identity, or with session keys that the member has granted, the member's
//     party is rerun against a [witness], which compares each outgoing message with the one
//     originally sent.
//
// [Verify] audits a log or evidence files, [Export] writes an evidence file, and [Compare] compares
// two. [List] lists sessions and builds the [Register], [SaveHeads] saves the log records that the
// register needs, and [Grant] derives session keys for a supervisor. None of them prints anything.
//
// # What is verified
//
// A session passes verification ("holds") if the log contains everything that its members signed,
// from the first round to an outcome that those records justify. If the session ended without a
// result, the replay must end the same way for the same reason. A single member could fake such an
// ending by signing an abort and truncating its evidence file there. The report points this out,
// and comparison with another copy would expose it. A session fails verification if a record is
// missing or altered, if the members signed different histories, if it violates its month's terms,
// or if it has not ended.
//
// Passing does not show that the members computed honestly. Before protocol 7, a member that lies
// during key generation can learn the whole key and still pass every public check. Protocol 7
// verifies the key ([Session.KeyVerification]), so that a malicious minority cannot learn a key of
// at least 2048 bits, but its propagation remains semi-honest. Rerunning a member's party exposes
// its false messages, but not false input data.
//
// A program needs [Options] and [Report], and [View] to receive the events of a replay. The rest is
// exported for riskprop's own commands. Programs should start at [riskprop/party/riskprop].
package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/archive"
	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/session"
	"riskprop/schema"
)

// ErrRefuted is wrapped by errors that mean the evidence was examined and failed verification.
var ErrRefuted = errors.New("verification failed")

// ErrUnfinished is returned for a session on a live log that has not ended yet.
var ErrUnfinished = errors.New("the session has not ended yet: add --follow to wait for it")

// Options specifies what to audit. Error messages refer to its fields by the corresponding flags of
// riskprop audit.
type Options struct {
	Files      []string // evidence files to audit together; if empty, the log named in Config is read
	Config     string   // path of a member's or the auditor's configuration file
	Session    string   // ID of exactly one attempt; by default, all sessions in Files, or see Agreed
	Month      string   // alternative to Session: audit the latest started attempt of a month (YYYY-MM)
	Consortium string   // consortium file with the trusted public keys; defaults to the one in Config
	IgnoreLag  []string // members whose missing latest heads cause a warning rather than an error

	// Party, if set, is used instead of the file Config. It is not modified.
	Party *config.Party

	// Conn, if set, is a *nats.Conn that replaces the configuration's servers, login, TLS settings
	// and inbox prefix. The audit leaves it open, and changes none of its handlers or options.
	Conn *jet.Conn

	// Agreed optionally gives a session's expected parameters, which must match the ones that the
	// members signed. It selects that session's last attempt, unless Session names another session.
	// If Month is also set, only this session and its retries are considered. Without any of the
	// three, an audit of the log takes the session from the results that Scores belongs to, or else
	// from the configuration.
	Agreed *config.Session

	As     string // member whose computation is replayed, using the identity in Config
	Grant  string // file with a member's session keys, used instead of As; see Hooks.Passphrase
	Data   string // data folder of the replayed member; defaults to the one in Config
	Scores string // scores file to compare with the replayed member's scores

	// ReadData, if set, supplies the replayed member's data instead of a folder. Set it to the Read
	// method of a [riskprop/party/riskprop.Data].
	ReadData func(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error)

	// Identity is the path of the identity file that the member used in the session. It defaults to
	// the one in Config.
	Identity string

	// Evidence lists folders that contain files written by [Export] and [SaveHeads]. Only [List]
	// uses it.
	Evidence []string

	// Until is the last month that [List] covers, or empty for no limit. It applies only if the
	// consortium file is an invitation.
	Until string

	Follow  bool // wait for a session on the log to begin and end
	Digests bool // record file digests in Report.Files, at the cost of rereading each file

	Hooks client.Hooks
	Trace Trace
}

// Trace holds optional callbacks for displaying an audit's progress.
type Trace struct {
	// Replaying is called before a propagation is replayed.
	Replaying func(*session.Description)

	// Follow, if set, is called with the tracker t of a live session. It must call t.Follow and
	// report any log outages.
	Follow func(ctx context.Context, t *session.Tracker, outage func() (jet.Outage, bool)) error

	// View receives the events of the replay. If an evidence file is damaged, View still receives
	// the events that precede the damage.
	View View
}

// Validate returns an error if required options are missing or options conflict.
func (o Options) Validate() error {
	selects := o.Session != "" || o.Month != "" || o.sessionOfScores() != ""
	replaysMember := o.As != "" || o.Grant != ""
	switch {
	case len(o.Files) == 0 && !o.hasConfig():
		return errors.New("nothing to audit: pass a file from riskprop audit export, or --config to read the log")
	case len(o.Files) == 0 && !selects:
		return errors.New("--month or --session is required: riskprop audit sessions lists the sessions")
	case o.Session != "" && o.Month != "":
		return errors.New("--month and --session cannot be used together")
	case o.Follow && len(o.Files) > 0:
		return errors.New("--follow reads the log, and cannot be used with an evidence file")
	case o.As != "" && o.Grant != "":
		return errors.New("--as and --grant cannot be used together")
	case o.As != "" && !o.hasConfig():
		return errors.New("--as needs --config with the member's configuration")
	case o.Identity != "" && o.As == "":
		return errors.New("--identity needs --as")
	case o.ReadData != nil && (!replaysMember || o.Data != ""):
		return errors.New("the option ReadData needs As or Grant, and cannot be used with Data")
	case o.Grant != "" && o.Data == "" && o.ReadData == nil:
		return errors.New("--grant needs --data with the member's data folder")
	case !replaysMember && (o.Data != "" || o.Scores != ""):
		return errors.New("--data and --scores need --as or --grant: a bank's files can only be checked with its keys")
	}
	return nil
}

func (o Options) hasConfig() bool { return o.Config != "" || o.Party != nil }

// loadConfig returns the configuration that o specifies, which the caller may modify.
func (o Options) loadConfig() (p *config.Party, err error) {
	switch {
	case o.Party == nil:
		p, err = config.Load(o.Config, config.ParseParty)
	case o.Config != "":
		err = errors.New("the options Config and Party cannot be used together")
	case o.Party.Name == "" || o.Party.Identity == "" || o.Party.Consortium == "":
		err = errors.New("the option Party is incomplete: set Name, Identity and Consortium")
	case len(o.Files) == 0 && o.Conn == nil && len(o.Party.Servers) == 0:
		err = errors.New("no servers: set Conn or Party.Servers")
	default:
		p = o.Party.OnLog(cmp.Or(o.Party.Log, config.DefaultLog))
	}
	if err == nil && o.Conn != nil {
		p.Servers = nil // suppress warnings about the caller's NATS environment variables
	}
	return p, err
}

// Verify audits the sessions selected by o. The error wraps [ErrRefuted] if verification fails, and
// is [ErrUnfinished] if a session on a live log has not ended yet. In both cases Verify also
// returns a report, unless the evidence is too damaged or incomplete to be audited.
func Verify(ctx context.Context, o Options) (*Report, error) {
	o, err := o.withSession()
	if err := cmp.Or(err, o.Validate()); err != nil {
		return nil, err
	}
	a := newAudit(o)
	defer a.close()
	report, err := a.run(ctx)
	if err = cmp.Or(a.sources.damage, err); err != nil {
		return nil, markDamaged(err)
	}
	return report, report.err()
}

// markDamaged wraps err with ErrRefuted if it reports a damaged file. Other errors are returned
// unchanged.
func markDamaged(err error) error {
	if errors.Is(err, archive.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrRefuted, err)
	}
	return err
}

// err returns nil if verification passed, ErrUnfinished if the only problem is that a session on a
// live log has not ended, and ErrRefuted otherwise.
func (r *Report) err() error {
	switch {
	case r.Holds:
		return nil
	case r.live && !r.broken() && !r.differs():
		return ErrUnfinished
	}
	return ErrRefuted
}

// audit holds the state of one operation, such as Verify or Export. It opens the sources named in
// Options and selects the sessions to verify.
type audit struct {
	Options
	client   *client.Client // connection to the live log, or nil
	now      func() time.Time
	sources  *sourceSet
	replayer *replayer
	bank     *bank // member whose computation is replayed, or nil
	closers  []func()

	exact    bool     // only the user may choose among a session's attempts
	attempts []string // the attempts that the session file stands for; nil if one was named
}

func newAudit(o Options) *audit {
	a := &audit{Options: o, now: time.Now, sources: &sourceSet{files: o.Files}}
	a.Hooks = warningsOnly(o.Hooks)
	a.replayer = newReplayer(a.sources, o.Hooks, o.Trace)
	return a
}

func warningsOnly(hooks client.Hooks) client.Hooks {
	hooks.Logger = hooks.Logger.Level(zerolog.WarnLevel)
	return hooks
}

func (a *audit) close() {
	for _, one := range slices.Backward(a.closers) {
		one()
	}
}

// run opens the log or evidence files and audits the selected sessions.
func (a *audit) run(ctx context.Context) (*Report, error) {
	if err := a.open(ctx); err != nil {
		return nil, err
	}
	// With --follow, it is not an error if some signed heads are not visible on the log yet,
	// because the audit waits for them.
	if err := a.checkLag(ctx, a.Session); err != nil && !(a.Follow && errors.Is(err, client.ErrLagging)) {
		return nil, err
	}
	return a.report(ctx)
}

// report audits the selected sessions in every source and builds the report.
func (a *audit) report(ctx context.Context) (*Report, error) {
	first := a.sources.first()
	r := &Report{
		Version: reportVersion, Reader: first.reader, Software: config.Build(), Protocol: schema.Protocol4,
		Now: a.now().UTC(), live: len(a.Files) == 0,
	}
	for _, s := range a.sources.list {
		r.Source = strings.TrimPrefix(r.Source+", "+s.name, ", ")
		sessions, err := a.sessionsOf(ctx, s)
		if err != nil {
			return nil, err
		}
		for _, session := range sessions {
			if err := a.checkAgreed(s, session); err != nil {
				return nil, err
			}
			same := func(one *Session) bool { return one.Session == session.ID && one.Protocol == session.Proto }
			if i := slices.IndexFunc(r.Sessions, same); i >= 0 {
				if err := a.sources.checkCopy(ctx, r.Sessions[i], s, session.Session); err != nil {
					return nil, err
				}
				if err := r.Sessions[i].checkTerms(ctx, s, session, a.Agreed); err != nil {
					return nil, err
				}
				continue
			}
			one, err := a.session(ctx, s, session)
			if err != nil {
				return nil, err
			}
			r.Sessions = append(r.Sessions, one)
			r.addConsortium(s, one)
			r.Protocol = max(r.Protocol, session.Protocol())
		}
	}
	if len(r.Sessions) == 0 {
		return nil, a.sources.first().explainNoSession(ctx, a.Session, r.Source)
	}
	if err := a.checkReplayOptions(r); err != nil {
		return nil, err
	}
	var err error
	if r.Files, err = a.identifyFiles(r); err != nil {
		return nil, err
	}
	if err := a.addDeviations(ctx, r.Sessions); err != nil {
		r.Sessions[0].doubts.addf("The comparison with the invitation and with other runs is incomplete: %v.", err)
	}
	r.conclude()
	return r, context.Cause(ctx)
}

// checkAgreed returns an error if the session file a.Agreed differs from the parameters that the
// members signed. It returns nil if a.Agreed is unset or is for another session.
func (a *audit) checkAgreed(s *source, signed *session.Description) error {
	if a.Agreed == nil || a.Agreed.ID != signed.ID || a.Agreed.Kind != signed.Proto {
		return nil
	}
	if names := a.Agreed.Differences(s.consortium, signed.Fields()); names != nil {
		return fmt.Errorf("the session file differs in %s from what the members signed: to audit the session anyway, "+
			"use --session %s", human.List(names), signed.ID)
	}
	return nil
}

func errNoSession(id, source string) error {
	return fmt.Errorf("there is no session %s of this consortium in %s: riskprop audit sessions lists a log's "+
		"sessions (for an older one, set log in the configuration, or pass --consortium)", id, source)
}

// checkReplayOptions checks the options for replaying a member against the sessions in r. It
// returns an error in these cases, because the report would not answer what the user asked:
//
//   - several propagations were replayed with the same data
//   - the grant's session was not audited
//   - there are no scores to compare with a.Scores
func (a *audit) checkReplayOptions(r *Report) error {
	runs := 0
	for _, s := range r.Sessions {
		if s.Bank != nil && s.Protocol == schema.Propagate {
			runs++
		}
	}
	replayed := r.replayed()
	scored := replayed != nil && replayed.Bank.Scores != nil
	switch {
	case runs > 1:
		return errors.New("the evidence has several propagations: " +
			"use --session to select the one that the bank's data belong to")
	case !r.logsHold():
	case a.Grant != "" && replayed == nil:
		return fmt.Errorf("%s is for the session %s, which is not among those that were audited",
			a.Grant, a.bank.grant.Session.ID)
	case a.Scores != "" && !scored && !r.differs() && r.Sessions[0].NextAttempt != "":
		return fmt.Errorf("there are no scores to compare with %s, since %s was abandoned: "+
			"select the next attempt with --session %s", a.Scores, r.Sessions[0].Session, r.Sessions[0].NextAttempt)
	case a.Scores != "" && !scored && !r.differs():
		return fmt.Errorf("there are no scores to compare with %s: select a session that released scores",
			a.Scores)
	}
	return nil
}

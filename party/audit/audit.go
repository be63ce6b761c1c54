// Package audit replays sessions and verifies their records.
//
// A party is a fold over the log, so whoever has the log can repeat it. The audit does so with the
// code that the parties run:
//
//   - Without secrets, an auditor's machine folds all heads. It verifies every signature, the chain of
//     transcripts, the sizes and digests of everything that is for all, the public arithmetic of the key
//     generation, and the proof of every partial decryption.
//   - With a member's identity, or with the keys of one session that the member has granted, the member's
//     party runs again on a [witness], which compares everything that it sends with what it sent then.
//
// [Verify] reads a log or files, [Export] writes such a file, [Compare] compares two, [List] lists
// sessions and makes the [Register], [SaveHeads] keeps what that needs of a log, and [Grant] derives
// the keys for a supervisor. None of them prints anything.
//
// # What is verified
//
// A session holds if the log has everything that its members have signed, from the first round to
// an end that follows from it. It may have ended without a result: then the audit comes to the same
// end for the same reason. One member alone can sign such an end, and cut its file there: the
// report says so, and another copy shows it. A session does not hold if a record is missing or
// changed, if the members have signed different histories, if it breaks the terms of its month, or
// if it has not ended.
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
	"riskprop/party/session"
	"riskprop/schema"
)

// ErrRefuted is wrapped by the error of an audit that has looked at everything and found that it
// does not hold.
var ErrRefuted = errors.New("verification failed")

// ErrUnfinished is returned for a session on a live log that has not ended yet.
var ErrUnfinished = errors.New("the session has not ended yet: add --follow to wait for it")

// Options say what to audit. Errors name them by the flags of the command audit.
type Options struct {
	Files      []string // evidence, read together; empty: the log that Config names
	Config     string   // configuration of a member or of the auditor
	Session    string   // its id; empty: all in Files
	Month      string   // in place of Session, such as 2026-11: its latest attempt that has begun
	Consortium string   // public file to compare the evidence's keys with; empty: that of Config
	IgnoreLag  []string // members whose latest heads the log need not deliver

	// Agreed is a session file that the signed parameters must match. It may be nil. With Month,
	// only the attempts at that session count.
	Agreed *config.Session

	As     string // member whose side is replayed, with its identity from Config
	Grant  string // file with which a member's side is replayed, in place of As; see Hooks.Passphrase
	Data   string // folder with that member's data; empty: that of Config
	Scores string // file to compare with the scores of that replay

	// Identity is the file of the identity that the member had in the session; empty: that of Config.
	Identity string

	// Evidence names folders of exports and saved heads, which only [List] reads.
	Evidence []string

	// Until is the last month that [List] covers; empty: no limit. It needs an invitation.
	Until string

	Follow  bool // wait for a session on the log to begin and end
	Digests bool // fill in Report.Files, which reads each file once more

	Hooks client.Hooks
	Trace Trace
}

// Trace has optional callbacks for a program that shows an audit as it happens.
type Trace struct {
	// Replaying is called before a propagation is replayed.
	Replaying func(*session.Description)

	// Follow must call the tracker's Follow. If it is set, it reports outages of the log itself.
	Follow func(ctx context.Context, t *session.Tracker, outage func() (jet.Outage, bool)) error

	// View receives the replay itself. Of a damaged file, it gets what comes before the damage.
	View View
}

// Validate returns an error if the options do not go together.
func (o Options) Validate() error {
	bank := o.As != "" || o.Grant != ""
	switch {
	case len(o.Files) == 0 && o.Config == "":
		return errors.New("nothing to audit: pass a file from riskprop audit export, or --config to read the log")
	case len(o.Files) == 0 && o.Session == "" && o.Month == "":
		return errors.New("--month or --session is required: riskprop audit sessions lists the sessions")
	case o.Session != "" && o.Month != "":
		return errors.New("--month and --session cannot be used together")
	case o.Follow && len(o.Files) > 0:
		return errors.New("--follow reads the log, and cannot be used with an evidence file")
	case o.As != "" && o.Grant != "":
		return errors.New("--as and --grant cannot be used together")
	case o.As != "" && o.Config == "":
		return errors.New("--as needs --config with the member's configuration")
	case o.Identity != "" && o.As == "":
		return errors.New("--identity needs --as")
	case o.Grant != "" && o.Data == "":
		return errors.New("--grant needs --data with the member's data folder")
	case !bank && (o.Data != "" || o.Scores != ""):
		return errors.New("--data and --scores need --as or --grant: a bank's files can only be checked with its keys")
	}
	return nil
}

// Verify audits sessions. If verification fails, the error wraps [ErrRefuted]; if a session on a
// log has yet to end, it is [ErrUnfinished]. In both cases there is a report, unless a file is
// damaged.
func Verify(ctx context.Context, o Options) (*Report, error) {
	if err := o.Validate(); err != nil {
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

// markDamaged marks an error that says that a file was read, and is not sound.
func markDamaged(err error) error {
	if errors.Is(err, archive.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrRefuted, err)
	}
	return err
}

// err returns the error for a report that does not hold. A session on a live log may have yet to
// end.
func (r *Report) err() error {
	switch {
	case r.Holds:
		return nil
	case r.live && !r.broken() && !r.differs():
		return ErrUnfinished
	}
	return ErrRefuted
}

// audit is one call of this package. It opens what the options name, and chooses the sessions that
// its replayer and its bank then verify.
type audit struct {
	Options
	client   *client.Client // nil unless a log is read
	now      func() time.Time
	sources  *sourceSet
	replayer *replayer
	bank     *bank // nil unless a member's side is replayed
	closers  []func()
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

// run opens everything, and audits it.
func (a *audit) run(ctx context.Context) (*Report, error) {
	if err := a.open(ctx); err != nil {
		return nil, err
	}
	if err := a.checkLag(ctx, a.Session); err != nil && !(a.Follow && errors.Is(err, client.ErrLagging)) {
		return nil, err // --follow waits for the missing heads
	}
	return a.report(ctx)
}

// report audits all sessions.
func (a *audit) report(ctx context.Context) (*Report, error) {
	first := a.sources.first()
	r := &Report{
		Version: reportVersion, Reader: first.reader, Software: config.Build(), Protocol: schema.Protocol,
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
	if err := a.checkUse(r); err != nil {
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

// checkAgreed returns an error if a session is not the one that its file describes.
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

// checkUse returns an error if the member's side of no session was replayed, or of several
// propagations with the same data, or if there were no scores to compare with a file: then the
// report would not be about what was asked.
func (a *audit) checkUse(r *Report) error {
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
	case a.Scores != "" && !scored && !r.differs():
		return fmt.Errorf("there are no scores to compare with %s: select a session that released scores",
			a.Scores)
	}
	return nil
}

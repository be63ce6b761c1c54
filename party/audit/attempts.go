package audit

import (
	"context"
	"path/filepath"
	"slices"

	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// withSession returns o with a default for Session, if it reads the log and selects no session. The
// default comes from o.Agreed, from the run.json beside o.Scores, or from the configuration.
func (o Options) withSession() (Options, error) {
	if len(o.Files) > 0 || o.Session != "" || o.Month != "" || !o.hasConfig() {
		return o, nil
	}
	if o.Agreed == nil {
		o.Session = o.sessionOfScores()
	}
	if o.Agreed == nil && o.Session == "" {
		p, err := o.loadConfig()
		if err == nil && p.Session != "" {
			o.Agreed, err = config.LoadSession(p.Session)
		}
		if err != nil {
			return o, err
		}
	}
	if o.Agreed != nil {
		o.Session = o.Agreed.ID
	}
	return o, nil
}

// sessionOfScores returns the attempt that the run.json beside o.Scores names, or "".
func (o Options) sessionOfScores() string {
	if o.Scores == "" {
		return ""
	}
	return store.ReadRun(filepath.Dir(o.Scores)).LastAttempt()
}

// findSession resolves the options to a session's ID. A month or a session file stands for several
// attempts, of which it selects the last. An ID alone names exactly one.
func (a *audit) findSession(ctx context.Context) error {
	if a.Month != "" {
		return a.findMonth(ctx)
	}
	if a.Agreed == nil || a.Agreed.Kind != schema.Propagate {
		return nil
	}
	attempts := schema.Attempts(a.Agreed.ID)
	if a.exact || (a.Session != "" && a.Session != a.Agreed.ID) {
		if slices.Contains(attempts, a.Session) {
			a.selectAttempt(a.Session)
		}
		return nil
	}
	a.attempts = attempts
	last, err := a.lastAttempt(ctx)
	if err == nil && last != a.Agreed.ID {
		a.Hooks.Notify(client.Info, "The last attempt of %s is %s.", a.Agreed.ID, last)
		a.selectAttempt(last)
	}
	return err
}

// selectAttempt makes a.Agreed and a.Session name the attempt id, unless they are unset.
func (a *audit) selectAttempt(id string) {
	if a.Agreed != nil {
		a.Agreed = a.Agreed.Renamed(id)
	}
	if a.Session != "" {
		a.Session = id
	}
}

// lastAttempt returns the last of a.attempts that the log or the files have. Files need not have
// the attempts before it.
func (a *audit) lastAttempt(ctx context.Context) (string, error) {
	last := a.attempts[0]
	if log := a.sources.first(); log.sessions == nil {
		return client.LastAttempt(ctx, log.log, log.known, last)
	}
	for _, id := range a.attempts {
		file := a.sources.sourceOfID(id)
		named := party.Session{Proto: schema.Propagate, ID: id, Roster: file.consortium.Roster()}
		if !file.has(named) {
			continue
		}
		last = id
		if next, err := session.Successor(ctx, file.log, named); err != nil || next == "" {
			return last, err
		}
	}
	return last, nil
}

// nameSuccessor tells the user if the session that was exported or granted is an abandoned attempt.
func (a *audit) nameSuccessor(ctx context.Context, log *source, s *session.Description) {
	if next, _ := session.Successor(ctx, log.log, s.Session); next != "" { // an audit reports any error
		a.Hooks.Notify(client.Warning, "%s was abandoned before its scores, and this file covers no other attempt: "+
			"if the banks have tried again, select the next with --session %s", s.ID, next)
	}
}

// follow shows the selected session until it ends, and then each attempt that replaces it, if the
// session comes from a session file or a month. It returns the last one.
func (a *audit) follow(ctx context.Context, s *source) ([]*session.Description, error) {
	for {
		found, err := a.replayer.follow(ctx, s, a.Session)
		if err != nil {
			return nil, err
		}
		next, err := session.Successor(ctx, s.log, found[len(found)-1].Session)
		ofMonth := a.Month != "" && a.runIndex(&session.Description{Session: party.Session{ID: next}}) >= 0
		if err != nil || !(ofMonth || slices.Contains(a.attempts, next)) {
			return found, err
		}
		a.selectAttempt(next)
	}
}

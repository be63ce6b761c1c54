package audit

import (
	"context"
	"slices"
	"time"

	"riskprop/party/audit/internal/register"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
)

// listMonths implements [List] for a consortium file that is an invitation. It lists the sessions
// and builds the month-by-month register.
func (a *audit) listMonths(ctx context.Context, known *config.Consortium, since time.Time) (*Listing, error) {
	var p *config.Party
	if a.client != nil {
		p = a.client.Config
	}
	r := &Register{Version: reportVersion, Software: config.Build(), Now: a.now().UTC(),
		Invitation: known.Invitation.Fingerprint(), Sources: []string{}, Deviations: texts{}, Notes: texts{}}
	c := &collector{known: known, knownPath: a.Consortium, hooks: a.Hooks, register: r,
		survey: register.NewSurvey(known), sources: make(map[*register.Source]*source)}
	defer c.close()
	paths, err := c.findFiles(a.Evidence, p)
	if err != nil {
		return nil, err
	}
	logs, readable, err := a.liveLogs(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.collect(ctx, logs, paths); err != nil {
		return nil, err
	}

	listing := &Listing{Sessions: []*Session{}, Register: r}
	verifier := &lister{sources: c.sources, base: a.replayer, replayers: make(map[*source]*replayer), listing: listing}
	built, err := register.Build(ctx, c.survey, register.Options{Since: since, Until: a.Until, Party: p,
		Readable: readable, HasEvidence: len(a.Evidence) > 0, Verifier: verifier, Now: a.now, Hooks: a.Hooks})
	if err != nil {
		return nil, err
	}
	r.complete(built)
	listing.Others = built.Others
	slices.SortStableFunc(listing.Sessions, func(x, y *Session) int { return x.Began.Compare(y.Began) })
	return listing, nil
}

// lister implements [register.Verifier] by replaying sessions. It also adds a session to the
// listing if it falls within the period passed to [List].
type lister struct {
	sources   map[*register.Source]*source
	base      *replayer             // template for new replayers
	replayers map[*source]*replayer // cache, keyed by the log or file that holds the key generation
	listing   *Listing
}

// Replay implements [register.Verifier].
func (l *lister) Replay(ctx context.Context, c register.Copy) (evidence.Replay, error) {
	s, err := l.session(ctx, c)
	if err != nil {
		return evidence.Replay{}, err
	}
	if c.Recent {
		l.listing.add(s, l.sources[c.Source])
	}
	return s.summary(), nil
}

// session replays the session that c identifies. An exported session is verified in full. For a
// session on a live log, it reads only the records needed to determine the outcome.
func (l *lister) session(ctx context.Context, c register.Copy) (*Session, error) {
	src, keys := l.sources[c.Source], l.sources[c.KeySource]
	if l.replayers[keys] == nil {
		l.replayers[keys] = l.base.withSources(newSourceSet(keys))
	}
	r := l.replayers[keys]
	if !src.isExport() {
		r.partTimeout = l.base.partTimeout
		r.hooks.Notify(client.Activity, "replaying %s", c.Session.ID)
		return r.outcome(ctx, src, c.Session)
	}
	r.partTimeout = filePartTimeout
	s, err := r.verify(ctx, src, c.Described, nil, r.trace.View)
	if isUnreplayable(err) {
		return newSession(c.Described).markUnreplayable(err), nil
	}
	return s, err
}

// Breach implements [register.Verifier].
func (l *lister) Breach(ctx context.Context, s *register.Source, described *session.Description) (string, error) {
	g, err := l.sources[s].agreement(ctx, described)
	if err != nil || g == nil {
		return "", err
	}
	return g.breach(), nil
}

package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/party/month"
	"riskprop/party/session"
	"riskprop/schema"
)

// findMonth resolves a.Month to a session ID and stores it in a.Session. It prefers the
// latest attempt that all members have started, so that a rerun still waiting for members does not
// hide an earlier result. If there is no such attempt, or a.Follow is set, it selects the latest
// attempt.
//
// If a.Agreed is set, the candidates are the session that it describes and any retries. Otherwise,
// a session that the invitation does not name is selected only from evidence files, and only if
// they contain no session of the month that it does name.
func (a *audit) findMonth(ctx context.Context) error {
	if a.Session != "" || !dates.IsMonth(a.Month) {
		return errors.New("specify either a session or a month such as 2026-11")
	}
	find := a.attemptsOnLog
	if len(a.Files) > 0 {
		find = a.attemptsInFiles
	}
	attempts, err := find(ctx)
	if err != nil {
		return err
	}
	isInvited := func(s *session.Description) bool { return a.runIndex(s) >= 0 }
	anyInvited := a.Agreed == nil && slices.ContainsFunc(attempts, isInvited)
	var ids []string
	var latest, complete string
	for _, s := range attempts {
		if a.Agreed != nil && !(month.Terms{Session: a.Agreed.ID, Retries: true}).Owns(s.ID) {
			continue
		}
		ids = append(ids, s.ID)
		if anyInvited && !isInvited(s) {
			continue
		}
		latest = s.ID
		if s.Signers == s.Roster.Len() {
			complete = s.ID
		}
	}
	a.Session = cmp.Or(complete, latest)
	if a.Follow {
		a.Session = latest
	}
	if a.Session == "" {
		return fmt.Errorf("%s has no session of %s: riskprop audit sessions lists the sessions, "+
			"and riskprop status --month %s shows the month's state", a.sources.first().name, a.Month, a.Month)
	}
	if a.Agreed != nil {
		a.Agreed = a.Agreed.Renamed(a.Session)
	}
	others := slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == a.Session })
	if len(others) > 0 && a.exact {
		return fmt.Errorf("%s has several sessions, and a grant discloses a key: name one with --session: %s, or %s",
			a.Month, human.Shorten(others), a.Session)
	}
	if len(others) > 0 {
		a.Hooks.Notify(client.Info, "The session of %s is %s. --session selects its other attempts and runs: %s",
			a.Month, a.Session, human.Shorten(others))
	}
	return nil
}

// attemptsOnLog returns the attempts of all runs of a.Month, oldest first. It normally omits
// attempts that no member has started. If a.Follow is set, it keeps them, so the last element is
// the current attempt.
func (a *audit) attemptsOnLog(ctx context.Context) (attempts []*session.Description, err error) {
	s := *a.sources.first() // copy the source, so that the snapshot below does not freeze the original
	if s.known.Invitation == nil {
		return nil, fmt.Errorf("%s is not an invitation, so it has no months: use --session instead of --month",
			a.Consortium)
	}
	// An attempt could be overlooked if the log has not delivered its latest heads.
	if err := a.checkLag(ctx, client.AnySession); err != nil && !a.Follow {
		return nil, err
	}
	runs, err := runsOf(s.known.Invitation, a.Month)
	if err != nil {
		return nil, err
	}
	if err := s.snapshot(ctx); err != nil {
		return nil, err
	}
	for _, terms := range runs {
		fold := client.NewMonthReader(terms)
		if err := fold.Read(ctx, s.log); err != nil {
			return nil, err
		}
		for i := range fold.View(a.now().Unix()).Attempt {
			id := client.MonthTerms(terms).SessionOf(i + 1)
			if err := s.resolveConsortium(ctx, id); err != nil {
				return nil, err
			}
			named := party.Session{Proto: schema.Propagate, ID: id, Roster: s.consortium.Roster()}
			described, err := session.Describe(ctx, s.log, named)
			switch {
			case err == nil:
				attempts = append(attempts, described)
			case !errors.Is(err, bus.ErrNone):
				return nil, err
			case a.Follow:
				attempts = append(attempts, &session.Description{Session: named})
			}
		}
	}
	return attempts, nil
}

// runsOf returns the terms of each run that v schedules for the named month, oldest first. Runs are
// distinguished by session ID. If several editions of v use the same ID, the latest edition's terms
// apply.
func runsOf(v *config.Invitation, name string) (runs []config.Terms, err error) {
	if _, err := v.Terms(name); err != nil {
		return nil, err
	}
	for _, terms := range slices.Backward(v.History(name)) {
		runs = slices.DeleteFunc(runs, func(t config.Terms) bool { return t.Session.ID == terms.Session.ID })
		runs = append(runs, terms)
	}
	return runs, nil
}

// runIndex returns the index of the run that s belongs to, among the runs that the invitation
// schedules for a.Month. It returns -1 if s belongs to none of them.
func (a *audit) runIndex(s *session.Description) int {
	known := a.sources.first().known
	if known == nil || known.Invitation == nil {
		return -1
	}
	runs, _ := runsOf(known.Invitation, a.Month) // an error means that the month has no terms, and so no runs
	return slices.IndexFunc(runs, func(t config.Terms) bool { return client.MonthTerms(t).Owns(s.ID) })
}

// attemptsInFiles returns the sessions for a.Month in the evidence files, oldest first. The files
// do not record this order, so the sessions are sorted by:
//
//   - the order of runs in the invitation, if there is one
//   - max_runs, which is raised when a month is repeated
//   - attempt number
func (a *audit) attemptsInFiles(ctx context.Context) (attempts []*session.Description, err error) {
	for _, s := range a.sources.list {
		sessions, err := a.sessionsOf(ctx, s)
		if err != nil {
			return nil, err
		}
		for _, one := range sessions {
			if store.SessionMonth(one.Propagate) == a.Month {
				attempts = append(attempts, one)
			}
		}
	}
	slices.SortFunc(attempts, func(x, y *session.Description) int {
		return cmp.Or(a.runIndex(x)-a.runIndex(y), cmp.Compare(x.Propagate.MaxRuns, y.Propagate.MaxRuns),
			len(x.ID)-len(y.ID), cmp.Compare(x.ID, y.ID))
	})
	return attempts, nil
}

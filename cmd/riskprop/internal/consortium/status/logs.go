package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/logspec"
)

func (r *run) hasMultipleLogs() bool { return logspec.Several(r.party, r.screen.Now()) }

// useLog directs subsequent reads to log.
func (r *run) useLog(log *jet.Log) {
	r.live.Store(log)
	r.log = client.Reader(log)
}

func (r *run) outage() (jet.Outage, bool) { return r.live.Load().Outage() }

// useMonth switches to the log for month, or to the current log if month is empty or invalid.
func (r *run) useMonth(ctx context.Context, month string) error {
	if !r.hasMultipleLogs() {
		return nil
	}
	expected := r.logOf(month)
	log := r.live.Load().Sibling(expected.Name)
	if exists, err := log.Answers(ctx, expected.Members); !exists {
		return cmp.Or(err, r.absence(month, expected.Name))
	}
	r.useLog(log)
	return nil
}

// absence returns the error for month's missing log. No log is created after a month's deadline.
func (r *run) absence(month, log string) error {
	err := monitor.Absence(r.party, log)
	retired, _ := r.party.HasHeads(log) // on error, assume that the log is not retired
	if terms, invalid := r.party.Invitation.Terms(month); invalid == nil && terms.Expired() && !retired {
		return fmt.Errorf("%w. %s", err, client.MonthTerms(terms).LateNotice(r.screen.Now().Unix()))
	}
	return err
}

// logOf returns the log name and members for month.
func (r *run) logOf(month string) config.Log {
	log := config.Log{Name: r.party.LogOf(month), Members: r.known.Roster().Names()}
	if terms, err := r.party.Invitation.Terms(month); err == nil && terms.Consortium != nil {
		log.Members = terms.Consortium.Roster().Names()
	}
	return log
}

// useSession switches to the log that contains the session with the given id. If no member has
// started the session, it uses the log for the session's month. file is the parsed session file, or
// nil.
func (r *run) useSession(ctx context.Context, id string, file *config.Session) error {
	if !r.hasMultipleLogs() {
		return nil
	}
	month := r.party.Invitation.MonthOf(id)
	if file != nil {
		// Ignore the error: a key generation session has no propagation manifest, so month is
		// empty.
		manifest, _ := file.PropagateManifest(r.known, [32]byte{})
		month = store.SessionMonth(manifest)
	}
	expected := r.logOf(month)
	p, now := r.party.OnLog(expected.Name), r.screen.Now()
	logs := slices.DeleteFunc(p.Logs(now), func(log config.Log) bool { return !logspec.MayRead(p, log, now) })
	// Always search the expected log, which p.Logs may omit if it belongs to a future month.
	if !slices.ContainsFunc(logs, func(log config.Log) bool { return log.Name == p.Log }) {
		logs = append(logs, expected)
	}
	wanted := func(session string) bool { return session == id }
	name, answered, err := client.FindLog(ctx, p, r.known, r.live.Load().Sibling(p.Log), logs, wanted)
	if err != nil {
		return err
	}
	log := answered[cmp.Or(name, expected.Name)]
	if log == nil {
		return monitor.Absence(r.party, expected.Name)
	}
	r.useLog(log)
	return nil
}

// checkLogs returns an error if a log that the overview needs does not exist, or if a member's
// latest head has not reached a log's common stream (see [client.Client.CheckLag]).
func (r *run) checkLogs(ctx context.Context, boards *monitor.Boards, all monitor.Overview) error {
	if !r.hasMultipleLogs() {
		return r.checkLag(ctx, client.AnySession)
	}
	p := r.party
	var errs []error
	for _, name := range all.Missing {
		errs = append(errs, monitor.Absence(p, name))
	}
	checked := slices.Concat(all.Missing, all.Retired)
	months := []string{dates.Month(r.screen.Now())}
	for _, m := range slices.Backward(all.Months) {
		months = append(months, m.Month)
	}
	_, readable := logspec.Readable(p, r.screen.Now())
	for _, month := range months {
		name := p.LogOf(month)
		terms, err := p.Invitation.Terms(month)
		_, known := readable[name]
		if !known || err != nil || terms.Consortium == nil || slices.Contains(checked, name) {
			continue
		}
		checked = append(checked, name)
		r.client.Consortium = terms.Consortium
		errs = append(errs, r.client.CheckLag(ctx, boards.Log(name), r.IgnoreLag, client.AnySession))
	}
	return errors.Join(errs...)
}

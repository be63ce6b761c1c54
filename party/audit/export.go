package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
)

// Export copies a session from the log named in o.Config to a new file. The options select the
// session as for [Verify]. Unless alone is true, Export also copies any separate session that
// generated the key. Calling Export again resumes an interrupted export. If the file is missing a
// message part that the session needed, the error wraps [ErrRefuted].
func Export(ctx context.Context, o Options, file string, alone bool) error {
	o, err := o.withSession()
	if err != nil {
		return err
	}
	a := newAudit(o.forLog())
	defer a.close()
	a.Session, a.Month = o.Session, o.Month
	a.Agreed = o.Agreed
	if err := a.open(ctx); err != nil {
		return err
	}
	return a.export(ctx, a.Session, file, alone)
}

func (a *audit) export(ctx context.Context, id, file string, alone bool) error {
	if err := a.checkLag(ctx, id); err != nil {
		return err
	}
	log := a.sources.first()
	found, err := log.find(ctx, id)
	if err != nil {
		return err
	}
	sessions := sessionsToExport(found, alone)
	if key := sessions[0].ID; key != id {
		if err := a.checkLag(ctx, key); err != nil {
			return err
		}
	}
	if _, err := session.Describe(ctx, log.log, sessions[0]); errors.Is(err, bus.ErrNone) {
		return fmt.Errorf("the key generation %s is not in %s: "+
			"export it from the log that has it, and this session with --alone", sessions[0].ID, log.name)
	}
	var missing []string
	reader := evidence.Reader{Log: log.log, Name: log.reader, Timeout: a.replayer.partTimeout,
		Missing: func(subject string) { missing = append(missing, subject) }}
	agreed, err := log.agreement(ctx, found[len(found)-1])
	if err != nil {
		return err
	}
	consortium := log.consortium
	reader.Terms = agreed.forEvidence()
	if reader.Terms != nil {
		consortium, sessions = agreed.Consortium, []party.Session{agreed.attempt.Session}
	}
	err = evidence.Write(ctx, file, consortium, reader, sessions, func(bytes int64) {
		a.Hooks.Notify(client.Activity, "%s", human.Size(bytes))
	})
	if errors.Is(err, fs.ErrExist) {
		return err
	}
	if err != nil {
		return errIncompleteExport(ctx, err)
	}
	if len(missing) > 0 {
		a.Hooks.Notify(client.Warning, "the log does not return these signed parts: %s", human.Shorten(missing))
		if err := a.checkExport(ctx, file); err != nil {
			return fmt.Errorf("%s was written, but is missing signed parts (%w): keep the log and its backups, "+
				"ask the operator to run riskprop log check, and export to a new file after the repair", file, err)
		}
		a.Hooks.Notify(client.Remark, "the audit does not need them: "+
			"in some rounds, the banks withhold their parts until all have signed")
	}
	text := fmt.Sprintf("Wrote %s: check it with riskprop audit --file %s", file, human.ShellWord(file))
	if first := found[0]; alone && first.KeySession().ID != "" {
		text += fmt.Sprintf(" --file KEYS, where KEYS is a file that has the key generation %s", first.KeySession().ID)
	}
	a.Hooks.Notify(client.Info, "%s", text)
	if a.Month != "" {
		a.warnOfOtherRuns(ctx, newSession(found[len(found)-1]))
	}
	a.nameSuccessor(ctx, log, found[len(found)-1])
	return nil
}

// warnOfOtherRuns warns if a.Month had runs besides the exported one, whether or not the members
// agreed to them.
func (a *audit) warnOfOtherRuns(ctx context.Context, exported *Session) {
	switch err := a.addDeviations(ctx, []*Session{exported}); {
	case err != nil:
		a.Hooks.Notify(client.Warning, "cannot tell whether %s had further runs: %v", a.Month, err)
	case exported.OtherRuns != nil:
		a.Hooks.Notify(client.Warning, "the file has only %s: export the further runs of %s with --session: %s",
			exported.Session, a.Month, strings.Join(exported.OtherRuns, ", "))
	}
}

// checkExport audits an exported file that is missing some signed message parts. A part may have
// been lost, or never published because the session did not need it. Only a replay can tell which.
func (a *audit) checkExport(ctx context.Context, path string) error {
	file, err := openFile(ctx, path)
	if err != nil {
		return err
	}
	defer file.log.(io.Closer).Close() // read-only, so a close error loses no data

	// Include the log, which supplies the key generation if the session was exported without it.
	sources := newSourceSet(file, a.sources.first())
	replayer := a.replayer.withSources(sources)
	replayer.partTimeout = filePartTimeout
	sessions, err := sources.describe(ctx, file, "") // all sessions, including the key generation
	if err != nil {
		return err
	}
	for _, described := range sessions {
		s, err := replayer.verify(ctx, file, described, a.Agreed, a.Trace.View)
		if err != nil {
			return err
		}
		if !s.Holds && !s.Unfinished && s.Problem != s.breach {
			return fmt.Errorf("%w: %s: %s", ErrRefuted, s.Session, s.Problem)
		}
	}
	return nil
}

// errIncompleteExport returns the error for an export that stopped early.
func errIncompleteExport(ctx context.Context, err error) error {
	if errors.Is(err, bus.ErrTaken) {
		return fmt.Errorf("cannot resume an export that was started from a different log (remove its .part file): %w",
			err)
	}
	return fmt.Errorf("the export is incomplete (run the same command to resume): %w", cmp.Or(context.Cause(ctx), err))
}

// sessionsToExport returns the sessions in found. Unless alone is true, it inserts each separate
// key generation before the session that uses its key.
func sessionsToExport(found []*session.Description, alone bool) []party.Session {
	var sessions []party.Session
	for _, s := range found {
		if key := s.KeySession(); key.ID != "" && !alone && (len(sessions) == 0 || sessions[0] != key) {
			sessions = append(sessions, key)
		}
		sessions = append(sessions, s.Session)
	}
	return sessions
}

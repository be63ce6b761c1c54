package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/evidence"
	"riskprop/cmd/riskprop/internal/member"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party"
	"riskprop/party/session"
	"riskprop/schema"
)

// ExportOptions say which session to write to which file.
type ExportOptions struct {
	Config     string `required:"" placeholder:"FILE" help:"Configuration of a member or of the auditor. A member's file also has what is sealed for it."`
	Session    string `required:"" placeholder:"ID" help:"Id of the session."`
	File       string `required:"" placeholder:"FILE" help:"New file, such as run-2026-q4.rplog. If an export to it was interrupted, this one goes on."`
	Consortium string `placeholder:"FILE" help:"The consortium's public file at the time of the session (default: that of --config)."`
	Alone      bool   `help:"Leave out the key generation of a propagation."`
	member.LagOptions
}

// Run writes a session to a file. If that lacks a part that the session needed, the error wraps
// [ErrRefuted].
func (o ExportOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	a := newAudit(u, logger, Options{Config: o.Config, Consortium: o.Consortium, LagOptions: o.LagOptions})
	defer a.close()
	if err := a.open(ctx); err != nil {
		return err
	}
	return a.export(ctx, o)
}

func (a *audit) export(ctx context.Context, o ExportOptions) error {
	if err := a.checkLag(ctx, o.Session); err != nil {
		return err
	}
	log := a.sources[0]
	found, err := log.find(ctx, o.Session)
	if err != nil {
		return err
	}
	sessions := sessionsFor(found, o.Alone)
	if key := sessions[0].ID; key != o.Session {
		if err := a.checkLag(ctx, key); err != nil {
			return err
		}
	}
	if _, err := session.Describe(ctx, log.log, sessions[0]); errors.Is(err, bus.ErrNone) {
		return fmt.Errorf("the key generation %s is not in %s: export it from the log that has it, and this session with --alone", sessions[0].ID, log.name)
	}
	var missing []string
	reader := evidence.Reader{Log: log.log, Name: log.reader, Patience: a.partTimeout,
		Missing: func(subject string) { missing = append(missing, subject) }}
	err = evidence.Write(ctx, o.File, log.consortium, reader, sessions, func(bytes int64) {
		a.ui.Show("  %s …", ui.Size(bytes))
	})
	if errors.Is(err, fs.ErrExist) {
		return err
	}
	if err != nil {
		return incomplete(ctx, err)
	}
	if len(missing) > 0 {
		a.ui.Warn("the log does not return these signed parts: %s", shorten(missing))
		if err := a.checkExport(ctx, o.File); err != nil {
			return fmt.Errorf("%s was written, but lacks signed parts (%w): keep the log and its backups, "+
				"ask the operator to run riskprop log check, and export to a new file after the repair", o.File, err)
		}
	}
	text := fmt.Sprintf("Wrote %s: check it with riskprop audit --file %s", o.File, o.File)
	if first := found[0]; o.Alone && first.Proto == schema.Propagate {
		text += fmt.Sprintf(" --file KEYS, where KEYS is a file that has the key generation %s", first.KeySession().ID)
	}
	a.ui.Say("%s", text)
	return nil
}

// checkExport audits a file that lacks signed parts. Only a replay tells a loss from a part that
// its sender never wrote and nobody needed.
func (a *audit) checkExport(ctx context.Context, path string) error {
	file, err := openFile(ctx, path)
	if err != nil {
		return err
	}
	defer file.log.(io.Closer).Close() // it is only read

	a.sources = []*source{file, a.sources[0]} // the log has the key of a session exported alone
	a.partTimeout = time.Nanosecond
	sessions, err := a.sessionsOf(ctx, file)
	if err != nil {
		return err
	}
	for _, described := range sessions {
		s, err := a.session(ctx, file, described)
		if err != nil {
			return err
		}
		if !s.Holds && !s.Unfinished {
			return fmt.Errorf("%w: %s: %s", ErrRefuted, s.Session, s.Problem)
		}
	}
	return nil
}

// incomplete returns the error of an export that has ended too early. It does not wrap the end
// of the context, which would mean that nothing was written.
func incomplete(ctx context.Context, err error) error {
	const text = "the export is not complete; the same command goes on with it: "
	if cause := context.Cause(ctx); cause != nil {
		return errors.New(text + cause.Error())
	}
	if errors.Is(err, bus.ErrTaken) {
		return fmt.Errorf("an earlier export was of another log, so remove its file: %w", err)
	}
	return fmt.Errorf(text+"%w", err)
}

// sessionsFor returns sessions, each propagation after its key generation unless alone is set.
func sessionsFor(found []*session.Description, alone bool) []party.Session {
	var sessions []party.Session
	for _, s := range found {
		if key := s.KeySession(); s.Proto == schema.Propagate && !alone && (len(sessions) == 0 || sessions[0] != key) {
			sessions = append(sessions, key)
		}
		sessions = append(sessions, s.Session)
	}
	return sessions
}

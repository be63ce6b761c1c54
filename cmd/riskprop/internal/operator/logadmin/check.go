package logadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/logspec"
	"riskprop/schema"
)

// CheckOptions holds the flags of the "log check" command.
type CheckOptions struct {
	Operator
	From flags.Folder `placeholder:"DIR" help:"Check this backup instead of the live logs. Given a folder of backups, check the latest of each log."`
	Earlier
	ui.Format
}

// Run reads the logs or their backups in full and checks them with an [inspector]. If it finds
// damage, the error wraps [ErrDamaged].
func (o CheckOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	return withState(u, logger, o.Config, func(s *commandState) error { return o.checkAll(ctx, s) })
}

func (o CheckOptions) checkAll(ctx context.Context, s *commandState) error {
	s.report.Result = "verified"
	if err := o.Earlier.load(s); err != nil {
		return err
	}
	logs, err := o.logs(ctx, s)
	return errors.Join(err, s.each(ctx, logs, func(s *commandState, _ logspec.Log) error { return o.check(ctx, s) }))
}

// logs returns the logs to check. It connects to the servers unless --from is set.
func (o CheckOptions) logs(ctx context.Context, s *commandState) ([]logspec.Log, error) {
	if o.From == "" {
		if err := s.dial(ctx, serverTimeout); err != nil {
			return nil, err
		}
		return s.expected(ctx)
	}
	plan, err := logspec.Offline(s.party, s.consortium, time.Now())
	if err != nil {
		return nil, err
	}
	return s.backedUp(string(o.From), plan)
}

func (o CheckOptions) check(ctx context.Context, s *commandState) error {
	s.report.Result = "verified"
	x := newInspector(s.UI, &s.report, s.rosters())
	if o.From != "" {
		b, err := s.openBackup(ctx, string(o.From))
		if err != nil {
			return err
		}
		defer b.close()
		s.report.Backup = b.folder.Name()
		if err := s.inspectBackup(ctx, b, x); err != nil {
			return err
		}
		return x.conclude("the backup " + b.folder.Name())
	}
	return s.check(ctx, x)
}

// inspector returns a quiet inspector, which prints neither stream sizes nor warnings about
// unverifiable heads.
func (s *commandState) inspector() *inspector {
	x := newInspector(s.UI, &s.report, s.rosters())
	x.quiet = true
	return x
}

// rosters returns the current roster, the former rosters listed in the invitation, and the rosters
// loaded with --earlier.
func (s *commandState) rosters() (rosters []*schema.Roster) {
	for _, file := range s.consortia() {
		rosters = append(rosters, file.Rosters()...)
	}
	return rosters
}

// check verifies the replicas of the live log, and then inspects a snapshot of each stream, as a
// backup does.
func (s *commandState) check(ctx context.Context, x *inspector) error {
	if err := jet.CheckSnapshots(s.connection); err != nil {
		return err
	}
	names, err := jet.SavedStreams(ctx, s.connection, s.log)
	if errors.Is(err, jet.ErrIncomplete) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if errors.Is(err, bus.ErrNone) {
		return fmt.Errorf("%w: if it was lost, run riskprop log restore; otherwise run riskprop log create", err)
	}
	if err != nil {
		return err
	}
	s.Show("  verifying the replicas …")
	scope, unverified := coverage(s.UI, jet.Verify(ctx, s.connection, s.log, names...),
		jet.InCluster(s.connection) || jet.MayForward(s.connection))
	if errors.Is(unverified, ErrDamaged) {
		return unverified
	}
	for _, name := range names {
		out := &meter{w: io.Discard, progress: func(n int64) { s.Show("  reading %s: %s …", name, human.Size(n)) }}
		err := x.inspect(name, func(each func(bus.Record) error) (jet.Contents, error) {
			contents, _, err := jet.Save(ctx, s.connection, s.log, name, out, each)
			if errors.Is(err, jet.ErrSnapshot) {
				err = fmt.Errorf("%w: %w", ErrDamaged, err)
			}
			return contents, err
		})
		if err != nil {
			return err
		}
	}
	if unverified != nil {
		return cmp.Or(x.withRemedy(x.finish("the log "+s.log.Name)), unverified)
	}
	return x.withRemedy(x.conclude("the log " + s.log.Name + scope))
}

// withRemedy appends repair advice to an error from checking a live log.
func (x *inspector) withRemedy(err error) error {
	switch {
	case x.problems > x.harmless:
		return fmt.Errorf("%w: if no server has the records, use a backup: %s", err, jet.RestoreAdvice())
	case x.disorder != nil:
		return fmt.Errorf("%w: %s", err, reorderAdvice)
	}
	return err
}

// coverage interprets an error from jet.Verify. If the error is just a warning that some of a
// cluster's replicas were not verified, coverage prints it and returns a caveat for the command's
// final message.
func coverage(u *ui.UI, verified error, cluster bool) (scope string, err error) {
	switch p, _ := errors.AsType[*jet.Problem](verified); {
	case errors.Is(verified, jet.ErrDamaged):
		return "", fmt.Errorf("%w: %w", ErrDamaged, verified)
	case verified == nil, !cluster: // a single server has one replica, which the caller reads in full anyway
		return "", nil
	case p == nil || !p.Warning:
		return "", fmt.Errorf("not every running replica could be verified: %w", verified)
	}
	u.Warn("%v", verified)
	return " on the leader of each stream; not every replica was verified", nil
}

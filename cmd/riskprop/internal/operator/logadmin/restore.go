package logadmin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/logspec"
	"riskprop/party/human"
)

// RestoreOptions are those of the command log restore.
type RestoreOptions struct {
	Operator
	From    flags.Folder `required:"" placeholder:"DIR" help:"Backup to restore. Given a folder of backups, restore the latest of each log."`
	Damaged bool         `help:"Restore the backup even if records are missing or changed."`
	Earlier
	ui.Format
}

// Run makes logs again from their backups, on servers that have no records under those names. It
// writes nothing of a log before its whole backup was checked as by log check.
func (o RestoreOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	return onSite(u, logger, o.Config, func(s *site) error {
		if err := o.Earlier.load(s); err != nil {
			return err
		}
		if s.several() {
			return o.restoreAll(ctx, s)
		}
		b, err := s.openBackup(ctx, string(o.From))
		if err != nil {
			return err
		}
		defer b.close()
		s.report.Backup = b.folder.Name()
		logs, err := o.connect(ctx, s)
		if err != nil {
			return err
		}
		return s.each(ctx, logs, func(s *site, log logspec.Log) error { return o.restore(ctx, s, log, b) })
	})
}

// connect connects to the servers, and returns the logs that have a backup.
func (o RestoreOptions) connect(ctx context.Context, s *site) ([]logspec.Log, error) {
	if err := s.dial(ctx, backupPatience); err != nil {
		return nil, err
	}
	s.checkServer()
	plan, err := s.plan(ctx)
	if err != nil {
		return nil, err
	}
	return s.backedUp(string(o.From), plan)
}

// restoreAll restores the oldest log first, and skips those that have all records of their backups.
func (o RestoreOptions) restoreAll(ctx context.Context, s *site) error {
	logs, err := o.connect(ctx, s)
	if err != nil {
		return err
	}
	named := isBackup(string(o.From))
	var quota int64 // the largest from the latest used log on
	var restored, newer bool
	var foreign error // a backup in the folder is another consortium's
	err = s.each(ctx, logs, func(s *site, log logspec.Log) error {
		if log.Replaced && log.Stored == nil && !named {
			s.report.Result = "skipped"
			s.Warn("skipped the replaced log %s, which an earlier release may have retired: to restore it, "+
				"specify its backup with --from", log.Name)
			return nil
		}
		if foreign != nil { // an empty backup beside it may show no owner
			return foreign
		}
		b, err := s.openBackup(ctx, string(o.From))
		if err != nil {
			return err
		}
		defer b.close()
		if b.Streams[0].Messages > 0 {
			quota = 0
		}
		quota = max(quota, quotaOf(s.log, b.states()))
		if named || !s.contains(ctx, log.Stored, b) {
			restored = true
			err := o.restore(ctx, s, log, b)
			if errors.Is(err, jet.ErrOtherOwner) && !logspec.Renamed(s.party, log.Name) {
				foreign = err
			}
			return err
		}
		newer = newer || !sameCounts(b.Streams[1:], log.Stored)
		s.Say("The log %s already has all records of %s and needs no restore.", log.Name, b.folder.Name())
		return s.apply(ctx, log, false)
	})
	if err == nil && newer && !restored {
		return unchanged(jet.ErrInUse)
	}
	s.report.Result = "restored"
	if named || ctx.Err() != nil {
		return err
	}
	return errors.Join(err, s.raiseUnused(ctx, quota))
}

// contains reports whether a complete log has the heads of a backup, and at least as many records.
func (s *site) contains(ctx context.Context, stored *jet.Stored, b *backup) bool {
	if stored == nil || stored.Err != nil {
		return false
	}
	log := s.handle.Sibling(b.Log)
	for _, saved := range b.Streams[1:] { // a restore may rebuild the common stream
		if stored.Stream(saved.Name).Messages < saved.Messages {
			return false
		}
		if !strings.HasPrefix(saved.Name, jet.HeadsStream(b.Log, "")) {
			continue
		}
		_, err := b.read(ctx, saved, func(r bus.Record) error {
			if bus.CheckRecord(r.Subject, r.Data) != nil { // no reader gets it
				return nil
			}
			data, err := log.Get(ctx, r.Subject)
			if err == nil && !bytes.Equal(data, r.Data) {
				return errDiverged
			}
			return err
		})
		if err != nil {
			return false
		}
	}
	return true
}

// raiseUnused gives a quota to the empty logs that have less. They may have been created after the
// loss, when there was no log to inherit from.
func (s *site) raiseUnused(ctx context.Context, quota int64) error {
	plan, err := s.plan(ctx)
	for _, log := range plan {
		if log.State != logspec.Due || log.Stored == nil || log.Stored.Err != nil {
			continue
		}
		one := s.on(log)
		have := quotaOf(one.log, log.Stored.Streams)
		if 0 < have && have < quota && jet.CheckUnused(ctx, s.connection, one.log) == nil {
			one.log.Quota = quota
			err = errors.Join(err, one.prepare(ctx, false))
		}
	}
	return err
}

func (o RestoreOptions) restore(ctx context.Context, s *site, log logspec.Log, b *backup) error {
	s.report.Result, s.report.Backup = "restored", b.folder.Name()
	if log.State == logspec.Retired {
		return unchanged(s.errRetired(log.Name))
	}
	x := newInspector(s.UI, &s.report, s.rosters())
	if err := jet.CheckSnapshots(s.connection); err != nil {
		return unchanged(err)
	}
	if err := jet.CheckUnused(ctx, s.connection, s.log); err != nil { // before a large backup is read
		return unchanged(err)
	}
	if err := b.inspect(ctx, x); errors.Is(err, ErrDamaged) {
		return fmt.Errorf("nothing was restored: %w: use an earlier backup", err)
	} else if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	if err := x.conclude("the backup " + b.folder.Name()); err != nil && x.problems > x.harmless && !o.Damaged {
		return fmt.Errorf(
			"nothing was restored: %w: use an earlier backup, or restore this one anyway with --damaged", err)
	} else if err != nil && (x.problems == 0 || x.problems > x.harmless) { // the restore repairs the harmless ones
		s.Warn("restoring anyway: %v", err)
	}
	saved, err := b.restorable(ctx, x.rosters)
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	saved[0].Owner = b.readOwner()
	states, _ := jet.Check(ctx, s.connection, s.log) // of an empty log, if there is one
	s.log.NewQuota = quotaOf(s.log, append(states, b.states()...))
	err = jet.Restore(ctx, s.connection, s.log, saved, func(name string, n int64) {
		s.Show("  restoring %s: %s …", name, human.Size(n))
	})
	if p, ok := errors.AsType[*jet.Problem](err); ok && errors.Is(err, jet.ErrOtherOwner) {
		p.Remedy = "use that consortium's configuration, " +
			"or see --earlier in docs/nats.md#several-consortia-in-one-account"
		return unchanged(fmt.Errorf("the backup %s: %w", b.folder.Name(), p))
	}
	if errors.Is(err, jet.ErrInUse) {
		return unchanged(err)
	}
	if err != nil { // not wrapped: an interrupt would be reported as if nothing had been written
		err = s.addStorageLimits(ctx, err)
		return fmt.Errorf("the log %s was not fully restored: run this command again: %v", s.log.Name, err)
	}
	s.Say("Restored the log %s as it was on %s.", s.log.Name, b.Time.Format(human.Time))
	if err := s.prepare(ctx, false); err != nil || (!log.Past && !log.Replaced) {
		return err
	}
	plan, err := s.plan(ctx) // the next log may need the room that this one gives back
	for _, restored := range plan {
		if restored.Name == log.Name && restored.State == logspec.Finished {
			return s.finish(ctx, restored, false)
		}
	}
	return err
}

// unchanged adds what to do to an error before anything was written.
func unchanged(err error) error {
	if errors.Is(err, jet.ErrInUse) {
		err = fmt.Errorf("%w: %s", err, jet.RestoreAdvice())
	}
	return fmt.Errorf("nothing was changed: %w", err)
}

package logadmin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// RestoreOptions holds the flags of the "log restore" command.
type RestoreOptions struct {
	Operator
	From    flags.Folder `required:"" placeholder:"DIR" help:"Backup to restore. Given a folder of backups, restore the latest of each log."`
	Damaged bool         `help:"Restore the backup even if records are missing or changed."`
	Earlier
	ui.Format
}

// Run restores logs from backups. A log must be absent or empty on the servers. Its whole backup is
// verified, as in "log check", before any of it is written.
func (o RestoreOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	return withState(u, logger, o.Config, func(s *commandState) error {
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
		return s.each(ctx, logs, func(s *commandState, log logspec.Log) error { return o.restore(ctx, s, log, b) })
	})
}

// connect connects to the servers, and returns the logs that have a backup.
func (o RestoreOptions) connect(ctx context.Context, s *commandState) ([]logspec.Log, error) {
	if err := s.dial(ctx, serverTimeout); err != nil {
		return nil, err
	}
	s.checkServer()
	plan, err := s.plan(ctx)
	if err != nil {
		return nil, err
	}
	return s.backedUp(string(o.From), plan)
}

// restoreAll restores the logs, oldest first. If --from is a folder of backups, it skips logs that
// already contain their backup's records.
func (o RestoreOptions) restoreAll(ctx context.Context, s *commandState) error {
	logs, err := o.connect(ctx, s)
	if err != nil {
		return err
	}
	named := isBackup(string(o.From))
	var quota int64 // largest quota seen, counting from the latest non-empty backup
	var restored, newer bool
	var foreign error // set once a backup turns out to belong to another consortium
	err = s.each(ctx, logs, func(s *commandState, log logspec.Log) error {
		if log.Replaced && log.Stored == nil && !named {
			s.report.Result = "skipped"
			s.Warn("skipped the replaced log %s, which an earlier release may have retired: to restore it, "+
				"specify its backup with --from", log.Name)
			return nil
		}
		// After finding another consortium's backup, reject the rest too: an empty backup may not
		// reveal its owner.
		if foreign != nil {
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

// contains reports whether the stored log is complete, has the heads in b, and has at least as many
// records in each member stream.
func (s *commandState) contains(ctx context.Context, stored *jet.Stored, b *backup) bool {
	if stored == nil || stored.Err != nil {
		return false
	}
	log := s.handle.Sibling(b.Log)
	for _, saved := range b.Streams[1:] { // skip the common stream, which a restore may rebuild
		if stored.Stream(saved.Name).Messages < saved.Messages {
			return false
		}
		if !strings.HasPrefix(saved.Name, jet.HeadsStream(b.Log, "")) {
			continue
		}
		_, err := b.read(ctx, saved, func(r bus.Record) error {
			if bus.CheckRecord(r.Subject, r.Data) != nil { // readers ignore invalid records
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

// raiseUnused raises the per-member storage limit of empty logs to quota. Such logs may have been
// created after a data loss, when there was no log to inherit a limit from.
func (s *commandState) raiseUnused(ctx context.Context, quota int64) error {
	plan, err := s.plan(ctx)
	for _, log := range plan {
		if log.State != logspec.Due || log.Stored == nil || log.Stored.Err != nil {
			continue
		}
		one := s.forLog(log)
		have := quotaOf(one.log, log.Stored.Streams)
		if 0 < have && have < quota && jet.CheckUnused(ctx, s.connection, one.log) == nil {
			one.log.Quota = quota
			err = errors.Join(err, one.prepare(ctx, false))
		}
	}
	return err
}

func (o RestoreOptions) restore(ctx context.Context, s *commandState, log logspec.Log, b *backup) error {
	s.report.Result, s.report.Backup = "restored", b.folder.Name()
	if log.State == logspec.Retired {
		return unchanged(s.errRetired(log.Name))
	}
	x := newInspector(s.UI, &s.report, s.rosters())
	if err := jet.CheckSnapshots(s.connection); err != nil {
		return unchanged(err)
	}
	if err := jet.CheckUnused(ctx, s.connection, s.log); err != nil { // fail early, before reading a large backup
		return unchanged(err)
	}
	if err := s.inspectBackup(ctx, b, x); errors.Is(err, ErrDamaged) {
		return fmt.Errorf("nothing was restored: %w: use an earlier backup", err)
	} else if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	if err := x.conclude("the backup " + b.folder.Name()); err != nil && x.problems > x.harmless && !o.Damaged {
		return fmt.Errorf(
			"nothing was restored: %w: use an earlier backup, or restore this one anyway with --damaged", err)
	} else if err != nil && (x.problems == 0 || x.problems > x.harmless) { // repairable problems need no warning
		s.Warn("restoring anyway: %v", err)
	}
	saved, err := b.restorable(ctx, x.rosters)
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	saved[0].Owner = b.readOwner()
	states, _ := jet.Check(ctx, s.connection, s.log) // an empty log may already exist and have quotas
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
	if err != nil {
		err = cmp.Or(context.Cause(ctx), s.addStorageLimits(ctx, err))
		return fmt.Errorf("the log %s was not fully restored: run this command again: %w", s.log.Name, err)
	}
	s.Say("Restored the log %s as it was on %s.", s.log.Name, b.Time.Format(human.Time))
	if err := s.prepare(ctx, false); err != nil || (!log.Past && !log.Replaced) {
		return err
	}
	// Shrink this log now if it is finished, because the next one may need the storage.
	plan, err := s.plan(ctx)
	for _, restored := range plan {
		if restored.Name == log.Name && restored.State == logspec.Finished {
			return s.finish(ctx, restored, false)
		}
	}
	return err
}

// unchanged wraps err to say that nothing was changed, adding advice if the log is in use.
func unchanged(err error) error {
	if errors.Is(err, jet.ErrInUse) {
		err = fmt.Errorf("%w: %s", err, jet.RestoreAdvice())
	}
	return fmt.Errorf("nothing was changed: %w", err)
}

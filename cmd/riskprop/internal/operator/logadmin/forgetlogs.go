package logadmin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// retireLogs deletes the logs that the members have agreed to delete, and their backups. It first
// saves each log's heads to a file. That file marks the log as retired, so a later invocation can
// finish an interrupted deletion.
func (f *forgetter) retireLogs(ctx context.Context) error {
	for _, folder := range f.Backups {
		if _, err := os.ReadDir(string(folder)); err != nil {
			return fmt.Errorf("nothing was deleted: --backups must name a folder from log backup --out: %w", err)
		}
	}
	logs := f.candidates()
	if err := f.dial(ctx, 0); err != nil {
		return err
	}
	stored, err := f.handle.Logs(ctx)
	if err != nil {
		return err
	}
	if f.Backups == nil && logs != nil {
		f.Warn("the backups of a retired log still contain its data: specify their folder with --backups")
	}
	return f.eachLog(ctx, logs, func(log config.Log, outcome *logOutcome) error {
		return f.retire(ctx, log, stored[log.Name], outcome)
	})
}

func (f *forgetter) retire(ctx context.Context, log config.Log, stored jet.Stored, outcome *logOutcome) error {
	retired, err := f.party.HasHeads(log.Name)
	if err == nil && stored.Streams != nil {
		err = f.handle.Sibling(log.Name).CheckOwner(ctx)
	}
	switch foreign := errors.Is(err, jet.ErrOtherOwner); {
	case foreign && retired: // another consortium reused the name after this log was deleted
		stored, err = jet.Stored{}, nil
	case foreign && logspec.Renamed(f.party, log.Name):
		return nil
	}
	hasCommon := stored.Stream(log.Name).Name != "" // deletion removes the common stream first
	switch {
	case err != nil:
		return err
	case stored.Err != nil && (hasCommon || !retired || !errors.Is(stored.Err, jet.ErrIncomplete)):
		return fmt.Errorf("its heads cannot be saved: %w", stored.Err)
	case hasCommon:
		if err := f.saveIfReleased(ctx, log, stored, outcome); err != nil || outcome.Result != "" {
			return err
		}
	case !retired:
		return f.warnOrphans(log, outcome)
	case stored.Streams == nil && !f.hasBackups(log.Name):
		return nil
	default:
		outcome.Month, err = f.keptInHeads(ctx, log)
		if err != nil || outcome.Month != "" {
			outcome.Result = outcomeKept
			return err
		}
	}
	if stored.Streams != nil && f.Yes {
		if _, err := jet.Delete(ctx, f.connection, log.Name); err != nil {
			return err
		}
	}
	outcome.Bytes = stored.Bytes
	for _, folder := range f.Backups {
		err = errors.Join(err, f.deleteBackups(ctx, string(folder), outcome))
	}
	if stored.Streams != nil || outcome.Backups != nil {
		outcome.Result = outcomeRetired
	}
	return err
}

// hasBackups reports whether any --backups folder may contain a complete or partial backup of log.
func (f *forgetter) hasBackups(log string) bool {
	return slices.ContainsFunc(f.Backups, func(folder flags.Folder) bool {
		entries, err := os.ReadDir(string(folder))
		named := func(entry os.DirEntry) bool { return strings.Contains(entry.Name(), log) }
		return err != nil || slices.ContainsFunc(entries, named)
	})
}

// keptInHeads returns a month that must be kept and has a session in log's saved heads, or "". A
// retired log can contain such a month because "log retire" deletes logs regardless of age.
func (f *forgetter) keptInHeads(ctx context.Context, log config.Log) (string, error) {
	saved, err := archive.Open(f.party.Store().HeadsFile(log.Name), nil)
	if err != nil {
		return "", err
	}
	defer saved.Close() // read-only, so a close error loses no data
	found, err := f.readFirstHeads(ctx, saved, log.Name, f.stillMembers(log.Members), f.months)
	return found.kept, err
}

func (f *forgetter) stillMembers(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !f.isMember(name) })
}

// saveIfReleased saves log's heads if its members have consented to its deletion. Former members
// need not consent, but at least one bank must. If a current member's consent is missing or a month
// must be kept, it sets outcome.Result instead.
func (f *forgetter) saveIfReleased(ctx context.Context, log config.Log, stored jet.Stored, outcome *logOutcome) error {
	members := slices.DeleteFunc(slices.Clone(log.Members), func(name string) bool {
		return !slices.Contains(stored.Members, name)
	})
	settle, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if err := jet.Settle(settle, f.connection, jet.LogConfig{Name: log.Name, Members: members}); err != nil {
		return fmt.Errorf("its common stream is missing heads: %w: run riskprop log watch and log check; "+
			"if that does not help, see docs/retention.md#a-head-that-cannot-be-copied", err)
	}
	live := f.handle.Sibling(log.Name)
	found, err := f.readFirstHeads(ctx, live, log.Name, f.stillMembers(members), f.months)
	if err != nil || found.kept != "" {
		outcome.Result, outcome.Month = outcomeKept, found.kept
		return err
	}
	for _, name := range members {
		switch {
		case found.consents[name].Stands:
		case f.isMember(name):
			outcome.Awaited = append(outcome.Awaited, name)
		default:
			outcome.Left = append(outcome.Left, name)
		}
	}
	if outcome.Awaited != nil {
		outcome.Result = outcomeAwaited
		return nil
	}
	if len(outcome.Left) == len(members) {
		return fmt.Errorf("no consent to its deletion stands, and none of its banks is a member now: "+
			"have the current members and then the operator run riskprop log retire %s", log.Name)
	}
	return f.saveHeads(ctx, live, outcome)
}

// warnOrphans warns of the backups of a log that is neither on the servers nor retired. They are
// kept because they may be its only copy.
func (f *forgetter) warnOrphans(log config.Log, outcome *logOutcome) error {
	if !log.Replaced {
		outcome.Result = outcomeMissing
	}
	for _, folder := range f.Backups {
		list, err := backups(string(folder), log.Name)
		if err != nil {
			return err
		}
		for _, backup := range list {
			outcome.Result = outcomeMissing
			f.Warn("keeping %s, since no consent to its deletion is on record: restore its log so that the members "+
				"can release it, or delete the backup yourself if they have agreed", backup)
		}
	}
	return nil
}

// deleteBackups deletes a retired log's backups in folder, including any partial one. A dry run
// only lists them.
func (f *forgetter) deleteBackups(ctx context.Context, folder string, outcome *logOutcome) error {
	s := f.forLog(logspec.Log{LogConfig: jet.LogConfig{Name: outcome.Log}})
	s.warnCopies(folder)
	if !f.Yes {
		list, err := backups(folder, outcome.Log)
		outcome.Backups = append(outcome.Backups, list...)
		return err
	}
	trash, release, err := beginBackup(folder, outcome.Log)
	if err != nil {
		return err
	}
	defer os.Remove(trash + ".lock")
	defer release()
	list, err := backups(folder, outcome.Log)
	if err != nil {
		return err
	}
	var errs []error
	for _, backup := range list {
		err := s.checkSaved(ctx, backup)
		if err == nil {
			err = s.remove(backup, trash)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s is kept until you move or delete it: %w", backup, err))
			continue
		}
		outcome.Backups = append(outcome.Backups, backup)
	}
	return errors.Join(errs...)
}

// warnCopies warns of the log's backups in folder that were manually copied or renamed.
func (s *commandState) warnCopies(folder string) {
	own, _ := backups(folder, s.log.Name) // deleteBackups reports any error
	own = append(own, partialFolder(folder, s.log.Name))
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		if !entry.IsDir() || slices.Contains(own, path) {
			continue
		}
		if b, err := s.readBackup(path); err == nil {
			b.close()
			s.Warn("%s is a copy of a backup of %s and will not be deleted: review it yourself",
				human.Uncut(path), s.log.Name)
		}
	}
}

// checkSaved returns an error if the backup in folder has a head that is missing from the log's
// saved heads file, as can happen after a restore. Such a backup differs from the log that the
// members agreed to delete.
func (s *commandState) checkSaved(ctx context.Context, folder string) error {
	path := s.party.Store().HeadsFile(s.log.Name)
	saved, err := archive.Open(path, nil)
	if err != nil {
		return err
	}
	defer saved.Close() // read-only, so a close error loses no data
	return s.headHistory().records(ctx, folder, func(_ string, r bus.Record) error {
		data, _ := saved.Get(ctx, r.Subject) // a missing record yields no data and fails the comparison below
		if bus.CheckRecord(r.Subject, r.Data) == nil && !bytes.Equal(data, r.Data) {
			return fmt.Errorf("%w: the backup has heads that are missing from %s", errDiverged, path)
		}
		return nil
	})
}

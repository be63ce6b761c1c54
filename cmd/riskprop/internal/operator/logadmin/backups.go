package logadmin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// backupsByLog returns the paths of the backups in folder, keyed by log name and sorted oldest
// first.
func backupsByLog(folder string) (map[string][]string, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	all := make(map[string][]string)
	for _, e := range entries { // sorted by name
		end := max(0, len(e.Name())-len("-"+backupTime))
		log, at := e.Name()[:end], e.Name()[end:]
		if _, err := time.Parse("-"+backupTime, at); err == nil && e.IsDir() {
			all[log] = append(all[log], filepath.Join(folder, e.Name()))
		}
	}
	return all, nil
}

// backups returns the paths of log's backups in folder, oldest first.
func backups(folder, log string) ([]string, error) {
	all, err := backupsByLog(folder)
	return all[log], err
}

// isBackup reports whether folder is a single backup rather than a folder of backups.
func isBackup(folder string) bool {
	_, err := os.Lstat(filepath.Join(folder, manifestFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// backedUp returns the logs in plan that have a backup at the given path, which is either one
// backup or a folder of backups. For a folder, it skips retired logs and warns of skipped and
// missing backups.
//
// If the configuration names a single log without an end month, backedUp returns plan unchanged.
func (s *commandState) backedUp(from string, plan []logspec.Log) (logs []logspec.Log, err error) {
	if !s.several() {
		return plan, nil
	}
	if isBackup(from) {
		return s.logOfBackup(from, plan)
	}
	all, err := backupsByLog(from)
	if err != nil {
		return nil, err
	}
	for _, log := range plan {
		switch {
		case log.State == logspec.Retired:
		case all[log.Name] != nil:
			logs = append(logs, log)
			delete(all, log.Name)
		case !log.Replaced && (log.Past || !log.Ahead):
			s.report.NoBackup = append(s.report.NoBackup, log.Name)
		}
	}
	if len(all) > 0 {
		s.Warn("skipped the backups of logs that are retired or not in the invitation: %s",
			human.Uncut(human.List(slices.Sorted(maps.Keys(all)))))
	}
	if logs == nil {
		return nil, fmt.Errorf("%s contains no backup of any log of %s", from, s.party.Consortium)
	}
	if s.report.NoBackup != nil {
		s.Warn("%s has no backup of %s: this is expected only for logs that were never used",
			from, human.List(s.report.NoBackup))
	}
	return logs, nil
}

// logOfBackup returns the log in plan that the backup in folder belongs to, according to its
// manifest.
func (s *commandState) logOfBackup(folder string, plan []logspec.Log) (_ []logspec.Log, err error) {
	for _, log := range plan {
		var b *backup
		b, err = s.forLog(log).readBackup(folder)
		if err == nil {
			b.close()
			s.report.Log = log.Name
			return []logspec.Log{log}, nil
		}
		if errors.Is(err, ErrDamaged) {
			break
		}
	}
	return nil, err
}

// warnOrphans warns of backups in folder whose logs are not on the servers.
func (s *commandState) warnOrphans(ctx context.Context, folder string) {
	all, _ := backupsByLog(folder) // the backup step has already reported an unreadable folder
	delete(all, s.log.Name)        // if this log is missing, that has already been reported
	if len(all) == 0 {
		return
	}
	stored, err := s.handle.Logs(ctx)
	if err != nil {
		s.Warn("cannot tell whether %s has backups of deleted logs: %v", folder, err)
		return
	}
	for _, log := range slices.Sorted(maps.Keys(all)) {
		if _, exists := stored[log]; exists {
			continue
		}
		remedy := "if it was lost, run riskprop log restore; if it was retired, delete them yourself"
		if retired, _ := s.party.HasHeads(log); retired { // on error, keep the advice above, which covers both cases
			remedy = "it was retired, so delete them with riskprop forget --backups"
		}
		s.report.Orphans = append(s.report.Orphans, all[log]...)
		s.Warn("the servers have no log %s, but %s has backups of it (%d), which --keep does not delete: %s",
			human.Uncut(log), folder, len(all[log]), remedy)
	}
}

// currentBackup returns the path of the latest backup in folder if it passes "log check" and each
// of its streams has the same record count and last timestamp as on the servers. Otherwise it
// returns "".
func (s *commandState) currentBackup(ctx context.Context, folder string, stored *jet.Stored) string {
	all, _ := backups(folder, s.log.Name) // any error is reported when a new backup is made
	if len(all) == 0 || stored.Err != nil {
		return ""
	}
	latest := all[len(all)-1]
	b, err := s.readBackup(latest)
	if err != nil {
		return ""
	}
	defer b.close()
	if len(b.Streams) != len(stored.Streams) || !sameCounts(b.Streams, stored) {
		return ""
	}
	x := newInspector(ui.Collect(new([]string)), &report{Log: s.log.Name}, s.rosters())
	x.quiet = true
	for _, saved := range b.Streams {
		var last time.Time
		err := x.inspect(saved.Name, func(each func(bus.Record) error) (jet.Contents, error) {
			return b.read(ctx, saved, func(r bus.Record) error {
				last = r.Time
				return each(r)
			})
		})
		if err != nil || (saved.Messages > 0 && !last.Equal(stored.Stream(saved.Name).Last)) {
			return ""
		}
	}
	if s.findSavedParts(ctx, latest, x.parts) != nil || x.finish(latest) != nil {
		return ""
	}
	s.report.Streams = x.report.Streams
	return latest
}

// sameCounts reports whether each of streams exists in stored with the same message count.
func sameCounts(streams []savedStream, stored *jet.Stored) bool {
	return !slices.ContainsFunc(streams, func(saved savedStream) bool {
		state := stored.Stream(saved.Name)
		return state.Name == "" || state.Messages != saved.Messages
	})
}

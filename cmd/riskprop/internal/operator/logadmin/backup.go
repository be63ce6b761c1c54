package logadmin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// BackupOptions holds the flags of the "log backup" command.
type BackupOptions struct {
	Operator
	Out  flags.Folder `required:"" placeholder:"DIR" help:"Folder for backups. Each gets a subfolder named after the log and the time."`
	Keep int          `placeholder:"N" help:"Keep only the N newest backups of each log, or one of a finished log (default: all). Never deletes a backup with records that are missing from the new one."`

	WithoutCommon bool `help:"Skip the common stream if no server can read it. A restore rebuilds it from the members' streams."`
	ui.Format
}

// Validate rejects a negative --keep, and --keep combined with --without-common.
func (o *BackupOptions) Validate() error {
	if o.Keep < 0 {
		return fmt.Errorf("--keep must be at least 1, got %d", o.Keep)
	}
	if o.Keep > 0 && o.WithoutCommon {
		return errors.New("--keep cannot be used with --without-common: such a backup cannot replace earlier ones")
	}
	return nil
}

// serverTimeout is how long to wait for the servers to start, or for the common stream to catch up.
const serverTimeout = 30 * time.Second

// Run backs up each log to a new folder, which appears atomically once it is complete.
func (o BackupOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	return withState(u, logger, o.Config, func(s *commandState) error { return o.backupAll(ctx, s) })
}

func (o BackupOptions) backupAll(ctx context.Context, s *commandState) error {
	if err := s.dial(ctx, serverTimeout); err != nil {
		return err
	}
	if err := jet.CheckSnapshots(s.connection); err != nil {
		return err
	}
	logs, err := s.expected(ctx)
	err = errors.Join(err, s.each(ctx, logs, func(s *commandState, log logspec.Log) error {
		// Even with --without-common, try a full backup first if the log appears to be readable.
		if o.WithoutCommon && log.Stored != nil && log.Stored.Err == nil {
			err := BackupOptions{Out: o.Out}.backup(ctx, s, log)
			if s.report.Backup != "" {
				return err
			}
			s.Warn("skipping the common stream of %s: %v", log.Name, err)
			s.report = report{Log: log.Name}
		}
		return o.backup(ctx, s, log)
	}))
	s.warnOrphans(ctx, string(o.Out))
	return err
}

func (o BackupOptions) backup(ctx context.Context, s *commandState, log logspec.Log) error {
	partial, release, err := beginBackup(string(o.Out), s.log.Name)
	if err != nil {
		return err
	}
	defer release()
	if log.State == logspec.Finished {
		o.Keep = min(o.Keep, 1)
		if folder := s.currentBackup(ctx, string(o.Out), log.Stored); folder != "" {
			s.report.Result, s.report.Backup = "unchanged", folder
			s.Say("The finished log %s is unchanged since %s, which is intact.", log.Name, folder)
			return o.compare(ctx, s, folder, partial)
		}
	}
	x := s.inspector()
	m, err := s.save(ctx, x, partial, o.WithoutCommon)
	if err != nil {
		return err
	}
	folder := filepath.Join(string(o.Out), s.log.Name+"-"+m.Time.Format(backupTime))
	err = errors.Join(disk.SyncFolder(partial), os.Rename(partial, folder), disk.SyncFolder(string(o.Out)))
	if err != nil {
		return fmt.Errorf("finish the backup: %w", err)
	}
	s.report.Result, s.report.Backup = "saved", folder
	s.Say("Saved the log %s to %s (%s).", s.log.Name, folder, human.Size(m.size()))
	if err := s.findSavedParts(ctx, folder, x.parts); err != nil {
		return err
	}
	switch err := x.finish("the log " + s.log.Name); {
	case err == nil:
	case errors.Is(err, ErrDamaged) && x.lost == 0 && (o.Keep == 0 || x.problems == x.harmless):
		s.Warn("%v: run riskprop log check", err) // no records are missing, so a warning is enough
	default:
		return fmt.Errorf(
			"the backup does not pass riskprop log check, so keep the earlier ones (none was deleted): %w", err)
	}
	return o.compare(ctx, s, folder, partial)
}

// compare checks that the backup in folder contains the heads (signed end-of-turn records) of the
// log's earlier backups. An unreadable earlier backup just causes a warning. With --keep, compare
// first prunes old backups.
func (o BackupOptions) compare(ctx context.Context, s *commandState, folder, trash string) (err error) {
	if o.Keep > 0 {
		err = s.prune(ctx, folder, trash, o.Keep)
	}
	return cmp.Or(s.checkLatest(ctx, folder), err)
}

func partialFolder(out, log string) string { return filepath.Join(out, "."+log+".partial") }

// beginBackup takes the log's backup lock and creates a staging folder, replacing any left by an
// interrupted backup. The returned function deletes the staging folder if it still exists, and
// releases the lock.
func beginBackup(out, log string) (partial string, release func(), err error) {
	if err := disk.MakeFolder(out); err != nil {
		return "", nil, err
	}
	partial = partialFolder(out, log)
	lock, err := os.OpenFile(partial+".lock", os.O_RDWR|os.O_CREATE|disk.NoFollow, disk.Secret)
	if err != nil {
		return "", nil, err
	}
	free, err := disk.Lock(lock)
	if err == nil && !free {
		err = fmt.Errorf("another backup of %s to %s is running: wait for it to finish", log, out)
	}
	if err == nil {
		err = errors.Join(os.RemoveAll(partial), os.Mkdir(partial, 0o700))
	}
	if err != nil {
		return "", nil, errors.Join(err, disk.UnlockAndClose(lock))
	}
	return partial, func() {
		_ = os.RemoveAll(partial) // if this fails, the next backup removes the folder
		_ = disk.UnlockAndClose(lock)
	}, nil
}

// save writes a backup of the log to folder, and passes each saved record to x for checking.
func (s *commandState) save(ctx context.Context, x *inspector, folder string, withoutCommon bool) (*manifest, error) {
	m := &manifest{Version: manifestVersion, Log: s.log.Name, Time: time.Now().UTC().Truncate(time.Millisecond)}
	list := jet.SavedStreams
	if withoutCommon {
		list = jet.MemberStreams
	}
	names, err := list(ctx, s.connection, s.log)
	if errors.Is(err, bus.ErrNone) {
		return nil, fmt.Errorf("nothing was saved: %w", err)
	}
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		saved := savedStream{Name: name}
		file, err := os.OpenFile(filepath.Join(folder, saved.file()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, disk.Secret)
		if err != nil {
			return nil, err
		}
		digest := sha256.New()
		out := &meter{w: io.MultiWriter(file, digest), progress: func(n int64) {
			s.Show("  saving %s: %s …", name, human.Size(n))
		}}
		err = x.inspect(name, func(each func(bus.Record) error) (jet.Contents, error) {
			if withoutCommon && name == s.log.Name {
				saved.Quota, x.lagging = -1, true
				return jet.Contents{Taken: m.Time}, jet.WriteCommon(out, name, nil)
			}
			contents, quota, err := jet.Save(ctx, s.connection, s.log, name, out, each)
			saved.Messages, saved.Quota = contents.Messages, quota
			return contents, err
		})
		if err := errors.Join(err, file.Sync(), file.Close()); errors.Is(err, jet.ErrSnapshot) {
			if damage := jet.Verify(ctx, s.connection, s.log, names...); errors.Is(damage, jet.ErrDamaged) {
				return nil, fmt.Errorf("nothing was saved: a store is damaged: %w", damage)
			}
			return nil, fmt.Errorf("nothing was saved: %w: a store may be damaged: run riskprop log check", err)
		} else if err != nil {
			return nil, err
		}
		saved.Bytes, saved.SHA256 = out.n, fmt.Sprintf("%x", digest.Sum(nil))
		m.Streams = append(m.Streams, saved)
	}
	if err := s.saveOwner(ctx, folder); err != nil {
		return nil, err
	}
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, err
	}
	return m, disk.Create(filepath.Join(folder, manifestFile), append(text, '\n'), disk.Secret)
}

// meter is a writer that calls progress with the total byte count after each write.
type meter struct {
	w        io.Writer
	n        int64
	progress func(int64)
}

func (m *meter) Write(p []byte) (int, error) {
	n, err := m.w.Write(p)
	m.n += int64(n)
	m.progress(m.n)
	return n, err
}

package logadmin

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus"
	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/party/human"
)

// errDiverged indicates that a backup's record is missing or different in a later copy of the log.
var errDiverged = errors.New("the log was lost or rolled back")

// history compares the backups of a log. A log is append-only, so each backup must contain every
// record of the earlier ones at the same position. Comparing counts is insufficient, because a
// replacement log can outgrow a lost one.
type history struct {
	*commandState
	includes func(stream string) bool // selects the streams to read; nil selects all
}

// headHistory returns a history that skips the parts, which are nearly all of the data.
func (s *commandState) headHistory() history {
	return history{s, func(stream string) bool { return !strings.HasPrefix(stream, jet.PartsStream(s.log.Name, "")) }}
}

// recordID is a digest of a record's stream, position, subject and data.
type recordID [sha256.Size]byte

// walk passes the ID of every record of the backup in folder to the callback. Positions count only
// valid records, since a restore that rebuilds the common stream omits the others.
func (h history) walk(ctx context.Context, folder string, each func(recordID) error) error {
	counts := make(map[string]int) // by stream
	return h.records(ctx, folder, func(stream string, r bus.Record) error {
		counts[stream]++
		id := fmt.Appendf(nil, "%s %d %s %x", stream, counts[stream], r.Subject, sha256.Sum256(r.Data))
		return each(sha256.Sum256(id))
	})
}

func (h history) records(ctx context.Context, folder string, each func(stream string, r bus.Record) error) error {
	b, err := h.readBackup(folder)
	if err != nil {
		return err
	}
	defer b.close()
	for _, s := range b.Streams {
		if h.includes != nil && !h.includes(s.Name) {
			continue
		}
		_, err := b.read(ctx, s, func(r bus.Record) error { return each(s.Name, r) })
		if err != nil {
			return err
		}
	}
	return nil
}

// compare checks that latest contains the records of each earlier backup. It returns one result per
// earlier backup: nil, errDiverged or a read error.
func (h history) compare(ctx context.Context, latest string, earlier []string) ([]error, error) {
	if len(earlier) == 0 {
		return nil, nil
	}
	records := make(map[recordID]bool)
	if err := h.walk(ctx, latest, func(id recordID) error { records[id] = true; return nil }); err != nil {
		return nil, err
	}
	results := make([]error, len(earlier))
	for i, folder := range earlier {
		results[i] = h.walk(ctx, folder, func(id recordID) error {
			if !records[id] {
				return errDiverged
			}
			return nil
		})
	}
	return results, ctx.Err()
}

// siblings returns the log's other backups in folder's parent directory, oldest first.
func (s *commandState) siblings(folder string) ([]string, error) {
	all, err := backups(filepath.Dir(folder), s.log.Name)
	return slices.DeleteFunc(all, func(other string) bool { return other == folder }), err
}

// checkLatest compares the latest backup with the log's other backups in the same directory. It
// returns an error if any of their heads is missing from latest.
func (s *commandState) checkLatest(ctx context.Context, latest string) error {
	earlier, err := s.siblings(latest)
	if err != nil {
		return err
	}
	results, err := s.headHistory().compare(ctx, latest, earlier)
	if err != nil {
		return err
	}
	for i, err := range slices.Backward(results) {
		if errors.Is(err, errDiverged) {
			return fmt.Errorf("%w: %w: %s has records that are missing from %s: choose the right backup with "+
				"riskprop log restore --from, and move those of the abandoned log to another folder",
				ErrDamaged, err, earlier[i], latest)
		}
		if err != nil {
			s.Warn("cannot compare with %s: %v", earlier[i], err)
		}
	}
	return nil
}

// prune deletes the log's oldest backups, retaining the given number. It spares a backup that is
// unreadable or has records that are not in latest. It deletes nothing if the log covers a month on
// hold. A backup is renamed before deletion, so an interruption leaves no partial backup.
func (s *commandState) prune(ctx context.Context, latest, trash string, keep int) error {
	expired, err := s.siblings(latest)
	if err != nil {
		return err
	}
	expired = expired[:max(0, len(expired)-(keep-1))]
	if len(expired) > 0 {
		s.report.Held, err = s.heldMonth(ctx, s.handle.Sibling(s.log.Name), s.log.Name)
	}
	if s.report.Held != "" {
		s.Say("Kept %s of %s, since %s is on hold.",
			human.Count(len(expired), "expired backup"), s.log.Name, s.report.Held)
	}
	if err != nil || s.report.Held != "" {
		return err
	}
	results, err := history{commandState: s}.compare(ctx, latest, expired)
	if err != nil {
		return err
	}
	var kept error
	for i, folder := range expired {
		if results[i] != nil {
			s.Warn("kept %s: %v", folder, results[i])
			kept = fmt.Errorf("%w: expired backups may hold the only copy of some records: "+
				"move them to another folder, or restore one: %s", ErrDamaged, jet.RestoreAdvice())
			continue
		}
		if err := s.remove(folder, trash); err != nil {
			return err
		}
		s.Say("Deleted %s.", folder)
	}
	return kept
}

// remove deletes the backup in folder. Unrelated files are preserved in folder + ".kept".
func (s *commandState) remove(folder, trash string) error {
	b, err := s.readBackup(folder)
	if err != nil {
		return err
	}
	b.close()
	if err := disk.CheckClosed(folder); err != nil {
		return err
	}
	own := []string{manifestFile}
	if _, err := os.Lstat(filepath.Join(folder, ownerFile)); err == nil {
		own = append(own, ownerFile)
	}
	for _, stream := range b.Streams {
		own = append(own, stream.file())
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !slices.Contains(own, e.Name()) }) {
		_ = os.Remove(trash) // beginBackup created this folder, which remains if no backup was written
		return errors.Join(os.Rename(folder, trash), os.RemoveAll(trash))
	}
	rest := folder + ".kept"
	if err := os.Rename(folder, rest); err != nil {
		return err
	}
	s.Warn("%s had files that are not part of the backup: they remain in %s", folder, rest)
	for _, name := range own {
		err = errors.Join(err, os.Remove(filepath.Join(rest, name)))
	}
	return err
}

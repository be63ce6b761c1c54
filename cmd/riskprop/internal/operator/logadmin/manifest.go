package logadmin

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
)

// ErrDamaged indicates that a log or backup failed an integrity check.
var ErrDamaged = errors.New("damaged")

const (
	manifestFile    = "backup.json"
	manifestVersion = 1
	maxManifest     = 1 << 20 // in bytes

	// backupTime is the timestamp layout in backup folder names. It sorts chronologically.
	backupTime = "20060102T150405.000Z"
)

// manifest lists a backup's contents. Like the snapshot files, it is untrusted.
type manifest struct {
	Version int           `json:"version"`
	Log     string        `json:"log"`
	Time    time.Time     `json:"time"`    // when the backup began
	Streams []savedStream `json:"streams"` // in the order in which they were saved
}

// savedStream describes a stream's snapshot file.
type savedStream struct {
	Name     string `json:"name"`
	Bytes    int64  `json:"bytes"`
	SHA256   string `json:"sha256"`
	Messages uint64 `json:"messages"`
	Quota    int64  `json:"quota"` // stream size limit in bytes; -1 means unlimited
}

func (s savedStream) file() string { return s.Name + ".snapshot" }

// size returns the total snapshot size in bytes.
func (m *manifest) size() (sum int64) {
	for _, s := range m.Streams {
		sum += s.Bytes
	}
	return sum
}

// backup is an open backup. Nothing outside its folder can be read through it.
type backup struct {
	manifest
	folder *os.Root
	ui     *ui.UI
}

// openBackup opens the backup at path. If path is a folder of backups, it opens the latest backup,
// which must contain the heads of the earlier ones.
func (s *commandState) openBackup(ctx context.Context, path string) (*backup, error) {
	if !isBackup(path) {
		all, err := backups(path, s.log.Name)
		if err != nil {
			return nil, err
		}
		if len(all) == 0 {
			return nil, fmt.Errorf("%s contains no backup of the log %s", path, s.log.Name)
		}
		path = all[len(all)-1]
		if err := s.checkLatest(ctx, path); err != nil {
			return nil, err
		}
	}
	return s.readBackup(path)
}

// readBackup opens the backup at path.
func (s *commandState) readBackup(path string) (*backup, error) {
	folder, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	b := &backup{folder: folder, ui: s.UI}
	if err := b.readManifest(s.log.Name); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", filepath.Join(path, manifestFile), err), folder.Close())
	}
	return b, nil
}

func (b *backup) close() { _ = b.folder.Close() } // read-only, so a close error loses no data

// readManifest reads and validates the manifest, which must describe the named log.
func (b *backup) readManifest(log string) error {
	file, err := b.open(manifestFile)
	if errors.Is(err, fs.ErrNotExist) {
		return errors.New("this file is missing, so the backup is incomplete: choose an earlier one with --from")
	}
	if err != nil {
		return err
	}
	defer file.Close() // read-only, so a close error loses no data
	text, err := io.ReadAll(io.LimitReader(file, maxManifest+1))
	if err != nil {
		return err
	}
	if len(text) > maxManifest {
		return fmt.Errorf("%w: the file is larger than %s", ErrDamaged, human.Size(maxManifest))
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&b.manifest); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if b.Version != manifestVersion {
		return fmt.Errorf("unsupported backup version %d: this release reads version %d", b.Version, manifestVersion)
	}
	if b.Log != log {
		return fmt.Errorf("this is a backup of the log %s, but the configuration names %s", human.Printable(b.Log), log)
	}
	var names []string
	for _, s := range b.Streams {
		names = append(names, s.Name)
		if s.Quota < -1 || s.Quota == 0 {
			return fmt.Errorf("%w: invalid quota %d", ErrDamaged, s.Quota)
		}
	}
	if err := jet.CheckSaved(log, names); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil
}

// open opens a regular file of the backup.
func (b *backup) open(name string) (*os.File, error) {
	info, err := b.folder.Lstat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: %s is not a regular file", ErrDamaged, name)
	}
	return b.folder.Open(name)
}

// inspectBackup passes every stream of b to x, and looks for faulty parts in the earlier backups.
func (s *commandState) inspectBackup(ctx context.Context, b *backup, x *inspector) error {
	x.ui.Say("Reading %s (%s) and verifying the members' signatures. This may take a while.",
		b.folder.Name(), human.Size(b.size()))
	x.files, _ = fs.Glob(b.folder.FS(), "*") // cannot fail: the pattern is valid
	for _, saved := range b.Streams {
		err := x.inspect(saved.Name, func(each func(bus.Record) error) (jet.Contents, error) {
			return b.read(ctx, saved, each)
		})
		if err != nil {
			return err
		}
	}
	return s.findSavedParts(ctx, b.folder.Name(), x.parts)
}

// read calls each(r) for every record r in the snapshot of s. It then checks the file's size, hash
// and message count against the manifest.
func (b *backup) read(ctx context.Context, s savedStream, each func(bus.Record) error) (jet.Contents, error) {
	file, err := b.open(s.file())
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err != nil {
		return jet.Contents{}, err
	}
	defer file.Close() // read-only, so a close error loses no data
	digest := sha256.New()
	in := &meter{w: digest, progress: func(n int64) {
		b.ui.Show("  checking %s: %s of %s …", s.Name, human.Size(n), human.Size(s.Bytes))
	}}
	contents, err := jet.ReadSnapshot(io.TeeReader(file, in), b.Log, s.Name, func(r bus.Record) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return each(r)
	})
	if errors.Is(err, jet.ErrSnapshot) {
		err = fmt.Errorf("%w: %s: %w", ErrDamaged, file.Name(), err)
	}
	if err == nil &&
		(in.n != s.Bytes || fmt.Sprintf("%x", digest.Sum(nil)) != s.SHA256 || contents.Messages != s.Messages) {
		err = fmt.Errorf("%w: %s does not match the size, hash or message count recorded in the backup",
			ErrDamaged, file.Name())
	}
	return contents, err
}

// states returns the saved streams and their quotas as jet.StreamState values.
func (m *manifest) states() (list []jet.StreamState) {
	for _, s := range m.Streams {
		member := strings.TrimPrefix(s.Name, jet.PartsStream(m.Log, ""))
		list = append(list, jet.StreamState{Name: s.Name, Member: member, Quota: s.Quota})
	}
	return list
}

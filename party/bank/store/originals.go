package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"riskprop/bus/disk"
)

// An original is a hidden copy of a result table that riskprop reads again. It is read instead of
// the table once a person has changed that. It is compressed with Zstandard, which is faster than
// gzip and, unlike gzip, keeps typical scores below a third of their size.
const originalExt = ".zst"

// companions lists, for each table that has an original, files that every release writes with it.
//
// Earlier releases replace a table without its original, and so does restoring only the visible
// files of a backup. To tell that from an edit, an original starts with a skippable frame that
// holds a stamp of each companion. It is stale once no companion matches its stamp. The cases have
// two companions, because a graph editor may save over one.
var companions = map[string][]string{
	ScoresFile: {RunFile}, localScores: {RunFile},
	CasesFile: {GraphFile, ReportFile}, localCases: {localGraph, localPage},
}

// maxCompanion is the size in bytes above which a companion is treated as unreadable.
const maxCompanion = 512 << 20

// originalOf returns the path of the original of the table at path.
func originalOf(path string) string {
	return filepath.Join(filepath.Dir(path), ".riskprop-"+filepath.Base(path)+originalExt)
}

// IsOriginal reports whether path has the name of a table's original.
func IsOriginal(path string) bool {
	matched, _ := filepath.Match(originalOf("*.csv"), filepath.Base(path)) // cannot fail: the pattern is valid
	return matched
}

// DecodeOriginal returns a reader of the table that file, an original, holds.
func DecodeOriginal(file io.Reader) (io.ReadCloser, error) {
	text, err := zstd.NewReader(file, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	return text.IOReadCloser(), nil
}

// stamp identifies the content of the named companion. It ignores the keys of run.json that change
// while the scores stay the same.
func stamp(name string, companion []byte) string {
	var run map[string]json.RawMessage
	if name == RunFile && DecodeRun(companion, &run) == nil {
		delete(run, "superseded_by")
		delete(run, "local")
		companion, _ = json.Marshal(run) // cannot fail: the values were just decoded
	}
	return Digest(companion)
}

// storedStamps returns the stamps of the readable companions of the table at path. It omits an
// edited graph, whose stamp would pass it off as riskprop's own.
func storedStamps(path string) (stamps []string) {
	for _, name := range companions[filepath.Base(path)] {
		companion := filepath.Join(filepath.Dir(path), name)
		if text, err := readSmall(companion, maxCompanion); err == nil && !(Tables{}).IsEdited(companion) {
			stamps = append(stamps, stamp(name, text))
		}
	}
	return stamps
}

// readStamps returns the stamps in the original of the table at path, or nil if it has none.
func readStamps(path string) []string {
	data, _ := readSmall(originalOf(path), maxCompanion) // an unreadable original has no header
	var header zstd.Header
	rest, err := header.DecodeAndStrip(data)
	if err != nil || !header.Skippable || int64(header.SkippableSize) > int64(len(rest)) {
		return nil
	}
	return strings.Fields(string(rest[:header.SkippableSize]))
}

// saveOriginal stores the staged table as the original of path. siblings are the files that are
// being written to the same folder, by name.
func saveOriginal(staged, path string, siblings map[string]disk.File) error {
	// A table is read again only beside run.json. Elsewhere, as after "riskprop report --out", an
	// original would only hide personal data from the folder's owner.
	if _, found := siblings[RunFile]; !found && !Exists(filepath.Join(filepath.Dir(path), RunFile)) {
		return nil
	}
	var stamps []string
	for _, name := range companions[filepath.Base(path)] {
		if companion, found := siblings[name]; found {
			text := bytes.NewBuffer(companion.Data)
			if companion.Text != nil {
				text = new(bytes.Buffer)
				_ = companion.Text(text) // it has just succeeded for the staged file
			}
			stamps = append(stamps, stamp(name, text.Bytes()))
		}
	}
	table, err := os.Open(staged)
	if err != nil {
		return err
	}
	defer table.Close()
	return writeOriginal(path, table, staged, stamps)
}

// writeOriginal stores table as the original of path, with the permissions of the file at like. It
// does nothing if there are no stamps.
func writeOriginal(path string, table io.Reader, like string, stamps []string) error {
	if stamps == nil {
		return nil
	}
	compress := func(to io.Writer) error {
		list := strings.Join(stamps, " ")
		header := zstd.Header{Skippable: true, SkippableSize: uint32(len(list))}
		frame, _ := header.AppendTo(nil) // cannot fail for a skippable frame
		if _, err := to.Write(append(frame, list...)); err != nil {
			return err
		}
		w, err := zstd.NewWriter(to, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
		if err != nil {
			return err
		}
		_, err = io.Copy(w, table)
		return errors.Join(err, w.Close())
	}
	finish := func(staged, original string) error {
		return errors.Join(copyMode(like, staged), recordVersion(original, content{}, describe(staged)))
	}
	return disk.Output{Shared: true}.Write(disk.File{Path: originalOf(path), Text: compress, BeforeRename: finish})
}

// copyMode gives the file at to the permissions of the file at from.
func copyMode(from, to string) error {
	want, fromErr := os.Stat(from)
	got, toErr := os.Stat(to)
	if err := cmp.Or(fromErr, toErr); err != nil || got.Mode() == want.Mode() { // some file systems refuse any chmod
		return err
	}
	return os.Chmod(to, want.Mode().Perm())
}

// useOriginal calls use with the text of the original of the table at path, and returns its result.
// It returns false if the original is missing or stale. If it is damaged, the text is empty or
// reading it fails.
func useOriginal(path string, use func(text io.Reader) bool) bool {
	if !hasContent(originalOf(path)) { // opening a pipe would block
		return false
	}
	file, err := os.Open(originalOf(path))
	if err != nil {
		return false
	}
	defer file.Close()
	start := make([]byte, 256)   // enough for the frame with the stamps
	_, _ = file.ReadAt(start, 0) // the file may be shorter
	matches := func(stamp string) bool { return bytes.Contains(start, []byte(stamp)) }
	if !slices.ContainsFunc(storedStamps(path), matches) {
		return false
	}
	text, err := DecodeOriginal(file)
	if err != nil {
		return false
	}
	defer text.Close()
	return use(text)
}

// HasOriginal reports whether the table at path has an original that is neither stale nor damaged.
func HasOriginal(path string) bool {
	return useOriginal(path, func(text io.Reader) bool {
		original := originalOf(path)
		return slices.Contains(versionsOf(original), describe(original)) || // much faster than decompressing
			describeText(text).Size > 0
	})
}

// ReadTable returns the table at path as riskprop wrote it, and reports whether that text comes
// from the original because the file has changed or is missing. A file without a usable original is
// returned as it is.
func ReadTable(path string) (text []byte, fromOriginal bool, err error) {
	text, err = disk.ReadText(path)
	if errors.Is(err, fs.ErrPermission) || !Exists(originalOf(path)) {
		return text, false, err
	}
	now := describeText(bytes.NewReader(text))
	if now == (Tables{}).lastWritten(path) {
		return text, false, err
	}
	var original []byte
	intact := useOriginal(path, func(r io.Reader) bool {
		var damage error
		original, damage = io.ReadAll(r)
		return damage == nil && len(original) > 0
	})
	if !intact || bytes.Equal(text, original) {
		return text, false, err
	}
	// An interrupted replacement leaves the file older than its original, which is not a change.
	return original, !slices.Contains(versionsOf(path), now), nil
}

// AddOriginals stores an original of each table in dir that has no usable one, provided that its
// checksum shows it to be unchanged. This protects the tables of release 0.8.0, and replaces
// originals that are damaged.
func AddOriginals(dir string) error {
	var errs []error
	for name := range companions {
		path := filepath.Join(dir, name)
		if !hasContent(path) || HasOriginal(path) {
			continue
		}
		stamps := storedStamps(path)
		text, _ := disk.ReadText(path) // an unreadable table matches no checksum
		if slices.Contains(versionsOf(path), describeText(bytes.NewReader(text))) {
			errs = append(errs, writeOriginal(path, bytes.NewReader(text), path, stamps))
		}
	}
	return errors.Join(errs...)
}

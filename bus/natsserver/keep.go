package natsserver

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/rs/zerolog"
)

// keptName is the folder, beside an account's streams, for the hard links of a keeper.
const keptName = "riskprop.kept"

// storeRemedy is the advice for a store that cannot be opened.
const storeRemedy = "check that the server's user owns every file of the store, " +
	"and that the disk works and has free space"

// keeper protects the streams in a store. nats-server deletes a stream that it fails to open, at
// the start or when the stream is created again. So the keeper holds hard links to the files of
// each stream until the server has loaded it. Every step can be interrupted.
type keeper struct {
	root   string // the store's JetStream folder
	logger zerolog.Logger
}

// folders returns the folders of streams under parent, which is "streams" or keptName.
func (k keeper) folders(parent string) []string {
	folders, _ := fs.Glob(os.DirFS(k.root), "*/"+parent+"/[^.]*") // fails only on a malformed pattern
	for i, folder := range folders {
		folders[i] = filepath.Join(k.root, folder)
	}
	return folders
}

// twin returns the folder of the same stream under another parent.
func twin(folder, parent string) string {
	return filepath.Join(folder, "..", "..", parent, filepath.Base(folder))
}

// keep checks that the server can use every file, and links the files of all streams. The server
// must not be running.
func (k keeper) keep() error {
	if err := os.MkdirAll(k.root, 0o700); err != nil {
		return err
	}
	if err := walk(k.root, tryWriting); err != nil {
		return err
	}
	if err := k.putBack(); err != nil {
		return err
	}
	for _, stream := range k.folders("streams") {
		err := walk(stream, func(path string, entry fs.DirEntry) error {
			link := twin(stream, keptName) + strings.TrimPrefix(path, stream)
			if entry.IsDir() {
				return os.MkdirAll(link, 0o700)
			}
			return os.Link(path, link)
		})
		if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EXDEV) {
			k.logger.Warn().Err(err).Msg("cannot create hard links: an I/O error during startup can delete this stream")
		} else if err != nil {
			return err
		}
	}
	return nil
}

// walk visits a folder, which may be a symbolic link, and everything in it but deleted streams.
func walk(folder string, visit func(path string, entry fs.DirEntry) error) error {
	return filepath.WalkDir(folder+string(filepath.Separator), func(path string, entry fs.DirEntry, err error) error {
		if isDeletedStream(filepath.Clean(path)) && (entry == nil || entry.IsDir()) {
			return fs.SkipDir
		}
		if err != nil {
			return err
		}
		return visit(path, entry)
	})
}

// isDeletedStream reports whether nats-server has renamed a folder to remove it in the background,
// which can outlast the shutdown of an embedded server.
func isDeletedStream(path string) bool {
	return filepath.Base(filepath.Dir(path)) == "streams" && strings.HasPrefix(filepath.Base(path), ".")
}

// tryWriting opens a file for reading and writing, or creates one in a folder. It changes nothing.
func tryWriting(path string, entry fs.DirEntry) error {
	if entry.IsDir() {
		probe, err := os.CreateTemp(path, ".probe")
		if err != nil {
			return err
		}
		return errors.Join(probe.Close(), os.Remove(probe.Name()))
	}
	if !entry.Type().IsRegular() {
		return nil
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return file.Close()
}

// putBack restores the streams that were deleted, and leaves no links. The server must not be
// running.
func (k keeper) putBack() error {
	for _, kept := range k.folders(keptName) {
		stream := twin(kept, "streams")
		intact, err := contains(stream, kept)
		deleted, otherErr := contains(kept, stream)
		switch {
		case err != nil || otherErr != nil:
			err = errors.Join(err, otherErr)
		case intact:
			err = drop(kept)
		case deleted:
			k.logger.Warn().Str("stream", stream).Msg("restoring a stream that nats-server deleted")
			err = errors.Join(os.RemoveAll(stream), move(kept, stream))
		default:
			aside := twin(kept, fmt.Sprint("riskprop.replaced-", time.Now().Unix()))
			k.logger.Warn().Str("folder", aside).
				Msg("a stream was replaced: keep its old files until riskprop log check passes")
			err = move(kept, aside)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// release drops the links to the streams that a running server has loaded with all their blocks,
// and reports whether other links are left.
func (k keeper) release(ns *server.Server) (left bool) {
	for _, kept := range k.folders(keptName) {
		account := filepath.Base(filepath.Join(kept, "..", ".."))
		intact, _ := contains(twin(kept, "streams"), kept) // false after an error
		if !intact || !loaded(ns, account, filepath.Base(kept)) || drop(kept) != nil {
			left = true
		}
	}
	return left
}

// loaded reports whether a server has opened a stream.
func loaded(ns *server.Server, account, stream string) bool {
	info, _ := ns.JszAccount(&server.JSzOptions{Account: account, Streams: true})
	if info == nil {
		return false
	}
	return slices.ContainsFunc(info.Streams, func(s server.StreamDetail) bool { return s.Name == stream })
}

// contains reports whether the folder of a stream exists, and shares every block of records that
// another folder has.
func contains(folder, other string) (bool, error) {
	blocks, err := os.ReadDir(filepath.Join(other, "msgs"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	for _, block := range blocks {
		want, err := block.Info()
		if err != nil {
			return false, err
		}
		hasRecords := filepath.Ext(block.Name()) == ".blk" && want.Mode().IsRegular() && want.Size() > 0
		have, _ := os.Lstat(filepath.Join(folder, "msgs", block.Name())) // nil is not the same file
		if hasRecords && !os.SameFile(have, want) {
			return false, nil
		}
	}
	_, err = os.Stat(folder)
	return err == nil, nil
}

// move renames a folder of links.
func move(kept, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	defer os.Remove(filepath.Dir(kept)) // if it is empty
	return os.Rename(kept, to)
}

// drop deletes a folder of links.
func drop(kept string) error {
	defer os.Remove(filepath.Dir(kept)) // if it is empty
	return os.RemoveAll(kept)
}

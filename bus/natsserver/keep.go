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

// keptName is the name of the directory in which a streamGuard stores hard links to stream files.
// Each account has its own, next to its "streams" directory.
const keptName = "riskprop.kept"

// storeRemedy is the advice appended to the error when a store cannot be opened.
const storeRemedy = "check that the server's user owns every file of the store, " +
	"and that the disk works and has free space"

// streamGuard protects streams from nats-server, which deletes a stream that it fails to open. This
// can happen at startup and when the stream is recreated. The streamGuard holds hard links to each
// stream's files until the server has loaded the stream. Its methods can safely be interrupted at
// any point.
type streamGuard struct {
	root   string // the store's JetStream folder
	logger zerolog.Logger
}

// folders returns the stream directories under parent in all accounts. parent is "streams" or
// keptName.
func (g streamGuard) folders(parent string) []string {
	folders, _ := fs.Glob(os.DirFS(g.root), "*/"+parent+"/[^.]*") // fails only on a malformed pattern
	for i, folder := range folders {
		folders[i] = filepath.Join(g.root, folder)
	}
	return folders
}

// counterpart replaces the next-to-last element of a stream directory's path with parent, giving
// <account>/<parent>/<stream>.
func counterpart(folder, parent string) string {
	return filepath.Join(folder, "..", "..", parent, filepath.Base(folder))
}

// keep checks that the store is writable, calls restore to handle any hard links left by an earlier
// start, and then hard-links the files of all streams. The server must not be running.
func (g streamGuard) keep() error {
	if err := os.MkdirAll(g.root, 0o700); err != nil {
		return err
	}
	if err := walk(g.root, checkWritable); err != nil {
		return err
	}
	if err := g.restore(); err != nil {
		return err
	}
	for _, stream := range g.folders("streams") {
		err := walk(stream, func(path string, entry fs.DirEntry) error {
			link := counterpart(stream, keptName) + strings.TrimPrefix(path, stream)
			if entry.IsDir() {
				return os.MkdirAll(link, 0o700)
			}
			return os.Link(path, link)
		})
		if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EXDEV) {
			g.logger.Warn().Err(err).Msg("cannot create hard links: an I/O error during startup can delete this stream")
		} else if err != nil {
			return err
		}
	}
	return nil
}

// walk calls visit for folder and everything under it, skipping deleted streams. folder may be a
// symbolic link.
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

// isDeletedStream reports whether path is a stream directory that nats-server has renamed for
// background removal. The removal may continue after an embedded server has shut down.
func isDeletedStream(path string) bool {
	return filepath.Base(filepath.Dir(path)) == "streams" && strings.HasPrefix(filepath.Base(path), ".")
}

// checkWritable tests write access to path without changing its contents. It opens a regular file
// for reading and writing, or creates and removes a temporary file in a directory.
func checkWritable(path string, entry fs.DirEntry) error {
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

// restore recovers deleted streams from their hard links, and removes the links of intact streams.
// If a stream now holds different data, its old files are saved in a riskprop.replaced-<time>
// directory. The server must not be running.
func (g streamGuard) restore() error {
	for _, kept := range g.folders(keptName) {
		stream := counterpart(kept, "streams")
		intact, err := containsBlocks(stream, kept)
		deleted, otherErr := containsBlocks(kept, stream)
		switch {
		case err != nil || otherErr != nil:
			err = errors.Join(err, otherErr)
		case intact:
			err = drop(kept)
		case deleted:
			g.logger.Warn().Str("stream", stream).Msg("restoring a stream that nats-server deleted")
			err = errors.Join(os.RemoveAll(stream), move(kept, stream))
		default:
			aside := counterpart(kept, fmt.Sprint("riskprop.replaced-", time.Now().Unix()))
			g.logger.Warn().Str("folder", aside).
				Msg("a stream was replaced: keep its old files until riskprop log check passes")
			err = move(kept, aside)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// release removes the hard links of every stream that ns has loaded with all its message blocks
// intact. It reports whether any links remain.
func (g streamGuard) release(ns *server.Server) (left bool) {
	for _, kept := range g.folders(keptName) {
		account := filepath.Base(filepath.Join(kept, "..", ".."))
		intact, _ := containsBlocks(counterpart(kept, "streams"), kept) // an error is treated as not intact
		if !intact || !isLoaded(ns, account, filepath.Base(kept)) || drop(kept) != nil {
			left = true
		}
	}
	return left
}

// isLoaded reports whether ns has opened the given stream of account.
func isLoaded(ns *server.Server, account, stream string) bool {
	info, _ := ns.JszAccount(&server.JSzOptions{Account: account, Streams: true})
	if info == nil {
		return false
	}
	return slices.ContainsFunc(info.Streams, func(s server.StreamDetail) bool { return s.Name == stream })
}

// containsBlocks reports whether folder exists and holds a hard link to every non-empty message
// block file in other. Both arguments are stream directories.
func containsBlocks(folder, other string) (bool, error) {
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
		have, _ := os.Lstat(filepath.Join(folder, "msgs", block.Name())) // on error, have is nil and SameFile is false
		if hasRecords && !os.SameFile(have, want) {
			return false, nil
		}
	}
	_, err = os.Stat(folder)
	return err == nil, nil
}

// move renames a directory of hard links, creating the destination's parent if necessary.
func move(kept, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	defer os.Remove(filepath.Dir(kept)) // removes the parent only if it is empty
	return os.Rename(kept, to)
}

// drop deletes a stream's directory of hard links.
func drop(kept string) error {
	defer os.Remove(filepath.Dir(kept)) // removes the parent only if it is empty
	return os.RemoveAll(kept)
}

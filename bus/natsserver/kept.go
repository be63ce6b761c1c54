package natsserver

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"
)

// keptName is the name of a directory, next to an account's "streams" directory, that stores of
// releases up to 0.9.0 can have. It holds hard links to stream files, which are the only copy if
// the nats-server in those releases deleted a stream that it could not open.
const keptName = "riskprop.kept"

// counterpart replaces the next-to-last element of a stream directory's path with parent, giving
// <account>/<parent>/<stream>.
func counterpart(folder, parent string) string {
	return filepath.Join(folder, "..", "..", parent, filepath.Base(folder))
}

// restoreKept recovers deleted streams from their hard links, and removes the links of intact
// streams. If a stream now holds different data, its old files are saved in a directory named
// riskprop.replaced-<time>. root is the store's JetStream folder. The server must not be running.
func restoreKept(root string, logger zerolog.Logger) error {
	folders, _ := fs.Glob(os.DirFS(root), "*/"+keptName+"/[^.]*") // fails only on a malformed pattern
	for _, folder := range folders {
		kept := filepath.Join(root, folder)
		stream := counterpart(kept, "streams")
		intact, err := containsBlocks(stream, kept)
		deleted, otherErr := containsBlocks(kept, stream)
		switch {
		case err != nil || otherErr != nil:
			err = errors.Join(err, otherErr)
		case intact:
			err = drop(kept)
		case deleted:
			logger.Warn().Str("stream", stream).Msg("restoring a stream that nats-server deleted")
			err = errors.Join(os.RemoveAll(stream), move(kept, stream))
		default:
			aside := counterpart(kept, fmt.Sprint("riskprop.replaced-", time.Now().Unix()))
			logger.Warn().Str("folder", aside).
				Msg("a stream was replaced: keep its old files until riskprop log check passes")
			err = move(kept, aside)
		}
		if err != nil {
			return err
		}
	}
	return nil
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

package cache

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/minio/highwayhash"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/internal/snapshot"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// version must change whenever the layout or meaning of an entry does.
const version = 4

// build returns an identifier for this build. Unversioned and dirty builds are identified by the
// executable's size and modification time.
var build = sync.OnceValue(func() string {
	name := config.Build()
	if !strings.HasPrefix(name, "(") && !strings.HasSuffix(name, "dirty") {
		return name
	}
	path, _ := os.Executable() // on error, Stat below fails too
	info, err := os.Stat(path)
	if err != nil {
		return rand.Text()
	}
	return fmt.Sprintln(name, info.Size(), info.ModTime().UnixNano())
})

// headroom is the free disk space required to write an entry, as a multiple of the source files'
// size. The surplus leaves space for a session's results.
const headroom = 4

// entry is one file of a cache.
type entry struct {
	Reader
	name string
	size int64                        // total size of the source files in bytes
	key  func() (snapshot.Key, error) // returns the cache key, computed on first use
}

// entry returns the named cache entry. Its key covers the build, the contents of sources, and the
// terms string, which describes how the sources are read. A nil source represents a missing file.
func (r Reader) entry(name, terms string, sources ...ledger.Input) entry {
	var size int64
	for _, source := range sources {
		if source != nil {
			_, content := source.Open()
			size += content.Size()
		}
	}
	return entry{r, name, size, sync.OnceValues(func() (snapshot.Key, error) {
		key := sha256.New()
		fmt.Fprintf(key, "%s %d %q %s %q\n", name, version, build(), runtime.GOARCH, terms)
		for _, source := range sources {
			if err := hashFile(key, source); err != nil {
				return snapshot.Key{}, err
			}
		}
		return snapshot.Key(key.Sum(nil)), nil
	})}
}

// hashFile hashes file in parallel chunks and writes the digests as one line. It uses HighwayHash
// because SHA-256 would dominate the cost of loading a cached month.
func hashFile(to io.Writer, file ledger.Input) error {
	const piece = 4 << 20
	if file == nil {
		_, err := fmt.Fprintln(to, "missing")
		return err
	}
	_, content := file.Open()
	n := int(content.Size()/piece + 1)
	sums, errs := make([][]byte, n), make([]error, n)
	parallel.For(n, func(i int) {
		sum, _ := highwayhash.New(make([]byte, highwayhash.Size)) // cannot fail: the key size is valid
		_, errs[i] = io.CopyBuffer(sum, io.NewSectionReader(content, int64(i)*piece, piece), make([]byte, 256<<10))
		sums[i] = sum.Sum(nil)
	})
	_, err := fmt.Fprintf(to, "%x\n", sums)
	return errors.Join(append(errs, err)...)
}

// load reads the entry and reports whether it exists, is intact and is up to date.
func (e entry) load(describe func(*snapshot.Codec)) bool {
	if e.Dir == "" {
		return false
	}
	path := filepath.Join(e.Dir, e.name)
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	key, err := e.key()
	return err == nil && snapshot.Read(io.NewSectionReader(file, 0, info.Size()), key, describe) == nil
}

// store writes the entry if writing is enabled, and reports whether it was written.
func (e entry) store(describe func(*snapshot.Codec)) bool {
	if e.Dir == "" || !e.Write {
		return false
	}
	err := e.write(describe)
	if err != nil && e.Failed != nil {
		e.Failed(err)
	}
	return err == nil
}

func (e entry) write(describe func(*snapshot.Codec)) error {
	key, err := e.key()
	if err != nil {
		return err
	}
	// Use Mkdir because disk.Output would also recreate the parent data directory if it had just
	// been removed.
	if err := os.Mkdir(e.Dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if free, err := disk.Free(e.Dir); err == nil && free < headroom*e.size {
		return fmt.Errorf("the disk of %s is nearly full", e.Dir)
	}
	out := disk.Output{Dir: e.Dir, Private: true, Shared: true}
	return out.Write(disk.File{Path: e.name, Text: func(to io.Writer) error {
		return snapshot.Write(to, key, describe)
	}})
}

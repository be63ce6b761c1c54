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

// version changes with the layout or the meaning of an entry.
const version = 2

// build identifies this program's code. One without a version of its own is known by its file.
var build = sync.OnceValue(func() string {
	name := config.Build()
	if !strings.HasPrefix(name, "(") && !strings.HasSuffix(name, "dirty") {
		return name
	}
	path, _ := os.Executable() // after an error, Stat fails
	info, err := os.Stat(path)
	if err != nil {
		return rand.Text()
	}
	return fmt.Sprintln(name, info.Size(), info.ModTime().UnixNano())
})

// headroom is the free space that writing needs, in multiples of the sources. It leaves room for
// the results.
const headroom = 4

// entry is one file of a cache.
type entry struct {
	Reader
	name string
	size int64                        // of the sources
	key  func() (snapshot.Key, error) // computed once, if it is needed
}

// entry returns the entry for some terms and source files. A nil source is one that is missing.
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

// hashFile writes a line with the HighwayHash of each piece of a file, which it reads on all
// processors. SHA-256 would be the largest cost of an earlier month.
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
		sum, _ := highwayhash.New(make([]byte, highwayhash.Size)) // the key has the right size
		_, errs[i] = io.CopyBuffer(sum, io.NewSectionReader(content, int64(i)*piece, piece), make([]byte, 256<<10))
		sums[i] = sum.Sum(nil)
	})
	_, err := fmt.Fprintf(to, "%x\n", sums)
	return errors.Join(append(errs, err)...)
}

// load reads the entry, and reports whether it is there, whole and up to date.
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

// store writes the entry if the reader may, and reports whether it has.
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
	// Output would also make the folder of the data again, if that has just been removed.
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

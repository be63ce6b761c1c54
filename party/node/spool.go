package node

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/maphash"
	"io/fs"
	"os"
	"sync"
	"time"

	"riskprop/bus/disk"
	"riskprop/schema"
)

const (
	// DiskReserve is the free space, in bytes, that a spool leaves to other files.
	DiskReserve = 512 << 20
	// watchInterval is the time between a spool's checks of the free space. To use up the reserve
	// between two checks, a program would have to write 5 GB/s.
	watchInterval = 100 * time.Millisecond
)

// Tests replace these functions to simulate a small or faulty disk.
var freeSpace, createFile = disk.Free, createUnnamed

// spool caches parts in an unnamed file, which it creates for the first part. It is safe for
// concurrent use.
//
// Other members decide how much there is to store, and other processes may share the disk. A spool
// therefore takes at most half of the space above DiskReserve, and discards its file as soon as
// anything else, such as a party that writes its results, begins to use the reserve.
type spool struct {
	dir  string
	seed maphash.Seed

	mu     sync.Mutex
	file   *os.File // nil before the first part, and once discarded
	size   int64
	stored map[schema.Slot]extent
	err    error // why no more parts are stored; nil until then
}

// extent locates a part in the file. Its checksum lets a damaged part count as not stored, so that
// it is downloaded together with the other missing parts.
type extent struct {
	offset   int64
	size     int
	checksum uint64
}

func newSpool(dir string) *spool {
	return &spool{dir: dir, seed: maphash.MakeSeed(), stored: make(map[schema.Slot]extent)}
}

// put stores the record in slot. Once a call has failed, all later ones do.
func (s *spool) put(slot schema.Slot, record []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := int64(len(record))
	if s.err == nil {
		s.err = s.checkFree(s.size + 2*size) // afterwards, as much must be free as the file holds
	}
	if s.err == nil && s.file == nil {
		s.file, s.err = createFile(s.dir)
		time.AfterFunc(watchInterval, s.watch)
	}
	if s.err != nil {
		return s.err
	}
	if _, err := s.file.WriteAt(record, s.size); err != nil {
		s.discard(err) // the disk may be full although checkFree passed, for example under a quota
		return err
	}
	s.stored[slot] = extent{s.size, len(record), maphash.Bytes(s.seed, record)}
	s.size += size
	return nil
}

// has reports whether a record is stored for slot.
func (s *spool) has(slot schema.Slot) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, found := s.stored[slot]
	return found
}

// take returns the record in slot and evicts it. It returns nil if the record is not stored, cannot
// be read or is damaged. In the last two cases, the spool stores nothing more.
func (s *spool) take(slot schema.Slot) []byte {
	s.mu.Lock()
	file := s.file
	at, found := s.stored[slot]
	delete(s.stored, slot)
	s.mu.Unlock()
	if !found {
		return nil
	}
	record := make([]byte, at.size)
	_, err := file.ReadAt(record, at.offset)
	if err == nil && maphash.Bytes(s.seed, record) == at.checksum {
		return record
	}
	err = cmp.Or(err, errors.New("wrong checksum"))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = cmp.Or(s.err, fmt.Errorf("a part stored in %s is damaged (%w): check the disk", s.dir, err))
	return nil
}

// close frees the spool's disk space. It returns the error that kept parts from being stored, if
// any. The caller must not call put afterwards.
func (s *spool) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.discard(s.err)
	return s.err
}

// checkFree returns an error unless needed bytes are free in addition to the reserve.
func (s *spool) checkFree(needed int64) error {
	free, err := freeSpace(s.dir)
	if err == nil && free < DiskReserve+needed {
		return fmt.Errorf("%s has only %d MiB free: run riskprop check to see how much it needs", s.dir, free>>20)
	}
	return err
}

// watch discards the file if the reserve is in use. It reschedules itself while the file exists.
func (s *spool) watch() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file == nil {
		return
	}
	if err := s.checkFree(0); err != nil {
		s.discard(err)
		return
	}
	time.AfterFunc(watchInterval, s.watch)
}

// discard deletes the file, and records cause in s.err. The caller must hold s.mu.
func (s *spool) discard(cause error) {
	if s.file != nil {
		_ = s.file.Close() // the contents are no longer needed
	}
	s.file, s.err = nil, cause
	clear(s.stored)
}

// createUnnamed creates a file in dir and removes its name, so that the system deletes it when it
// is closed or the process dies. Windows permits that only for files opened through an [os.Root].
func createUnnamed(dir string) (*os.File, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	// If the process dies before the name is removed, disk.Sweep recognizes the empty file.
	name := fmt.Sprintf(".parts.riskprop-%s.tmp", rand.Text()[:10])
	file, err := root.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, disk.Secret)
	if err != nil {
		return nil, err
	}
	if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

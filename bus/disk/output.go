package disk

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Output is a folder for results. They replace what is there, unless New is set. No file is ever
// half-written, but a crash while they get their names can leave some old ones beside the new.
type Output struct {
	Dir     string
	New     bool // no file is there yet: none is overwritten
	Private bool // new files and folders are for the user alone, but see GroupReadable
	// Shared is set if several copies of the writer may run at once. Otherwise a file that another
	// live writer is at is refused. Shared files are always private.
	Shared bool
	// KeepMode gives a file the permissions of the one that it replaces.
	KeepMode bool
}

// Path returns where a file goes, given by its path in the folder.
func (o Output) Path(path ...string) string {
	return filepath.Join(append([]string{o.Dir}, path...)...)
}

// Check returns the error with which Write would fail, before there are any results. It writes
// small temporary files, and removes them again with the folders made for them. So it notices a
// full disk, but not one with too little room for the results.
func (o Output) Check(paths ...string) error {
	// A file system needs no free block for a tiny file, and perhaps none for zeros.
	block := make([]byte, 4096)
	rand.Read(block) // never fails
	s := &staged{Output: o}
	for _, path := range paths {
		if err := s.add(File{Path: path, Data: block}); err != nil {
			return errors.Join(err, s.discard())
		}
	}
	s.Shared = true // a writer of other files may have begun to use the new folders
	return s.discard()
}

// Write writes the files. Every file is complete and on the disk before the first gets its name. After
// an error no file and no folder is left that was not there before.
func (o Output) Write(files ...File) error {
	s := &staged{Output: o}
	for _, f := range files {
		if err := s.add(f); err != nil {
			return errors.Join(err, s.discard())
		}
	}
	if err := s.commit(); err != nil {
		return errors.Join(err, s.discard())
	}
	return nil
}

// RemoveStale removes the temporary files for a path that killed writers have left behind.
// Check and Write do so too.
func (o Output) RemoveStale(path string) error {
	_, err := sweepBeside(o.Path(path))
	return err
}

// staged are files that have been written under temporary names.
type staged struct {
	Output
	pending []rename
	made    []string // files and folders that were not there before, in the order in which they were made
}

// rename is what remains to be done for a file.
type rename struct {
	from temporary
	to   string
}

// add writes a file under a temporary name in its final folder, which it makes if it is missing.
func (s *staged) add(f File) error {
	path := s.Path(f.Path)
	w, err := s.create(path)
	const retries = 10 // another writer's Check removes the empty folders that it has made
	for i := 0; i < retries && errors.Is(err, fs.ErrNotExist); i++ {
		w, err = s.create(path)
	}
	if err != nil {
		return err
	}
	if f.Text == nil {
		_, err = w.Write(f.Data)
	} else {
		text := bufio.NewWriterSize(w, 1<<16)
		err = errors.Join(f.Text(text), text.Flush())
	}
	if old, missing := os.Stat(path); s.KeepMode && missing == nil {
		err = errors.Join(err, w.Chmod(old.Mode().Perm()))
	}
	if err := errors.Join(err, w.Sync(), w.Close()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// create makes the folder of a path, and opens its temporary file.
func (s *staged) create(path string) (*os.File, error) {
	if err := s.makeFolder(filepath.Dir(path)); err != nil {
		return nil, err
	}
	_, _ = sweepBeside(path) // first, since leftovers may have filled the disk
	if info, err := os.Lstat(path); err == nil && info.IsDir() {
		return nil, fmt.Errorf("cannot write %s: it is a folder", path)
	} else if err == nil && s.New {
		return nil, errExists(path)
	}
	w, err := s.temporary(path)
	if err != nil {
		return nil, fmt.Errorf("cannot write %s: %w", path, err)
	}
	return w, nil
}

// temporary makes the file that a result is written to first.
func (s *staged) temporary(path string) (*os.File, error) {
	t, err := reserve(path)
	if err != nil {
		return nil, err
	}
	s.pending = append(s.pending, rename{t, path})
	var mode fs.FileMode
	if s.Shared {
		mode = 0o666 & privateMode(path)
	} else {
		mode = s.mode(path, 0o666)
		writers, _ := sweepBeside(path)
		if writers > 1 {
			return nil, errors.New("another run is writing it: wait for it to finish")
		}
	}
	return os.OpenFile(t.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
}

// makeFolder makes a folder and those above it, and remembers which.
func (s *staged) makeFolder(path string) error {
	info, err := os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return nil
	case err == nil:
		return fmt.Errorf("cannot write into %s: it is not a folder", path)
	case filepath.Dir(path) != path:
		if err := s.makeFolder(filepath.Dir(path)); err != nil {
			return err
		}
		if err := s.mkdir(path); err != nil {
			return fmt.Errorf("cannot create the folder: %w", err)
		}
		err := SyncFolder(filepath.Dir(path))
		if err != nil && !errors.Is(err, fs.ErrPermission) { // a drop folder cannot be opened
			return fmt.Errorf("sync %s to disk: %w", path, err)
		}
		return nil
	}
	return fmt.Errorf("cannot write into %s: %w", path, err)
}

// mkdir makes one folder, unless another writer was first. If that writer has removed the folder
// again, the error is fs.ErrNotExist.
func (s *staged) mkdir(path string) error {
	err := os.Mkdir(path, s.mode(path, 0o777))
	if err == nil {
		s.made = append(s.made, path)
		return nil
	}
	info, statErr := os.Lstat(path) // Stat would report a dangling link as missing
	switch {
	case statErr == nil && info.IsDir():
		return nil
	case statErr != nil && errors.Is(err, fs.ErrExist):
		return statErr
	}
	return err
}

// mode returns the mode for a new file or folder. The user's umask applies as well.
func (s *staged) mode(path string, mode fs.FileMode) fs.FileMode {
	if s.Private {
		return mode & privateMode(path)
	}
	return mode
}

// commit gives all files their names.
func (s *staged) commit() error {
	move := os.Rename
	if s.New {
		move = RenameNew
	}
	for len(s.pending) > 0 {
		r := s.pending[0]
		_, err := os.Lstat(r.to)
		if err := move(r.from.path, r.to); s.New && errors.Is(err, fs.ErrExist) {
			return errExists(r.to)
		} else if err != nil {
			return fmt.Errorf("rename the temporary file to %s: %w", r.to, err)
		}
		r.from.release()
		s.pending = s.pending[1:]
		if errors.Is(err, fs.ErrNotExist) {
			s.made = append(s.made, r.to)
		}
		if err := SyncFolder(filepath.Dir(r.to)); err != nil {
			return fmt.Errorf("sync %s to disk: %w", r.to, err)
		}
	}
	return nil
}

// discard removes everything that was made.
func (s *staged) discard() error {
	var errs []error
	for _, r := range s.pending {
		r.from.release()
	}
	for _, path := range slices.Backward(s.made) {
		err := os.Remove(path)
		if s.Shared && (errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist)) {
			continue // another writer uses this folder, or has removed it
		}
		errs = append(errs, err)
	}
	s.pending, s.made = nil, nil
	return errors.Join(errs...)
}

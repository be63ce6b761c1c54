package disk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// tree lists all files and folders below dir, with the files' content.
func tree(t *testing.T, dir string) []string {
	t.Helper()
	var list []string
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil || entry.IsDir() {
			list = append(list, name+"/")
			return err
		}
		data, err := os.ReadFile(path)
		list = append(list, name+"="+string(data))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// bankFiles returns one file for each of three banks.
func bankFiles() []File {
	return []File{{Path: "alice/f", Data: []byte("1")}, {Path: "bob/f", Data: []byte("2")}, {Path: "charlie/f", Data: []byte("3")}}
}

// wantTree checks that tree's listing of dir equals want.
func wantTree(t *testing.T, dir string, want ...string) {
	t.Helper()
	if got := tree(t, dir); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestWriteReplacesExistingFiles(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		if err := (Output{Dir: dir}).Write(bankFiles()...); err != nil {
			t.Fatal(err)
		}
		wantTree(t, dir, "alice/", "alice/f=1", "bob/", "bob/f=2", "charlie/", "charlie/f=3")
	}
}

// If the last file cannot be created, Check and Write fail without leaving files behind.
func TestAllOrNothing(t *testing.T) {
	for name, block := range map[string]func(dir string) error{
		"the bank is a file":   func(dir string) error { return os.WriteFile(filepath.Join(dir, "charlie"), nil, 0o600) },
		"the file is a folder": func(dir string) error { return os.MkdirAll(filepath.Join(dir, "charlie", "f"), 0o700) },
		"another run is at it": func(dir string) error {
			other := &staged{Output: Output{Dir: dir}}
			t.Cleanup(func() { _ = other.discard() })
			return other.add(File{Path: "charlie/f"})
		},
		"the bank is a dead end": func(dir string) error { return os.Symlink("nowhere", filepath.Join(dir, "charlie")) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := block(dir); err != nil {
				t.Fatal(err)
			}
			before, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			o := Output{Dir: dir}
			for what, err := range map[string]error{"check": o.Check("alice/f", "bob/f", "charlie/f"), "write": o.Write(bankFiles()...)} {
				if err == nil || !strings.Contains(err.Error(), "charlie") {
					t.Errorf("%s: %v", what, err)
				}
			}
			after, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			if len(after) != len(before) || after[0].Name() != "charlie" {
				t.Errorf("%v, before %v", after, before)
			}
		})
	}
}

func TestCheckLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	if err := (Output{Dir: filepath.Join(dir, "deep", "er")}).Check("alice/f"); err != nil {
		t.Fatal(err)
	}
	wantTree(t, dir)
}

// If renaming the second of three staged files fails, the newly created first file is removed.
func TestRenameFails(t *testing.T) {
	dir := t.TempDir()
	s := &staged{Output: Output{Dir: filepath.Join(dir, "new")}}
	for _, f := range bankFiles() {
		if err := s.add(f); err != nil {
			t.Fatal(err)
		}
	}
	// Block the target path after add has checked it.
	if err := os.MkdirAll(filepath.Join(dir, "new", "bob", "f"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := s.commit(); err == nil || !strings.Contains(err.Error(), "bob") {
		t.Errorf("%v", err)
	}
	if err := s.discard(); err == nil || !strings.Contains(err.Error(), "bob") {
		t.Errorf("what is in bob's folder was removed: %v", err)
	}
	wantTree(t, dir, "new/", "new/bob/", "new/bob/f/")
}

// Two processes of a party can share an output folder. discard keeps the other process's files, and
// succeeds even if that process has removed the folder.
func TestDiscardInSharedFolder(t *testing.T) {
	for name, c := range map[string]struct {
		twin func(folder string) error
		left []string
	}{
		"writes":  {func(folder string) error { return os.WriteFile(filepath.Join(folder, "theirs"), nil, 0o600) }, []string{"new/", "new/alice/", "new/alice/theirs="}},
		"removes": {func(folder string) error { return os.RemoveAll(filepath.Dir(folder)) }, nil},
	} {
		dir := t.TempDir()
		s := &staged{Output: Output{Dir: filepath.Join(dir, "new"), Shared: true}}
		if err := s.add(File{Path: "alice/f", Data: []byte("x")}); err != nil {
			t.Fatal(err)
		}
		for _, r := range s.pending { // remove the temporary files before the other process acts
			r.from.release()
		}
		s.pending = nil
		if err := c.twin(filepath.Join(dir, "new", "alice")); err != nil {
			t.Fatal(err)
		}
		if err := s.discard(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		wantTree(t, dir, c.left...)
	}
}

func TestPrivateOutputIsOwnerOnly(t *testing.T) {
	dir := t.TempDir()
	for private, want := range map[bool]fs.FileMode{true: 0, false: 0o044} {
		o := Output{Dir: filepath.Join(dir, map[bool]string{true: "private", false: "public"}[private]), Private: private}
		if err := o.Write(bankFiles()...); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(o.Path("bob", "f"))
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm() & 0o044; got&^want != 0 {
			t.Errorf("private %v: others may %v", private, got)
		}
	}
}

// A file that appears while the results are being written is not overwritten.
func TestNewOutputLosesARace(t *testing.T) {
	o := Output{Dir: t.TempDir(), New: true}
	err := o.Write(File{Path: "a"}, File{Path: "b", Text: func(io.Writer) error {
		return os.WriteFile(o.Path("b"), []byte("first"), Secret)
	}})
	if text, _ := os.ReadFile(o.Path("b")); !errors.Is(err, fs.ErrExist) || string(text) != "first" {
		t.Errorf("%q, %v", text, err)
	}
	wantOnlyEntries(t, o.Dir, "b")
}

// Concurrent writers succeed even though they race to create and remove their common parent folder.
func TestWritersShareAMissingParent(t *testing.T) {
	for range 30 {
		out := Output{Dir: filepath.Join(t.TempDir(), "parent"), New: true}
		var writers sync.WaitGroup
		for _, path := range []string{"a/file", "b/file", "c/file", "file"} {
			writers.Go(func() {
				if err := errors.Join(out.Check(path), out.Write(File{Path: path})); err != nil {
					t.Error(err)
				}
			})
		}
		writers.Wait()
	}
}

// A dangling symlink causes fs.ErrExist, and is not mistaken for a folder that another writer just
// removed.
func TestDanglingSymlinkBlocksOutput(t *testing.T) {
	out := Output{Dir: filepath.Join(t.TempDir(), "link")}
	if err := os.Symlink("nowhere", out.Dir); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"file", "below/file"} {
		for _, err := range []error{out.Check(path), out.Write(File{Path: path})} {
			if !errors.Is(err, fs.ErrExist) {
				t.Errorf("%s: got %v, want %v", path, err, fs.ErrExist)
			}
		}
	}
}

package disk

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// CreateAll creates either all files or none, and removes its new folder on failure.
func TestCreateAll(t *testing.T) {
	t.Chdir(t.TempDir())
	files := []File{{Path: "a", Data: []byte("1"), Mode: Public}, {Path: "b", Data: []byte("2"), Mode: Secret}}
	if err := CreateAll("new/folder", files); err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		info, err := os.Stat("new/folder/" + f.Path)
		if err != nil || info.Mode().Perm() != f.Mode {
			t.Errorf("%s: %v, %v", f.Path, info, err)
		}
	}
	if err := CreateAll("new/folder/a", files); err == nil {
		t.Error("a file was taken for a folder")
	}
	if err := CreateAll("other", append(files, File{Path: "missing/c", Mode: Public})); err == nil {
		t.Error("a file was written into a folder that is not there")
	}
	if _, err := os.Stat("other"); !os.IsNotExist(err) {
		t.Errorf("a folder is left: %v", err)
	}
}

func TestCreate(t *testing.T) {
	for _, mode := range []os.FileMode{0o600, 0o644} {
		folder := t.TempDir()
		path := filepath.Join(folder, "file")
		if err := Create(path, []byte("text"), mode); err != nil {
			t.Fatal(err)
		}
		info, err := os.Lstat(path)
		if err != nil || info.Mode() != mode {
			t.Errorf("%v, %v, want mode %v", info, err, mode)
		}
		if text, err := os.ReadFile(path); err != nil || string(text) != "text" {
			t.Errorf("%q, %v", text, err)
		}
		wantOnlyEntries(t, folder, "file")
	}
}

// Glob metacharacters in file and folder names are treated literally.
func TestCreateWithAnyName(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "a[b")
	if err := CreateAll(folder, []File{{Path: "c[*", Mode: Secret}}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(folder, "c[*")); err != nil {
		t.Error(err)
	}
}

func TestCreateInTheCurrentFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := Create("file", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	wantOnlyEntries(t, ".", "file")
}

// Create does not replace an existing file, symlink or folder.
func TestCreateOverwritesNothing(t *testing.T) {
	folder := t.TempDir()
	file, link, dir := filepath.Join(folder, "file"), filepath.Join(folder, "link"), filepath.Join(folder, "dir")
	if err := os.WriteFile(file, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Symlink("nowhere", link), os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{file, link, dir} {
		err := Create(path, []byte("new"), 0o600)
		wantError(t, err, path, "already exists and will not be overwritten", "choose another name")
		if !errors.Is(err, fs.ErrExist) {
			t.Errorf("%v is not fs.ErrExist", err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != "old" {
		t.Errorf("%q, %v", text, err)
	}
	wantOnlyEntries(t, folder, "file", "link", "dir")
	wantError(t, Create(filepath.Join(file, "below"), nil, 0o600), "cannot write "+file+"/below")
	wantError(t, Create(filepath.Join(folder, "missing", "file"), nil, 0o600), "cannot write", "missing/file")
}

// Exactly one of several concurrent Create calls succeeds, and its file is complete.
func TestCreateConcurrently(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "file")
	var won atomic.Int32
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			err := Create(path, bytes.Repeat([]byte{byte('a' + i)}, 10000), 0o600)
			switch {
			case err == nil:
				won.Add(1)
			case !errors.Is(err, fs.ErrExist):
				t.Error(err)
			}
		})
	}
	all.Wait()
	text, err := os.ReadFile(path)
	if err != nil || won.Load() != 1 || len(text) != 10000 || len(bytes.Trim(text, string(text[:1]))) > 0 {
		t.Errorf("%d won, and left %d bytes, %v", won.Load(), len(text), err)
	}
	wantOnlyEntries(t, folder, "file")
}

// wantError checks that err's message is a single line containing all fragments.
func wantError(t testing.TB, err error, fragments ...string) {
	t.Helper()
	if err == nil {
		t.Errorf("accepted: want an error with %q", fragments)
		return
	}
	for _, fragment := range fragments {
		if !strings.Contains(err.Error(), fragment) {
			t.Errorf("%q does not say %q", err, fragment)
		}
	}
	if strings.ContainsAny(err.Error(), "\n\r\t") {
		t.Errorf("%q is not one line", err)
	}
}

// wantOnlyEntries checks that folder contains exactly the named entries.
func wantOnlyEntries(t testing.TB, folder string, names ...string) {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(folder, "*"))
	if err != nil {
		t.Fatal(err)
	}
	hidden, err := filepath.Glob(filepath.Join(folder, ".*"))
	if err != nil {
		t.Fatal(err)
	}
	if len(found) != len(names) || len(hidden) > 0 {
		t.Errorf("%s holds %v and %v, want %v", folder, found, hidden, names)
	}
	for _, name := range names {
		if _, err := os.Lstat(filepath.Join(folder, name)); err != nil {
			t.Error(err)
		}
	}
}

// Files can be delivered into a folder that the user cannot read.
func TestWriteOnlyFolder(t *testing.T) {
	if os.Geteuid() <= 0 {
		t.Skip("file modes do not restrict this user")
	}
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o300); err != nil {
		t.Fatal(err)
	}
	defer os.Chmod(dir, 0o700)
	for name, err := range map[string]error{
		"created":    Create(filepath.Join(dir, "created"), []byte("1"), Public),
		"written":    Output{Dir: dir}.Write(File{Path: "written", Data: []byte("1")}),
		"new/nested": Output{Dir: dir}.Write(File{Path: "new/nested", Data: []byte("1")}),
	} {
		if text, _ := os.ReadFile(filepath.Join(dir, name)); err != nil || string(text) != "1" {
			t.Errorf("%s has %q: %v", name, text, err)
		}
	}
	if err := SyncFolder(dir); err != nil {
		t.Error(err)
	}
	if err := SyncFolder(filepath.Join(dir, "missing")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing folder: %v", err)
	}
}

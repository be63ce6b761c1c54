package main

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

// Users keep their own data, results and programs in their clone. A test that examines the
// repository must therefore take its files from projectFiles, and never walk the working tree.

// moduleRoot returns the nearest enclosing directory that contains a go.mod file.
func moduleRoot(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			t.Fatal("no go.mod above the test")
		}
		dir = filepath.Dir(dir)
	}
}

// topLevel returns the project's files and folders in the module root.
func topLevel() []string {
	return []string{
		".ci", ".github", "bus", "cmd", "configs", "crypto", "docs", "exampledata", "party", "schema",
		".gitignore", "go.mod", "go.sum", "CHANGELOG.md", "LICENSE", "README.md",
	}
}

// listedFiles caches the result of projectFiles.
var listedFiles struct {
	once  sync.Once
	names []string
}

// projectFiles returns the slash-separated paths of the project's files, relative to the module
// root. The caller must not modify the result.
func projectFiles(t *testing.T) []string {
	t.Helper()
	root := moduleRoot(t)
	listedFiles.once.Do(func() { listedFiles.names = listFiles(root) })
	if len(listedFiles.names) == 0 {
		t.Fatalf("found no files in %s", root)
	}
	return listedFiles.names
}

// listFiles returns the files below root that git tracks. Without git or its index, as in a source
// archive, it returns the readable files of topLevel instead.
func listFiles(root string) []string {
	out, _ := exec.Command("git", "-C", root, "ls-files", "-z").Output() // a failure lists nothing
	names := strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })
	if slices.Contains(names, "go.mod") {
		return slices.DeleteFunc(names, func(name string) bool {
			_, err := os.Stat(filepath.Join(root, name))
			return errors.Is(err, fs.ErrNotExist) // deleted, but not yet staged
		})
	}
	names = nil
	for _, top := range topLevel() {
		_ = fs.WalkDir(os.DirFS(root), top, func(name string, entry fs.DirEntry, err error) error { // never fails
			if err == nil && entry.Type().IsRegular() {
				names = append(names, name)
			}
			return nil
		})
	}
	return names
}

// globProject returns the project's files that match pattern. It fails t if there are none.
func globProject(t *testing.T, pattern string) (names []string) {
	t.Helper()
	for _, name := range projectFiles(t) {
		if matched, _ := path.Match(pattern, name); matched { // a bad pattern matches nothing
			names = append(names, name)
		}
	}
	if names == nil {
		t.Fatalf("no file matches %s", pattern)
	}
	return names
}

// goFiles returns the project's Go files that belong to this module, including tests.
func goFiles(t *testing.T) (names []string) {
	t.Helper()
	var nested []string // folders of other modules
	for _, name := range projectFiles(t) {
		if folder, found := strings.CutSuffix(name, "/go.mod"); found {
			nested = append(nested, folder)
		}
	}
	for _, name := range projectFiles(t) {
		isNested := slices.ContainsFunc(nested, func(folder string) bool { return isWithin(name, folder) })
		if path.Ext(name) == ".go" && !isNested && !strings.Contains(name, "/testdata/") {
			names = append(names, name)
		}
	}
	return names
}

// copyProjectFolder copies the project's files in folder to the same path below dir.
func copyProjectFolder(t *testing.T, dir, folder string) {
	t.Helper()
	for _, name := range projectFiles(t) {
		if isWithin(name, folder) {
			target := filepath.Join(dir, name)
			clitest.Check(t, os.MkdirAll(filepath.Dir(target), 0o700))
			clitest.Check(t, os.WriteFile(target, []byte(readPage(t, name)), 0o600))
		}
	}
}

func TestUsersFilesAreNotListed(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	write := func(names ...string) {
		for _, name := range names {
			clitest.Check(t, os.MkdirAll(filepath.Join(root, path.Dir(name)), 0o700))
			clitest.Check(t, os.WriteFile(filepath.Join(root, name), nil, 0o600))
		}
	}
	want := []string{"docs/data.md", "go.mod"}
	write(want...)
	write("payments.csv", "notes.md", "mine/main.go")
	if got := listFiles(root); !slices.Equal(got, want) {
		t.Errorf("without a repository: got %q, want %q", got, want)
	}

	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("the rest needs git")
	}
	for _, args := range [][]string{{"init"}, append([]string{"add"}, want...)} {
		git := exec.Command("git", append([]string{"-C", root}, args...)...)
		git.Env = []string{"GIT_CONFIG_NOSYSTEM=1"} // a git hook's variables would select the real index
		if out, err := git.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args[0], err, out)
		}
	}
	write("docs/notes.md", "cmd/mine/main.go", "configs/mine.yaml")
	if got := listFiles(root); !slices.Equal(got, want) {
		t.Errorf("in a repository: got %q, want %q", got, want)
	}
}

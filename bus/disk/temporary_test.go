package disk

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// If STALLED_WRITER names a folder, TestMain starts writing there and blocks midway, instead of
// running tests.
func TestMain(m *testing.M) {
	dir := os.Getenv("STALLED_WRITER")
	if dir == "" {
		os.Exit(m.Run())
	}
	stage, remove, err := Stage(dir)
	if err != nil {
		panic(err)
	}
	defer remove()
	_ = Output{Dir: dir}.Write(File{Path: "f", Text: func(io.Writer) error {
		fmt.Println(Create(filepath.Join(stage, "accounts"), nil, Secret))
		_, err := io.ReadAll(os.Stdin)
		return err
	}})
}

func TestKilledWriter(t *testing.T) {
	for name, c := range map[string]struct {
		next func(dir string) error
		left []string
	}{
		"Sweep":  {Sweep, nil},
		"Check":  {func(dir string) error { return Output{Dir: dir}.Check("f") }, nil},
		"Write":  {func(dir string) error { return Output{Dir: dir}.Write(File{Path: "f"}) }, []string{"f="}},
		"Create": {func(dir string) error { return Create(filepath.Join(dir, "g"), nil, Secret) }, []string{"g="}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "new")
			must(t, Sweep(dir))
			writer := exec.CommandContext(t.Context(), os.Args[0])
			writer.Env = append(os.Environ(), "STALLED_WRITER="+dir)
			_, err := writer.StdinPipe()
			must(t, err)
			out, err := writer.StdoutPipe()
			must(t, err)
			must(t, writer.Start())
			_, err = bufio.NewReader(out).ReadString('\n')
			must(t, err)

			must(t, Sweep(dir))
			must(t, Output{Dir: dir, Shared: true}.Check("f"))
			// Expect two lock files, a temporary file, and a staging folder with one file.
			if live := tree(t, dir); len(live) != 5 {
				t.Errorf("the live writer has %q", live)
			}
			must(t, writer.Process.Kill())
			_ = writer.Wait()
			must(t, c.next(dir))
			wantTree(t, dir, c.left...)
		})
	}
}

func TestLeftoversOfEarlierReleases(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{".report.html.tmp", ".scores.csv.123.tmp", ".bob-propagate-run.watermark.4.tmp",
		".f.tmp", ".f.56.tmp", ".bob-2026-11.lock", ".f.old.tmp", ".labels.csv.tmp", ".notes.2026.tmp", "f.tmp"} {
		must(t, os.WriteFile(name, nil, Secret))
	}
	must(t, Sweep("."))
	must(t, Output{}.Check("f"))
	wantTree(t, ".", ".bob-2026-11.lock=", ".f.old.tmp=", ".labels.csv.tmp=", ".notes.2026.tmp=", "f.tmp=")
}

// Without file locking, leftover temporary files do not block writers and are removed after a day.
// The delay allows for clock skew on network shares.
func TestWithoutLocks(t *testing.T) {
	tryLock = func(*os.File) (bool, error) { return false, errors.ErrUnsupported }
	defer func() { tryLock = Lock }()
	for age, stays := range map[time.Duration]bool{-time.Hour: true, 12 * time.Hour: true, 25 * time.Hour: false} {
		other := &staged{Output: Output{Dir: t.TempDir()}}
		must(t, other.add(File{Path: "f"}))
		path, then := other.pending[0].from.path, time.Now().Add(-age)
		must(t, os.Chtimes(lockPath(path), then, then))
		must(t, other.Write(File{Path: "f"}))
		if _, err := os.Stat(path); (err == nil) != stays {
			t.Errorf("after %v: %v", age, err)
		}
		must(t, other.discard())
	}
}

func TestSweepsSpareLiveWriters(t *testing.T) {
	out := Output{Dir: filepath.Join(t.TempDir(), "a", "b"), Shared: true}
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 25 {
				if err := errors.Join(out.Write(File{Path: "f"}), Sweep(out.Dir)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	wantTree(t, out.Dir, "f=")
}

// If a process dies after linking its file into place, the next Create removes the leftover
// temporary name.
func TestKillAfterTheLink(t *testing.T) {
	t.Chdir(t.TempDir())
	dead, err := reserve("f")
	must(t, err)
	must(t, errors.Join(os.WriteFile(dead.path, nil, Secret), os.Link(dead.path, "f"), dead.lock.Close()))
	if err := Create("f", nil, Secret); !errors.Is(err, fs.ErrExist) {
		t.Error(err)
	}
	wantTree(t, ".", "f=")
}

func TestModes(t *testing.T) {
	t.Chdir(t.TempDir())
	stage, remove, err := Stage("parent")
	must(t, err)
	must(t, Create("kept", nil, 0o664))
	must(t, Output{Private: true, KeepMode: true}.Write(File{Path: "kept"}))
	must(t, Output{Shared: true}.Write(File{Path: "shared"}))
	for path, want := range map[string]fs.FileMode{stage: 0o700, "parent": 0o700, "kept": 0o664, "shared": Secret} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v", path, info, err)
		}
	}
	remove()
	wantTree(t, "parent")
}

// Each sweep tests every lock in the folder, so one for each file would take quadratic time.
func TestWriteTestsEachLockOnlyAFewTimes(t *testing.T) {
	attempts := 0
	tryLock = func(f *os.File) (bool, error) {
		attempts++
		return Lock(f)
	}
	defer func() { tryLock = Lock }()
	var files []File
	for name := 'a'; name <= 'z'; name++ {
		files = append(files, File{Path: string(name)})
	}
	must(t, Output{Dir: t.TempDir()}.Write(files...))
	if attempts > 3*len(files) {
		t.Errorf("%d attempts to lock %d files", attempts, len(files))
	}
}

func TestWriteNoticesWriterThatBeginsMeanwhile(t *testing.T) {
	out := Output{Dir: t.TempDir()}
	other := &staged{Output: out}
	beginOther := func(io.Writer) error { return other.add(File{Path: "g"}) }
	if err := out.Write(File{Path: "f", Text: beginOther}, File{Path: "g"}); err == nil {
		t.Error("wrote a file that another writer has reserved")
	}
	must(t, other.discard())
	wantTree(t, out.Dir)
	must(t, out.Write(File{Path: "f"}, File{Path: "g"}))
	wantTree(t, out.Dir, "f=", "g=")
}

func TestWriteRemovesLegacyFilesOfEachName(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{".f.tmp", ".f.12.tmp", ".g.1.tmp", ".g.1.2.tmp", ".g.tmp", ".g.2.tmp"} {
		must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	must(t, Output{Dir: dir}.Write(File{Path: "f"}, File{Path: "g.1"}))
	wantTree(t, dir, ".g.2.tmp=", ".g.tmp=", "f=", "g.1=")
}

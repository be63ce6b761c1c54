package store

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"riskprop/bus/disk"
)

const month = Month("2026-10")

// newBank changes to a temporary directory, writes files there and returns a Bank that uses it.
func newBank(t *testing.T, files map[string]string) Bank {
	t.Chdir(t.TempDir())
	for name, text := range files {
		must(t, Write(name, []byte(text)))
	}
	return Bank{Name: "a", Data: "data/MONTH/a", Scores: "scores", State: "."}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantFiles checks that the working directory contains exactly the files in want, given as sorted
// path=content pairs.
func wantFiles(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	must(t, fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if text, unreadable := os.ReadFile(name); unreadable == nil {
			got = append(got, name+"="+string(text))
		}
		return err
	}))
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the files are\n%q, want\n%q", got, want)
	}
}

func TestMonthOf(t *testing.T) {
	for _, c := range [][3]string{
		{"run-2026-10-try2", "", "2026-10"}, {"run-2026-10", "2026-09", "2026-09"}, {"run-2026-10", "Q4", "2026-10"},
		{"v22026-10", "", ""}, {"2025-10-2026-10", "", ""}, {"run-2026-13", "", ""},
	} {
		if got := MonthOf(c[0], c[1]); string(got) != c[2] {
			t.Errorf("%q: %q", c, got)
		}
	}
}

func TestCurrentRun(t *testing.T) {
	files := make(map[string]string)
	add := func(folder, session string, maxRuns int, more string) {
		files["scores/"+folder+"/scores.csv"] = ""
		files["scores/"+folder+"/run.json"] = fmt.Sprintf(
			`{"bank": "a", "session": %q, "parameters": {"covers": "2026-10", "max_runs": "%d"}%s}`,
			session, maxRuns, more)
	}
	add("old", "old", 1, "")
	add("fixed", "fixed", 2, "")
	add("withdrawn", "withdrawn", 3, `, "superseded_by": "fixed"`)
	add("z-copy", "other", 4, "")
	add("unfinished", "unfinished", 5, "")
	delete(files, "scores/unfinished/scores.csv")
	files["scores/draft-2026-10/run.json"] = "{"
	b := newBank(t, files)
	run, err := b.CurrentRun(month)
	runs, _ := Runs(b.Scores)
	if err != nil || run.Session != "fixed" || slices.MaxFunc(runs, Compare).Dir != run.Dir {
		t.Errorf("%+v, %v", run, err)
	}
	must(t, Write("scores/run-2026-10/scores.csv", nil))
	must(t, Write("scores/run-2026-10/run.json", []byte("{")))
	if run, err := b.CurrentRun(month); err == nil {
		t.Errorf("%+v passes for the current run, beside a damaged one", run)
	}
}

func TestReplaceKeepsForeignFiles(t *testing.T) {
	const record = `{"version":1,"export":"e"}`
	b := newBank(t, map[string]string{
		"data/2026-10/a/monthly.json": record, "data/2026-10/a/accounts.csv": "old",
		"data/2026-10/a/.riskprop-cache/ledger": "old", "data/2026-10/a/.riskprop-cache/todo": "1",
		"data/2026-10/a/notes.txt": "2", "data/2026-10/a/margin.csv/letter": "3",
		"new/monthly.json": record, "new/accounts.csv": "new", "new/notes.txt": "4",
	})
	must(t, b.Replace(month, "new"))
	for range 2 {
		_, err := b.Settle(month, t.Errorf)
		must(t, err)
		wantFiles(t, "data/2026-10/a/accounts.csv=new", "data/2026-10/a/margin.csv.kept/letter=3",
			"data/2026-10/a/monthly.json="+record, "data/2026-10/a/notes.txt.kept=2", "data/2026-10/a/notes.txt=4",
			"data/2026-10/a/todo=1")
	}
}

func TestRemoveCacheKeepsForeignFiles(t *testing.T) {
	newBank(t, map[string]string{".riskprop-cache/ledger": "", ".riskprop-cache/todo": "1"})
	must(t, RemoveCache("."))
	wantFiles(t, ".riskprop-cache/todo=1")
}

func TestReplaceLocalKeepsForeignFiles(t *testing.T) {
	const dir, run = "scores/local/2026-10/", `{"bank":"a","local":{}}`
	b := newBank(t, map[string]string{
		dir + "run.json": run, dir + "local-cases.csv": "old", dir + "local-report.html": "old", dir + "cases.csv": "1",
	})
	page := disk.File{Path: "local-report.html", Data: []byte("new")}
	must(t, b.ReplaceLocal(month, t.Logf, page, disk.File{Path: RunFile, Data: []byte(run)}))
	const edited = dir + "local-cases.kept-1.csv=old"
	wantFiles(t, dir+"cases.csv=1", edited, dir+"local-report.html=new", dir+"run.json="+run)
	must(t, b.ReplaceLocal(month, t.Logf))
	wantFiles(t, dir+"cases.csv=1", edited)

	must(t, Write(dir+RunFile, []byte(`{"bank":"a"}`))) // as written by "riskprop alone --out"
	if b.ReplaceLocal(month, t.Logf, page) == nil {
		t.Error("other results are replaced")
	}
	wantFiles(t, dir+"cases.csv=1", edited, dir+`run.json={"bank":"a"}`)
}

func TestSweepSparesForeignFolders(t *testing.T) {
	b := newBank(t, map[string]string{
		"scores/run-2026-10/run.json":       `{"bank":"a","session":"run-2026-10"}`,
		"scores/run-2026-10/.cases.csv.tmp": "", "scores/SAR-2026-10/.cases.csv.tmp": "1",
	})
	must(t, b.Sweep())
	wantFiles(t, "scores/SAR-2026-10/.cases.csv.tmp=1", filepath.ToSlash(ReadRun("scores/run-2026-10").File())+
		`={"bank":"a","session":"run-2026-10"}`)
}

// Erase must keep folders that a user has renamed, even if symlinks with the old names point to
// them.
func TestEraseKeepsRenamedFolders(t *testing.T) {
	const record, run = `{"version":1,"export":"e"}`, `{"bank":"a","session":"run-2026-10"}`
	b := newBank(t, map[string]string{
		"data/2026-10.legal/a/monthly.json": record, "scores/SAR/run.json": run, "disk/a/monthly.json": record,
	})
	must(t, os.Symlink("2026-10.legal", "data/2026-10"))
	must(t, os.Symlink("SAR", "scores/run-2026-10"))
	must(t, os.Symlink("../disk", "data/2026-09")) // merely moved to another disk, so it is still erased
	for range 2 {
		_, err := b.Erase(Month.Valid)
		must(t, err)
		wantFiles(t, "data/2026-10.legal/a/monthly.json="+record, "scores/SAR/run.json="+run)
	}
}

func TestInventoryOfOneSharedFolder(t *testing.T) {
	newBank(t, map[string]string{
		"2026-10/a/monthly.json": `{"version":1,"export":"e"}`,
		"run-2026-10/run.json":   `{"bank":"a","session":"run-2026-10"}`,
		".a-2026-10.lock":        "", "a-2026-10-1.sent": "", "identity.yaml": "", "SAR-2026-10/notes": "",
	})
	items, err := Bank{Name: "a", Data: "MONTH/a", Scores: ".", State: "."}.Inventory(Month.Valid)
	var own, foreign []string
	for _, item := range items {
		own = append(own, item.Own...)
		foreign = append(foreign, item.Foreign...)
	}
	if err != nil || len(own) != 3 || !slices.Equal(foreign, []string{"SAR-2026-10"}) {
		t.Errorf("own: %q, foreign: %q, %v", own, foreign, err)
	}
}

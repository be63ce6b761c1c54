package store

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/bus/disk"
)

// wantBlocked checks that each action fails while the file at path is open, and names it.
func wantBlocked(t *testing.T, path string, actions ...func() error) {
	t.Helper()
	held, err := os.Open(path)
	must(t, err)
	defer held.Close()
	for i, action := range actions {
		if err := action(); err == nil || !strings.Contains(err.Error(), filepath.Base(path)) {
			t.Errorf("action %d does not name the open file: %v", i, err)
		}
	}
}

func TestWindowsOpenFileKeepsLocalReport(t *testing.T) {
	const dir, run = "scores/local/2026-10/", `{"bank":"a","local":{}}`
	b := newBank(t, map[string]string{
		dir + "run.json": run, dir + "local-cases.csv": "old", dir + "local-report.html": "old",
	})
	replace := func() error {
		return b.ReplaceLocal(month, t.Logf, disk.File{Path: "local-report.html", Data: []byte("new")})
	}
	wantBlocked(t, dir+"local-cases.csv", replace, func() error { return b.ReplaceLocal(month, t.Logf) })
	wantFiles(t, dir+"local-cases.csv=old", dir+"local-report.html=old", dir+"run.json="+run)
	must(t, replace())
	wantFiles(t, dir+"local-cases.kept-1.csv=old", dir+"local-report.html=new")
}

func TestWindowsOpenFileKeepsFolders(t *testing.T) {
	const accounts, other = "data/2026-10/a/accounts.csv", "scores/run/cases.csv"
	b := newBank(t, map[string]string{accounts: "old", "new/accounts.csv": "new", other: "1"})
	replace := func() error { return b.Replace(month, "new") }
	wantBlocked(t, accounts, replace)
	wantBlocked(t, other, func() error { return moveAside("scores/run", t.Logf) })
	wantFiles(t, accounts+"=old", "new/accounts.csv=new", other+"=1")
	must(t, replace())
	wantFiles(t, "data/2026-10/.a.replaced/accounts.csv=old", accounts+"=new", other+"=1")
}

func TestWindowsOpenTableIsReadFromItsOriginal(t *testing.T) {
	newResults(t)
	must(t, Write(casesPath, []byte("edited")))
	wantBlocked(t, casesPath, func() error {
		wantTable(t, casesPath, writtenCases, true)
		return disk.Output{Dir: runDir}.Write(resultFiles(Tables{}, writtenScores, writtenRun, "next")...)
	})
	wantTable(t, casesPath, writtenCases, true)
	must(t, disk.Output{Dir: runDir}.Write(resultFiles(Tables{}, writtenScores, writtenRun, "next")...))
	wantCopies(t, "edited")
	must(t, os.Remove(casesPath))
	wantTable(t, casesPath, "next", true)
}

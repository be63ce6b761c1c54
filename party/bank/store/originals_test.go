package store

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"riskprop/bus/disk"
	"riskprop/party/partytest/long"
)

const (
	writtenScores = "id,risk_score\n007,0.25\n008,0.125\n009,0.0625\n"
	writtenRun    = `{"software": "new", "bank": "a", "session": "run-2026-10"}`
	scoresPath    = runDir + ScoresFile
	casesPath     = runDir + CasesFile
)

// resultFiles returns guarded scores, cases and their companions.
func resultFiles(tables Tables, scores, run, cases string) []disk.File {
	graph := func(to io.Writer) error {
		_, err := io.WriteString(to, "<graph>"+cases)
		return err
	}
	return tables.Guard(disk.File{Path: ScoresFile, Data: []byte(scores)}, disk.File{Path: RunFile, Data: []byte(run)},
		disk.File{Path: ReportFile, Data: []byte("<html>" + cases)}, disk.File{Path: CasesFile, Data: []byte(cases)},
		disk.File{Path: GraphFile, Text: graph})
}

func newResults(t *testing.T) Bank {
	t.Helper()
	b := newBank(t, nil)
	must(t, disk.Output{Dir: runDir}.Write(resultFiles(Tables{}, writtenScores, writtenRun, writtenCases)...))
	return b
}

func wantTable(t *testing.T, path, want string, wantOriginal bool) {
	t.Helper()
	if text, fromOriginal, err := ReadTable(path); string(text) != want || fromOriginal != wantOriginal || err != nil {
		t.Errorf("%s is read as %q, %v, %v; want %q, %v", path, text, fromOriginal, err, want, wantOriginal)
	}
}

func TestOriginalsAreRecognizedAndDecoded(t *testing.T) {
	newResults(t)
	original := originalOf(scoresPath)
	if !IsOriginal(original) || IsOriginal(scoresPath) || IsOriginal(scoresPath+originalExt) {
		t.Errorf("IsOriginal does not tell %s from other files", original)
	}
	data, err := os.ReadFile(original)
	must(t, err)
	table, err := DecodeOriginal(bytes.NewReader(data))
	must(t, err)
	defer table.Close()
	if text, err := io.ReadAll(table); string(text) != writtenScores || err != nil {
		t.Errorf("the original holds %q, %v; want %q", text, err, writtenScores)
	}
}

func TestChangedTablesAreReadAsWritten(t *testing.T) {
	b := newResults(t)
	for path, written := range map[string]string{scoresPath: writtenScores, casesPath: writtenCases} {
		wantTable(t, path, written, false)
		for _, edit := range []string{"", strings.ToUpper(written), written + "a note\n", written[:20]} {
			must(t, Write(path, []byte(edit)))
			wantTable(t, path, written, true)
		}
		must(t, os.Remove(path))
		wantTable(t, path, written, true)
	}
	if run, err := b.CurrentRun(month); run.Dir == "" || err != nil {
		t.Errorf("the run is lost with its scores.csv: %v", err)
	}
	must(t, os.Remove(runDir+checksumsFile))
	must(t, Write(runDir+RunFile, []byte(strings.Replace(writtenRun, "{", `{"superseded_by": "again", `, 1))))
	must(t, Write(runDir+GraphFile, []byte("saved by a graph editor")))
	for path, written := range map[string]string{scoresPath: writtenScores, casesPath: writtenCases} {
		wantTable(t, path, written, true)
		if !HasOriginal(path) {
			t.Errorf("%s has no original", path)
		}
	}
}

// An earlier release, or a copy of the visible files, replaces a table and its companions.
func TestStaleOriginalsAreIgnored(t *testing.T) {
	newResults(t)
	for _, name := range []string{ScoresFile, RunFile, CasesFile, GraphFile, ReportFile} {
		must(t, Write(runDir+name, []byte("other")))
	}
	must(t, AddOriginals(runDir))
	for _, path := range []string{scoresPath, casesPath} {
		wantTable(t, path, "other", false)
		if HasOriginal(path) {
			t.Errorf("%s has an original", path)
		}
	}
}

func TestDamagedOriginalsAreNeverUsed(t *testing.T) {
	long.Gate(t)
	newBank(t, nil)
	written := strings.Repeat(writtenScores, 4000) // several blocks
	must(t, disk.Output{Dir: runDir}.Write(resultFiles(Tables{}, written, writtenRun, writtenCases)...))
	whole, err := os.ReadFile(originalOf(scoresPath))
	must(t, err)
	must(t, Write(scoresPath, []byte("edited")))
	for at := range whole {
		all := [][]byte{whole[:at]}
		for bit := range 8 {
			flipped := bytes.Clone(whole)
			flipped[at] ^= 1 << bit
			all = append(all, flipped)
		}
		for _, damaged := range all {
			must(t, os.WriteFile(originalOf(scoresPath), damaged, disk.Secret))
			if HasOriginal(scoresPath) { // some bits of the header mean nothing
				wantTable(t, scoresPath, written, true)
			} else {
				wantTable(t, scoresPath, "edited", false)
			}
		}
	}
}

func TestAddOriginals(t *testing.T) {
	for name, lose := range map[string]func(string) error{
		"missing":   os.Remove,
		"truncated": func(path string) error { return os.Truncate(path, size([]string{path})-1) },
	} {
		t.Run(name, func(t *testing.T) {
			newResults(t)
			must(t, Write(casesPath, []byte("edited before")))
			must(t, lose(originalOf(scoresPath)))
			must(t, lose(originalOf(casesPath)))
			must(t, AddOriginals(runDir))
			must(t, AddOriginals(runDir))
			must(t, Write(scoresPath, []byte("edited")))
			wantTable(t, scoresPath, writtenScores, true)
			wantTable(t, casesPath, "edited before", false)
		})
	}
}

func TestOriginalsHaveThePermissionsOfTheirTables(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no file modes")
	}
	wantSameMode := func() {
		t.Helper()
		table, err := os.Stat(scoresPath)
		must(t, err)
		original, err := os.Stat(originalOf(scoresPath))
		must(t, err)
		if table.Mode() != original.Mode() {
			t.Errorf("the table has mode %v, and its original %v", table.Mode(), original.Mode())
		}
	}
	newResults(t)
	wantSameMode()
	for _, mode := range []fs.FileMode{0o400, 0o640} {
		must(t, os.Chmod(scoresPath, mode))
		must(t, os.Remove(originalOf(scoresPath)))
		must(t, AddOriginals(runDir))
		wantSameMode()
	}
}

// A crash before the renames must not put the new originals in force for the old tables.
func TestInterruptedWriteKeepsTheOldTables(t *testing.T) {
	newResults(t)
	must(t, Write("staged", []byte("next")))
	for _, file := range resultFiles(Tables{}, "next", `{"bank": "b"}`, "next") {
		if file.BeforeRename != nil {
			must(t, file.BeforeRename("staged", runDir+file.Path))
		}
	}
	wantTable(t, scoresPath, writtenScores, false)
	wantTable(t, casesPath, writtenCases, false)
	must(t, AddOriginals(runDir))
	must(t, Write(scoresPath, []byte("edited")))
	wantTable(t, scoresPath, writtenScores, true)
}

func TestResultsAreWrittenIfTheOriginalCannotBe(t *testing.T) {
	newBank(t, map[string]string{originalOf(scoresPath) + "/folder": ""})
	var warnings []string
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	must(t, disk.Output{Dir: runDir}.Write(resultFiles(Tables{Warn: warn}, writtenScores, writtenRun, writtenCases)...))
	wantTable(t, scoresPath, writtenScores, false)
	if len(warnings) != 1 || !HasOriginal(casesPath) {
		t.Errorf("got %q, want one warning and the original of the cases", warnings)
	}
}

func TestEraseDeletesOriginals(t *testing.T) {
	b := newResults(t)
	// An earlier release's forget leaves only hidden files and those of the user.
	kept := []string{"scores/mine-2026-10/" + originalOf(CasesFile), "scores/mine-2026-10/" + CasesFile,
		"scores/run-2026-10-2/notes.txt", "scores/run-2026-11/" + originalOf(ScoresFile)}
	for _, path := range append([]string{"scores/run-2026-10-2/" + originalOf(ScoresFile),
		"scores/local/2026-10/" + originalOf(localCases), "scores/undated/" + originalOf(CasesFile),
		"scores/undated/" + checksumsFile}, kept...) {
		must(t, Write(filepath.FromSlash(path), []byte("x")))
	}
	_, err := b.Erase(func(m Month) bool { return m == month })
	must(t, err)
	for i := range kept {
		kept[i] += "=x"
	}
	wantFiles(t, kept...)
}

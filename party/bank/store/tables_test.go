package store

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus/disk"
)

const (
	runDir       = "scores/run-2026-10/"
	writtenCases = "case,role,id,reason\n1,alert,A1,\"pays, then receives\"\n1,payer,B1,\n"
)

// replaceCases writes cases.csv in runDir as riskprop does, and returns the warnings.
func replaceCases(t *testing.T, text string) (warnings []string) {
	t.Helper()
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	files := Tables{Data: "data", Warn: warn}.Guard(disk.File{Path: CasesFile, Data: []byte(text)})
	must(t, disk.Output{Dir: runDir}.Write(files...))
	return warnings
}

// wantCopies checks the contents of the kept copies in runDir, in the order of their names.
func wantCopies(t *testing.T, want ...string) {
	t.Helper()
	paths, _ := filepath.Glob(runDir + "*kept*")
	var got []string
	for _, path := range paths {
		text, err := os.ReadFile(path)
		must(t, err)
		got = append(got, string(text))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the copies are %q, want %q", got, want)
	}
}

func TestOnlyEditedTablesAreKept(t *testing.T) {
	newBank(t, nil)
	for _, text := range []string{"first", "second", "second", "third"} {
		if warnings := replaceCases(t, text); warnings != nil {
			t.Errorf("%s: %q", text, warnings)
		}
	}
	for _, harmless := range []string{"", "fourth"} { // nothing, or the next version
		must(t, Write(runDir+CasesFile, []byte(harmless)))
		replaceCases(t, "fourth")
	}
	wantCopies(t)

	edits := []string{"FOURTH", "fourth and a note", "four"}
	for i, edit := range edits {
		must(t, Write(runDir+CasesFile, []byte(edit)))
		warnings := replaceCases(t, "fourth")
		if name := fmt.Sprintf("cases.kept-%d.csv", i+1); len(warnings) != 1 || !strings.Contains(warnings[0], name) {
			t.Errorf("got %q, want one warning that names %s", warnings, name)
		}
	}
	wantCopies(t, edits...)
}

// The checksum is recorded before the table is replaced, and a crash may come in between.
func TestInterruptedReplacementLeavesNoCopy(t *testing.T) {
	newBank(t, map[string]string{"staged": "second"})
	replaceCases(t, "first")
	must(t, Tables{}.beforeRename("staged", runDir+CasesFile, nil))
	replaceCases(t, "third")
	wantCopies(t)
}

func TestRepeatedInterruptionsKeepOnlyEdits(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func() error
		copies  []string
	}{
		"unedited":          {prepare: func() error { return nil }},
		"without checksums": {prepare: func() error { return os.Remove(runDir + checksumsFile) }},
		"edited":            {func() error { return Write(runDir+CasesFile, []byte("edit")) }, []string{"edit"}},
	} {
		t.Run(name, func(t *testing.T) {
			newBank(t, nil)
			replaceCases(t, writtenCases)
			must(t, Write(runDir+GraphFile, []byte("graph")))
			must(t, c.prepare())
			for _, text := range []string{"second", "third", "third", writtenCases, "second", "fourth"} {
				must(t, Write("staged", []byte(text)))
				must(t, Tables{}.beforeRename("staged", runDir+CasesFile, nil))
				wantCopies(t, c.copies...)
			}
			replaceCases(t, "last")
			wantCopies(t, c.copies...)

			must(t, Tables{}.beforeRename("staged", runDir+CasesFile, nil))
			must(t, Write(runDir+CasesFile, []byte("later edit")))
			replaceCases(t, "last")
			replaceCases(t, "last")
			wantCopies(t, append(c.copies, "later edit")...)
		})
	}
}

func TestInterruptedReplacementIsNoChange(t *testing.T) {
	newResults(t)
	must(t, Write("staged", []byte("next")))
	graph, err := os.ReadFile(runDir + GraphFile)
	must(t, err)
	must(t, Tables{}.beforeRename("staged", casesPath, map[string]disk.File{GraphFile: {Data: graph}}))
	wantTable(t, casesPath, "next", false)
	must(t, Write(casesPath, []byte("edit")))
	wantTable(t, casesPath, "next", true)
}

func TestFailedWriteLeavesTheEditInPlace(t *testing.T) {
	newBank(t, map[string]string{runDir + ReportFile + "/folder": ""})
	replaceCases(t, "first")
	must(t, Write(runDir+CasesFile, []byte("edited")))
	files := Tables{}.Guard(disk.File{Path: CasesFile, Data: []byte("second")}, disk.File{Path: ReportFile})
	if (disk.Output{Dir: runDir}).Write(files...) == nil {
		t.Fatal("a folder was replaced")
	}
	wantCopies(t)
	replaceCases(t, "second")
	wantCopies(t, "edited")
}

func TestTablesOfEarlierReleases(t *testing.T) {
	sizes := func(page int) string {
		return fmt.Sprintf(`{"version":1,"export":"e","session":"run-2026-10",`+
			`"results":{"cases.csv":%d,"report.html":%d}}`, len(writtenCases), page)
	}
	longer := strings.Replace(writtenCases, "B1,", "B1,called", 1)
	for name, c := range map[string]struct {
		text, record string
		later        time.Duration
		kept         bool
	}{
		"unedited":             {text: writtenCases},
		"unedited, with sizes": {text: writtenCases, record: sizes(len("page"))},
		"copied":               {text: writtenCases, later: time.Second},
		"rewritten by report":  {text: longer, record: sizes(1000)},
		"another size":         {text: longer, record: sizes(len("page")), kept: true},
		"saved later":          {text: longer, later: time.Minute, kept: true},
		"another column":       {text: strings.ReplaceAll(writtenCases, "\n", ",note\n"), kept: true},
		"a line of notes":      {text: writtenCases + "called\n", kept: true},
		"a padded line":        {text: writtenCases + "called,,,\n", kept: true},
		"CRLF":                 {text: strings.ReplaceAll(writtenCases, "\n", "\r\n"), kept: true},
		"semicolons":           {text: strings.ReplaceAll(writtenCases, ",", ";"), kept: true},
		"a byte order mark":    {text: "\ufeff" + writtenCases, kept: true},
	} {
		t.Run(name, func(t *testing.T) {
			newBank(t, map[string]string{runDir + CasesFile: c.text, runDir + "cases.graphml": "graph",
				runDir + ReportFile: "page", runDir + checksumsFile: "{damaged", "data/monthly.json": c.record})
			written := time.Now().Add(-time.Hour)
			must(t, os.Chtimes(runDir+"cases.graphml", written, written))
			must(t, os.Chtimes(runDir+CasesFile, written, written.Add(c.later)))
			replaceCases(t, "new")
			if c.kept {
				wantCopies(t, c.text)
			} else {
				wantCopies(t)
			}
		})
	}
}

// Rebuilding a report and rewriting run.json must not hide an earlier edit of the scores.
func TestEditBeforeARebuildByAnEarlierRelease(t *testing.T) {
	const edited = "id,initial_score,list\nA1,0.5,called\n"
	for _, prefix := range []string{"", "local-"} {
		newBank(t, map[string]string{runDir + prefix + "alerts.json": "{}", runDir + prefix + ScoresFile: edited})
		written := time.Now().Add(-time.Hour)
		must(t, os.Chtimes(runDir+prefix+"alerts.json", written, written))
		must(t, Write(runDir+prefix+"cases.graphml", nil))
		must(t, Write(runDir+RunFile, nil))
		must(t, Tables{}.Keep(runDir+prefix+ScoresFile))
		wantCopies(t, edited)
	}
}

func TestSettleKeepsEditedData(t *testing.T) {
	const dir = "data/2026-10/a/"
	b := newBank(t, map[string]string{dir + "accounts.csv": "written", dir + "transactions.csv": "written"})
	record := fmt.Sprintf(`{"version":1,"export":"e","written":{"accounts.csv":{"hash":%q},`+
		`"transactions.csv":{"hash":%[1]q}}}`, HashFile(dir+"accounts.csv"))
	must(t, Write(dir+recordFile, []byte(record)))
	for _, edit := range []string{"corrected", "short", "writ"} { // the last one is only truncated
		must(t, Write(dir+"accounts.csv", []byte(edit)))
		for name, text := range map[string]string{"accounts.csv": "written", "transactions.csv": "other"} {
			must(t, Write("new/"+name, []byte(text)))
		}
		must(t, Write(dir+"transactions.csv", []byte("written")))
		must(t, Write("new/"+recordFile, []byte(record)))
		must(t, b.Replace(month, "new"))
		_, err := b.Settle(month, t.Logf)
		must(t, err)
	}
	wantFiles(t, dir+"accounts.csv=written", dir+"accounts.kept-1.csv=corrected", dir+"accounts.kept-2.csv=short",
		dir+"monthly.json="+record, dir+"transactions.csv=other")
}

func TestEraseListsAndDeletesCopies(t *testing.T) {
	const local = "scores/local/2026-10/"
	copies := []string{"data/2026-10/a/accounts.kept-1.csv", local + "local-cases.kept-1.csv",
		runDir + "cases.kept-12.csv"}
	b := newBank(t, map[string]string{
		copies[0]: "", copies[1]: "", copies[2]: "", "data/2026-10/a/monthly.json": `{"version":1,"export":"e"}`,
		runDir + RunFile: `{"bank":"a","session":"run-2026-10"}`, runDir + checksumsFile: "{}",
		runDir + "mine.kept-1.csv": "1", local + "notes.txt": "2", "scores/local/2026-11/local-cases.kept-1.csv": "3",
	})
	items, err := b.Erase(func(m Month) bool { return m == month })
	must(t, err)
	for _, path := range copies {
		isDeleted := func(i Item) bool { return filepath.ToSlash(i.Path) == path && !i.isForeign() }
		if !slices.ContainsFunc(items, isDeleted) {
			t.Errorf("%s is not listed in %+v", path, items)
		}
	}
	wantFiles(t, local+"notes.txt=2", "scores/local/2026-11/local-cases.kept-1.csv=3", runDir+"mine.kept-1.csv=1")
}

func TestEditedCases(t *testing.T) {
	newBank(t, map[string]string{"r[1]/cases.csv": "", "r[1]/cases.kept-1.csv": "", "r[1]/cases.kept-may.csv": "",
		"r[1]/local-cases.kept-1.csv": "", "r[1]/scores.kept-1.csv": "", "r[2]/cases.kept-1.csv": ""})
	var want []string
	for _, name := range []string{"cases.kept-1.csv", "cases.kept-may.csv", "local-cases.kept-1.csv"} {
		want = append(want, filepath.Join("r[1]", name))
	}
	if got, err := EditedCases("r[1]"); err != nil || !slices.Equal(got, want) {
		t.Errorf("EditedCases = %q, %v, want %q", got, err, want)
	}
}

package store

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"riskprop/bus/disk"
)

const graphPath = runDir + GraphFile

// rebuild replaces the report in runDir by one with the given cases, and returns the number of
// warnings.
func rebuild(t *testing.T, cases string) (warnings int) {
	t.Helper()
	tables := Tables{Warn: func(string, ...any) { warnings++ }}
	must(t, disk.Output{Dir: runDir}.Write(tables.Guard(disk.File{Path: ReportFile, Data: []byte("<html>" + cases)},
		disk.File{Path: CasesFile, Data: []byte(cases)},
		disk.File{Path: GraphFile, Data: []byte("<graph>" + cases)})...))
	return warnings
}

// setGraphVersions replaces the recorded versions of the graph, which release 0.10.0 neither writes
// nor updates.
func setGraphVersions(t *testing.T, versions []content) {
	t.Helper()
	all := readChecksums(runDir)
	all[GraphFile] = versions
	data, err := json.Marshal(all)
	must(t, err)
	must(t, Write(runDir+checksumsFile, data))
}

func TestOnlyEditedGraphsAreKept(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T){
		"with a checksum":   func(*testing.T) {},
		"written by 0.10.0": func(t *testing.T) { setGraphVersions(t, nil) },
		"rebuilt by 0.10.0": func(t *testing.T) { // the outdated checksum is also that of the next graph
			setGraphVersions(t, []content{describeText(strings.NewReader("<graph>second"))})
		},
		"without originals": func(t *testing.T) { must(t, os.Remove(originalOf(casesPath))) },
		"with another page": func(t *testing.T) {
			setGraphVersions(t, nil)
			must(t, Write(runDir+ReportFile, []byte("page with a notice")))
		},
	} {
		for _, edits := range [][]string{nil, {"annotated"}} {
			t.Run(name, func(t *testing.T) {
				newResults(t)
				prepare(t)
				for _, edit := range edits {
					must(t, Write(graphPath, []byte(edit)))
					must(t, AddOriginals(runDir)) // must not take the edit for riskprop's version
				}
				if got := rebuild(t, "second") + rebuild(t, "second") + rebuild(t, "third"); got != len(edits) {
					t.Errorf("%d warnings, want %d", got, len(edits))
				}
				wantCopies(t, edits...)
				if got := Exists(runDir + "cases.kept-1.graphml"); got != (edits != nil) {
					t.Errorf("cases.kept-1.graphml exists: %v", got)
				}
				if paths, err := EditedCases(runDir); paths != nil || err != nil {
					t.Errorf("EditedCases = %q, %v", paths, err)
				}
			})
		}
	}
}

// The original of the cases is replaced before the graph, and a crash may come in between.
func TestInterruptedRebuildKeepsNoUneditedGraph(t *testing.T) {
	newResults(t)
	setGraphVersions(t, nil)
	must(t, Write("staged", []byte("second")))
	must(t, Tables{}.beforeRename("staged", casesPath, map[string]disk.File{GraphFile: {Data: []byte("next")}}))
	rebuild(t, "third")
	wantCopies(t)
}

func TestEditedLocalGraphIsKeptUntilErased(t *testing.T) {
	const local = "scores/local/2026-10/"
	b := newBank(t, nil)
	for _, edit := range []string{"", "first", "second"} {
		must(t, b.ReplaceLocal(month, t.Logf, Tables{}.Guard(disk.File{Path: localGraph, Data: []byte("graph")})...))
		if edit != "" {
			must(t, Write(local+localGraph, []byte(edit)))
		}
	}
	must(t, b.ReplaceLocal(month, t.Logf))
	wantFiles(t, local+"local-cases.kept-1.graphml=first", local+"local-cases.kept-2.graphml=second")
	_, err := b.Erase(func(m Month) bool { return m == month })
	must(t, err)
	wantFiles(t)
}

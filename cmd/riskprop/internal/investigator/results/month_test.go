package results_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	clitest.Check(t, err)
	return string(text)
}

func write(t *testing.T, path, text string) {
	t.Helper()
	clitest.Check(t, os.WriteFile(path, []byte(text), 0o600))
}

func run(t *testing.T, status int, line string) clitest.Outcome {
	t.Helper()
	got := clitest.Run(t, strings.Fields(line)...)
	if got.Status != status {
		t.Fatalf("%s: %+v", line, got)
	}
	return got
}

// setUpBank changes to a new directory configured for bob. The returned function adds the data and
// results of a finished run.
func setUpBank(t *testing.T) (finish func(session, maxRuns string)) {
	long.NoRace(t)
	dir := t.TempDir()
	clitest.WriteExample(t, filepath.Join(dir, "example"))
	t.Chdir(dir)
	run(t, 0, "plain --data example --out plain")
	write(t, "config.yaml", "version: 1\nname: bob\nidentity: i\nconsortium: c\nservers: [nats://127.0.0.1:1]\n"+
		"data: data/MONTH/bob\nscores: scores\n")
	return func(session, maxRuns string) {
		month := session[len("run-"):len("run-2026-11")]
		clitest.Check(t, os.CopyFS("data/"+month+"/bob", os.DirFS("example/bob")))
		r, err := analysis.Read("example/bob", "plain/bob")
		clitest.Check(t, err)
		r.Run.Session, r.Run.Consortium = session, "fingerprint"
		r.Run.Parameters = map[string]string{"covers": month, "max_runs": maxRuns}
		files := analysis.NewReport(r, analysis.Options{}).Files("")
		clitest.Check(t, disk.Output{Dir: "scores/" + session, Private: true}.Write(files...))
	}
}

func TestMonthSelectsLatestFinishedRun(t *testing.T) {
	finish := setUpBank(t)
	p, err := config.Load("config.yaml", config.ParseParty)
	clitest.Check(t, err)
	want := func(data, scores string) {
		t.Helper()
		if d, s, err := p.Results("2026-11"); err != nil || d != data || s != scores {
			t.Fatalf("%s, %s, %v", d, s, err)
		}
		run(t, 0, "explain NL-BOB-0008 --month 2026-11")
	}
	run(t, 1, "report --month 2026-11")
	finish("run-2026-11-try2", "1")
	finish("run-2026-12", "1")
	want("data/2026-11/bob", "scores/run-2026-11-try2")

	const kept = "data/2026-11/bob.run-2026-11-try2"
	clitest.Check(t, os.Rename("data/2026-11/bob", kept))
	clitest.Check(t, os.Mkdir("scores/run-2026-11-2", 0o700))
	want(kept, "scores/run-2026-11-try2")

	finish("run-2026-11-2", "2")
	// Update the older run's modification time, as restoring it from a backup would.
	write(t, "scores/run-2026-11-try2/scores.csv", read(t, "scores/run-2026-11-try2/scores.csv"))
	want("data/2026-11/bob", "scores/run-2026-11-2")
	clitest.Check(t, analysis.Supersede("scores/run-2026-11-2", "run-2026-11-try2"))
	want(kept, "scores/run-2026-11-try2")

	run(t, 0, "request --month 2026-11 --case 1 --out requests")
	run(t, 0, "request --data example/charlie --scores plain/charlie --case 1 --all --out asked")
	for _, command := range []string{"report", "explain NL-BOB-0008", "request --case 1 --out again",
		"request read asked/charlie-to-bob.csv"} {
		for flags, status := range map[string]int{"": 2, " --data d": 2, " --scores s": 1, " --month last --data d": 2,
			" --month 11": 1, " --month 2020-01": 1, " --month 2026-11 -c missing": 1, " --month 2026-11": 0} {
			run(t, status, command+flags)
		}
	}
	write(t, "scores/run-2026-11-try2/run.json", "{")
	run(t, 1, "report --month 2026-11")
	run(t, 0, "explain NL-BOB-0008 --month 2026-12")
}

func TestCommandsShownInReportWork(t *testing.T) {
	finish := setUpBank(t)
	finish("run-2026-11", "1")
	finish("run-2026-12", "1")
	run(t, 0, "report --month 2026-11 --alerts 1 --out narrow")
	run(t, 0, "alone --data example/alice")
	pasted := func(folder string) string {
		return regexp.MustCompile(`request --[^<]+`).FindString(read(t, folder, store.ReportFile))
	}
	run(t, 1, strings.Replace(pasted("scores/run-2026-11"), "2026-11", "2026-12", 1))
	run(t, 1, strings.ReplaceAll(pasted("plain/bob"), "bob", "charlie"))
	for _, folder := range []string{"plain/bob", "scores/run-2026-11", "narrow", "alone/alice"} {
		run(t, 0, pasted(folder))
	}
}

func TestSupersede(t *testing.T) {
	finish := setUpBank(t)
	const old, flags = "scores/run-2026-11-try2", " --data data/MONTH/bob --scores scores/run-2026-11-try2"
	finish("run-2026-11-try2", "1")
	clitest.Check(t, os.RemoveAll("data"))
	finish("run-2026-11-2", "2")
	finish("run-2026-12", "1")
	files := func() map[string]string {
		return map[string]string{"scores": read(t, old, "scores.csv"), "run": read(t, old, "run.json"),
			"page": read(t, old, "report.html")}
	}
	run(t, 0, "report"+flags)
	before := files()
	clitest.Check(t, analysis.Supersede(old, "another"))
	clitest.Check(t, analysis.Supersede(old, "run-2026-11-2"))
	marked := files()
	if marked["scores"] != before["scores"] || strings.Count(marked["page"], `id="superseded"`) != 1 ||
		!strings.Contains(marked["run"], `"superseded_by": "run-2026-11-2"`) {
		t.Fatalf("wrongly marked: %s", marked["run"])
	}

	// Simulate a crash between writing run.json and report.html. Supersede must then write only the
	// unmarked file.
	write(t, old+"/report.html", before["page"])
	for _, name := range []string{"run.json", "report.html"} {
		first, _ := os.Stat(filepath.Join(old, name))
		clitest.Check(t, analysis.Supersede(old, "run-2026-11-2"))
		if second, _ := os.Stat(filepath.Join(old, name)); !os.SameFile(first, second) || !maps.Equal(files(), marked) {
			t.Errorf("%s was written again, or the mark is incomplete", name)
		}
	}
	for _, command := range []string{"report", "explain NL-BOB-0008", "request --case 1 --out requests"} {
		got := run(t, 0, command+flags)
		if !strings.Contains(got.Stderr, "run-2026-11-2") || !maps.Equal(files(), marked) {
			t.Errorf("%s gives no warning, or changes the mark: %s", command, got.Stderr)
		}
	}
	var next struct{ Previous string }
	clitest.Check(t, json.Unmarshal([]byte(run(t, 0, "report --month 2026-12 --json").Stdout), &next))
	if next.Previous != "scores/run-2026-11-2" {
		t.Errorf("compared with %s", next.Previous)
	}
	clitest.Check(t, analysis.Supersede(old, ""))
	if !maps.Equal(files(), before) {
		t.Error("the mark has left a trace")
	}
	clitest.Check(t, analysis.Supersede("scores/deleted", "run-2026-11-2"))
}

func TestLabelsFileFromMonthlyJSON(t *testing.T) {
	setUpBank(t)("run-2026-11", "1")
	clitest.Check(t, os.Symlink("data/2026-11/bob", "bob"))
	absolute, err := filepath.Abs("outcomes.csv")
	clitest.Check(t, err)
	for _, named := range []string{"../../../outcomes.csv", absolute} {
		write(t, "bob/monthly.json", `{"labels_file": "`+named+`"}`)
		for command, status := range map[string]int{"report --month 2026-11": 1, "alone --data bob": 1,
			"learn --data bob --out learned": 1, "check --data bob": 0} { // check only warns
			if got := run(t, status, command); !strings.Contains(got.Stderr, "outcomes.csv: no such file") {
				t.Errorf("%s: %+v", command, got)
			}
		}
		write(t, "outcomes.csv", "id,label\nNL-BOB-0033,cleared\n")
		got := run(t, 0, "report --data bob --scores scores/run-2026-11 --json")
		if !strings.Contains(got.Stdout, `"cleared":1`) {
			t.Errorf("%s: %s", named, got.Stdout)
		}
		clitest.Check(t, os.Remove("outcomes.csv"))
	}
}

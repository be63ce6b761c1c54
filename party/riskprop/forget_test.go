package riskprop

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/riskprop/internal/datadir"
)

// writtenByRiskprop returns sample riskprop files for 2020-01 and 2020-03, as a map from path to
// content.
func writtenByRiskprop() map[string]string {
	const record = `{"version": 1, "export": "digest", "session": %q}`
	const run = `{"bank": "a", "session": %q, "consortium": "c", "parameters": {"covers": "2020-01"}}`
	watermark := fmt.Sprintf("RISK 3 %064d\n", 1)
	return map[string]string{
		"a-propagate-run-2020-01.watermark": watermark,
		"a-propagate-run-2020-03.watermark": watermark,

		"data/2020-01/a/monthly.json":             fmt.Sprintf(record, "trial"),
		"data/2020-01/a/transactions.csv":         "",
		"data/2020-01/a/.riskprop-cache/ledger":   "",
		"data/2020-01/a.run-2020-01/monthly.json": fmt.Sprintf(record, "run-2020-01"),
		"data/2020-01/.a.replaced/accounts.csv":   "",

		"scores/trial/run.json":                  fmt.Sprintf(run, "trial"),
		"scores/trial/scores.csv":                "",
		"scores/trial/.report.html.tmp":          "",
		"scores/run-2020-03/scores-unranked.csv": "",
		"scores/local/2020-03/run.json":          `{"bank": "a", "parameters": {"covers": "2020-03"}, "local": {}}`,
		"scores/local/2020-03/local-cases.csv":   "",
	}
}

// bankToForget creates a bank's folder. It returns the bank's configuration and the files that
// should remain after forgetting 2020-01 and 2020-03.
func bankToForget(t *testing.T) (c *config.Party, kept []string) {
	files := make(fstest.MapFS)
	for name, text := range writtenByRiskprop() {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	kept = []string{"a-2020-01-1.sent", "a-b-propagate-run-2020-01.watermark", "data/2020-01/a/notes.txt",
		"data/2020-01/b/accounts.csv", "data/2020-02/a/monthly.json", "data/2020-03/a/accounts.csv",
		"scores/run-2020-02/scores.csv", "scores/run-2020-04/scores.csv"}
	for _, name := range kept {
		files[name] = new(fstest.MapFile)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	kept = append(kept, "a.forgotten.json")
	slices.Sort(kept)
	return &config.Party{Name: "a", State: dir, Data: filepath.Join(dir, "data/MONTH/a"),
		Scores: filepath.Join(dir, "scores")}, kept
}

func filesBelow(dir string) (names []string) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	slices.Sort(names)
	return names
}

// If Forget is killed after deleting any number of files, the next call finishes the deletion, even
// if it specifies fewer months.
func TestForgetResumes(t *testing.T) {
	t.Parallel()
	months := config.Forgotten{Before: "2020-04", Except: []string{"2020-02"}}
	for deleted := 0; ; deleted++ {
		c, kept := bankToForget(t)
		items, err := c.Store().Inventory(func(m store.Month) bool { return months.Has(string(m)) })
		if err != nil {
			t.Fatal(err)
		}
		var order []string
		for _, item := range items {
			order = append(order, item.Own...)
		}
		err = (&Month{Party: Party{Config: c}}).markForgotten(months, items)
		for _, file := range order[:deleted] {
			err = errors.Join(err, os.RemoveAll(file))
		}
		_, resumed := Forget(c, config.Forgotten{Before: "2019-01"}, false)
		if got := filesBelow(c.State); err != nil || resumed != nil || !slices.Equal(got, kept) {
			t.Fatalf("after %d files: %q, %v, %v", deleted, got, err, resumed)
		}
		if deleted == len(order) {
			return
		}
	}
}

func TestForgetRefuses(t *testing.T) {
	t.Parallel()
	c, _ := bankToForget(t)
	folders := &datadir.Folders{Config: c}
	months := config.Forgotten{Before: "2020-02"}
	forget := func() error {
		_, err := Forget(c, months, false)
		return err
	}
	if err := folders.WithLock("2020-01", forget); !errors.Is(err, store.ErrLocked) ||
		datadir.CheckKept(c, "2020-01") != nil {
		t.Errorf("while monthly is at work: %v", err)
	}
	if err := forget(); err != nil {
		t.Fatal(err)
	}
	if err := folders.WithLock("2020-01", nil); !errors.Is(err, datadir.ErrForgotten) {
		t.Errorf("work on a forgotten month: %v", err)
	}
	months.Except = []string{"2020-01"}
	if forget() == nil {
		t.Error("a forgotten month is excepted")
	}
	if err := os.WriteFile(c.Store().ForgottenFile(), []byte("{}"), 0o600); err != nil ||
		datadir.CheckKept(c, "2020-01") == nil {
		t.Errorf("a damaged record lets a month run: %v", err)
	}
}

func TestForgetHonoursHolds(t *testing.T) {
	t.Parallel()
	c, _ := bankToForget(t)
	if err := c.Store().Hold("2020-01"); err != nil {
		t.Fatal(err)
	}
	e, err := Forget(c, config.Forgotten{Before: "2020-04"}, false)
	if err != nil || e.Deleted[0].Month != "2020-03" || datadir.CheckKept(c, "2020-01") != nil {
		t.Errorf("%+v, %v", e, err)
	}
}

func TestForgetAccountsForEveryLabel(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"id,label,date\nA,reported,2020-01\nB,no,2020-01-15\nC,0,2020-01\nD,,2020-01\nE,no,2020-02\n": "[2 3 4 5] 0 0",
		"id,label,date\nA,reported,03/01/2020\nB,no,43835\nC,cleared,\nD,cleared,2020-01\n":           "[5] 2 1",
		"Konto,Ausgang,date\nA,reported,2020-01\n":                                                    "[] 1 0",
	} {
		c, _ := bankToForget(t)
		c.Monthly = &config.Monthly{Labels: filepath.Join(c.State, "labels.csv")}
		written := os.WriteFile(c.Monthly.Labels, []byte(text), 0o600)
		e, err := Forget(c, config.Forgotten{Before: "2020-02"}, false)
		if err != nil || written != nil {
			t.Fatal(err, written)
		}
		labels := e.Remaining[len(e.Remaining)-1]
		if got := fmt.Sprint(labels.Lines, len(labels.Problems), labels.Undated); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
		if _, _, err := c.Results("2020-01"); !strings.Contains(fmt.Sprint(err), "riskprop forget") {
			t.Error(err)
		}
	}
}

package outcomes

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/month/step"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/riskprop/internal/notify"
)

// TestVersionsOfTheLabels reads successive versions of a labels file, each with a new Reader. In
// the table, spaces separate lines and "?" is a malformed line.
func TestVersionsOfTheLabels(t *testing.T) {
	const four = "a,SAR b,SAR c,SAR d,SAR"
	for name, c := range map[string]struct {
		trained        int // reports used for training last month, as recorded by release 0.3.0
		versions       []string
		reported, lost int
	}{
		"a damaged withdrawal":       {0, []string{"a,SAR a,cleared", "a,SAR ?"}, 0, 0},
		"a damaged second report":    {0, []string{"a,SAR a,cleared a,SAR", "a,SAR a,cleared ?"}, 1, 0},
		"a new report beside damage": {0, []string{"a,SAR a,cleared", "a,SAR a,cleared ? a,SAR"}, 1, 0},
		"a wrong file is taken back": {0, []string{four, "1,SAR 2,SAR 3,SAR 4,SAR ?", four}, 4, 0},
		"a fall after damage":        {0, []string{four + " ?", ""}, 0, 4},
		"an upgrade":                 {4, []string{four}, 4, 0},
		"emptied before an upgrade":  {4, []string{""}, 0, 4},
		"damaged before an upgrade":  {4, []string{"?"}, 0, 0},
	} {
		dir := t.TempDir()
		bank := &config.Party{Name: "alice", State: dir, Data: filepath.Join(dir, "MONTH"),
			Monthly: &config.Monthly{Labels: filepath.Join(dir, store.LabelsFile)}}
		call := func() State { return NewReader(bank, "2025-02", false, new(notify.Notifier), nil).Read().State }
		last := step.Record{Export: "x", Trained: map[string]int{"2025-01": c.trained}}
		if err := store.WriteRecord(bank.Store().DataDir("2025-01"), last); err != nil {
			t.Fatal(err)
		}
		var got State
		for _, lines := range c.versions {
			text := "id,label\n" + strings.ReplaceAll(lines, " ", "\n")
			if err := os.WriteFile(bank.Monthly.Labels, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			got = call()
		}
		for _, s := range []State{got, call()} {
			if s.Reported != c.reported || s.Lost != c.lost {
				t.Errorf("%s: %+v", name, s)
			}
		}
	}
}

func TestRepeatedProblemHidesNoOther(t *testing.T) {
	text := "id,label,date\n" + strings.Repeat("short\n", 30) + "a,SAR,never\nb,SAR,2062-10\nc,reproted,\n"
	j := ledger.ReadJournal(ledger.File{Name: "L", Data: []byte(text)}, ledger.JournalFormat{OutcomesOnly: true})
	notices := newSnapshot(j, nil, 0, config.Forgotten{}).Labels(new(ledger.Ledger), none).Notices
	for _, place := range []string{"L:2:", "L:32:", "L:33:", "line 34"} {
		if !strings.Contains(strings.Join(notices, "\n"), place) {
			t.Errorf("no %s in %q", place, notices)
		}
	}
}

func TestKindsOfProblems(t *testing.T) {
	text := "id,label,date\né,SAR,never\nshort\n,SAR,\n\xff,SAR,\n" + strings.Repeat("x", 2<<20)
	format := ledger.JournalFormat{OutcomesOnly: true, Encoding: "utf-8"}
	problems := problemsOf(ledger.ReadJournal(ledger.File{Name: "L", Data: []byte(text)}, format))
	hasKind := func(p problem, kind problemKind) bool { return p.kind == kind }
	if !slices.EqualFunc(problems, []problemKind{badRow, badValue, badEncoding, longRow, badDate}, hasKind) {
		t.Errorf("%+v", problems)
	}
}

func none(string) bool { return false }

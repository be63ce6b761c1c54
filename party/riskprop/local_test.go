package riskprop_test

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

// Unset Parameters fields must select the command's defaults, which were used to compute
// expected.csv.
func TestLocalHasTheDefaultsOfTheCommand(t *testing.T) {
	long.Gate(t)
	for _, plaintext := range []bool{true, false} {
		var rounds atomic.Int32
		l := riskprop.Local{Banks: exampleBanks(), Parameters: riskprop.Parameters{KeyBits: 512}, Plaintext: plaintext}
		l.Hooks.Progress = func(e riskprop.Event) { rounds.Add(int32(min(1, e.Steps))) }
		outcome := must(l.Run(t.Context()))
		for bank, result := range outcome.Results {
			expected := must(analysis.ReadScores("../../exampledata/" + bank + "/expected.csv"))
			for _, want := range expected {
				if got, _ := result.Find(want.ID); !(math.Abs(got.Final-want.Final) <= 1e-9) {
					t.Errorf("%s: %v, want %v", want.ID, got.Final, want.Final)
				}
			}
			dir := t.TempDir()
			files := analysis.NewReport(result, analysis.Options{}).Files("")
			check(disk.Output{Dir: dir, Private: true}.Write(files...))
			again := must(analysis.Read("../../exampledata/"+bank, dir))
			roster := again.Run.Parameters["roster"]
			if len(again.Accounts) != len(expected) || (roster == "") != plaintext {
				t.Errorf("%s: %d accounts were written, with the roster %q", bank, len(again.Accounts), roster)
			}
		}
		if len(outcome.Results) != 3 || (rounds.Load() == 0) != plaintext {
			t.Errorf("%d results, %d rounds reported", len(outcome.Results), rounds.Load())
		}
	}
}

func TestLocalVerifiesItsKey(t *testing.T) {
	l := riskprop.Local{Banks: exampleBanks(), Parameters: riskprop.Parameters{KeyBits: 256, Delta: []float64{0.5}},
		Evidence: filepath.Join(t.TempDir(), "run.rplog")}
	l.Hooks.Progress = func(e riskprop.Event) {
		if strings.Contains(e.Text, "version") {
			t.Errorf("a local run mentions a version: %s", e.Text)
		}
	}
	if got := must(l.Run(t.Context())).Results["bob"].Run.Parameters["version"]; got != "4" {
		t.Errorf("the session has version %s, want 4", got)
	}
	report := must(riskprop.Audit(t.Context(), riskprop.AuditOptions{Files: []string{l.Evidence}}))
	if len(report.Sessions) != 1 || report.Sessions[0].KeyVerification != "passed" {
		t.Errorf("the evidence has the sessions %+v, want one with a verified key", report.Sessions)
	}
}

func TestLocalRefuses(t *testing.T) {
	existing := filepath.Join(t.TempDir(), "x")
	check(os.WriteFile(existing, nil, 0o600))
	for name, change := range map[string]func(*riskprop.Local){
		"two banks":             func(l *riskprop.Local) { delete(l.Banks, "bob") },
		"no data":               func(l *riskprop.Local) { l.Banks["bob"] = nil },
		"no folder":             func(l *riskprop.Local) { l.Banks["bob"] = riskprop.Dir("missing") },
		"a name with a dot":     func(l *riskprop.Local) { l.Banks["a.b"] = riskprop.Records{} },
		"delta 1":               func(l *riskprop.Local) { l.Parameters.Delta = []float64{1} },
		"delta NaN":             func(l *riskprop.Local) { l.Parameters.Delta = []float64{math.NaN()} },
		"an unverified key":     func(l *riskprop.Local) { l.Parameters.Version = 3 },
		"an unknown version":    func(l *riskprop.Local) { l.Parameters.Version = 6 },
		"version 4 with alerts": func(l *riskprop.Local) { l.Parameters.Version, l.Parameters.AlertShare = 4, 1 },
		"a negative threshold":  func(l *riskprop.Local) { l.Parameters.Threshold = -1 },
		"a majority":            func(l *riskprop.Local) { l.Parameters.Threshold = 2 },
		"bits that wrap around": func(l *riskprop.Local) { l.Parameters.KeyBits = 1<<32 + 2048 },
		"scores beyond the key": func(l *riskprop.Local) { l.Parameters.KeyBits = 256 },
		"evidence that exists":  func(l *riskprop.Local) { l.Plaintext, l.Evidence = false, existing },
		"evidence of plaintext": func(l *riskprop.Local) { l.Evidence = existing + "2" },
	} {
		l := riskprop.Local{Banks: exampleBanks(), Plaintext: true}
		change(&l)
		if outcome, err := l.Run(t.Context()); err == nil || outcome != nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestLocalIsCancelled(t *testing.T) {
	cause := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	l := riskprop.Local{Banks: exampleBanks(), Hooks: riskprop.Hooks{Progress: func(riskprop.Event) { cancel(cause) }}}
	if _, err := l.Run(ctx); !errors.Is(err, cause) {
		t.Error(err)
	}
}

// Records and equivalent CSV files must produce the same ledger digest in both protocol versions.
func TestRecordsAreReadLikeFiles(t *testing.T) {
	records := riskprop.Records{
		Accounts: []riskprop.Account{{ID: "007", Score: 0.125, OwnFunds: 1.234}, {ID: `a,"b"`, Score: 1},
			{ID: "=x", Score: 1e-7, PrivateScore: 1}},
		Payments: []riskprop.Payment{
			{FromBank: "bob", From: "b", ToBank: "alice", To: "007", Amount: 2.345, Period: 1},
			{FromBank: "alice", From: "=x", ToBank: "alice", To: `a,"b"`, Amount: 1e9, Kind: "wages"},
			{ToBank: "alice", To: "=x", Amount: 100.005},
		},
		Margin: []riskprop.Payment{{FromBank: "alice", From: "007", ToBank: "bob", To: "b", Amount: 5}},
	}
	const header = "id_source,bank_source,id_destination,bank_destination,amount,period,kind\n"
	files := ledger.Files{
		Accounts: ledger.File{Data: []byte("id,risk_score,own_funds,private_score\n007,0.125,1.2340,\n" +
			"\"a,\"\"b\"\"\",1,,\n=x,0.0000001,,1\n")},
		Transactions: ledger.File{Data: []byte(header + "b,bob,007,alice,2.345,1,\n=x,alice,\"a,\"\"b\"\"\",alice,1000000000.00,0,wages\n,,=x,alice,100.005,0,\n")},
		Margin:       ledger.File{Data: []byte(header + "007,alice,b,bob,5,0,\n")},
	}
	rules, banks := riskprop.Parameters{LeaveOut: []string{"wages"}}.Rules(), []string{"alice", "bob"}
	for _, rules.Reconcile = range []bool{true, false} {
		got, want := must(records.Read(rules, "alice", banks)), must(files.Read(rules, "alice", banks))
		if got.Digest() != want.Digest() || len(got.Accounts) != 3 || len(got.Margin) != len(want.Margin) {
			t.Errorf("got %+v\nwant %+v", got, want)
		}
	}
}

func TestRecordsAreChecked(t *testing.T) {
	one := []riskprop.Account{{ID: "a"}}
	paying := func(amount float64) []riskprop.Payment {
		return []riskprop.Payment{{FromBank: "bob", From: "b", ToBank: "alice", To: "a", Amount: amount}}
	}
	for name, r := range map[string]riskprop.Records{
		"a score above 1":       {Accounts: []riskprop.Account{{ID: "a", Score: 1.5}}},
		"a score of NaN":        {Accounts: []riskprop.Account{{ID: "a", Score: math.NaN()}}},
		"a spreadsheet's total": {Accounts: []riskprop.Account{{ID: "a"}, {ID: "Total", Score: 0.5}}},
		"an escaped id":         {Accounts: []riskprop.Account{{ID: "'=x"}}},
		"an escaped payer":      {Accounts: one, Payments: []riskprop.Payment{{FromBank: "bob", From: "'=x", ToBank: "alice", To: "a", Amount: 1}}},
		"no id":                 {Accounts: []riskprop.Account{{Score: 0.5}}},
		"an id twice":           {Accounts: []riskprop.Account{{ID: "a"}, {ID: "a", Score: 0.5}}},
		"a negative amount":     {Accounts: one, Payments: paying(-1)},
		"an infinite amount":    {Accounts: one, Payments: paying(math.Inf(1))},
	} {
		if _, err := r.Read(riskprop.Parameters{}.Rules(), "alice", []string{"alice", "bob"}); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestZeroValuesAreRefused(t *testing.T) {
	if _, err := new(riskprop.Party).Run(t.Context()); err == nil {
		t.Error("a party without files runs")
	}
	if _, err := riskprop.Audit(t.Context(), riskprop.AuditOptions{}); err == nil || errors.Is(err, riskprop.ErrRefuted) {
		t.Errorf("an audit of nothing: %v", err)
	}
}

func TestLocalWarnsOfUnmatchedPayments(t *testing.T) {
	paid := []riskprop.Payment{{FromBank: "alice", From: "a", ToBank: "bob", To: "b", Amount: 10}}
	onward := []riskprop.Payment{{FromBank: "bob", From: "b", ToBank: "charlie", To: "c", Amount: 10}}
	for want, bobLists := range map[int][]riskprop.Payment{0: {paid[0], onward[0]}, 2: onward} {
		warnings := 0
		must(riskprop.Local{Plaintext: true, Banks: map[string]riskprop.Data{
			"alice":   riskprop.Records{Accounts: []riskprop.Account{{ID: "a", Score: 0.9}}, Payments: paid},
			"bob":     riskprop.Records{Accounts: []riskprop.Account{{ID: "b"}}, Payments: bobLists},
			"charlie": riskprop.Records{Accounts: []riskprop.Account{{ID: "c"}}, Payments: onward},
		}, Hooks: riskprop.Hooks{Progress: func(e riskprop.Event) {
			if e.Kind == riskprop.Warning {
				warnings++
			}
		}}}.Run(t.Context()))
		if warnings != want {
			t.Errorf("%d warnings, want %d", warnings, want)
		}
	}
}

// Comparing two otherwise identical months, one with a bank and one without, reveals that bank's
// contribution to a score.
func TestTwoMonthsRevealAbsentBanksContribution(t *testing.T) {
	bank := func(id string, score float64, payments ...riskprop.Payment) riskprop.Data {
		return riskprop.Records{Accounts: []riskprop.Account{{ID: id, Score: score}}, Payments: payments}
	}
	pays := func(bank, id string) riskprop.Payment {
		return riskprop.Payment{FromBank: bank, From: id, ToBank: "alice", To: "a", Amount: 100}
	}
	b := pays("bob", "b")
	c := pays("charlie", "c")
	d := pays("dora", "d")
	l := riskprop.Local{Plaintext: true, Parameters: riskprop.Parameters{Delta: []float64{0.8}}}
	l.Banks = map[string]riskprop.Data{
		"alice": bank("a", 0.1, b, c, d), "bob": bank("b", 0.7, b),
		"charlie": bank("c", 0.2, c), "dora": bank("d", 0.4, d),
	}
	with := must(l.Run(t.Context())).Results["alice"].Accounts[0].Final
	delete(l.Banks, "dora")
	without := must(l.Run(t.Context())).Results["alice"].Accounts[0].Final
	const weight = 0.8 / 3
	if got := (with - without) / weight; math.Abs(got-0.4) > 1e-6 {
		t.Errorf("alice infers %v for dora's account", got)
	}
}

func TestLoadedLedgersKeepTheirEdges(t *testing.T) {
	var kept []*ledger.Ledger
	l := riskprop.Local{Banks: exampleBanks(), Plaintext: true, Loaded: func(ledgers []*ledger.Ledger) error {
		kept = ledgers
		return nil
	}}
	must(l.Run(t.Context()))
	if len(kept[0].Edges) == 0 {
		t.Error("the ledger is compact, but released programs may read its field Edges")
	}
}

func TestPartiesWarnOfAnEmptyResult(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	for session, c := range map[string]struct {
		score    float64
		warnings int32
	}{"unscored": {0, 3}, "scored": {0.5, 0}} {
		var warnings atomic.Int32
		_, err := s.try(session, func(p *riskprop.Party) {
			p.Data = riskprop.Records{Accounts: []riskprop.Account{{ID: "a", Score: c.score}}}
			p.Hooks.Progress = func(e riskprop.Event) {
				if e.Kind == riskprop.Warning && strings.Contains(e.Text, "result is empty") {
					warnings.Add(1)
				}
			}
		})
		if err != nil || warnings.Load() != c.warnings {
			t.Errorf("%s: %d warnings, want %d; %v", session, warnings.Load(), c.warnings, err)
		}
	}
}

// Alice and bob call each other by their BICs. Charlie pays only one of the two, which is enough.
func TestLocalWarnsOfIsolatedBank(t *testing.T) {
	pays := func(from, to string) riskprop.Payment {
		return riskprop.Payment{FromBank: from, From: "1", ToBank: to, To: "1", Amount: 10}
	}
	bank := func(payments ...riskprop.Payment) riskprop.Records {
		return riskprop.Records{Accounts: []riskprop.Account{{ID: "1", Score: 0.5}}, Payments: payments}
	}
	l := riskprop.Local{Plaintext: true, Banks: map[string]riskprop.Data{
		"alice":   bank(pays("alice", "BOBBNL2A")),
		"bob":     bank(pays("ALICNL2A", "bob"), pays("charlie", "bob")),
		"charlie": bank(pays("charlie", "bob")),
	}}
	var warnings []string
	l.Hooks.Progress = func(e riskprop.Event) {
		if e.Kind == riskprop.Warning {
			warnings = append(warnings, e.Text)
		}
	}
	outcome := must(l.Run(t.Context()))
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "alice: ") || !strings.Contains(warnings[0], "BOBBNL2A") {
		t.Errorf("warnings: %q", warnings)
	}
	for name, result := range outcome.Results {
		dir := t.TempDir()
		files := analysis.NewReport(result, analysis.Options{}).Files("")
		check(disk.Output{Dir: dir, Private: true}.Write(files...))
		report := string(must(os.ReadFile(filepath.Join(dir, store.ReportFile))))
		if got := strings.Contains(report, `id="isolated"`); got != (name == "alice") {
			t.Errorf("the report of %s has a warning: %v", name, got)
		}
	}
}

// The log in memory needs no temporary folder, and its evidence has the times of the heads.
func TestLocalEvidenceHasTimes(t *testing.T) {
	evidence := filepath.Join(t.TempDir(), "run.rplog")
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	start := time.Now().Truncate(time.Second)
	l := riskprop.Local{Banks: exampleBanks(), Parameters: riskprop.Parameters{KeyBits: 512}, Evidence: evidence}
	must(l.Run(t.Context()))
	end := time.Now()
	s := must(riskprop.Audit(t.Context(), riskprop.AuditOptions{Files: []string{evidence}})).Sessions[0]
	if !s.Holds || s.Began.Before(start) || !s.Ended.After(s.Began) || s.Ended.After(end) {
		t.Errorf("holds: %v, from %v to %v; want it between %v and %v", s.Holds, s.Began, s.Ended, start, end)
	}
}

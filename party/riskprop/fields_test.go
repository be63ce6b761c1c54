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

	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
	"riskprop/party/riskprop/internal/sent"
)

func TestSettingTheSessionIDStartsANewRun(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	monday := s.run("template", func(p *riskprop.Party) { p.Session.ID = "monday" })
	tuesday := s.run("template", func(p *riskprop.Party) { p.Session.ID = "tuesday" })
	if monday.Transcript == tuesday.Transcript || tuesday.Result.Run.Session != "tuesday" {
		t.Errorf("tuesday is signed as %s, with the transcript %s", tuesday.Result.Run.Session, tuesday.Transcript)
	}
	if s.run("monday").Transcript != monday.Transcript {
		t.Error("the same id gives another run")
	}
	s.parameters.Delta = []float64{0.1, 0.1}
	if _, err := s.try("monday"); err == nil {
		t.Error("other parameters give the earlier result")
	}
}

// A deadline or grace that a program sets is not signed, so it may differ between parties.
func TestChangedTimeoutsAreNotSigned(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	startPlayers(t).run("run", func(p *riskprop.Party) {
		p.Session.Grace = time.Duration(len(p.Config.Name)) * time.Hour
		p.Session.Deadline = time.Now().Add(p.Session.Grace)
	})
}

func TestInvalidFieldsAreRefused(t *testing.T) {
	t.Parallel()
	s := startPlayers(t)
	account := func(a riskprop.Account) riskprop.Data { return riskprop.Records{Accounts: []riskprop.Account{a}} }
	for want, change := range map[string]func(*riskprop.Party){
		"Parameters.Session": func(p *riskprop.Party) { p.Session = &config.Session{Version: 3, ID: "run"} },
		"../run":             func(p *riskprop.Party) { p.Session.ID = "../run" },
		"Version":            func(p *riskprop.Party) { p.Session.Version = 2 },
		"kind is other":      func(p *riskprop.Party) { p.Session.Kind = "other" },
		"Grace":              func(p *riskprop.Party) { p.Session.Grace = -1 },
		"MeanScore":          func(p *riskprop.Party) { p.Session.MeanScore = math.NaN() },
		"omit charlie":       func(p *riskprop.Party) { p.Session.Ceilings = map[string]int{"alice": 9, "bob": 9} },
		"Identity":           func(p *riskprop.Party) { p.Config.Identity = "" },
		"Conn":               func(p *riskprop.Party) { p.Conn = nil },
		"SharedAccount":      separateAccounts,
		"CreateLog":          func(p *riskprop.Party) { p.Config.Log = "MISSING" },
		"OwnFunds": func(p *riskprop.Party) {
			p.Data = account(riskprop.Account{ID: "x", OwnFunds: math.NaN()})
		},
		"PrivateScore": func(p *riskprop.Party) {
			p.Data = account(riskprop.Account{ID: "x", PrivateScore: math.NaN()})
		},
	} {
		p := s.party("alice", "run")
		change(p)
		if _, err := p.Run(s.context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	p := s.party("alice", "run")
	p.Data = account(riskprop.Account{ID: "x", Score: 47.11})
	_, err := p.Run(s.context())
	if !errors.As(err, new(*ledger.ValueError)) || strings.Contains(err.Error(), "47.11") {
		t.Errorf("an invalid score: %v", err)
	}
	s.run("run") // the rejected calls must have left the session id usable

	if outcome, err := new(riskprop.Month).Run(t.Context()); err == nil || outcome.State != "failed" {
		t.Errorf("a Month literal: %v, %+v", err, outcome)
	}
}

func TestQuestionableFieldsCauseWarnings(t *testing.T) {
	t.Parallel()
	s := startPlayers(t)
	for want, change := range map[string]func(*riskprop.Party){
		"worker-config": func(p *riskprop.Party) { p.Config.Workers = &config.Workers{Servers: p.Conn.Servers()} },
		"3 periods": func(p *riskprop.Party) {
			p.Session = must(riskprop.Parameters{ReferenceRules: true}.Session("run", 3))
		},
	} {
		p := s.party("alice", "run")
		p.DryRun = true
		change(p)
		var warned atomic.Bool
		p.Hooks.Progress = func(e riskprop.Event) {
			if e.Kind == riskprop.Warning && strings.Contains(e.Text, want) {
				warned.Store(true)
			}
		}
		if _, err := p.Run(s.context()); !warned.Load() {
			t.Errorf("no warning has %q; the error is %v", want, err)
		}
	}
}

func TestBanksDoNotOverwriteEachOthersResults(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	// The shared folder is detected after the session the first time, and before it the second
	// time.
	for range 2 {
		_, err := s.try("run", func(p *riskprop.Party) { p.Config.Scores = s.path("scores") })
		if err == nil || !strings.Contains(err.Error(), "its own folder") {
			t.Fatal(err)
		}
	}
	s.run("run", func(p *riskprop.Party) { p.Config.Scores = s.path(p.Config.Name + "/scores") })
}

func TestDeadlineParameter(t *testing.T) {
	t.Parallel()
	s := startPlayers(t)
	s.parameters = riskprop.Parameters{KeyBits: 512, Deadline: time.Now().Add(-time.Hour)}
	if _, err := s.try("run"); !errors.Is(err, riskprop.ErrLate) {
		t.Errorf("Party: %v", err)
	}
	_, err := riskprop.Local{Banks: exampleBanks(), Parameters: s.parameters}.Run(t.Context())
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Local: %v", err)
	}
}

// checkGuards checks that alice's state files record the session "run", which has exhausted
// max_runs. It switches to an empty log, so that the files are the only evidence of that session.
func (s *players) checkGuards() {
	s.Helper()
	check(riskprop.CreateLog(s.Context(), s.conns["alice"], s.consortium, "EMPTY", 0))
	p := s.party("alice", "second")
	p.Config.Log = "EMPTY"
	if _, err := p.Run(s.context()); err == nil || !strings.Contains(err.Error(), "max_runs is 1") {
		s.Errorf("a second run: %v", err)
	}
	p.Session = must(riskprop.Parameters{KeyBits: 256}.Session("run", 1))
	if _, err := p.Run(s.context()); !errors.Is(err, sent.ErrOtherLog) {
		s.Errorf("the same session on another log: %v", err)
	}
}

func startLimitedPlayers(t *testing.T) *players {
	t.Chdir(t.TempDir())
	s := startPlayers(t)
	s.parameters.Covers = "pilot"
	s.parameters.MaxRuns = 1
	return s
}

func TestGuardsAreBesideTheIdentity(t *testing.T) {
	long.Gate(t)
	s := startLimitedPlayers(t)
	s.run("run")
	if stray := must(os.ReadDir(".")); len(stray) > 0 {
		t.Errorf("the working directory has %v", stray)
	}
	t.Chdir(t.TempDir())
	s.checkGuards()
}

func TestGuardsInTheWorkingDirectoryAreAdopted(t *testing.T) {
	long.Gate(t)
	s := startLimitedPlayers(t)
	// Releases up to 0.5.0 kept the state files in the working directory.
	s.run("run", func(p *riskprop.Party) { p.Config.State = "." })
	s.checkGuards()
	t.Chdir(t.TempDir())
	s.checkGuards()
}

func TestReadOnlyIdentityFolder(t *testing.T) {
	if os.Geteuid() <= 0 {
		t.Skip("file modes do not restrict this user")
	}
	s := startLimitedPlayers(t)
	s.run("run")
	check(os.Chmod(s.path("alice"), 0o500))
	defer os.Chmod(s.path("alice"), 0o700)
	s.checkGuards()
	s.parameters.MaxRuns = 2
	s.run("second")
	if records := must(filepath.Glob("*.sent")); len(records) != 2 {
		t.Errorf("the working directory has the records %q", records)
	}
}

func TestLostLogIsDetectedOnTheCallersConnection(t *testing.T) {
	long.Test(t) // the party waits a minute for the servers to catch up
	t.Parallel()
	s := startPlayers(t)
	s.run("run")
	s.server.Shutdown()
	check(os.RemoveAll(s.path("store")))
	s.startServer()
	check(riskprop.CreateLog(t.Context(), s.conns["alice"], s.consortium, "", 0))
	if _, err := s.try("run"); !errors.Is(err, party.ErrSplit) {
		t.Error(err)
	}
}

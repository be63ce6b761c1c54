package riskprop_test

import (
	"errors"
	"strings"
	"testing"

	"riskprop/party/audit"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

func TestProgramReplaysItsOwnRun(t *testing.T) {
	long.Gate(t)
	s := startPlayers(t)
	s.run("run")
	bob := s.party("bob", "run")
	before := *bob.Config
	log := riskprop.AuditOptions{Conn: bob.Conn, Party: bob.Config, Session: "run"}
	if report, err := riskprop.Audit(t.Context(), log); err != nil || !report.Holds || report.Sessions[0].Bank != nil {
		t.Fatalf("the log: %+v, %v", report, err)
	}

	own := log
	own.As, own.ReadData, own.Digests = "bob", bob.Data.Read, true
	report, err := riskprop.Audit(t.Context(), own)
	if err != nil || report.Sessions[0].Bank.Records == 0 {
		t.Fatalf("bob's side: %+v, %v", report, err)
	}
	check(audit.Export(t.Context(), log, s.path("run.rplog"), false))
	exported := own
	exported.Conn, exported.Files = nil, []string{s.path("run.rplog")}
	if _, err := riskprop.Audit(t.Context(), exported); err != nil {
		t.Errorf("bob's side of the export: %v", err)
	}

	edited := bob.Data.(riskprop.Records)
	edited.Accounts = []riskprop.Account{{ID: "x", Score: 0.5}}
	own.ReadData = edited.Read
	report, err = riskprop.Audit(t.Context(), own)
	if !errors.Is(err, riskprop.ErrRefuted) || !report.Sessions[0].Bank.OtherData {
		t.Errorf("with edited data: %+v, %v", report, err)
	}
	own.ReadData = riskprop.Dir(s.path("missing")).Read
	_, err = riskprop.Audit(t.Context(), own)
	if err == nil || errors.Is(err, riskprop.ErrRefuted) || strings.Contains(err.Error(), "invalid") {
		t.Errorf("with unreadable data: got %v, want no judgement of the data", err)
	}
	if bob.Config.Log != before.Log || bob.Config.State != before.State || bob.Conn.NumSubscriptions() > 1 {
		t.Errorf("the audits left %+v and %d subscriptions", bob.Config, bob.Conn.NumSubscriptions())
	}
	s.run("next") // on the same connections

	for field, change := range map[string]func(*riskprop.AuditOptions){
		"ReadData": func(o *riskprop.AuditOptions) { o.As = "bob" },
		"As":       func(o *riskprop.AuditOptions) { o.ReadData = bob.Data.Read },
		"Data":     func(o *riskprop.AuditOptions) { o.As, o.ReadData, o.Data = "bob", bob.Data.Read, s.dir },
		"Config":   func(o *riskprop.AuditOptions) { o.Config = s.path("config.yaml") },
		"Conn":     func(o *riskprop.AuditOptions) { o.Conn = nil },
	} {
		wrong := log
		change(&wrong)
		_, err := riskprop.Audit(t.Context(), wrong)
		if err == nil || errors.Is(err, riskprop.ErrRefuted) || !strings.Contains(err.Error(), field) {
			t.Errorf("got %v, want an error that names %s", err, field)
		}
	}
}

package riskprop_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/riskprop"
)

// misfit returns a bank's books, in which ten accounts of alice pay bob. bob's version of each
// payment passes through edit.
func misfit(bank string, edit func(*riskprop.Payment)) riskprop.Records {
	var r riskprop.Records
	for i := range 10 {
		id := fmt.Sprint("x", i)
		r.Accounts = append(r.Accounts, riskprop.Account{ID: id, Score: 0.5})
		payment := riskprop.Payment{FromBank: "alice", From: id, ToBank: "bob", To: id, Amount: 90}
		if bank == "bob" {
			edit(&payment)
		}
		if bank != "charlie" {
			r.Payments = append(r.Payments, payment)
		}
	}
	return r
}

func inCents(p *riskprop.Payment) { p.Amount *= 100 }

func withOtherIDs(p *riskprop.Payment) { p.From += "y" }

// Local and Party reach the same verdict on the same books.
func TestBooksThatDoNotFit(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	for i, c := range []struct {
		edit    func(*riskprop.Payment)
		limit   float64
		setting string // named to both banks of the pair; empty if the session finishes
	}{
		{inCents, 0, "allow_different_amounts"}, {inCents, 0.9, "allow_different_amounts"}, {inCents, 1, ""},
		{withOtherIDs, 0, "max_unmatched"}, {withOtherIDs, 0.9, "max_unmatched"}, {withOtherIDs, 1, ""},
	} {
		s.parameters.MaxUnmatched = c.limit
		session, stops := fmt.Sprint("run-", i), c.setting != ""
		banks := make(map[string]riskprop.Data)
		var running sync.WaitGroup
		for _, name := range playerNames {
			p := s.party(name, session)
			p.Data = misfit(name, c.edit)
			banks[name] = p.Data
			running.Go(func() {
				o, err := p.Run(s.context())
				if (err != nil) != stops || (stops && !o.Verdict.Ended()) || o.Culprit != "" {
					t.Errorf("%s of %s: %+v, %v", session, name, o, err)
				} else if stops && name != "charlie" && !strings.Contains(err.Error(), c.setting) {
					t.Errorf("%s of %s: got %v, want %s", session, name, err, c.setting)
				}
			})
		}
		running.Wait()
		s.wantAudit(session, c.edit)
		for _, plaintext := range []bool{true, false} {
			o, err := riskprop.Local{Banks: banks, Parameters: s.parameters, Plaintext: plaintext}.Run(t.Context())
			refused := party.VerdictOf(err) == party.VerdictRefused && strings.Contains(err.Error(), "MaxUnmatched")
			if refused != stops || (o == nil) != stops {
				t.Errorf("%s with Plaintext %v: %v", session, plaintext, err)
			}
		}
	}
}

// wantAudit checks that the log of session and each bank's side of it hold.
func (s *players) wantAudit(session string, edit func(*riskprop.Payment)) {
	s.Helper()
	for _, name := range playerNames {
		p := s.party(name, session)
		report, err := riskprop.Audit(s.context(), riskprop.AuditOptions{
			Conn: p.Conn, Party: p.Config, Session: session, As: name, ReadData: misfit(name, edit).Read})
		if err != nil || !report.Holds || report.Sessions[0].Bank.Records == 0 {
			s.Errorf("audit of %s as %s: %+v, %v", session, name, report, err)
		}
	}
}

func TestBothBanksAllowDifferentAmounts(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startPlayers(t)
	allow := func(peers map[string][]string) func(*riskprop.Party) {
		return func(p *riskprop.Party) {
			p.Data = misfit(p.Config.Name, inCents)
			p.Config.AllowDifferentAmounts = peers[p.Config.Name]
		}
	}
	_, err := s.try("one", allow(map[string][]string{"alice": {"bob"}, "bob": {"charlie"}}))
	if !party.VerdictOf(err).Ended() || err == nil {
		t.Fatalf("if only alice allows it: %v", err)
	}

	// Stop all banks after their first scores. The session resumes, and is recovered, without the
	// key.
	ctx, stop := context.WithCancel(s.context())
	defer stop()
	var running sync.WaitGroup
	for _, name := range playerNames {
		p := s.party(name, "both")
		allow(map[string][]string{"alice": {"bob"}, "bob": {"alice"}})(p)
		p.Trace.Observe = func(e node.Event) {
			if e.Kind == node.Began && e.Plan.Phase == propagate.Scores {
				stop()
			}
		}
		running.Go(func() {
			if _, err := p.Run(ctx); !errors.As(err, new(*riskprop.Paused)) {
				t.Errorf("%s: got %v, want Paused", name, err)
			}
		})
	}
	running.Wait()
	for range 2 {
		outcomes, err := s.try("both", allow(nil))
		if err != nil || outcomes[1].Attempt != "both" || len(outcomes[1].Result.Accounts) != 10 {
			t.Fatalf("without the key: %+v, %v", outcomes[1], err)
		}
	}
	s.wantAudit("one", inCents)
	s.wantAudit("both", inCents)
}

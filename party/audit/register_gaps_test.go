package audit

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/audit/internal/register"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/internal/evidence"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/session"
	"riskprop/schema"
)

// resume restarts the named members on the log and runs each until its session ends, which may
// append an abort.
func (c *monthFixture) resume(names string) {
	for _, name := range names {
		_, err := node.Run(c.Context(), node.Config{Log: c.log, Roster: c.terms.Consortium.Roster(),
			Machine: c.machine(name, c.terms.Consortium), Logger: zerolog.Nop()})
		if !party.VerdictOf(err).Ended() {
			c.Fatal(err)
		}
	}
}

func (c *monthFixture) attempt() party.Session {
	return party.Session{Proto: schema.Propagate, ID: attemptID, Roster: c.terms.Consortium.Roster()}
}

// Member c disrupts the attempt in round 3 by signing a head with round 0's transcript.
func TestOneInvalidHeadCausesNoLastingDeviation(t *testing.T) {
	abort := schema.Head{Abort: &schema.Abort{Reason: "no"}}
	for name, lie := range map[string]struct {
		round int
		head  schema.Head
	}{"head": {3, schema.Head{}}, "head out of order": {9, schema.Head{}}, "abort": {3, abort},
		"abort out of order": {9, abort}} {
		t.Run(name, func(t *testing.T) {
			c := newRegisterFixture(t, "abc")
			c.play("abc", "abc", 1, 3)
			c.signAs('c', c.attempt().HeadSlot(lie.round, "c"), lie.head)
			noError(t, c.register(2).Err()) // must pass already, since a and b may never return to abort
			c.resume("ab")
			archive := filepath.Dir(c.export())
			if c.offline(archive).Err() == nil {
				t.Error("no deviation for an export alone, which may have been altered")
			}
			c.save(archive)
			registers := append(c.registers(), c.offline(archive))
			for _, r := range registers {
				if e := r.Months[0].Sessions[0]; r.Err() != nil || e.Status != heads.StatusFailed || e.Run {
					t.Error(r.Text(true))
				}
			}
			if registers[0].Total.Incomplete || c.audited().Holds {
				t.Error("the totals must be complete, and the audit of the attempt must still fail")
			}
			c.propose("ab", "", inState(schema.MonthSent))
			if r := c.register(2); r.Err() == nil || r.Months[0].State != heads.StatusUnverified {
				t.Error(r.Text(true))
			}
		})
	}
}

// copyLog appends to the log the given records whose slot satisfies keep.
func (c *monthFixture) copyLog(from []bus.Record, keep func(schema.Slot) bool) {
	for _, r := range from {
		slot, err := schema.ParseSubject(r.Subject)
		noError(c.T, err)
		if keep(slot) {
			noError(c.T, c.log.Append(c.Context(), r.Subject, r.Data))
		}
	}
}

// Once scores have been sent, neither an invalid head nor a lost record can make a run look like a
// harmless failed attempt.
func TestCorruptedRunRemainsDeviation(t *testing.T) {
	long.NoRace(t)
	c := newRegisterFixture(t, "abc")
	c.play("abc", "abc", 1, toTheEnd)
	described, err := session.Describe(t.Context(), c.log, c.attempt())
	noError(t, err)
	scores, err := described.EncryptionRound(t.Context(), c.log)
	noError(t, err)
	all := records(t, c.export())
	for name, lost := range map[string]func(schema.Slot) bool{
		"nothing": func(schema.Slot) bool { return false },
		"a head":  func(s schema.Slot) bool { return s.Round == 3 && s.From == "b" },
		"parts":   func(s schema.Slot) bool { return s.Round > 0 && s.Part != schema.HeadPart },
	} {
		c.log = mem.NewStore().Open(nil)
		c.copyLog(all, func(s schema.Slot) bool { return s.Round < scores && !lost(s) })
		c.signAs('c', c.attempt().HeadSlot(scores, "c"), schema.Head{})
		c.copyLog(all, func(s schema.Slot) bool { return s.Round == scores && s.From != "c" })
		c.signAs('c', c.attempt().HeadSlot(scores+1, "c"), schema.Head{Abort: &schema.Abort{Reason: "no"}})
		for _, r := range c.registers() {
			if r.Err() == nil || r.Months[0].State != heads.StatusUnverified {
				t.Errorf("without %s: %s", name, r.Text(true))
			}
		}
	}
}

// claimRun starts the current session and has the members claim that they sent scores, so that it
// counts as a run.
func (c *monthFixture) claimRun() {
	c.sign("abc", "")
	c.play("abc", "abc", 1, 1)
	c.sign("abc", "", inState(schema.MonthSent))
}

func (c *monthFixture) repeat() {
	c.addEdition(config.Amendment{Repeat: "2026-01"})
	c.adoptTerms()
}

func TestRepeatWithoutItsEarlierRun(t *testing.T) {
	for name, k := range map[string]struct {
		first func(*monthFixture)
		runs  string
	}{
		"which is there":    {(*monthFixture).claimRun, "2 of 2"},
		"without a trace":   {func(*monthFixture) {}, "1+? of 2"},
		"after some waited": {func(c *monthFixture) { c.sign("ab", "") }, "1+? of 2"},
		"after an abort":    {func(c *monthFixture) { c.begin("abc", 1) }, "1+? of 2"},
		"of a repeat": {func(c *monthFixture) {
			c.claimRun()
			c.repeat()
		}, "2+? of 3"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newRegisterFixture(t, "abc")
			k.first(c)
			c.repeat()
			c.claimRun()
			for range 2 {
				r := c.register(2)
				if runsCell(r.Months[0]) != k.runs || r.Total.Incomplete != (k.runs != "2 of 2") || r.Err() != nil {
					t.Error(r.Text(true))
				}
				c.changeTemplate() // a new edition cancels the repeat
			}
		})
	}
}

// Only the log itself, or heads saved from its final state, can prove that a permitted second run
// did not happen.
func TestUnusedRunsAreUnknown(t *testing.T) {
	long.Test(t)
	c, saved := newRegisterFixture(t, "abc"), t.TempDir()
	c.changeTemplate(withLine("max_runs: 2\n")...)
	c.adoptTerms()
	c.play("abc", "abc", 1, toTheEnd)
	c.save(saved)
	var runs []string
	for _, r := range []*Register{c.register(2, saved), c.offline(saved), c.offline(filepath.Dir(c.export()))} {
		runs = append(runs, runsCell(r.Months[0]))
	}
	expectTexts(t, runs, "1 of 2", "1+? of 2", "1+? of 2")
}

// Announcing more accounts than the ceiling allows is a deviation even if the announcement is
// rejected. No scores are released, so the totals remain complete.
func TestRefusedAnnouncement(t *testing.T) {
	c := newMonthFixture(t, "abcd", lowCeiling)
	c.begin("abcd", 1)
	if r := c.register(2); r.Err() == nil || r.Total.Incomplete {
		t.Error(r.Text(true))
	}
}

func TestHeadsOfAnOpenMonth(t *testing.T) {
	c := newRegisterFixture(t, "abc")
	c.sign("ab", "")
	summary, saved := c.save(t.TempDir())
	deadline := c.terms.Session.Deadline
	for _, k := range []struct {
		saver  string
		stored time.Time
		want   string
	}{
		{"audrey", deadline, register.StateUnknown},
		{"audrey", deadline.Add(time.Second), register.StateMissed},
		{"a", deadline, register.StateMissed},
		{"o", deadline, register.StateMissed},
	} {
		a := c.auditAt(3)
		known := a.sources.first().known
		a.sources.list, a.Evidence = nil, []string{t.TempDir()}
		summary.Saver, saved[1].Time = k.saver, k.stored
		noError(t, evidence.WriteHeads(filepath.Join(a.Evidence[0], "RISK.rpheads"), summary, saved))
		list, err := a.listMonths(t.Context(), known, time.Time{})
		noError(t, err)
		if m := list.Register.Months[0]; m.State != k.want || m.Incomplete != (k.want == register.StateUnknown) ||
			len(m.Deviations) != 1 {
			t.Errorf("%+v: %s", k, list.Register.Text(true))
		}
	}
}

// In this test, the invitation's first edition has no start month and names a log that was never
// created.
func TestFirstEditionThatNeverRan(t *testing.T) {
	for from, want := range map[string]string{"2026-01": "[2026-01]", "2026-02": "[]"} {
		c := newMonthFixture(t, "abc", "")
		c.invitation = new(config.Invitation)
		c.addEdition(config.Amendment{Consortium: c.consortium("abc", 0), Servers: []string{"nats://127.0.0.1:1"},
			Session: c.template(), Log: "NEVER"})
		c.addEdition(config.Amendment{From: from, Log: "RISK"})
		a := c.auditAt(2)
		survey := register.NewSurvey(a.sources.first().known)
		noError(t, survey.Add(t.Context(), a.sources.first().forRegister()))
		auditor := &config.Party{Name: "audrey", State: t.TempDir()}
		r, err := register.Build(t.Context(), survey, register.Options{Party: auditor, Now: a.now})
		noError(t, err)
		var months []string
		for _, m := range r.Months {
			months = append(months, m.Month)
		}
		expectTexts(t, append(r.Deviations, fmt.Sprint(months)), want)
		expectTexts(t, append(r.Notes, r.UncheckedUntil), "NEVER", dates.AddMonths(from, -1))
	}
}

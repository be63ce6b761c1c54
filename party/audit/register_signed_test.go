package audit

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party/audit/internal/register"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

const lowCeiling = "max_accounts: {a: 2, b: 1, c: 2, d: 2}\n"

func withLine(line string) []string { return []string{"version: 5\n", "version: 5\n" + line} }

// changeTemplate adds an edition, effective from January, whose template has the given old, new
// replacements. The members ignore it until adoptTerms is called.
func (c *monthFixture) changeTemplate(changes ...string) {
	c.addEdition(config.Amendment{From: "2026-01", Session: c.template(changes...)})
}

// sign is like propose, but uses the members' current session ID and edition.
func (c *monthFixture) sign(signers, absent string, changes ...func(*schema.MonthEvent)) {
	c.propose(signers, absent, func(e *schema.MonthEvent) {
		e.Session, e.Edition = c.terms.Session.ID, uint32(c.terms.Edition)
		e.Time += 3600 // after the default grace period
		for _, change := range changes {
			change(e)
		}
	})
}

// registers returns two registers: one built from the log and one from its saved heads.
func (c *monthFixture) registers() []*Register {
	folder := c.TempDir()
	noError(c.T, saveHeads(c.Context(), c.auditAt(2).replayer, filepath.Join(folder, "RISK.rpheads"), "RISK"))
	return []*Register{c.register(2), c.offline(folder)}
}

// expectTerms checks that each register's first month has the terms status want, and that a
// deviation is reported if and only if want is TermsOther.
func (c *monthFixture) expectTerms(want string, registers ...*Register) {
	c.Helper()
	for _, r := range registers {
		if termsCell(r.Months[0]) != want || (r.Err() != nil) != (want == register.TermsOther) {
			c.Errorf("want %s:\n%s", want, r.Text(true))
		}
	}
}

// Each test case is a space-separated list of steps, run with members a to d and threshold 1.
func TestRegisterUsesSignedTerms(t *testing.T) {
	long.Gate(t)
	checked := inState(schema.MonthChecked)
	steps := map[string]func(*monthFixture){
		"share":       func(c *monthFixture) { c.changeTemplate("0.5", "0.9") },
		"undo":        func(c *monthFixture) { c.changeTemplate() },
		"ceiling":     func(c *monthFixture) { c.changeTemplate(withLine(lowCeiling)...) },
		"mean":        func(c *monthFixture) { c.changeTemplate(withLine("mean_score: 0.01\n")...) },
		"start_by":    func(c *monthFixture) { c.changeTemplate(withLine(startBy)...) },
		"postpone":    func(c *monthFixture) { c.changeTemplate(withLine("start_by: 15d after MONTH\n")...) },
		"join":        (*monthFixture).adoptTerms,
		"depart":      func(c *monthFixture) { c.deviate("0.5", "0.9") },
		"check":       func(c *monthFixture) { c.sign("abcd", "", checked) },
		"know3":       func(c *monthFixture) { c.sign("abcd", "", checked, func(e *schema.MonthEvent) { e.Edition = 3 }) },
		"february":    func(c *monthFixture) { c.sign("abcd", "", checked, func(e *schema.MonthEvent) { e.Month = "2026-02" }) },
		"sign":        func(c *monthFixture) { c.sign("abcd", "") },
		"sign-d":      func(c *monthFixture) { c.sign("d", "") },
		"sign-other":  func(c *monthFixture) { c.sign("abcd", "", func(e *schema.MonthEvent) { e.Terms[0]++ }) },
		"lie-d":       func(c *monthFixture) { c.sign("d", "", func(e *schema.MonthEvent) { e.Terms[0]++ }) },
		"sign-ab":     func(c *monthFixture) { c.sign("ab", "") },
		"check-other": func(c *monthFixture) { c.sign("abcd", "", checked, func(e *schema.MonthEvent) { e.Terms[0]++ }) },
		"split":       func(c *monthFixture) { c.sign("cd", "", func(e *schema.MonthEvent) { e.Terms[1]++ }) },
		"rename":      func(c *monthFixture) { c.changeTemplate("run-MONTH", "other-MONTH") },
		"sign-abc":    func(c *monthFixture) { c.sign("abc", "d") },
		"begin":       func(c *monthFixture) { c.begin("abcd", 1) },
		"begin-abc":   func(c *monthFixture) { c.begin("abc", 1) },
		"sent":        func(c *monthFixture) { c.sign("abcd", "", inState(schema.MonthSent)) },
		"key": func(c *monthFixture) {
			c.ids['b'], _ = config.NewIdentity("b", config.Member, rand.NewChaCha8([32]byte{2}))
			c.addEdition(config.Amendment{From: "2026-01", Consortium: c.consortium("abcd", 0)})
		},
	}
	for want, stories := range map[string][]string{
		register.TermsAgreed: {
			"begin", "sign lie-d begin", "share join sign lie-d begin", "sign share join sign begin",
			"sign begin share undo", "check begin", "rename undo begin", "start_by join sign-abc begin-abc",
		},
		register.TermsEarlier: {
			"sign begin share", "sign begin mean join sign", "sign ceiling begin", "sign begin key",
			"start_by join sign-abc begin-abc postpone",
		},
		register.TermsUnsigned: {
			"share join begin", "share join sign-d begin", "sign-d share join begin", "depart begin share undo",
			"begin ceiling", "check share join begin february", "february share join begin",
			"check share join begin", "check depart begin share", "check-other begin", "sign-other split begin",
			"sign-ab ceiling join check begin undo",
		},
		register.TermsOther: {
			"ceiling join check begin", "ceiling join sign begin", "ceiling join sign begin undo",
			"start_by join postpone know3 sign-abc begin-abc", "postpone join sign-abc begin-abc start_by",
			"depart begin check share", "sign depart begin share join sign", "sign depart begin share undo",
			"depart begin february share join check", "sign-other begin", "sign begin sent key",
		},
	} {
		for _, story := range stories {
			t.Run(story, func(t *testing.T) {
				c := newRegisterFixture(t, "abcd")
				for step := range strings.FieldsSeq(story) {
					steps[step](c)
				}
				c.expectTerms(want, c.registers()...)
			})
		}
	}
}

// An export includes the members' signed month events only if it includes the terms. Otherwise,
// saved heads can supply the events.
func TestSignedTermsOfExports(t *testing.T) {
	for line, want := range map[string]string{
		"mean_score: 0.01\n": register.TermsUnsigned, ceilings: register.TermsAgreed,
	} {
		c, folder := newRegisterFixture(t, "abcd"), t.TempDir()
		c.changeTemplate(withLine(line)...)
		c.adoptTerms()
		c.sign("abcd", "")
		c.begin("abcd", 1)
		noError(t, os.Rename(c.export(), filepath.Join(folder, "run.rplog")))
		c.expectTerms(want, c.offline(folder))
		c.save(folder)
		c.expectTerms(register.TermsAgreed, c.offline(folder))
	}
}

// The terms apply even if the template's session name contains a second month or has a digit next
// to MONTH.
func TestTermsApplyUnderAnyAcceptedName(t *testing.T) {
	long.Gate(t)
	for _, name := range []string{"pilot-2025-10-MONTH", "v2MONTH", "MONTH1-2026-02"} {
		for _, suffix := range []string{"", "-try2"} {
			play := func(line, present, absent string) *monthFixture {
				c := newRegisterFixture(t, "abcd")
				c.changeTemplate(append(withLine(line), "run-MONTH", name)...)
				c.adoptTerms()
				c.terms.Session = c.terms.Session.Renamed(c.terms.Session.ID + suffix)
				c.sign(present, absent)
				c.play(present, present, 1, 1)
				return c
			}
			c := play(lowCeiling, "abcd", "")
			c.expectTerms(register.TermsOther, c.registers()...)
			c = play(startBy, "abc", "d")
			c.expectTerms(register.TermsAgreed, c.registers()...)
		}
	}
}

// If the members signed a limit of one run, a second run remains a deviation even if a later
// edition allows it.
func TestLaterEditionCannotAuthorizeSecondRun(t *testing.T) {
	for _, excuse := range []func(*monthFixture){(*monthFixture).repeat, func(c *monthFixture) { c.changeTemplate(withLine("max_runs: 2\n")...) }} {
		c := newRegisterFixture(t, "abc")
		c.claimRun()
		c.terms.Session = c.terms.Session.Renamed(attemptID + "-try2")
		c.claimRun()
		excuse(c)
		expectTexts(t, c.register(2).Deviations, "2 times")
	}
}

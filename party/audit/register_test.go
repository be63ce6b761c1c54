package audit

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus/mem"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/audit/internal/register"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

const registerTemplate = "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nkey_bits: 256\n" +
	"method: neighbourhood\nmin_amount: 1\nalert_share: 0.5\ndeadline: 20d after MONTH\n"

// toTheEnd is a round limit high enough to let any session finish.
const toTheEnd = 1 << 20

func newRegisterFixture(t *testing.T, members string) *monthFixture {
	c := newMonthFixture(t, members, "")
	c.invitation = new(config.Invitation)
	c.addEdition(config.Amendment{From: "2026-01", Consortium: c.consortium(members, 0),
		Servers: []string{"nats://127.0.0.1:1"}, Session: c.template()})
	c.adoptTerms()
	return c
}

func (c *monthFixture) template(changes ...string) string {
	return c.write([]byte(strings.NewReplacer(changes...).Replace(registerTemplate)))
}

// addEdition amends the invitation. The members ignore the new edition until adoptTerms is called.
func (c *monthFixture) addEdition(a config.Amendment) {
	var err error
	c.invitation, err = c.invitation.Amend(a)
	noError(c.T, err)
}

func (c *monthFixture) adoptTerms() {
	var err error
	c.terms, err = c.invitation.Terms("2026-01")
	noError(c.T, err)
}

// deviate makes the members use a session file that differs from the agreed template by the given
// old, new replacements.
func (c *monthFixture) deviate(changes ...string) {
	var err error
	c.terms.Session, err = config.LoadSession(c.template(append(changes, "MONTH", "2026-01")...))
	noError(c.T, err)
}

// auditAt returns an audit of the log RISK whose clock is set to the first day of month in 2026.
func (c *monthFixture) auditAt(month time.Month) *audit {
	a := c.logAudit()
	a.now = func() time.Time { return time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC) }
	a.replayer.now = a.now
	a.sources.first().logName, a.sources.first().log = "RISK", testbed.Timed(c.log)
	return a
}

func (c *monthFixture) register(month time.Month, folders ...string) *Register {
	a := c.auditAt(month)
	defer a.close()
	a.Evidence = folders
	list, err := a.listMonths(c.Context(), a.sources.first().known, time.Time{})
	noError(c.T, err)
	return list.Register
}

// offline builds the register as of 1 February from the evidence in folders, without the log.
func (c *monthFixture) offline(folders ...string) *Register {
	a := c.auditAt(2)
	defer a.close()
	known := a.sources.first().known
	a.sources.list, a.Evidence = nil, folders
	list, err := a.listMonths(c.Context(), known, time.Time{})
	noError(c.T, err)
	return list.Register
}

func (c *monthFixture) audited() *Session {
	r, err := c.auditAt(2).report(c.Context())
	noError(c.T, err)
	for _, text := range r.Sessions[0].Deviations {
		if !strings.Contains(r.Text(false), text) || !strings.Contains(string(r.HTML()), text) {
			c.Errorf("the report does not show %q", text)
		}
	}
	return r.Sessions[0]
}

func inState(state schema.MonthState) func(*schema.MonthEvent) {
	return func(e *schema.MonthEvent) { e.State = state }
}

// expectTexts checks that got and fragments have equal lengths and that each got[i] contains
// fragments[i].
func expectTexts(t *testing.T, got []string, fragments ...string) {
	t.Helper()
	if !slices.EqualFunc(got, fragments, strings.Contains) {
		t.Errorf("got %q, want %q", got, fragments)
	}
}

func TestRegisterComparesTerms(t *testing.T) {
	later := func(informed string, a func(*monthFixture) config.Amendment) func(*monthFixture) {
		return func(c *monthFixture) {
			c.sign("abc", "")
			c.addEdition(a(c))
			c.propose(informed, "", inState(schema.MonthChecked), func(e *schema.MonthEvent) { e.Edition = 2 })
		}
	}
	share := func(c *monthFixture) config.Amendment {
		return config.Amendment{From: "2026-01", Session: c.template("0.5", "0.1")}
	}
	log := func(*monthFixture) config.Amendment { return config.Amendment{From: "2026-01", Log: "NEXT"} }
	key := func(c *monthFixture) config.Amendment {
		old := c.ids['b']
		defer func() { c.ids['b'] = old }()
		c.ids['b'], _ = config.NewIdentity("b", config.Member, rand.NewChaCha8([32]byte{2}))
		return config.Amendment{From: "2026-01", Consortium: c.consortium("abc", 0)}
	}
	for name, test := range map[string]struct {
		before     func(*monthFixture)
		terms      string
		deviations []string
	}{
		"agreed": {func(*monthFixture) {}, register.TermsAgreed, nil},
		"other parameters": {func(c *monthFixture) { c.deviate("0.5", "0.9", "min_amount: 1", "min_amount: 2") },
			register.TermsOther,
			[]string{"min_amount is 2, but the terms specify 1", "alert_share is 0.9, but the terms specify 0.5"}},
		"a later edition":           {later("", share), register.TermsEarlier, nil},
		"which one liar claims":     {later("c", share), register.TermsEarlier, nil},
		"which the members knew":    {later("ab", share), register.TermsOther, []string{"alert_share is 0.5"}},
		"a log replaced afterwards": {later("", log), register.TermsEarlier, nil},
		"a log that was known as old": {later("ab", log), register.TermsOther,
			[]string{"log RISK, but the terms specify NEXT"}},
		"a retired key": {func(c *monthFixture) { c.addEdition(key(c)) }, register.TermsOther,
			[]string{"b signed with a retired key"}},
	} {
		t.Run(name, func(t *testing.T) {
			c, folder := newRegisterFixture(t, "abc"), t.TempDir()
			test.before(c)
			c.begin("abc", 1)
			noError(t, saveHeads(t.Context(), c.auditAt(2).replayer, filepath.Join(folder, "RISK.rpheads"), "RISK"))
			for _, r := range []*Register{c.register(2), c.offline(folder)} {
				expectTexts(t, r.Deviations, test.deviations...)
				if m := r.Months[0]; termsCell(m) != test.terms || m.Runs != 0 ||
					m.Sessions[0].Status != heads.StatusFailed {
					t.Error(r.Text(true))
				}
			}
			s := c.audited()
			expectTexts(t, s.Deviations, test.deviations...)
			if !s.Holds {
				t.Error(s.Problem)
			}
		})
	}
}

func TestRegisterCountsRuns(t *testing.T) {
	long.Test(t)
	c := newRegisterFixture(t, "abc")
	c.play("abc", "abc", 1, toTheEnd)
	c.repeat()
	c.sign("abc", "")
	c.play("abc", "abc", 1, toTheEnd)
	r := c.register(2)
	if m := r.Months[0]; r.Err() != nil || runsCell(m) != "2 of 2" || termsCell(m) != register.TermsAgreed ||
		releasedCell(m, "a") != "2" {
		t.Error(r.Text(true))
	}
	c.deviate("run-MONTH", "connectivity-test", "alert_share: 0.5", "max_runs: 3")
	c.play("abc", "abc", 1, toTheEnd)
	folder := t.TempDir()
	c.save(folder)
	for _, r := range []*Register{c.register(2, folder), c.offline(folder)} {
		m := r.Months[0]
		if r.Err() == nil || runsCell(m) != "3 of 2" || releasedCell(m, "a") != "≤4" ||
			m.Sessions[2].Status != heads.StatusResult ||
			!strings.Contains(fmt.Sprint(m.Sessions[2].Deviations), "alert_share") {
			t.Error(r.Text(true))
		}
		if !strings.HasPrefix(m.Sessions[1].Transcript, transcriptCell(m)) {
			t.Error("the row lacks the transcript of the agreed run")
		}
	}
	s := c.audited()
	expectTexts(t, s.OtherRuns, "run-2026-01-2", "connectivity-test")
	expectTexts(t, s.Deviations, "3 times")

	a := c.auditAt(2)
	var said []string
	a.Hooks.Progress = func(e client.Event) { said = append(said, e.Text) }
	files := []string{filepath.Join(folder, "agreed.rplog"), filepath.Join(folder, "other.rplog")}
	a.Month = "2026-01"
	noError(t, a.export(t.Context(), "run-2026-01-2", files[0], false))
	expectTexts(t, said[len(said)-1:], "run-2026-01, connectivity-test")
	noError(t, c.logAudit().export(t.Context(), "connectivity-test", files[1], false))
	for trusted, want := range map[string]string{
		c.write(c.invitation.Marshal()): "run-2026-01-2",
		"":                              "connectivity-test",
	} {
		a := newAudit(Options{Files: files, Consortium: trusted, Month: "2026-01"})
		noError(t, a.open(t.Context()))
		a.close()
		expectTexts(t, []string{a.Session}, want)
	}
	expectTexts(t, c.offline(folder).Notes, "for tests", ": run-2026-01.", "saved heads", "RISK")
}

// Records written by a single member can neither cause a deviation nor add months to the register.
func TestRegisterOfEmptyMonths(t *testing.T) {
	c := newRegisterFixture(t, "abc")
	c.propose("ab", "", inState(schema.MonthReady))
	c.propose("c", "", inState(schema.MonthDone))
	c.propose("c", "", func(e *schema.MonthEvent) { e.Month = "9999-01" })
	c.deviate("run-MONTH", "mine", "0.5", "0.9")
	c.play("c", "abc", 1, 1)
	noError(t, c.log.Append(t.Context(), "risk.junk.propagate.0.all.c.head", []byte("junk")))
	r := c.register(2)
	if m := r.Months[0]; r.Err() != nil || len(r.Months) != 1 || m.State != register.StateOpen ||
		fmt.Sprint(m.Ready) != "[a b]" {
		t.Error(r.Text(true))
	}
	c.addEdition(config.Amendment{From: "2026-03", Log: "NEXT"})
	c.propose("b", "", inState(schema.MonthDone))
	r = c.register(5)
	var states []string
	for _, m := range r.Months {
		states = append(states, m.State)
	}
	expectTexts(t, states, heads.StatusLost, register.StateMissed, register.StateUnknown, register.StateUnknown)
	expectTexts(t, r.Deviations, attemptID, "2026-02", "2026-03")

	a := c.auditAt(5)
	list, err := a.listMonths(t.Context(), a.sources.first().known, time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC))
	noError(t, err)
	r = list.Register
	if slices.ContainsFunc(r.Months, func(m *row) bool { return m.Month == "2026-02" }) {
		t.Error(r.Text(true))
	}
	expectTexts(t, append(r.Omitted, r.From, r.Until), "2026-02", "2026-03", "2026-01", "2026-04")
	expectTexts(t, []string{r.headline(), string(r.HTML())}, "2026-02, 2026-03", "alert_share 0.5")

	// Months after Until cause no deviations, but the notes still mention their sessions.
	until := func(month string) *Register {
		a := c.auditAt(5)
		a.Until = month
		list, err := a.listMonths(t.Context(), a.sources.first().known, time.Time{})
		noError(t, err)
		return list.Register
	}
	r = until("2026-02")
	expectTexts(t, append(r.Deviations, r.From, r.Until), attemptID, "2026-02", "2026-01", "2026-02")
	if r = until("2025-12"); len(r.Months) > 0 || !strings.Contains(fmt.Sprint(r.Notes), "mine") {
		t.Error(r.Text(true))
	}
}

func TestRegisterTotals(t *testing.T) {
	months := []*row{
		{Released: map[string]int{"a": 2, "b": 3}},
		{Released: map[string]int{"a": 4}, Absent: []string{"b"}},
		{Released: map[string]int{"a": 10}, AtMost: true},
		{State: register.StateUnknown},
	}
	for i, want := range []string{"2", "6", "≤16", "≤16+?"} {
		if got := totalOf(months[:i+1]).released("a"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestRegisterOfOtherRosters(t *testing.T) {
	c := newMonthFixture(t, "abcd", startBy)
	c.propose("abc", "d")
	c.begin("abc", 1)
	r := c.register(2)
	if e := r.Months[0].Sessions[0]; r.Err() != nil || e.Terms != register.TermsAgreed ||
		fmt.Sprint(e.Absent) != "[d]" {
		t.Error(r.Text(true))
	}
	c = newRegisterFixture(t, "abcd")
	c.play("abc", "abc", 1, 2)
	expectTexts(t, c.register(2).Deviations, "other members or keys", "ran without d")
}

func TestRegisterOfAFolder(t *testing.T) {
	c, folder := newRegisterFixture(t, "abc"), t.TempDir()
	c.begin("abc", 1)
	for _, name := range []string{"one.rplog", "COPY.RPLOG", "run.zip"} {
		noError(t, os.Rename(c.export(), filepath.Join(folder, name)))
	}
	r := c.offline(folder)
	if m := r.Months[0]; r.Err() != nil || m.Basis != register.BasisExports || len(m.Sessions) != 1 ||
		len(r.Sources) != 2 {
		t.Error(r.Text(true))
	}
	expectTexts(t, r.Notes, "run.zip", "Exports")
	expectTexts(t, c.register(2, folder).Deviations)

	c.log = mem.NewStore().Open(nil)
	c.deviate("run-MONTH", "trial", "covers: MONTH", "covers: <b>")
	c.play("abc", "abc", 1, 1)
	noError(t, os.WriteFile(filepath.Join(folder, "R&D.rpheads"), nil, 0o600))
	r = c.register(2, folder)
	expectTexts(t, r.Deviations, "R&D.rpheads", "RISK has lost", "trial: it covers no month")
	if text := strings.Join(strings.Fields(r.Text(false)), " "); !strings.Contains(text, r.Deviations[0]) {
		t.Error(text)
	}
	if !strings.Contains(string(r.HTML()), "R&amp;D") {
		t.Error("a file's name is not escaped")
	}
}

func TestOneBankAddsNoMissedMonth(t *testing.T) {
	c := newMonthFixture(t, "abc", "")
	c.invitation = new(config.Invitation)
	c.addEdition(config.Amendment{Consortium: c.consortium("abc", 0), Servers: []string{"nats://127.0.0.1:1"},
		Session: c.template()})
	c.adoptTerms()
	c.deviate("run-MONTH", "mine", "covers: MONTH", "covers: 2019-03")
	c.play("c", "abc", 1, 1)
	if r := c.register(2); r.Err() != nil || len(r.Months) != 1 || len(r.Outside) != 1 {
		t.Error(r.Text(true))
	}
}

func TestRegisterOfARepeat(t *testing.T) {
	long.Test(t)
	c, folder := newRegisterFixture(t, "abc"), t.TempDir()
	c.play("abc", "abc", 1, toTheEnd)
	c.addEdition(config.Amendment{Repeat: "2026-01"})
	c.adoptTerms()
	if r := c.register(2); r.Err() != nil || r.Months[0].State != register.StateOpen {
		t.Error(r.Text(true))
	}
	expired := time.Month(12*(time.Now().Year()-2025) + 3)
	expectTexts(t, c.register(expired).Months[0].Deviations, "run-2026-01-2")

	c.play("abc", "abc", 1, toTheEnd)
	noError(t, c.logAudit().export(t.Context(), "run-2026-01-2", filepath.Join(folder, "repeat.rplog"), false))
	expectTexts(t, c.offline(folder).Notes, "2026-01 was repeated", "for tests", "Exports")
}

func TestRegisterNotesDoubts(t *testing.T) {
	c := newRegisterFixture(t, "abc")
	c.deviate("20d", "21d")
	c.play("abc", "abc", 1, 1)
	e := c.register(2).Months[0].Sessions[0]
	expectTexts(t, e.Deviations, "deadline is 2026-02-22")
	expectTexts(t, e.Notes, "after its deadline")

	later := func(e *schema.MonthEvent) { e.Edition = 2 }
	c.propose("c", "", inState(schema.MonthChecked), later)
	expectTexts(t, c.register(2).Notes)
	c.propose("b", "", inState(schema.MonthChecked), later)
	expectTexts(t, c.register(3).Notes, "later edition", "restore")

	consent := schema.Note{Topic: schema.NoteRetire, Name: "RISK"}
	slot, data, err := client.TypedNote(c.ids['a'], c.terms.Consortium.Roster(), client.NoteSession(), consent)
	noError(t, err)
	noError(t, c.log.Append(t.Context(), slot.Subject(), data))
	expectTexts(t, c.register(2).Notes, "later edition", "2026-01")
}

package audit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/bus/jet"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

const (
	attemptID = "run-2026-01"
	startBy   = "start_by: 5d after MONTH\n"
	ceilings  = "max_accounts: {a: 2, b: 3, c: 4, d: 5}\n"
)

// monthFixture is a test consortium with one month on its log. Each member has a one-letter name
// and two accounts.
type monthFixture struct {
	*testing.T
	ids        map[rune]*config.Identity
	invitation *config.Invitation
	terms      config.Terms
	log        bus.Log
}

func newMonthFixture(t *testing.T, members, template string) *monthFixture {
	c := &monthFixture{T: t, ids: make(map[rune]*config.Identity), invitation: new(config.Invitation),
		log: mem.NewStore().Open(nil)}
	random := rand.NewChaCha8([32]byte{1})
	for _, name := range "o" + members {
		role := config.Member
		if name == 'o' {
			role = config.Operator
		}
		id, err := config.NewIdentity(string(name), role, random)
		noError(t, err)
		c.ids[name] = id
	}
	c.amend(members, template)
	return c
}

func (c *monthFixture) consortium(members string, threshold int) *config.Consortium {
	var publics []config.Public
	for _, name := range "o" + members {
		publics = append(publics, c.ids[name].Public())
	}
	consortium, err := config.NewConsortium(publics, threshold)
	noError(c.T, err)
	return consortium
}

func (c *monthFixture) write(data []byte) string {
	path := filepath.Join(c.TempDir(), "file")
	noError(c.T, os.WriteFile(path, data, 0o600))
	return path
}

func (c *monthFixture) amend(members, template string) {
	template += "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nkey_bits: 512\n" +
		"method: neighbourhood\nmin_amount: 1\nalert_share: 0.5\ngrace: 10m\n"
	var err error
	c.invitation, err = c.invitation.Amend(config.Amendment{From: "2026-01", Consortium: c.consortium(members, 0),
		Servers: []string{"nats://127.0.0.1:1"}, Session: c.write([]byte(template))})
	noError(c.T, err)
	c.terms, err = c.invitation.Terms("2026-01")
	noError(c.T, err)
}

// propose appends an event from each of signers and returns the last. Unless modified by changes,
// it is a MonthStarting event dated at the earliest time that allows starting without the absent
// members.
func (c *monthFixture) propose(signers, absent string, changes ...func(*schema.MonthEvent)) (last evidence.Event) {
	e := schema.MonthEvent{Month: "2026-01", State: schema.MonthStarting, Session: attemptID, Edition: 1,
		Terms: c.terms.Digest, Time: time.Date(2026, 2, 6, 0, 10, 0, 0, time.UTC).Unix()}
	for _, name := range absent {
		e.Absent |= 1 << (name - 'a')
	}
	for _, change := range changes {
		change(&e)
	}
	for _, name := range signers {
		slot, data, err := client.MonthEvent(c.ids[name], c.terms.Consortium.Roster(), e)
		noError(c.T, err)
		noError(c.T, c.log.Append(c.Context(), slot.Subject(), data))
		last = evidence.Event{Subject: slot.Subject(), Record: data}
	}
	return last
}

func oneSecondEarly(e *schema.MonthEvent) { e.Time-- }

// play runs players, a subset of the roster members, until they reach round or cannot continue.
// They do not enforce ceilings.
func (c *monthFixture) play(players, members string, threshold, round int) {
	consortium := c.consortium(members, threshold)
	log := partytest.NewLog(consortium.Roster()) // no replay: these tests audit the log themselves
	var readers []*partytest.Reader
	for _, name := range players {
		readers = append(readers, partytest.NewReader(log, c.machine(name, consortium)))
	}
	for moved := true; moved; {
		moved = false
		for _, r := range readers {
			if r.Machine.Number() < round {
				stepped, err := r.Step()
				noError(c.T, err)
				moved = moved || stepped
			}
		}
	}
	for _, subject := range log.Order {
		noError(c.T, c.log.Append(c.Context(), subject, log.Records[subject]))
	}
}

func (c *monthFixture) machine(name rune, consortium *config.Consortium) *party.Machine {
	roster := consortium.Roster()
	manifest, err := c.terms.Session.PropagateManifest(consortium, [32]byte{})
	noError(c.T, err)
	l, err := ledgertest.Read(propagate.Rules(manifest), string(name), roster.Names(),
		ledger.File{Name: "accounts", Data: []byte(testbed.MonthAccounts)},
		ledger.File{Name: "transactions", Data: []byte(testbed.MonthTransactions)})
	noError(c.T, err)
	m, err := propagate.NewMachine(propagate.Config{Manifest: manifest, Roster: roster, Ledger: l}, c.party(name))
	noError(c.T, err)
	return m
}

func (c *monthFixture) party(name rune) *party.Identity {
	id, err := c.ids[name].Party()
	noError(c.T, err)
	return id
}

// begin plays the first round and then has member a withdraw. This cheaply produces a session that
// passes verification.
func (c *monthFixture) begin(members string, threshold int) {
	c.play(members, members, threshold, 1)
	slot := party.Session{Proto: schema.Propagate, ID: attemptID}.HeadSlot(1, "a")
	transcript := schema.InitialTranscript(slot.Proto, slot.Session, c.consortium(members, 0).Roster())
	noError(c.T, c.log.Append(c.Context(), slot.Subject(), c.party('a').SignAbort(slot, transcript, "no", "")))
}

// logAudit returns an audit that reads the attempt directly from the log.
func (c *monthFixture) logAudit() *audit {
	known, err := config.ParseConsortium("invitation", c.invitation.Marshal())
	noError(c.T, err)
	a := newAudit(Options{Session: attemptID})
	a.replayer.partTimeout = time.Nanosecond
	a.sources.list = []*source{{name: "the log", reader: "audrey", known: known, consortium: known, compared: true,
		log: c.log}}
	return a
}

func (c *monthFixture) export() string {
	path := filepath.Join(c.TempDir(), "run.rplog")
	noError(c.T, c.logAudit().export(c.Context(), attemptID, path, false))
	return path
}

// reports audits the log, the export alone, and the export with the invitation. It checks that each
// audit's error matches want and returns the three reports.
func (c *monthFixture) reports(want error) []*Report {
	c.Helper()
	r, err := c.logAudit().report(c.Context())
	noError(c.T, err)
	reports := []*Report{r}
	for _, trusted := range []string{"", c.write(c.invitation.Marshal())} {
		r, err := Verify(c.Context(), Options{Files: []string{c.export()}, Consortium: trusted})
		if r == nil {
			c.Fatal(err)
		}
		reports = append(reports, r)
	}
	for i, r := range reports {
		if !errors.Is(r.err(), want) || (want == nil) != (r.Sessions[0].breach == "") {
			c.Errorf("report %d: %s", i, r.Verdict)
		}
	}
	a := c.logAudit()
	list, _, err := a.replayer.list(c.Context(), a.sources.first(), time.Time{})
	if err != nil || len(list) != 1 || list[0].Holds != (want == nil) {
		c.Errorf("listed: %v, %v", list, err)
	}
	return reports
}

// forge copies an export, applying change to its metadata, and returns the copy's path.
func (c *monthFixture) forge(from string, change func(*evidence.File)) string {
	f, err := evidence.Open(from, nil)
	noError(c.T, err)
	defer f.Log.Close()
	change(f)
	text, err := json.Marshal(f.Contents)
	noError(c.T, err)
	path := filepath.Join(c.TempDir(), "forged.rplog")
	w, err := archive.Create(path, []archive.Document{
		{Name: "consortium.yaml", Data: f.Consortium.Marshal()}, {Name: "evidence.json", Data: text}})
	noError(c.T, err)
	for _, r := range records(c.T, from) {
		noError(c.T, w.Add(r))
	}
	noError(c.T, w.Finish())
	return path
}

// A month that legitimately ran without one bank passes the audit, despite a later edition and
// conflicting records from one member and the absent bank.
func TestSubsetPassesAudit(t *testing.T) {
	long.Test(t)
	c := newMonthFixture(t, "abcd", startBy+ceilings)
	c.propose("a", "c", oneSecondEarly)
	c.propose("ac", "d")
	c.propose("abd", "c")
	c.propose("a", "c", oneSecondEarly)
	c.play("c", "abcd", 1, 1)
	c.play("abd", "abd", 1, 1<<20)
	c.amend("abcd", startBy+strings.Replace(ceilings, "2", "1", 1))
	c.propose("ac", "c")
	for _, r := range c.reports(nil) {
		s := r.Sessions[0]
		if sub := s.Subset; !slices.Equal(sub.Absent, []string{"c"}) || len(sub.Members) != 4 ||
			sub.Threshold != 1 || sub.Quorum != 3 || len(sub.Signed) != 3 || !sub.Signed["a"].Equal(sub.Earliest) {
			t.Errorf("%+v", sub)
		}
		if !maps.Equal(s.Ceilings, map[string]int{"a": 2, "b": 3, "d": 5}) || len(s.Alerts) != 3 ||
			r.Consortium.Fingerprint != c.terms.Consortium.Fingerprint() || len(s.doubts) != 1 ||
			strings.Contains(s.doubts[0], "latest edition") != r.Consortium.Compared {
			t.Errorf("%v, %v, %+v, %v", s.Ceilings, s.Alerts, r.Consortium, r.Warnings)
		}
		for _, text := range []string{r.Text(false), r.Text(true), string(r.HTML())} {
			if !strings.Contains(text, "ran without c") || !strings.Contains(text, "2 accounts announced, 5 agreed") {
				t.Error(text)
			}
		}
		s.Ceilings = nil
		if !strings.Contains(s.released(), "not verified") {
			t.Error(s.released())
		}
	}
}

func TestSubsetBreaksTerms(t *testing.T) {
	long.Test(t)
	for name, k := range map[string]struct {
		template, members, absent string
		threshold                 int
		change                    func(*schema.MonthEvent) // modifies member a's event
		want                      error
	}{
		"proper":            {"", "abcde", "f", 2, nil, nil},
		"lowered threshold": {"", "abcde", "f", 1, nil, ErrRefuted},
		"s < 2t+1":          {"", "abcd", "ef", 1, nil, ErrRefuted},
		"2s-n = t+1":        {"threshold: 1\n", "abcd", "ef", 1, nil, nil},
		"2s-n = t":          {"threshold: 1\n", "abc", "de", 1, nil, ErrRefuted},
		"a second early":    {"", "abc", "d", 1, oneSecondEarly, ErrRefuted},
		"only ready": {"", "abc", "d", 1,
			func(e *schema.MonthEvent) { e.State, e.Absent = schema.MonthReady, 0 }, ErrRefuted},
		"another roster": {"", "abc", "d", 1, func(e *schema.MonthEvent) { e.Absent = 2 }, ErrRefuted},
	} {
		t.Run(name, func(t *testing.T) {
			c := newMonthFixture(t, k.members+k.absent, startBy+k.template)
			c.propose(k.members[1:], k.absent)
			if k.change == nil {
				k.change = func(*schema.MonthEvent) {}
			}
			c.propose("a", k.absent, k.change)
			c.begin(k.members, k.threshold)
			c.reports(k.want)
		})
	}
}

func TestForgedTerms(t *testing.T) {
	c := newMonthFixture(t, "abcd", startBy+ceilings)
	c.propose("abc", "d")
	c.begin("abc", 1)
	file, invitation := c.export(), c.write(c.invitation.Marshal())
	other := newMonthFixture(t, "abcd", startBy)
	resign := func(change func(*schema.MonthEvent)) func(*evidence.File) {
		return func(f *evidence.File) { f.Terms.Events[0] = c.propose("a", "d", change) }
	}
	for name, change := range map[string]func(*evidence.File){
		"earlier start_by":   func(f *evidence.File) { f.Terms.StartBy-- },
		"start_by overflows": func(f *evidence.File) { f.Terms.StartBy = 1 << 62 },
		"higher ceiling":     func(f *evidence.File) { f.Terms.Ceilings["a"]++ },
		"no manifest":        func(f *evidence.File) { f.Terms.Manifest = nil },
		"swapped terms":      func(f *evidence.File) { f.Terms.Excerpt = other.terms.Excerpt() },
		"no terms":           func(f *evidence.File) { f.Terms = nil },
		"downgraded":         func(f *evidence.File) { f.Version, f.Terms = 1, nil },
		"smaller consortium": func(f *evidence.File) { f.Consortium = f.Month.Present },
		"nobody absent":      func(f *evidence.File) { f.Terms.Absent = 0 },
		"another absent":     func(f *evidence.File) { f.Terms.Absent = 1 },
		"all absent":         func(f *evidence.File) { f.Terms.Absent = 15 },
		"a stranger absent":  func(f *evidence.File) { f.Terms.Absent |= 16 },
		"no sessions":        func(f *evidence.File) { f.Sessions = nil },
		"no events":          func(f *evidence.File) { f.Terms.Events = nil },
		"an event twice":     func(f *evidence.File) { f.Terms.Events[0] = f.Terms.Events[1] },
		"the absent's event": func(f *evidence.File) { f.Terms.Events[0] = c.propose("d", "d") },
		"a part as an event": func(f *evidence.File) { f.Terms.Events[0].Subject = "risk.x.keygen.0.all.a.0" },
		"forged event":       func(f *evidence.File) { f.Terms.Events[0].Record[10]++ },
		"another attempt":    resign(func(e *schema.MonthEvent) { e.Session += "-try2" }),
		"another month":      resign(func(e *schema.MonthEvent) { e.Month = "2026-02" }),
		"other terms":        resign(func(e *schema.MonthEvent) { e.Terms[0]++ }),
	} {
		forged := c.forge(file, change)
		for _, o := range []Options{{Files: []string{forged}}, {Files: []string{file, forged}},
			{Files: []string{forged}, Consortium: invitation}} {
			if _, err := Verify(t.Context(), o); !errors.Is(err, ErrRefuted) {
				t.Errorf("%s, %d files: %v", name, len(o.Files), err)
			}
		}
	}

	// A file that presents the participating banks as the whole consortium passes on its own, but
	// shows a different fingerprint.
	posing := c.forge(file, func(f *evidence.File) {
		f.Version, f.Terms = 1, nil
		f.Consortium = f.Month.Present
	})
	r, err := Verify(t.Context(), Options{Files: []string{posing}})
	if err != nil || r.Consortium.Fingerprint == c.terms.Consortium.Fingerprint() {
		t.Errorf("%+v, %v", r, err)
	}
	for _, k := range []struct {
		file, trusted string
		want          error
	}{
		{posing, invitation, ErrRefuted},
		{file, c.write(other.invitation.Marshal()), ErrRefuted},
		{c.forge(file, func(*evidence.File) {}), c.write(c.terms.Consortium.Marshal()), nil},
	} {
		_, err := Verify(t.Context(), Options{Files: []string{k.file}, Consortium: k.trusted})
		if !errors.Is(err, k.want) {
			t.Errorf("%v, want %v", err, k.want)
		}
	}
}

func TestCeilings(t *testing.T) {
	long.Test(t)
	low := strings.Replace(ceilings, "2", "1", 1)
	for name, k := range map[string]struct {
		template, signers, later string
		ceiling, version         int // a's ceiling according to the export; the export's format version
		want                     error
	}{
		"none":                    {startBy, "abcd", "", 0, 1, nil},
		"common":                  {"max_accounts: 7\n", "abcd", "", 7, 1, nil},
		"reached":                 {ceilings, "abcd", "", 2, 2, nil},
		"a member signs no event": {ceilings, "bcd", "", 2, 2, nil},
		"exceeded":                {low, "bcd", "", 1, 2, ErrRefuted},
		"raised afterwards":       {low, "abcd", ceilings, 1, 2, ErrRefuted},
		"lowered afterwards":      {ceilings, "abcd", low, 2, 2, nil},
		"added, without events":   {"", "", low, 0, 1, nil},
		"only a liar signs":       {ceilings, "a", "", 0, 1, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := newMonthFixture(t, "abcd", k.template)
			c.propose(k.signers, "")
			c.begin("abcd", 1)
			if k.later != "" {
				c.amend("abcd", k.later)
				c.propose("abcd", "")
			}
			if s := c.reports(k.want)[1].Sessions[0]; s.Ceilings["a"] != k.ceiling || s.Subset != nil {
				t.Errorf("%v, %v", s.Ceilings, s.Subset)
			}
			forged := c.forge(c.export(), func(f *evidence.File) {
				if f.Version != k.version || bytes.Contains(f.Log.Document("evidence.json"), []byte("nats:")) {
					t.Errorf("%s", f.Log.Document("evidence.json"))
				}
				f.Version = 2
				f.Terms = cmp.Or(f.Terms, &evidence.Terms{Excerpt: c.terms.Excerpt()})
				f.Terms.Ceilings = map[string]int{"a": 99}
			})
			if _, err := Verify(t.Context(), Options{Files: []string{forged}}); !errors.Is(err, ErrRefuted) {
				t.Errorf("a forged ceiling: %v", err)
			}
		})
	}
}

// An audit that follows a session started by a single bank switches rosters when the other banks
// start without it.
func TestFollowSubset(t *testing.T) {
	c := newMonthFixture(t, "abcdef", startBy+"threshold: 1\n")
	c.play("f", "abcdef", 1, 1)
	a := c.logAudit()
	a.Follow = true
	calls := 0
	a.replayer.trace.Follow = func(ctx context.Context, tracker *session.Tracker, _ func() (jet.Outage, bool)) error {
		calls++
		if calls == 1 {
			c.propose("abcd", "ef")
			c.begin("abcd", 1)
		}
		return tracker.Follow(ctx, a.replayer.logger, nil, nil)
	}
	r, err := a.report(t.Context())
	if err != nil || !r.Holds || calls != 2 {
		t.Errorf("%v after %d calls", err, calls)
	}
}

// Any t+1 banks, where t is the threshold, can sign made-up terms. Only the invitation proves that
// all members agreed to them.
func TestTermsThatASubsetMadeUp(t *testing.T) {
	long.NoRace(t)
	c := newMonthFixture(t, "abcde", "")
	consortium, invitation := c.write(c.terms.Consortium.Marshal()), c.write(c.invitation.Marshal())
	c.amend("abcde", startBy+"threshold: 1\n")
	c.propose("abcd", "e")
	c.begin("abcd", 1)
	files := []string{c.export()}
	r, err := Verify(t.Context(), Options{Files: files, Consortium: consortium})
	noError(t, err)
	if doubts := r.Sessions[0].doubts; len(doubts) != 2 || !slices.Contains(r.Warnings, doubts[1]) {
		t.Errorf("%q", r.Warnings)
	}
	if _, err := Verify(t.Context(), Options{Files: files, Consortium: invitation}); !errors.Is(err, ErrRefuted) {
		t.Error(err)
	}
}

// An export stripped of its terms could belong to an edition that had no ceilings, so exceeding a
// ceiling causes only a warning.
func TestStrippedCeilingsCauseWarning(t *testing.T) {
	long.NoRace(t)
	c := newMonthFixture(t, "abcd", startBy)
	c.amend("abcd", startBy+strings.Replace(ceilings, "2", "1", 1))
	c.propose("abcd", "")
	c.begin("abcd", 1)
	stripped := c.forge(c.export(), func(f *evidence.File) { f.Terms, f.Version = nil, 1 })
	r, err := Verify(t.Context(), Options{Files: []string{stripped}, Consortium: c.write(c.invitation.Marshal())})
	noError(t, err)
	if doubts := r.Sessions[0].doubts; len(doubts) != 2 || !strings.Contains(doubts[1], "ceiling is 1") {
		t.Errorf("%q", r.Warnings)
	}
}

package audit

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
	"riskprop/schema"
)

// However a session is disrupted, an honest bank passes the audit, which reproduces any scores that
// the bank received.
func TestHonestBankPassesAudit(t *testing.T) {
	const open = 6
	for name, c := range map[string]struct {
		play   func(s *fixture)
		scores bool
	}{
		"another bank is excluded": {func(s *fixture) {
			s.BeginRun()
			s.Play(testbed.Everybody(open))
			s.Play(map[string]int{"bob": 0})
			s.Settle("alice", "charlie")
			s.Play(map[string]int{"bob": 0})
		}, true},
		"alice is excluded and comes back": {func(s *fixture) {
			s.BeginRun()
			s.Play(testbed.Everybody(open))
			s.Play(map[string]int{"alice": 0})
			s.Settle("bob", "charlie")
			s.Play(map[string]int{"alice": 0})
			s.Play(nil)
		}, true},
		"another bank leaves": {func(s *fixture) {
			s.BeginRun()
			s.Play(testbed.Everybody(open))
			s.Abort("charlie", "alice", "the scores are wrong")
			s.Play(map[string]int{"charlie": 0})
		}, true},
		"alice ends the session": {func(s *fixture) {
			s.BeginRun()
			s.Play(testbed.Everybody(2))
			s.Abort("alice", "", "the deadline has passed")
		}, false},
		"noise under the name of alice": {func(s *fixture) {
			s.put("risk.run-2026.propagate.3.all.alice.7", "noise")
			s.put("risk.run-2026.propagate.900.all.alice.head", "noise")
			s.BeginRun()
			s.Play(nil)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.BeginKeys()
			s.Play(nil)
			c.play(s)
			text, err := run(t, request{File: []string{s.export("alice.rplog", "alice")}, As: "alice", Config: "alice.yaml"})
			if err != nil || strings.Contains(text, "It produced scores for 1 account;") != c.scores {
				t.Errorf("%v in %s", err, text)
			}
		})
	}
}

// stepUntil advances the named member until the log has a record at subject.
func (s *fixture) stepUntil(name, subject string) {
	s.T.Helper()
	for s.Log.Records[subject] == nil {
		if stepped, err := s.Reader(name).Step(); !stepped || err != nil {
			s.T.Fatalf("%s does not come to %s: %v", name, subject, err)
		}
	}
}

// put writes text directly to the log under subject.
func (s *fixture) put(subject, text string) {
	s.T.Helper()
	if err := s.Log.Put(subject, []byte(text)); err != nil {
		s.T.Fatal(err)
	}
}

// A bank that is stopped between signing its withheld parts and publishing them has not violated
// the protocol.
func TestStopBeforePublishingWithheldParts(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Until("moduli")
	number := s.Reader("alice").Machine.Number()
	head := schema.Slot{Session: "keys-2026", Proto: schema.Keygen, Round: number, To: schema.All, From: "alice", Part: schema.HeadPart}
	s.stepUntil("alice", head.Subject())
	s.Play(map[string]int{"alice": 0})
	s.Abort("bob", "", "the deadline has passed")
	text, err := run(t, request{File: []string{s.export("alice.rplog", "alice")}, As: "alice", Config: "alice.yaml"})
	if err != nil || !strings.Contains(text, "bob ended the session in round") {
		t.Errorf("%v in %s", err, text)
	}
}

// If a member signs parts but never writes them, and the recipients abort, each recipient's export
// passes verification.
func TestSignedPartsNeverWritten(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Play(testbed.Everybody(2))
	s.Log.Order = slices.DeleteFunc(s.Log.Order, func(subject string) bool {
		return strings.HasPrefix(subject, "risk.keys-2026.keygen.1.") && strings.HasSuffix(subject, ".bob.0")
	})
	s.Abort("charlie", "", "the log does not hold what bob has signed")
	s.Abort("alice", "", "the log does not hold what bob has signed")
	for _, reader := range []string{"alice", "charlie", "audrey"} {
		text, err := run(t, request{File: []string{s.export(reader+".rplog", reader)}})
		if err != nil || (reader != "audrey" && !strings.Contains(text, "is missing, although its sender signed it")) {
			t.Errorf("%s: %v in %s", reader, err, text)
		}
	}
	if text, err := run(t, request{File: []string{"alice.rplog"}, As: "alice", Config: "alice.yaml"}); err != nil {
		t.Errorf("%v in %s", err, text)
	}
}

// An excluded member cannot make the session fail verification by publishing a late head that does
// not match its parts.
func TestLateHead(t *testing.T) {
	s := newFixture(t)
	playLateHead(s)
	for _, reader := range []string{"audrey", "bob"} {
		text, err := run(t, request{File: []string{s.export(reader+".rplog", reader)}})
		if err != nil || !strings.Contains(text, "differs from what its sender signed") {
			t.Errorf("%s: %v in %s", reader, err, text)
		}
	}
}

// playLateHead plays a session that excludes bob. His head arrives too late, and his parts differ
// from the ones it lists.
func playLateHead(s *fixture) {
	s.BeginKeys()
	s.Play(nil)
	s.BeginRun()
	s.Play(testbed.Everybody(6))
	s.stepUntil("bob", "risk.run-2026.propagate.6.bob.bob.0")
	s.Play(map[string]int{"bob": 0})
	s.Settle("alice", "charlie")
	s.stepUntil("bob", "risk.run-2026.propagate.6.all.bob.head")
	s.Play(map[string]int{"bob": 0})
	for subject := range s.Log.Records {
		if strings.HasPrefix(subject, "risk.run-2026.propagate.6.") && strings.Contains(subject, ".bob.0") {
			s.Log.Records[subject] = []byte("something else")
		}
	}
}

// A single member cannot disrupt the audit of a propagation by starting a key generation with the
// same ID.
func TestSessionIDSquatting(t *testing.T) {
	s := finishedFixture(t)
	other := testbed.NewSessions(t)
	other.BeginKeys()
	other.Play(testbed.Everybody(1))
	found := 0
	for subject, record := range other.Log.Records {
		if strings.Contains(subject, ".0.all.bob.") {
			found++
			s.put(strings.Replace(subject, "keys-2026", "run-2026", 1), string(record))
		}
	}
	if found == 0 {
		t.Fatal("bob has sent nothing")
	}
	s.put("risk.run-2026.keygen.0.all.charlie.0", "no manifest")
	sessions, err := session.Find(t.Context(), s.Store().Open(nil), s.Consortium.Roster(), "run-2026")
	if err != nil || len(sessions) != 1 || sessions[0].Proto != schema.Propagate {
		t.Errorf("%v, %v", sessions, err)
	}
}

// A former consortium's session is recognized as such even if its threshold is too high for the
// current consortium.
func TestLargerConsortium(t *testing.T) {
	s := newFixture(t)
	s.Alter = altering("alice", "agree", party.Everybody, func(data []byte) []byte {
		manifest, err := keygen.ReadManifest(data)
		if err != nil {
			t.Fatal(err)
		}
		rest := len(data) - len(schema.Encode(manifest))
		manifest.Roster, manifest.Threshold = [32]byte{}, 2
		return append(data[:rest], schema.Encode(manifest)...)
	})
	s.BeginKeys()
	s.Play(map[string]int{"alice": 1, "bob": 0, "charlie": 0})
	_, err := session.Find(t.Context(), s.Store().Open(nil), s.Consortium.Roster(), "keys-2026")
	if err == nil || !strings.Contains(err.Error(), "keys-2026 began with other members or keys") {
		t.Error(err)
	}
}

// A member's malformed first round neither prevents other sessions from being listed nor injects
// terminal escape sequences into the list.
func TestListWithMalformedFirstRound(t *testing.T) {
	const hostile = "\x1b[2J"
	for name, begin := range map[string]func(s *fixture){
		"a page that is not there": func(s *fixture) {
			s.PerPage = map[string]int{"alice": 1}
			s.BeginRun()
			s.Play(map[string]int{"alice": 1, "bob": 0, "charlie": 0})
			s.Log.Order = slices.DeleteFunc(s.Log.Order, func(subject string) bool { return subject == "risk.run-2026.propagate.0-1.all.alice.head" })
		},
		"an invalid manifest": func(s *fixture) {
			s.Alter = altering("alice", "agree", party.Everybody, func(data []byte) []byte {
				a, err := schema.Decode[schema.Announcement](data, len(data))
				if err != nil {
					t.Fatal(err)
				}
				a.Manifest.KeySession, a.Manifest.Covers = hostile, hostile
				return schema.Encode(a)
			})
			s.BeginRun()
			s.Play(map[string]int{"alice": 1, "bob": 0, "charlie": 0})
		},
	} {
		s := newFixture(t)
		s.BeginKeys()
		s.Play(nil)
		begin(s)
		log := &source{consortium: s.Consortium, log: s.Store().Open(nil)}
		a := newAudit(Options{})
		a.replayer.partTimeout, a.sources.list = time.Millisecond, []*source{log}
		list, _, err := a.replayer.list(t.Context(), log, time.Time{})
		if text := sessionTable(nil, list); err != nil || !strings.Contains(text, "a key was generated") || strings.Contains(text, hostile) {
			t.Errorf("%s: %v in %q", name, err, text)
		}
	}
}

// Renewing a bank's server credentials does not change its signing key, so exports from before and
// after the renewal can be audited together.
func TestRenewedAccess(t *testing.T) {
	s := finishedFixture(t)
	before := s.export("before.rplog", "audrey")
	ids, _ := testbed.KnownIdentities(t)
	ids[1].Renew()
	var publics []config.Public
	for _, id := range ids {
		publics = append(publics, id.Public())
	}
	var err error
	if s.Consortium, err = config.NewConsortium(publics, 0); err != nil {
		t.Fatal(err)
	}
	after := s.export("after.rplog", "audrey")
	s.write("renewed.yaml", string(s.Consortium.Marshal()))
	for _, consortium := range []string{"", "consortium.yaml", "renewed.yaml"} {
		text, err := run(t, request{File: []string{before, after}, Consortium: consortium})
		lacksFingerprint := consortium == "renewed.yaml" &&
			!strings.Contains(text, "Consortium: "+s.Consortium.Fingerprint())
		if err != nil || lacksFingerprint {
			t.Errorf("%q: %v in %s", consortium, err, text)
		}
	}
}

// The report covers the bank's scores even if the key generation's file is given last.
func TestFilesInAnyOrder(t *testing.T) {
	s := finishedFixture(t)
	keys, run2 := s.exportOnly("keys.rplog", "alice", s.sessions()[0]), s.exportOnly("run.rplog", "alice", s.sessions()[1])
	for _, files := range [][]string{{keys, run2}, {run2, keys}} {
		text, err := run(t, request{File: files, As: "alice", Config: "alice.yaml", All: true})
		if err != nil || !strings.Contains(text, "It produced scores for 1 account;") || !strings.Contains(text, "Transactions with bob: 1 counted.") {
			t.Errorf("%v: %v in %s", files, err, text)
		}
	}
}

// A bank's data and scores belong to one propagation, so --session is required if there are
// several.
func TestSeveralRuns(t *testing.T) {
	r := &Report{Sessions: []*Session{{Protocol: schema.Propagate, Bank: &Bank{}}, {Protocol: schema.Propagate, Bank: &Bank{Difference: "other data"}}}}
	if err := new(audit).checkReplayOptions(r); err == nil || !strings.Contains(err.Error(), "--session") {
		t.Error(err)
	}
}

// If the bank's data have changed since the session, the audit reports the first changed row, where
// it can identify one.
func TestChangedData(t *testing.T) {
	const accounts, transactions = "id,risk_score\nx,0.5\n", "id_source,bank_source,id_destination,bank_destination,amount\nx,alice,x,bob,10\n"
	path := finishedFixture(t).export("alice.rplog", "alice")
	for name, c := range map[string]struct{ accounts, transactions, want string }{
		"a score":             {"id,risk_score\nx,0.25\n", transactions, `other/accounts.csv:2: the score of "x" is 0.25, but was 0.500000000 in the session`},
		"an account more":     {accounts + "y,0\n", transactions, "accounts.csv has 2 accounts, but had 1 in the session"},
		"another id":          {accounts, transactions + "x,alice,x,alice,1\n", "the log does not show which"},
		"from outside":        {accounts, transactions + "y,other,x,alice,1\n", "or from a non-participating bank"},
		"an amount":           {accounts, strings.Replace(transactions, "10", "11", 1), `other/transactions.csv:2: what "x" at alice paid to "x" at bob in period 0 had a different total in the session`},
		"a transaction more":  {accounts, transactions + "x,alice,y,bob,1\n", `other/transactions.csv:3: what "x" at alice paid to "y" at bob in period 0 has been added since the session`},
		"a transaction fewer": {accounts, strings.Replace(transactions, "x,alice,x,bob,10\n", "", 1), "transactions with other banks have been removed since the session"},
	} {
		for file, text := range map[string]string{"accounts.csv": c.accounts, "transactions.csv": c.transactions} {
			if err := errors.Join(os.MkdirAll("other", 0o700), os.WriteFile("other/"+file, []byte(text), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		text, err := run(t, request{File: []string{path}, As: "alice", Config: "alice.yaml", Data: "other"})
		if !errors.Is(err, ErrRefuted) || !strings.Contains(text, "the data differ from what alice used in the session: ") || !strings.Contains(text, c.want) {
			t.Errorf("%s: %v in %s", name, err, text)
		}
	}
}

// If the bank's data are invalid or cannot be located, the audit stops with an error instead of
// giving a verdict on the bank.
func TestUnusableData(t *testing.T) {
	s := finishedFixture(t)
	files := []string{s.export("alice.rplog", "alice")}
	s.write("data/accounts.csv", "id,risk_score\nx,high\n")
	// The session has no month, so monthly.yaml names no folder. The files in the working directory
	// must not be read instead.
	text, err := os.ReadFile("alice.yaml")
	noError(t, err)
	s.write("monthly.yaml", strings.Replace(string(text), "data: data", "data: data/MONTH", 1))
	s.write("accounts.csv", testbed.MonthAccounts)
	s.write("transactions.csv", testbed.MonthTransactions)
	for _, path := range []string{"alice.yaml", "monthly.yaml"} {
		r, err := Verify(t.Context(), Options{Files: files, As: "alice", Config: path})
		if r != nil || err == nil || errors.Is(err, ErrRefuted) {
			t.Errorf("%s: report %t, error %v; want only an error other than ErrRefuted", path, r != nil, err)
		}
	}
}

// A member cannot make a finished session fail verification by appending a page that is not chained
// to any of its heads.
func TestLatePage(t *testing.T) {
	s := finishedFixture(t)
	other := testbed.NewSessions(t)
	other.PerPage = map[string]int{"bob": 1}
	other.BeginKeys()
	other.Play(testbed.Everybody(3))
	const page = "risk.keys-2026.keygen.2-1.all.bob.head"
	s.put(page, string(other.Log.Records[page]))
	text, err := run(t, request{File: []string{s.export("alice.rplog", "alice")}, As: "alice", Config: "alice.yaml"})
	if err != nil || !strings.Contains(text, page+") is ignored") {
		t.Errorf("%v in %s", err, text)
	}
}

// A head published after its sender left the session is treated as late, so its missing parts do
// not fail the audit.
func TestHeadAfterLeaving(t *testing.T) {
	const head = "risk.run-2026.propagate.6.all.bob.head"
	late := finishedFixture(t).Log.Records[head]
	s := newFixture(t)
	s.BeginKeys()
	s.Play(nil)
	s.BeginRun()
	s.Until("open")
	s.Abort("bob", "", "the deadline has passed")
	s.Play(map[string]int{"bob": 0})
	s.put(head, string(late))
	text, err := run(t, request{File: []string{s.export("bob.rplog", "bob")}})
	if err != nil || !strings.Contains(text, "is missing, although its sender signed it") {
		t.Errorf("%v in %s", err, text)
	}
}

// Changed data are detected even if the session was aborted before the bank wrote its own scores to
// the log.
func TestChangedDataWithoutScores(t *testing.T) {
	for _, ender := range []string{"alice", "bob"} {
		s := newFixture(t)
		s.BeginKeys()
		s.Play(nil)
		s.BeginRun()
		s.Play(testbed.Everybody(1))
		s.Abort(ender, "", "the deadline has passed")
		s.write("data/accounts.csv", "id,risk_score\nx,0.25\n")
		checkRefuted(t, request{File: []string{s.export("alice.rplog", "alice")}, As: "alice", Config: "alice.yaml"},
			"the data differ from what alice used in the session: the log has no scores")
	}
}

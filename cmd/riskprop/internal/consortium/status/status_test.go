package status

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	lookup "riskprop/party/session"

	"github.com/cockroachdb/datadriven"

	"riskprop/bus/mem"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// TestStories runs the scripts in testdata and compares the status output with their expected text.
// Identities, clock and log are deterministic. After changing the output, regenerate the scripts
// and review the diff:
//
//	go test ./cmd/riskprop/internal/consortium/status -run Stories -rewrite
//
// The commands are:
//
//	begin keygen | propagate       start the session at all members
//	play [alice= bob= charlie=]    advance all members; named ones stop at the given round
//	until <round>                  advance all members until alice reaches the named round
//	settle <names>                 the named members vote to continue without the missing ones
//	abort <name> blames= reason=   the member aborts
//	split <name>                   the member signs a diverging transcript
//	clock <seconds>                set the time since the last record (default 10)
//	status keygen | propagate [all]
func TestStories(t *testing.T) {
	paths, err := filepath.Glob("testdata/*")
	paths = slices.DeleteFunc(paths, func(path string) bool { return filepath.Ext(path) == ".txtar" })
	if err != nil || len(paths) != 6 {
		t.Fatal(paths, err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			s := newSessions(t)
			datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
				s.T = t
				return s.command(d)
			})
		})
	}
}

// command executes one script command and returns its output.
func (s *sessions) command(d *datadriven.TestData) string {
	s.T.Helper()
	first := ""
	if len(d.CmdArgs) > 0 {
		first = d.CmdArgs[0].Key
	}
	switch d.Cmd {
	case "begin":
		map[string]func(){schema.Keygen: s.BeginKeys, schema.Propagate: s.BeginRun}[first]()
	case "play":
		limits := make(map[string]int)
		for _, arg := range d.CmdArgs {
			var round int
			arg.Scan(s.T, 0, &round)
			limits[arg.Key] = round
		}
		s.Play(limits)
	case "until":
		s.Until(first)
	case "settle":
		for _, arg := range d.CmdArgs {
			s.Settle(arg.Key)
		}
	case "abort":
		var blames, reason string
		d.MaybeScanArgs(s.T, "blames", &blames)
		d.ScanArgs(s.T, "reason", &reason)
		s.Abort(first, blames, strings.ReplaceAll(reason, "_", " "))
	case "split":
		s.Split(first)
	case "clock":
		seconds := 0
		if _, err := fmt.Sscan(first, &seconds); err != nil {
			s.T.Fatal(err)
		}
		s.elapsed = time.Duration(seconds) * time.Second
	case "status":
		session := s.Keys()
		if first == schema.Propagate {
			session = s.Run()
		}
		return s.show(session, Options{All: d.HasArg("all")})
	default:
		d.Fatalf(s.T, "unknown command %s", d.Cmd)
	}
	return "ok"
}

// TestJSON checks the JSON field names, and that the rounds' byte counts add up to the session's
// size on the log.
func TestJSON(t *testing.T) {
	s := afterKeygen(t)
	s.BeginRun()
	s.Play(map[string]int{"bob": 3})
	text := s.show(s.Run(), Options{Format: ui.Format{JSON: true}})
	for _, want := range []string{
		`{"session":"run-2026","protocol":"propagate","members":["alice","bob","charlie"],"state":"running",`,
		`"state":"running","round":3,"name":"scores.1.0","awaited":["bob"],"since":"2026-`, `,"waited_seconds":`,
		`,"deadline":"2026-12-31T18:00:00Z","estimate":{"note":"`, `"rounds_left":4,"mean_seconds":`,
		`"rounds":[{"round":0,"name":"agree","heads":[{"member":"alice","time":"2026-12-30T12:`, `","parts":3,"bytes":`,
		`"spread_seconds":`, `"took_seconds":`, `"awaited":["bob"],"parts":`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
	if strings.Count(text, "\n") != 1 {
		t.Error("more than one line")
	}
	bytes := int64(0)
	for subject, data := range s.Log.Records {
		slot, err := schema.ParseSubject(subject)
		if err != nil {
			t.Fatal(err)
		}
		if slot.Session == "run-2026" {
			bytes += int64(len(data))
		}
	}
	for _, r := range s.report(s.Run()).Rounds {
		bytes -= r.Bytes
	}
	if bytes != 0 {
		t.Errorf("%d bytes on the log are missing", bytes)
	}
	silent := newSessions(t).show(s.Keys(), Options{Format: ui.Format{JSON: true}})
	if !strings.Contains(silent, `"state":"silent","round":0,"name":"agree","awaited":[],"rounds":[],`) {
		t.Error(silent)
	}
}

// status ignores unsigned records and heads far ahead of the current round.
func TestStrayRecordsAreIgnored(t *testing.T) {
	s := newSessions(t)
	s.BeginKeys()
	s.Play(testbed.Everybody(2))
	want := s.show(s.Keys(), Options{})
	early := s.Log.Records["risk.keys-2026.keygen.0.all.bob.head"]
	for round, data := range map[int][]byte{2: []byte("garbage"), 7: early} {
		slot := schema.Slot{
			Session: "keys-2026", Proto: schema.Keygen, Round: round, To: schema.All, From: "bob", Part: schema.HeadPart,
		}
		if err := s.Log.Put(slot.Subject(), data); err != nil {
			t.Fatal(err)
		}
	}
	s.elapsed = 8 * time.Second
	if got := s.show(s.Keys(), Options{}); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

// TestMissingPart checks that a session is reported as failed if a part listed in a head is missing
// from the log.
func TestMissingPart(t *testing.T) {
	s := newSessions(t)
	s.BeginKeys()
	s.Play(testbed.Everybody(1))
	missing := "risk.keys-2026.keygen.0.all.charlie.0"
	s.Log.Order = slices.DeleteFunc(s.Log.Order, func(subject string) bool { return subject == missing })
	got := s.report(s.Keys())
	if got.State != lookup.Failed || !strings.Contains(got.Reason, missing) || len(got.Awaited) > 0 {
		t.Errorf("%+v", got)
	}
}

// TestBrokenLog checks that a log read error is returned instead of being treated as the end of the
// session.
func TestBrokenLog(t *testing.T) {
	s := afterKeygen(t)
	s.BeginRun()
	s.Play(nil)
	for _, op := range []mem.Op{mem.Get, mem.Deliver} {
		for _, subject := range []string{
			"risk.keys-2026.keygen.0.all.alice.", "risk.keys-2026.keygen.3.all.", "risk.run-2026.propagate.5.all.",
		} {
			s.hook = func(step mem.Step) error {
				if step.Op == op && strings.HasPrefix(step.Subject, subject) {
					return testbed.ErrBroken
				}
				return nil
			}
			text, err := s.tryShow(t.Context(), s.Run(), Options{})
			if !errors.Is(err, testbed.ErrBroken) || text != "" {
				t.Errorf("%s of %s: %v %s", op, subject, err, text)
			}
		}
	}
}

// TestWithoutKey checks the error for a propagation in which a member has sent messages although
// the log holds no key for it.
func TestWithoutKey(t *testing.T) {
	s := afterKeygen(t)
	s.BeginRun()
	s.Play(testbed.Everybody(1))
	keygen := func(subject string) bool { return strings.Contains(subject, ".keygen.") }
	later := func(subject string) bool { return keygen(subject) && !strings.Contains(subject, ".keygen.0.") }
	all := s.Log.Order
	for reason, without := range map[string]func(string) bool{"is not on the log": keygen, "has not ended": later} {
		s.Log.Order = slices.DeleteFunc(slices.Clone(all), without)
		_, err := s.tryShow(t.Context(), s.Run(), Options{})
		want := "alice has sent messages in run-2026, but the key generation keys-2026 " + reason + ": check key_session"
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", reason, err)
		}
	}
}

// TestInterrupt checks that the cause of an interrupt is returned.
func TestInterrupt(t *testing.T) {
	s := afterKeygen(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := s.tryShow(ctx, s.Keys(), Options{}); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

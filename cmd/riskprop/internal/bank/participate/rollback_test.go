package participate_test

import (
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"os"
	"regexp"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/crypto/seal"
	"riskprop/party/month"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// copyFolder replaces the folder to with a copy of from.
func (l *league) copyFolder(from, to string) {
	l.t.Helper()
	l.remove(to)
	clitest.Check(l.t, os.CopyFS(l.path(to), os.DirFS(l.path(from))))
	clitest.Check(l.t, os.Chmod(l.path(to+"/identity.yaml"), 0o600))
}

// logs connects as each of the founders.
func (l *league) logs() map[string]bus.Log {
	logs := make(map[string]bus.Log)
	for _, bank := range founders() {
		_, logs[bank] = l.connect(bank)
	}
	return logs
}

// otherChallenge returns the records of a session up to the round challenge, in which charlie has
// signed another coin. Each head follows its parts.
func (l *league) otherChallenge(session string, challenge int) (records []bus.Record) {
	l.t.Helper()
	identity := l.read("charlie/identity.yaml")
	seed, err := hex.DecodeString(regexp.MustCompile(`seed: "?(\w+)`).FindStringSubmatch(identity)[1])
	clitest.Check(l.t, err)
	signing := seal.Derive(seed, "riskprop/v1 signing key")
	logs, filter := l.logs(), schema.HeadFilter(session, schema.Propagate)
	var heads []bus.Record
	clitest.Check(l.t, bus.ReadAll(l.t.Context(), logs["alice"], 0, filter, func(r bus.Record) error {
		heads = append(heads, r)
		return nil
	}))
	for _, record := range heads[:3*(challenge+1)] {
		slot, _ := schema.ParseSubject(record.Subject)
		head, err := schema.DecodeHead(record.Data)
		clitest.Check(l.t, err)
		numbers := make(map[string]schema.Part)
		for i, ref := range head.Parts {
			at := slot
			at.To, at.Part = ref.To, numbers[ref.To]
			numbers[ref.To]++
			data, err := logs[at.From].Get(l.t.Context(), at.Subject())
			clitest.Check(l.t, err)
			if at.Round == challenge && at.From == "charlie" && at.To == schema.All {
				coin, _ := schema.Decode[schema.PartBody](data, schema.MaxRecord)
				coin.Data = make([]byte, 32)
				data = schema.Encode(coin)
				head.Parts[i] = schema.NewRef(schema.All, data)
				record.Data = schema.SignHead(slot, head, ed25519.NewKeyFromSeed(signing[:]))
			}
			records = append(records, bus.Record{Subject: at.Subject(), Data: data})
		}
		records = append(records, record)
	}
	return records
}

// serveRecords starts the server with a new log, which holds only the given records.
func (l *league) serveRecords(records []bus.Record) {
	l.t.Helper()
	l.remove("nats/store-1")
	l.serve()
	logs := l.logs()
	for _, r := range records {
		slot, _ := schema.ParseSubject(r.Subject)
		clitest.Check(l.t, logs[slot.From].Append(l.t.Context(), r.Subject, r.Data))
		if slot.Part == schema.HeadPart { // keep the heads in order
			ignore := func(bus.Record) error { return nil }
			clitest.Check(l.t, bus.ReadAll(l.t.Context(), logs[slot.From], 0, r.Subject, ignore))
		}
	}
}

// A bank that is restored after a month must not answer a second challenge, since two answers
// reveal the key. A cheat can stall the key generation until the nightly backup, so that must hold
// for a backup from any time.
func TestRestoredBankAnswersNoSecondChallenge(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, session = "2025-01", "run-2025-01"
	l := newLeague(t)
	stop := l.serve()
	l.export(name, 28, founders()...)
	l.copyFolder("alice", "before")
	others := l.startAll(name, "bob", "charlie")
	var challenge int
	atChallenge := func(e node.Event) bool {
		if e.Name == "challenge" {
			challenge = e.Round
		}
		return e.Name == "challenge"
	}
	l.runWith(name, atChallenge, func(func()) { l.copyFolder("alice", "during") })
	l.finish(session, others...)
	const scores = "alice/scores/" + session + "/scores.csv"
	want, forged := l.read(scores), l.otherChallenge(session, challenge)
	stop()
	clitest.Check(t, os.Rename(l.path("nats/store-1"), l.path("true-store")))

	for _, backup := range []string{"before", "during"} {
		t.Run("a backup from "+backup+" the key generation", func(t *testing.T) {
			l := l.in(t)
			l.serveRecords(forged)
			l.copyFolder(backup, "alice")
			alice := l.start("alice", name)
			l.await(name, func(f *month.Fold, v month.View) bool {
				return f.Seat(session, "alice").Heads > challenge+1 || slices.Contains(v.Names(month.Ready), "alice")
			})
			alice.kill()
			_, log := l.connect("auditor")
			answer := schema.Slot{
				Session: session, Proto: schema.Propagate, Round: challenge + 1, To: schema.All, From: "alice",
			}
			if _, err := log.Get(t.Context(), answer.Subject()); !errors.Is(err, bus.ErrNone) {
				t.Fatalf("alice has answered a second challenge (%v): %s", err, alice.stderr)
			}
			// Her withdrawal does not lead a bank that has sent scores into a second run, even if
			// it has to read the log.
			l.remove("bob/scores")
			l.start("bob", name).ends(cli.StatusEnded, "failed")
		})
	}

	// The true log still gives alice her scores, although she has withdrawn on another.
	l.remove("nats/store-1")
	clitest.Check(t, os.Rename(l.path("true-store"), l.path("nats/store-1")))
	l.serve()
	if l.finish(session, l.start("alice", name)); l.read(scores) != want {
		t.Error("alice has other scores")
	}
}

// A bank that loses its folder during the key generation, or is merely restarted, costs the month
// one attempt. After the key generation it resumes.
func TestLostFolderCostsOneAttempt(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	for _, c := range []struct {
		month, round, suffix string
		lost                 bool
	}{
		{"2025-01", "respond", "-try2", true},
		{"2025-02", "moduli", "-try2", false},
		{"2025-03", "scores.0.0", "", true},
	} {
		l.export(c.month, 28, founders()...)
		l.copyFolder("alice", "backup")
		others := l.startAll(c.month, "bob", "charlie")
		l.runWith(c.month, func(e node.Event) bool { return e.Name == c.round }, func(stop func()) { stop() })
		if c.lost {
			l.copyFolder("backup", "alice")
		}
		session := "run-" + c.month + c.suffix
		l.finish(session, append(others, l.start("alice", c.month))...)
		l.wantSent(c.month, session)
	}
	l.wantSessions("run-2025-01*", "run-2025-01", "run-2025-01-try2")
}

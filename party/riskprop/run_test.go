package riskprop

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

// banks is a fixture of three members with their files in one folder. An in-memory log replaces the
// servers, since the transport is tested elsewhere.
type banks struct {
	dir   string
	names []string
	store *mem.Store
	hook  mem.Hook // intercepts the parties' log operations; may be nil
}

const (
	testKeygen    = "version: 1\nkind: keygen\nsession: keys\nkey_bits: 256\nbatch: 128\ntrial_to: 4096\n"
	testPropagate = "version: 1\nkind: propagate\nsession: run\nkey_session: keys\nperiods: 1\ndelta: [0.5, 0.25]\n"
)

func newBanks(t *testing.T) *banks {
	t.Helper()
	b := &banks{dir: t.TempDir(), names: []string{"alice", "bob", "charlie"}, store: mem.NewStore()}
	var publics []config.Public
	for _, name := range append(b.names, "operator") {
		role := config.Member
		if name == "operator" {
			role = config.Operator
		}
		id, err := config.NewIdentity(name, role, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		publics = append(publics, id.Public())
		if err := testbed.WriteIdentity(b.path(name+".identity"), id, nil); err != nil {
			t.Fatal(err)
		}
		b.write(t, name+".yaml", fmt.Sprintf("version: 1\nname: %[1]s\nidentity: %[1]s.identity\nconsortium: consortium.yaml\n"+
			"servers: [tls://127.0.0.1:4222]\ndata: %[1]s\nscores: scores-%[1]s\nkeys: keys-%[1]s\npassphrase_file: passphrase\n", name))
	}
	consortium, err := config.NewConsortium(publics, 0)
	if err != nil {
		t.Fatal(err)
	}
	b.write(t, "consortium.yaml", string(consortium.Marshal()))
	b.write(t, "passphrase", "correct horse\n")
	b.write(t, "keys.yaml", testKeygen)
	b.write(t, "run.yaml", testPropagate)
	const columns = "id_source,bank_source,id_destination,bank_destination,amount\n"
	const ab, bc = "acc-a1,alice,acc-b1,bob,10\n", "acc-b1,bob,acc-c1,charlie,20\n"
	b.writeData(t, "alice", "acc-a1,0.875204619537\n", columns+ab)
	b.writeData(t, "bob", "acc-b1,0.062590817263\n", columns+ab+bc)
	b.writeData(t, "charlie", "acc-c1,0.312574839201\n", columns+bc)
	return b
}

// A snapshot caches the files and log of a banks fixture for reuse by several tests.
type snapshot struct {
	files map[string]string
	banks *banks
}

// restore returns a fresh copy of the cached fixture, calling prepare to build it on first use.
func (s *snapshot) restore(t *testing.T, prepare func() *banks) *banks {
	t.Helper()
	if s.banks == nil {
		b, files := prepare(), make(map[string]string)
		err := fs.WalkDir(os.DirFS(b.dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				files[name] = b.read(t, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		s.files, s.banks = files, b
	}
	b := &banks{dir: t.TempDir(), names: slices.Clone(s.banks.names), store: mem.NewStore()}
	for name, text := range s.files {
		b.write(t, name, text)
	}
	log := b.store.Open(nil)
	for _, r := range s.banks.store.Records() {
		if err := log.Append(t.Context(), r.Subject, r.Data); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

var afterKeys snapshot

// newBanksWithKey returns banks that have completed the key generation. It is not safe for parallel
// tests.
func newBanksWithKey(t *testing.T) *banks {
	t.Helper()
	return afterKeys.restore(t, func() *banks {
		b := newBanks(t)
		b.succeed(t, "keys.yaml")
		return b
	})
}

func (b *banks) path(name string) string { return filepath.Join(b.dir, name) }

func (b *banks) write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(b.path(name)), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(b.path(name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (b *banks) read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(b.path(name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (b *banks) writeData(t *testing.T, bank, accounts, transactions string) {
	t.Helper()
	b.write(t, bank+"/accounts.csv", "id,risk_score\n"+accounts)
	b.write(t, bank+"/transactions.csv", transactions)
}

// edit copies a file and appends line to the copy. The paths from and to may be equal.
func (b *banks) edit(t *testing.T, from, to, line string) {
	t.Helper()
	text, err := os.ReadFile(b.path(from))
	if err != nil {
		t.Fatal(err)
	}
	b.write(t, to, string(text)+line+"\n")
}

// attempt is the result of running a party once.
type attempt struct {
	run *run
	err error
	out string // progress messages and log output, interleaved
}

// runParties runs members concurrently and waits for their results. sessions maps each member's
// name to its session file.
func (b *banks) runParties(t *testing.T, ctx context.Context, sessions map[string]string, change func(*run)) map[string]attempt {
	t.Helper()
	var mu sync.Mutex
	var all sync.WaitGroup
	ended := make(map[string]attempt)
	for name, session := range sessions {
		all.Go(func() {
			a := b.runParty(ctx, name, session, change)
			mu.Lock()
			defer mu.Unlock()
			ended[name] = a
		})
	}
	all.Wait()
	return ended
}

// recording returns hooks that write all events and log lines to w.
func recording(w io.Writer) Hooks {
	w = zerolog.SyncWriter(w)
	return Hooks{Logger: zerolog.New(w), Progress: func(e Event) { fmt.Fprintln(w, e.Text) }}
}

// open loads a member's files for a session.
func (b *banks) open(ctx context.Context, name, session string, hooks Hooks) (*run, error) {
	p, err := LoadParty(b.path(name+".yaml"), b.path(session))
	if err != nil {
		return nil, err
	}
	p.Hooks = hooks
	return p.open(ctx)
}

func (b *banks) runParty(ctx context.Context, name, session string, change func(*run)) attempt {
	var out bytes.Buffer
	run, err := b.open(ctx, name, session, recording(&out))
	if err != nil {
		return attempt{nil, err, out.String()}
	}
	if err = run.prepare(); err == nil {
		err = run.prepareScores()
	}
	if err == nil {
		if change != nil {
			change(run)
		}
		err = run.runSession(ctx, b.store.Open(b.hook))
	}
	run.outcome.conclude(run.Hooks, time.Now(), err)
	return attempt{run, err, out.String()}
}

// forAll returns a map that assigns the same session file to every member.
func (b *banks) forAll(session string) map[string]string {
	sessions := make(map[string]string)
	for _, name := range b.names {
		sessions[name] = session
	}
	return sessions
}

// succeed runs session at every member and fails the test on any error.
func (b *banks) succeed(t *testing.T, session string) map[string]attempt {
	t.Helper()
	ended := b.runParties(t, t.Context(), b.forAll(session), nil)
	for name, a := range ended {
		if a.err != nil {
			t.Fatalf("%s: %v", name, a.err)
		}
	}
	return ended
}

// TestPartyFromKeyToScores runs a key generation and a propagation with three members. Their
// output, including debug logs, must not contain account ids, scores, seeds or key shares.
func TestPartyFromKeyToScores(t *testing.T) {
	b := newBanks(t)
	output := ""
	for _, a := range b.succeed(t, "keys.yaml") {
		output += a.out
	}
	ended := b.succeed(t, "run.yaml")
	secrets := []string{"acc-a1", "acc-b1", "acc-c1", "0.875204619537", "0.062590817263", "0.312574839201"}
	for name, a := range ended {
		output += a.out
		path := b.path("scores-" + name + "/run/scores.csv")
		scores, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v %v", path, info.Mode(), err)
		}
		_, account, _ := strings.Cut(string(scores), "\n")
		secrets = append(secrets, strings.Split(account, ",")[2])
		identity, err := os.ReadFile(b.path(name + ".identity"))
		if err != nil {
			t.Fatal(err)
		}
		_, seed, _ := strings.Cut(string(identity), "seed: ")
		secrets = append(secrets, strings.TrimSpace(seed))
		share, err := a.run.KeyShare(t.Context(), b.store.Open(nil), "keys")
		if err != nil {
			t.Fatal(err)
		}
		secrets = append(secrets, share.Share.String(), fmt.Sprintf("%x", share.Share))
		o := a.run.outcome
		wroteScore := o.Accounts == 1 && o.Scores == path
		if !wroteScore || (*o.Single == 0 && name == "bob") {
			t.Errorf("%s tells %+v", name, a.run.outcome)
		}
	}
	for _, secret := range secrets {
		if len(secret) < 5 || strings.Contains(output, secret) {
			t.Errorf("%q was printed or logged", secret)
		}
	}
	for _, want := range []string{`"message":"round complete"`, `"party":"alice"`, `"session":"run"`, `"protocol":"propagate"`, `"name":"scores.0.1"`, `"phase":"scores"`, "Wrote the scores of 1 account to"} {
		if !strings.Contains(output, want) {
			t.Errorf("nothing printed or logged holds %s", want)
		}
	}
}

// A bank is warned if it has no transactions, or if none of its transactions with a peer match the
// peer's.
func TestPartyWithDataOfAnotherMonth(t *testing.T) {
	b := newBanksWithKey(t)
	const columns = "id_source,bank_source,id_destination,bank_destination,amount\n"
	b.writeData(t, "alice", "acc-a1,0.8\n", columns)
	b.writeData(t, "charlie", "acc-c1,0.3\n", columns+"acc-b9,bob,acc-c1,charlie,20\n")
	ended := b.succeed(t, "run.yaml")
	for name, want := range map[string]string{"alice": "no usable transactions in ", "bob": "no transactions with charlie matched", "charlie": "no transactions with bob matched"} {
		if out := ended[name].out; !strings.Contains(out, want) {
			t.Errorf("%s: no %q in %s", name, want, out)
		}
	}
}

func TestPartyOfProtocol4WithAmountsInCents(t *testing.T) {
	b := newBanksWithKey(t)
	accounts, rows := "", "id_source,bank_source,id_destination,bank_destination,amount\n"
	for _, id := range strings.Fields("b1 b2 b3 b4 b5") {
		accounts += id + ",0.5\n"
		rows += id + ",bob,c1,charlie,20\n"
	}
	b.writeData(t, "bob", accounts, rows)
	b.writeData(t, "charlie", "c1,0.3\n", strings.ReplaceAll(rows, ",20", ",2000"))
	for name, a := range b.succeed(t, "run.yaml") {
		if strings.Contains(a.out, "currency") != (name != "alice") {
			t.Errorf("%s: %s", name, a.out)
		}
	}
}

// A party that cannot write its scores explains how to recover them, and a rerun succeeds.
func TestPartyCannotWriteScores(t *testing.T) {
	b := newBanksWithKey(t)
	ended := b.runParties(t, t.Context(), b.forAll("run.yaml"), func(r *run) {
		if r.Config.Name == "bob" {
			r.output.Dir = b.path("bob.yaml") // not a folder
		}
	})
	if err := ended["bob"].err; err == nil || party.VerdictOf(err).Ended() || !strings.Contains(err.Error(), "run the command again to recover the scores from the log") {
		t.Errorf("%v", err)
	}
	if a := b.runParty(t.Context(), "bob", "run.yaml", nil); a.err != nil || a.run.outcome.Accounts != 1 {
		t.Errorf("%v", a.err)
	}
}

// Temporary files left by a killed party do not block the next run, which removes them.
func TestPartyKilledWhileItWrites(t *testing.T) {
	b := newBanksWithKey(t)
	b.write(t, "scores-bob/run/.scores.csv.tmp", "half")
	b.write(t, "scores-bob/run/.scores.csv.123.tmp", "half")
	b.succeed(t, "run.yaml")
	left, err := filepath.Glob(b.path("scores-bob/run/.*.tmp"))
	if err != nil || len(left) != 0 {
		t.Errorf("left are %v, %v", left, err)
	}
	if _, err := analysis.ReadScores(b.path("scores-bob/run/scores.csv")); err != nil {
		t.Error(err)
	}
}

// A party that restarts a session with different data fails with ErrInput and writes nothing to the
// log.
func TestPartyWithChangedData(t *testing.T) {
	b := newBanksWithKey(t)
	b.succeed(t, "run.yaml")
	records := len(b.store.Records())
	b.writeData(t, "bob", "acc-b1,0.5\n", "id_source,bank_source,id_destination,bank_destination,amount\n")
	a := b.runParty(t.Context(), "bob", "run.yaml", nil)
	if party.VerdictOf(a.err).Ended() || !errors.Is(a.err, party.ErrInput) || !strings.Contains(a.err.Error(), "the data of bob changed after") {
		t.Errorf("%v", a.err)
	}
	if len(b.store.Records()) != records {
		t.Error("bob has written something")
	}
}

// If one member's session file differs, the session ends for everyone, with errors that identify
// the field and the disagreeing member.
func TestPartyManifestMismatch(t *testing.T) {
	b := newBanksWithKey(t)
	b.edit(t, "run.yaml", "other.yaml", "mismatch: fail\ndeadline: 2099-01-01T00:00:00Z")
	sessions := b.forAll("run.yaml")
	sessions["charlie"] = "other.yaml"
	for name, a := range b.runParties(t, t.Context(), sessions, nil) {
		if !party.VerdictOf(a.err).Ended() || !strings.Contains(a.err.Error(), "mismatch is ") {
			t.Errorf("%s: %v", name, a.err)
		}
		var aborted *party.Aborted
		if !errors.As(a.err, &aborted) && !strings.Contains(a.err.Error(), map[bool]string{true: "at alice", false: "at charlie"}[name == "charlie"]) {
			t.Errorf("%s does not name who differs: %v", name, a.err)
		}
	}
}

// clockFrom returns a run modifier that installs a fake clock. The clock begins at start and
// advances one second per tick, without waiting.
func clockFrom(t *testing.T, start time.Time) func(*run) {
	return func(r *run) {
		ticks := make(chan time.Time, 1)
		r.ticks = ticks
		go func() {
			for now := start; ; now = now.Add(time.Second) {
				select {
				case ticks <- now:
				case <-t.Context().Done():
					return
				}
			}
		}()
	}
}

// Alice and bob abort the session when charlie misses the deadline. Charlie reports the same reason
// when he finally starts.
func TestPartyAfterTheDeadline(t *testing.T) {
	b := newBanks(t)
	b.edit(t, "keys.yaml", "late.yaml", "deadline: 2026-01-01T00:00:00Z")
	clock := clockFrom(t, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	ended := b.runParties(t, t.Context(), map[string]string{"alice": "late.yaml", "bob": "late.yaml"}, clock)
	ended["charlie"] = b.runParty(t.Context(), "charlie", "late.yaml", nil)
	for name, a := range ended {
		if !party.VerdictOf(a.err).Ended() || !strings.Contains(a.err.Error(), "the deadline 2026-01-01T00:00:00Z has passed in round 0 (agree), waiting for") {
			t.Errorf("%s: %v", name, a.err)
		}
	}
}

// An interrupted party explains how to resume, and completes the session when restarted.
func TestPartyInterrupted(t *testing.T) {
	b := newBanks(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancelled := func(r *run) { go cancel() }
	a := b.runParty(ctx, "alice", "keys.yaml", cancelled)
	if party.VerdictOf(a.err).Ended() || !strings.Contains(a.err.Error(), "); run the same command to resume") {
		t.Errorf("%v", a.err)
	}
	b.succeed(t, "keys.yaml")
}

// A propagation with a key_session fails if that key generation is missing or unfinished, and must
// not take part in it.
func TestPartyWithoutAKey(t *testing.T) {
	b := newBanks(t)
	a := b.runParty(t.Context(), "alice", "run.yaml", nil)
	if party.VerdictOf(a.err).Ended() || !strings.Contains(a.err.Error(), "alice has not completed key generation keys on the log") {
		t.Errorf("%v", a.err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	began := b.runParty(ctx, "alice", "keys.yaml", func(r *run) { go cancel() })
	if !errors.Is(began.err, context.Canceled) {
		t.Fatal(began.err)
	}
	records := len(b.store.Records())
	if a = b.runParty(t.Context(), "alice", "run.yaml", nil); !strings.Contains(a.err.Error(), "key generation keys") {
		t.Errorf("with a key generation under way: %v", a.err)
	}
	if len(b.store.Records()) != records {
		t.Error("a propagation takes part in a key generation")
	}
}

// With a backup of its key share, a party does not need the key generation on the log. A backup
// from the wrong member or session is rejected with an error that names the mismatch.
func TestPartyWithABackup(t *testing.T) {
	b := newBanks(t)
	ended := b.succeed(t, "keys.yaml")
	shares := make(map[string]config.KeyShare)
	for name, a := range ended {
		share, err := a.run.KeyShare(t.Context(), b.store.Open(nil), "keys")
		if err != nil {
			t.Fatal(err)
		}
		shares[name] = share
		b.saveShare(t, name, "keys", share)
	}
	b.store = mem.NewStore()
	b.succeed(t, "run.yaml")

	b.store = mem.NewStore()
	if err := os.RemoveAll(b.path("keys-bob")); err != nil {
		t.Fatal(err)
	}
	b.saveShare(t, "bob", "keys", shares["alice"])
	if a := b.runParty(t.Context(), "bob", "run.yaml", nil); a.err == nil || !strings.Contains(a.err.Error(), "is the share of alice, not of bob") {
		t.Errorf("%v", a.err)
	}
	b.saveShare(t, "charlie", "moved", shares["charlie"])
	text, err := os.ReadFile(b.path("run.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	b.write(t, "moved.yaml", strings.Replace(string(text), "key_session: keys", "key_session: moved", 1))
	if a := b.runParty(t.Context(), "charlie", "moved.yaml", nil); a.err == nil || !strings.Contains(a.err.Error(), "is a share of the session keys, not of moved") {
		t.Errorf("%v", a.err)
	}
}

// saveShare writes an encrypted backup of share to the named member's keys folder.
func (b *banks) saveShare(t *testing.T, name, session string, share config.KeyShare) {
	t.Helper()
	if err := os.MkdirAll(b.path("keys-"+name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := config.WriteKeyShare(b.path("keys-"+name+"/"+session+".age"), share, []byte("correct horse")); err != nil {
		t.Fatal(err)
	}
}

// Mismatched, missing or insecure files are rejected before the party writes to the log.
func TestPartyRefusesFiles(t *testing.T) {
	for name, c := range map[string]struct {
		change func(t *testing.T, b *banks)
		want   string
	}{
		"another's identity": {func(t *testing.T, b *banks) {
			if err := os.Rename(b.path("bob.identity"), b.path("alice.identity")); err != nil {
				t.Fatal(err)
			}
		}, "holds the identity of bob"},
		"a new identity of the same name": {func(t *testing.T, b *banks) {
			id, err := config.NewIdentity("alice", config.Member, rand.Reader)
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(os.Remove(b.path("alice.identity")), testbed.WriteIdentity(b.path("alice.identity"), id, nil)); err != nil {
				t.Fatal(err)
			}
		}, "lists for alice do not match"},
		"an identity that others may read": {func(t *testing.T, b *banks) {
			if err := os.Chmod(b.path("alice.identity"), 0o644); err != nil {
				t.Fatal(err)
			}
		}, "chmod 600"},
		"no consortium": {func(t *testing.T, b *banks) {
			if err := os.Remove(b.path("consortium.yaml")); err != nil {
				t.Fatal(err)
			}
		}, "consortium.yaml"},
	} {
		b := newBanks(t)
		c.change(t, b)
		if a := b.runParty(t.Context(), "alice", "keys.yaml", nil); a.err == nil || !strings.Contains(a.err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, a.err, c.want)
		}
		if len(b.store.Records()) != 0 {
			t.Errorf("%s: alice has spoken", name)
		}
	}
}

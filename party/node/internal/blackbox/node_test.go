// Package blackbox_test tests package node with real protocols, through its exported API. These
// tests import replaytest, which depends on node. In node's own folder, go test would recompile it
// and the audit packages against node's internal test files.
package blackbox_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/node"
	"riskprop/party/node/internal/nodetest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// world is a test consortium that generates small keys on an in-memory log.
type world struct {
	roster   *schema.Roster
	ids      []*party.Identity
	manifest schema.KeygenManifest
	store    *mem.Store
}

func newWorld(t testing.TB) *world {
	t.Helper()
	roster, ids, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	return &world{roster, ids, schema.KeygenManifest{Version: schema.ManifestVersion1, Session: "s",
		Roster: roster.Digest(), KeyBits: 256, Threshold: 1, Kappa: 80, Batch: 64, TrialTo: 4096}, mem.NewStore()}
}

// config returns the node configuration for member i, or for an auditor if i is -1.
func (w *world) config(t *testing.T, i int, hook mem.Hook) node.Config {
	t.Helper()
	first, err := keygen.Start(w.manifest, w.roster)
	if err != nil {
		t.Fatal(err)
	}
	var id *party.Identity
	if i >= 0 {
		id = w.ids[i]
	}
	session := party.Session{Proto: schema.Keygen, ID: w.manifest.Session, Roster: w.roster}
	m, err := party.NewMachine(session, id, schema.Digest("input"), first)
	if err != nil {
		t.Fatal(err)
	}
	m.PerPage = 2 // small, so that many heads overflow into a page
	return node.Config{Log: w.store.Open(hook), Roster: w.roster, Machine: m, Logger: zerolog.Nop()}
}

// runAll runs the nodes until all have returned, then uses replaytest to audit the log and check
// restarts against it.
func (w *world) runAll(t *testing.T, ctx context.Context, configs []node.Config) ([]node.Stats, []error) {
	check := replaytest.WatchNodes(t, w.store, configs)
	stats, errs := nodetest.RunAll(ctx, configs)
	check(errs)
	return stats, errs
}

// TestRun generates a key with three members and an auditor, and checks the reported rounds and
// byte counts.
func TestRun(t *testing.T) {
	w := newWorld(t)
	var configs []node.Config
	for _, i := range []int{0, 1, 2, -1} {
		configs = append(configs, w.config(t, i, nil))
	}
	var names []string
	configs[0].Observe = func(p node.Event) {
		if p.Kind != node.Began {
			return
		}
		if p.Round != len(names) || p.Plan.Name != p.Name {
			t.Errorf("progress %+v after %d rounds", p, len(names))
		}
		names = append(names, p.Name)
	}
	heard := int64(0)
	configs[3].Observe = func(e node.Event) {
		if e.Kind == node.Received {
			heard += e.Bytes
		}
	}
	stats, errs := w.runAll(t, t.Context(), configs)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	written := int64(0)
	for _, record := range w.store.Records() {
		written += int64(len(record.Data))
	}
	if heard != written {
		t.Errorf("heads and pages list %d bytes, %d are on the log", heard, written)
	}
	if sum := stats[0].Bytes + stats[1].Bytes + stats[2].Bytes; sum != written || stats[3].Bytes != 0 {
		t.Errorf("%d bytes counted, %d on the log", sum, written)
	}
	first := configs[0].Machine.Round().(*keygen.Done)
	for _, c := range configs {
		if c.Machine.Round().(*keygen.Done).ID != first.ID {
			t.Error("the parties have different keys")
		}
	}
	if got := strings.Join(names, " "); !strings.HasPrefix(got, "agree sieve candidates moduli") ||
		!strings.HasSuffix(got, "share product theta rescale product.2 theta.2 prove done") {
		t.Errorf("rounds: %s", got)
	}
	late := w.config(t, 1, nil)
	if stats, err := node.Run(t.Context(), late); err != nil || stats.Records != 0 {
		t.Errorf("a node that starts after the end: %+v %v", stats, err)
	}
}

// errCrash is returned by a log hook to simulate a process crash.
var errCrash = errors.New("crash")

// TestRestart crashes bob before and after his operations on the log, and restarts him. The log
// must always be the same as in an undisturbed session.
func TestRestart(t *testing.T) {
	w := newWorld(t)
	steps := 0
	count := func(mem.Step) error { steps++; return nil }
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, count), w.config(t, 2, nil)}
	if _, errs := w.runAll(t, t.Context(), configs); errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
	want := logDigest(w.store)
	stride := (steps - 1) / 6
	if !long.Sampled() {
		stride = 1 + steps/40
	}
	for crash := 0; crash < steps; crash += stride {
		w.store = mem.NewStore()
		at := 0
		hook := func(mem.Step) error {
			if at++; at == crash+1 {
				return errCrash
			}
			return nil
		}
		bob := make(chan error)
		go func() {
			_, err := node.Run(t.Context(), w.config(t, 1, hook))
			if errors.Is(err, errCrash) {
				_, err = node.Run(t.Context(), w.config(t, 1, nil))
			}
			bob <- err
		}()
		_, errs := w.runAll(t, t.Context(), []node.Config{w.config(t, 0, nil), w.config(t, 2, nil)})
		if err := errors.Join(<-bob, errors.Join(errs...)); err != nil {
			t.Fatalf("crash at step %d: %v", crash, err)
		}
		if got := logDigest(w.store); got != want {
			t.Errorf("crash at step %d: the log is different", crash)
		}
	}
}

// logDigest returns a digest of the records in store that is independent of their order.
func logDigest(store *mem.Store) [32]byte {
	bySubject := make(map[string][]byte)
	for _, record := range store.Records() {
		bySubject[record.Subject] = record.Data
	}
	sum := [32]byte{}
	for subject, data := range bySubject {
		digest := schema.Digest(subject, data)
		for i := range sum {
			sum[i] ^= digest[i]
		}
	}
	return sum
}

// TestDuplicateInstances runs two instances of every party concurrently.
func TestDuplicateInstances(t *testing.T) {
	w := newWorld(t)
	var configs []node.Config
	for i := range 6 {
		configs = append(configs, w.config(t, i%3, nil))
	}
	if _, errs := w.runAll(t, t.Context(), configs); errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
}

// TestNoise checks that records that no member signed are counted and ignored.
func TestNoise(t *testing.T) {
	w := newWorld(t)
	outsider := w.store.Open(nil)
	for i, data := range []string{"garbage", "\xc6\xff\xff\xff\xff", strings.Repeat("\x91", 10000)} {
		subject := schema.Slot{Session: "s", Proto: schema.Keygen, Round: schema.MaxRound - i, To: schema.All,
			From: "bob", Part: schema.HeadPart}.Subject()
		if err := outsider.Append(t.Context(), subject, []byte(data)); err != nil {
			t.Fatal(err)
		}
	}
	if err := outsider.Append(t.Context(), "risk.s.keygen.0.all.mallory.head", []byte("x")); err != nil {
		t.Fatal(err)
	}
	stats, errs := w.runAll(t, t.Context(),
		[]node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil)})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	for i := range stats {
		if stats[i].Noise != 4 {
			t.Errorf("node %d counted %d records of noise, want 4", i, stats[i].Noise)
		}
	}
}

// TestAbort checks that the abort of one party reaches the others, and names the culprit.
func TestAbort(t *testing.T) {
	w := newWorld(t)
	key := ed25519.NewKeyFromSeed(make([]byte, 32)) // replaces charlie's key, to sign an invalid head
	impostor := schema.Member{Name: "charlie", Sign: [32]byte(key.Public().(ed25519.PublicKey)),
		Seal: w.roster.Member(2).Seal}
	roster, err := schema.NewRoster([]schema.Member{w.roster.Member(0), w.roster.Member(1), impostor})
	if err != nil {
		t.Fatal(err)
	}
	w.roster, w.manifest.Roster = roster, roster.Digest()
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil)}
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "charlie", Part: schema.HeadPart}
	// This head is invalid because it lists no manifest part.
	head := schema.Head{Transcript: schema.InitialTranscript(schema.Keygen, "s", roster)}
	if err := w.store.Open(nil).Append(t.Context(), slot.Subject(), schema.SignHead(slot, head, key)); err != nil {
		t.Fatal(err)
	}
	_, errs := w.runAll(t, t.Context(), configs)
	expectCulprit(t, errs, "charlie")
	aborts := 0
	for _, record := range w.store.Records() {
		event, err := schema.Open(record.Subject, record.Data, roster)
		if err == nil && event.Head != nil && event.Head.Abort != nil && event.Head.Abort.Culprit == "charlie" {
			aborts++
		}
	}
	if aborts == 0 {
		t.Error("nobody has appended an abort")
	}
}

// TestTakenSlot checks that a party whose slot already holds a different record returns a clear
// error without publishing an abort.
func TestTakenSlot(t *testing.T) {
	w := newWorld(t)
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "alice"}
	if err := w.store.Open(nil).Append(t.Context(), slot.Subject(), []byte("x")); err != nil {
		t.Fatal(err)
	}
	_, err := node.Run(t.Context(), w.config(t, 0, nil))
	if !errors.Is(err, bus.ErrTaken) || !errors.Is(err, party.ErrInput) || !strings.Contains(err.Error(), slot.Subject()) {
		t.Errorf("%v", err)
	}
	if !strings.Contains(err.Error(), "check the log's write permissions") ||
		party.VerdictOf(err) != party.VerdictOf(party.ErrInput) {
		t.Errorf("verdict %q: %v", party.VerdictOf(err), err)
	}
	if got := len(w.store.Records()); got != 2 { // the conflicting record and alice's message to herself
		t.Errorf("%d records", got)
	}
}

// TestCancel checks that a cancelled context ends the run with its error.
func TestCancel(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	config := w.config(t, 0, nil)
	config.Observe = func(node.Event) { cancel() }
	if _, err := node.Run(ctx, config); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
}

// TestMissingPart checks that the session ends without blaming anyone if the log loses or alters a
// signed part. The error must name the part and its sender.
func TestMissingPart(t *testing.T) {
	for _, how := range []string{"lost", "changed"} {
		w := newWorld(t)
		configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil)}
		configs[0].Log = &damagedLog{Log: configs[0].Log, how: how, badReads: 1000}
		configs[0].PartTimeout = time.Millisecond
		_, errs := nodetest.RunAll(t.Context(), configs) // no replay: alice's view of the log differs from the store
		if !errors.Is(errs[0], party.ErrMissing) || !strings.Contains(errs[0].Error(), "risk.s.keygen.0.all.bob.0 of bob") {
			t.Errorf("%s: %v", how, errs[0])
		}
		for _, err := range errs[1:] {
			var aborted *party.Aborted
			if !errors.As(err, &aborted) || aborted.By != "alice" || aborted.Culprit != "" ||
				!strings.Contains(aborted.Reason, "bob.0") {
				t.Errorf("%s: another party ends with %v", how, err)
			}
		}
	}
}

// TestLaggingReplica checks that a node reads a part again if it is not there at first.
func TestLaggingReplica(t *testing.T) {
	w := newWorld(t)
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil)}
	configs[0].Log = &damagedLog{Log: configs[0].Log, how: "lost", badReads: 1}
	if _, errs := w.runAll(t, t.Context(), configs); errors.Join(errs...) != nil {
		t.Error(errs)
	}
}

// damagedLog drops or corrupts bob's first broadcast part for a limited number of reads.
type damagedLog struct {
	bus.Log
	how      string
	badReads int
}

func (d *damagedLog) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := d.Log.Get(ctx, subject)
	if err != nil || !strings.HasSuffix(subject, ".0.all.bob.0") || d.badReads == 0 {
		return data, err
	}
	d.badReads--
	if d.how == "lost" {
		return nil, fmt.Errorf("%s: %w", subject, bus.ErrNone)
	}
	return append([]byte{data[0] ^ 1}, data[1:]...), nil
}

// TestMalformedSignedPart checks that a member is blamed for a malformed part that it has signed.
func TestMalformedSignedPart(t *testing.T) {
	w := newWorld(t)
	outsider := w.store.Open(nil)
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "charlie"}
	garbage := []byte("\xc6\xff\xff\xff\xff")
	if err := outsider.Append(t.Context(), slot.Subject(), garbage); err != nil {
		t.Fatal(err)
	}
	head := slot
	head.Part = schema.HeadPart
	record := partytest.SignHead(head, schema.Head{Transcript: schema.InitialTranscript(schema.Keygen, "s", w.roster),
		Parts: []schema.Ref{schema.NewRef(schema.All, garbage)}})
	if err := outsider.Append(t.Context(), head.Subject(), record); err != nil {
		t.Fatal(err)
	}
	_, errs := w.runAll(t, t.Context(), []node.Config{w.config(t, 0, nil), w.config(t, 1, nil)})
	expectCulprit(t, errs, "charlie")
}

// expectCulprit checks that every error blames culprit, either directly or through another node's
// abort, and that at least one does so directly.
func expectCulprit(t *testing.T, errs []error, culprit string) {
	t.Helper()
	found := 0
	for i, err := range errs {
		var blame *party.Blame
		var aborted *party.Aborted
		switch {
		case errors.As(err, &blame) && blame.Party == culprit:
			found++
		case errors.As(err, &aborted) && aborted.Culprit == culprit:
		default:
			t.Errorf("node %d: %v", i, err)
		}
	}
	if found == 0 {
		t.Error("no node has found the culprit itself")
	}
}

// TestGarbageInHeadSlot writes garbage to the slot of bob's head. His error must not say that his
// input has changed, and alice must log a warning.
func TestGarbageInHeadSlot(t *testing.T) {
	w := newWorld(t)
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "bob", Part: schema.HeadPart}
	if err := w.store.Open(nil).Append(t.Context(), slot.Subject(), []byte("x")); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	alice := w.config(t, 0, nil)
	logged := make(lineWriter, 100)
	alice.Logger = zerolog.New(logged).Level(zerolog.WarnLevel)
	done := make(chan error)
	go func() {
		_, err := node.Run(ctx, alice)
		done <- err
	}()
	_, err := node.Run(t.Context(), w.config(t, 1, nil))
	if errors.Is(err, party.ErrInput) || !errors.Is(err, bus.ErrTaken) ||
		!strings.Contains(err.Error(), "somebody else has written there") {
		t.Errorf("bob: %v", err)
	}
	if line := <-logged; !strings.Contains(line, slot.Subject()) {
		t.Errorf("alice's log: %s", line)
	}
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) ||
		!strings.Contains(err.Error(), "in round 0 (agree), waiting for [") {
		t.Errorf("alice: %v", err)
	}
}

// lineWriter is an io.Writer that sends each line of logger output to a channel.
type lineWriter chan string

func (l lineWriter) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}

// TestRosterMismatch checks the errors returned when one member uses a different roster.
func TestRosterMismatch(t *testing.T) {
	w := newWorld(t)
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "charlie", Part: schema.HeadPart}
	head := schema.Head{Transcript: [32]byte{1}}
	if err := w.store.Open(nil).Append(t.Context(), slot.Subject(), partytest.SignHead(slot, head)); err != nil {
		t.Fatal(err)
	}
	_, err := node.Run(t.Context(), w.config(t, 0, nil))
	if !errors.Is(err, schema.ErrDisagree) || !strings.Contains(err.Error(), "charlie has another roster") {
		t.Errorf("alice: %v", err)
	}
	if _, err := node.Run(t.Context(), w.config(t, 2, nil)); !errors.Is(err, party.ErrInput) {
		t.Errorf("charlie: %v", err)
	}
}

// A read-only run must not publish an abort, even if it replays a member and finds an error that
// the member would abort for.
func TestReadOnlyRunDoesNotAbort(t *testing.T) {
	w := newWorld(t)
	slot := slotOf(0, "charlie", schema.HeadPart)
	head := partytest.SignHead(slot, schema.Head{Transcript: [32]byte{1}})
	if err := w.store.Open(nil).Append(t.Context(), slot.Subject(), head); err != nil {
		t.Fatal(err)
	}
	alice := w.config(t, 0, nil)
	alice.ReadOnly = true
	if _, err := node.Run(t.Context(), alice); !errors.Is(err, schema.ErrDisagree) {
		t.Errorf("got %v, want ErrDisagree", err)
	}
	if got := len(w.store.Records()); got != 1 {
		t.Errorf("the log has %d records, want only charlie's head", got)
	}
}

// TestProtocolMismatch writes a head for charlie with a newer protocol version. Alice must report
// the mismatch without blaming anyone.
func TestProtocolMismatch(t *testing.T) {
	w := newWorld(t)
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "charlie", Part: schema.HeadPart}
	head := schema.Head{Protocol: schema.Protocol8 + 1}
	if err := w.store.Open(nil).Append(t.Context(), slot.Subject(), partytest.SignHead(slot, head)); err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("charlie runs protocol %d, this party runs %d: upgrade the older program first",
		schema.Protocol8+1, schema.Protocol4)
	_, err := node.Run(t.Context(), w.config(t, 0, nil))
	if !errors.Is(err, schema.ErrDisagree) || !strings.Contains(err.Error(), want) || party.Culprit(err) != "" {
		t.Errorf("alice: %v", err)
	}
	if _, err := node.Run(t.Context(), w.config(t, 2, nil)); !errors.Is(err, party.ErrInput) || !strings.Contains(err.Error(), "resume with the original program") {
		t.Errorf("charlie: %v", err)
	}
}

package blackbox_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/node"
	"riskprop/party/node/internal/nodetest"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// noisyLog delivers additional records before and after every real one.
type noisyLog struct {
	bus.Log
	noise func(bus.Record) []bus.Record
	shown int
}

func (n *noisyLog) Tail(ctx context.Context, after uint64, filter string, record func(bus.Record) error,
	caughtUp func() error) error {
	return n.Log.Tail(ctx, after, filter, func(real bus.Record) error {
		noise := n.noise(real)
		for i, r := range slices.Insert(noise, len(noise)/2, real) {
			if i != len(noise)/2 {
				n.shown++
			}
			if err := record(r); err != nil {
				return err
			}
		}
		return nil
	}, caughtUp)
}

// Oversized records, shared by all forgeries.
var (
	hugeZeros   = make([]byte, 8<<20)
	hugeNesting = slices.Repeat([]byte{0x91}, 8<<20)
	hugeHead    = slices.Concat([]byte{0x93, 1, 0xc6, 0, 0x80, 0, 0}, hugeZeros, []byte{0xc4, 64}, make([]byte, 64))
)

// forgeries returns malformed, forged and replayed records that an outsider could derive from real
// and from other, the log of another session with the same members.
func forgeries(t testing.TB, real bus.Record, other map[string][]byte) []bus.Record {
	t.Helper()
	slot, err := schema.ParseSubject(real.Subject)
	if err != nil {
		t.Fatal(err)
	}
	from := slot
	from.From = map[string]string{"alice": "bob", "bob": "charlie", "charlie": "alice"}[slot.From]
	early, outsider, replayed := slot, slot, slot
	early.Round, outsider.From, replayed.Session = slot.Round+1, "mallory", "other"
	impostor := partytest.SignHead(from, schema.Head{Transcript: [32]byte{1}}) // signed by another member for its own slot
	at := func(s schema.Slot, data []byte) bus.Record {
		return bus.Record{Seq: real.Seq, Subject: s.Subject(), Data: data}
	}
	// noisyLog delivers the first half of these before the real record, while its slot is still
	// free.
	return []bus.Record{
		at(replayed, other[replayed.Subject()]),
		at(replayed, real.Data),
		at(slot, []byte("garbage")),
		at(slot, []byte{}),
		at(slot, nil),
		at(slot, hugeZeros),
		at(slot, hugeNesting),
		at(slot, hugeHead),
		at(slot, []byte("\xc6\xff\xff\xff\xff")),
		at(slot, []byte("\xdd\xff\xff\xff\xff")),
		at(slot, real.Data[:len(real.Data)-1]),
		at(slot, append(slices.Clone(real.Data), 0)),
		at(slot, append([]byte{0xdc, 0, 3}, real.Data[1:]...)), // a longer encoding of the same values
		at(slot, corruptSignature(real.Data)),
		at(slot, impostor),
		at(slot, other[real.Subject]),
		at(slot, other[replayed.Subject()]),
		at(from, real.Data),
		at(early, real.Data),
		at(outsider, real.Data),
		{Seq: real.Seq, Subject: "risk.s.keygen.00.all." + slot.From + ".head", Data: real.Data},
		{Seq: real.Seq, Subject: strings.ToUpper(real.Subject), Data: real.Data},
		{Seq: real.Seq, Subject: "", Data: real.Data},
	}
}

// corruptSignature returns a copy of the encoded head raw with an invalid signature.
func corruptSignature(raw []byte) []byte {
	changed := slices.Clone(raw)
	changed[len(changed)-1] ^= 1
	return changed
}

// undisturbed runs a key generation without faults and returns its world and its records by
// subject.
func undisturbed(t *testing.T, session string) (*world, map[string][]byte) {
	t.Helper()
	w := newWorld(t)
	w.manifest.Session = session
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil)}
	if _, errs := nodetest.RunAll(t.Context(), configs); errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
	records := make(map[string][]byte)
	for _, record := range w.store.Records() {
		records[record.Subject] = record.Data
	}
	return w, records
}

// TestNoiseChangesNothing delivers all kinds of noise around every head. The nodes must count it,
// and the log must be the same as in an undisturbed session.
func TestNoiseChangesNothing(t *testing.T) {
	quiet, want := undisturbed(t, "s")
	_, other := undisturbed(t, "other")
	w := newWorld(t)
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil), w.config(t, -1, nil)}
	logs := make([]*noisyLog, len(configs))
	for i := range configs {
		logs[i] = &noisyLog{Log: configs[i].Log,
			noise: func(real bus.Record) []bus.Record { return forgeries(t, real, other) }}
		configs[i].Log = logs[i]
	}
	stats, errs := w.runAll(t, t.Context(), configs)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	if logDigest(w.store) != logDigest(quiet.store) || len(w.store.Records()) != len(want) {
		t.Error("the log is different")
	}
	for i, s := range stats {
		// Compare with the number actually delivered, since a node may finish before it sees the
		// noise after the last head.
		if s.Noise != logs[i].shown || s.Noise < 500 {
			t.Errorf("node %d counts %d records of noise, %d were shown", i, s.Noise, logs[i].shown)
		}
	}
}

// TestNoiseIsCheap checks that rejecting a record allocates little memory, regardless of its actual
// or declared size.
func TestNoiseIsCheap(t *testing.T) {
	w, records := undisturbed(t, "s")
	subject := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "bob",
		Part: schema.HeadPart}.Subject()
	for i, record := range forgeries(t, bus.Record{Subject: subject, Data: records[subject]}, nil) {
		least := ^uint64(0)
		for range 3 { // take the minimum, since other goroutines may also allocate
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			if _, err := schema.Open(record.Subject, record.Data, w.roster); err != nil && !errors.Is(err, schema.ErrUntrusted) {
				t.Fatal(err)
			}
			runtime.ReadMemStats(&after)
			least = min(least, after.TotalAlloc-before.TotalAlloc)
		}
		if least > 64<<10 {
			t.Errorf("noise %d of %d bytes: %d bytes are allocated", i, len(record.Data), least)
		}
	}
}

// TestStoredNoise checks that invalid records stored in unused slots before a session starts are
// counted and ignored.
func TestStoredNoise(t *testing.T) {
	_, other := undisturbed(t, "other")
	quiet, _ := undisturbed(t, "s")
	w := newWorld(t)
	outsider := w.store.Open(nil)
	slot := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "bob", Part: schema.HeadPart}
	replayed := slot
	replayed.Session = "other"
	real := partytest.SignHead(slot, schema.Head{Transcript: [32]byte{1}})
	noise := [][]byte{[]byte("garbage"), make([]byte, bus.MaxHead), real, corruptSignature(real), other[replayed.Subject()],
		slices.Repeat([]byte{0x91}, bus.MaxHead)}
	for i, data := range noise {
		slot.Round = 100 + i
		if err := outsider.Append(t.Context(), slot.Subject(), data); err != nil {
			t.Fatal(err)
		}
	}
	for _, data := range [][]byte{nil, {}, make([]byte, 8<<20)} {
		slot.Round++
		if err := outsider.Append(t.Context(), slot.Subject(), data); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("a record of %d bytes is written: %v", len(data), err)
		}
	}
	stats, errs := w.runAll(t, t.Context(),
		[]node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil)})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	for i, s := range stats {
		if s.Noise != len(noise) {
			t.Errorf("node %d counts %d records of noise, want %d", i, s.Noise, len(noise))
		}
	}
	clean := mem.NewStore()
	for _, record := range w.store.Records()[len(noise):] {
		if err := clean.Open(nil).Append(t.Context(), record.Subject, record.Data); err != nil {
			t.Fatal(err)
		}
	}
	if logDigest(clean) != logDigest(quiet.store) {
		t.Error("the log without the noise is different")
	}
}

// TestCheatsThroughNodes runs full nodes while bob sends out-of-range values in one of three
// rounds. The others must stop with errors that say who violated the protocol, where and how.
func TestCheatsThroughNodes(t *testing.T) {
	for _, c := range []struct {
		round   string
		to      int
		culprit string
		want    string // expected substring of each honest node's error
	}{
		{"sieve", 0, "bob", "risk.s.keygen.1.alice.bob.head: integer at index 0 is out of range"},
		{"theta", party.Everybody, "bob", "all.bob.head: integer at index 0 is out of range"},
		{"moduli", party.Everybody, "bob", "all.bob.head: integer at index 0 is out of range"},
	} {
		t.Run(c.round, func(t *testing.T) {
			w := newWorld(t)
			first, err := keygen.Start(w.manifest, w.roster)
			if err != nil {
				t.Fatal(err)
			}
			cheat := partytest.Cheat(first, func(round string, chunk party.Chunk) party.Chunk {
				if round == c.round && chunk.To == c.to {
					chunk.Data = slices.Repeat([]byte{0xff}, len(chunk.Data))
				}
				return chunk
			})
			configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil), w.config(t, -1, nil)}
			configs[1].Machine, err = party.NewMachine(party.Session{Proto: schema.Keygen, ID: "s", Roster: w.roster},
				w.ids[1], [32]byte{}, cheat)
			if err != nil {
				t.Fatal(err)
			}
			_, errs := w.runAll(t, t.Context(), configs)
			expectCulprit(t, []error{errs[0], errs[2], errs[3]}, c.culprit)
			for i, err := range errs {
				if (i != 1 && !strings.Contains(fmt.Sprint(err), c.culprit+" broke the protocol in risk.s.keygen.")) ||
					(i != 1 && !strings.Contains(err.Error(), c.want)) {
					t.Errorf("node %d: %v", i, err)
				}
			}
		})
	}
}

// TestNoiseWarnsOnce checks that garbage in a member's head slots causes at most one warning per
// round.
func TestNoiseWarnsOnce(t *testing.T) {
	w := newWorld(t)
	const flood = 50
	log := w.store.Open(nil)
	for round := range flood {
		slot := schema.Slot{Session: "s", Proto: schema.Keygen, Round: round + 1, To: schema.All,
			From: "bob", Part: schema.HeadPart}
		if err := log.Append(t.Context(), slot.Subject(), []byte("garbage")); err != nil {
			t.Fatal(err)
		}
	}
	config := w.config(t, 0, nil)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	config.Observe = func(e node.Event) {
		if e.Kind == node.Received {
			cancel()
		}
	}
	var out strings.Builder
	config.Logger = zerolog.New(&out)
	stats, err := node.Run(ctx, config)
	if !errors.Is(err, context.Canceled) || stats.Noise != flood {
		t.Errorf("%v, %d records of noise", err, stats.Noise)
	}
	if n := strings.Count(out.String(), `"level":"warn"`); n != 1 {
		t.Errorf("%d warnings", n)
	}
}

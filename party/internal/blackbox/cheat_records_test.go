package blackbox_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// outgoing holds bob's records for round 0 of the echo protocol, so that tests can alter them
// before sealing and signing.
type outgoing struct {
	t     testing.TB
	w     *world
	slot  schema.Slot // slot of the head
	head  schema.Head
	parts []*part
}

// part holds an outgoing part's plaintext and, once sealed, its log record.
type part struct {
	to       string
	plain    []byte
	sealFunc func(plain []byte, slot schema.Slot) []byte // overrides normal sealing, if non-nil
	record   []byte
}

// editBody decodes the part's body, applies change and re-encodes it.
func (s *part) editBody(change func(*schema.PartBody)) {
	body, err := schema.Decode[schema.PartBody](s.plain, schema.MaxRecord)
	if err != nil {
		panic(err)
	}
	change(&body)
	s.plain = schema.Encode(body)
}

// to returns the first part addressed to name.
func (s *outgoing) to(name string) *part {
	return s.parts[slices.IndexFunc(s.parts, func(m *part) bool { return m.to == name })]
}

// box seals plain with bob's key for the given recipient, slot and transcript.
func (s *outgoing) box(to string, plain []byte, slot schema.Slot, transcript [32]byte) []byte {
	secret := seal.Derive([]byte("bob"), "partytest")
	private := seal.NewPrivateKey(seal.Derive(secret[:], "riskprop/v1 sealing key"))
	i, _ := s.w.roster.Index(to)
	pair, err := seal.NewPair(private, s.w.roster.Member(i).Seal)
	if err != nil {
		s.t.Fatal(err)
	}
	return pair.Session([]byte(schema.Keygen), []byte("s")).Seal(plain, []byte(slot.Subject()), transcript[:])
}

// newOutgoing returns valid parts for bob, and a head that does not list them yet.
func newOutgoing(t testing.TB, w *world) *outgoing {
	s := &outgoing{t: t, w: w, slot: headSlot(0, "bob"),
		head: schema.Head{Transcript: schema.InitialTranscript(schema.Keygen, "s", w.roster)}}
	for _, to := range []string{"alice", schema.All, "bob", "charlie"} {
		s.parts = append(s.parts, &part{to: to, plain: schema.Encode(schema.PartBody{Width: 4, Data: []byte{1, 2, 3, 4}})})
	}
	return s
}

// seal seals the private parts and writes all parts to the log. It lists them in the head unless
// the head is an abort.
func (s *outgoing) seal() {
	counts := make(map[string]int)
	for _, m := range s.parts {
		slot := s.slot
		slot.To, slot.Part = m.to, schema.Part(counts[m.to])
		counts[m.to]++
		switch {
		case m.sealFunc != nil:
			m.record = m.sealFunc(m.plain, slot)
		case m.to == schema.All:
			m.record = m.plain
		default:
			m.record = s.box(m.to, m.plain, slot, s.head.Transcript)
		}
		s.put(slot, m.record)
		if s.head.Abort == nil {
			s.head.Parts = append(s.head.Parts, schema.NewRef(m.to, m.record))
		}
	}
}

func (s *outgoing) put(slot schema.Slot, record []byte) {
	if err := s.w.log.Put(slot.Subject(), record); err != nil {
		s.t.Fatal(err)
	}
}

// page moves the given number of parts from the front of the head's list to a new page, and writes
// that page. If non-nil, change alters the page before signing.
func (s *outgoing) page(number, parts int, change func(*schema.Head)) {
	slot, page := s.slot, s.head
	slot.Page, page.Kind, page.Parts = number, schema.Page, s.head.Parts[:parts]
	if change != nil {
		change(&page)
	}
	record := partytest.SignHead(slot, page)
	s.put(slot, record)
	s.head.Before, s.head.Parts = sha256.Sum256(record), s.head.Parts[parts:]
}

// send writes the head.
func (s *outgoing) send() { s.put(s.slot, partytest.SignHead(s.slot, s.head)) }

// recordCheat is a test case in which bob writes an invalid part, page or head.
type recordCheat struct {
	name          string
	beforeSealing func(*outgoing)
	beforeSigning func(*outgoing)
	outcome
}

// TestCheatsWithRecords covers the defects in parts, pages and heads that can occur in any round.
func TestCheatsWithRecords(t *testing.T) {
	for _, f := range slices.Concat(wrongBoxes(), wrongBodies(), wrongHeads(), wrongPages()) {
		t.Run(f.name, func(t *testing.T) {
			w := newWorld(t)
			s := newOutgoing(t, w)
			if f.beforeSealing != nil {
				f.beforeSealing(s)
			}
			s.seal()
			if f.beforeSigning != nil {
				f.beforeSigning(s)
			}
			s.send()
			first := echo{rounds: 2, count: 1}
			bob := w.machine(t, -1, 0, first) // an auditor stands in for bob, whose records are already written
			machines := []*party.Machine{w.machine(t, 0, 0, first), bob, w.machine(t, 2, 0, first), w.machine(t, -1, 0, first)}
			row := cheat{f.name, by("bob", nil), f.outcome}
			row.check(t, w.roster.Names(), runToEnd(t, w.log, machines, row.cheats(w.roster.Names())))
		})
	}
}

// wrongBoxes returns cases in which a part cannot be decrypted or decoded, or does not match its
// entry in the head.
func wrongBoxes() []recordCheat {
	only := func(want string) outcome { return outcome{culprit: "bob", victim: "alice", want: want} }
	boxed := func(box func(*outgoing, []byte, schema.Slot) []byte) func(*outgoing) {
		return func(s *outgoing) {
			s.to("alice").sealFunc = func(plain []byte, slot schema.Slot) []byte { return box(s, plain, slot) }
		}
	}
	const shut = "seal: box does not open"
	return []recordCheat{
		{"part sealed for charlie",
			boxed(func(s *outgoing, plain []byte, slot schema.Slot) []byte {
				return s.box("charlie", plain, slot, s.head.Transcript)
			}), nil, only(shut)},
		{"part sealed for another slot",
			boxed(func(s *outgoing, plain []byte, slot schema.Slot) []byte {
				slot.Part++
				return s.box("alice", plain, slot, s.head.Transcript)
			}), nil, only(shut)},
		{"part sealed after another transcript",
			boxed(func(s *outgoing, plain []byte, slot schema.Slot) []byte {
				return s.box("alice", plain, slot, [32]byte{})
			}), nil, only(shut)},
		{"part not sealed",
			boxed(func(_ *outgoing, plain []byte, _ schema.Slot) []byte { return plain }), nil, only(shut)},
		{"garbage for a part",
			boxed(func(*outgoing, []byte, schema.Slot) []byte { return []byte{0xc1} }), nil, only(shut)},
		{"garbage in a box",
			func(s *outgoing) { s.to("alice").plain = []byte("\xc6\xff\xff\xff\xff") }, nil, only("not a msgpack array")},
		{"an empty box", func(s *outgoing) { s.to("alice").plain = nil }, nil,
			only("not a msgpack array")},
		{"garbage for all",
			func(s *outgoing) { s.to(schema.All).plain = []byte("\xdd\xff\xff\xff\xff") }, nil,
			outcome{culprit: "bob", want: "array of 4294967295 elements in 0 bytes"}},
		{"digest of another part", nil,
			func(s *outgoing) { s.head.Parts[1].Digest = s.head.Parts[0].Digest },
			outcome{want: "part differs from the digest that its sender signed", is: schema.ErrUntrusted}},
		{"digest of alice's part is charlie's", nil,
			func(s *outgoing) { s.head.Parts[0].Digest = s.head.Parts[3].Digest },
			outcome{victim: "alice", want: "part differs from the digest that its sender signed"}},
		{"size of a part", nil, func(s *outgoing) { s.head.Parts[1].Size++ },
			outcome{want: "part differs from the digest that its sender signed", is: schema.ErrUntrusted}},
	}
}

// wrongBodies returns cases in which a part has the wrong element width, offset or length.
func wrongBodies() []recordCheat {
	var rows []recordCheat
	for _, to := range []string{"alice", schema.All} {
		v := outcome{culprit: "bob", victim: strings.TrimSuffix(to, schema.All)}
		add := func(what string, change func(*schema.PartBody), want string) {
			v.want = want
			edit := func(s *outgoing) { s.to(to).editBody(change) }
			rows = append(rows, recordCheat{what + " for " + to, edit, nil, v})
		}
		add("width 8", func(b *schema.PartBody) { b.Width = 8 }, "elements of 8 bytes instead of 4")
		add("width 0", func(b *schema.PartBody) { b.Width = 0 }, "elements of 0 bytes instead of 4")
		add("width beyond int32", func(b *schema.PartBody) { b.Width = 1<<32 - 4 },
			"elements of 4294967292 bytes instead of 4")
		add("no element", func(b *schema.PartBody) { b.Data = nil },
			"part of 0 bytes is not a list of elements of 4 bytes")
		add("half an element", func(b *schema.PartBody) { b.Data = b.Data[:2] },
			"part of 2 bytes is not a list of elements of 4 bytes")
		add("first element 1", func(b *schema.PartBody) { b.First = 1 },
			"part starts at element 1 instead of 0")
		add("first element 2^32-1", func(b *schema.PartBody) { b.First = 1<<32 - 1 },
			"part starts at element 4294967295 instead of 0")
		add("two elements", func(b *schema.PartBody) { b.Data = append(b.Data, 5, 6, 7, 8) },
			"2 elements, expected 1 to 1")
	}
	return rows
}

// wrongHeads returns cases in which a head lists the wrong parts, arrives too early or signs a
// different transcript.
func wrongHeads() []recordCheat {
	named := func(want string) outcome { return outcome{culprit: "bob", want: want} }
	without := func(name string) func(*outgoing) {
		return func(s *outgoing) {
			s.parts = slices.DeleteFunc(s.parts, func(m *part) bool { return m.to == name })
		}
	}
	twice := func(to string) func(*outgoing) {
		return func(s *outgoing) {
			i := slices.IndexFunc(s.parts, func(m *part) bool { return m.to == to })
			s.parts = slices.Insert(s.parts, i, &part{to: to, plain: s.parts[i].plain})
		}
	}
	abort := func(round int, culprit string) func(*outgoing) {
		return func(s *outgoing) {
			s.slot.Round, s.parts = round, nil
			s.head.Abort = &schema.Abort{Culprit: culprit, Reason: "a reason"}
		}
	}
	return []recordCheat{
		{"no part for all", without(schema.All), nil, named("0 parts for all, expected 1 to 1")},
		{"no part for bob himself", without("bob"), nil,
			named("0 parts for bob, expected 1 to 1")},
		{"two parts for all", twice(schema.All), nil, named("2 parts for all, expected 1 to 1")},
		{"two parts for bob himself", twice("bob"), nil,
			named("2 parts for bob, expected 1 to 1")},
		{"a head for a later round", func(s *outgoing) { s.slot.Round = 1 }, nil,
			outcome{want: "a head of bob for round 1 arrived while round 0 is not complete", is: party.ErrSplit}},
		{"a head for a much later round",
			func(s *outgoing) { s.slot.Round = schema.MaxRound }, nil,
			outcome{want: "a head of bob for round 999999 arrived while round 0 is not complete", is: party.ErrSplit}},
		{"an abort in a round that is not near", abort(2, "alice"), nil,
			outcome{want: "a head of bob for round 2 arrived while round 0 is not complete", is: party.ErrSplit}},
		{"another roster", func(s *outgoing) { s.head.Transcript[0] ^= 1 }, nil,
			outcome{want: "bob has another roster", is: schema.ErrDisagree}},
	}
}

// wrongPages returns cases in which pages and heads are chained incorrectly or list the wrong
// parts. Bob's valid list has four parts: one for alice, the broadcast, one for himself and one for
// charlie.
func wrongPages() []recordCheat {
	named := func(want string) outcome { return outcome{culprit: "bob", want: want} }
	gap := outcome{want: "a head of bob for round 0 arrived while the page before it is missing", is: party.ErrSplit}
	return []recordCheat{
		{"page 2 first", nil, func(s *outgoing) { s.page(2, 1, nil) }, gap},
		{"page 3 after page 1", nil, func(s *outgoing) { s.page(1, 1, nil); s.page(3, 1, nil) }, gap},
		{"a first page that follows another", nil,
			func(s *outgoing) { s.page(1, 1, func(page *schema.Head) { page.Before[0] = 1 }) }, gap},
		{"a second page that follows another", nil,
			func(s *outgoing) { s.page(1, 1, nil); s.page(2, 1, func(page *schema.Head) { page.Before[0] ^= 1 }) }, gap},
		{"a head that follows another page", nil, func(s *outgoing) { s.page(1, 1, nil); s.head.Before[0] ^= 1 }, gap},
		{"a head that follows an earlier page", nil, func(s *outgoing) {
			s.page(1, 1, nil)
			first := s.head.Before
			s.page(2, 1, nil)
			s.head.Before = first
		}, gap},
		{"a head that follows no page", nil, func(s *outgoing) { s.page(1, 1, nil); s.head.Before = [32]byte{} }, gap},
		{"a head that follows a page, where none is", nil, func(s *outgoing) { s.head.Before[0] = 1 }, gap},
		{"a page for a later round", nil, func(s *outgoing) { s.slot.Round = 1; s.page(1, 1, nil) },
			outcome{want: "a head of bob for round 1 arrived while round 0 is not complete", is: party.ErrSplit}},
		{"a page after another transcript", nil,
			func(s *outgoing) { s.page(1, 1, func(page *schema.Head) { page.Transcript[0] ^= 1 }) },
			outcome{want: "bob has another roster", is: schema.ErrDisagree}},
		{"a page that begins with part 1", nil,
			func(s *outgoing) { s.page(1, 1, func(page *schema.Head) { page.First = 1 }) }, named("its list begins with part 1 for alice")},
		{"a head that begins with part 1", nil, func(s *outgoing) { s.page(1, 1, nil); s.head.First = 1 },
			named("its list begins with part 1 for all")},
		{"a head without pages that begins with part 1", nil, func(s *outgoing) { s.head.First = 1 },
			named("its list begins with part 1 for alice")},
		{"a page with later recipients than the next", nil,
			func(s *outgoing) { s.page(1, 2, func(page *schema.Head) { page.Parts = s.head.Parts[2:] }) }, named("its list begins with part 0 for bob")},
		{"a page with two parts for all", nil, func(s *outgoing) {
			s.page(1, 2, func(page *schema.Head) { page.Parts = append(page.Parts[:2:2], page.Parts[1]) })
		}, named("2 parts for all, expected 1 to 1")},
		{"a part for all on each of two pages", nil, func(s *outgoing) {
			s.page(1, 2, nil)
			s.page(2, 0, func(page *schema.Head) { page.First, page.Parts = 1, []schema.Ref{{To: schema.All, Size: 1}} })
		}, named("2 parts for all, expected 1 to 1")},
		{"pages and a head without the part for all", nil, func(s *outgoing) {
			s.page(1, 1, nil)
			s.head.Parts = s.head.Parts[1:]
		}, named("0 parts for all, expected 1 to 1")},
	}
}

// TestPrivatePartCount has bob send alice the wrong number of parts. Everyone detects this, because
// the expected number is public, but only alice's Blame is marked Private.
func TestPrivatePartCount(t *testing.T) {
	for _, parts := range []int{0, 2} {
		w := newWorld(t)
		s := newOutgoing(t, w)
		s.parts = slices.Delete(s.parts, 0, 1)
		for range parts {
			s.parts = slices.Insert(s.parts, 0, &part{to: "alice", plain: s.parts[0].plain})
		}
		s.seal()
		s.send()
		event := w.event(t, headSlot(0, "bob"))
		for member := -1; member < 3; member++ {
			var blame *party.Blame
			err := w.machine(t, member, 0, echo{rounds: 1, count: 1}).Apply(event)
			if member == 1 {
				continue // bob is the sender, so his error is not checked
			}
			if !errors.As(err, &blame) || blame.Party != "bob" || blame.Private != (member == 0) ||
				!strings.Contains(err.Error(), "parts for alice, expected 1 to 1") {
				t.Errorf("member %d: %v", member, err)
			}
		}
	}
}

// TestUnplannedRecipient checks that bob is blamed if his head lists a part for a recipient that is
// not in the round's plan.
func TestUnplannedRecipient(t *testing.T) {
	q := newConsortium(t, 3, 1)
	for _, member := range []int{-1, 0, 2} {
		m := q.machine(t, member, nil) // starts in "agree", where members exchange no private messages
		slot := schema.Slot{Session: "k", Proto: schema.Keygen, To: schema.All, From: "bob", Part: schema.HeadPart}
		raw := partytest.SignHead(slot, schema.Head{Transcript: schema.InitialTranscript(schema.Keygen, "k", q.roster),
			Parts: []schema.Ref{{To: schema.All, Size: 1, Digest: sha256.Sum256([]byte{1})}, {To: "bob", Size: 1}, {To: "charlie", Size: 1}}})
		event, err := schema.Open(slot.Subject(), raw, q.roster)
		if err != nil {
			t.Fatal(err)
		}
		var blame *party.Blame
		if err := m.Apply(event); !errors.As(err, &blame) || blame.Party != "bob" || blame.Private ||
			!strings.Contains(err.Error(), "1 parts for unexpected recipients") {
			t.Errorf("member %d: %v", member, err)
		}
	}
}

// TestTwoHeads has bob sign two heads in one round; the log shows one to alice and the other to
// charlie. Each must stop at the other's next head, as must an auditor. Nobody is blamed, because a
// party cannot tell whether its peer is lying or was shown a different log.
func TestTwoHeads(t *testing.T) { forOldestAndNewest(t, testTwoHeads) }

func testTwoHeads(t *testing.T, protocol uint8) {
	var sides [2]*world
	for i := range sides {
		w := newWorld(t)
		s := newOutgoing(t, w)
		s.head.Protocol = protocol
		s.to(schema.All).editBody(func(b *schema.PartBody) { b.Data = []byte{byte(i), 0, 0, 0} })
		s.seal()
		s.send()
		sides[i] = w
		first := echo{rounds: 2, count: 1, protocol: protocol}
		errs := runToEnd(t, w.log, []*party.Machine{w.machine(t, 0, 0, first), w.machine(t, 2, 0, first)},
			[]bool{false, false})
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	if bytes.Equal(sides[0].log.Records[headSlot(0, "bob").Subject()],
		sides[1].log.Records[headSlot(0, "bob").Subject()]) {
		t.Fatal("bob signs only one head")
	}
	// Both logs are now in round 1. Show each reader an honest member's head from the other log.
	for i, c := range []struct {
		reader int
		other  string
	}{{0, "charlie"}, {2, "alice"}, {-1, "charlie"}} {
		w, there := sides[i%2], sides[1-i%2]
		m := w.machine(t, c.reader, 0, echo{rounds: 2, count: 1, protocol: protocol})
		view := replaytest.NewLog(t, w.roster)
		for _, subject := range w.log.Order {
			if slot, err := schema.ParseSubject(subject); err == nil && slot.Round == 0 {
				if err := view.Put(subject, w.log.Records[subject]); err != nil {
					t.Fatal(err)
				}
			}
		}
		late := headSlot(1, c.other).Subject()
		if err := view.Put(late, there.log.Records[late]); err != nil {
			t.Fatal(err)
		}
		var blame *party.Blame
		err := runToEnd(t, view, []*party.Machine{m}, []bool{false})[0]
		if !errors.Is(err, party.ErrSplit) || errors.As(err, &blame) ||
			!strings.Contains(err.Error(), "in round 1 (echo 1) "+c.other+" signs the transcript") {
			t.Errorf("member %d: %v", c.reader, err)
		}
	}
}

// TestAborts checks that an abort for the current or next round is accepted whichever member it
// blames. It is rejected as untrusted if it blames a non-member, lists parts or contains
// unprintable text.
func TestAborts(t *testing.T) {
	for _, c := range []struct {
		round   int
		culprit string
	}{{0, "alice"}, {0, ""}, {1, "charlie"}, {1, "bob"}} {
		w := newWorld(t)
		slot := headSlot(c.round, "bob")
		head := schema.Head{Abort: &schema.Abort{Culprit: c.culprit, Reason: "a reason"}}
		var aborted *party.Aborted
		err := w.machine(t, -1, 0, echo{rounds: 2, count: 1}).Apply(w.opened(t, slot, head))
		if !errors.As(err, &aborted) || aborted.By != "bob" || aborted.Culprit != c.culprit {
			t.Errorf("%+v: %v", c, err)
		}
	}
	w := newWorld(t)
	for name, head := range map[string]schema.Head{
		"outsider": {Abort: &schema.Abort{Culprit: "mallory"}},
		"all":      {Abort: &schema.Abort{Culprit: schema.All}},
		"parts":    {Abort: &schema.Abort{}, Parts: []schema.Ref{schema.NewRef("alice", []byte{1})}},
		"escape":   {Abort: &schema.Abort{Reason: "\x1b[2J"}},
	} {
		slot := headSlot(0, "bob")
		_, err := schema.Open(slot.Subject(), partytest.SignHead(slot, head), w.roster)
		if !errors.Is(err, schema.ErrUntrusted) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// opened signs head as the sender of slot and returns the verified event.
func (w *world) opened(t testing.TB, slot schema.Slot, head schema.Head) schema.Event {
	t.Helper()
	event, err := schema.Open(slot.Subject(), partytest.SignHead(slot, head), w.roster)
	if err != nil {
		t.Fatal(err)
	}
	return event
}

package schema

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"pgregory.net/rapid"
)

// headSlot returns the slot of alice's test heads.
func headSlot() Slot {
	return Slot{Session: "s1", Proto: Keygen, Round: 3, To: All, From: "alice", Part: HeadPart}
}

// goodRefs generates valid part lists, sorted by recipient.
var goodRefs = rapid.Custom(func(t *rapid.T) []Ref {
	var refs []Ref
	for _, to := range []string{"alice", All, "bob", "charlie"} {
		for range rapid.IntRange(0, 3).Draw(t, "parts for "+to) {
			refs = append(refs, Ref{To: to, Size: rapid.Uint32Range(1, MaxRecord).Draw(t, "size"),
				Digest: digests.Draw(t, "digest")})
		}
	}
	return refs
})

func TestOpenInvertsSignHead(t *testing.T) {
	roster := testRoster(t)
	rapid.Check(t, func(t *rapid.T) {
		slot := slots.Draw(t, "slot")
		slot.To, slot.Part = All, HeadPart
		slot.From = rapid.SampledFrom(roster.Names()).Draw(t, "from")
		head := Head{Transcript: digests.Draw(t, "transcript")}
		if slot.Page > 0 {
			head.Kind, head.Before = Page, digests.Draw(t, "before")
			head.First, head.Parts = rapid.Uint32Range(0, 1000).Draw(t, "first"), append(goodRefs.Draw(t, "refs"), Ref{To: "charlie", Size: 1})
		} else if rapid.Bool().Draw(t, "abort") {
			culprit := rapid.SampledFrom(append(roster.Names(), "")).Draw(t, "culprit")
			head.Abort = &Abort{Culprit: culprit, Reason: Printable(rapid.String().Draw(t, "reason"))}
		} else {
			head.Parts = goodRefs.Draw(t, "refs")
		}
		raw := SignHead(slot, head, signer(slot.From))
		if !bytes.Equal(raw, SignHead(slot, head, signer(slot.From))) {
			t.Fatal("SignHead returns two records for the same head")
		}
		event, err := Open(slot.Subject(), raw, roster)
		if err != nil {
			t.Fatal(err)
		}
		sender, _ := roster.Index(slot.From)
		if event.Slot != slot || event.Sender != sender || !bytes.Equal(event.Raw,
			raw) || !reflect.DeepEqual(*event.Head, head) {
			t.Fatalf("got %+v with %+v, want %+v", event, *event.Head, head)
		}
	})
}

func TestOpenAcceptsAnyPartOfAMember(t *testing.T) {
	roster := testRoster(t)
	subject := "risk.s1.keygen.3.bob.alice.0"
	for _, size := range []int{1, 100, MaxRecord} {
		event, err := Open(subject, make([]byte, size), roster)
		if err != nil || event.Head != nil || len(event.Raw) != size || event.Slot.Subject() != subject {
			t.Errorf("%d bytes: %+v, %v", size, event.Slot, err)
		}
	}
	for _, size := range []int{0, MaxRecord + 1} {
		_, err := Open(subject, make([]byte, size), roster)
		wantUntrusted(t, err)
	}
	_, err := Open("risk.s1.keygen.3.bob.mallory.0", []byte{1}, roster)
	wantUntrusted(t, err)
}

// wantOpenRejects fails the test unless Open rejects raw with ErrUntrusted.
func wantOpenRejects(t *testing.T, roster *Roster, what, subject string, raw []byte) {
	t.Helper()
	event, err := Open(subject, raw, roster)
	if err == nil || event.Head != nil || event.Raw != nil {
		t.Errorf("%s: opened as %+v", what, event)
	}
	wantUntrusted(t, err)
}

func TestOpenBindsTheSubject(t *testing.T) {
	roster := testRoster(t)
	raw := SignHead(headSlot(), sampleHead, signer("alice"))
	if _, err := Open(headSlot().Subject(), raw, roster); err != nil {
		t.Fatal(err)
	}
	for what, move := range map[string]func(*Slot){
		"another session":  func(s *Slot) { s.Session = "s2" },
		"another protocol": func(s *Slot) { s.Proto = Propagate },
		"the next round":   func(s *Slot) { s.Round++ },
		"another sender":   func(s *Slot) { s.From = "bob" },
		"not a member":     func(s *Slot) { s.From = "mallory" },
		"another case":     func(s *Slot) { s.From = "Alice" },
	} {
		slot := headSlot()
		move(&slot)
		wantOpenRejects(t, roster, what, slot.Subject(), raw)
	}
	wantOpenRejects(t, roster, "no subject", "", raw)
	wantOpenRejects(t, roster, "a wildcard", "risk.s1.keygen.*.all.alice.head", raw)
	// In a part's slot, the same record is treated as an unverified part, not as a head.
	event, err := Open("risk.s1.keygen.3.all.alice.0", raw, roster)
	if err != nil || event.Head != nil {
		t.Errorf("a head's record in a part's slot: %+v, %v", event.Head, err)
	}
}

func TestOpenRefusesOtherSigners(t *testing.T) {
	roster := testRoster(t)
	subject := headSlot().Subject()
	wantOpenRejects(t, roster, "signed by bob", subject, SignHead(headSlot(), sampleHead, signer("bob")))
	wantOpenRejects(t, roster, "signed by a stranger", subject, SignHead(headSlot(), sampleHead, signer("mallory")))
	payload := Encode(sampleHead)
	seal := func(version uint8, text []byte) []byte {
		return Encode(envelope{Protocol: version, Payload: payload,
			Signature: [64]byte(ed25519.Sign(signer("alice"), text))})
	}
	if _, err := Open(subject, seal(Protocol4, signedText(Protocol4, subject, payload)), roster); err != nil {
		t.Errorf("the control: %v", err)
	}
	wantOpenRejects(t, roster, "another protocol than was signed", subject,
		seal(Protocol4+1, signedText(Protocol4, subject, payload)))
	other, err := Open(subject, seal(Protocol8+1, signedText(Protocol8+1, subject, payload)), roster)
	if err != nil || !reflect.DeepEqual(other.Head, &Head{Protocol: Protocol8 + 1}) {
		t.Errorf("a head of another protocol: %+v, %v", other.Head, err)
	}
	wantOpenRejects(t, roster, "the payload alone is signed", subject, seal(Protocol4, payload))
	wantOpenRejects(t, roster, "no purpose is signed", subject,
		seal(Protocol4, append([]byte(subject+"\n"), payload...)))
	wantOpenRejects(t, roster, "no signature", subject, Encode(envelope{Protocol: Protocol4, Payload: payload}))
}

// Open must reject a signature whose scalar s is replaced by s + L, where L is the group order (RFC
// 8032, section 5.1.7). Otherwise one head could have two valid records.
func TestOpenRefusesMalleatedSignatures(t *testing.T) {
	roster := testRoster(t)
	raw := SignHead(headSlot(), sampleHead, signer("alice"))
	order := unhex(t, "edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010") // L, little-endian
	s, carry := raw[len(raw)-32:], 0
	for i := range s {
		sum := int(s[i]) + int(order[i]) + carry
		s[i], carry = byte(sum), sum>>8
	}
	wantOpenRejects(t, roster, "s + L", headSlot().Subject(), raw)
}

func TestOpenRefusesEveryChangedByte(t *testing.T) {
	typed := sampleHead
	typed.Protocol = Protocol7
	t.Run("protocol 4", func(t *testing.T) { testOpenRefusesEveryChangedByte(t, sampleHead) })
	t.Run("protocol 7", func(t *testing.T) { testOpenRefusesEveryChangedByte(t, typed) })
}

func testOpenRefusesEveryChangedByte(t *testing.T, head Head) {
	roster := testRoster(t)
	raw := SignHead(headSlot(), head, signer("alice"))
	subject := headSlot().Subject()
	for at := range raw {
		for _, flip := range []byte{1, 2, 0x10, 0x80, 0xff} {
			changed := bytes.Clone(raw)
			changed[at] ^= flip
			wantOpenRejects(t, roster, "a changed byte", subject, changed)
		}
		wantOpenRejects(t, roster, "a prefix", subject, raw[:at])
	}
	wantOpenRejects(t, roster, "a byte more", subject, append(bytes.Clone(raw), 0))
}

// TestLargestHeads checks that the largest head, page, vote and abort each fit in a record, even
// with 31 members whose names have the maximum length.
func TestLargestHeads(t *testing.T) {
	var names []string
	for i := range 31 {
		names = append(names, fmt.Sprintf("%s%02d", strings.Repeat("z", MaxName-2), i))
	}
	roster, err := NewRoster(testMembers(t, names...))
	if err != nil {
		t.Fatal(err)
	}
	head := Head{Before: sha256.Sum256(nil), First: MaxPart + 1 - PerPage, Parts: make([]Ref, PerPage)}
	for i := range head.Parts {
		head.Parts[i] = Ref{To: names[0], Size: MaxRecord, Digest: sha256.Sum256(nil)}
	}
	page := head
	page.Kind, head.Software = Page, strings.Repeat("1", maxSoftware)
	for what, head := range map[string]Head{
		"head": head, "page": page, "vote": {Kind: Vote, Absent: names[1:]},
		"abort": {Abort: &Abort{Culprit: names[30], Reason: strings.Repeat("a", maxReason)}, Software: head.Software},
	} {
		slot := Slot{Session: strings.Repeat("s", MaxSession), Proto: Propagate, Round: MaxRound, To: All, From: names[0], Part: HeadPart}
		if what == "page" {
			slot.Page = MaxPage
		}
		raw := SignHead(slot, head, signer(names[0]))
		if _, err := Open(slot.Subject(), raw, roster); err != nil {
			t.Errorf("a %s of %d bytes: %v", what, len(raw), err)
		}
	}
}

func TestOpenCapsTheSizeOfAHead(t *testing.T) {
	payload := make([]byte, MaxHead) // the signature is valid, but the record is too large
	big := envelope{Protocol: Protocol4, Payload: payload}
	big.Signature = [64]byte(ed25519.Sign(signer("alice"), signedText(Protocol4, headSlot().Subject(), payload)))
	bytes := allocated(func() { wantOpenRejects(t, testRoster(t), "an oversized head", headSlot().Subject(), Encode(big)) })
	if floor := allocated(func() { Encode(big) }); bytes > floor+1<<20 {
		t.Errorf("refusing an oversized head allocates %d bytes", bytes-floor)
	}
}

// Open refuses malformed heads even if their signature is valid.
func TestOpenRefusesMalformedHeads(t *testing.T) {
	roster := testRoster(t)
	ref := func(to string, size uint32) Ref { return Ref{To: to, Size: size} }
	blame := func(culprit, reason string) *Abort { return &Abort{Culprit: culprit, Reason: reason} }
	for what, head := range map[string]Head{
		"parts for a stranger":           {Parts: []Ref{ref("mallory", 1)}},
		"parts for nobody":               {Parts: []Ref{ref("", 1)}},
		"parts for a wildcard":           {Parts: []Ref{ref("*", 1)}},
		"an empty part":                  {Parts: []Ref{ref("bob", 0)}},
		"a part too large":               {Parts: []Ref{ref("bob", MaxRecord+1)}},
		"the last part too large":        {Parts: []Ref{ref("bob", 1), ref("bob", 1<<32-1)}},
		"unsorted recipients":            {Parts: []Ref{ref("charlie", 1), ref("bob", 1)}},
		"a recipient twice":              {Parts: []Ref{ref("alice", 1), ref("bob", 1), ref("alice", 1)}},
		"all after bob":                  {Parts: []Ref{ref("bob", 1), ref(All, 1)}},
		"an abort with parts":            {Parts: []Ref{ref("bob", 1)}, Abort: blame("", "")},
		"blame for a stranger":           {Abort: blame("mallory", "")},
		"blame for all":                  {Abort: blame(All, "")},
		"a reason with a line feed":      {Abort: blame("bob", "two\nlines")},
		"a reason with an escape":        {Abort: blame("bob", "\x1b[2J")},
		"a reason with a reversed order": {Abort: blame("bob", "\u202egnp")},
		"a reason of invalid UTF-8":      {Abort: blame("bob", "\xff")},
		"an unknown kind":                {Kind: 3},
		"a page in the slot of a head":   {Kind: Page, Parts: []Ref{ref("bob", 1)}},
		"an abort with a page":           {Before: [32]byte{1}, Abort: blame("", "")},
		"a page, and no more parts":      {Before: [32]byte{1}},
		"a first part that is not there": {First: 1},
		"a part with too high a number":  {First: MaxPart, Parts: []Ref{ref("bob", 1), ref("bob", 1)}},
		"the highest possible number":    {First: 1<<32 - 1, Parts: []Ref{ref("bob", 1)}},
		"a vote against a stranger":      {Kind: Vote, Absent: []string{"mallory"}},
		"a vote against all":             {Kind: Vote, Absent: []string{All}},
		"a vote against itself":          {Kind: Vote, Absent: []string{"alice"}},
		"a vote against bob twice":       {Kind: Vote, Absent: []string{"bob", "bob"}},
		"an unsorted vote":               {Kind: Vote, Absent: []string{"charlie", "bob"}},
		"a reason too long":              {Abort: blame("bob", strings.Repeat("a", maxReason+1))},
		"a version too long":             {Software: strings.Repeat("1", maxSoftware+1)},
		"a version with an escape":       {Software: "\x1b[2J"},
	} {
		wantOpenRejects(t, roster, what, headSlot().Subject(), SignHead(headSlot(), head, signer("alice")))
	}
	for what, head := range map[string]Head{
		"nothing":                  {},
		"an empty list":            {Parts: []Ref{}},
		"the smallest and largest": {Parts: []Ref{ref("bob", 1), ref("bob", MaxRecord)}},
		"parts for itself":         {Parts: []Ref{ref("alice", 1), ref(All, 1), ref("bob", 1)}},
		"a vote against nobody":    {Kind: Vote},
		"a vote against the rest":  {Kind: Vote, Absent: []string{"bob", "charlie"}},
		"a bare abort":             {Abort: blame("", "")},
		"blame for itself":         {Abort: blame("alice", "wrong key")},
		"the longest reason":       {Abort: blame("bob", strings.Repeat("a", maxReason))},
		"the longest version":      {Software: strings.Repeat("1", maxSoftware)},
		"the last part":            {First: MaxPart, Parts: []Ref{ref("bob", 1)}, Before: [32]byte{1}},
	} {
		if _, err := Open(headSlot().Subject(), SignHead(headSlot(), head, signer("alice")), roster); err != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
	page := headSlot()
	page.Page = 1
	for what, head := range map[string]Head{
		"a head in the slot of a page": {Parts: []Ref{ref("bob", 1)}},
		"a vote in the slot of a page": {Kind: Vote},
		"an abort on a page":           {Abort: blame("", "")},
		"a page with an abort":         {Kind: Page, Parts: []Ref{ref("bob", 1)}, Abort: blame("", "")},
		"a page with a version":        {Kind: Page, Parts: []Ref{ref("bob", 1)}, Software: "1"},
		"an empty page":                {Kind: Page},
	} {
		wantOpenRejects(t, roster, what, page.Subject(), SignHead(page, head, signer("alice")))
	}
}

// TestSameHead checks that SameHead compares content, ignoring the signature, the software version
// and the preceding page's digest.
func TestSameHead(t *testing.T) {
	slot, base := headSlot(), Head{Parts: []Ref{{To: "bob", Size: 1}}, Software: "1"}
	one := SignHead(slot, base, signer("alice"))
	other := base
	other.Software = "2"
	if !SameHead(one, SignHead(slot, other, nil)) || !SameHead(one, one) {
		t.Error("heads that say the same differ")
	}
	for what, head := range map[string]Head{
		"another transcript": {Transcript: [32]byte{1}, Parts: base.Parts}, "no parts": {},
		"a vote": {Kind: Vote}, "an abort": {Abort: &Abort{}},
	} {
		if SameHead(one, SignHead(slot, head, nil)) {
			t.Errorf("%s is the same", what)
		}
	}
	page := Head{Kind: Page, Before: [32]byte{1}, Parts: base.Parts}
	unsigned := page // Before differs if the preceding page is also unsigned
	unsigned.Before = [32]byte{2}
	if !SameHead(SignHead(slot, page, signer("alice")), SignHead(slot, unsigned, nil)) || SameHead(one, SignHead(slot, page, nil)) {
		t.Error("the same pages differ, or a page is the same as a head")
	}
	if SameHead(one, []byte{1}) || SameHead(nil, nil) {
		t.Error("what is no head is the same")
	}
}

func TestSignHeadPanicsOnPartSlot(t *testing.T) {
	slot := headSlot()
	slot.Part = 0
	wantPanic(t, "a head in part 0", func() { SignHead(slot, Head{}, signer("alice")) })
}

func TestRefVerify(t *testing.T) {
	raw := []byte("a sealed part")
	ref := NewRef("bob", raw)
	if err := ref.Verify(raw); err != nil {
		t.Error(err)
	}
	if ref.To != "bob" || int(ref.Size) != len(raw) || ref.Digest != sha256.Sum256(raw) {
		t.Errorf("%+v", ref)
	}
	for at := range raw {
		changed := bytes.Clone(raw)
		changed[at] ^= 1
		wantUntrusted(t, ref.Verify(changed))
		wantUntrusted(t, ref.Verify(raw[:at]))
	}
	wantUntrusted(t, ref.Verify(append(bytes.Clone(raw), 0)))
	other := ref
	other.Size++
	wantUntrusted(t, other.Verify(raw))
	other = ref
	other.Digest[31] ^= 1
	wantUntrusted(t, other.Verify(raw))
}

// For any valid part list, Head.For must return the same refs as a linear search.
func TestForListsThePartsOfARecipient(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		head := Head{Parts: goodRefs.Draw(t, "refs")}
		for _, to := range []string{"alice", All, "bob", "charlie", "mallory", ""} {
			var want []Ref
			for _, ref := range head.Parts {
				if ref.To == to {
					want = append(want, ref)
				}
			}
			got := head.For(to)
			if len(got) != len(want) || (len(want) > 0 && !reflect.DeepEqual(got, want)) {
				t.Fatalf("For(%q) = %+v, want %+v", to, got, want)
			}
		}
	})
}

// checkPrintable checks that Printable(text) is bounded in length, is printable UTF-8, and is
// unchanged by a second call.
func checkPrintable(t interface{ Fatalf(string, ...any) }, text string) {
	got := Printable(text)
	switch {
	case len(got) > maxReason:
		t.Fatalf("%q: %d bytes", text, len(got))
	case !utf8.ValidString(got) || strings.ContainsFunc(got, func(r rune) bool { return !unicode.IsPrint(r) }):
		t.Fatalf("%q gave %q", text, got)
	case Printable(got) != got:
		t.Fatalf("%q gave %q, which gave %q", text, got, Printable(got))
	}
}

func TestPrintable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		checkPrintable(t, rapid.StringN(0, 600, -1).Draw(t, "text"))
		checkPrintable(t, string(rapid.SliceOfN(rapid.Byte(), 0, 600).Draw(t, "bytes")))
	})
	for text, want := range map[string]string{
		"":                                 "",
		"plain text, κ = 80":               "plain text, κ = 80",
		"two\nlines\r\n":                   "two.lines..",
		"\x1b[31mred\x07":                  ".[31mred.",
		"tab\tNUL\x00del\x7f":              "tab.NUL.del.",
		"a\xffb\xc3":                       "a.b.",
		"\ufffd\ufeff\u200b\u2028\u202e":   ".....",
		strings.Repeat("a", 1000):          strings.Repeat("a", maxReason),
		strings.Repeat("é", 1000):          strings.Repeat("é", maxReason/2),
		strings.Repeat("a", 399) + "é":     strings.Repeat("a", 399),
		strings.Repeat("\U0001f600", 1000): strings.Repeat("\U0001f600", maxReason/4),
	} {
		if got := Printable(text); got != want {
			t.Errorf("Printable(%q) = %q, want %q", text, got, want)
		}
	}
	huge := strings.Repeat("x", 1<<20)
	if bytes := allocated(func() { Printable(huge) }); bytes > 1<<15 {
		t.Errorf("Printable allocates %d bytes for a megabyte of text", bytes)
	}
}

// TestListed checks that each recipient's parts are numbered from 0, regardless of where the list
// is split into pages.
func TestListed(t *testing.T) {
	refs := []Ref{{To: "alice", Size: 1}, {To: "alice", Size: 2}, {To: All, Size: 3}, {To: "bob", Size: 4}, {To: "bob", Size: 5}, {To: "bob", Size: 6}}
	want := []string{"risk.s1.keygen.3.alice.alice.0 1", "risk.s1.keygen.3.alice.alice.1 2", "risk.s1.keygen.3.all.alice.0 3",
		"risk.s1.keygen.3.bob.alice.0 4", "risk.s1.keygen.3.bob.alice.1 5", "risk.s1.keygen.3.bob.alice.2 6"}
	for cut := 1; cut < len(refs); cut++ {
		page, slot := Head{Kind: Page, Parts: refs[:cut]}, headSlot()
		rest := Head{First: uint32(len(page.For(refs[cut].To))), Parts: refs[cut:]}
		if err := rest.Follows(&page); err != nil {
			t.Error(err)
		}
		slot.Page = 1
		var got []string
		for _, event := range []Event{{Slot: slot, Head: &page}, {Slot: headSlot(), Head: &rest}} {
			for part, ref := range event.Listed() {
				got = append(got, fmt.Sprintf("%s %d", part.Subject(), ref.Size))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// TestFollows checks that a part list must continue the preceding pages with either the same
// recipient's next part or a later recipient's first part.
func TestFollows(t *testing.T) {
	pages := Head{Parts: []Ref{{To: "alice"}, {To: All}, {To: "bob"}, {To: "bob"}}}
	for _, c := range []struct {
		to    string
		first uint32
		ok    bool
	}{{"bob", 2, true}, {"charlie", 0, true}, {"bob", 0, false}, {"bob", 1, false}, {"bob", 3, false},
		{"charlie", 2, false}, {"alice", 1, false}, {"alice", 0, false}, {"Zoe", 0, false}} {
		head := Head{First: c.first, Parts: []Ref{{To: c.to}}}
		if err := head.Follows(&pages); (err == nil) != c.ok {
			t.Errorf("%+v: %v", c, err)
		}
		if err := head.Follows(&Head{}); (err == nil) != (c.first == 0) {
			t.Errorf("%+v without pages: %v", c, err)
		}
	}
}

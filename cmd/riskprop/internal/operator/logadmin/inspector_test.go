package logadmin

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/schema"
)

// testRoster returns a three-member roster and alice's signing key. The signing keys are derived
// from number.
func testRoster(t *testing.T, number int) (*schema.Roster, ed25519.PrivateKey) {
	t.Helper()
	var members []schema.Member
	var keys []ed25519.PrivateKey
	for i, name := range []string{"alice", "bob", "charlie"} {
		key := testKey(number, i)
		keys = append(keys, key)
		members = append(members, schema.Member{Name: name, Sign: [32]byte(key.Public().(ed25519.PublicKey)), Seal: [32]byte{9, byte(i)}})
	}
	roster, err := schema.NewRoster(members)
	if err != nil {
		t.Fatal(err)
	}
	return roster, keys[0]
}

func testKey(number, member int) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%032d", 10*number+member))
}

// accepted returns alice's round 0 head, followed by the two heads that bob signs if he accepts it.
func accepted(head bus.Record) []bus.Record {
	at, _ := schema.ParseSubject(head.Subject)
	decoded, _ := schema.DecodeHead(head.Data)
	at.From = "bob"
	signed := schema.SignHead(at, schema.Head{Transcript: decoded.Transcript}, testKey(0, 1))
	own := bus.Record{Subject: at.Subject(), Data: signed}
	next := schema.NextTranscript(decoded.Transcript, 0, [][32]byte{sha256.Sum256(head.Data), sha256.Sum256(own.Data)})
	at.Round++
	signed = schema.SignHead(at, schema.Head{Transcript: next}, testKey(0, 1))
	return []bus.Record{head, own, {Subject: at.Subject(), Data: signed}}
}

// inspectStreams feeds streams to x: the common stream, then member's heads, then member's parts.
// The other members have their heads from the common stream, and no parts.
func inspectStreams(t *testing.T, x *inspector, member string, taken time.Time, streams ...[]bus.Record) {
	t.Helper()
	names := []string{"RISK", jet.HeadsStream("RISK", member), jet.PartsStream("RISK", member)}
	for _, other := range x.rosters[0].Names() {
		if other != member {
			names = append(names, jet.HeadsStream("RISK", other), jet.PartsStream("RISK", other))
			heads := slices.DeleteFunc(slices.Clone(streams[0]), func(r bus.Record) bool {
				return !strings.HasSuffix(r.Subject, "."+other+".head")
			})
			streams = append(streams, heads, nil)
		}
	}
	for i, records := range streams {
		stream := names[i]
		err := x.inspect(stream, func(each func(bus.Record) error) (jet.Contents, error) {
			for _, r := range records {
				if err := each(r); err != nil {
					return jet.Contents{}, err
				}
			}
			return jet.Contents{Taken: taken}, nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// The inspector reports missing or altered records, without false positives.
func TestInspector(t *testing.T) {
	roster, key := testRoster(t, 0)
	earlier, earlierKey := testRoster(t, 1)
	slot := func(to string, part schema.Part) schema.Slot {
		return schema.Slot{Session: "s", Proto: schema.Keygen, To: to, From: "alice", Part: part}
	}
	signed := func(key ed25519.PrivateKey) bus.Record {
		head := schema.Head{Parts: []schema.Ref{schema.NewRef(schema.All, []byte("for all")), schema.NewRef("bob", []byte("for bob"))}}
		at := slot(schema.All, schema.HeadPart)
		return bus.Record{Subject: at.Subject(), Data: schema.SignHead(at, head, key)}
	}
	head, other := signed(key), signed(earlierKey)
	forAll, forBob := bus.Record{Subject: slot(schema.All, 0).Subject(), Data: []byte("for all")}, bus.Record{Subject: slot("bob", 0).Subject(), Data: []byte("for bob")}
	changed := bus.Record{Subject: forBob.Subject, Data: []byte("for bOb")}
	unlisted := bus.Record{Subject: slot("bob", 1).Subject(), Data: []byte("x")}
	taken := time.Unix(1e9, 0)
	late := head
	late.Time = taken
	for name, c := range map[string]struct {
		common, heads, parts []bus.Record
		want                 string
		restored             bool // whether a restore would accept these streams
	}{
		"whole":                      {[]bus.Record{head}, []bus.Record{head}, []bus.Record{forAll, forBob}, "", true},
		"a second copy":              {[]bus.Record{head, head}, []bus.Record{head}, []bus.Record{forAll, forBob}, "", true},
		"a part without a head":      {[]bus.Record{head}, []bus.Record{head}, []bus.Record{forAll, forBob, unlisted}, "", true},
		"a withheld part":            {[]bus.Record{head}, []bus.Record{head}, []bus.Record{forBob}, "", true},
		"a head that was just there": {nil, []bus.Record{late}, []bus.Record{forAll, forBob}, "", true},
		"an earlier consortium":      {[]bus.Record{other}, []bus.Record{other}, []bus.Record{forAll, forBob}, "", true},
		"a lost part":                {accepted(head), []bus.Record{head}, []bus.Record{forAll}, "s.keygen.0.bob.alice.0 is missing", false},
		"a changed part":             {accepted(head), []bus.Record{head}, []bus.Record{forAll, changed}, "does not match what its sender signed", false},
		"a lost head":                {[]bus.Record{head}, nil, nil, "the stream of alice is missing", false},
		"a head that is not for all": {nil, []bus.Record{head}, []bus.Record{forAll, forBob}, "the common stream is missing", true},
		"another head for all":       {[]bus.Record{other}, []bus.Record{head}, []bus.Record{forAll, forBob}, "differs from its copy in the common stream", false},
		"two heads for all":          {[]bus.Record{other, head}, []bus.Record{head}, []bus.Record{forAll, forBob}, "two different heads", false},
	} {
		stderr := new(bytes.Buffer)
		u := ui.New(io.Discard, stderr, func(error) {})
		x := newInspector(u, &report{Log: "RISK"}, []*schema.Roster{roster, earlier})
		inspectStreams(t, x, "alice", taken, c.common, c.heads, c.parts)
		err := x.conclude("the log")
		wantDamage := c.want != ""
		unexpectedOutput := !wantDamage && stderr.Len() > 0
		if errors.Is(err, ErrDamaged) != wantDamage || !strings.Contains(stderr.String(), c.want) || unexpectedOutput {
			t.Errorf("%s: %v, %s", name, err, stderr)
		}
		if (x.problems == x.harmless) != c.restored {
			t.Errorf("%s: %d problems, %d harmless", name, x.problems, x.harmless)
		}
	}
}

// A member cannot make the log check fail by writing unsigned heads. Heads from a former member do
// fail the check as incomplete if the earlier consortium file is not supplied.
func TestInspectorIgnoresUnsignedHeads(t *testing.T) {
	roster, _ := testRoster(t, 0)
	for member, want := range map[string]string{"alice": "", "dave": "an earlier consortium have used it (dave)"} {
		stdout, stderr := new(bytes.Buffer), new(bytes.Buffer)
		u := ui.New(stdout, stderr, func(error) {})
		x := newInspector(u, &report{Log: "RISK"}, []*schema.Roster{roster})
		noise := []bus.Record{{Subject: "risk.s.keygen.0.all." + member + ".head", Data: []byte("noise")}}
		inspectStreams(t, x, member, time.Time{}, noise, noise, nil)
		err := x.conclude("the log")
		wrongMessage := err != nil && !strings.Contains(err.Error(), want)
		if errors.Is(err, ErrDamaged) || (err == nil) != (want == "") || wrongMessage {
			t.Errorf("%s: %v", member, err)
		}
		if warning := "ignored 1 head of " + member + " that cannot be verified"; !strings.Contains(stderr.String(), warning) {
			t.Errorf("%q lacks %q", stderr, warning)
		}
		if strings.Contains(stdout.String(), "Apart from that, nothing is missing") != (err == nil) {
			t.Errorf("%s: %s", member, stdout)
		}
	}
}

// A missing or changed part that only its sender vouches for causes a warning. There is none for a
// broadcast of a key generation, which the sender may withhold until its next round, whatever
// another member claims to have read.
func TestInspectorJudgesBroadcasts(t *testing.T) {
	roster, key := testRoster(t, 0)
	for _, c := range []struct {
		proto                   string
		next, accepted, changed bool // next: the sender has published its next round's head
		problems, ignored       int
	}{
		{proto: schema.Keygen},
		{proto: schema.Keygen, next: true, ignored: 1},
		{proto: schema.Keygen, changed: true, ignored: 1},
		{proto: schema.Keygen, accepted: true},
		{proto: schema.Keygen, next: true, accepted: true, problems: 1},
		{proto: schema.Propagate, ignored: 1},
		{proto: schema.Propagate, accepted: true, problems: 1},
	} {
		at := schema.Slot{Session: "s", Proto: c.proto, To: schema.All, From: "alice", Part: schema.HeadPart}
		head := schema.Head{Parts: []schema.Ref{schema.NewRef(schema.All, []byte("for all"))}}
		heads := []bus.Record{{Subject: at.Subject(), Data: schema.SignHead(at, head, key)}}
		if at.Round++; c.next {
			heads = append(heads, bus.Record{Subject: at.Subject(), Data: schema.SignHead(at, head, key)})
		}
		common := heads
		if c.accepted {
			common = append(accepted(heads[0]), heads[1:]...)
		}
		var parts []bus.Record
		if c.changed {
			parts = []bus.Record{{Subject: "risk.s." + c.proto + ".0.all.alice.0", Data: []byte("other")}}
		}
		var stderr bytes.Buffer
		x := newInspector(ui.New(io.Discard, &stderr, func(error) {}), &report{Log: "RISK"}, []*schema.Roster{roster})
		inspectStreams(t, x, "alice", time.Time{}, common, heads, parts)
		err := x.finish("the log")
		counted := x.problems == c.problems && x.ignored == c.ignored
		warned := stderr.Len() > 0
		if !counted || errors.Is(err, ErrDamaged) != (c.problems > 0) || warned != (c.problems+c.ignored > 0) {
			t.Errorf("%+v: %d problems, %d ignored, %v: %s", c, x.problems, x.ignored, err, &stderr)
		}
	}
}

// One member cannot make another's heads count as lost by listing a part for it.
func TestInspectorNeedsTwoWitnesses(t *testing.T) {
	roster, _ := testRoster(t, 0)
	var common []bus.Record
	for i, name := range []string{"alice", "bob"} {
		at := schema.Slot{Session: "s", Proto: schema.Propagate, Round: 1, To: schema.All, From: name,
			Part: schema.HeadPart}
		head := schema.Head{Parts: []schema.Ref{schema.NewRef("charlie", []byte("x"))}}
		common = append(common, bus.Record{Subject: at.Subject(), Data: schema.SignHead(at, head, testKey(0, i))})
		silent := ui.New(io.Discard, io.Discard, func(error) {})
		x := newInspector(silent, &report{Log: "RISK"}, []*schema.Roster{roster})
		inspectStreams(t, x, "alice", time.Time{}, common, common[:1], nil)
		if err := x.finish("the log"); x.lost != i || (err != nil) != (i > 0) {
			t.Errorf("%d witnesses: %d lost, %v", i+1, x.lost, err)
		}
	}
}

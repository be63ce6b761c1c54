package config

import (
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"riskprop/crypto/fixed"
	"riskprop/schema"
)

// keygenText is a key generation session file that sets every field.
const keygenText = `version: 1
kind: keygen
session: keys-2026
deadline: 2026-12-31T19:00:00+01:00
key_bits: 3072
threshold: 1
kappa: 90
batch: 128
trial_to: 4096
`

// propagateText is a propagation session file that sets the optional fields of version 1.
const propagateText = `version: 1
kind: propagate
session: run-2026-q4
deadline: 2026-12-31T18:00:00Z
key_session: keys-2026
periods: 3
iterations: 2
delta: {a: 0.5, b: 1}
score_bits: 30
weight_bits: 35
mismatch: fail
randomizer: full
disclosure: {max_single_source: 0}
max_accounts: 1000
max_edges: 2000
grace: 90s
rules: reference
leave_out: [wages, rent]
outside: income
min_sources: 3
covers: 2026-Q4
max_runs: 2
`

// deadline returns the deadline set in keygenText and propagateText.
func deadline() time.Time { return time.Date(2026, 12, 31, 18, 0, 0, 0, time.UTC) }

// TestKeygenSession checks the key generation manifests built from a full and a minimal session
// file.
func TestKeygenSession(t *testing.T) {
	c := testConsortium(t)
	digest := c.Roster().Digest()
	const small = "version: 1\nkind: keygen\nsession: 2026\n"
	for text, want := range map[string]schema.KeygenManifest{
		keygenText: {
			Version: 1, Session: "keys-2026", Roster: digest, KeyBits: 3072, Threshold: 1, Kappa: 90, Batch: 128, TrialTo: 4096,
			Deadline: uint64(deadline().Unix()),
		},
		small: {
			Version: 1, Session: "2026", Roster: digest, KeyBits: 2048, Threshold: 1, Kappa: 80, Batch: 384, TrialTo: 1 << 17,
		},
	} {
		s, err := ParseSession("keygen.yaml", []byte(text))
		if err != nil {
			t.Errorf("%s\n%v", text, err)
			continue
		}
		got, err := s.KeygenManifest(c)
		if err != nil || got != want {
			t.Errorf("%s\nis read as %+v, %v, want %+v", text, got, err, want)
		}
		if s.Kind != schema.Keygen || s.ID != want.Session || s.KeySession() != want.Session ||
			s.Deadline.IsZero() != (want.Deadline == 0) {
			t.Errorf("%+v", s)
		}
		_, err = s.PropagateManifest(c, [32]byte{})
		wantError(t, err, "keygen.yaml: session kind is keygen, expected propagate")
	}
}

// TestSessionThreshold checks that a session's threshold defaults to the consortium's.
func TestSessionThreshold(t *testing.T) {
	all := testPublics(t)
	for _, name := range []string{"dora", "fred"} {
		all = append(all, testIdentity(t, name, Member).Public())
	}
	c, err := NewConsortium(all, 0)
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]uint32{ // 0 means that an error is expected
		"": 2, "threshold: 1\n": 1, "threshold: 2\n": 2, "threshold: 3\n": 0, "threshold: 15\n": 0,
	} {
		text := fmt.Appendf(nil, "version: 1\nkind: keygen\nsession: k\n%s", line)
		s, err := ParseSession("s.yaml", text)
		if err != nil {
			t.Fatal(err)
		}
		switch got, err := s.KeygenManifest(c); {
		case want == 0:
			wantError(t, err, "s.yaml: threshold", "with 5 members")
		case err != nil || got.Threshold != want:
			t.Errorf("%q gives %d, %v, want %d", line, got.Threshold, err, want)
		}
	}
}

// TestPropagateSession checks the propagation manifests built from a full session file and from one
// that relies on defaults.
func TestPropagateSession(t *testing.T) {
	c := testConsortium(t)
	digest, key := c.Roster().Digest(), [32]byte{7}
	s, err := ParseSession("run.yaml", []byte(propagateText))
	if err != nil {
		t.Fatal(err)
	}
	got, err := s.PropagateManifest(c, key)
	want := schema.PropagateManifest{
		Version: 1, Session: "run-2026-q4", Roster: digest, Key: key, KeySession: "keys-2026", Periods: 3,
		Delta: []uint64{1 << 34, 1 << 33}, ScoreBits: 30, WeightBits: 35, FailOnMismatch: true, FullRandomizer: true,

		LeaveOut: []string{"rent", "wages"}, Outside: true, MinSources: 3, Covers: "2026-Q4", MaxRuns: 2, LimitDisclosure: true, MaxSingleSource: 0, MaxAccounts: 1000, MaxEdges: 2000, Grace: 90, Deadline: uint64(deadline().Unix()),
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v, want %+v", got, err, want)
	}
	if s.Kind != schema.Propagate || s.ID != "run-2026-q4" || s.KeySession() != "keys-2026" ||
		s.Deadline != deadline() {
		t.Errorf("%+v", s)
	}
	got.Delta[0] = 0
	if again, err := s.PropagateManifest(c, key); err != nil || !reflect.DeepEqual(again, want) {
		t.Errorf("the second manifest is %+v, %v", again, err)
	}
	_, err = s.KeygenManifest(c)
	wantError(t, err, "run.yaml: session kind is propagate, expected keygen")

	s, err = ParseSession("run.yaml", []byte(
		"version: 1\nkind: propagate\nsession: r\nkey_session: k\nperiods: 1\n"+
			"delta: [0.5, 0.25, 0]\ndisclosure: {max_single_source: 3}\n"))
	if err != nil {
		t.Fatal(err)
	}
	got, err = s.PropagateManifest(c, key)
	want = schema.PropagateManifest{
		Version: 1, Session: "r", Roster: digest, Key: key, KeySession: "k", Periods: 1, Delta: []uint64{1 << 31, 1 << 30, 0},
		ScoreBits: 32, WeightBits: 32, OwnFunds: true, Outside: true, LimitDisclosure: true, MaxSingleSource: 3, MaxEdges: 1 << 22, Grace: 60,
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v, want %+v", got, err, want)
	}
}

// TestDeltas checks that each syntax for delta yields the same values as fixed.Schedule, in units
// of 2^-weight_bits.
func TestDeltas(t *testing.T) {
	c := testConsortium(t)
	rapid.Check(t, func(t *rapid.T) {
		iterations, bits := rapid.IntRange(1, 20).Draw(t, "iterations"), rapid.IntRange(8, 62).Draw(t, "bits")
		number := rapid.Custom(func(t *rapid.T) string {
			x, form := rapid.Float64Range(0, 0.999).Draw(t, "x"), rapid.SampledFrom([]byte("fge")).Draw(t, "form")
			return strconv.FormatFloat(x, form, -1, 64)
		})
		lines, flag := fmt.Sprintf("iterations: %d\n", iterations), ""
		switch rapid.IntRange(0, 2).Draw(t, "way") {
		case 0:
			flag = number.Draw(t, "constant")
			lines += "delta: " + flag + "\n"
		case 1:
			list := rapid.SliceOfN(number, iterations, iterations).Draw(t, "list")
			flag = strings.Join(list, ",")
			if rapid.Bool().Draw(t, "silent") {
				lines = ""
			}
			if rapid.Bool().Draw(t, "flow") {
				lines += "delta: [" + strings.Join(list, ", ") + "]\n"
			} else {
				lines += "delta:\n  - " + strings.Join(list, "\n  - ") + "\n"
			}
		case 2:
			a, b := number.Draw(t, "a"), number.Draw(t, "b")
			flag = "{" + a + "," + b + "}"
			lines += "delta:\n  a: " + a + "\n  b: " + b + "\n"
		}
		text := fmt.Sprintf("version: 1\nkind: propagate\nsession: r\nkey_session: k\nperiods: 1\n"+
			"weight_bits: %d\n%s", bits, lines)
		s, err := ParseSession("s.yaml", []byte(text))
		if err != nil {
			t.Fatalf("%s\n%v", text, err)
		}
		manifest, err := s.PropagateManifest(c, [32]byte{})
		if err != nil {
			t.Fatal(err)
		}
		schedule, err := fixed.ParseSchedule(flag)
		if err != nil {
			t.Fatal(err)
		}
		floats, err := schedule.Resolve(iterations)
		if err != nil || len(manifest.Delta) != iterations {
			t.Fatalf("%d deltas, %v", len(manifest.Delta), err)
		}
		for i, x := range floats {
			if got := float64(manifest.Delta[i]); !(math.Abs(got-math.Ldexp(x, bits)) <= 1+math.Ldexp(1, bits-50)) {
				t.Fatalf("delta %d is %v, want about %v", i, got, math.Ldexp(x, bits))
			}
		}
	})
}

// TestParseSessionErrors checks the error messages for invalid session files.
func TestParseSessionErrors(t *testing.T) {
	long := "[" + strings.Repeat("0.5,", 1000) + "0.5]"
	const place = "this must be a time with a zone and no fraction of a second, such as 2026-12-31T18:00:00Z"
	for _, x := range []struct{ text, from, to, want string }{
		{keygenText, "kind: keygen\n", "", "s.yaml: kind is missing"},
		{keygenText, "kind: keygen", "kind: sign", "s.yaml:2:7: kind: choose one of keygen, propagate"},
		{keygenText, "kind: keygen", "kind: propagate",
			"s.yaml:7:8: kappa: a session of kind propagate has no such field: remove the line"},
		{propagateText, "kind: propagate", "kind: keygen",
			"s.yaml:5:14: key_session: a session of kind keygen has no such field"},
		{keygenText, "session: keys-2026\n", "", "s.yaml: session is missing"},
		{keygenText, "session: keys-2026", "session: keys.2026", `s.yaml:3:10: session: session "keys.2026"`},
		{keygenText, "deadline: ", "dead: ",
			"s.yaml:4:1: dead is unknown: valid keys are version, kind, session, deadline, key_bits"},
		{keygenText, "+01:00", "", "s.yaml:4:11: deadline: " + place},
		{keygenText, "+01:00", ".5+01:00", "s.yaml:4:11: deadline: " + place},
		{keygenText, "2026-12-31T19:00:00+01:00", "2026-12-31", "s.yaml:4:11: deadline: " + place},
		{keygenText, "2026-12-31T19:00:00+01:00", "1969-12-31T00:00:00Z", "s.yaml:4:11: deadline: " + place},
		{keygenText, "2026-12-31T19:00:00+01:00", "9999-12-31T23:59:59-01:00", "s.yaml:4:11: deadline: " + place},
		{keygenText, "2026-12-31T19:00:00+01:00", "1798740000", "s.yaml:4:11: deadline: " + place},
		{keygenText, "key_bits: 3072", "key_bits: 2000", "s.yaml: key_bits must be one of [256 512 1024 2048 3072 4096], got 2000"},
		{keygenText, "key_bits: 3072", "key_bits: 4294969344",
			"s.yaml:5:11: key_bits: this must be a whole number from 0 to 4294967295"},
		{keygenText, "threshold: 1", "threshold: 0", "s.yaml:6:12: threshold: must be at least 1 and below half the number of members, got 0"},
		{keygenText, "threshold: 1", "threshold: 16", "s.yaml:6:12: threshold: must be at least 1 and below half the number of members, got 16"},
		{keygenText, "kappa: 90", "kappa: 39", "s.yaml: kappa must be between 40 and 256, got 39"},
		{keygenText, "batch: 128", "batch: 0", "s.yaml: batch must be between 1 and 4096, got 0"},
		{keygenText, "trial_to: 4096", "trial_to: 0", "s.yaml: trial_to must be between 1 and 2^24, got 0"},
		{propagateText, "key_session: keys-2026\n", "", "s.yaml: key_session is missing"},
		{propagateText, "periods: 3\n", "", "s.yaml: periods is missing"},
		{propagateText, "periods: 3", "periods: 0", "s.yaml: periods must be between 1 and 10000, got 0"},
		{propagateText, "iterations: 2\n", "", "s.yaml: iterations is missing"},
		{propagateText, "iterations: 2", "iterations: 0", "s.yaml:7:13: iterations: must be between 1 and 1000"},
		{propagateText, "iterations: 2", "iterations: 1001",
			"s.yaml:7:13: iterations: this must be a whole number from 0 to 1000"},
		{propagateText, "{a: 0.5, b: 1}", "[0.5, 0.4, 0.3]",
			"s.yaml:7:13: iterations: this is 2, but the list under delta has length 3"},
		{propagateText, "{a: 0.5, b: 1}", "[0.5]",
			"s.yaml:7:13: iterations: this is 2, but the list under delta has length 1"},
		{propagateText, "{a: 0.5, b: 1}", long, "s.yaml:8:8: delta: the list has 1001 elements: it must have 1 to 1000"},
		{propagateText, "{a: 0.5, b: 1}", "[0.5, half]", "s.yaml:8:14: delta[1]: not a decimal number"},
		{propagateText, "{a: 0.5, b: 1}", "[0.5, 1]", "s.yaml:8:8: delta: delta must be at least 0 and below 1, got 1 for iteration 2"},
		{propagateText, "{a: 0.5, b: 1}", "1.0", "s.yaml:8:8: delta: delta must be at least 0 and below 1, got 1 for iteration 1"},
		{propagateText, "{a: 0.5, b: 1}", `"0.5,0.4"`, "s.yaml:8:8: delta: not a decimal number"},
		{propagateText, "{a: 0.5, b: 1}", `"{0.5,1}"`, "s.yaml:8:8: delta: not a decimal number"},
		{propagateText, "{a: 0.5, b: 1}", "{a: 1.5, b: 1}", "s.yaml:8:8: delta: delta must be at least 0 and below 1, got 1.5 for iteration 1"},
		{propagateText, "{a: 0.5, b: 1}", "{a: 0.5}", "delta.b is missing"},
		{propagateText, "{a: 0.5, b: 1}", "{a: 0.5, b: x}", "s.yaml:8:20: delta.b: not a decimal number"},
		{propagateText, "{a: 0.5, b: 1}", "{a: 0.5, b: 1, c: 2}",
			"s.yaml:8:23: delta.c is unknown: valid keys are a, b"},
		{propagateText, "delta: {a: 0.5, b: 1}\n", "", "s.yaml: delta is missing"},
		{propagateText, "score_bits: 30", "score_bits: 7", "s.yaml: score_bits must be between 8 and 52, got 7"},
		{propagateText, "weight_bits: 35", "weight_bits: 63", "s.yaml: weight_bits must be between 8 and 62, got 63"},
		{propagateText, "mismatch: fail", "mismatch: warn", "s.yaml:11:11: mismatch: choose one of ignore, fail"},
		{propagateText, "rules: reference", "rules: mine", "s.yaml:17:8: rules: choose one of own_funds, reference"},
		{propagateText, "covers: 2026-Q4\n", "", "s.yaml: max_runs needs covers to be set: it counts the sessions that share that value"},
		{propagateText, "outside: income", "outside: 1", "s.yaml:19:10: outside: choose one of income, ignore"},
		{propagateText, "[wages, rent]", "[" + strings.Repeat("x", 65) + "]", "s.yaml:18:13: leave_out[0]: transaction kind"},
		{propagateText, "[wages, rent]", "[rent, rent]", "s.yaml: leave_out: \"rent\" is listed twice"},
		{propagateText, "randomizer: full", "randomizer: none", "s.yaml:12:13: randomizer: choose one of short, full"},
		{propagateText, "disclosure: {max_single_source: 0}", "disclosure: 0",
			"s.yaml:13:13: disclosure must be a mapping with the keys max_single_source"},
		{propagateText, "{max_single_source: 0}", "{max_single_source: -1}",
			"s.yaml:13:33: disclosure.max_single_source: this must be a whole number"},
		{propagateText, "max_accounts: 1000", "max_accounts: 99999999", "s.yaml: max_accounts must be at most 2^24, got 99999999"},
		{propagateText, "grace: 90s", "grace: 90", "s.yaml:16:8: grace: this must be a duration such as 90s or 1m"},
		{propagateText, "grace: 90s", "grace: 200h", "s.yaml: grace must be at most 604800 s, got 720000 s"},
		{propagateText, "max_edges: 2000", "max_edges: 999999999", "s.yaml: max_edges must be between 1 and 2^28, got 999999999"},
		{propagateText, "periods: 3\niterations: 2\ndelta: {a: 0.5, b: 1}", "periods: 10000\niterations: 1000\ndelta: 0.5",
			"s.yaml: iterations times periods must be between 1 and 1048576, got 10000000"},
	} {
		if !strings.Contains(x.text, x.from) {
			t.Fatalf("%q has no %q", x.text, x.from)
		}
		got, err := ParseSession("s.yaml", []byte(strings.Replace(x.text, x.from, x.to, 1)))
		wantError(t, err, x.want)
		if got != nil {
			t.Errorf("%+v", got)
		}
	}
}

// TestDefaults pins the defaults of session files. Members on different releases share the same
// file, so changing a default requires incrementing schema.Protocol4 to alert them to the mismatch.
func TestDefaults(t *testing.T) {
	c := testConsortium(t)
	var got []string
	add := func(fields []schema.Field) {
		for _, f := range fields {
			if f.Name != "roster" && f.Name != "key" {
				got = append(got, f.Name+"="+f.Value)
			}
		}
	}
	keys, err := ParseSession("s.yaml", []byte("version: 1\nkind: keygen\nsession: k\n"))
	if err != nil {
		t.Fatal(err)
	}
	k, err := keys.KeygenManifest(c)
	if err != nil {
		t.Fatal(err)
	}
	add(k.Fields())
	run, err := ParseSession("s.yaml", []byte("version: 1\nkind: propagate\nsession: r\nkey_session: k\nperiods: 1\niterations: 1\ndelta: 0.5\n"))
	if err != nil {
		t.Fatal(err)
	}
	p, err := run.PropagateManifest(c, [32]byte{})
	if err != nil {
		t.Fatal(err)
	}
	add(p.Fields())
	const protocol = 4
	const want = "version=1 session=k key_bits=2048 threshold=1 kappa=80 batch=384 trial_to=131072 deadline=none " +
		"version=1 session=r key_session=k periods=1 delta=0.5 score_bits=32 weight_bits=32 rules=own_funds leave_out=[] outside=income " +
		"min_sources=0 mismatch=ignore randomizer=short disclosure.max_single_source=none covers= max_runs=0 max_accounts=0 " +
		"max_edges=4194304 grace=60s deadline=none"
	if text := strings.Join(got, " "); schema.Protocol4 != protocol || text != want {
		t.Errorf("protocol %d: %s", schema.Protocol4, text)
	}
}

// A session file that is incomplete or outdated gets advice that leads to a verified key.
func TestSessionErrorsSuggestVersion5(t *testing.T) {
	const rest = "kind: propagate\nsession: run\nperiods: 1\ndelta: [0.5]\n"
	const old = "version: 1\nkey_session: keys\n"
	for _, head := range []string{
		"", "version: 0\n", "version: 6\n", "version: 1\n", "version: 2\n", "version: 2\nalert_share: 0.02\n",
		old + "method: flow\n", old + "max_unmatched: 0.1\n", old + "max_edges: 200000000\n",
	} {
		_, err := ParseSession("s.yaml", []byte(head+rest))
		if err == nil || !strings.Contains(err.Error(), "version: 5") {
			t.Errorf("%q: got %v, want an error that suggests version: 5", head, err)
		}
	}
	if _, err := ParseSession("s.yaml", []byte("version: 6\n"+rest)); !strings.Contains(fmt.Sprint(err), "upgrade") {
		t.Errorf("with version: 6: got %v, want an error that also suggests an upgrade", err)
	}
	if _, err := ParseSession("s.yaml", []byte("version: 5\n"+rest)); err != nil {
		t.Errorf("with version: 5: got %v, want no error", err)
	}
}

package config

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/sample"
	"riskprop/schema"
)

// names returns a generator of party names, including some that YAML could misread as non-strings.
func names() *rapid.Generator[string] {
	return rapid.OneOf(
		rapid.SampledFrom([]string{
			"null", "Null", "NULL", "true", "no", "Off", "y", "-", "--", "---", "_", "1", "0x1f", "0b1", "0o7", "1e5",
			"1_0", "-1", "2001-01-01",
		}),
		rapid.StringMatching(`[A-Za-z0-9_-]{1,32}`).Filter(func(s string) bool { return s != schema.All }),
	)
}

// drawPublics generates one Public for each of roles, with distinct names.
func drawPublics(t *rapid.T, roles ...Role) []Public {
	drawn := rapid.SliceOfNDistinct(names(), len(roles), len(roles), rapid.ID).Draw(t, "names")
	var all []Public
	for i, role := range roles {
		id, err := NewIdentity(drawn[i], role, sample.Stream([32]byte{byte(i), 1}))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, id.Public())
	}
	return all
}

// TestPublic checks that public files round-trip through Marshal and ParsePublic.
func TestPublic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := drawPublics(t, rapid.SampledFrom([]Role{Member, Auditor, Operator}).Draw(t, "role"))[0]
		got, err := ParsePublic("p.yaml", want.Marshal())
		if err != nil || got != want {
			t.Fatalf("%q is read as %+v, %v", want.Marshal(), got, err)
		}
	})
}

// TestPublicErrors checks the error messages for invalid public files.
func TestPublicErrors(t *testing.T) {
	member := string(testPublic(t, "alice", Member).Marshal())
	auditor := string(testPublic(t, "eve", Auditor).Marshal())
	nkey := testPublic(t, "alice", Member).NKey
	for _, c := range []struct{ text, from, to, want string }{
		{member, "name: alice", "name: all", `a.pub.yaml:2:7: name: the name "all" is reserved`},
		{member, "name: alice", "name: " + strings.Repeat("a", 33), "a.pub.yaml:2:7: name: name"},
		{member, "role: member", "role: auditor",
			"a.pub.yaml:4:7: sign: only members have this key, and the role is auditor: remove the line"},
		{member, "sign: ", "sign: 0", "a.pub.yaml:4:7: sign: this must be 64 lower-case hexadecimal digits"},
		{member, "seal: ", "seel: ", "a.pub.yaml:5:1: seel is unknown"},
		{member, nkey, nkey[:55] + "A", "a.pub.yaml:6:7: nkey: this must be a user nkey"},
		{member, nkey, strings.ToLower(nkey), "a.pub.yaml:6:7: nkey: this must be a user nkey"},
		{member, nkey, "A" + nkey[1:], "a.pub.yaml:6:7: nkey: this must be"},
		{member, nkey, nkey[:55], "a.pub.yaml:6:7: nkey: this must be"},
		{auditor, "role: auditor", "role: member", "a.pub.yaml: sign is missing"},
		{auditor, "role: auditor", "role: member\nsign: " + strings.Repeat("ab", 32), "a.pub.yaml: seal is missing"},
		{auditor, "nkey: ", "mkey: ", "a.pub.yaml:4:1: mkey is unknown"},
		{auditor, "role: auditor\n", "", "a.pub.yaml: role is missing"},
	} {
		if !strings.Contains(c.text, c.from) {
			t.Fatalf("%q has no %q", c.text, c.from)
		}
		_, err := ParsePublic("a.pub.yaml", []byte(strings.Replace(c.text, c.from, c.to, 1)))
		wantError(t, err, c.want)
	}
}

// TestNewConsortium checks the fields of a new consortium, and that its members are sorted.
func TestNewConsortium(t *testing.T) {
	c := testConsortium(t)
	if c.Threshold != 1 || c.Operator.Name != "otto" || c.Auditor.Name != "eve" ||
		c.Roster().Len() != 3 {
		t.Errorf("%+v", c)
	}
	if got := c.Roster().Names(); !slices.Equal(got, []string{"alice", "bob", "charlie"}) {
		t.Error(got)
	}
	for i, p := range c.Members {
		member := c.Roster().Member(i)
		if member.Name != p.Name || Hex32(member.Sign) != p.Sign || Hex32(member.Seal) != p.Seal {
			t.Errorf("member %d is %v and %v", i, member, p)
		}
	}
	for _, want := range testPublics(t) {
		if got, found := c.Find(want.Name); !found || got != want {
			t.Errorf("%s is found as %+v, %v", want.Name, got, found)
		}
	}
	if got, found := c.Find("mallory"); found {
		t.Errorf("found %+v", got)
	}
}

// wantSameConsortium fails the test unless a and b are equal.
func wantSameConsortium(t reporter, a, b *Consortium) {
	t.Helper()
	sameAuditor := (a.Auditor == nil) == (b.Auditor == nil) && (a.Auditor == nil || *a.Auditor == *b.Auditor)
	sameParties := slices.Equal(a.Members, b.Members) && a.Operator == b.Operator && sameAuditor
	if a.Threshold != b.Threshold || !sameParties ||
		a.Roster().Digest() != b.Roster().Digest() || a.Fingerprint() != b.Fingerprint() {
		t.Fatalf("%+v is not %+v", a, b)
	}
}

// TestConsortium checks that consortium files round-trip, and that the order of the public files
// does not matter.
func TestConsortium(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		members := rapid.SampledFrom([]int{3, 3, 4, 4, 5, 6, 7, 8, 9, schema.MaxMembers}).Draw(t, "members")
		roles := append(slices.Repeat([]Role{Member}, members), Operator)
		if rapid.Bool().Draw(t, "audited") {
			roles = append(roles, Auditor)
		}
		all := drawPublics(t, roles...)
		threshold := rapid.IntRange(0, (len(all)-2)/2).Draw(t, "threshold")
		if threshold > (members-1)/2 {
			threshold = 0
		}
		c, err := NewConsortium(all, threshold)
		if err != nil {
			t.Fatal(err)
		}
		back, err := ParseConsortium("c.yaml", c.Marshal())
		if err != nil {
			t.Fatalf("%s\n%v", c.Marshal(), err)
		}
		wantSameConsortium(t, c, back)
		shuffled, err := NewConsortium(rapid.Permutation(all).Draw(t, "order"), threshold)
		if err != nil {
			t.Fatal(err)
		}
		wantSameConsortium(t, c, shuffled)
		if !bytes.Equal(c.Marshal(), shuffled.Marshal()) {
			t.Fatalf("%s\nis not\n%s", c.Marshal(), shuffled.Marshal())
		}
	})
}

// TestNewConsortiumErrors checks the error messages for invalid thresholds and sets of parties.
func TestNewConsortiumErrors(t *testing.T) {
	good := testPublics(t)
	with := func(change func(p []Public) []Public) []Public { return change(slices.Clone(good)) }
	for _, c := range []struct {
		publics   []Public
		threshold int
		want      []string
	}{
		{good, 2, []string{"threshold 2 with 3 members"}},
		{good, -1, []string{"threshold -1 with 3 members"}},
		{good[:4], 0, []string{"the operator's public file is missing", "--role operator"}},
		{good[1:], 0, []string{"members, got 2"}},
		{append(slices.Clone(good), testPublic(t, "oscar", Operator)), 0,
			[]string{"there are 2 operators (otto, oscar)"}},
		{append(slices.Clone(good), testPublic(t, "edith", Auditor)), 0,
			[]string{"there are 2 auditors (eve, edith)"}},
		{with(func(p []Public) []Public { p[4].Name = "alice"; return p }), 0,
			[]string{"two parties have the name alice"}},
		{with(func(p []Public) []Public { p[1].Name = "bob"; return p }), 0, []string{`"bob" is listed twice`}},
		{with(func(p []Public) []Public { p[4].NKey = p[1].NKey; return p }), 0,
			[]string{"alice and otto have the same nkey"}},
		{with(func(p []Public) []Public { p[2].NKey = "U"; return p }), 0, []string{"nkey of eve"}},
		{with(func(p []Public) []Public { p[2].Name = "e e"; return p }), 0, []string{`name "e e"`}},
		{with(func(p []Public) []Public { p[0].Sign = p[1].Sign; return p }), 0,
			[]string{`"alice" and "charlie" share a key`}},
		{with(func(p []Public) []Public { p[0].Seal = Hex32{}; return p }), 0, []string{"charlie", "low order"}},
		{with(func(p []Public) []Public { p[0].Role = "boss"; return p }), 0, []string{`"charlie" has no role`}},
	} {
		got, err := NewConsortium(c.publics, c.threshold)
		wantError(t, err, c.want...)
		if got != nil {
			t.Errorf("%v", got)
		}
	}
	unaudited := with(func(p []Public) []Public { return append(p[:2], p[3:]...) })
	if c, err := NewConsortium(unaudited, 0); err != nil || c.Auditor != nil {
		t.Errorf("without an auditor: %v, %v", c, err)
	}
}

// TestParseConsortiumErrors checks the error messages for invalid consortium files.
func TestParseConsortiumErrors(t *testing.T) {
	c := testConsortium(t)
	good := string(c.Marshal())
	digest := fmt.Sprintf("%x", c.Roster().Digest())
	for _, c := range []struct{ from, to, want string }{
		{"threshold: 1", "stream: NEXT\nthreshold: 1", "c.yaml:2:9: stream: no longer supported: " +
			"recreate this file with riskprop consortium, and set log: NAME in each party's configuration unless the log is RISK"},
		{"threshold: 1", "threshold: 2", "c.yaml: threshold 2 with 3 members"},
		{"threshold: 1", "threshold: 32", "c.yaml:2:12: threshold: this must be a whole number from 0 to 31"},
		{"threshold: 1", "threshold: 0", "c.yaml: threshold 0 with 3 members"},
		{"roster: " + digest[:1], "roster: 0",
			"c.yaml:3:9: roster: does not match the hash of the members below (" + digest},
		{"- name: alice", "- name: anna", "c.yaml:3:9: roster: does not match the hash"},
		{"- name: alice", "- name: bob", `c.yaml: member "bob" is listed twice`},
		{"- name: alice\n    sign", "- sign", "c.yaml:5:"},
		{"    seal: ", "    seel: ", "c.yaml:7:5: members[0].seel is unknown: valid keys are name, sign, seal, nkey"},
		{"    nkey: ", "    nkey: X", "c.yaml:8:11: members[0].nkey: this must be a user nkey"},
		{"    nkey: ", "    role: member\n    nkey: ", "c.yaml:8:5: members[0].role is unknown"},
		{"operator:\n  name: otto", "operator:\n  name: bob", "c.yaml: two parties have the name bob"},
		{"operator:\n  name: otto\n  nkey: " + c.Operator.NKey, "operator: x",
			"c.yaml:17:11: operator must be a mapping with the keys name, nkey"},
		{"operator:\n", "opperator:\n", "c.yaml:17:1: opperator is unknown"},
		{"auditor:\n", "auditor: &x\n", "c.yaml:20:10: anchors"},
		{"members:\n", "members: []\nm:\n", "c.yaml:5:1: m is unknown"},
	} {
		if !strings.Contains(good, c.from) {
			t.Fatalf("%q has no %q", good, c.from)
		}
		_, err := ParseConsortium("c.yaml", []byte(strings.Replace(good, c.from, c.to, 1)))
		wantError(t, err, c.want)
	}
	head, tail, _ := strings.Cut(good, "members:\n")
	_, rest, _ := strings.Cut(tail, "operator:")
	for members, fragment := range map[string]string{
		"":              "c.yaml: members is missing",
		"members: x\n":  "c.yaml:4:10: members: this must be a list",
		"members: []\n": "c.yaml:4:10: members: the list has 0 elements: it must have 1 to 31",
		"members: [" + strings.Repeat("{name: a},", 31) + "{name: a}]\n": "c.yaml:4:10: members: the list has 32 elements",
		"members: [x]\n":         "c.yaml:4:11: members[0] must be a mapping with the keys name, sign, seal, nkey",
		"members: [{name: a}]\n": "members[0].sign is missing",
	} {
		_, err := ParseConsortium("c.yaml", []byte(head+members+"operator:"+rest))
		wantError(t, err, fragment)
	}
}

// TestFingerprint pins the fingerprint of a known consortium, and checks that it changes if the
// threshold or a party changes.
func TestFingerprint(t *testing.T) {
	base := testConsortium(t)
	const want = "c82c-4aed-9ac0-1ed7-01f2-0854-ebed-3d47"
	if got := base.Fingerprint(); got != want {
		t.Errorf("fingerprint %s, want %s: consortia that people have compared would look different", got, want)
	}
	seen := map[string]string{want: "nothing"}
	others := testPublic(t, "mallory", Member)
	for what, change := range map[string]func(c *Consortium){
		"threshold":     func(c *Consortium) { c.Threshold = 2 },
		"name":          func(c *Consortium) { c.Members[0].Name = "alicia" },
		"sign":          func(c *Consortium) { c.Members[1].Sign = others.Sign },
		"seal":          func(c *Consortium) { c.Members[2].Seal = others.Seal },
		"nkey":          func(c *Consortium) { c.Members[0].NKey = others.NKey },
		"member":        func(c *Consortium) { c.Members = append(c.Members, others) },
		"fewer":         func(c *Consortium) { c.Members = c.Members[:2] },
		"operator":      func(c *Consortium) { c.Operator.NKey = others.NKey },
		"operator name": func(c *Consortium) { c.Operator.Name = "oscar" },
		"no auditor":    func(c *Consortium) { c.Auditor = nil },
		"auditor":       func(c *Consortium) { c.Auditor.NKey = others.NKey },
		"auditor name":  func(c *Consortium) { c.Auditor.Name = "edith" },
	} {
		c := testConsortium(t)
		change(c)
		if twin, twice := seen[c.Fingerprint()]; twice {
			t.Errorf("a change of %s has the fingerprint of a change of %s", what, twin)
		}
		seen[c.Fingerprint()] = what
	}
}

package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/schema"
)

// reviewTime is the fake current time for invitation reviews.
var reviewTime = time.Date(2030, time.June, 15, 0, 0, 0, 0, time.UTC)

// amendmentWith returns an amendment whose consortium is alice, bob, charlie, otto and p. If p has
// one of these names, it replaces that party.
func amendmentWith(t *testing.T, from string, p Public) Amendment {
	t.Helper()
	others := slices.DeleteFunc(consortiumWith(t, "alice", "bob", "charlie").Parties(),
		func(other Public) bool { return other.Name == p.Name })
	c, err := NewConsortium(append(others, p), 0)
	if err != nil {
		t.Fatal(err)
	}
	return Amendment{From: from, Consortium: c}
}

// rekeyed returns a Public with p's name and role, but with keys derived from seed.
func rekeyed(t *testing.T, p Public, seed string) Public {
	other := testPublic(t, seed, p.Role)
	other.Name = p.Name
	return other
}

// reviewSummary runs r.Check on the invitation built from editions, with editions[:accepted]
// already accepted. It returns each warning's term and month range, or "refused" if Check fails.
func reviewSummary(t *testing.T, r Review, accepted int, editions ...Amendment) string {
	t.Helper()
	r.Now = reviewTime
	if accepted > 0 {
		r.Accepted = buildInvitation(t, editions[:accepted]...)
	}
	warnings, err := r.Check(buildInvitation(t, editions...))
	if err != nil {
		wantOneLine(t, err)
		return "refused"
	}
	var all []string
	for _, w := range warnings {
		all = append(all, w.Term+" "+w.From+".."+w.Until)
	}
	return strings.Join(all, ", ")
}

func TestReviewRefusesForeignKeys(t *testing.T) {
	bob := testPublic(t, "bob", Member)
	audrey, otto := testPublic(t, "audrey", Auditor), testPublic(t, "otto", Operator)
	other := rekeyed(t, bob, "other")
	swapped := func(change func(*Public)) Public {
		p := bob
		change(&p)
		return p
	}
	for what, c := range map[string]struct{ self, foreign Public }{
		"all keys": {bob, other},
		"sign":     {bob, swapped(func(p *Public) { p.Sign = other.Sign })},
		"seal":     {bob, swapped(func(p *Public) { p.Seal = other.Seal })},
		"login":    {bob, swapped(func(p *Public) { p.NKey = other.NKey })},
		"auditor":  {audrey, rekeyed(t, audrey, "other")},
		"role":     {audrey, testPublic(t, "audrey", Member)},
		"operator": {otto, rekeyed(t, otto, "other")},
	} {
		first := firstEdition(t)
		first.Consortium = amendmentWith(t, "", c.self).Consortium
		for where, editions := range map[string][]Amendment{
			"last":       {first, amendmentWith(t, "2030-07", c.foreign)},
			"middle":     {first, amendmentWith(t, "2030-07", c.foreign), amendmentWith(t, "2030-08", c.self)},
			"backdated":  {first, amendmentWith(t, "2029-01", c.foreign), amendmentWith(t, "2029-02", c.self)},
			"overridden": {first, amendmentWith(t, "2030-07", c.foreign), amendmentWith(t, "2030-07", c.self)},
			"earlier":    {first, {Earlier: []*Consortium{amendmentWith(t, "", c.foreign).Consortium}}},
		} {
			for accepted := range 2 {
				if got := reviewSummary(t, Review{Self: c.self}, accepted, editions...); got != "refused" {
					t.Errorf("%s, %s, with %d accepted: passes with %q", what, where, accepted, got)
				}
			}
		}
	}
}

func TestReviewOfReplacedIdentities(t *testing.T) {
	one := testPublic(t, "bob", Member)
	two, three := rekeyed(t, one, "two"), rekeyed(t, one, "three")
	renewed, mixed := one, two
	renewed.NKey = two.NKey
	mixed.Sign = one.Sign
	twice := []Amendment{amendmentWith(t, "2030-03", two), amendmentWith(t, "2030-06", three)}
	back := []Amendment{twice[0], amendmentWith(t, "2030-04", one), amendmentWith(t, "2030-05", two)}
	late := []Amendment{amendmentWith(t, "2030-07", two)}
	missed := []Amendment{amendmentWith(t, "2030-02", testPublic(t, "dora", Member)), twice[0]}
	for name, c := range map[string]struct {
		review   Review
		accepted int
		editions []Amendment // editions that follow the first one
		want     string
	}{
		"once":                    {Review{Self: two}, 1, twice[:1], ""},
		"twice":                   {Review{Self: three}, 2, twice, ""},
		"the same again":          {Review{Self: three}, 3, twice, ""},
		"renewed":                 {Review{Self: renewed}, 1, []Amendment{amendmentWith(t, "2030-09", renewed)}, ""},
		"after a missed edition":  {Review{Self: two}, 1, missed, "members 2030-02..2030-02"},
		"from next month":         {Review{Self: two}, 1, late, "own_keys ..2030-06"},
		"never joined with it":    {Review{Self: three}, 1, twice, "refused"},
		"vouched for":             {Review{Self: three, Former: []Public{two}}, 1, twice, "own_keys 2030-03..2030-05"},
		"retired keys return":     {Review{Self: two}, 2, back, "refused"},
		"that, corrected":         {Review{Self: two}, 2, append(back, amendmentWith(t, "2030-04", two)), ""},
		"no folder":               {Review{Self: two}, 0, twice[:1], "own_keys ..2030-02"},
		"no folder, twice":        {Review{Self: three}, 0, twice, "own_keys ..2030-02, own_keys 2030-03..2030-05"},
		"no folder, this month":   {Review{Self: two}, 0, late, "refused"},
		"no folder, corrected":    {Review{Self: two}, 0, append(late, twice[0]), "own_keys ..2030-02"},
		"no folder, keys return":  {Review{Self: two}, 0, back, "refused"},
		"no folder, one key kept": {Review{Self: mixed}, 0, []Amendment{amendmentWith(t, "2030-03", mixed)}, "refused"},
	} {
		if got := reviewSummary(t, c.review, c.accepted, append([]Amendment{firstEdition(t)}, c.editions...)...); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestReviewOfUnusedKeysOnAFirstJoin(t *testing.T) {
	bob := testPublic(t, "bob", Member)
	other := amendmentWith(t, "", rekeyed(t, bob, "other")).Consortium
	moved, overridden := firstEdition(t), firstEdition(t)
	moved.Earlier = []*Consortium{other}
	overridden.From, overridden.Consortium = "2030-07", other
	for i, editions := range [][]Amendment{{moved}, {overridden, amendmentWith(t, "2030-07", bob)}} {
		if got := reviewSummary(t, Review{Self: bob}, 0, editions...); got != "own_keys .." {
			t.Errorf("case %d: %q", i, got)
		}
	}
}

func TestReviewOfAnotherMembersUnusedKeys(t *testing.T) {
	alice, bob := Review{Self: testPublic(t, "alice", Member)}, testPublic(t, "bob", Member)
	foreign := amendmentWith(t, "2030-07", rekeyed(t, bob, "other"))
	for i, editions := range [][]Amendment{
		{firstEdition(t), {Earlier: []*Consortium{foreign.Consortium}}},
		{firstEdition(t), foreign, amendmentWith(t, "2030-07", bob)},
	} {
		for accepted, want := range map[int]string{0: "keys ..", 1: "keys ..", len(editions): ""} {
			if got := reviewSummary(t, alice, accepted, editions...); got != want {
				t.Errorf("case %d, with %d accepted: %q", i, accepted, got)
			}
		}
		if months, unused := buildInvitation(t, editions...).OtherKeys(bob); months != nil || !unused {
			t.Errorf("case %d: bob has different keys in %v, unused: %t", i, months, unused)
		}
	}
}

// The review must warn if a backdated template reverts a repeated month to its original session
// name.
func TestReviewOfAnUndoneRepetition(t *testing.T) {
	first := firstEditionOfFive(t, "max_runs", "1")
	got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 3, first,
		Amendment{From: "2030-03", Session: templateNamed(t, "again")},
		Amendment{From: "2030-04", Session: first.Session}, Amendment{From: "2030-03", Session: first.Session})
	if !strings.Contains(got, "session 2030-03..2030-03") {
		t.Error(got)
	}
}

const bareTemplate = "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\n"

// templateWith writes a minimal session template with key set to value, and returns its path. An
// empty value omits the setting.
func templateWith(t *testing.T, key, value string) string {
	text := bareTemplate + "method: neighbourhood\n"
	switch {
	case value == "flow":
		text = bareTemplate + "periods: 1\ndelta: [0.8]\n"
	case key == "version":
		text = withVersion(text, value)
	case value != "":
		text += strings.Replace(key, ".", ":\n  ", 1) + ": " + value + "\n"
	}
	return fileWith(t, text)
}

func firstEditionOfFive(t *testing.T, key, value string) Amendment {
	first := firstEditionOfVersion1(t) // version 1 has no default limit for max_runs
	first.Consortium = consortiumWith(t, "alice", "bob", "charlie", "dora", "erin")
	first.Session = templateWith(t, key, value)
	return first
}

func TestReviewKnowsTheDefaultLimit(t *testing.T) {
	for limit, want := range map[string]string{"1": "", "2": "max_runs 2030-07.."} {
		change := Amendment{From: "2030-07", Session: fileWith(t, invitedTemplate+"max_runs: "+limit)}
		if got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 1, firstEdition(t), change); got != want {
			t.Errorf("max_runs %s: %q", limit, got)
		}
	}
}

// weakening lists sample values for each setting that protects a bank, from strongest to weakest.
// An empty string selects the default.
var weakening = map[string][]string{
	"threshold": {"", "1"}, "key_bits": {"3072", ""}, "randomizer": {"full", ""}, "method": {"flow", ""},
	"alert_share": {"2%", "0.03", ""}, "open_share": {"0.2", "0.3", ""}, "max_runs": {"1", "2", ""},
	"max_accounts": {"9", "10", ""}, "max_edges": {"9", ""}, "noise": {"0.1", "0.05", ""},
	"min_amount": {"10", "9", ""}, "min_sources": {"3", "2", ""}, "mismatch": {"fail", ""},
	"disclosure.max_single_source": {"0", "1", ""}, "max_unmatched": {"0", "0.1", "", "0.21", "1"},
	"leave_out": {"[fee, wage]", "[fee]", ""}, "grace": {"1h", "", "1s"},
	"deadline": {"20d after MONTH", "90d after MONTH", ""}, "version": {"4", "3"},
}

func TestEveryParameterIsClassified(t *testing.T) {
	m := schema.PropagateManifest{Version: schema.ManifestVersion3}
	classes := safeguards(m, m)
	for ; m.Protocol() != 0; m.Version++ {
		if len(m.Fields()) != len(classes) {
			t.Errorf("version %d has %d parameters, and %d are classified", m.Version, len(m.Fields()), len(classes))
		}
		for _, f := range m.Fields() {
			class, found := classes[f.Name]
			if !found || (class.effect != "" && weakening[f.Name] == nil) {
				t.Errorf("classify %s in safeguards, and add it to weakening if it protects a bank", f.Name)
			}
		}
	}
}

func TestReviewWarnsOfWeakerParameters(t *testing.T) {
	alice := Review{Self: testPublic(t, "alice", Member)}
	for key, values := range weakening {
		for i, old := range values {
			for j, value := range values {
				if i != j+1 && j != i+1 {
					continue
				}
				first := firstEditionOfFive(t, key, old)
				got := reviewSummary(t, alice, 1, first,
					Amendment{From: "2030-07", Session: templateWith(t, key, value)},
					Amendment{From: "2030-08", Codes: fileWith(t, invitedCodes+"# divides the span\n")},
					Amendment{From: "2030-09", Session: first.Session})
				want := ""
				if j > i {
					want = key + " 2030-07..2030-08"
				}
				if got != want {
					t.Errorf("%s from %q to %q: %q, want %q", key, old, value, got, want)
				}
			}
		}
	}
}

func TestReviewTreatsUnsetMaxUnmatchedAsItsDefault(t *testing.T) {
	alice := Review{Self: testPublic(t, "alice", Member)}
	for _, values := range [][2]string{{"0.2", ""}, {"", "0.2"}} {
		change := Amendment{From: "2030-07", Session: templateWith(t, "max_unmatched", values[1])}
		if got := reviewSummary(t, alice, 1, firstEditionOfFive(t, "max_unmatched", values[0]), change); got != "" {
			t.Errorf("from %q to %q: %q, want no warning", values[0], values[1], got)
		}
	}
}

func TestReviewWarnsOfOtherTerms(t *testing.T) {
	alice := Review{Self: testPublic(t, "alice", Member)}
	members := func(names string) Amendment {
		return Amendment{From: "2030-07", Consortium: consortiumWith(t, strings.Fields(names)...)}
	}
	ca, _ := testCA(t, "second")
	three, five := firstEdition(t), firstEditionOfFive(t, "", "")
	dropped := members("bob charlie dora")
	dropped.Codes = fileWith(t, "version: 1\n")
	low := firstEdition(t)
	low.Session = templateWith(t, "threshold", "1")
	for i, c := range []struct {
		first, change Amendment
		want          string
	}{
		{five, members("alice bob charlie dora"), "threshold 2030-07.., members 2030-07.."},
		{low, members("alice bob charlie dora erin"), "threshold 2030-07.., members 2030-07.."},
		{three, members("alice bob charlie dora"), "members 2030-07.."},
		{three, members("alice bob charly"), "members 2030-07.., members 2030-07.."},
		{three, dropped, "members 2030-07.."},
		{three, amendmentWith(t, "2030-07", rekeyed(t, testPublic(t, "bob", Member), "other")), "keys 2030-07.."},
		{three, amendmentWith(t, "2030-07", testPublic(t, "audrey", Auditor)), "auditor 2030-07.."},
		{three, Amendment{From: "2030-05", Session: templateNamed(t, "again")}, "session 2030-05..2030-05"},
		{three, Amendment{From: "2030-06", Session: templateNamed(t, "new")}, ""},
		{three, Amendment{From: "2030-07", Codes: fileWith(t, "version: 1\nbanks: {BOBBDEFF: charlie}\n")},
			"codes 2030-07.., codes 2030-07.."},
		{three, Amendment{From: "2030-05", Log: "OTHER"}, "log 2030-05..2030-05"},
		{three, Amendment{From: "2030-06", Log: "RISK-YEAR"}, ""},
		{three, Amendment{CA: "none"}, "ca .."},
		{three, Amendment{CA: fileWith(t, ca)}, "ca .."},
		{three, Amendment{Servers: []string{"tls://new.example.com:4222"}}, "servers .."},
	} {
		if got := reviewSummary(t, alice, 1, c.first, c.change); got != c.want {
			t.Errorf("case %d: %q, want %q", i, got, c.want)
		}
		if got := reviewSummary(t, alice, 2, c.first, c.change); got != "" {
			t.Errorf("case %d, once accepted: %q", i, got)
		}
	}
	for want, editions := range map[string][]Amendment{
		"":                   {five},
		"key_bits ..":        {firstEditionOfFive(t, "key_bits", "1024")},
		"threshold ..":       {firstEditionOfFive(t, "threshold", "1")},
		"max_runs 2030-07..": {firstEditionOfFive(t, "max_runs", "1"), {From: "2030-07", Session: five.Session}},
	} {
		if got := reviewSummary(t, alice, 0, editions...); got != want {
			t.Errorf("a first join: %q, want %q", got, want)
		}
	}
}

func TestInvitationThresholds(t *testing.T) {
	first := firstEditionOfFive(t, "threshold", "1")
	five := first.Consortium.Roster().Names()
	v := buildInvitation(t, first, Amendment{From: "2030-01", Session: templateWith(t, "", "")},
		Amendment{From: "2030-02", Log: "OTHER"},
		Amendment{From: "2030-04", Consortium: consortiumWith(t, five[:4]...)})
	want := []MonthlyThreshold{
		{Months{"", "2029-12"}, 1, five}, {Months{"2030-01", "2030-03"}, 2, five}, {Months{"2030-04", ""}, 1, five[:4]},
	}
	if got := v.Thresholds(); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestLoadInvitation(t *testing.T) {
	v := buildInvitation(t, firstEdition(t))
	digest, file := v.Digest(), fileWith(t, string(v.Marshal()))
	for given, right := range map[string]bool{
		v.Fingerprint(): true, digest: true, strings.ToUpper(digest) + "\r\n": true,
		strings.ReplaceAll(digest, "-", "\u00a0–"): true, strings.ReplaceAll(digest, "-", ""): true,
		"": false, digest[:8]: false, digest[:53]: false, digest + "00": false, digest + "x": false,
		digest[:63] + "00000000": false,
	} {
		if _, err := LoadInvitation(file, given); (err == nil) != right {
			t.Errorf("%q: %v", given, err)
		}
	}
	padded, err := LoadInvitation(fileWith(t, strings.ReplaceAll(string(v.Marshal()), "\n", " \t\r\n")), digest)
	if err != nil || padded.Digest() != digest {
		t.Errorf("with trailing spaces: %v", err)
	}
	_, err = LoadInvitation(fileWith(t, string(v.Marshal())+"-- session.yaml --\n[\n"), digest)
	wantError(t, err, "fingerprint") // the mismatch takes precedence over the syntax error
}

// The operator adds four members that it controls, spread over two editions. Together they can
// decrypt without any of the four real banks, so the review of each edition must warn.
func TestReviewWarnsOfMembersAddedInSteps(t *testing.T) {
	with := func(added ...string) *Consortium {
		return consortiumWith(t, append(added, "alice", "bob", "charlie", "dora")...)
	}
	first := firstEdition(t)
	first.Consortium = with()
	first.Session = fileWith(t, invitedTemplate+"start_by: 10d after MONTH\n")
	editions := []Amendment{first,
		{From: "2030-07", Consortium: with("p1", "p2")}, {From: "2030-07", Consortium: with("p1", "p2", "p3", "p4")}}
	alice := Review{Self: testPublic(t, "alice", Member)}
	for accepted := 1; accepted < len(editions); accepted++ {
		if got := reviewSummary(t, alice, accepted, editions[:accepted+1]...); got != "members 2030-07.." {
			t.Errorf("step %d: %q", accepted, got)
		}
	}
}

// One edition removes a bank code and the next assigns it to another member. Both must cause a
// warning.
func TestReviewWarnsOfACodeMovedInSteps(t *testing.T) {
	codes := func(with string) Amendment {
		return Amendment{From: "2030-07", Codes: fileWith(t, strings.Replace(invitedCodes, "BOBBDEFF: bob", with, 1))}
	}
	editions := []Amendment{firstEdition(t), codes("BOBBDEF2: bob"), codes("BOBBDEF2: bob\n  BOBBDEFF: charlie")}
	alice := Review{Self: testPublic(t, "alice", Member)}
	for accepted, want := range map[int]string{1: "codes 2030-07.., codes 2030-07..", 2: "codes 2030-07.."} {
		if got := reviewSummary(t, alice, accepted, editions[:accepted+1]...); got != want {
			t.Errorf("step %d: %q", accepted, got)
		}
	}
}

func TestCodeChanges(t *testing.T) {
	before := map[string]string{"BOBBNL2A, BOBBBEBB": "bob"}
	after := map[string]string{"BOBBNL2A": "bob", "BOBBBEBB": "bob"}
	if got := codeChanges(SplitCodes(before), after); got != nil {
		t.Errorf("the same codes on two lines: %q", got)
	}
	for i := range 5000 {
		after[fmt.Sprint(10000+i)] = "alice"
	}
	got := codeChanges(SplitCodes(before), after)
	if len(got) != 1 || len(got[0]) > 200 || !strings.Contains(got[0], "4995") {
		t.Errorf("%.300q", got)
	}
}

// An edition replaces a relative start_by with a fixed date. The edition's first month is
// unaffected, but for later months the date will already have passed, so the review must warn about
// them.
func TestReviewWarnsOfAFixedStartBy(t *testing.T) {
	first := firstEdition(t)
	first.Consortium = consortiumWith(t, "alice", "bob", "charlie", "dora")
	first.Session = fileWith(t, invitedTemplate+"start_by: 10d after MONTH\n")
	change := Amendment{From: "2030-07", Session: fileWith(t, invitedTemplate+"start_by: 10d after 2030-07\n")}
	if got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 1, first, change); got != "start_by 2030-08.." {
		t.Errorf("%q", got)
	}
}

// An edition replaces a relative deadline with a fixed date. This leaves the current month
// unchanged but reopens expired months, so the next scheduled invocation would run each one that
// has an export.
func TestReviewWarnsOfReopenedMonths(t *testing.T) {
	accepted := buildInvitation(t, firstEdition(t))
	fixed := strings.Replace(invitedTemplate, "after MONTH", "after 2030-06", 1)
	offered, err := ParseInvitation("f", fmt.Appendf(accepted.Marshal(),
		"-- from the start --\n-- session.yaml --\n%s-- from 2030-07 --\n-- session.yaml --\n%s",
		fixed, invitedTemplate))
	if err != nil {
		t.Fatal(err)
	}
	got, err := Review{Self: testPublic(t, "alice", Member), Accepted: accepted, Now: reviewTime}.Check(offered)
	reopened, later := Months{"", "2030-04"}, Months{"2030-05", "2030-05"}
	if err != nil || len(got) != 2 || got[0].Months != reopened || got[1].Months != later {
		t.Errorf("%+v, %v", got, err)
	}
}

// Before version 4, the kinds under leave_out depend on the month too.
func TestReviewOfKindsInVersion3(t *testing.T) {
	template := func(version, kinds string) string {
		return fileWith(t, withVersion(invitedTemplate, version)+"leave_out: "+kinds)
	}
	for _, c := range []struct{ old, version, next, want string }{
		{"[fee-MONTH]", "3", "[fee]", "leave_out 2030-07.."},
		{"[fee-MONTH]", "4", "[fee-MONTH]", "leave_out 2030-07.."},
		{"[fee]", "3", "[fee, fee-MONTH, fee-2031-01]", "session 2031-01..2031-01"},
	} {
		first := firstEdition(t)
		first.Session = template("3", c.old)
		got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 1, first,
			Amendment{From: "2030-07", Session: template(c.version, c.next)})
		if got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestReviewOfTermsThatDependOnTheMonth(t *testing.T) {
	for _, c := range []struct{ key, old, next, want string }{
		{"deadline", "20d after 2500-03", "20d after MONTH", "deadline 2500-04.."},
		{"leave_out", "[fee-MONTH]", "[fee]", "leave_out 2030-07.."},
		{"leave_out", "[fee-2026-11]", "[fee-MONTH]", "leave_out 2030-07.."},
		{"leave_out", "", "[fee-MONTH, fee-2031-01]", ""},
	} {
		got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 1, firstEditionOfFive(t, c.key, c.old),
			Amendment{From: "2030-07", Session: templateWith(t, c.key, c.next)})
		if got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// The new deadline is later than the old one only in 28-day months, so checking just the first and
// last month of the range would miss it.
func TestReviewLooksInsideASpan(t *testing.T) {
	first := firstEditionOfFive(t, "deadline", "0d after MONTH")
	got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 1, first,
		Amendment{From: "2030-07", Session: templateWith(t, "deadline", "MONTH-28T23:00:00-02:00")},
		Amendment{From: "2033-05", Session: first.Session})
	if got != "deadline 2031-02..2031-02, deadline 2033-02..2033-02" {
		t.Error(got)
	}
}

// The terms are weakened while alice is not a member. She must be warned about this when the next
// edition adds her back.
func TestReviewOfAReturningParty(t *testing.T) {
	first := firstEditionOfFive(t, "min_sources", "3")
	first.Codes = ""
	got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 2, first,
		Amendment{From: "2030-07", Consortium: consortiumWith(t, "bob", "charlie", "dora"),
			Session: templateWith(t, "", "")},
		Amendment{From: "2030-07", Consortium: first.Consortium})
	if got != "members 2030-07.., min_sources 2030-07.." {
		t.Error(got)
	}
}

// BenchmarkReview reviews an invitation with the maximum numbers of editions and bank codes. Nearly
// every edition is a repeat.
func BenchmarkReview(b *testing.B) {
	accepted := buildInvitation(b, firstEdition(b))
	text := append(accepted.Marshal(), "-- from the start --\n-- codes.yaml --\nversion: 1\nbanks:\n"...)
	for i := range maxPairs {
		text = fmt.Appendf(text, "  C%07d: bob\n", i)
	}
	month := "2000-01"
	for range maxEditions - 2 {
		month = monthAfter(month)
		text = fmt.Appendf(text, "-- from %s --\n-- session.yaml --\n%s", month,
			strings.Replace(invitedTemplate, "run-MONTH", "run-MONTH-2", 1))
	}
	offered, err := ParseInvitation("f", text)
	review := Review{Self: testPublic(b, "alice", Member), Accepted: accepted, Now: reviewTime}
	for err == nil && b.Loop() {
		_, err = review.Check(offered)
	}
	if err != nil {
		b.Fatal(err)
	}
}

func TestReviewWarnsOfAFirstCurrency(t *testing.T) {
	change := Amendment{From: "2030-07", Codes: fileWith(t, invitedCodes+"currency: IDR\n")}
	got := reviewSummary(t, Review{Self: testPublic(t, "alice", Member)}, 1, firstEdition(t), change)
	if got != "currency 2030-07.." {
		t.Error(got)
	}
}

// Appended text must start with a valid edition header. A line that merely resembles one would
// extend the last section of the accepted invitation.
func TestContinuationBeginsWithAnEdition(t *testing.T) {
	accepted := buildInvitation(t, firstEdition(t))
	offered := &Invitation{text: append(accepted.Marshal(), "-- from here\n-- from 2030-07 --\n"...)}
	wantError(t, offered.checkExtends(accepted), "is not based on")
}

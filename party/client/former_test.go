package client

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party/config"
	"riskprop/schema"
)

// identitySet holds test identities keyed by letter. An upper-case letter has the same name as its
// lower-case form, but different keys.
type identitySet struct {
	*testing.T
	identities map[rune]*config.Identity
}

func (l identitySet) check(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l identitySet) identity(letter rune, role config.Role) *config.Identity {
	if l.identities[letter] == nil {
		id, err := config.NewIdentity(strings.ToLower(string(letter)), role, rand.Reader)
		l.check(err)
		l.identities[letter] = id
	}
	return l.identities[letter]
}

func (l identitySet) consortium(members string) *config.Consortium {
	publics := []config.Public{l.identity('o', config.Operator).Public()}
	for _, letter := range members {
		publics = append(publics, l.identity(letter, config.Member).Public())
	}
	c, err := config.NewConsortium(publics, 0)
	l.check(err)
	return c
}

// invite builds an invitation and returns its consortium. Each edition is written as
// "month:members", such as "2025-01:abc".
func (l identitySet) invite(editions ...string) *config.Consortium {
	template := filepath.Join(l.TempDir(), "template.yaml")
	l.check(os.WriteFile(template, []byte("version: 4\nkind: propagate\nsession: run-MONTH\nkey_bits: 256\n"+
		"periods: 1\niterations: 1\ndelta: 0.8\ncovers: MONTH\nthreshold: 1\nstart_by: 2025-06-01T00:00:00Z\n"), 0o600))
	v := new(config.Invitation)
	for _, edition := range editions {
		month, members, _ := strings.Cut(edition, ":")
		var err error
		v, err = v.Amend(config.Amendment{From: month, Consortium: l.consortium(members), Session: template,
			Servers: []string{"nats://127.0.0.1:1"}})
		l.check(err)
	}
	c, err := config.ParseConsortium("invitation.txt", v.Marshal())
	l.check(err)
	return c
}

// begin appends first-round heads to log. In heads, "ab:abc" means that a and b each sign a head
// for the roster abc.
func (l identitySet) begin(log bus.Log, session, heads string) {
	for group := range strings.FieldsSeq(heads) {
		signers, members, _ := strings.Cut(group, ":")
		for _, letter := range signers {
			id, err := l.identity(letter, config.Member).Party()
			l.check(err)
			slot := schema.Slot{Session: session, Proto: schema.Propagate, To: schema.All, From: id.Public().Name,
				Part: schema.HeadPart}
			head, err := id.SignNote(l.consortium(members).Roster(), slot,
				schema.Head{Protocol: schema.Protocol6, Parts: []schema.Ref{schema.NewRef(schema.All, []byte("x"))}})
			l.check(err)
			l.check(log.Append(l.Context(), slot.Subject(), head))
		}
	}
}

func TestConsortiumOf(t *testing.T) {
	l := identitySet{t, make(map[rune]*config.Identity)}
	known := l.invite("2025-01:abc", "2025-02:abcdefg", "2025-03:aBc", "2025-04:def")
	for name, c := range map[string]struct{ session, heads, want string }{
		"not begun":                       {"run-2025-01", "", "abc"},
		"not begun, without a month":      {"trial", "", "def"},
		"a former roster":                 {"trial", "ab:abc", "abc"},
		"new keys":                        {"trial", "a:aBc", "aBc"},
		"another roster than invited":     {"run-2025-03", "ab:abc", "abc"},
		"more newcomers than members":     {"trial", "abc:abc defg:abcdefg", "abc"},
		"newcomers sign first":            {"trial", "defg:abcdefg abc:abc", "abc"},
		"a whole roster signs afterwards": {"trial", "abc:abc def:def", "abc"},
		"newcomers before the beginning":  {"run-2025-01", "de:abcdefg", "abc"},
		"newcomers in the first round":    {"run-2025-01", "de:abcdefg a:abc", "abc"},
		"a retired key":                   {"run-2025-03", "b:abc a:aBc", "aBc"},
		"forged heads":                    {"run-2025-01", "ABC:ABC", "abc"},
		"a roster that nobody invited":    {"run-2025-01", "abd:abd", "abc"},
	} {
		log := mem.NewStore().Open(nil)
		l.begin(log, c.session, c.heads)
		got, err := ConsortiumOf(t.Context(), log, known, c.session)
		l.check(err)
		if got.Fingerprint() != l.consortium(c.want).Fingerprint() {
			t.Errorf("%s: %v, want %s", name, got.Roster().Names(), c.want)
		}
	}
}

// propose appends MonthStarting events to log. In events, "ab:d" means that a and b propose to
// start without d.
func (l identitySet) propose(log bus.Log, terms config.Terms, session, events string) {
	roster := terms.Consortium.Roster()
	for group := range strings.FieldsSeq(events) {
		signers, absent, _ := strings.Cut(group, ":")
		event := schema.MonthEvent{Month: terms.Month, State: schema.MonthStarting, Session: session, Edition: 1,
			Terms: terms.Digest, Time: schema.MaxDeadline}
		for _, letter := range absent {
			i, _ := roster.Index(string(letter))
			event.Absent |= 1 << i
		}
		for _, letter := range signers {
			slot, data, err := MonthEvent(l.identity(letter, config.Member), roster, event)
			l.check(err)
			l.check(log.Append(l.Context(), slot.Subject(), data))
		}
	}
}

func TestConsortiumOfSubset(t *testing.T) {
	l := identitySet{t, make(map[rune]*config.Identity)}
	const session = "run-2025-02-try2"
	known := l.invite("2025-01:abcd", "2025-02:abcde")
	amended := l.invite("2025-01:abcd", "2025-02:abcde", "2025-02:aBcdef")
	terms, err := known.Invitation.Terms("2025-02")
	l.check(err)
	for name, c := range map[string]struct {
		known                 *config.Consortium
		events, heads, absent string
	}{
		"fixed":                       {known, "abce:d", "", "d"},
		"proposed":                    {known, "abc:d d:d", "a:abce", ""},
		"without events":              {known, "", "abce:abce", "d"},
		"like a former roster":        {known, "abcd:e", "abcd:abcd", "e"},
		"a later edition":             {amended, "abce:d", "abce:abce", "d"},
		"a later edition, unfinished": {amended, "abce:d", "a:abce", "d"},
		"the absent bank begins":      {known, "abce:d", "d:abcde", "d"},
		"it begins afterwards":        {known, "abce:d", "abce:abce d:abcde", "d"},
		"a member lies":               {known, "abce:d a:e", "a:abcd bce:abce", "d"},
		"two fixed rosters":           {known, "abcd:e abce:d", "d:abcd ab:abce", "d"},
		"all begin after all":         {known, "abce:d abcde:", "a:abcde", ""},
		"too few":                     {known, "abe:cd", "abe:abe", "cd"},
		"a roster that is not theirs": {known, "", "abe:abde", ""},
	} {
		log := mem.NewStore().Open(nil)
		l.propose(log, terms, session, c.events)
		l.begin(log, session, c.heads)
		got, err := ConsortiumOf(t.Context(), log, c.known, session)
		l.check(err)
		if strings.Join(got.Absent, "") != c.absent || len(got.Members) != 5-len(c.absent) {
			t.Errorf("%s: %v without %v, want %q absent", name, got.Roster().Names(), got.Absent, c.absent)
		}
	}
}

// Reader skips the Get request for a member that has published no heads, but finds that member's
// first head once it appears.
func TestReader(t *testing.T) {
	l := identitySet{t, make(map[rune]*config.Identity)}
	store := mem.NewStore()
	asked := false
	log := Reader(store.Open(func(step mem.Step) error {
		asked = asked || step.Op == mem.Get
		return nil
	}))
	const head = "risk.trial.propagate.0.all.a.head"
	if _, err := log.Get(t.Context(), head); !errors.Is(err, bus.ErrNone) || asked {
		t.Errorf("%v, asked: %t", err, asked)
	}
	l.begin(store.Open(nil), "trial", "a:abc")
	_, err := log.Get(t.Context(), head)
	l.check(err)
}

package session_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party/client"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
	"riskprop/schema"
)

// sampleHeads returns a head of each kind, by name.
func sampleHeads() map[string]schema.Head {
	note := func(topic, name string) schema.Head {
		return schema.Head{Protocol: schema.Protocol6, Kind: schema.Noted, Note: &schema.Note{Topic: topic, Name: name}}
	}
	event := schema.MonthEvent{Month: "2026-01", State: schema.MonthReady, Session: "run-2026-01", Edition: 1, Time: 1}
	return map[string]schema.Head{
		"consent": note(schema.NoteRetire, "RISK"),
		"other":   note(schema.NoteRetire, "RISK-2"),
		"probe":   note(schema.NoteProbe, "RISK"),
		"text":    {Abort: &schema.Abort{Reason: "the log RISK may be deleted"}},
		"abort":   {Protocol: schema.Protocol6, Abort: &schema.Abort{Reason: "the log RISK may be deleted"}},
		"event":   {Protocol: schema.Protocol6, Kind: schema.Noted, Month: &event},
		"start":   {Protocol: schema.Protocol6, Parts: []schema.Ref{schema.NewRef(schema.All, []byte("x"))}},
	}
}

// catalogueOf returns the catalogue of a log with the named sampleHeads of alice, in the sessions
// s0, s1 and so on. The prefix "bob:" makes a head bob's, and "forged:" has him sign alice's.
func catalogueOf(t *testing.T, names string) session.Catalogue {
	t.Helper()
	ids, consortium := testbed.KnownIdentities(t)
	log := mem.NewStore().Open(nil)
	for i, name := range strings.Fields(names) {
		slot, signer := client.NoteSlot(fmt.Sprint("s", i), "alice"), ids[0]
		if prefix, rest, found := strings.Cut(name, ":"); found {
			name, signer = rest, ids[1]
			if prefix == "bob" {
				slot.From = "bob"
			}
		}
		identity, err := signer.Party()
		if err != nil {
			t.Fatal(err)
		}
		data, err := identity.SignNote(consortium.Roster(), slot, sampleHeads()[name])
		if err == nil {
			err = log.Append(t.Context(), slot.Subject(), data)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return session.Catalogue{Log: log, Rosters: consortium.Rosters()}
}

func entriesOf(t *testing.T, c session.Catalogue) (entries []session.Entry) {
	t.Helper()
	err := c.Each(t.Context(), func(e session.Entry) error {
		entries = append(entries, e)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return entries
}

func TestConsents(t *testing.T) {
	for _, test := range []struct {
		heads                  string
		given, stands, resumed bool
	}{
		{heads: ""},
		{heads: "other probe abort event start"},
		{heads: "forged:consent forged:text"},
		{heads: "bob:consent"},
		{heads: "consent", given: true, stands: true},
		{heads: "text", given: true, stands: true},
		{heads: "start event consent other probe abort", given: true, stands: true},
		{heads: "consent forged:start forged:event bob:start bob:event", given: true, stands: true},
		{heads: "consent event", given: true, stands: true, resumed: true},
		{heads: "consent start", given: true},
		{heads: "consent start forged:consent other", given: true},
		{heads: "consent event start", given: true, resumed: true},
		{heads: "consent start event", given: true, resumed: true},
		{heads: "consent event start consent", given: true, stands: true},
	} {
		consents := make(session.Consents)
		for _, e := range entriesOf(t, catalogueOf(t, test.heads)) {
			consents.Add("RISK", e)
		}
		got, given := consents["alice"]
		if given != test.given || got.Stands != test.stands || got.Resumed["2026-01"] != test.resumed {
			t.Errorf("%+v: got %+v, given: %v", test, got, given)
		}
	}
}

func TestEntriesAreVerifiedOnlyOnRequest(t *testing.T) {
	c := catalogueOf(t, "start forged:start")
	for _, subject := range []string{"risk.s2.keygen.0.all.alice.head", "risk.s3.unknown.0.all.alice.head"} {
		if err := c.Log.Append(t.Context(), subject, []byte("malformed")); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for _, e := range entriesOf(t, c) {
		head, signed := e.Verified()
		got = append(got, fmt.Sprint(e.Slot.Session, " ", len(e.Claimed().Parts), len(head.Parts), signed))
	}
	if want := []string{"s0 1 1 true", "s1 1 0 false", "s2 0 0 false"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyLimitsTheEntries(t *testing.T) {
	c := catalogueOf(t, "start bob:start event")
	later := schema.Slot{Session: "s0", Proto: schema.Keygen, Round: 1, To: schema.All,
		From: "bob", Part: schema.HeadPart}
	if err := c.Log.Append(t.Context(), later.Subject(), []byte("x")); err != nil {
		t.Fatal(err)
	}
	tests := map[schema.Slot]string{
		{}: "s0 s1 s2", {From: "alice"}: "s0 s2", {Session: "s1"}: "s1",
		{Session: "s0", Proto: schema.Keygen}: "s0", {Proto: schema.Propagate}: "",
	}
	for only, want := range tests {
		c.Only = only
		var got []string
		for _, e := range entriesOf(t, c) {
			got = append(got, e.Slot.Session)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%+v: got %q, want %q", only, got, want)
		}
	}
}

// failingReads is a log whose heads can be listed, but not fetched.
type failingReads struct{ bus.Log }

var errRead = errors.New("the servers do not respond")

func (failingReads) Get(context.Context, string) ([]byte, error) { return nil, errRead }

func TestMonthAfterAFailedRead(t *testing.T) {
	s := testbed.NewSessions(t)
	s.BeginAttempt(s.Terms(s.Invite(""), "2026-02"), 1)
	s.Play(testbed.Everybody(1))
	log := s.Store().Open(nil)
	c := session.Catalogue{Log: log, Rosters: s.Consortium.Rosters()}
	start := entriesOf(t, c)[0]
	for _, test := range []struct {
		log bus.Log
		err error
	}{{failingReads{log}, errRead}, {log, nil}} {
		c.Log = test.log
		if month, err := c.Month(t.Context(), start); month != "2026-02" || !errors.Is(err, test.err) {
			t.Errorf("got %q, %v, want 2026-02, %v", month, err, test.err)
		}
	}
}

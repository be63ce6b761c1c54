package evidence_test

import (
	"errors"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/partytest/testbed"
	lookup "riskprop/party/session"
	"riskprop/schema"
)

// TestDescribe checks that Describe ignores manifests without a member's valid signature, and that
// one signed manifest is enough.
func TestDescribe(t *testing.T) {
	const head, part = "risk.keys-2026.keygen.0.all.alice.head", "risk.keys-2026.keygen.0.all.alice.0"
	for name, c := range map[string]struct {
		change func(*testbed.Sessions)
		err    error
	}{
		"unchanged":                {func(*testbed.Sessions) {}, nil},
		"noise in place of a head": {func(s *testbed.Sessions) { s.Log.Records[head] = []byte("noise") }, nil},
		"another part":             {func(s *testbed.Sessions) { s.Log.Records[part] = []byte("other") }, nil},
		"a missing part": {func(s *testbed.Sessions) {
			s.Log.Order = slices.DeleteFunc(s.Log.Order, func(subject string) bool { return subject == part })
		}, nil},
		"an empty log": {func(s *testbed.Sessions) { s.Log.Order = nil }, bus.ErrNone},
	} {
		t.Run(name, func(t *testing.T) {
			s := testbed.NewSessions(t)
			s.BeginKeys()
			s.Play(testbed.Everybody(1))
			c.change(s)
			want, err := s.Keys().KeygenManifest(s.Consortium)
			if err != nil {
				t.Fatal(err)
			}
			named := party.Session{Proto: schema.Keygen, ID: "keys-2026", Roster: s.Consortium.Roster()}
			got, err := lookup.Describe(t.Context(), s.Store().Open(nil), named)
			if !errors.Is(err, c.err) || (err == nil && got.Keygen != want) {
				t.Errorf("%+v %v", got, err)
			}
		})
	}
}

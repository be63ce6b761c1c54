package config

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

// wantOneLine checks that err's message is a single line of at most 1000 bytes.
func wantOneLine(t *testing.T, err error) {
	t.Helper()
	if text := err.Error(); bytes.ContainsAny([]byte(text), "\n\r\x00") || len(text) > 1000 {
		t.Errorf("error %q", text)
	}
}

// FuzzParsePublic checks that every accepted public file round-trips.
func FuzzParsePublic(f *testing.F) {
	for _, p := range testPublics(f) {
		f.Add(p.Marshal())
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := ParsePublic("f", data)
		if err != nil {
			wantOneLine(t, err)
			return
		}
		if again, err := ParsePublic("f", p.Marshal()); err != nil || again != p {
			t.Errorf("%q is %+v, and again %+v, %v", data, p, again, err)
		}
	})
}

// FuzzParseConsortium checks that every accepted consortium file round-trips.
func FuzzParseConsortium(f *testing.F) {
	f.Add(testConsortium(f).Marshal())
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := ParseConsortium("f", data)
		if err != nil {
			wantOneLine(t, err)
			return
		}
		again, err := ParseConsortium("f", c.Marshal())
		if err != nil {
			t.Fatal(err)
		}
		wantSameConsortium(t, c, again)
	})
}

// FuzzParseIdentity checks that every accepted identity file round-trips.
func FuzzParseIdentity(f *testing.F) {
	for _, role := range []Role{Member, Auditor, Operator} {
		f.Add(testIdentity(f, "alice", role).marshal())
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		id, err := parseIdentity("f", data)
		if err != nil {
			wantOneLine(t, err)
			return
		}
		again, err := parseIdentity("f", id.marshal())
		if err != nil || *again.seed != *id.seed || again.Name != id.Name || again.Role != id.Role {
			t.Errorf("%v is again %v, %v", id, again, err)
		}
	})
}

// FuzzParseKeyShare checks that every accepted key share round-trips. The decrypted text is
// untrusted, because anyone who knows the passphrase could have written the file.
func FuzzParseKeyShare(f *testing.F) {
	c := testConsortium(f)
	f.Add(testShare(f, c).marshal())
	f.Fuzz(func(t *testing.T, data []byte) {
		share, err := parseKeyShare("f", data)
		if err != nil {
			wantOneLine(t, err)
			return
		}
		if err := share.complete(c.Roster()); err != nil {
			wantOneLine(t, err)
			return
		}
		again, err := parseKeyShare("f", share.marshal())
		if err != nil || again.complete(c.Roster()) != nil {
			t.Fatal(err)
		}
		wantSameShare(t, share, again)
	})
}

// FuzzParseParty checks that every accepted configuration has the required fields.
func FuzzParseParty(f *testing.F) {
	f.Add([]byte(fullParty))
	f.Add([]byte(smallParty))
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := ParseParty("f", data)
		if err != nil {
			wantOneLine(t, err)
			return
		}
		again, err := ParseParty("f", data)
		if err != nil || !reflect.DeepEqual(p, again) {
			t.Errorf("%+v is again %+v, %v", p, again, err)
		}
		if p.Name == "" || p.Identity == "" || p.Consortium == "" || len(p.Servers) == 0 {
			t.Errorf("%+v", p)
		}
	})
}

// FuzzParseSession checks that every accepted session file yields either a valid manifest or a
// one-line error.
func FuzzParseSession(f *testing.F) {
	c := testConsortium(f)
	f.Add([]byte(keygenText))
	f.Add([]byte(propagateText))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := ParseSession("f", data)
		if err != nil {
			wantOneLine(t, err)
			return
		}
		if k, err := s.KeygenManifest(c); err != nil {
			wantOneLine(t, err)
		} else if err := k.Validate(c.Roster().Len()); err != nil || k.Session != s.ID {
			t.Errorf("%+v: %v", k, err)
		}
		if p, err := s.PropagateManifest(c, [32]byte{1}); err != nil {
			wantOneLine(t, err)
		} else if err := p.Validate(); err != nil || p.Session != s.ID || p.KeySession != s.KeySession() {
			t.Errorf("%+v: %v", p, err)
		}
	})
}

// TestFuzzSeeds checks that the listed fuzz targets have a seed corpus in testdata.
func TestFuzzSeeds(t *testing.T) {
	for _, target := range []string{
		"FuzzParsePublic", "FuzzParseConsortium", "FuzzParseIdentity", "FuzzParseKeyShare", "FuzzParseParty",
		"FuzzParseSession",
	} {
		seeds, err := filepath.Glob(filepath.Join("testdata", "fuzz", target, "*"))
		if err != nil || len(seeds) == 0 {
			t.Errorf("%s has no seeds in testdata: %v", target, err)
		}
		for _, seed := range seeds {
			data, err := os.ReadFile(seed)
			if err != nil || !bytes.HasPrefix(data, []byte("go test fuzz v1\n")) {
				t.Errorf("%s is not a seed: %v", seed, err)
			}
		}
	}
}

// FuzzParseMap checks that ParseMap does not panic and that its errors fit on one line.
func FuzzParseMap(f *testing.F) {
	f.Add([]byte(fullMap))
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := ParseMap("f", data); err != nil {
			wantOneLine(t, err)
		}
	})
}

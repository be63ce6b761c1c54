package audit

import (
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/bus/archive"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

var rewrite = flag.Bool("rewrite", false, "write the files in testdata anew")

// goldenSessions returns functions that play the sessions exported to testdata, keyed by base name.
// Every later version must be able to read these files, so they must not be regenerated once
// released.
func goldenSessions() map[string]func(s *fixture) {
	return map[string]func(s *fixture){
		"finished": func(s *fixture) {
			s.BeginKeys()
			s.Play(nil)
			s.BeginRun()
			s.Play(nil)
		},
		"aborted": func(s *fixture) {
			s.BeginKeys()
			s.Until("candidates")
			s.Abort("bob", "", "the deadline has passed, waiting for charlie")
		},
		"blamed": func(s *fixture) {
			s.Alter = altering("bob", "biprime", party.Everybody, zero)
			s.BeginKeys()
			s.PlayToTheEnd()
		},
		"without-bob": func(s *fixture) {
			s.BeginKeys()
			s.Play(nil)
			s.BeginRun()
			s.Until("open")
			s.Play(map[string]int{"bob": 0})
			s.Settle("alice", "charlie")
			s.Play(map[string]int{"bob": 0})
		},
	}
}

// TestGolden audits the exports in testdata and compares each report with the matching .txt file.
func TestGolden(t *testing.T) {
	folder, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for name, play := range goldenSessions() {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			file, report := filepath.Join(folder, name+".rplog"), filepath.Join(folder, name+".txt")
			if *rewrite {
				play(s)
				if err := errors.Join(os.MkdirAll(folder, 0o755), os.RemoveAll(file)); err != nil {
					t.Fatal(err)
				}
				s.export(file, "audrey")
			}
			text, err := run(t, request{File: []string{file}, Consortium: "consortium.yaml"})
			if err != nil {
				t.Error(err)
			}
			if *rewrite {
				s.write(report, text)
			}
			if want, err := os.ReadFile(report); err != nil || text != string(want) {
				t.Errorf("%v: the report is\n%s\nwant\n%s", err, text, want)
			}
		})
	}
}

// The error for a file with an unsupported protocol states the file's version and the supported
// ones.
func TestUnsupportedProtocol(t *testing.T) {
	s := newFixture(t)
	w, err := archive.Create("old.rplog", []archive.Document{
		{Name: "consortium.yaml", Data: s.Consortium.Marshal()},
		{Name: "evidence.json", Data: []byte(`{"version":1,"protocol":2,"reader":"alice","sessions":[],"more":1}`)},
	})
	if err == nil {
		err = w.Finish()
	}
	if err != nil {
		t.Fatal(err)
	}
	_, err = run(t, request{File: []string{"old.rplog"}})
	if err == nil || errors.Is(err, ErrRefuted) || !strings.Contains(err.Error(), "it has version 1 and protocol 2, but this program reads up to version 2 and protocols 4 to 8") {
		t.Error(err)
	}
}

// A bank's export contains neither its identity seed nor its session keys in plaintext.
func TestNoSecrets(t *testing.T) {
	s := finishedFixture(t)
	file, err := os.Open(s.export("alice.rplog", "alice"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	ids, _ := testbed.KnownIdentities(t)
	identity, err := config.EncodeIdentity(ids[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	_, seed, _ := strings.Cut(strings.TrimSpace(string(identity)), "seed: ")
	raw, err := hex.DecodeString(seed)
	if err != nil {
		t.Fatal(err)
	}
	secrets := [][]byte{raw, []byte(seed)}
	own, err := ids[0].Party()
	if err != nil {
		t.Fatal(err)
	}
	for _, session := range s.sessions() {
		keys, err := party.NewSessionKeys(own, session, [32]byte{})
		if err != nil {
			t.Fatal(err)
		}
		for secret := range slices.Chunk(keys.Bytes(), 32) {
			secrets = append(secrets, secret)
		}
	}
	for _, secret := range secrets {
		if len(secret) < 32 || bytes.Contains(text, secret) {
			t.Errorf("the file has the secret %x", secret)
		}
	}
}

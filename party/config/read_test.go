package config

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestReadErrors checks the errors for files that are missing, too large, not regular, or readable
// by other users.
func TestReadErrors(t *testing.T) {
	folder := t.TempDir()
	at := func(name string) string { return filepath.Join(folder, name) }
	writeFile(t, at("long"), strings.Repeat("#", maxFile+1), 0o600)
	writeFile(t, at("open"), "secret", 0o640)
	writeFile(t, at("others"), "secret", 0o604)
	if err := os.Mkdir(at("dir"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, fragment := range map[string]string{
		"missing": "cannot read: open " + at("missing"),
		"dir":     at("dir") + ": this is not a regular file",
		"long":    at("long") + ": the file is too large: 65537 bytes, limit 65536",
	} {
		_, err := Load(at(name), ParseParty)
		wantError(t, err, fragment)
		_, err = ReadIdentity(at(name), nil)
		wantError(t, err, fragment)
		_, err = Passphrase{File: at(name)}.Read(t.Context())
		wantError(t, err, fragment)
		_, err = ReadKeyShare(at(name), []byte("x"), testConsortium(t).Roster())
		wantError(t, err, fragment)
	}
	for name, mode := range map[string]string{"open": "0640", "others": "0604"} {
		_, err := ReadIdentity(at(name), nil)
		wantError(t, err, at(name)+": mode "+mode, "chmod 600")
		_, err = Passphrase{File: at(name)}.Read(t.Context())
		wantError(t, err, at(name)+": mode "+mode, "chmod 600")
	}
}

// TestReadJWT checks that readJWT returns the JWT and nothing else from the file, because the
// result is sent to a server.
func TestReadJWT(t *testing.T) {
	path := filepath.Join(t.TempDir(), "alice.jwt")
	const jwt = "eyJ0eXAi.eyJqdGki_-.QAa-_0"
	for _, text := range []string{
		jwt, jwt + "\n", "-----BEGIN NATS USER JWT-----\r\n" + jwt + "\r\n------END NATS USER JWT------\r\n\nSUAM",
	} {
		writeFile(t, path, text, 0o644)
		if got, err := readJWT(path); err != nil || got != jwt {
			t.Errorf("%q is read as %q, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "eyJ0eXAi.eyJqdGki", string(testIdentity(t, "alice", Member).marshal())} {
		writeFile(t, path, text, 0o644)
		_, err := readJWT(path)
		wantError(t, err, path+": there is no JWT in this file")
	}
}

// TestPassphrase checks that the passphrase is the file's first line, without the line ending.
func TestPassphrase(t *testing.T) {
	path := filepath.Join(t.TempDir(), "passphrase")
	for text, want := range map[string]string{
		"one line": "one line", "one line\n": "one line", "first\nsecond\n": "first",
		"dos\r\n": "dos", " kept \n": " kept ", "\xff\n": "\xff",
	} {
		writeFile(t, path, text, 0o600)
		if got, err := (Passphrase{File: path}).Read(t.Context()); err != nil || string(got) != want {
			t.Errorf("%q is read as %q, %v", text, got, err)
		}
	}
	for text, fragment := range map[string]string{
		"": "the passphrase is empty", "\nsecond": "the passphrase is empty",
		strings.Repeat("x", maxPassphrase+1): "longer than 1024 bytes",
	} {
		writeFile(t, path, text, 0o600)
		_, err := Passphrase{File: path}.Read(t.Context())
		wantError(t, err, path+": ", fragment)
	}
}

// TestPassphraseFromCommandOrPipe reads a passphrase from a command's output and from a pipe, as
// created by the shell's <(command).
func TestPassphraseFromCommandOrPipe(t *testing.T) {
	for _, c := range []struct {
		command    []string
		want, fail string
	}{
		{[]string{"printf", "from a command\nmore\n"}, "from a command", ""},
		{[]string{"printf", ""}, "", "the output of printf: the passphrase is empty"},
		{[]string{"false"}, "", "passphrase_command: false: exit status 1"},
		{[]string{"no such program"}, "", "passphrase_command: "},
		{[]string{"yes"}, "", "passphrase_command: yes: input exceeds 65536 bytes"},
	} {
		got, err := Passphrase{Command: c.command}.Read(t.Context())
		if string(got) != c.want || (err == nil) != (c.fail == "") {
			t.Errorf("%q: %q, %v", c.command, got, err)
		}
		if c.fail != "" {
			wantError(t, err, c.fail)
		}
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	_, err = w.WriteString("from a pipe\n")
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	got, err := Passphrase{File: fmt.Sprintf("/dev/fd/%d", r.Fd())}.Read(t.Context())
	if err != nil || string(got) != "from a pipe" {
		t.Errorf("%q, %v", got, err)
	}
}

// TestPassphraseIsInterrupted checks that Read returns when its context expires, even if a
// background child of the command keeps stdout open.
func TestPassphraseIsInterrupted(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	begun := time.Now()
	_, err := Passphrase{Command: []string{"sh", "-c", "sleep 5 2>/dev/null & echo a passphrase"}}.Read(ctx)
	if took := time.Since(begun); err == nil || took > 3*time.Second {
		t.Errorf("%v after %v", err, took)
	}
}

// TestReadAll covers short reads, oversized input and a read error.
func TestReadAll(t *testing.T) {
	data, err := readAll(io.MultiReader(strings.NewReader("ab"), strings.NewReader("cd")), 4)
	if err != nil || string(data) != "abcd" {
		t.Errorf("%q, %v", data, err)
	}
	_, err = readAll(endlessReader{}, 4)
	wantError(t, err, "exceeds 4 bytes")
	data, err = readAll(io.MultiReader(strings.NewReader("ab"), failingReader{}), 4)
	if string(data) != "ab" || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("%q, %v", data, err)
	}
}

// endlessReader is a reader that never reaches EOF. It leaves the buffer unchanged.
type endlessReader struct{}

func (endlessReader) Read(p []byte) (int, error) { return len(p), nil }

// failingReader is a reader that always returns an error.
type failingReader struct{}

func (failingReader) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

func TestZeroPassphrase(t *testing.T) {
	var p Passphrase
	if got := p.String(); got != "the terminal" {
		t.Errorf("the source is %q, want the terminal", got)
	}
	_, err := p.Read(t.Context())
	wantError(t, err, "no passphrase file or command is set")
}

package config

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"
	"golang.org/x/text/encoding/unicode"
)

// appended returns text as the >> operator of Windows PowerShell appends it to a file.
func appended(text string) string {
	encoder := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder()
	data, _ := encoder.String(strings.ReplaceAll(text, "\n", "\r\n")) // valid text always encodes
	return data
}

// redirected returns text as the > operator of Windows PowerShell writes it.
func redirected(text string) string { return appended("\ufeff" + text) }

func TestMappingFromPowerShell(t *testing.T) {
	const start, end = "version: 1\ntransactions:\n  source: a\n  destination: b\n", "  amount: espèces\n"
	for name, text := range map[string]string{">": redirected(start + end), ">>": start + appended(end)} {
		m, err := ParseMap("m.yaml", []byte(text))
		if err != nil || m.Transactions.Amount != "espèces" {
			t.Errorf("%s: %+v, %v", name, m, err)
		}
	}
}

func TestSessionFromPowerShell(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run.yaml")
	writeFile(t, path, redirected("version: 4\nkind: propagate\nsession: run-MONTH\nperiods: 1\ndelta: [0.5]\n"), 0o600)
	if s, err := LoadSession(path + "@2026-10"); err != nil || s.ID != "run-2026-10" {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestLabelsFromPowerShell(t *testing.T) {
	const header, lines = "id,label,date\n", "é1,reported,2026-10\nb2,cleared,2026-10\n"
	for _, c := range []struct{ labels, format string }{
		{header + appended(lines), "version: 1"},
		{redirected(header) + appended(lines), "version: 1"},
		{redirected(header + lines), "{version: 1, encoding: utf-16le}"},
		{appended(header + lines), "{version: 1, encoding: utf-16le}"},
	} {
		j, err := parseLabels(c.labels, c.format)
		if err != nil || j.Err() != nil || len(j.Events) != 2 || j.Events[0].ID != "é1" {
			t.Errorf("%q: %+v, %v", c.labels, j, err)
		}
	}
}

// encryptRaw encrypts with exactly the bytes of passphrase, as releases up to 0.6.0 did.
func encryptRaw(t *testing.T, passphrase []byte) []byte {
	t.Helper()
	recipient, err := age.NewScryptRecipient(string(passphrase))
	if err != nil {
		t.Fatal(err)
	}
	recipient.SetWorkFactor(quickWork)
	var file bytes.Buffer
	armored := armor.NewWriter(&file)
	w, err := age.Encrypt(armored, recipient)
	if err != nil || w.Close() != nil || armored.Close() != nil {
		t.Fatal("cannot encrypt: ", err)
	}
	return file.Bytes()
}

func TestPassphraseFromPowerShell(t *testing.T) {
	const words = "four wörds 上 mine" // in UTF-16, 上 contains the byte of a line feed
	source := Passphrase{File: filepath.Join(t.TempDir(), "passphrase")}
	write := func(text string) {
		if err := os.WriteFile(source.File, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	bigEndian, err := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(words + "\r\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		redirected(words + "\nnote\n"), redirected(words), bigEndian, "\ufeff" + words + "\r\n",
	} {
		write(text)
		fresh, err := source.ReadNew(t.Context())
		if err != nil || string(fresh) != words {
			t.Fatalf("%q: the new passphrase is %q, %v", text, fresh, err)
		}
		stored, err := source.Read(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		renewed, err := encrypt(nil, stored, quickWork)
		if err != nil {
			t.Fatal(err)
		}
		oldLine, _, _ := strings.Cut(text, "\n")
		old := encryptRaw(t, []byte(strings.TrimSuffix(oldLine, "\r")))
		for name, c := range map[string][2][]byte{
			"new, typed": {renewed, []byte(words)}, "new, from the file": {renewed, stored}, "old": {old, stored},
		} {
			if _, err := decrypt("f", c[0], c[1]); err != nil {
				t.Errorf("%q, %s: %v", text, name, err)
			}
		}
		_, err = decrypt("f", encryptRaw(t, []byte("other")), stored)
		wantError(t, err, "f: wrong passphrase")
	}

	for _, text := range []string{redirected("too short\n"), redirected("\n")} {
		write(text)
		if _, err := source.ReadNew(t.Context()); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestRootsFromPowerShell(t *testing.T) {
	if data, err := Roots("ca.pem", []byte(redirected("-----BEGIN"))); err != nil || string(data) != "\ufeff-----BEGIN" {
		t.Errorf("%q, %v", data, err)
	}
}

// The size limit applies to the file, although decoding makes its text shorter or longer.
func TestSizeLimitOfUTF16(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	fits := strings.Repeat("上", maxFile/2-1)
	writeFile(t, path, redirected(fits), 0o600)
	if text, err := readPublic(path); err != nil || string(text) != "\ufeff"+fits {
		t.Errorf("a file at the limit is not decoded: %d bytes, %v", len(text), err)
	}
	writeFile(t, path, redirected(strings.Repeat("a", maxFile/2)), 0o600)
	if _, err := readPublic(path); err == nil {
		t.Error("a file above the limit is accepted")
	}
}

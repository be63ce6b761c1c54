package config

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"
	"pgregory.net/rapid"
)

// quickWork is a low scrypt work factor for tests. The production value takes about a second per
// file.
const quickWork = 4

// TestEncrypt checks that arbitrary data round-trips through encrypt and decrypt.
func TestEncrypt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.SliceOfN(rapid.Byte(), 0, 200).Draw(t, "text")
		passphrase := rapid.SliceOfN(rapid.Byte(), 1, 20).Draw(t, "passphrase")
		data, err := encrypt(text, passphrase, quickWork)
		if err != nil || !isEncrypted(data) {
			t.Fatalf("%q, %v", data, err)
		}
		back, err := decrypt("f", data, passphrase)
		if err != nil || !bytes.Equal(back, text) {
			t.Fatalf("%q comes back as %q, %v", text, back, err)
		}
	})
}

// TestDecryptLong checks that a plaintext of several chunks fits in decrypt's buffer, which is the
// size of the encrypted file.
func TestDecryptLong(t *testing.T) {
	text := bytes.Repeat([]byte("text"), 50000)
	data, err := encrypt(text, []byte("pass"), quickWork)
	if err != nil {
		t.Fatal(err)
	}
	if back, err := decrypt("f", data, []byte("pass")); err != nil || !bytes.Equal(back, text) {
		t.Errorf("%d bytes, %v", len(back), err)
	}
}

// TestDecryptErrors checks the errors for damaged files and wrong passphrases.
func TestDecryptErrors(t *testing.T) {
	data, err := encrypt(bytes.Repeat([]byte("secret "), 20), []byte("pass"), quickWork)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(data), "\n")
	for what, damaged := range map[string]string{
		"cut":        string(data[:len(data)/2]),
		"no footer":  strings.Join(lines[:len(lines)-2], ""),
		"line lost":  strings.Join(append(lines[:3:3], lines[4:]...), ""),
		"only begun": lines[0],
		"changed":    changeArmored(t, data, func(raw []byte) []byte { raw[len(raw)-1] ^= 1; return raw }),
		"shortened":  changeArmored(t, data, func(raw []byte) []byte { return raw[:len(raw)-1] }),
		"expensive": changeArmored(t, data, func(raw []byte) []byte {
			return bytes.Replace(raw, []byte(" 4\n"), []byte(" 30\n"), 1)
		}),
	} {
		text, err := decrypt("f", []byte(damaged), []byte("pass"))
		wantError(t, err, "f: the encrypted file is damaged: ")
		if text != nil {
			t.Errorf("%s: %q", what, text)
		}
		wantNoSecret(t, err.Error(), []byte("secret"))
	}
	_, err = decrypt("f", data, []byte("Pass"))
	wantError(t, err, "f: wrong passphrase")
	_, err = decrypt("f", data, bytes.Repeat([]byte("x"), maxPassphrase+1))
	wantError(t, err, "f: the passphrase is longer than 1024 bytes")
	_, err = encrypt(nil, nil, quickWork)
	wantError(t, err, "the passphrase is empty")
}

// TestDecryptOtherRecipient checks the error for a file encrypted to a public key instead of a
// passphrase.
func TestDecryptOtherRecipient(t *testing.T) {
	other, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	armored := armor.NewWriter(&file)
	w, err := age.Encrypt(armored, other.Recipient())
	if err != nil {
		t.Fatal(err)
	}
	if w.Close() != nil || armored.Close() != nil {
		t.Fatal("not closed")
	}
	_, err = decrypt("f", file.Bytes(), []byte("pass"))
	wantError(t, err, "f: the file is encrypted, but not with a passphrase")
}

// changeArmored decodes the ASCII-armored data, applies change to the raw bytes, and re-encodes the
// result.
func changeArmored(t *testing.T, data []byte, change func([]byte) []byte) string {
	t.Helper()
	raw, err := io.ReadAll(armor.NewReader(bytes.NewReader(data)))
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	w := armor.NewWriter(&file)
	if _, err := w.Write(change(raw)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

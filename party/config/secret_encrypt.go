package config

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"filippo.io/age"
	"filippo.io/age/armor"

	"riskprop/bus/disk"
)

const (
	maxWorkFactor = 20 // log2 of the highest scrypt cost accepted when decrypting (1 GiB of memory)
	maxPassphrase = 1024
)

// checkPassphrase returns an error if a passphrase is empty or too long.
func checkPassphrase(passphrase []byte) error {
	if len(passphrase) == 0 {
		return errors.New("the passphrase is empty")
	}
	if len(passphrase) > maxPassphrase {
		return fmt.Errorf("the passphrase is longer than %d bytes", maxPassphrase)
	}
	return nil
}

// isEncrypted reports whether data starts with the age armor header.
func isEncrypted(data []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(data), []byte(armor.Header))
}

// encrypt encrypts plaintext with passphrase, using scrypt cost 2^work, and returns an armored age
// file. Typing the passphrase opens the file, even if the passphrase was read from UTF-16.
func encrypt(plaintext, passphrase []byte, work int) ([]byte, error) {
	if err := checkPassphrase(passphrase); err != nil {
		return nil, err
	}
	recipient, err := age.NewScryptRecipient(string(asTyped(passphrase)))
	if err != nil {
		return nil, err
	}
	recipient.SetWorkFactor(work)
	var file bytes.Buffer
	armored := armor.NewWriter(&file)
	w, err := age.Encrypt(armored, recipient)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(plaintext)
	if err := errors.Join(err, w.Close(), armored.Close()); err != nil {
		return nil, err
	}
	return file.Bytes(), nil
}

// writeEncrypted writes text to a new file, encrypted with the passphrase.
func writeEncrypted(path string, text, passphrase []byte, work int) error {
	data, err := encrypt(text, passphrase, work)
	if err != nil {
		return fmt.Errorf("cannot encrypt %s: %w", path, err)
	}
	return disk.Create(path, data, disk.Secret)
}

// decrypt reverses encrypt. Its errors contain no plaintext. The caller must wipe the result.
func decrypt(file string, data, passphrase []byte) ([]byte, error) {
	if err := checkPassphrase(passphrase); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	candidates := []string{string(asTyped(passphrase))}
	if candidates[0] != string(passphrase) {
		// Releases up to 0.6.0 did not decode a passphrase, and cut a file at its first byte 0x0A.
		candidates = append(candidates, string(firstLine(passphrase)), string(passphrase))
	}
	var identities []age.Identity
	for _, candidate := range slices.Compact(candidates) {
		identity, err := age.NewScryptIdentity(candidate)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		identity.SetMaxWorkFactor(maxWorkFactor)
		identities = append(identities, identity)
	}
	r, err := age.Decrypt(armor.NewReader(bytes.NewReader(data)), identities...)
	if mismatch, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		if slices.Equal(mismatch.StanzaTypes, []string{"scrypt"}) {
			return nil, fmt.Errorf("%s: wrong passphrase", file)
		}
		return nil, fmt.Errorf("%s: the file is encrypted, but not with a passphrase", file)
	}
	var plaintext []byte
	if err == nil {
		plaintext, err = readAll(r, len(data)) // the plaintext is shorter than the ciphertext
	}
	if err != nil {
		clear(plaintext)
		return nil, fmt.Errorf("%s: the encrypted file is damaged: %w", file, err)
	}
	return plaintext, nil
}

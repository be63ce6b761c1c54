package sample

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
)

// Stream returns the AES-256-CTR key stream under key, starting with an all-zero counter block. It
// never fails and, with 2^128 blocks, never ends in practice. The bytes do not depend on the sizes
// of the reads. Use each key for one stream only: two streams under the same key are equal. A
// stream is not safe for concurrent use.
func Stream(key [32]byte) io.Reader {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(fmt.Sprintf("sample: AES-256 refuses a 32-byte key: %v", err))
	}
	return keystream{cipher.NewCTR(block, make([]byte, aes.BlockSize))}
}

// Hash derives a public pseudorandom stream from a transcript. It returns a Stream keyed with the
// SHA-256 digest of domain and parts, each preceded by its length in bytes as a 64-bit big-endian
// integer. This encoding is injective, so different transcripts give unrelated streams, even if a
// byte merely moves to the next part or an empty part is added. Each purpose must use its own
// domain.
func Hash(domain string, parts ...[]byte) io.Reader {
	h := sha256.New()
	var length [8]byte
	write := func(part []byte) {
		binary.BigEndian.PutUint64(length[:], uint64(len(part)))
		h.Write(length[:])
		h.Write(part)
	}
	write([]byte(domain))
	for _, part := range parts {
		write(part)
	}
	return Stream([32]byte(h.Sum(nil)))
}

// keystream reads the key stream of a stream cipher, which is the encryption of zeros.
type keystream struct{ cipher cipher.Stream }

// Read fills p and never returns an error.
func (k keystream) Read(p []byte) (int, error) {
	clear(p)
	k.cipher.XORKeyStream(p, p)
	return len(p), nil
}

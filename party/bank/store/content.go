package store

import (
	"bytes"
	"encoding/hex"
	"io"
	"math"
	"os"

	"github.com/minio/highwayhash"
)

// content identifies the content of a file.
type content struct {
	Size  int64  `json:"size"`
	Lines int    `json:"lines"`
	Hash  string `json:"hash"`
}

// HashFile returns the HighwayHash of a regular file, or "" if it cannot be read. The hash is only
// used to compare the bank's own files, and SHA-256 would be several times slower.
func HashFile(path string) string { return describe(path).Hash }

// describe returns the content of a regular file, or the zero value if it cannot be read.
func describe(path string) content { return describeStart(path, math.MaxInt64) }

// describeStart is like describe, but reads at most limit bytes.
func describeStart(path string, limit int64) content {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // opening a pipe would block
		return content{}
	}
	file, err := os.Open(path)
	if err != nil {
		return content{}
	}
	defer file.Close()
	return describeText(io.LimitReader(file, limit))
}

// describeText returns the content of text, or the zero value if it cannot be read.
func describeText(text io.Reader) content {
	hash, _ := highwayhash.New(make([]byte, highwayhash.Size)) // cannot fail: the key size is correct
	var lines lineCounter
	size, err := io.Copy(io.MultiWriter(hash, &lines), text)
	if err != nil {
		return content{}
	}
	return content{Size: size, Lines: int(lines), Hash: hex.EncodeToString(hash.Sum(nil))}
}

// lineCounter is a writer that counts line feeds.
type lineCounter int

func (c *lineCounter) Write(p []byte) (int, error) {
	*c += lineCounter(bytes.Count(p, []byte{'\n'}))
	return len(p), nil
}

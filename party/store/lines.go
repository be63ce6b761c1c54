package store

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"sync"
	"time"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// hashText returns the hash that [HashFile] would give text without a byte order mark, and with a
// line feed at the end of each line. For a table as riskprop writes it, the two hashes are equal.
func hashText(text io.Reader) string {
	decoded := transform.NewReader(text, unicode.BOMOverride(transform.Nop))
	return describeText(&lineFeeds{from: decoded, last: '\n'}).Hash
}

// lineFeeds is a reader that ends each line with just a line feed.
type lineFeeds struct {
	from io.Reader
	last byte // most recent byte of from
}

func (r *lineFeeds) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if n == 0 {
		if err == io.EOF && r.last != '\n' && r.last != '\r' {
			n = copy(p, "\n")
		}
		return n, err
	}
	text, afterCR := p[:n], r.last == '\r'
	r.last = p[n-1]
	if afterCR {
		text = bytes.TrimPrefix(text, []byte("\n"))
	}
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	}
	if err == io.EOF { // the next call adds any missing line feed
		err = nil
	}
	return copy(p, text), err
}

// hashedFile identifies a version of a file in textHashes.
type hashedFile struct {
	path           string
	size, modified int64
}

// textHashes caches the results of hashTextFile, since a month checks its files before each step.
var textHashes sync.Map

// hashTextFile applies hashText to the file at path. The hash of a missing file is "". If the file
// exists but is not regular or cannot be read, ok is false.
func hashTextFile(path string) (hash string, ok bool) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() { // opening a pipe would block
		return "", errors.Is(err, fs.ErrNotExist)
	}
	version := hashedFile{resolve(path), info.Size(), info.ModTime().UnixNano()}
	if cached, found := textHashes.Load(version); found {
		return cached.(string), true
	}
	// A further edit might not change the time of a file that was modified just now.
	isSettled := time.Since(info.ModTime()) > 2*time.Second
	file, err := os.Open(path)
	if err != nil {
		return "", false
	}
	defer file.Close()
	hash = hashText(file)
	if hash != "" && isSettled {
		textHashes.Store(version, hash)
	}
	return hash, hash != ""
}

// hasChanged reports whether the text of the file at path differs from the one with the given hash,
// which is "" for a file that did not exist. It leaves an unreadable file for its reader to report.
func hasChanged(path, hash string) bool {
	now, ok := hashTextFile(path)
	return ok && now != hash
}

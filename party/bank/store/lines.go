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

// describeLines is like describeText, but as if text had no byte order mark, and a line feed at the
// end of each line. For a table as riskprop writes it, the results are equal.
func describeLines(text io.Reader) content {
	decoded := transform.NewReader(text, unicode.BOMOverride(transform.Nop))
	return describeText(&lineFeeds{from: decoded, last: '\n'})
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

// fileVersion identifies a version of a file in tableCache.
type fileVersion struct {
	path           string
	size, modified int64
}

// tableCache has the results of describeTable, since a month checks its files before each step.
var tableCache sync.Map

// describeTable applies describeLines to the file at path. The content of a missing file is zero.
// If the file exists but is not regular or cannot be read, ok is false.
func describeTable(path string) (c content, ok bool) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() { // opening a pipe would block
		return content{}, errors.Is(err, fs.ErrNotExist)
	}
	version := fileVersion{resolve(path), info.Size(), info.ModTime().UnixNano()}
	if cached, found := tableCache.Load(version); found {
		return cached.(content), true
	}
	// A further edit might not change the time of a file that was modified just now.
	isSettled := time.Since(info.ModTime()) > 2*time.Second
	file, err := os.Open(path)
	if err != nil {
		return content{}, false
	}
	defer file.Close()
	c = describeLines(file)
	if c.Hash != "" && isSettled {
		tableCache.Store(version, c)
	}
	return c, c.Hash != ""
}

// hasChanged reports whether the table at path differs from the one with the given hash, which is
// "" for a file that did not exist. It leaves an unreadable file for its reader to report.
func hasChanged(path, hash string) bool {
	now, ok := describeTable(path)
	return ok && now.Hash != hash
}

package tabular

import (
	"bytes"
	"fmt"
	"io"
)

// ErrLong is the error for a row of more than MaxRow bytes.
var ErrLong = fmt.Errorf("the row has more than %d bytes: is this the right file, and does it have line breaks?",
	MaxRow)

// Lines splits text at LF, CRLF or CR.
type Lines struct {
	in     io.Reader
	buffer []byte
	rest   []byte // the unread part of buffer, in which all lines end in LF
	cr     bool   // the last byte read was a CR
	err    error  // what follows rest
}

// NewLines returns the lines of a text.
func NewLines(text io.Reader) *Lines { return &Lines{in: text} }

// lines can also look ahead.
type lines struct {
	Lines
	ahead    []string // lines that were peeked at, from the index head on
	head     int
	consumed int // number of lines dropped
}

// peek returns the line i lines after the next one. It fails at the end and on errors; see err.
func (l *lines) peek(i int) (string, bool) {
	for l.head+i >= len(l.ahead) {
		line, err := l.Next(MaxRow)
		if err != nil {
			return "", false
		}
		l.ahead = append(l.ahead, string(bytes.TrimPrefix(line, []byte("\ufeff"))))
	}
	return l.ahead[l.head+i], true
}

// drop consumes lines that were peeked at.
func (l *lines) drop(n int) {
	l.consumed += n
	l.head += n
	if 2*l.head >= len(l.ahead) {
		l.ahead, l.head = append(l.ahead[:0], l.ahead[l.head:]...), 0
	}
}

// Next returns the next line without its end, or io.EOF. The line is valid until the next call of
// any method. One with more bytes than the limit ends the text with [ErrLong].
func (l *Lines) Next(limit int) ([]byte, error) {
	for searched := 0; ; l.fill(0) {
		end := bytes.IndexByte(l.rest[searched:], '\n')
		line := l.rest
		if end >= 0 {
			line = line[:searched+end]
		}
		switch searched = len(line); {
		case len(line) > limit:
			l.rest, l.err = nil, ErrLong
			return nil, l.err
		case end >= 0:
			l.rest = l.rest[len(line)+1:]
			return line, nil
		case l.err == io.EOF && len(line) > 0:
			l.rest = nil
			return line, nil
		case l.err != nil:
			l.rest = nil
			return nil, l.err
		}
	}
}

// Peek returns the whole lines among the next size bytes, each with an LF, without consuming them.
// They are valid until the next call of Peek or Next.
func (l *Lines) Peek(size int) []byte {
	for len(l.rest) < size/2 && l.err == nil {
		l.fill(size)
	}
	block := l.rest[:min(size, len(l.rest))]
	return block[:bytes.LastIndexByte(block, '\n')+1]
}

// Discard consumes so many bytes of what Peek has returned.
func (l *Lines) Discard(size int) { l.rest = l.rest[size:] }

// fill appends more text to rest, in a buffer of at least this size.
func (l *Lines) fill(size int) {
	if len(l.rest) >= len(l.buffer)/8*7 || size > len(l.buffer) {
		l.buffer = make([]byte, max(1<<15, 2*len(l.buffer), size))
	}
	end := len(l.rest)
	if end > 0 && &l.rest[0] != &l.buffer[0] {
		copy(l.buffer, l.rest)
	}
	n, err := l.in.Read(l.buffer[end:])
	fresh := l.buffer[end : end+n]
	l.rest, l.err = l.buffer[:end+n], err
	if !l.cr && bytes.IndexByte(fresh, '\r') < 0 {
		return
	}
	for l.rest = l.rest[:end]; len(fresh) > 0; {
		if l.cr && fresh[0] == '\n' {
			fresh = fresh[1:]
		}
		var line []byte
		line, fresh, l.cr = bytes.Cut(fresh, []byte{'\r'})
		l.rest = append(l.rest, line...)
		if l.cr {
			l.rest = append(l.rest, '\n')
		}
	}
}

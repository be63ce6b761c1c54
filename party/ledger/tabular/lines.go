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
	rest   []byte // unread part of buffer, with line endings normalized to LF
	cr     bool   // the last byte read was a CR
	err    error  // error to return once rest is exhausted
}

// NewLines returns a Lines that reads from text.
func NewLines(text io.Reader) *Lines { return &Lines{in: text} }

// lines extends Lines with lookahead.
type lines struct {
	Lines
	ahead    []string // ahead[head:] holds the lines peeked at but not yet consumed
	head     int
	consumed int // number of lines consumed so far
}

// peek returns the i'th unconsumed line, counting from 0. At EOF or on error it returns false, and
// l.err holds the cause.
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

// drop consumes n lines previously returned by peek.
func (l *lines) drop(n int) {
	l.consumed += n
	l.head += n
	if 2*l.head >= len(l.ahead) {
		l.ahead, l.head = append(l.ahead[:0], l.ahead[l.head:]...), 0
	}
}

// Next returns the next line without its line ending, or io.EOF. The line is valid until the next
// method call. A line longer than limit bytes causes [ErrLong] and stops further reading.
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

// Peek returns the complete, LF-terminated lines within the next size bytes, without consuming
// them. It may return fewer lines than would fit. The result is valid until the next call to Peek
// or Next.
func (l *Lines) Peek(size int) []byte {
	for len(l.rest) < size/2 && l.err == nil {
		l.fill(size)
	}
	block := l.rest[:min(size, len(l.rest))]
	return block[:bytes.LastIndexByte(block, '\n')+1]
}

// Discard consumes the first size bytes returned by Peek.
func (l *Lines) Discard(size int) { l.rest = l.rest[size:] }

// fill reads more input into l.rest, first growing the buffer to at least size bytes.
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

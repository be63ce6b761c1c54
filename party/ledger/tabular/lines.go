package tabular

import (
	"bytes"
	"fmt"
	"io"
)

// ErrLong is the error for a row of more than MaxRow bytes.
var ErrLong = fmt.Errorf("the row has more than %d bytes: is this the right file, and does it have line breaks?", MaxRow)

// lines splits text at LF, CRLF or CR, and can look ahead.
type lines struct {
	in     io.Reader
	buffer []byte
	rest   []byte // the unread part of buffer, in which all lines end in LF
	cr     bool   // the last byte read was a CR
	err    error  // what follows rest

	ahead    []string // lines that were peeked at, from the index head on
	head     int
	consumed int // number of lines dropped
}

// peek returns the line i lines after the next one. It fails at the end and on errors; see err.
func (l *lines) peek(i int) (string, bool) {
	for l.head+i >= len(l.ahead) {
		line, ok := l.read()
		if !ok {
			return "", false
		}
		l.ahead = append(l.ahead, string(bytes.TrimPrefix(line, []byte("\ufeff"))))
	}
	return l.ahead[l.head+i], true
}

// drop consumes lines that were peeked at.
func (l *lines) drop(n int) {
	l.consumed += n
	if l.head += n; 2*l.head >= len(l.ahead) {
		l.ahead, l.head = append(l.ahead[:0], l.ahead[l.head:]...), 0
	}
}

func (l *lines) read() ([]byte, bool) {
	for searched := 0; ; l.fill() {
		end := bytes.IndexByte(l.rest[searched:], '\n')
		line := l.rest
		if end >= 0 {
			line = line[:searched+end]
		}
		switch searched = len(line); {
		case len(line) > MaxRow:
			l.rest, l.err = nil, ErrLong
			return nil, false
		case end >= 0:
			l.rest = l.rest[len(line)+1:]
			return line, true
		case l.err != nil:
			l.rest = nil
			return line, l.err == io.EOF && len(line) > 0
		}
	}
}

// fill appends more text to rest.
func (l *lines) fill() {
	if 2*len(l.rest) >= len(l.buffer) {
		l.buffer = make([]byte, max(1<<15, 2*len(l.buffer)))
	}
	end := copy(l.buffer, l.rest)
	n, err := l.in.Read(l.buffer[end:])
	fresh := l.buffer[end : end+n]
	l.rest, l.err = l.buffer[:end+n], err
	if !l.cr && bytes.IndexByte(fresh, '\r') < 0 {
		return
	}
	l.rest = l.rest[:end]
	for _, c := range fresh {
		switch {
		case c == '\r':
			l.rest = append(l.rest, '\n')
		case c != '\n' || !l.cr:
			l.rest = append(l.rest, c)
		}
		l.cr = c == '\r'
	}
}

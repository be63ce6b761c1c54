package jet

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"
)

const (
	// greetingWait is how long the client waits for a tls:// server's plain-text INFO line before
	// it starts TLS. A line that arrives later is still handled. A server configured with
	// handshake_first sends nothing before TLS, and by default waits 2 s for the handshake.
	greetingWait = 250 * time.Millisecond
	maxGreeting  = 64 << 10 // maximum size of the server's INFO line, in bytes

	// TLS record types, found in the first byte of a record.
	recordAlert, recordHandshake = 21, 22
)

// greeting holds fields of the INFO line that a server sends on a new connection.
type greeting struct {
	Version      string `json:"version"`
	TLSRequired  bool   `json:"tls_required"`
	TLSAvailable bool   `json:"tls_available"`
}

// greetedConn strips the plain-text greeting, if any, from the start of a connection, so that the
// same TLS handshake works whether the server sends its greeting before TLS or after it
// (handshake_first).
type greetedConn struct {
	net.Conn
	r       *bufio.Reader
	plain   bool   // accept a greeting that does not offer TLS
	started bool   // the server has sent something
	line    []byte // the plain-text INFO line; nil if none has been read
	info    greeting
}

func (c *greetedConn) Read(p []byte) (int, error) {
	if err := c.readGreeting(); err != nil {
		return 0, err
	}
	return c.r.Read(p)
}

// readGreeting waits for the server's first byte, then reads the greeting unless that byte starts a
// TLS record.
func (c *greetedConn) readGreeting() error {
	if c.started {
		return nil
	}
	first, err := c.r.Peek(1)
	if err != nil {
		return err
	}
	c.started = true
	if first[0] == recordAlert || first[0] == recordHandshake {
		return nil
	}
	line, err := c.r.ReadSlice('\n')
	if err != nil && err != bufio.ErrBufferFull {
		return err
	}
	if body, ok := bytes.CutPrefix(line, []byte("INFO ")); !ok || json.Unmarshal(body, &c.info) != nil {
		return fmt.Errorf("%w (this is not a NATS server)", ErrNoTLS)
	}
	if !c.plain && !c.info.TLSRequired && !c.info.TLSAvailable {
		return fmt.Errorf("%w (the server does not require TLS, nor offer it)", ErrNoTLS)
	}
	c.line = bytes.Clone(line)
	return nil
}

// handshake waits up to greetingWait for a tls:// server's plain-text INFO line. If the line
// arrives, handshake reads it and leaves TLS to the client library. Otherwise it performs the TLS
// handshake itself.
func (l *link) handshake(config *tls.Config) error {
	l.greeted = &greetedConn{Conn: l.conn, r: bufio.NewReaderSize(l.conn, maxGreeting)}
	l.conn = l.greeted
	_ = l.conn.SetDeadline(time.Now().Add(greetingWait)) // if this fails, the read below fails too
	_, err := l.greeted.r.Peek(1)
	_ = l.conn.SetDeadline(time.Now().Add(dialTimeout))
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return l.secure(config)
	case err != nil:
		return err
	}
	return l.greeted.readGreeting()
}

// greet reads a nats:// server's INFO line, which need not offer TLS.
func (l *link) greet() error {
	l.greeted = &greetedConn{Conn: l.conn, r: bufio.NewReaderSize(l.conn, maxGreeting), plain: true}
	l.conn = l.greeted
	_ = l.conn.SetDeadline(time.Now().Add(dialTimeout)) // if this fails, the read below fails too
	err := l.greeted.readGreeting()
	_ = l.conn.SetDeadline(time.Now().Add(2 * dialTimeout)) // for a TLS handshake; the client library sets its own
	return err
}

// secure performs the TLS handshake.
func (l *link) secure(config *tls.Config) error {
	l.tls = tls.Client(l.conn, config)
	l.conn = l.tls
	return l.tls.Handshake()
}

// unread returns a connection whose reads yield the bytes in data before reading from conn.
func unread(conn net.Conn, data []byte) net.Conn {
	if len(data) == 0 {
		return conn
	}
	return prefixedConn{conn, io.MultiReader(bytes.NewReader(data), conn)}
}

type prefixedConn struct {
	net.Conn
	r io.Reader
}

func (c prefixedConn) Read(p []byte) (int, error) { return c.r.Read(p) }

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
	// greetingWait is how long a tls:// server has to speak first, before the client starts TLS. A
	// later greeting still works. A server with handshake_first waits 2 s by default.
	greetingWait = 250 * time.Millisecond
	maxGreeting  = 64 << 10 // bytes

	// The first byte of TLS records.
	recordAlert, recordHandshake = 21, 22
)

// greeting is what a server announces in its first line.
type greeting struct {
	Version      string `json:"version"`
	TLSRequired  bool   `json:"tls_required"`
	TLSAvailable bool   `json:"tls_available"`
}

// greetedConn removes the plain-text greeting, if there is one, from the start of a connection. So
// one handshake works whether the server greets before TLS or after it (handshake_first).
type greetedConn struct {
	net.Conn
	r       *bufio.Reader
	started bool   // the server has sent something
	line    []byte // the greeting, or nil
	info    greeting
}

func (c *greetedConn) Read(p []byte) (int, error) {
	if err := c.readGreeting(); err != nil {
		return 0, err
	}
	return c.r.Read(p)
}

// readGreeting waits for the server's first byte, and reads a greeting unless TLS starts there.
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
	if !c.info.TLSRequired && !c.info.TLSAvailable {
		return fmt.Errorf("%w (the server does not require TLS, nor offer it)", ErrNoTLS)
	}
	c.line = bytes.Clone(line)
	return nil
}

// handshake waits for a tls:// server to greet, and starts TLS if it does not. After a prompt
// greeting, TLS is left to the client library.
func (l *link) handshake(config *tls.Config) error {
	l.greeted = &greetedConn{Conn: l.conn, r: bufio.NewReaderSize(l.conn, maxGreeting)}
	l.conn = l.greeted
	_ = l.conn.SetDeadline(time.Now().Add(greetingWait)) // if this fails, so does reading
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

// secure performs the TLS handshake.
func (l *link) secure(config *tls.Config) error {
	l.tls = tls.Client(l.conn, config)
	l.conn = l.tls
	return l.tls.Handshake()
}

// unread returns a connection that yields data before its own bytes.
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

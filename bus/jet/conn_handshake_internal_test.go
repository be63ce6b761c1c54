package jet

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"testing"
)

// greetedConn accepts a server's INFO greeting only if it offers TLS, and preserves all remaining
// input.
func FuzzGreeting(f *testing.F) {
	f.Add([]byte("INFO {}\r\n"))
	f.Add([]byte{recordHandshake, 3, 3})
	f.Fuzz(func(t *testing.T, data []byte) {
		c := &greetedConn{r: bufio.NewReaderSize(bytes.NewReader(data), maxGreeting)}
		rest, err := io.ReadAll(c)
		if err != nil || (c.line == nil && len(rest) == 0) {
			return
		}
		acceptedWithoutTLS := c.line != nil && !c.info.TLSRequired && !c.info.TLSAvailable
		if !bytes.Equal(slices.Concat(c.line, rest), data) || acceptedWithoutTLS {
			t.Errorf("greeting %q, then %q", c.line, rest)
		}
	})
}

package logadmin_test

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"strings"

	"github.com/nats-io/nats.go"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
)

// rawRecord is a NATS message that a member publishes verbatim.
type rawRecord struct {
	subject, headers string
	data             []byte
}

// rawConn is a member's connection that can send what the NATS client would refuse.
type rawConn struct {
	folder
	nc     *nats.Conn
	tls    *tls.Config
	socket net.Conn
}

// dialRaw connects with the named party's own login.
func (f folder) dialRaw(name string) *rawConn {
	f.t.Helper()
	p, id := f.loadParty(name)
	login, err := client.Credentials(p, id)
	f.must(err)
	ca, err := os.ReadFile(p.CA)
	f.must(err)
	c := &rawConn{folder: f, tls: &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}}
	c.tls.RootCAs.AppendCertsFromPEM(ca)
	c.nc, err = nats.Connect(p.Servers[0], nats.SetCustomDialer(c), nats.Nkey(login.NKey, login.Sign),
		nats.CustomInboxPrefix(jet.InboxPrefix(name)), nats.NoReconnect())
	f.must(err)
	f.t.Cleanup(c.nc.Close)
	return c
}

// Dial implements nats.CustomDialer. It starts TLS itself, to keep access to the plaintext.
func (c *rawConn) Dial(network, address string) (net.Conn, error) {
	conn, err := net.Dial(network, address)
	if err != nil {
		return nil, err
	}
	info, err := bufio.NewReader(conn).ReadString('\n') // the server sends nothing else before TLS
	c.socket = tls.Client(conn, c.tls)
	return greetedConn{c.socket, io.MultiReader(strings.NewReader(info), c.socket)}, err
}

// SkipTLSHandshake tells the NATS client that Dial has started TLS.
func (*rawConn) SkipTLSHandshake() bool { return true }

// greetedConn repeats the server's greeting, which Dial has consumed.
type greetedConn struct {
	net.Conn
	in io.Reader
}

func (c greetedConn) Read(p []byte) (int, error) { return c.in.Read(p) }

// store publishes r, and reports whether the server has stored it.
func (c *rawConn) store(r rawRecord) bool {
	c.t.Helper()
	acks, err := c.nc.SubscribeSync(c.nc.NewInbox())
	c.must(err)
	defer acks.Unsubscribe()
	c.must(c.nc.Flush())
	command := fmt.Sprintf("PUB %s %s", r.subject, acks.Subject)
	if r.headers != "" {
		command = fmt.Sprintf("H%s %d", command, len(r.headers))
	}
	_, err = fmt.Fprintf(c.socket, "%s %d\r\n%s%s\r\n", command, len(r.headers)+len(r.data), r.headers, r.data)
	c.must(err)
	ack, err := acks.NextMsg(clitest.Timeout)
	if err != nil {
		c.t.Fatalf("%.200q with the headers %.200q: %v", r.subject, r.headers, err)
	}
	return !bytes.Contains(ack.Data, []byte(`"error"`))
}

package serverconf_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
)

// rawConn exposes the socket of bob's connection, so that he can send headers that the NATS client
// would not produce.
type rawConn struct {
	nc   *nats.Conn
	conn net.Conn
}

func newRawConn(t *testing.T, s *servertest.Site) *rawConn {
	t.Helper()
	w := &rawConn{}
	w.nc = dialBob(t, s, nats.SetCustomDialer(w))
	return w
}

// Dial implements nats.CustomDialer.
func (w *rawConn) Dial(network, address string) (conn net.Conn, err error) {
	w.conn, err = net.Dial(network, address)
	return w.conn, err
}

// send publishes bob's head for round i, writing headers to the socket verbatim.
func (w *rawConn) send(t *testing.T, i int, headers string) {
	t.Helper()
	_, err := fmt.Fprintf(w.conn, "HPUB %s %d %d\r\n%sx\r\n", natsSubject(head("bob", i)), len(headers), len(headers)+1, headers)
	if err == nil {
		err = w.nc.FlushTimeout(waitTimeout)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// The server uses the Nats-Stream-Source header to track how far the common stream has copied each
// member's stream, and rejects members' messages that carry it. However, it overlooks the header if
// the name occurs twice earlier in the block, as in cover. It then strips cover when it copies the
// message, which exposes the forged header.
const (
	source = "Nats-Stream-Source"
	cover  = "Nats-Batch-X: " + source + source + "\r\n"
	forged = source + ": RISK-HEADS-VICTIM 1000000 > > heads.RISK.risk.s.keygen.1.all.VICTIM.head"
)

// forgedHeaders lists header blocks with which bob tries to stop the common stream from copying a
// victim's heads.
var forgedHeaders = []string{
	forged + "\r\n\r\n",
	cover + forged + "\r\n\r\n",
	cover + cover + forged + "\r\n\r\n",
	cover + "Nats-Expected-X: " + source + source + "\r\n" + forged + "\r\n\r\n",
	cover + "X: " + source + source + "\r\n" + forged + "\r\n\r\n",
	cover + forged + " ..", // unterminated header block
	cover + forged + "\r\n" + cover + "..",
	cover + forged + "\r\nNats-Batch-..",
	cover + forged + "\r\n" + cover + forged + " ..",
	"X: y\n" + forged + "\r\n\r\n",
	"X: y\n" + forged + "\n\n\r\n\r\n",
	"\r\n" + cover + forged + "\r\n\r\n",
}

// Bob's forged headers must not permanently keep other members' heads out of the common stream.
// Copying may stall after a server restart, but jet.Retake, which jet.Watch normally calls, must
// resume it.
func TestRetakeRecoversFromForgedHeaders(t *testing.T) {
	t.Parallel()
	members := []string{"bob"}
	for i := range forgedHeaders {
		members = append(members, fmt.Sprint("victim", i))
	}
	s := servertest.New(t, 1, false, members...)
	s.StartAll(t)
	for _, victim := range members[1:] {
		mustAppend(t, s.Open(t, victim), head(victim, 0))
	}
	s.Settle(t)
	bob := newRawConn(t, s)
	for i, block := range forgedHeaders {
		bob.send(t, i, "NATS/1.0\r\n"+strings.ReplaceAll(block, "VICTIM", members[1+i]))
	}
	s.Settle(t)
	s.Servers[0].Shutdown()
	s.Start(t, 0)
	missing := map[string]string{}
	for i, victim := range members[1:] {
		mustAppend(t, s.Open(t, victim), head(victim, 1))
		missing[head(victim, 1)] = forgedHeaders[i]
	}
	operator, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(servertest.Operator))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(operator.Close)
	for _, victim := range members[1:] {
		if err := jet.Retake(t.Context(), operator, s.Log(), victim); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	err = s.Open(t, servertest.Auditor).Tail(ctx, 0, bus.Heads, func(r bus.Record) error {
		if string(r.Data) == r.Subject {
			delete(missing, r.Subject)
		}
		if len(missing) == 0 {
			cancel()
		}
		return nil
	}, func() error { return nil })
	for subject, block := range missing {
		t.Errorf("after a head with the headers %q, the log does not pass on %s: %v", block, subject, err)
	}
}

// A head that cannot be copied to the common stream blocks only its own writer.
func TestUncopyableHeadBlocksOnlyItsWriter(t *testing.T) {
	t.Parallel()
	// These headers just fit the server's 64 KiB limit, but copying the message to another stream
	// adds one more header.
	long := "NATS/1.0\r\nX: " + strings.Repeat("x", 65_500) + "\r\n\r\n"
	for name, c := range map[string]struct {
		headers string
		limit   int32 // maximum size of bob's heads
		want    jet.Progress
	}{
		"long headers":          {long, jet.MaxHeadMessage, jet.Progress{Written: 1, Taken: 1}},
		"long headers, allowed": {long, -1, jet.Progress{Written: 2}},
		"an invalid header that the server overlooks": {
			"NATS/1.0\r\nNats-Batch-X: Nats-RollupNats-Rollup\r\nNats-Rollup: x\r\n\r\n", jet.MaxHeadMessage, jet.Progress{Written: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, operator := startSite(t, 1, 0)
			js, err := jetstream.New(operator)
			if err != nil {
				t.Fatal(err)
			}
			heads, err := js.Stream(t.Context(), jet.HeadsStream(servertest.Stream, "bob"))
			if err != nil {
				t.Fatal(err)
			}
			config := heads.CachedInfo().Config
			config.MaxMsgSize = c.limit
			if _, err := js.UpdateStream(t.Context(), config); err != nil {
				t.Fatal(err)
			}
			newRawConn(t, s).send(t, 0, c.headers)
			mustAppend(t, s.Open(t, "bob"), head("bob", 1))
			if c.want.Missing() == 0 {
				s.Settle(t)
			}
			exchangeHeads(t, s, 10)
			if all, err := jet.Follow(t.Context(), operator, s.Log()); err != nil || all["bob"] != c.want {
				t.Errorf("bob's heads: %+v, %v, want %+v", all["bob"], err, c.want)
			}
		})
	}
}

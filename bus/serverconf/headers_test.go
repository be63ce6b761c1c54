package serverconf_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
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

// editCommon replaces the common stream with a copy whose headers are rewritten by edit.
func editCommon(t *testing.T, s *servertest.Site, operator *jet.Conn, edit func(headers string) string) {
	t.Helper()
	ctx := t.Context()
	js, err := jetstream.New(operator)
	if err != nil {
		t.Fatal(err)
	}
	common, err := js.Stream(ctx, servertest.Stream)
	var snapshot bytes.Buffer
	_, _, saveErr := jet.Save(ctx, operator, s.Log(), servertest.Stream, &snapshot, nil)
	if err := errors.Join(err, saveErr, js.DeleteStream(ctx, servertest.Stream)); err != nil {
		t.Fatal(err)
	}
	request := func(subject string, data []byte) []byte {
		m, err := operator.RequestWithContext(ctx, subject, data)
		if err != nil || bytes.Contains(m.Data, []byte(`"error"`)) {
			t.Fatalf("%s: %+v, %v", subject, m, err)
		}
		return m.Data
	}
	config, _ := json.Marshal(common.CachedInfo().Config) // the server rejects an empty result
	reply := request("$JS.API.STREAM.RESTORE."+servertest.Stream, fmt.Appendf(nil, `{"config":%s,"state":{}}`, config))
	var restore server.JSApiStreamRestoreResponse
	if err := json.Unmarshal(reply, &restore); err != nil {
		t.Fatal(err)
	}
	request(restore.DeliverSubject, editHeaders(t, snapshot.Bytes(), edit))
	request(restore.DeliverSubject, nil)
	if err := jet.Prepare(ctx, operator, s.Log()); err != nil {
		t.Fatal(err)
	}
}

// The server uses a header of the common stream's messages to track how far it has copied each
// member's stream. If that header is false, copying stalls, but jet.Retake, which jet.Watch
// normally calls, must resume it.
func TestRetakeRecoversFromAFalsePosition(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice", "bob")
	s.StartAll(t)
	mustAppend(t, s.Open(t, "alice"), head("alice", 0))
	s.Settle(t)
	operator := dialOperator(t, s)
	position := regexp.MustCompile(`(Nats-Stream-Source: \S+) 1 `)
	editCommon(t, s, operator, func(headers string) string { return position.ReplaceAllString(headers, "$1 1000000 ") })
	mustAppend(t, s.Open(t, "alice"), head("alice", 1))
	mustAppend(t, s.Open(t, "bob"), head("bob", 0))
	await := func(subject string) {
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		errFound := errors.New("found")
		err := s.Open(t, servertest.Auditor).Tail(ctx, 0, subject,
			func(bus.Record) error { return errFound }, func() error { return nil })
		if !errors.Is(err, errFound) {
			t.Fatalf("the log does not pass on %s: %v", subject, err)
		}
	}
	await(head("bob", 0))
	if all, err := jet.Follow(t.Context(), operator, s.Log()); err != nil || all["alice"].Missing() != 1 {
		t.Fatalf("copying has not stalled: %+v, %v", all, err)
	}
	if err := jet.Retake(t.Context(), operator, s.Log(), "alice"); err != nil {
		t.Fatal(err)
	}
	await(head("alice", 1))
}

// A subject that JSON cannot represent does not make a copied head look missing, or a copy of the
// heads look like the only one.
func TestInvalidSubjectOfLastHead(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice", "bob")
	s.StartAll(t)
	newRawConn(t, s).store(t, "risk.\xff.keygen.0.all.bob.head", "NATS/1.0\r\n\r\n", "x")
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	operator := dialOperator(t, s)
	for range 3 { // the second call of Retake deletes the first copy
		err := errors.Join(jet.Settle(ctx, operator, s.Log()), jet.Retake(ctx, operator, s.Log(), "bob"))
		if err != nil {
			t.Fatal(err)
		}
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
			if c.want.Missing() == 0 {
				return
			}
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			err = jet.Settle(ctx, operator, s.Log())
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("Settle: %v, want a timeout", err)
			}
			for _, name := range s.Log().Members {
				if named := strings.Contains(err.Error(), name); named != (name == "bob") {
					t.Errorf("Settle: %v, want only bob to be named", err)
				}
			}
		})
	}
}

package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

// The checks must pass even if downloading the heads takes longer than their timeout. The upload
// speed test must not store a record.
func TestLongDownload(t *testing.T) {
	long.Gate(t)
	const heads, mbit = 80, 8
	s := newSite(t).start(true)
	s.timeout = time.Second
	p := &config.Party{Name: "bob", Servers: []string{s.URL}, Log: config.DefaultLog, CA: "ca.pem"}
	bob, done, err := client.Dial(t.Context(), p, s.IDs["bob"], zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	for i := range heads {
		if err := bob.Append(t.Context(), fmt.Sprintf("risk.s.keygen.%d.all.bob.head", i+1), make([]byte, 45_000)); err != nil {
			t.Fatal(err)
		}
	}
	s.Settle()
	link := linktest.New(linktest.Shape{Mbit: mbit})
	defer link.Close()
	address, err := link.To(strings.TrimPrefix(s.URL, "tls://"))
	if err != nil {
		t.Fatal(err)
	}
	s.Configure("alice", "servers: [tls://"+address+"]")
	s.expect("alice", "read ok", "line ok Mbit/s", "peers warning")
	if up, _ := link.Bytes(); up < 512<<10 || s.Records() != heads+2 {
		t.Errorf("%d bytes sent, %d records", up, s.Records())
	}
}

func TestStreamOfAnotherMemberIsMissing(t *testing.T) {
	s := newSite(t).start(true)
	s.timeout = time.Second
	s.AsOperator(func(nc *jet.Conn, _ jet.LogConfig) error {
		js, err := jetstream.New(nc)
		if err != nil {
			return err
		}
		return js.DeleteStream(t.Context(), "RISK-PARTS-bob")
	})
	for _, name := range []string{"alice", "oscar"} {
		s.Configure(name)
		s.expect(name, "log FAILED RISK-PARTS-bob")
	}
}

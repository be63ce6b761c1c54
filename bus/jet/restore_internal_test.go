package jet

import (
	"bytes"
	"crypto/rand"
	"testing"

	"github.com/nats-io/nats.go"
)

// A restore repeats its first chunk until the subject has a subscriber, and keeps the order.
func TestRestoreWaitsForTheSubscriber(t *testing.T) {
	nc := ConnectBare(t)
	snapshot := make([]byte, 3*chunkSize)
	rand.Read(snapshot) // never fails
	var chunks []byte
	received, refusals := make(chan []byte, 1), 2
	_, err := nc.Subscribe("chunks", func(m *nats.Msg) {
		reply := new(nats.Msg)
		switch refusals--; {
		case refusals >= 0:
			reply.Header = nats.Header{statusHeader: {"503"}} // no responders
		case len(m.Data) == 0:
			received <- chunks
			reply.Data = []byte("{}")
		default:
			chunks = append(chunks, m.Data...)
		}
		_ = m.RespondMsg(reply) // the sender reports a lost reply
	})
	if err != nil {
		t.Fatal(err)
	}
	o, err := newOperator(t.Context(), nc, LogConfig{Name: "RISK"})
	if err != nil {
		t.Fatal(err)
	}
	if err := o.sendSnapshot(t.Context(), "chunks", bytes.NewReader(snapshot), func(int64) {}); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(<-received, snapshot) {
		t.Error("the server received a different snapshot")
	}
}

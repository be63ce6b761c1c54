package logadmin

import (
	"crypto/ed25519"
	"io"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/schema"
)

// Lost parts are detected even if their head also lists a part for a former member.
func TestLossAfterDeparture(t *testing.T) {
	present, key := testRoster(t, 0)
	dora := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey)
	former, err := schema.NewRoster([]schema.Member{present.Member(0), present.Member(1), present.Member(2),
		{Name: "dora", Sign: [32]byte(dora), Seal: [32]byte{9, 9}}})
	if err != nil {
		t.Fatal(err)
	}
	at := schema.Slot{Session: "s", Proto: schema.Propagate, To: schema.All, From: "alice", Part: schema.HeadPart}
	head := schema.Head{Transcript: schema.InitialTranscript(at.Proto, at.Session, former),
		Parts: []schema.Ref{schema.NewRef("bob", []byte("lost")), schema.NewRef("dora", []byte("lost"))}}
	for head.Protocol = schema.Protocol4; schema.Speaks(int(head.Protocol)); head.Protocol++ {
		heads := []bus.Record{{Subject: at.Subject(), Data: schema.SignHead(at, head, key)}}
		u := ui.New(io.Discard, io.Discard, func(error) {})
		x := newInspector(u, &report{Log: "RISK"}, []*schema.Roster{present, former})
		inspectStreams(t, x, "alice", time.Unix(1e9, 0), accepted(heads[0]), heads, nil)
		// bob confirms his part, but dora has signed nothing.
		if err := x.finish("the log"); err == nil || x.lost != 1 || x.ignored != 1 {
			t.Errorf("protocol %d: %d lost and %d ignored parts, %v", head.Protocol, x.lost, x.ignored, err)
		}
	}
}

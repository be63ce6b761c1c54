package party

import (
	"encoding/csv"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
)

// TestSecretsVectors compares random streams and shared keys with known answers. They must never
// change, or a party restarted after an upgrade would send different bytes.
func TestSecretsVectors(t *testing.T) {
	text, err := os.ReadFile("testdata/secrets.csv")
	if err != nil {
		t.Fatal(err)
	}
	reader := csv.NewReader(strings.NewReader(string(text)))
	reader.Comment = '#'
	rows, err := reader.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	found := make(map[string]string)
	for i, row := range rows[1:] {
		got := deriveVector(t, row[:8])
		if got != row[8] {
			t.Errorf("row %d, %s: %s", i+1, strings.Join(row[:8], ","), got)
		}
		if other, there := found[got]; there {
			t.Errorf("row %d has the same value as %s", i+1, other)
		}
		found[got] = strings.Join(row[:8], ",")
	}
	if len(rows) < 11 {
		t.Errorf("%d rows", len(rows))
	}
}

// TestRandomnessIsRefreshed checks that a party's message to itself in round 0 reseeds its later
// random streams, and that such messages in later rounds do not.
func TestRandomnessIsRefreshed(t *testing.T) {
	id, err := NewIdentity("alice", [32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	found := make(map[string]string)
	for name, own := range map[string][]byte{"nothing": nil, "a byte": {1}, "another byte": {2}} {
		m := &Machine{keys: SessionKeys{root: id.seed}}
		before := m.keys.root
		m.keys.root = m.nextKeys(Inbox{Private: [][]byte{own}}).root
		out := make([]byte, 32)
		if _, err := io.ReadFull(m.secrets().Stream("word"), out); err != nil {
			t.Fatal(err)
		}
		if other, there := found[string(out)]; there || m.keys.root == before {
			t.Errorf("%s gives the stream of %s", name, other)
		}
		found[string(out)] = name
		after := m.keys.root
		m.number = 1
		if m.keys.root = m.nextKeys(Inbox{Private: [][]byte{{3}}}).root; m.keys.root != after {
			t.Errorf("%s: a message of round 1 changes the root", name)
		}
	}
}

// deriveVector computes the hex-encoded secret for a test vector. The columns of row are party,
// protocol, session, round, first transcript byte, first input byte, kind ("stream" or "shared with
// <member>") and label.
func deriveVector(t *testing.T, row []string) string {
	t.Helper()
	ids, roster := threeMembers(t)
	var round, transcript, input int
	if _, err := fmt.Sscan(row[3]+" "+row[4]+" "+row[5], &round, &transcript, &input); err != nil {
		t.Fatal(err)
	}
	self, _ := roster.Index(row[0])
	m, err := NewMachine(Session{Proto: row[1], ID: row[2], Roster: roster}, ids[self], [32]byte{byte(input)},
		Ended{}.round())
	if err != nil {
		t.Fatal(err)
	}
	m.number, m.heads.transcript = round, [32]byte{byte(transcript)}
	if peer, shared := strings.CutPrefix(row[6], "shared with "); shared {
		i, _ := roster.Index(peer)
		return fmt.Sprintf("%x", m.secrets().Shared(i, row[7]))
	}
	out := make([]byte, 32)
	if _, err := io.ReadFull(m.secrets().Stream(row[7]), out); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%x", out)
}

// emptyRound is a round without messages.
type emptyRound struct{ Ended }

func (emptyRound) Plan() Plan { return Plan{Name: "silent"} }

func (Ended) round() Round { return emptyRound{} }

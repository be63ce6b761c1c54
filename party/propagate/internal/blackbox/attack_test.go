package blackbox_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// runErrors steps the readers until none can make progress, and returns each reader's error.
func runErrors(readers ...*partytest.Reader) []error {
	errs := make([]error, len(readers))
	for moved := true; moved; {
		moved = false
		for i, r := range readers {
			if errs[i] != nil {
				continue
			}
			stepped, err := r.Step()
			errs[i] = err
			moved = moved || (stepped && err == nil)
		}
	}
	return errs
}

// TestLateCheatIsIgnored has charlie send an invalid message after alice and bob have voted to
// exclude him. The message must be ignored, even when alice restarts.
func TestLateCheatIsIgnored(t *testing.T) {
	for _, what := range []string{"shifted", "no part on the log"} {
		names := []string{"alice", "bob", "charlie"}
		c := newConsortium(t, names, 512)
		configs := c.configs(circle(t, names), 1, 0.5)
		log := c.log(t)
		readers := c.untilOpen(t, log, configs)
		alice, bob := readers[0], readers[1]
		// Restart charlie as a malicious party.
		cheat := partytest.NewReader(log, c.cheating(t, 2, configs[2], configs[2].Key, what == "shifted"))
		run(t, alice, bob)
		number := bob.Machine.Number()
		part := schema.Slot{Session: "run", Proto: schema.Propagate, Round: number, To: "charlie", From: "charlie"}
		for log.Records[part.Subject()] == nil { // stop before his head, after which he would resume reading
			if _, err := cheat.Step(); err != nil {
				t.Fatal(err)
			}
		}
		settle(t, alice, bob)
		sendHead(t, log, cheat, number)
		if what != "shifted" {
			slot := schema.Slot{Session: "run", Proto: schema.Propagate, Round: number, To: "alice", From: "charlie", Part: 0}
			log.Records[slot.Subject()] = []byte("x")
		}
		run(t, alice, bob)
		if done := alice.Machine.Round().(*propagate.Done); !slices.Equal(done.Report.Excluded, []string{"charlie"}) {
			t.Errorf("%s: %+v", what, done.Report)
		}
		restarted := partytest.NewReader(log, c.machine(t, 0, configs[0]))
		errs := runErrors(restarted)
		if errs[0] != nil || !restarted.Machine.Done() {
			t.Errorf("%s: alice, after a restart: %v", what, errs[0])
		}
	}
}

// TestPlantedParts has bob, helped by the log's operator, forge a sealed part from alice to himself
// and write it to her slot first. Alice must not sign it after a restart.
func TestPlantedParts(t *testing.T) {
	names := []string{"alice", "bob", "charlie", "dave"}
	c := newConsortium(t, names, 512)
	configs := c.configs(circle(t, names), 1, 0.5)
	log := c.log(t)
	var readers []*partytest.Reader
	for i, config := range configs {
		readers = append(readers, partytest.NewReader(log, c.machine(t, i, config)))
	}
	advanceTo(t, "scores.0.0", readers...)
	number := readers[0].Machine.Number()
	// Recompute the transcript hash as of the start of this round.
	transcript := schema.InitialTranscript(schema.Propagate, "run", c.roster)
	for round := range number {
		digests := make([][32]byte, 4)
		for i, name := range names {
			digests[i] = digestOf(log, round, name)
		}
		transcript = schema.NextTranscript(transcript, round, digests)
	}
	secret := seal.Derive([]byte("bob"), "partytest")
	i, _ := c.roster.Index("alice")
	pair, err := seal.NewPair(seal.NewPrivateKey(seal.Derive(secret[:], "riskprop/v1 sealing key")),
		c.roster.Member(i).Seal)
	if err != nil {
		t.Fatal(err)
	}
	slot := schema.Slot{Session: "run", Proto: schema.Propagate, Round: number, To: "bob", From: "alice", Part: 0}
	width := configs[0].Key.Ring().Width()
	junk := make([]byte, width)
	big.NewInt(4).FillBytes(junk)
	pair = pair.Session([]byte(schema.Propagate), []byte("run"))
	planted := pair.Seal(schema.Encode(schema.PartBody{Width: uint32(width), Data: junk}), []byte(slot.Subject()),
		transcript[:])
	if err := log.Put(slot.Subject(), planted); err != nil {
		t.Fatal(err)
	}
	for _, r := range readers {
		r.Close()
	}
	var restarted []*partytest.Reader
	for i := range names {
		restarted = append(restarted, partytest.NewReader(log, c.machine(t, i, configs[i])))
	}
	errs := runErrors(restarted...)
	if hasHead(log, number, "alice") || !errors.Is(errs[0], partytest.ErrTaken) {
		t.Errorf("alice, after bob has written to her slot: %v", errs[0])
	}
	var blame *party.Blame
	if errors.As(errs[1], &blame) {
		t.Errorf("bob blames alice: %v", blame)
	}
}

func digestOf(log *partytest.Log, round int, name string) [32]byte {
	slot := schema.Slot{Session: "run", Proto: schema.Propagate, Round: round, To: schema.All,
		From: name, Part: schema.HeadPart}
	return sha256.Sum256(log.Records[slot.Subject()])
}

// randomnessOf runs a session and returns the ciphertexts that members send each other, keyed by
// their value modulo N. Since (1+N)^m·r^N ≡ r^N (mod N), ciphertexts that agree modulo N share
// their randomness, and their quotient reveals the difference of the plaintexts.
func randomnessOf(t *testing.T, c *consortium, log *partytest.Log, configs []propagate.Config) map[string]string {
	t.Helper()
	found := make(map[string]string)
	var readers []*partytest.Reader
	for i, config := range configs {
		name := c.roster.Member(i).Name
		readers = append(readers, partytest.NewReader(log,
			c.altered(t, i, config, func(round string, chunk party.Chunk) party.Chunk {
				if (round != "final" && !strings.HasPrefix(round, "scores")) || chunk.To == i {
					return chunk
				}
				ring := config.Key.Ring()
				if round == "final" {
					ring = config.Key.ResidueRing()
				}
				v, err := ring.Decode(chunk.Data)
				if err != nil {
					t.Fatal(err)
				}
				for k := range v.Len() {
					r := new(big.Int).Mod(v.At(k), config.Key.N).String()
					text := v.At(k).String()
					if round == "final" { // each residue represents a distinct ciphertext
						text = fmt.Sprint(name, k)
					}
					if other, there := found[r]; there && other != text {
						t.Errorf("%s in %s: two ciphertexts have the same randomness", name, round)
					}
					found[r] = text
				}
				return chunk
			})))
	}
	if err := partytest.RunReaders(readers...); err != nil {
		t.Fatal(err)
	}
	if len(found) < 5 {
		t.Fatalf("%d ciphertexts", len(found))
	}
	return found
}

// TestRandomnessIsNotReused checks that no two ciphertexts share their randomness, either within a
// session or across sessions with the same ID but different data.
func TestRandomnessIsNotReused(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	sets := []map[string]string{}
	for _, score := range []string{"0.5", "0.25"} {
		banks := map[string]bank{}
		for i, name := range names {
			next := names[(i+1)%3]
			for _, id := range []string{"x", "y", "z"} {
				line := id + "," + name + "," + id + "," + next + ",1,0\n" + id + "," + name + "," + id + "," + next + ",1,1\n"
				own, other := banks[name], banks[next]
				own.transactions, other.transactions = own.transactions+line, other.transactions+line
				banks[name], banks[next] = own, other
			}
			// Account w's score goes only to the third bank, and is re-randomized when sent.
			third := names[(i+2)%3]
			line := "w," + name + ",w," + third + ",1,0\n"
			own, other := banks[name], banks[third]
			own.transactions, other.transactions = own.transactions+line, other.transactions+line
			banks[name], banks[third] = own, other
		}
		for _, name := range names {
			b := banks[name]
			b.accounts = "x," + score + "\ny,0.75\nz,1\nw,0.125\n"
			if name != "alice" {
				b.accounts = "x,0.5\ny,0.75\nz,1\nw,0.125\n"
			}
			banks[name] = b
		}
		sets = append(sets, randomnessOf(t, c, c.log(t), c.configs(read(t, banks, names), 2, 0.5, 0.25)))
	}
	for r := range sets[0] {
		if _, there := sets[1][r]; there {
			t.Error("the same randomness in two sessions with different input")
		}
	}
}

// TestCommitmentsHide checks that the commitment to the same data is different in every session, so
// that nobody can recognise the data.
func TestCommitmentsHide(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	found := make(map[[32]byte]bool)
	for _, session := range []string{"run", "again"} {
		config := c.configs(circle(t, names), 1, 0.5)[0]
		config.Manifest.Session = session
		m, err := propagate.NewMachine(config, c.ids[0])
		if err != nil {
			t.Fatal(err)
		}
		for effect, err := range m.Ready() {
			if err != nil {
				t.Fatal(err)
			}
			if effect.Op != party.Append || effect.Slot.To != schema.All || effect.Slot.Part == schema.HeadPart {
				continue
			}
			batch, err := schema.Decode[schema.PartBody](effect.Data, schema.MaxRecord)
			if err != nil {
				t.Fatal(err)
			}
			announced, err := schema.Decode[schema.Announcement](batch.Data, schema.MaxRecord)
			if err != nil {
				t.Fatal(err)
			}
			digest := config.Ledger.Digest()
			if found[announced.Commitment] || announced.Commitment == schema.Digest("riskprop/v1 commitment", digest[:]) {
				t.Errorf("session %s: the commitment reveals the data", session)
			}
			found[announced.Commitment] = true
		}
	}
	if len(found) != 2 {
		t.Errorf("%d commitments", len(found))
	}
}

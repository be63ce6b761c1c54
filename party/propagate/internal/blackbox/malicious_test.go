package blackbox_test

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// The tests in this file run single attacks from SECURITY.md. They are examples, and do not bound
// what a malicious bank can achieve.

// Bob edits his ledger to try to learn the score (0.7) of alice's account a, despite min_sources:
// 3.
func TestEditedAmounts(t *testing.T) {
	long.Gate(t)
	forVersionAnd4(t, schema.ManifestVersion2, testEditedAmounts)
}

func testEditedAmounts(t *testing.T, version uint8) {
	const huge = 1_000_000_000
	rows := func(amounts ...int) (text string) {
		for i, amount := range amounts {
			text += paymentToBob(string(rune('a'+i)), amount, "")
		}
		return text
	}
	for name, c := range map[string]struct {
		alice, margin, bob string
		isolated           bool
		differ             int // number of mismatched amounts reported to alice
	}{
		"the others shrunk":           {rows(900, 900, 900), "", rows(900, 1, 1), false, 2},
		"the target inflated":         {rows(9, 9, 9), "", rows(huge, 9, 9), false, 1},
		"the only payer edited":       {rows(9), "", rows(8), false, 1},
		"payers made up":              {rows(9), "", rows(9, 1, 1), false, 0},
		"payers from the margin":      {rows(900), rows(9, 9, 9), rows(900, 1, 1), false, 0},
		"inflated beside three more":  {rows(9, 9, 9, 9), "", rows(huge, 9, 9, 9), true, 1},
		"the same through the margin": {paymentToBob("b", 9, "") + paymentToBob("c", 9, "") + paymentToBob("d", 9, ""), rows(9), rows(huge, 9, 9, 9), true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			ledgers := readBooks(t, protocol5(), [3]books{{"a,0.7\nb,0.1\nc,0.2\nd,0.3\n", c.alice, c.margin},
				{"x,0\ny,0\n", c.bob + "x,bob,y,bob,1,0,\n", ""}})
			r := runTrialIn(t, version, ledgers, func(m *schema.PropagateManifest) {
				m.MinSources, m.Delta = 3, []uint64{m.Delta[0], m.Delta[0]}
			}, nil)
			for i, weight := range []float64{0.75, 0.25} { // weight of a's score in x, and in x's payee y
				if !c.isolated {
					weight = 0
				}
				if s := r.done(t, 1).Scores[i]; s.Withheld == c.isolated || !(math.Abs(s.Final-0.7*weight) <= 1e-6) {
					t.Errorf("%+v", s)
				}
			}
			if got := r.done(t, 0).Report.Peers[0].AmountsDiffer; got != c.differ {
				t.Errorf("alice is told of %d different amounts", got)
			}
		})
	}
}

// Bob sends alice false tags for the payment that he receives from her.
func TestLyingTags(t *testing.T) {
	margin := [16]byte{15: 1}
	for name, c := range map[string]struct {
		lie     func(tags []byte) []byte
		sent    int
		verdict party.Verdict // alice's verdict; VerdictDone also covers waiting without an error
	}{
		"another amount": {func(tags []byte) []byte { tags[20] ^= 1; return tags }, 1, party.VerdictDone},
		"another pair":   {func(tags []byte) []byte { tags[0] ^= 1; return tags }, 0, party.VerdictRefused},
		"nothing":        {func([]byte) []byte { return nil }, 0, party.VerdictRefused},
		"in the period and the margin": {
			func(tags []byte) []byte { return slices.Concat(tags[:16], margin[:], tags) }, 0, party.VerdictBlame},
		"a made-up margin": {
			func(tags []byte) []byte { return slices.Concat(margin[:], margin[:], tags) }, 1, party.VerdictDone},
	} {
		ledgers := readBooks(t, protocol5(), [3]books{{"a,1\nb,1\n", paymentToBob("a", 5, ""), ""}, {"x,0\n", paymentToBob("a", 5, ""), ""}})
		r := runTrial(t, ledgers, limitUnmatched(0), func(round string, chunk party.Chunk) party.Chunk {
			if round == "agree" && chunk.To == 0 {
				chunk.Data = c.lie(chunk.Data)
			}
			return chunk
		})
		blamed := party.Culprit(r.errs[0]) == "bob"
		if party.VerdictOf(r.errs[0]) != c.verdict || r.sent != c.sent || blamed != (c.verdict == party.VerdictBlame) || r.errs[2] != nil {
			t.Errorf("%s: %v, %d scores sent", name, r.errs, r.sent)
		}
	}
}

// In the accept round, bob sends something other than the required empty protocol 5 head.
func TestLyingInAccept(t *testing.T) {
	c := newConsortium(t, threeBanks(), 512)
	configs := c.configs(readBooks(t, protocol5(), [3]books{}), 1, 0.5)
	for name, lie := range map[string]struct {
		head schema.Head
		want party.Verdict
	}{
		"a part":                 {schema.Head{Protocol: 5, Parts: []schema.Ref{{To: schema.All, Size: 1}}}, party.VerdictBlame},
		"a vote":                 {schema.Head{Protocol: 5, Kind: schema.Vote}, party.VerdictBlame},
		"a downgrade":            {schema.Head{}, party.VerdictDisagree},
		"an abort of protocol 4": {schema.Head{Abort: &schema.Abort{Culprit: "charlie"}}, party.VerdictDisagree},
	} {
		log := c.log(t)
		var readers []*partytest.Reader
		for i, config := range configs {
			readers = append(readers, partytest.NewReader(log, c.machine(t, i, config)))
		}
		advanceTo(t, "accept", readers...)
		alice := readers[0].Machine
		slot := schema.Slot{Session: "run", Proto: schema.Propagate, To: schema.All, From: "bob", Part: schema.HeadPart}
		slot.Round, lie.head.Transcript = alice.Position()
		err := alice.Apply(schema.Event{Slot: slot, Sender: 1, Head: &lie.head})
		if party.VerdictOf(err) != lie.want || (lie.want == party.VerdictBlame && party.Culprit(err) != "bob") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Bob has one account. Instead of its final score, he submits the packed first-round scores of its
// payers for decryption. One ciphertext reveals 15 scores with this key, or 62 with a 2048-bit key.
func TestOneOpeningRevealsManyScores(t *testing.T) {
	forVersionAnd4(t, schema.ManifestVersion2, testOneOpeningRevealsManyScores)
}

func testOneOpeningRevealsManyScores(t *testing.T, version uint8) {
	const bits, count = 33, 511 / 33
	var accounts, rows string
	want := make(map[uint64]bool)
	for i := range count {
		score := float64(i+1) / count
		accounts, rows = accounts+fmt.Sprintf("a%d,%v\n", i, score), rows+paymentToBob(fmt.Sprint("a", i), 1, "")
		want[fixed.Score(score, 32).Uint64()] = true
	}
	c := consortiumFor(t, version, threeBanks(), 512)
	configs := c.configs(readBooks(t, protocol5(), [3]books{{accounts, rows, ""}, {"x,0\n", rows, ""}}), 1, 0.5)
	key, share := c.keyOf(t, configs, 1)
	decode := func(ring *modular.Ring, data []byte) *modular.Vector {
		v, err := ring.Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	var packed, help *modular.Vector
	// Capture the messages that bob receives from alice.
	alice := c.altered(t, 0, configs[0], func(round string, chunk party.Chunk) party.Chunk {
		if round == "scores.0.0" && chunk.To == 1 {
			packed = decode(key.Ring(), chunk.Data).Horner(count, bits)
		} else if round == "open" && chunk.To == party.Everybody && help == nil {
			help = decode(key.ResidueRing(), chunk.Data)
		}
		return chunk
	})
	bob := c.altered(t, 1, configs[1], func(round string, chunk party.Chunk) party.Chunk {
		if round == "final" && chunk.To == party.Everybody {
			chunk.Data = key.Residues(packed).Append(nil)
		}
		return chunk
	})
	log := c.log(t)
	errs := runErrors(partytest.NewReader(log, alice), partytest.NewReader(log, bob), partytest.NewReader(log, c.machine(t, 2, configs[2])))
	if _, done := alice.Round().(*propagate.Done); !done {
		t.Fatal("alice has noticed:", errs)
	}
	own := key.PartialDecrypt(share, key.Residues(packed))
	opened, err := key.Decrypt(packed, []int{2, 1}, []*modular.Vector{own, help})
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint(count) {
		slot := new(big.Int).Rsh(opened[0], bits*i)
		delete(want, slot.And(slot, big.NewInt(1<<bits-1)).Uint64())
	}
	if len(want) > 0 {
		t.Errorf("%d of %d scores were not recovered", len(want), count)
	}
}

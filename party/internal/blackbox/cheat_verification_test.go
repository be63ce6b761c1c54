package blackbox_test

import (
	"fmt"
	"math/big"
	"slices"
	"testing"
	"testing/cryptotest"

	"riskprop/crypto/biprime"
	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// newVerifyingBanks returns three banks whose propagation generates and verifies a 256-bit key.
func newVerifyingBanks(t testing.TB) *banks {
	q := newConsortium(t, 3, 1)
	return &banks{consortium: q, keys: slices.Repeat([]*keygen.Done{{}}, q.roster.Len()+1),
		manifest: schema.PropagateManifest{Version: schema.ManifestVersion4, Session: "p", Roster: q.roster.Digest(),
			KeyBits: 256, Threshold: 1, Periods: 1, Delta: []uint64{fixed.Delta(0.5, 40)},
			ScoreBits: 32, WeightBits: 40, MaxAccounts: 8, MaxEdges: 5}}
}

// misframing wraps a round and its successors. In the named round, bob's message to one recipient
// consists of elements of one byte.
type misframing struct {
	party.Round
	round string
	to    int
}

func (r misframing) Plan() party.Plan {
	plan := r.Round.Plan()
	plan.Messages = slices.Clone(plan.Messages)
	for i, m := range plan.Messages {
		if plan.Name == r.round && m.From == 1 && m.To == r.to {
			plan.Messages[i].Max *= m.Width
			plan.Messages[i].Width = 1
		}
	}
	return plan
}

func (r misframing) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	if err != nil || next.Plan().Final {
		return next, err
	}
	return misframing{next, r.round, r.to}, nil
}

// A verificationMessage describes one of bob's messages in the rounds that verify the modulus.
type verificationMessage struct {
	round        string
	to           int
	victim       string // name of the recipient; empty for a broadcast
	width, count int
	bound        *big.Int // the elements must be below this bound; nil if any bytes are valid
}

// row returns a case in which bob applies change to the message, and is blamed with the text want.
func (m verificationMessage) row(what string, change func([]byte) []byte, want string) cheat {
	return cheat{fmt.Sprintf("%s to %d: %s", m.round, m.to, what), by("bob", altering(m.round, m.to, change)),
		outcome{culprit: "bob", victim: m.victim, want: want}}
}

// miscounted returns the cases in which the message has a wrong number of elements.
func (m verificationMessage) miscounted() []cheat {
	counted := func(count int) string { return fmt.Sprintf("%d elements, expected %d to %[2]d", count, m.count) }
	rows := []cheat{m.row("one long", longer(m.width), counted(m.count+1))}
	if m.count > 1 {
		rows = append(rows, m.row("one short", shorter(m.width), counted(m.count-1)))
	}
	if m.to == party.Everybody {
		rows = append(rows, m.row("nothing", omitMessage, "0 parts for all, expected 1 to 1"))
	}
	return rows
}

// TestCheatsOfVerification covers the malformed messages in the rounds that protocol 7 adds to the
// key generation, and in those whose bounds it raises. Package keygen tests false values of the
// right form. Without slow tests, only the ranges are tried, which each round checks itself.
func TestCheatsOfVerification(t *testing.T) {
	long.NoRace(t)
	b := newVerifyingBanks(t)
	form, err := biprime.NewPublicForm(256, 3)
	if err != nil {
		t.Fatal(err)
	}
	// With the same seed, every session finds the same modulus.
	run := func(c cheat) {
		cryptotest.SetGlobalRandom(t, 1)
		b.run(t, c)
	}
	cryptotest.SetGlobalRandom(t, 1)
	honest := b.machines(t, nil)
	if err := partytest.Run(replaytest.NewLog(t, b.roster), honest...); err != nil {
		t.Fatal(err)
	}
	n, field := honest[0].Round().(*propagate.Done).Key.Key.N, form.FieldWidth()

	for _, m := range []verificationMessage{
		{"commit", 2, "charlie", field, 513, form.Field},
		{"commit", party.Everybody, "", 32, 256, n},
		{"challenge", 0, "alice", field, 1, form.Field},
		{"challenge", party.Everybody, "", 32, 1, nil},
		{"respond", party.Everybody, "", field, 513, form.Field},
		{"check", party.Everybody, "", field, 1, form.Field},
	} {
		if m.bound != nil {
			setLast := func(data []byte) []byte {
				return slices.Concat(shorter(m.width)(data), m.bound.FillBytes(make([]byte, m.width)))
			}
			run(m.row("the bound", setLast, fmt.Sprintf("integer at index %d is out of range", m.count-1)))
		}
		if !long.Enabled() {
			continue
		}
		for _, c := range m.miscounted() {
			run(c)
		}
		b.wrapCheat = func(first party.Round) party.Round { return misframing{first, m.round, m.to} }
		run(m.row("another width", slices.Clone, fmt.Sprintf("elements of 1 bytes instead of %d", m.width)))
		b.wrapCheat = nil
	}
	for _, round := range []string{"rescale", "product.2"} {
		m := verificationMessage{round: round, to: 0, victim: "alice"}
		run(m.row("above the bound", fill(0xff), "integer at index 0 is out of range"))
	}
}

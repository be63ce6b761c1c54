package blackbox_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// manyTags returns compact ledgers large enough that the tag messages between alice and bob span
// two parts. The two banks disagree about some edges.
func manyTags(t *testing.T) []*ledger.Ledger {
	const accounts = 135
	random := rand.New(rand.NewPCG(27, 4))
	var scores, payments, margins [2]strings.Builder
	for i := range accounts {
		for bank, prefix := range []string{"a", "b"} {
			fmt.Fprintf(&scores[bank], "%s%d,0.%03d\n", prefix, i, random.IntN(1000))
		}
		for j := range accounts {
			pair := fmt.Sprintf("a%d,alice,b%d,bob", i, j)
			if (i+j)%2 == 0 {
				pair = fmt.Sprintf("b%d,bob,a%d,alice", j, i)
			}
			for bank := range 2 {
				switch random.IntN(100) {
				case 0:
				case 1:
					fmt.Fprintf(&margins[bank], "%s,1,0,\n", pair)
				case 2:
					fmt.Fprintf(&payments[bank], "%s,1,0,wages\n", pair)
				case 3:
					fmt.Fprintf(&payments[bank], "%s,0.5,0,\n", pair)
				default:
					fmt.Fprintf(&payments[bank], "%s,%d,0,\n", pair, 1+i*j)
				}
			}
		}
	}
	all := [3]books{2: {accounts: "c,0\n"}}
	for bank := range 2 {
		all[bank] = books{accounts: scores[bank].String(), transactions: payments[bank].String(), margin: margins[bank].String()}
	}
	return readBooks(t, protocol5().Compacted(), all)
}

func allowManyTags(m *schema.PropagateManifest) {
	m.MaxEdges, m.MaxAccounts, m.LimitUnmatched = 1<<15, 200, false
}

func TestTagsInSeveralParts(t *testing.T) {
	ledgers := manyTags(t)
	r := runTrial(t, ledgers, allowManyTags, nil)
	for bank, want := range plain.Propagate(ledgers, []float64{0.5}, 1)[:2] {
		done := r.done(t, bank)
		got := done.Report.Matching
		if !slices.Equal(got.Status, want.Matching.Status) || !reflect.DeepEqual(got.Peers, want.Matching.Peers) {
			t.Errorf("%s matches as %+v, want %+v", want.Bank, got.Peers, want.Matching.Peers)
		}
		p := got.Peers[0]
		if p.Edges() <= schema.PerPart(32) || min(p.AmountsDiffer, p.InMargin, p.OnlyHere, p.OnlyThere, p.LeftOut) == 0 {
			t.Errorf("the example lacks a case: %+v", p)
		}
		for i, score := range done.Scores {
			if !(math.Abs(score.Final-want.Scores[i].Final) <= 1e-7) {
				t.Fatalf("%+v, want %+v", score, want.Scores[i])
			}
		}
	}
}

// Bob repeats the last tag of his first part at the start of his second. Alice must blame him,
// although each part is sorted.
func TestTagRepeatedAcrossParts(t *testing.T) {
	var last []byte
	r := runTrial(t, manyTags(t), allowManyTags, func(round string, chunk party.Chunk) party.Chunk {
		if round == "agree" && chunk.To == 0 {
			chunk.Data = slices.Concat(last, chunk.Data)
			last = bytes.Clone(chunk.Data[len(chunk.Data)-32:])
		}
		return chunk
	})
	if party.VerdictOf(r.errs[0]) != party.VerdictBlame || party.Culprit(r.errs[0]) != "bob" {
		t.Errorf("alice ends with %v", r.errs[0])
	}
}

// When payments have equal amounts, only some of their weights can be rounded up. The choice must
// not depend on the tags, which change with each session.
func TestRoundingIsSameAcrossSessions(t *testing.T) {
	var scores, payments strings.Builder
	for i := range 7 {
		fmt.Fprintf(&scores, "a%d,0.%d\n", i, i+1)
		payments.WriteString(paymentToBob(fmt.Sprint("a", i), 100, ""))
	}
	ledgers := readBooks(t, protocol5(), [3]books{{accounts: scores.String(), transactions: payments.String()},
		{accounts: "x,0\n", transactions: payments.String()}, {accounts: "c,0\n"}})
	var results []float64
	for session := range 4 {
		r := runTrial(t, ledgers, func(m *schema.PropagateManifest) { m.Session = fmt.Sprint("run-", session) }, nil)
		results = append(results, r.done(t, 1).Scores[0].Final)
	}
	if slices.Min(results) != slices.Max(results) {
		t.Errorf("the sessions give %v", results)
	}
}

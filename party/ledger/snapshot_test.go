package ledger

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party/internal/snapshot"
	"riskprop/party/ledger/warning"
	"riskprop/party/partytest/long"
)

// Decoding a snapshot must give the same ledger as rereading the files at their new location, with
// or without itemized payments.
func TestSnapshot(t *testing.T) {
	const accounts = "id,risk_score,own_funds,private_score,x\na0,0.1,5,0.3,\na1,0.2,,,\na2,0,,,\nä3,1,,,\n" +
		"NL91ABNA0417164300,0.5,,,\n7.0,0,,,\n"
	describe := func(l *Ledger) string {
		text := fmt.Sprintln(*l.inForm(false).withoutPayments(), l.Digest())
		if l.Payments != nil {
			p := *l.Payments
			p.Ledger = nil
			text += fmt.Sprintln(p, *l.Payments.Ledger, l.graph.pairs)
		}
		return text
	}
	random := rand.New(rand.NewPCG(58, 1))
	rules := Rules{Reconcile: true, Compact: true, OwnFunds: true, Outside: true, LeaveOut: []string{"wages"},
		MinAmount: fixed.Units(20_000)}
	ledgers := 30
	if long.Sampled() {
		ledgers = 10
	}
	for read := 0; read < ledgers; {
		transactions, margin := oddTransactions(random), oddTransactions(random)
		in := func(dir string) Files {
			return Files{File{dir + "A.csv", []byte(accounts)}, File{dir + "T.csv", transactions},
				File{dir + "M.csv", margin}}
		}
		l, err := in("old/").Read(rules.Itemized(), "alice", banks)
		if err != nil {
			continue
		}
		read++
		var data bytes.Buffer
		err = snapshot.Write(&data, snapshot.Key{}, func(c *snapshot.Codec) { l.Snapshot(c, in("old/")) })
		if err != nil {
			t.Fatal(err)
		}
		for _, rules := range []Rules{rules, rules.Itemized()} {
			got := &Ledger{Rules: rules}
			content := io.NewSectionReader(bytes.NewReader(data.Bytes()), 0, int64(data.Len()))
			err := snapshot.Read(content, snapshot.Key{}, func(c *snapshot.Codec) { got.Snapshot(c, in("")) })
			if err != nil {
				t.Fatal(err)
			}
			want, _ := in("").Read(rules, "alice", banks)
			if !slices.Equal(got.Findings, want.Findings) || !slices.Equal(got.idWarnings, want.idWarnings) {
				t.Fatalf("got the warnings %#v, want %#v", got.Findings, want.Findings)
			}
			if describe(got) != describe(want) || got.Endpoints() > want.Endpoints() {
				t.Fatalf("itemize %v: got\n%swant\n%s", rules.Itemize, describe(got), describe(want))
			}
		}
	}
}

func (l Ledger) withoutPayments() *Ledger {
	l.Payments, l.learnable = nil, false
	return &l
}

// When adding a field to these types, include it in the snapshot and increment the version in
// package cache.
func TestSnapshotCoversAllFields(t *testing.T) {
	for kind, want := range map[reflect.Type]int{
		reflect.TypeFor[Ledger](): 15, reflect.TypeFor[Account](): 4, reflect.TypeFor[graph](): 8,
		reflect.TypeFor[directory](): 4, reflect.TypeFor[Payments](): 8, reflect.TypeFor[Payment](): 8,
	} {
		if kind.NumField() != want {
			t.Errorf("%v has %d fields, and its snapshot was written for %d", kind, kind.NumField(), want)
		}
	}
}

func TestRenameFilesWithCommonPrefix(t *testing.T) {
	list := warning.List{
		warning.At(warning.Data, "data.1", 2, "a"), warning.In(warning.Data, "data", "b"),
		warning.In(warning.Data, "data.2", "c"), warning.In(warning.Data, "other", "d"),
	}
	renameFiles([]string{"data.1", "data", "data.2"}, []string{"A", "T", "M"}, list)
	if got, want := list.Texts(), []string{"A:2: a", "T: b", "M: c", "other: d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

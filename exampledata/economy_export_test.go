package exampledata

import (
	"bytes"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
)

func TestExport(t *testing.T) {
	n, err := World{}.Generate(Size{Banks: 3, Accounts: 3000, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	read := func(f Folder) *ledger.Ledger {
		l, err := ledgertest.Read(ledgertest.Rules(), f.Bank, n.banks,
			ledger.File{Data: f.Accounts}, ledger.File{Data: f.Transactions})
		if err != nil || len(l.Warnings) > 0 {
			t.Fatal(l, err)
		}
		return l
	}
	usual, _ := n.Export(Layout{Periods: 2})
	marked, _ := n.Export(Layout{Periods: 2, Days: true, Reported: 1.0 / 3})
	for i, f := range marked {
		l := read(f)
		if !slices.Equal(l.Edges, read(usual[i]).Edges) || !bytes.Contains(f.Transactions, []byte(",kind,day,count\n")) {
			t.Errorf("%s has other edges, or no days", f.Bank)
		}
		labels, _ := ledger.ParseLabels(ledger.File{Data: f.Labels})
		sum := 0.0
		for _, a := range l.Accounts {
			if sum += a.Score; (a.Score == 1) != (labels[a.ID] == ledger.Reported) {
				t.Errorf("%v has the label %q", a, labels[a.ID])
			}
		}
		if sum != math.Round(float64(len(labels))/3) {
			t.Errorf("%s: the scores add up to %v, for %d launderers", f.Bank, sum, len(labels))
		}
	}
	if maps.Equal(n.chooseReported(Layout{Reported: 0.5}), n.chooseReported(Layout{Reported: 0.5, Seed: 1})) {
		t.Error("the seed does not choose the reported")
	}
	whole, schemes := n.chooseReported(Layout{Reported: 0.5, Whole: true}), make(map[int]bool)
	for i := range whole {
		schemes[n.accounts[i].scheme] = true
	}
	for i, a := range n.accounts {
		if len(whole) == 0 || whole[i] != (a.role != "" && schemes[a.scheme]) {
			t.Fatalf("scheme %d is reported in part, or none is", a.scheme)
		}
	}
	for _, share := range []float64{-0.1, 33, math.NaN()} {
		if _, err := n.Export(Layout{Periods: 1, Reported: share}); err == nil {
			t.Errorf("the share %v is accepted", share)
		}
	}
}

// Every labelled launderer belongs to a scheme, and all launderers in a scheme are labelled with
// the same shape.
func TestSchemes(t *testing.T) {
	n, err := World{}.Generate(Size{Banks: 3, Accounts: 6000, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	folders, _ := n.Export(Layout{Periods: 1})
	schemes, shapes := n.Schemes(), make(map[int]string)
	for _, f := range folders {
		labels, _ := ledger.ParseLabels(ledger.File{Data: f.Labels})
		for id, role := range labels {
			shape, _, _ := strings.Cut(role, " ")
			if known, found := shapes[schemes[id]]; schemes[id] == 0 || (found && known != shape) {
				t.Errorf("%s (%s) has the scheme %d (%s)", id, role, schemes[id], known)
			}
			shapes[schemes[id]] = shape
			delete(schemes, id)
		}
	}
	for id := range schemes {
		if !strings.HasPrefix(id, "NL-ELSEWHERE-") {
			t.Errorf("%s has a scheme, but no label", id)
		}
	}
}

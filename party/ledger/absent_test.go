package ledger

import (
	"strings"
	"testing"
)

// An absent member is treated exactly like an outside bank, even if its name resembles a typo or
// placeholder.
func TestAbsentBank(t *testing.T) {
	const header = "id_source,bank_source,id_destination,bank_destination,amount\n"
	read := func(rules Rules, name string) *Ledger {
		t.Helper()
		file := func(rows string) File {
			return File{Name: "file", Data: []byte(strings.ReplaceAll(rows, "NAME", name))}
		}
		l, err := Files{
			Accounts:     file("id,risk_score\na,0.5\nb,0\n"),
			Transactions: file(header + "x,NAME,a,bank1,10\nb,bank1,y,NAME,20\nz,nordbank,b,bank1,30\n"),
			Margin:       file(header + "v,NAME,a,bank1,10\nw,nordbank,a,bank1,10\n"),
		}.Read(rules, "bank1", []string{"bank1", "nordbank"})
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	flow := Rules{OwnFunds: true, Outside: true, Reconcile: true}
	for _, rules := range []Rules{flow, flow.Itemized(), {Reconcile: true, Neighbourhood: true}} {
		want := read(rules, "elsewhere")
		for _, name := range []string{"bank2", "norbank", "nord-bank", "null"} {
			rules.Absent = []string{name}
			got := read(rules, name)
			if got.Digest() != want.Digest() || got.Counts != want.Counts || len(got.Warnings) > 0 {
				t.Errorf("%+v: %+v, %q", rules, got.Counts, got.Warnings)
			}
		}
		if len(read(rules, "norbank").Warnings) == 0 {
			t.Error("a mistyped name passes while another bank is absent")
		}
	}
}

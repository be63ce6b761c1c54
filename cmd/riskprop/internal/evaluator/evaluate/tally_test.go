package evaluate

import (
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/ledger"
)

// Accounts a, b and c belong to one laundering scheme, and d to another. Within a scheme, the bank
// can link only a and b, through x. The innocent account e pays d, and pays the same shop as c.
func TestTallies(t *testing.T) {
	p, err := ledger.Files{
		Accounts: ledger.File{Data: []byte("id,risk_score\na,0\nb,0\nc,0\nd,0\ne,0\n")},
		Transactions: ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\n" +
			"a,own,x,far,1\nx,far,b,own,1\ny,far,c,own,1\ne,own,d,own,1\ne,own,shop,far,1\nc,own,shop,far,1\n")},
	}.Payments("own")
	if err != nil {
		t.Fatal(err)
	}
	found := func(asked []string, ids ...string) analysis.Case {
		c := analysis.Case{Alerts: make([]analysis.Entry, len(ids)), Ask: []analysis.Inquiry{{Accounts: asked}}}
		for i, id := range ids {
			c.Alerts[i].ID = id
		}
		return c
	}
	var got tallies
	list := []analysis.Case{found([]string{"x", "shop"}, "a", "b", "d"), found([]string{"y"}, "c"), found([]string{"shop"}, "e")}
	schemes := map[string]int{"a": 1, "b": 1, "c": 1, "x": 1, "y": 1, "d": 2}
	got.add(p, list, truth{labels{"a": "mule", "b": "mule", "c": "mule", "d": "mule"}, schemes})
	want := tallies{
		{cases: 3, largest: 3, inLargest: 3, joined: 3, joinedGuilty: 3, right: 1, asked: 3, askedRight: 2},
		{cases: 4, largest: 2, inLargest: 1, joined: 1},
		{cases: 2, largest: 3, inLargest: 2, joined: 4, joinedGuilty: 2, right: 1},
	}
	for i, w := range want {
		if w.banks, w.alerts, w.launderers, w.related, w.linkable = 1, 5, 4, 3, 1; got[i] != w {
			t.Errorf("%s:\ngot  %+v\nwant %+v", groupRules[i], got[i], w)
		}
	}
}

func TestAskListOmitsUnrankedCounterparties(t *testing.T) {
	var got tally
	contacts := []analysis.Contact{{Ask: true}, {Ask: true, AskRank: 1}}
	new(data).tallyAskList(&got, []analysis.Case{{Counterparties: contacts}})
	if got.listed != 1 {
		t.Errorf("the list has %d accounts, want 1", got.listed)
	}
}

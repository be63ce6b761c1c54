package blackbox_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

func TestBookRules(t *testing.T) {
	const unset, unmatched, amounts = -1, "max_unmatched", "allow_different_amounts"
	own := propagate.BookRules{Own: true}
	allowing := func(peer string) propagate.BookRules {
		return propagate.BookRules{Own: true, DifferentAmounts: []string{peer}}
	}
	type counts = ledger.PeerMatch
	money := func(p counts, onlyHere uint64) counts {
		p.Money = fixed.Units(100)
		p.MoneyOnlyHere = fixed.Units(onlyHere)
		return p
	}
	for name, c := range map[string]struct {
		rules   propagate.BookRules
		limit   int
		peer    counts
		setting string // named by the refusal; empty if the books fit
	}{
		"no common edges":        {own, unset, counts{}, ""},
		"nine edges":             {own, unset, money(counts{OnlyHere: 5, OnlyThere: 4}, 100), ""},
		"ten edges":              {own, unset, counts{OnlyHere: 5, OnlyThere: 5, Agreed: 39}, unmatched},
		"a fifth":                {own, unset, money(counts{OnlyHere: 5, OnlyThere: 5, Agreed: 40}, 20), ""},
		"more of the money":      {own, unset, money(counts{OnlyHere: 10, Agreed: 990}, 21), unmatched},
		"a higher limit":         {own, 500_000, counts{OnlyHere: 10, Agreed: 10}, ""},
		"a limit has no minimum": {own, 200_000, counts{OnlyHere: 1, Agreed: 3}, unmatched},
		"four amounts":           {own, unset, counts{AmountsDiffer: 4}, ""},
		"five amounts":           {own, unset, counts{AmountsDiffer: 5}, amounts},
		"90 % of the amounts":    {own, unset, counts{AmountsDiffer: 90, Agreed: 10}, amounts},
		"89 % of the amounts":    {own, unset, counts{AmountsDiffer: 89, Agreed: 11}, ""},
		"amounts with a limit":   {own, 999_999, counts{AmountsDiffer: 5}, amounts},
		"a limit of 1":           {own, schema.ShareUnit, counts{AmountsDiffer: 5, OnlyHere: 99}, ""},
		"allowed amounts":        {allowing("bob"), unset, counts{AmountsDiffer: 5}, ""},
		"allowed for another":    {allowing("charlie"), unset, counts{AmountsDiffer: 5}, amounts + ": [charlie, bob]"},
		"allowed but unmatched":  {allowing("bob"), unset, counts{AmountsDiffer: 5, OnlyHere: 10}, unmatched},
		"an audit":               {propagate.BookRules{}, unset, counts{AmountsDiffer: 5, OnlyHere: 99}, ""},
		"an audit with a limit":  {propagate.BookRules{}, 0, counts{OnlyThere: 1}, unmatched},
	} {
		var m schema.PropagateManifest
		if c.limit != unset {
			limitUnmatched(uint32(c.limit))(&m)
		}
		c.peer.Peer = "bob"
		err := c.rules.Check(m, []ledger.PeerMatch{{Peer: "charlie", Agreed: 1}, c.peer})
		refusal, refused := errors.AsType[*party.Refusal](err)
		switch {
		case refused != (c.setting != ""), refused && !strings.Contains(err.Error(), c.setting):
			t.Errorf("%s: got %v, want the setting %q", name, err, c.setting)
		case refused && (strings.Contains(refusal.Reason, "bob") || strings.ContainsAny(refusal.Reason, "0123456789")):
			t.Errorf("%s: the public reason reveals the peer or a number: %s", name, refusal.Reason)
		}
	}
}

func TestOneSidedEdgesSuggestABankCode(t *testing.T) {
	for only, want := range map[[2]int]bool{{50, 0}: true, {3, 50}: true, {50, 40}: false} {
		peers := []ledger.PeerMatch{{Peer: "bob", OnlyHere: only[0], OnlyThere: only[1]}}
		err := propagate.BookRules{Own: true}.Check(schema.PropagateManifest{}, peers)
		if err == nil || strings.Contains(err.Error(), "bank code") != want {
			t.Errorf("%v: %v", only, err)
		}
	}
}

// Releases up to 0.9.0 have no rules of their own. One bank that has them stops a new session, but
// none refuses a session that it has accepted.
func TestOwnRulesApplyOnlyBeforeAccepting(t *testing.T) {
	var payments string
	for i := range 10 {
		payments += paymentToBob(fmt.Sprint("a", i), 10, "")
	}
	ledgers := readBooks(t, protocol5(), [3]books{{"a,1\n", "", ""}, {"x,0\n", payments, ""}, {"p,1\n", "", ""}})
	c := newConsortium(t, threeBanks(), 512)
	run := func(log *partytest.Log, own ...bool) (states [3]string) {
		var machines []*party.Machine
		var readers []*partytest.Reader
		for i, config := range c.configs(ledgers, 1, 0.5) {
			config.Books.Own = own[i]
			machines = append(machines, c.machine(t, i, config))
			readers = append(readers, partytest.NewReader(log, machines[i]))
		}
		for i, err := range runErrors(readers...) {
			states[i] = string(party.VerdictOf(err))
			if err == nil && !machines[i].Done() {
				states[i] = "waits in " + machines[i].Name()
			}
		}
		return states
	}
	stored := c.log(t)
	run(stored, false, false, false)
	if got := run(stored, true, true, true); got != [3]string{"done", "done", "done"} {
		t.Errorf("an accepted session: %v", got)
	}
	if got := run(c.log(t), false, true, false); got != [3]string{"waits in accept", "refused", "waits in accept"} {
		t.Errorf("a new session: %v", got)
	}
}

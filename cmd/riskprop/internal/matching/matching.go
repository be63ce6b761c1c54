// Package matching reports how well the banks' books match: on the terminal, as JSON, and in
// unmatched.csv. The rules themselves are in package ledger; see docs/matching.md.
package matching

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/ledger"
)

// Peer summarizes the edges with one other bank; see [ledger.PeerMatch]. It names no account or
// amount, so it may be logged. Shares are from 0 to 1.
type Peer struct {
	Bank           string  `json:"bank"`
	Edges          int     `json:"edges"`
	Agreed         int     `json:"agreed"`
	AmountsDiffer  int     `json:"amounts_differ"`
	InMargin       int     `json:"in_margin"`
	OnlyHere       int     `json:"only_here"`
	OnlyThere      int     `json:"only_there"`
	LeftOut        int     `json:"left_out"`
	UnmatchedEdges float64 `json:"unmatched_edge_share"`
	UnmatchedMoney float64 `json:"unmatched_money_share"`
}

// Peers returns the summaries of a matching. In protocol 4 an edge whose amounts differ is
// unmatched too.
func Peers(rules ledger.Rules, m ledger.Matching) []Peer {
	var list []Peer
	for _, p := range m.Peers {
		lost := p
		if !rules.Reconcile {
			lost.OnlyHere, lost.AmountsDiffer = p.OnlyHere+p.AmountsDiffer, 0
			lost.MoneyOnlyHere = p.MoneyOnlyHere.Add(p.MoneyDiffers)
		}
		edges, money := lost.Unmatched()
		list = append(list, Peer{p.Peer, p.Edges(), p.Agreed, p.AmountsDiffer, p.InMargin, p.OnlyHere, p.OnlyThere, p.LeftOut, edges, money})
	}
	return list
}

// poorShare is the unmatched share above which people are warned.
const poorShare = 0.1

// Poor reports whether so much is unmatched that an export is probably wrong.
func (p Peer) Poor() bool { return max(p.UnmatchedEdges, p.UnmatchedMoney) > poorShare }

// Shares returns the unmatched shares in words.
func (p Peer) Shares() string {
	return fmt.Sprintf("%s of the edges and %s of the money", Percent(p.UnmatchedEdges), Percent(p.UnmatchedMoney))
}

// Percent formats a share without rounding a small one to zero.
func Percent(share float64) string {
	if share > 0 && share < 0.001 {
		return "< 0.1 %"
	}
	return fmt.Sprintf("%.1f %%", 100*share)
}

// Warn warns if the matching of a bank with this peer is poor.
func (p Peer) Warn(u *ui.UI, bank string) {
	if p.Poor() {
		u.Warn("%s: %s with %s are unmatched and carry no risk: check that both exports cover the same days and spell accounts alike",
			bank, p.Shares(), p.Bank)
	}
}

// WarnIdle warns of the members with which a bank lists no payment. Their names are probably
// missing in its mapping, so that they pass for outside banks.
func WarnIdle(u *ui.UI, l *ledger.Ledger, members []string) {
	active := map[string]bool{l.Bank: true}
	for _, e := range l.Edges {
		active[l.Peer(e)] = true
	}
	if idle := slices.DeleteFunc(slices.Clone(members), func(name string) bool { return active[name] }); len(idle) > 0 {
		u.Warn("%s has no payment with %s: check how the data name each member (banks in the mapping of prepare)", l.Bank, ui.List(idle))
	}
}

// Consortium has the summaries of several banks, by bank.
type Consortium map[string][]Peer

// Of summarizes the matchings of ledgers.
func Of(ledgers []*ledger.Ledger, matched []ledger.Matching) Consortium {
	c := make(Consortium)
	for i, l := range ledgers {
		c[l.Bank] = Peers(l.Rules, matched[i])
	}
	return c
}

// Show prints a row for each bank and peer, or one line if all books agree.
func (c Consortium) Show(u *ui.UI) {
	t, agree := &ui.Table{Left: []int{0, 1}}, true
	t.Add("bank", "peer", "edges", "different amounts", "in margin", "unmatched edges", "unmatched money")
	for _, bank := range slices.Sorted(maps.Keys(c)) {
		for _, p := range c[bank] {
			p.Warn(u, bank)
			agree = agree && p.Agreed == p.Edges
			t.Add(bank, p.Bank, strconv.Itoa(p.Edges), strconv.Itoa(p.AmountsDiffer), strconv.Itoa(p.InMargin),
				Percent(p.UnmatchedEdges), Percent(p.UnmatchedMoney))
		}
	}
	if agree {
		u.Say("The books agree: 0 %% of the edges and of the money are unmatched between any two banks.\n")
		return
	}
	u.Text(t.String() + "\n")
}

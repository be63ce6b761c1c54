package analysis

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Match summarizes how well this bank's edges match the edges of one peer; see [ledger.PeerMatch].
// It contains no account ids or amounts, so it is safe to log. Shares range from 0 to 1.
type Match struct {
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

// Matches summarizes m for each peer. If rules.Reconcile is false (protocol 4), edges whose amounts
// differ are also treated as unmatched.
func Matches(rules ledger.Rules, m ledger.Matching) []Match {
	var list []Match
	for _, p := range m.Peers {
		lost := p
		if !rules.Reconcile {
			lost.OnlyHere = p.OnlyHere + p.AmountsDiffer
			lost.AmountsDiffer = 0
			lost.MoneyOnlyHere = p.MoneyOnlyHere.Add(p.MoneyDiffers)
		}
		edges, money := lost.Unmatched()
		list = append(list, Match{p.Peer, p.Edges(), p.Agreed, p.AmountsDiffer, p.InMargin,
			p.OnlyHere, p.OnlyThere, p.LeftOut, edges, money})
	}
	return list
}

// poorShare is the unmatched fraction above which a warning is issued.
const poorShare = 0.1

// Poor reports whether so much is unmatched that an export is probably wrong.
func (p Match) Poor() bool { return max(p.UnmatchedEdges, p.UnmatchedMoney) > poorShare }

// Shares formats the unmatched shares for display.
func (p Match) Shares() string {
	return fmt.Sprintf("%s of the edges and %s of the money",
		human.Percent(p.UnmatchedEdges), human.Percent(p.UnmatchedMoney))
}

// Unmatched returns the unmatched.csv to write in folder. It lists this bank's edges that the peer
// omits or records with a different amount. Edges known only to the peer appear in the peer's file.
func Unmatched(folder string, l *ledger.Ledger, m ledger.Matching) disk.File {
	reasons := map[ledger.Status]string{ledger.Unlisted: "only_here", ledger.AmountDiffers: "amounts_differ"}
	effects := map[ledger.Effect]string{ledger.Ignored: "ignored", ledger.Counted: "counted",
		ledger.Unconfirmed: "unconfirmed"}
	return disk.File{Path: filepath.Join(folder, store.UnmatchedFile), Text: func(to io.Writer) error {
		w := tabular.NewWriter(to)
		w.Write("id_source", "bank_source", "id_destination", "bank_destination",
			"amount", "period", "reason", "effect")
		for i, status := range m.Status[:l.Len()] {
			if status != ledger.Unlisted && status != ledger.AmountDiffers {
				continue
			}
			if e := l.Entry(i); !e.LeftOut {
				w.Write(e.Source.ID, e.Source.Bank, e.Destination.ID, e.Destination.Bank,
					e.Amount.String(), strconv.Itoa(e.Period), reasons[status], effects[l.Effect(m, i)])
			}
		}
		return w.Flush()
	}}
}

// amountsWarning returns a warning if [ledger.PeerMatch.MostAmountsDiffer] is true, or else "".
func (p Match) amountsWarning() string {
	if !(ledger.PeerMatch{Agreed: p.Agreed, AmountsDiffer: p.AmountsDiffer}).MostAmountsDiffer() {
		return ""
	}
	return fmt.Sprintf("the amounts of %d of the %d edges shared with %s differ: "+
		"check with that bank whether either export is in another currency or in cents, lists payments twice, "+
		"uses different exchange rates, or includes fees",
		p.AmountsDiffer, p.Agreed+p.AmountsDiffer, p.Bank)
}

// Warning returns a message, prefixed with bank, if [Match.Poor] is true or nearly all amounts
// differ. Otherwise it returns "".
func (p Match) Warning(bank string) string {
	var faults []string
	if p.Poor() {
		faults = append(faults, fmt.Sprintf("%s with %s are unmatched and carry no risk: "+
			"check that both exports cover the same days and use the same account ids and bank codes",
			p.Shares(), p.Bank))
	}
	if text := p.amountsWarning(); text != "" {
		faults = append(faults, text)
	}
	if faults == nil {
		return ""
	}
	return bank + ": " + strings.Join(faults, "; ")
}

// CheckMembers returns an error naming any members with which l has no payments. They are probably
// missing from the bank's mapping and so mistaken for outside banks.
func CheckMembers(l *ledger.Ledger, members []string) error {
	active := map[string]bool{l.Bank: true}
	for _, e := range l.All() {
		active[l.Peer(e)] = true
	}
	if idle := slices.DeleteFunc(slices.Clone(members), func(name string) bool { return active[name] }); len(idle) > 0 {
		return fmt.Errorf("%s has no payments with %s: check the bank codes under banks in the mapping or, "+
			"if you have an invitation, ask the operator to check its codes", l.Bank, human.List(idle))
	}
	return nil
}

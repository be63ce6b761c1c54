package propagate

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// minUnmatched is the number of unmatched edges from which the default limit applies. Two banks
// with few common edges can exceed any share by chance.
const minUnmatched = 10

// BookRules decides whether a bank's books fit those of its peers. The zero value enforces only the
// manifest's max_unmatched. An audit must use it, because a party's own rules are not on the log.
type BookRules struct {
	// Own adds the party's own rules: the default of max_unmatched, and that most amounts agree.
	Own bool

	DifferentAmounts []string // peers with which the amounts need not agree
	Remedy           string   // if set, replaces the advice to edit the session file or the party file
}

// Check returns a [party.Refusal] if the matching with one of peers violates the rules. A
// max_unmatched of 1 in m accepts any books.
func (b BookRules) Check(m schema.PropagateManifest, peers []ledger.PeerMatch) error {
	limit := UnmatchedLimit(m)
	var differing []string
	for _, p := range peers {
		limited := m.LimitUnmatched || (b.Own && p.OnlyHere+p.OnlyThere >= minUnmatched)
		if limited && exceedsUnmatched(p, limit) {
			return &party.Refusal{
				Reason: "more of its payments with another bank are unmatched than max_unmatched allows",
				Err: fmt.Errorf("unmatched payments with %s exceed max_unmatched (0.2 unless set): %s. "+
					"If both are correct, %s",
					p.Peer, unmatchedAdvice(p),
					cmp.Or(b.Remedy, "agree on a higher max_unmatched for a new session"))}
		}
		if p.MostAmountsDiffer() && !slices.Contains(b.DifferentAmounts, p.Peer) {
			differing = append(differing, p.Peer)
		}
	}
	if !b.Own || differing == nil || limit == schema.ShareUnit {
		return nil
	}
	remedy := fmt.Sprintf("add allow_different_amounts: [%s] to the party file before a new session, "+
		"and ask the other side to list this bank", strings.Join(slices.Concat(b.DifferentAmounts, differing), ", "))
	return &party.Refusal{Reason: "nearly all amounts of its payments with another bank differ",
		Err: fmt.Errorf("nearly all amounts with %s differ: check whether an export is in cents or in another "+
			"currency. If only exchange rates or fees differ, %s",
			strings.Join(differing, " and "), cmp.Or(b.Remedy, remedy))}
}

// UnmatchedLimit returns m's max_unmatched, or its default of 0.2, in millionths.
func UnmatchedLimit(m schema.PropagateManifest) uint32 {
	if m.LimitUnmatched {
		return m.MaxUnmatched
	}
	return schema.ShareUnit / 5
}

// exceedsUnmatched reports whether the unmatched fraction of edges or money in p exceeds limit, in
// millionths. It uses exact arithmetic, so that a replay gives the same answer on every processor.
func exceedsUnmatched(p ledger.PeerMatch, limit uint32) bool {
	share := big.NewRat(int64(limit), schema.ShareUnit)
	above := func(part, whole *big.Int) bool {
		return part.Sign() > 0 && new(big.Rat).SetFrac(part, whole).Cmp(share) > 0
	}
	return above(p.MoneyOnlyHere.Big(), p.Money.Big()) ||
		above(big.NewInt(int64(p.OnlyHere+p.OnlyThere)), big.NewInt(int64(p.Edges())))
}

// unmatchedAdvice says what to check. A bank that is missing a code of its peer omits those edges,
// whereas wrong ids or another month leave about as many unmatched on each side.
func unmatchedAdvice(p ledger.PeerMatch) string {
	if max(p.OnlyHere, p.OnlyThere) > 2*min(p.OnlyHere, p.OnlyThere) {
		return "one bank lists most of them, so check whether a bank code is missing from the mapping or the " +
			"invitation, and that both exports cover the same days"
	}
	return "check that both exports cover the same days and use the same account ids"
}

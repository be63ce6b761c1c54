package analysis

import (
	"cmp"
	"fmt"
	"slices"

	"riskprop/party/human"
)

// ranked returns the number of accounts that have a rank.
func (r *Result) ranked() int { return len(r.Accounts) - r.Run.Withheld }

// placeAlone returns a.RankAlone, adjusted to be comparable with a.Rank. It skips accounts with
// withheld scores, which have no joint rank; otherwise every account below them would appear to
// gain a place. An account that has risk only in the joint result is placed last, because the rank
// shared by all zero scores can be misleadingly high.
func (r *Result) placeAlone(a Account) int {
	if !r.Run.hasRisk(a.Alone()) && r.Run.hasRisk(a.Final) {
		return r.ranked()
	}
	above, _ := slices.BinarySearch(r.withheldRanks, a.RankAlone)
	return a.RankAlone - above
}

// listedAlone returns a's rank alone for the report's table, or 0 if a has no risk alone. Such
// accounts all tie, so any number would suggest an order that does not exist.
func (r *Result) listedAlone(a Account) int {
	if !r.Run.hasRisk(a.Alone()) {
		return 0
	}
	return r.placeAlone(a)
}

// raised reports whether the other banks have added to the score of an account.
func (a Account) raised() bool {
	return !a.Withheld && !a.Local && a.Final-a.Alone() > alertExactness*a.Final
}

// gain returns the number of places that the account rose in the ranking because of other banks'
// data.
func (r *Result) gain(a Account) int {
	if !a.raised() {
		return 0
	}
	return max(0, r.placeAlone(a)-a.Rank)
}

// Story illustrates the benefit of the joint run by describing the alert whose rank rose most. It
// considers the top ten open alerts that are [New], have a joint score and are neither
// [Entry.LocalOnly] nor [Entry.ClearedEarlier]. It returns "" if none rose.
func (r *Report) Story() string {
	var first []Account
	for _, a := range r.work().Alerts {
		isLead := a.Status.Open() && a.ClearedEarlier == "" && !a.LocalOnly
		if isLead && a.List == New && !a.Local && len(first) < 10 {
			first = append(first, a.Account)
		}
	}
	slices.SortStableFunc(first, func(a, b Account) int {
		return cmp.Compare(r.placeAlone(b)-b.Rank, r.placeAlone(a)-a.Rank)
	})
	if len(first) == 0 || r.placeAlone(first[0]) <= first[0].Rank {
		return ""
	}
	return human.Printable(first[0].ID) + " " + r.explainer().ranks(first[0])
}

// ranks describes the account's rank with and without the other banks' data.
func (x explainer) ranks(a Account) string {
	opened := x.ranked()
	joint, alone := ordinal(a.Rank, opened), ordinal(x.placeAlone(a), opened)
	switch {
	case x.Run.Session == "":
		return fmt.Sprintf("ranks %s of %d", alone, opened)
	case a.Local:
		return fmt.Sprintf("ranks %s of %d by its score alone", joint, opened)
	case !x.Run.hasRisk(a.Alone()) && !x.Run.hasRisk(a.Final):
		return "shows no risk in this run, either jointly or alone"
	case a.Rank == x.placeAlone(a):
		return fmt.Sprintf("ranks %s of %d, both jointly and alone", joint, opened)
	case a.Rank < x.placeAlone(a):
		return fmt.Sprintf("rises from %s to %s of %d when the banks work together", alone, joint, opened)
	}
	return fmt.Sprintf("falls from %s to %s of %d when the banks work together", alone, joint, opened)
}

// ordinal formats rank as "1st", "2nd" and so on, or as "last".
func ordinal(rank, all int) string {
	ending := "th"
	switch {
	case rank == all && all > 1:
		return "last"
	case rank%100/10 == 1:
	case rank%10 == 1:
		ending = "st"
	case rank%10 == 2:
		ending = "nd"
	case rank%10 == 3:
		ending = "rd"
	}
	return fmt.Sprint(rank) + ending
}

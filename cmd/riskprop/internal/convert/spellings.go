package convert

import (
	"slices"
	"strings"
	"sync"

	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// checkBankSpellings looks for banks whose names differ only in case, spacing or punctuation.
// written lists the banks that get a folder. A party refuses a non-member whose name is another
// spelling of a member's, so such a pair is a problem. Any other pair is a finding.
//
// One bank's export does not show who the other members are. There, only another case of the
// bank's own name is a problem. An invitation has already resolved the members' names, so the
// check is skipped.
func (n *network) checkBankSpellings(written []uint32, sums *periodSums, problems *ledger.Problems) {
	if n.month != "" {
		return
	}
	var members []string
	for _, bank := range written {
		members = append(members, n.banks.names[bank])
	}
	others := slices.DeleteFunc(slices.Clone(n.banks.names), func(name string) bool {
		return name == config.OutsideBank || slices.Contains(members, name)
	})
	named := sync.OnceValue(func() map[string]bool { return n.namedBanks(sums) })
	first := make(map[string]string) // first spelling of each name; a member's if there is one
	for _, name := range slices.Concat(members, others, []string{config.OutsideBank}) {
		folded := tabular.Fold(name)
		other, seen := first[folded]
		mayBeMember := slices.Contains(members, name) || (n.banks.own != "" && !strings.EqualFold(name, other))
		switch {
		case !seen:
			first[folded] = name
		case !named()[name]:
		case slices.Contains(members, other) && !mayBeMember:
			problems.Addf("the banks %s and %s are spelled too much alike for a run: under banks in the mapping, "+
				"give them the same name if they are one bank, and distinct names if not",
				ledger.Quote(other), ledger.Quote(name))
		default:
			n.findings.similarBanks.addAt("the form " + ledger.Quote(other) + " and " + ledger.Quote(name))
		}
	}
}

// namedBanks returns the set of bank names in the transfers of sums.
func (n *network) namedBanks(sums *periodSums) map[string]bool {
	named := make(map[string]bool)
	for _, payments := range [][]payment{sums.payments, sums.margin} {
		for _, p := range payments {
			switch {
			case p.source > 0 && p.destination > 0:
				named[n.banks.names[n.accounts.bankAt[p.source]]] = true
				named[n.banks.names[n.accounts.bankAt[p.destination]]] = true
			case p.source == 0 && p.flags&notCash != 0:
				named[config.OutsideBank] = true
			}
		}
	}
	return named
}

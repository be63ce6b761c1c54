package convert

import (
	"cmp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// doubtIDs records the doubts about ids that merge or split customers. It examines the accounts of
// the members and of the banks that get a folder, since the others have no score.
func (n *network) doubtIDs(banks []uint32) {
	isMember := make([]bool, len(n.banks.names))
	for i, name := range n.banks.names {
		isMember[i] = name == n.banks.own || n.banks.directory.isMember(name) || slices.Contains(banks, uint32(i))
	}
	var masked tally
	for _, a := range n.accounts.all {
		if place := n.findings.masked[a.id]; place != "" && isMember[a.bank] {
			masked.addAt(place)
		}
	}
	n.doubtRows(config.MaskedIDs, "ids of members' accounts are masked or garbled, so customers may be merged",
		masked, "export the full ids")
	if banks == nil { // earlier problems left the accounts incomplete
		return
	}
	if ids := n.placeholderIDs(isMember, banks); ids != nil {
		n.doubt(config.PlaceholderIDs, "ids of members' accounts look like placeholders, so customers may be merged",
			ledger.QuoteAll(ids)+"; list them under missing")
	}
	n.doubtRows(config.SplitIDs, "ids of members' accounts differ only in case or leading zeros, so one customer "+
		"may count as two", n.splitIDs(isMember), "export all ids as text, in one format")
}

// placeholderIDs returns the ids of members' accounts in payments that seem to stand for unknown
// accounts: a filler such as 0000000000, or a word among numbered ids. An account in a customer
// list is real, so it judges words only at the given banks, which get a folder.
func (n *network) placeholderIDs(isMember []bool, banks []uint32) (ids []string) {
	candidates := make(map[uint32]bool)
	wordy := make(map[int]bool)     // lengths of the numbered ids that consist mostly of letters
	series := make(map[string]bool) // the ids next to a filler in a series, without their last digit
	words, numbered := 0, 0
	for i, a := range n.accounts.all {
		if !isMember[a.bank] {
			continue
		}
		digits := countDigits(a.id)
		if digits == 0 {
			words++
		} else {
			numbered++
		}
		isWord := digits == 0 && slices.Contains(banks, a.bank)
		if (isWord || cell.IsFiller(a.id)) && !n.accounts.isListed(i) {
			candidates[i] = true
		} else if stem := a.id[:len(a.id)-1]; digits == len(a.id) && strings.Trim(stem, "9") == "" {
			series[stem] = true
		}
		if digits > 0 && 2*digits < len(a.id) {
			wordy[len(a.id)] = true
		}
	}
	for i := range candidates {
		id := n.accounts.list[i].id
		// Simulators number their accounts from 0. A random pseudonym may have no digit by chance,
		// but then others of its length have few.
		isOfSeries := series[id[:len(id)-1]] && cell.IsDigit(id[0])
		isOrdinaryWord := !cell.IsFiller(id) && (wordy[len(id)] || numbered < 10*words)
		if isOfSeries || isOrdinaryWord {
			delete(candidates, i)
		}
	}
	for _, p := range n.journal.payments {
		if len(candidates) == 0 {
			break
		}
		for _, i := range [...]uint32{p.source, p.destination} {
			if candidates[i] && n.journal.window.covers(p.day) {
				ids = append(ids, n.accounts.list[i].id)
				delete(candidates, i)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func countDigits(id string) (count int) {
	for i := range len(id) {
		if cell.IsDigit(id[i]) {
			count++
		}
	}
	return count
}

// splitIDs counts the pairs of accounts at a member whose ids differ only in case or leading zeros,
// unless a party treats them as one or a customer list has both. They are not merged, since such
// ids can be distinct. An account whose bank is unknown is compared with the exporting bank's.
func (n *network) splitIDs(isMember []bool) (pairs tally) {
	fold := func(id string) string { return cmp.Or(strings.TrimLeft(strings.ToUpper(id), "0"), "0") }
	if !slices.ContainsFunc(n.accounts.list, func(a account) bool { return a.id != "" && fold(a.id) != a.id }) {
		return pairs
	}
	first := newIndex() // first account with each folded id
	compare := func(i, j uint32) {
		a, b := n.accounts.list[i].id, n.accounts.list[j].id
		if i == 0 || cell.CanonicalID(a) == cell.CanonicalID(b) {
			return
		}
		if !n.accounts.isListed(i) || !n.accounts.isListed(j) {
			pairs.addAt("the form " + ledger.Quote(a) + " and " + ledger.Quote(b))
		}
	}
	for i, a := range n.accounts.all {
		if !isMember[a.bank] {
			continue
		}
		k := n.banks.respelled(a, fold(a.id))
		other := first.get(k)
		if other == 0 {
			first.add(k, i)
		}
		compare(other, i)
	}
	for i, a := range n.accounts.all {
		if n.banks.own != "" && n.banks.names[a.bank] == config.OutsideBank {
			compare(first.get(key{n.banks.byName[n.banks.own], fold(a.id)}), i)
		}
	}
	return pairs
}

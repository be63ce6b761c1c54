package evaluate

import (
	"riskprop/party/analysis"
	"riskprop/party/ledger"
)

// groupRules names the ways of grouping alerts. The first uses the report's cases. The others are
// baselines: "direct" joins alerts if one pays the other, and "any shared" also joins alerts that
// share a counterparty.
var groupRules = [...]string{"cases", "direct", "any shared"}

// tallies holds one tally per entry of groupRules.
type tallies [len(groupRules)]tally

// tally holds the counts used to evaluate a grouping rule, summed over all banks.
type tally struct {
	banks, alerts, launderers, cases int
	// largest counts the alerts in each bank's largest case, and inLargest counts the launderers
	// among them.
	largest, inLargest int

	// The next fields count pairs of alerts, and are zero unless the laundering schemes are known.
	// A pair is joined if both alerts are in one case, and related if both are in one scheme.
	joined, joinedGuilty int // joinedGuilty counts joined pairs of launderers
	related, linkable    int // linkable counts related pairs connected by scheme payments that the bank sees
	right                int // number of pairs that are both joined and related

	// A case suggests accounts to ask other banks about. asked counts the suggestions from cases
	// that contain a launderer. askedRight counts the suggested accounts that are in the same
	// laundering scheme as one of the case's alerts.
	asked, askedRight int

	// Each bank has a list of accounts to ask other banks about. These fields count the lists, the
	// listed accounts, and the listed launderers.
	lists, listed, listedRight int
}

// truth is the ground truth about accounts, keyed by account ID.
type truth struct {
	labels  labels         // labels of one bank's accounts
	schemes map[string]int // scheme number of each launderer at any bank; nil if unknown
}

// add tallies one bank's cases, and the two baseline groupings of the same alerts.
func (all *tallies) add(p *ledger.Payments, cases []analysis.Case, known truth) {
	var alerts []uint32
	isAlert, found := make(map[uint32]bool), make(partition)
	for _, c := range cases {
		first, schemes := len(alerts), make(map[int]bool)
		for _, a := range c.Alerts {
			i, _ := p.Ledger.Index(a.ID)
			alerts, isAlert[uint32(i)] = append(alerts, uint32(i)), true
			found.unite(uint32(i), alerts[first])
			schemes[known.schemes[a.ID]] = true
		}
		delete(schemes, 0)
		if len(schemes) == 0 {
			continue
		}
		for _, inquiry := range c.Ask {
			for _, id := range inquiry.Accounts {
				all[0].asked++
				all[0].askedRight += count(schemes[known.schemes[id]])
			}
		}
	}
	direct := make(partition)
	shared := make(partition)
	visible := make(partition)
	for _, row := range p.List {
		if isAlert[row.From] && isAlert[row.To] {
			direct.unite(row.From, row.To)
		}
		if (isAlert[row.From] || isAlert[row.To]) && row.From != p.Nobody() && row.To != p.Nobody() {
			shared.unite(row.From, row.To)
		}
		if s := known.schemes[p.Endpoints[row.From].ID]; s > 0 && s == known.schemes[p.Endpoints[row.To].ID] {
			visible.unite(row.From, row.To)
		}
	}
	for rule, groups := range []partition{found, direct, shared} {
		all[rule].addSizes(p, alerts, groups, known.labels)
		if known.schemes != nil {
			all[rule].addPairs(p, alerts, groups, visible, known.schemes)
		}
	}
}

func (t *tally) addSizes(p *ledger.Payments, alerts []uint32, groups partition, known labels) {
	sizes, launderers := make(map[uint32]int), make(map[uint32]int)
	var largest uint32
	for _, a := range alerts {
		group, launders := groups.find(a), count(known[p.Endpoints[a].ID] != "")
		sizes[group]++
		launderers[group] += launders
		t.launderers += launders
		if sizes[group] > sizes[largest] {
			largest = group
		}
	}
	t.banks++
	t.alerts += len(alerts)
	t.cases += len(sizes)
	t.largest += sizes[largest]
	t.inLargest += launderers[largest]
}

func (t *tally) addPairs(p *ledger.Payments, alerts []uint32, groups, visible partition, schemes map[string]int) {
	for i, a := range alerts {
		for _, b := range alerts[:i] {
			ofA, ofB := schemes[p.Endpoints[a].ID], schemes[p.Endpoints[b].ID]
			joined, related := groups.find(a) == groups.find(b), ofA > 0 && ofA == ofB
			t.joined += count(joined)
			t.joinedGuilty += count(joined && ofA > 0 && ofB > 0)
			t.related += count(related)
			t.linkable += count(related && visible.find(a) == visible.find(b))
			t.right += count(joined && related)
		}
	}
}

func count(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// partition is a union-find structure. It maps accounts to their parents; roots have none.
type partition map[uint32]uint32

func (s partition) find(a uint32) uint32 {
	parent, found := s[a]
	if !found {
		return a
	}
	s[a] = s.find(parent)
	return s[a]
}

func (s partition) unite(a, b uint32) {
	a, b = s.find(a), s.find(b)
	if a != b {
		s[a] = b
	}
}

package analysis

import (
	"cmp"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"

	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// dominant is the share of their weight from which one counterparty is named in place of several.
const dominant = 0.8

// scorePart identifies one of the three parts of a score; see [Account].
type scorePart int

const (
	initialPart scorePart = iota
	ownBankPart
	otherBanksPart // including risk of the bank's own customers that returns through other banks
)

// largestPart returns the part that contributes most to the score by which a is listed.
func (a Account) largestPart() scorePart {
	initial := a.Self
	if a.neighbourhood { // the initial score is also a factor of the other parts
		initial = max(initial, a.Initial)
	}
	parts := []float64{initial, a.OwnBank, a.working() - a.Self - a.OwnBank - exactness}
	return scorePart(slices.Index(parts, slices.Max(parts)))
}

// mainSource says in a sentence where the largest part of a's score comes from.
func (r *Result) mainSource(a Account) string {
	const start = "Its score comes mainly from "
	switch part := a.largestPart(); {
	case !r.Run.hasRisk(a.working()):
		return "No risk has reached it."
	case part == initialPart:
		return start + "its own initial score."
	case part == ownBankPart:
		return start + "risk passed on by other customers of " + r.Run.Bank + "."
	case a.working()-a.Alone() < a.aloneRest:
		return start + "customers of " + r.Run.Bank + " with whom it shares counterparties at other banks."
	case r.Run.Noise > 0:
		return start + "other banks, or their noise."
	}
	return start + "other banks."
}

// mainFact returns the fact behind the largest part of a's score: the payments along which that
// risk can have arrived, or else the initial score.
func (r *Result) mainFact(a Account, account uint32) fact {
	part := a.largestPart()
	if part == ownBankPart && r.neighbour(a, account).ID != "" {
		return slices.Concat(r.neighbourFact(a, account), r.reportedFact(a, account))[0]
	}
	weights := r.senders(account, part)
	if len(weights) == 0 {
		return r.initialFact(a)
	}
	// The bank does not know which account at another bank sent the risk, so the fact covers them
	// all unless one has nearly all the weight.
	sorted := slices.SortedFunc(maps.Keys(weights), ledger.Endpoint.Compare)
	all, total := make(endpoints), 0.0
	var banks []string
	for _, e := range sorted {
		all[e] = true
		total += weights[e]
		banks = append(banks, e.Bank)
	}
	largest := slices.MaxFunc(sorted, func(x, y ledger.Endpoint) int { return cmp.Compare(weights[x], weights[y]) })
	if weights[largest] > dominant*total {
		return r.dealings(a, endpoints{largest: true}, r.name(largest))
	}
	return r.dealings(a, all, accountsAt(banks))
}

// senders returns the weights of the counterparties that can have contributed to a part of an
// account's score. Widely used ones, such as a large employer, are included only if there is no
// other: they would have raised many other accounts too.
func (r *Result) senders(account uint32, part scorePart) map[ledger.Endpoint]float64 {
	n, b := r.network, r.book()
	weights := make(map[ledger.Endpoint]float64)
	for t := range n.ties(int(account)) {
		reaches := ownBankPart
		if t.other >= len(b.accounts) {
			reaches = otherBanksPart
		}
		if reaches != part || n.isUnconfirmed(t.edge) {
			continue
		}
		weight := t.amount
		if n.Rules.Neighbourhood {
			weight = math.Sqrt(weight)
		}
		weights[r.origin(*b.accounts[account], source{entry: t.edge})] += weight
	}
	rare := maps.Clone(weights)
	maps.DeleteFunc(rare, func(e ledger.Endpoint, _ float64) bool { return b.widelyUsedEndpoint(e) })
	if len(rare) > 0 {
		return rare
	}
	return weights
}

// initialFact states the initial score of a, and where it is from.
func (r *Result) initialFact(a Account) fact {
	digits := 2
	if a.Initial > 0 && a.Initial < 0.01 {
		digits = 4
	}
	claim := "has an initial score of " + number(a.Initial, digits)
	origin := "from the bank's data"
	causes, _ := r.causes() // Warnings has the error
	if _, err := os.Stat(filepath.Join(r.Folder, store.UnscaledFile)); err == nil && r.Folder != "" {
		origin = "after scaling to the banks' common mean"
	} else if causes[a.ID] != nil {
		origin = "from the bank's model"
	}
	return fact{claim: claim, sentence: "It " + claim + ", " + origin + "."}
}

// headline returns the claim of the first fact. Unless that is about behaviour itself, it adds the
// next fact if that describes striking behaviour.
func headline(facts []fact) string {
	first := facts[0]
	if first.topic != "" || len(facts) == 1 {
		return first.claim
	}
	if next := facts[1]; next.strong && next.topic != "" && !next.plainAmount() {
		return first.claim + "; " + next.claim
	}
	return first.claim
}

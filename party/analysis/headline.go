package analysis

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"riskprop/party/internal/store"
)

// riskSource is where most of an account's score comes from.
type riskSource int

const (
	fromInitial   riskSource = iota
	fromCustomers            // of the same bank
	fromReturning            // the risk of its customers, by way of accounts at other banks
	fromOtherBanks
)

// sourceOf returns the largest source of the score by which a is listed.
func (x explainer) sourceOf(a Account) riskSource {
	if a.Initial >= a.working() && x.gain(a) == 0 { // it stood out before any risk reached it
		return fromInitial
	}
	added := a.working() - a.Alone()
	// With the neighbourhood method, the initial score is a factor of all parts, and comes back
	// through every counterparty. Unless the other banks have doubled the score, it then dominates.
	if a.neighbourhood && added <= a.Alone() && a.Initial > min(a.working()/2, cmp.Or(a.G, 1)) {
		return fromInitial
	}
	own, returning := a.OwnBank, a.aloneRest
	if g := x.network.baselines; a.neighbourhood && a.Local && g.Alone[a.number] > 0 { // OwnBank then has both
		own *= g.Inside[a.number] / g.Alone[a.number]
		returning = a.OwnBank - own
	}
	parts := []float64{min(a.Self, a.Initial), own, returning, added - exactness}
	return riskSource(slices.Index(parts, slices.Max(parts)))
}

// mainSource says in a sentence where the largest part of a's score comes from.
func (x explainer) mainSource(a Account) string {
	const start = "Its score comes mainly from "
	switch source := x.sourceOf(a); {
	case source == fromInitial && a.Initial == 0:
		return "No risk has reached it."
	case source == fromInitial && a.Initial >= a.working():
		return "Its score was already as high, or higher, before the run."
	case source == fromInitial:
		return start + "its own initial score."
	case source == fromCustomers:
		return start + "risk passed on by other customers of " + x.Run.Bank + "."
	case source == fromReturning:
		return start + "customers of " + x.Run.Bank + " with whom it shares counterparties at other banks."
	case x.Run.Noise > 0:
		return start + "other banks, or their noise."
	}
	return start + "other banks."
}

// mainFact returns the fact behind the largest part of a's score: the payments along which that
// risk can have arrived, or else the initial score. customers are the facts about a's payments with
// the bank's own customers, the largest contributor first.
func (x explainer) mainFact(a Account, customers []fact) fact {
	source := x.sourceOf(a)
	if source == fromInitial {
		return x.initialFact(a)
	}
	if source == fromCustomers && len(customers) > 0 {
		return customers[0]
	}
	f := x.sendersFact(a, source != fromCustomers)
	switch {
	case source == fromOtherBanks && isPetty(a, f) && len(customers) > 0: // it came through that customer
		f = customers[0]
	case f.claim == "":
		f = x.sendersFact(a, false)
	}
	if f.claim == "" {
		return x.initialFact(a)
	}
	f.lead = map[riskSource]string{
		fromCustomers:  "is close to risky customers: ",
		fromReturning:  "shares counterparties with risky customers: ",
		fromOtherBanks: "gets its score mainly via other banks: ",
	}[source]
	return f
}

// initialFact states the initial score of a, and where it is from.
func (x explainer) initialFact(a Account) fact {
	claim := "has an initial score of " + shortScore(a.Initial)
	origin := "from the bank's data"
	causes, _ := x.causes() // Warnings has the error
	if x.scaled() {
		origin = "after scaling to the banks' common mean"
	} else if causes[a.ID] != nil {
		origin = "from the bank's model"
	}
	return fact{claim: claim, sentence: "It " + claim + ", " + origin + "."}
}

// hasScaledScores reports whether monthly has scaled the mapping's scores in a folder of data.
func hasScaledScores(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, store.UnscaledFile))
	return err == nil && folder != ""
}

// shortScore formats a score with two decimals, or with four if it is below 0.01.
func shortScore(score float64) string {
	if score > 0 && score < 0.01 {
		return number(score, 4)
	}
	return number(score, 2)
}

// headline returns the claim of the first fact. Unless that is about behaviour itself, it adds the
// next striking one.
func headline(facts []fact) string {
	first := facts[0]
	text := first.lead + first.claim
	if first.topic != "" {
		return text
	}
	for _, f := range facts[1:] {
		// A second number of counterparties, counted differently, would look like a contradiction.
		recount := first.others != nil && (f.topic == "payers" || f.topic == "payees" || f.topic == "both ways")
		if f.reported || (f.strong && f.topic != "" && !f.plainAmount() && !recount) {
			return text + "; " + f.claim
		}
	}
	return text
}

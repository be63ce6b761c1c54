package analysis

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"riskprop/party/bank/store"
)

// riskSource identifies the largest source of an account's score.
type riskSource int

const (
	fromInitial   riskSource = iota
	fromCustomers            // other customers of this bank
	fromReturning            // this bank's customers, whose risk passes through other banks and returns
	fromOtherBanks
)

// sourceOf returns the main source of the score by which the account is ranked.
func (x explainer) sourceOf(a Account) riskSource {
	if a.Initial >= a.effectiveScore() && x.gain(a) == 0 { // the score was at least as high before propagation
		return fromInitial
	}
	added := a.effectiveScore() - a.Alone()
	// With the neighbourhood method, treat a high initial score as the main source, unless other
	// banks more than doubled the account's score. The initial score is a factor in every part of
	// the final score, and also flows back through the counterparties.
	if a.neighbourhood && added <= a.Alone() && a.Initial > min(a.effectiveScore()/2, cmp.Or(a.G, 1)) {
		return fromInitial
	}
	own, returning := a.OwnBank, a.aloneRest
	// If the score was computed from this bank's data alone, a.OwnBank includes risk that left this
	// bank and came back. Move that part from own to returning.
	if g := x.network.baselines; a.neighbourhood && a.Local && g.Alone[a.number] > 0 {
		own *= g.Inside[a.number] / g.Alone[a.number]
		returning = a.OwnBank - own
	}
	parts := []float64{min(a.Self, a.Initial), own, returning, added - exactness}
	return riskSource(slices.Index(parts, slices.Max(parts)))
}

// mainSource returns a sentence naming the largest source of a's score.
func (x explainer) mainSource(a Account) string {
	const start = "Its score comes mainly from "
	source := x.sourceOf(a)
	switch larger := x.largerPart(a, source); {
	case source == fromInitial && a.Initial == 0:
		return "No risk has reached it."
	case source == fromInitial && a.Initial >= a.effectiveScore():
		return "Its score was already as high, or higher, before the run."
	case larger != "" && source == fromInitial && a.neighbourhood:
		return "Its score comes mainly " + larger + ", amplified by its initial score."
	case larger != "":
		return "Its score comes mainly " + larger + "."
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

// largerPart names the largest part in [explainer.explainScore], or returns "" if that is the part
// that includes source. The two can differ, because sourceOf divides the risk that comes through
// other banks by its origin, and credits the initial score with its effect on the other parts.
func (x explainer) largerPart(a Account, source riskSource) string {
	part := a.OtherBanks
	switch {
	case source == fromInitial:
		part = a.Self
	case source == fromCustomers, a.Local:
		part = a.OwnBank
	}
	self := min(a.Self, a.Initial) // without the floor that even an initial score of 0 gets
	switch largest := max(self, a.OwnBank, a.OtherBanks); {
	case a.Withheld, part >= largest:
		return ""
	case largest == a.OtherBanks:
		return "through other banks"
	case largest == a.OwnBank:
		return "from accounts of " + x.Run.Bank
	}
	return "from its own initial score"
}

// mainFact returns the fact that best explains a's score: the payments that may have carried most
// of the risk, or else the initial score. customers holds the facts about a's payments with this
// bank's customers, largest contributor first.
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
	case source == fromOtherBanks && isPetty(a, f) && len(customers) > 0: // the risk arrived through a customer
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

// initialFact returns a fact stating a's initial score and its origin.
func (x explainer) initialFact(a Account) fact {
	claim := "has an initial score of " + shortScore(a.Initial)
	origin := "from the bank's data"
	causes, _ := x.causes() // Report.Warnings reports the error
	if x.scaled() {
		origin = "after scaling to the banks' common mean"
	} else if causes.modelScored(a) {
		origin = "from the bank's model"
	}
	return fact{claim: claim, sentence: "It " + claim + ", " + origin + "."}
}

// hasScaledScores reports whether "riskprop monthly" scaled the initial scores in the data folder.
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

// headline builds a heading from the first fact. A fact from [factKinds] stands alone. Any other
// fact is joined with the next one about reported customers or notable behaviour.
func headline(facts []fact) string {
	first := facts[0]
	text := first.lead + first.claim
	if first.topic != "" {
		return text
	}
	for _, f := range facts[1:] {
		// If the first fact mentions counterparties, skip further counts about payers or payees.
		// They are computed differently and would seem to contradict it.
		recount := first.others != nil && (f.topic == "payers" || f.topic == "payees" || f.topic == "both ways")
		isNotableBehaviour := f.strong && f.topic != "" && !f.isPlainAmount() && !recount
		if f.reported || isNotableBehaviour {
			return text + "; " + f.claim
		}
	}
	return text
}

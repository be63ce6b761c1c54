package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

const (
	maxFacts    = 3     // maximum behaviour facts per account
	petty       = 0.005 // amounts below this fraction of an account's turnover are negligible
	significant = 0.05  // smallest fraction of a score or turnover worth mentioning
)

// grouping describes what links the case's alerts. It returns "" for a single alert.
func (c *Case) grouping() string {
	if len(c.Alerts) == 1 {
		return ""
	}
	var links []string
	if c.Money.Within.Count > 0 {
		links = append(links, "payments between them")
	}
	roles := make(map[string]int)
	var unrelated []string
	for _, p := range c.Counterparties {
		switch {
		case !p.joins():
		case p.role() == roleBoth && p.Payer.Flow.When.Before(p.Payee.Flow.When):
			unrelated = append(unrelated, human.Printable(p.ID))
		default:
			roles[p.role()]++
		}
	}
	for _, noun := range [][2]string{{rolePayer, "payer"}, {rolePayee, "payee"}, {roleBoth, "go-between"}} {
		if roles[noun[0]] > 0 {
			links = append(links, human.Count(roles[noun[0]], "shared "+noun[1]))
		}
	}
	caveat := ""
	if unrelated != nil {
		links = append(links, human.Count(len(unrelated), "shared contact"))
		caveat = " The money from " + human.List(unrelated) + " arrived before any was sent there."
	}
	return fmt.Sprintf("These %d accounts are linked by %s.%s", len(c.Alerts), human.List(links), caveat)
}

// shortfall returns a remark if the case's outflow far exceeds its inflow, and "" otherwise.
func (c *Case) shortfall() string {
	in, out := c.Money.In.Amount, c.Money.Out.Amount
	if out <= notableRatio*in {
		return ""
	}
	return "Money out exceeds money in by " + human.Roughly(out-in) + "."
}

// caseReason explains what links c's alerts and why its first account is an alert.
func (w *casework) caseReason(c *Case) string {
	text := strings.Join(w.grounds[c.Alerts[0].ID].reasons, " ")
	if len(c.Alerts) > 1 {
		text = c.grouping() + " " + c.Alerts[0].ID + ": " + text
	}
	return strings.TrimSpace(text + " " + c.shortfall())
}

// grounds holds an alert's explanation, shared by the report and the case exports.
type grounds struct {
	claim   string    // heading text; see [headline]
	others  endpoints // counterparties mentioned in the first fact
	reasons []string
	when    cases.Span // time span of the account's payments
}

func (x explainer) grounds(a Account) *grounds {
	b, facts := x.book(), x.facts(a)
	var all cases.Flow
	for _, i := range b.rows.Of(b.number(a.ID)) {
		all.Add(b.flow(b.List[i]))
	}
	return &grounds{claim: headline(facts), others: facts[0].others, reasons: x.reasons(a, facts), when: all.When}
}

// Reasons returns sentences explaining why a is worth investigating: the main cause of its score,
// further facts about its payments, and the other banks' contribution. Behaviour that did not raise
// the model's score is marked as unusual.
func (r *Report) Reasons(a Account) []string {
	x := r.explainer()
	return x.reasons(a, x.facts(a))
}

// MainReason returns the first of a's [Report.Reasons], without any example of its payments.
func (r *Report) MainReason(a Account) string {
	x := r.explainer()
	facts := x.facts(a)
	facts[0].example = ""
	return x.reasons(a, facts)[0]
}

func (x explainer) reasons(a Account, facts []fact) (list []string) {
	weighed := false
	for _, f := range facts {
		list = append(list, f.sentence+f.example)
		weighed = weighed || f.weighed
	}
	causes, _ := x.causes() // Report.Warnings reports the error
	switch {
	case x.labels.Outcomes[a.ID] == ledger.Reported:
		list = slices.Insert(list, 0, "It has been reported.")
	case causes[a.ID] != nil && !weighed:
		list = append(list, "The bank's model weighed other behaviour, which reasons.csv lists.")
	case causes[a.ID] == nil && a.Initial > 0 && a.Self >= a.effectiveScore()/4:
		if initial := x.initialFact(a).sentence; !slices.Contains(list, initial) {
			list = append(list, initial)
		}
	}
	if lowered := x.hubReason(a); lowered != "" {
		list = append(list, lowered)
	}
	return append(list, x.foreignReason(a, facts)...)
}

// facts returns at least one fact about the account. The first fact explains the score: it either
// comes from [explainer.mainFact] or describes behaviour that raised the model's score. Facts
// marked strong generally come next.
func (x explainer) facts(a Account) (list []fact) {
	x.prepareFacts()
	account := x.book().number(a.ID)
	for _, f := range strongFirst(x.behaviourFacts(a, account)) {
		if len(list) < maxFacts && !slices.ContainsFunc(list, f.repeats) {
			list = append(list, f)
		}
	}
	at := 0
	if len(list) > 0 && !list[0].isPlainAmount() {
		at = 1
	}
	reported, neighbour := x.reportedFact(a, account), x.neighbourFact(a, account)
	list = slices.Insert(list, at, reported...)
	list = append(strongFirst(list), neighbour...)
	if len(list) > 0 && list[0].weighed && (list[0].strong || x.sourceOf(a) == fromInitial) {
		return list
	}
	main := x.mainFact(a, slices.Concat(neighbour, reported))
	return append([]fact{main}, without(list, func(f fact) bool { return f.claim == main.claim })...)
}

// repeats reports whether a fact adds nothing to an earlier one.
func (f fact) repeats(earlier fact) bool {
	return f.topic == earlier.topic || (f.isPlainAmount() && f.citedBy(earlier))
}

// citedBy reports whether f concerns a single payment that other also cites.
func (f fact) citedBy(other fact) bool {
	return len(f.rows) == 1 && slices.ContainsFunc(other.rows, func(row ledger.Payment) bool {
		return row.From == f.rows[0].From && row.To == f.rows[0].To && row.Amount == f.rows[0].Amount
	})
}

func strongFirst(list []fact) []fact {
	return append(without(list, func(f fact) bool { return !f.strong }),
		without(list, func(f fact) bool { return f.strong })...)
}

// source is a ledger edge that carried risk to an account.
type source struct {
	entry    int
	strength float64 // estimated contribution; 0 if there is no source
}

// strongestSource returns the edge within this bank that adds most to account's neighbourhood risk.
// With the flow method, it compares the edges' estimated contributions to the score instead. It
// skips counterparties whose score is under a quarter of account's, because they would be
// unconvincing explanations.
func (x explainer) strongestSource(account uint32) (best source) {
	n, accounts := x.network, x.book().accounts
	for t := range n.ties(int(account)) {
		strength := t.amount
		switch {
		case t.other >= len(accounts), accounts[t.other].effectiveScore() < accounts[account].effectiveScore()/4:
			continue
		case n.Rules.Neighbourhood:
			strength = n.baselines.Sends[t.other] * math.Sqrt(strength/n.degree[t.other]/n.degree[account])
		default:
			strength *= accounts[t.other].effectiveScore() / accounts[account].Income
		}
		if strength > best.strength {
			best = source{t.edge, strength}
		}
	}
	return best
}

// origin returns account a's counterparty in the ledger entry with the given index.
func (x explainer) origin(a Account, entry int) ledger.Endpoint {
	e := x.ledger.Entry(entry)
	if e.Source == x.endpoint(a.ID) {
		return e.Destination
	}
	return e.Source
}

// dealings returns a fact summarizing a's payments with the accounts in others. The fact's text
// refers to those accounts by the phrase given in who.
func (x explainer) dealings(a Account, others endpoints, who string) fact {
	b, account := x.book(), x.book().number(a.ID)
	rows := b.inOrder(without(b.rows.Of(account), func(i uint32) bool {
		return !others[b.Endpoints[otherSide(b.List[i], account)]]
	}))
	var received, paid float64
	for _, row := range rows {
		if row.To == account {
			received += row.Amount
		} else {
			paid += row.Amount
		}
	}
	var words []string
	if received > 0 {
		words = append(words, "received "+human.Roughly(received)+" from")
	}
	if paid > 0 {
		words = append(words, "paid "+human.Roughly(paid)+" to")
	}
	claim := human.List(words) + " " + who
	return fact{claim: claim, sentence: "It " + claim + b.during(rows...) + ".", rows: rows, others: others,
		strong: max(received, paid) >= significant*a.Turnover()}
}

// neighbour returns the customer of this bank who added most to a's score. It returns the zero
// value if that customer's contribution or payments are insignificant.
func (x explainer) neighbour(a Account, account uint32) ledger.Endpoint {
	s := x.strongestSource(account)
	if x.network.hubs.Damp(int(account), s.strength) <= significant*max(0, cmp.Or(a.G, a.effectiveScore())) ||
		x.ledger.Entry(s.entry).Amount.Float() < petty*a.Turnover() {
		return ledger.Endpoint{}
	}
	return x.origin(a, s.entry)
}

// reportedFact describes a's payments with reported customers. It returns nil unless the amount
// received or paid is significant, or [explainer.neighbour] returns a reported customer.
func (x explainer) reportedFact(a Account, account uint32) []fact {
	b, reported := x.book(), make(endpoints)
	who := ""
	for _, i := range b.rows.Of(account) {
		e := b.Endpoints[otherSide(b.List[i], account)]
		if e.Bank == x.Run.Bank && e.ID != a.ID && x.labels.Outcomes[e.ID] == ledger.Reported {
			reported[e] = true
			who = "the reported customer " + x.name(e)
		}
	}
	if len(reported) > 1 {
		who = human.LargeCount(len(reported), "reported customer")
	}
	if f := x.dealings(a, reported, who); (who != "" && f.strong) || reported[x.neighbour(a, account)] {
		f.reported = true
		return []fact{f}
	}
	return nil
}

// neighbourFact describes a's payments with the customer who added most to a's score. It returns
// nil if that customer is reported.
func (x explainer) neighbourFact(a Account, account uint32) []fact {
	e := x.neighbour(a, account)
	if e.ID == "" || x.labels.Outcomes[e.ID] == ledger.Reported {
		return nil
	}
	customer := x.book().accounts[x.book().number(e.ID)]
	risk := "score " + shortScore(customer.effectiveScore())
	if customer.startsAtOne() {
		risk = "starts at 1"
	}
	return []fact{x.dealings(a, endpoints{e: true}, "the customer "+x.name(e)+" ("+risk+")")}
}

// foreignReason describes how other banks affected a's score. It returns nil for a run without a
// session.
func (x explainer) foreignReason(a Account, stated []fact) []string {
	switch {
	case x.Run.Session == "":
		return nil
	case a.Withheld:
		return []string{"Its joint score is withheld, since it could reveal that of an account at another bank."}
	case a.Local:
		return []string{"Its joint score was not released, so it is ranked by its score alone."}
	case !a.raised():
		text := "Its joint score is no higher than its score alone"
		if x.placeAlone(a) > a.Rank {
			text += ", but other accounts fell below it"
		}
		return []string{text + "."}
	}
	text := "The other banks"
	if x.Run.Noise > 0 {
		text += ", or their noise,"
	}
	alone, joint := ordinal(x.placeAlone(a), x.ranked()), ordinal(a.Rank, x.ranked())
	switch {
	case x.placeAlone(a) > a.Rank:
		text += fmt.Sprintf(" raised it from %s to %s in the ranking.", alone, joint)
	case x.placeAlone(a) < a.Rank:
		text += fmt.Sprintf(" raised its score, but others rose more: it fell from %s to %s.", alone, joint)
	default:
		text += " raised its score, but not its rank."
	}
	f := x.sendersFact(a, true)
	if f.strong && f.claim != stated[0].claim && !slices.ContainsFunc(stated, f.citedBy) {
		text += " " + f.sentence
	}
	return []string{text}
}

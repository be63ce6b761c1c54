package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/ledger"
)

const (
	mostFacts   = 3
	significant = 0.05 // the share of a score, or of a case's money, from which a part is named
)

// grouping says what holds the alerts of a case together. It is empty for a single alert.
func (c *Case) grouping() string {
	if len(c.Alerts) == 1 {
		return ""
	}
	var links []string
	if c.Money.Within.Count > 0 {
		links = append(links, "payments between them")
	}
	roles := make(map[string]int)
	for _, p := range c.Counterparties {
		if p.Joins() {
			roles[p.role()]++
		}
	}
	for _, noun := range [][2]string{{rolePayer, "payer"}, {rolePayee, "payee"}, {roleBoth, "go-between"}} {
		if roles[noun[0]] > 0 {
			links = append(links, human.Count(roles[noun[0]], "shared "+noun[1]))
		}
	}
	return fmt.Sprintf("These %d accounts are linked by %s.", len(c.Alerts), human.List(links))
}

// shortfall says if much more left the case than came in, or is empty.
func (c *Case) shortfall() string {
	in, out := c.Money.In.Amount, c.Money.Out.Amount
	if out <= differs*in {
		return ""
	}
	return roughly(out-in) + " more left than came in: it is from an earlier balance or credit, " +
		"or from payments that the data lack."
}

// caseReason says what holds a case together, and why its first account is an alert.
func (r *Result) caseReason(c *Case) string {
	text := r.reason(c.Alerts[0].Account)
	if len(c.Alerts) > 1 {
		text = c.grouping() + " " + c.Alerts[0].ID + ": " + text
	}
	return strings.TrimSpace(text + " " + c.shortfall())
}

func (r *Result) reason(a Account) string { return strings.Join(r.Reasons(a), " ") }

// Reasons says in sentences what has raised the score of an account: the behaviours that the model
// has weighed most, the strongest neighbour in the bank, and the other banks. Unusual behaviour
// fills the places that are left, and is marked as such.
func (r *Result) Reasons(a Account) (list []string) {
	account := r.book().number(a.ID)
	facts, neighbour := r.facts(account), r.neighbourReason(a, account)
	state := func(start string, wanted func(fact) bool) bool {
		at := slices.IndexFunc(facts, wanted)
		if at < 0 || len(list)+len(neighbour) == mostFacts {
			return false
		}
		stated := facts[at]
		list = append(list, start+stated.text)
		facts = slices.DeleteFunc(facts, func(f fact) bool { return f.topic == stated.topic })
		return true
	}
	causes, _ := r.causes() // Warnings has the error
	for _, c := range causes[a.ID] {
		state("It ", func(f fact) bool { return f.shows(c) })
	}
	list, neighbour = append(list, neighbour...), nil
	for state("Unusual: it ", func(f fact) bool { return f.unusual }) {
	}
	if r.Labels.Outcomes[a.ID] == ledger.Reported {
		list = slices.Insert(list, 0, "It is reported.")
	} else if causes[a.ID] == nil && a.Initial > 0 && a.Self >= a.working()/4 {
		list = append(list,
			fmt.Sprintf("The bank's data gave it an initial score of %.2f, without a reason.", a.Initial))
	}
	return append(list, r.foreignReason(a, account)...)
}

// source is an entry of the ledger along which risk has reached an account.
type source struct {
	entry    int
	strength float64 // 0: there is none
}

// sources are the strongest ones of an account. The strength is what an own account adds to g or,
// with the method flow, about what it adds to the score. Scores at other banks are unknown, so
// there it is the amount.
type sources struct{ own, foreign source }

// findSources returns the sources by own account. It passes over an own account with less than a
// quarter of the score, which would explain nothing to a reader.
func (r *Result) findSources() []sources {
	l, accounts := r.ledger.Without(r.Run.Unconfirmed), r.book().accounts
	all := make([]sources, len(accounts))
	for arc := range l.Arcs(l.Unmatched()) {
		if arc.To >= len(all) || arc.From == arc.To || arc.FromOutside() {
			continue
		}
		best, strength := &all[arc.To].own, arc.Amount.Float()
		switch {
		case arc.From >= len(all):
			best = &all[arc.To].foreign
		case accounts[arc.From].working() < accounts[arc.To].working()/4:
			continue
		case l.Rules.Neighbourhood:
			n := r.neighbours()
			strength = n.sends[arc.From] * math.Sqrt(strength/n.degree[arc.From]/n.degree[arc.To])
		default:
			strength *= accounts[arc.From].working() / accounts[arc.To].Income
		}
		if strength > best.strength {
			*best = source{arc.Entry, strength}
		}
	}
	return all
}

// dealings returns the counterparty of a source, and words for its payments with the account.
func (r *Result) dealings(account uint32, s source) (ledger.Endpoint, string) {
	e := r.ledger.Entry(s.entry)
	other := e.Source
	if other == r.book().Endpoints[account] {
		other = e.Destination
	}
	received, paid := r.book().between(account, endpoints{other: true})
	var words []string
	if received.Amount > 0 {
		words = append(words, "received "+roughly(received.Amount)+" from")
	}
	if paid.Amount > 0 {
		words = append(words, "paid "+roughly(paid.Amount)+" to")
	}
	return other, human.List(words) + " " + human.Printable(other.ID)
}

// neighbourReason returns a sentence on the own account that has added most to a score, or none.
func (r *Result) neighbourReason(a Account, account uint32) []string {
	s := r.sources()[account].own
	if s.strength <= significant*max(0, cmp.Or(a.G, a.working())) {
		return nil
	}
	other, words := r.dealings(account, s)
	who := "a reported customer"
	if r.Labels.Outcomes[other.ID] != ledger.Reported {
		neighbour := r.book().accounts[r.book().number(other.ID)]
		who = fmt.Sprintf("a customer with a score of %.2f", neighbour.working())
	}
	return []string{"It " + words + ", " + who + "."}
}

// foreignReason says what the other banks have added to a score. It is empty without a session.
func (r *Result) foreignReason(a Account, account uint32) []string {
	switch {
	case r.Run.Session == "":
		return nil
	case a.Withheld:
		return []string{"Its joint score is withheld, since it could reveal that of an account at another bank."}
	case a.Local:
		return []string{"Its joint score was not opened, so other banks added nothing."}
	case a.Final-a.Alone() <= alertExactness*a.Final:
		return []string{"The other banks did not raise its score."}
	}
	text := "The other banks"
	if r.Run.Noise > 0 {
		text += ", or their noise,"
	}
	if r.placeAlone(a) > a.Rank {
		text += fmt.Sprintf(" raised it from %s to %s in the ranking.",
			ordinal(r.placeAlone(a), r.ranked()), ordinal(a.Rank, r.ranked()))
	} else {
		text += " raised its score, but not its rank."
	}
	if s := r.sources()[account].foreign; s.strength > significant*a.Turnover() {
		other, words := r.dealings(account, s)
		text += " It " + words + " at " + other.Bank + "."
	}
	return []string{text}
}

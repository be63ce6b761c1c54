package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/warning"
	"riskprop/party/parallel"
)

// Case is a group of alerts to be investigated together; see [cases.Find].
type Case struct {
	Number    int     // position in this result, starting at 1
	Reference string  // identifier such as KXQTM-RBDFH, derived from the alerts, month and data
	Alerts    []Entry // open alerts, then open ones that start at 1, then the rest; each by rank
	// Counterparties lists the main payers and payees, then any others that are alerts, are
	// reported, start at 1, are worth an inquiry or are in the route, and then any others that the
	// page draws.
	Counterparties []Contact
	Money          cases.Case     // the case's payment flows; do not use Money.Alerts to index Alerts
	Fact           string         // the reason for the first alert, such as "withdrew 9,000 in cash"
	Reason         string         // why the alerts are grouped, and what raised the first alert's score
	Ask            []Inquiry      // suggested inquiries, one per bank
	Statuses       map[Status]int // number of alerts with each status

	bank  string
	ids   []string  // account ids of the alerts
	boxes []Contact // counterparties drawn in the graph; see [Case.chooseBoxes]
}

// Contact is a counterparty of a case. Payer is zero if it only receives money from the case, and
// Payee is zero if it only pays.
type Contact struct {
	ledger.Endpoint
	Payer, Payee cases.Party
	Own          *Entry // the contact's entry if it is one of this bank's scored accounts, or nil
	Unconfirmed  bool   // whether the contact's bank does not list some of the payments
	// Ask reports whether an inquiry to the contact's bank is suggested. In an open case, it is set
	// for contacts with an AskRank, and for the leading payer and payee at other banks.
	Ask bool
	// AskRank is the contact's 1-based position in the bank-wide list of accounts to ask about. It
	// is 0 unless the contact has substantial payments with this case.
	AskRank int
}

// common reports whether the contact is an employer, a shop or the like; see [cases.Party].
func (c Contact) common() bool { return c.inEachRole(c.Payer.Common, c.Payee.Common) }

// routine reports whether the contact's amounts are unremarkable; see [cases.Party.Routine].
func (c Contact) routine() bool { return c.inEachRole(c.Payer.Routine, c.Payee.Routine) }

// inEachRole reports whether a property holds in each role, payer or payee, that the contact has.
// asPayer and asPayee give the property's value in each role.
func (c Contact) inEachRole(asPayer, asPayee bool) bool {
	return (asPayer || c.Payer.Alerts == 0) && (asPayee || c.Payee.Alerts == 0)
}

// joins reports whether the contact links several alerts into one case.
func (c Contact) joins() bool { return c.Payer.Joins || c.Payee.Joins }

// Flow returns the contact's total payments to and from the case's alerts.
func (c Contact) Flow() cases.Flow {
	sum := c.Payer.Flow
	sum.Add(c.Payee.Flow)
	return sum
}

// Inquiry lists the counterparties of a case to ask another bank about.
type Inquiry struct {
	Bank     string   `json:"bank"`
	Member   bool     `json:"member"` // whether Bank took part in the run
	Accounts []string `json:"accounts"`
}

// Open returns the number of alerts that await a decision.
func (c *Case) Open() int { return c.Statuses[StatusNew] + c.Statuses[StatusRepeated] }

// Cases returns all cases, open ones first, ordered by their first alert as in [Case.Alerts].
func (r *Report) Cases() []Case { return r.work().cases }

// OpenCases returns the cases that have an open alert.
func (r *Report) OpenCases() []Case {
	all := r.Cases()
	if decided := slices.IndexFunc(all, func(c Case) bool { return c.Open() == 0 }); decided >= 0 {
		return all[:decided:decided]
	}
	return all
}

// Statuses returns the number of alerts with each of the four statuses.
func (r *Report) Statuses() map[Status]int {
	counts := map[Status]int{StatusNew: 0, StatusRepeated: 0, StatusReported: 0, StatusCleared: 0}
	for _, a := range r.work().Alerts {
		counts[a.Status]++
	}
	return counts
}

// Summary returns a line with the case and alert counts. It contains no account ids.
func (r *Report) Summary() string {
	open, s := len(r.OpenCases()), r.Statuses()
	text := fmt.Sprintf("%s has %s. Alerts: %d new, %d repeated, %d reported, %d cleared.", human.Printable(r.Run.Bank),
		human.Count(open, "open case"), s[StatusNew], s[StatusRepeated], s[StatusReported], s[StatusCleared])
	if known := r.work().OpenAtOne(); known > 0 {
		text += fmt.Sprintf(" Open alerts that start at 1: %d.", known)
	}
	if r.WhyEmpty() != "" {
		text += " The result is empty: see the report."
	}
	return text
}

// Warnings describes problems in the input files that leave the cases incomplete or wrong.
func (r *Report) Warnings() warning.List {
	r.factCache.prepareFacts()
	warnings := slices.Clip(r.ledger.Payments.Warnings)
	if _, err := r.factCache.causes(); err != nil {
		warnings = append(warnings, warning.New(warning.Model, "%v", err))
	}
	if text := r.ModelWarning(); text != "" {
		warnings = append(warnings, warning.New(warning.Model, "%s", text))
	}
	if r.reranked {
		warnings = append(warnings, warning.New(warning.ChangedScores, "%s has rounded or changed scores that no "+
			"longer give its ranks, so the alerts may be wrong: rename the file, and run the month or session again",
			r.Run.FileName(store.ScoresFile)))
	}
	return warnings
}

// casework holds the alerts and cases shown in the report and exports.
type casework struct {
	selection
	cases   []Case
	leads   []*lead
	entries map[string]Entry    // alerts by account id
	grounds map[string]*grounds // explanations of the alerts, by account id
}

func newCasework(r *Report) *casework {
	w := &casework{selection: r.alerts(), entries: make(map[string]Entry), grounds: make(map[string]*grounds)}
	alerts := slices.Concat(
		without(w.Alerts, func(e Entry) bool { return !e.Status.Open() || e.startsAtOne() }),
		without(w.Alerts, func(e Entry) bool { return !e.Status.Open() || !e.startsAtOne() }),
		without(w.Alerts, func(e Entry) bool { return e.Status.Open() }))
	indices := make([]int, len(alerts))
	for i, a := range alerts {
		indices[i], _ = r.ledger.Index(a.ID)
	}
	var groups []cases.Case
	all := make([]*grounds, len(alerts))
	parallel.Do(
		func() { parallel.For(len(alerts), func(i int) { all[i] = r.explainer().grounds(alerts[i].Account) }) },
		func() { groups = cases.Find(r.ledger.Payments, indices, w.Suspects...) })
	for i, found := range groups {
		c := Case{Number: i + 1, Money: found, Statuses: make(map[Status]int), bank: r.Run.Bank}
		for _, at := range found.Alerts {
			a := alerts[at]
			a.Case = c.Number
			c.Alerts = append(c.Alerts, a)
			c.ids = append(c.ids, a.ID)
			w.entries[a.ID] = a
			w.grounds[a.ID] = all[at]
			c.Statuses[a.Status]++
		}
		c.Reference = r.reference(c.ids)
		w.cases = append(w.cases, c)
	}
	w.leads = r.leads(w.entries)
	w.describe(r)
	return w
}

// entry returns an account with its status and case.
func (w *casework) entry(r *Report, a Account) Entry {
	if e, isAlert := w.entries[a.ID]; isAlert {
		return e
	}
	return r.entry(a)
}

// describe fills in each case's counterparties, reasons, inquiries and graph boxes.
func (w *casework) describe(r *Report) {
	places := make(map[ledger.Endpoint]int) // 1-based positions in w.leads
	for i, l := range w.leads {
		places[l.Endpoint] = i + 1
	}
	unconfirmed := make(map[[2]ledger.Endpoint]bool)
	for _, at := range r.Run.Unconfirmed {
		if e := r.ledger.Entry(at); w.grounds[e.Source.ID] != nil || w.grounds[e.Destination.ID] != nil {
			unconfirmed[[2]ledger.Endpoint{e.Source, e.Destination}] = true
		}
	}
	parallel.For(len(w.cases), func(i int) {
		c, unlisted := &w.cases[i], make(map[ledger.Endpoint]bool)
		for _, f := range c.Money.Flows {
			if unconfirmed[[2]ledger.Endpoint{f.From, f.To}] {
				unlisted[f.From], unlisted[f.To] = true, true
			}
		}
		all, numMain := contacts(&c.Money)
		payer, payee := r.mainParties(c, all)
		named := c.namedInRoute()
		for j := range all {
			p := &all[j]
			p.Own = w.own(r, p.Endpoint)
			p.Unconfirmed = p.Own == nil && unlisted[p.Endpoint]
			p.Ask = c.Open() > 0 && (p.Endpoint == payer || p.Endpoint == payee)
			place := places[p.Endpoint]
			if place > 0 && c.Open() > 0 && p.Flow().Amount >= minorCase*w.leads[place-1].maxAmount {
				p.Ask, p.AskRank = true, place
			}
			if j < numMain || p.Own.isFlagged() || p.Ask || named[p.Endpoint] {
				c.Counterparties = append(c.Counterparties, *p)
			}
		}
		c.Fact = w.grounds[c.Alerts[0].ID].claim
		c.Reason = w.caseReason(c)
		c.Ask = r.inquiries(c.Counterparties)
		c.boxes = c.chooseBoxes(all, w.grounds[c.Alerts[0].ID].others)
		c.Counterparties = append(c.Counterparties, exceptContacts(c.boxes, c.Counterparties)...)
	})
	for _, c := range w.cases {
		for _, p := range c.Counterparties {
			if p.AskRank > 0 {
				w.leads[p.AskRank-1].Cases = append(w.leads[p.AskRank-1].Cases, c.Number)
			}
		}
	}
}

// own returns the entry for e, or nil if e is not one of this bank's accounts.
func (w *casework) own(r *Report, e ledger.Endpoint) *Entry {
	if e.Bank != r.Run.Bank {
		return nil
	}
	at, found := r.ledger.Index(e.ID)
	if !found {
		return nil
	}
	return new(w.entry(r, *r.book().accounts[at]))
}

// contacts merges c's payers and payees into one list. The first numMain are main payers or payees;
// the rest are minor.
func contacts(c *cases.Case) (list []Contact, numMain int) {
	most := len(c.Payers) + len(c.Payees) + len(c.MinorPayers) + len(c.MinorPayees)
	list = make([]Contact, 0, most)
	places := make(map[ledger.Endpoint]int, most)
	for i, parties := range [][]cases.Party{c.Payers, c.Payees, c.MinorPayers, c.MinorPayees} {
		for _, p := range parties {
			if _, found := places[p.Endpoint]; !found {
				places[p.Endpoint] = len(list)
				list = append(list, Contact{Endpoint: p.Endpoint})
			}
			if contact := &list[places[p.Endpoint]]; i%2 == 0 {
				contact.Payer = p
			} else {
				contact.Payee = p
			}
		}
		if i == 1 {
			numMain = len(list)
		}
	}
	return list, numMain
}

// exceptContacts returns the contacts in list that are not in others.
func exceptContacts(list, others []Contact) []Contact {
	return without(list, func(p Contact) bool {
		return slices.ContainsFunc(others, func(other Contact) bool { return other.Endpoint == p.Endpoint })
	})
}

// inquiries groups the contacts marked Ask by bank.
func (r *Result) inquiries(contacts []Contact) []Inquiry {
	byBank := make(map[string][]string)
	byRank := func(a, b Contact) int { return cmp.Or(a.AskRank, math.MaxInt) - cmp.Or(b.AskRank, math.MaxInt) }
	for _, c := range slices.SortedFunc(slices.Values(contacts), byRank) {
		if c.Ask {
			byBank[c.Bank] = append(byBank[c.Bank], c.ID)
		}
	}
	list := []Inquiry{}
	for _, bank := range slices.Sorted(maps.Keys(byBank)) {
		list = append(list, Inquiry{bank, slices.Contains(r.Run.Banks, bank), byBank[bank]})
	}
	return list
}

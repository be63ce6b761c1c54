package analysis

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/analysis/internal/htmlreport"
	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Limits on the lists shown for each case, which keep report.html small even for large data sets.
const (
	listedContacts = drawnContacts
	listedPayments = 30
	listedLinks    = 80 // limit on caseView.Links, applied only if the page exceeds maxHTML

	// maxHTML is the page size in bytes above which a report with default limits is rendered again
	// with shorter lists. Long account ids can make a page this large.
	maxHTML = 4_900_000
)

// renderer writes a Report as report.html, cases.csv and cases.graphml.
type renderer struct{ *Report }

// reportView is the template data for report.html.
type reportView struct {
	*Report
	Labels    ledger.Labels
	Selection selection
	Previous  *Previous
	Recording recording
	Cases     []caseView
	Leads     []*lead
	Table     []Entry
	Open      int     // number of cases with an open alert
	In, Out   float64 // total received and paid in the open cases
}

// caseView is a case with its lists truncated for display.
type caseView struct {
	*Case
	Contacts          []Contact    // contacts drawn in the graph, then the rest; see [caseView.order]
	MoreContacts      int          // number of counterparties omitted from Contacts
	Reported          []string     // reported customers linked to the alerts, largest amount first
	ReportedSum       float64      // total of the payments between the alerts and Reported
	Gain              int          // largest rise in rank among the alerts; see [Result.gain]
	Gainer            string       // id of the alert that rose by Gain places
	Links             []linkView   // flows among alerts and known risks, largest first
	Payments          []cases.Flow // largest individual payments, in chronological order
	MoreLinks, Rows   int          // MoreLinks counts omitted links; Rows counts all the alerts' payment rows
	From, Through, To string       // phrases that describe the money's path; see [Case.Route]
	Grouping          string
	Shortfall         string

	drawn int // number of contacts drawn in the graph
}

// linkView is the money flow between an alert and a known risk or another alert.
type linkView struct {
	cases.Flow
	Payer, Payee *Entry
}

// Anchor returns the HTML id of item i in a section of the case. Account ids are unsuitable as HTML
// ids.
func (c caseView) Anchor(section string, i int) string {
	return fmt.Sprintf("%s-%s-%d", c.Reference, section, i+1)
}

// Turnover returns the largest total received or paid by the case or any of its alerts.
func (c caseView) Turnover() float64 {
	most := max(c.Money.In.Amount, c.Money.Out.Amount)
	for _, a := range c.Alerts {
		most = max(most, a.Turnover())
	}
	return most
}

// views returns a view of each case, with the list limits divided by divisor.
func (r renderer) views(divisor int) []caseView {
	all := r.Cases()
	return parallel.Map(len(all), 1, func(i, _ int) caseView { return r.view(&all[i], divisor) })
}

func (r renderer) view(c *Case, divisor int) caseView {
	v := caseView{Case: c, Grouping: c.grouping(), Shortfall: c.shortfall()}
	v.From, v.Through, v.To = c.Route()
	v.listContacts(listedContacts / divisor)

	for _, f := range c.Money.Flows {
		l := linkView{f, r.work().own(r.Report, f.From), r.work().own(r.Report, f.To)}
		if l.Payer.isFlagged() && l.Payee.isFlagged() && !f.OwnFunds() {
			v.Links = append(v.Links, l)
		}
	}
	v.listReported()
	if divisor > 1 {
		v.MoreLinks = max(0, len(v.Links)-listedLinks/divisor)
		v.Links = v.Links[:len(v.Links)-v.MoreLinks]
	}

	var alerts []uint32
	for _, a := range c.Alerts {
		alerts = append(alerts, r.book().number(a.ID))
		if gain := r.gain(a.Account); gain > v.Gain {
			v.Gain, v.Gainer = gain, a.ID
		}
	}
	rows := r.book().rowsOf(alerts...)
	v.Rows = len(rows)
	slices.SortStableFunc(rows, func(a, b ledger.Payment) int { return cmp.Compare(b.Amount, a.Amount) })
	rows = rows[:min(len(rows), listedPayments/divisor)]
	slices.SortStableFunc(rows, byTime)
	for _, row := range rows {
		v.Payments = append(v.Payments, r.book().flow(row))
	}
	return v
}

// listContacts fills c.Contacts with up to limit counterparties, starting with the ones drawn in
// the graph. If exactly one would be omitted, it is listed too.
func (c *caseView) listContacts(limit int) {
	c.drawn = min(len(c.boxes), limit)
	drawn := slices.Clone(c.boxes[:c.drawn])
	rest := exceptContacts(c.Counterparties, drawn)
	byOrder := func(a, b Contact) int {
		return cmp.Or(c.order(a)-c.order(b), cmp.Compare(b.Flow().Amount, a.Flow().Amount))
	}
	slices.SortStableFunc(drawn, byOrder)
	slices.SortStableFunc(rest, byOrder)
	listed := human.Listed(len(rest), limit-len(drawn))
	c.Contacts = slices.Concat(drawn, rest[:listed])
	c.MoreContacts = len(rest) - listed
}

// listReported sets c.Reported and c.ReportedSum from the payments between the case's alerts and
// reported customers.
func (c *caseView) listReported() {
	for _, l := range c.Links {
		alert, other := l.Payer, l.Payee
		if alert.Case != c.Number || other.Status != StatusReported {
			alert, other = other, alert
		}
		if alert.Case != c.Number || other.Status != StatusReported {
			continue
		}
		c.ReportedSum += l.Amount
		if !slices.Contains(c.Reported, other.ID) {
			c.Reported = append(c.Reported, other.ID)
		}
	}
}

// order returns the sort key of p. Known risks come first, then contacts that connect alerts,
// contacts with large amounts, other alerts, accounts to ask about, and the rest.
func (c caseView) order(p Contact) int {
	large := p.Payer.Flow.Amount > c.Money.In.Amount/10 || p.Payee.Flow.Amount > c.Money.Out.Amount/10
	return slices.Index([]bool{p.Own.isKnownRisk(), p.joins(), large, p.Own.isFlagged(), p.Ask, true}, true)
}

func (r renderer) report() reportView {
	w := r.work()
	p := reportView{Report: r.Report, Labels: r.labels, Selection: w.selection, Previous: r.history.previous,
		Leads: w.leads, Cases: r.views(1), Recording: newRecording(r)}
	for _, c := range r.OpenCases() {
		p.Open++
		p.In += c.Money.In.Amount
		p.Out += c.Money.Out.Amount
	}
	for a := range r.ordered() {
		if len(p.Table) == cmp.Or(r.limits.Top, DefaultTop) {
			break
		}
		p.Table = append(p.Table, w.entry(r.Report, a))
	}
	return p
}

// earlierReport returns the date of the payments for which e was reported, or "undated". It returns
// "" unless e is an alert that was reported for an earlier month.
func (r *Report) earlierReport(e Entry) string {
	if e.Case == 0 || e.Status != StatusReported || r.month() == "" {
		return ""
	}
	return r.earlierOutcome(e.ID)
}

// reportedEarlier returns the alerts that were reported for an earlier month, with their case
// numbers set.
func (r renderer) reportedEarlier(alerts []Entry) (list []Entry) {
	for _, a := range alerts {
		if e := r.work().entries[a.ID]; r.earlierReport(e) != "" {
			list = append(list, e)
		}
	}
	return list
}

// outsider returns the reason why bank did not take part in the run, or "" if it did.
func (r Run) outsider(bank string) string {
	switch {
	case slices.Contains(r.Banks, bank):
		return ""
	case slices.Contains(r.Absent, bank):
		return "absent this month"
	}
	return "not a member"
}

// html returns the contents of report.html.
func (r *Report) html() []byte {
	out := renderer{r}
	p := out.report()
	text := out.render(p)
	byDefault := r.limits.requestedAlerts() == 0 && len(p.Table) <= DefaultTop
	for shorten := 2; byDefault && shorten <= 8 && len(text) > maxHTML; shorten *= 2 {
		p.Cases = out.views(shorten)
		text = out.render(p)
	}
	return text
}

func (r renderer) render(p reportView) []byte {
	explain, earned := r.explainer(), r.earnedView()
	return htmlreport.Render(p, template.FuncMap{
		"amountsWarning": Match.amountsWarning,
		"isolation":      r.ledger.Isolation,
		"statuses":       func() []Status { return []Status{StatusNew, StatusRepeated, StatusReported, StatusCleared} },
		"score":          func(x float64) string { return number(x, 4) },
		"page":           func() *reportView { return &p },
		"reasons":        func(id string) []string { return r.work().grounds[id].reasons },
		"reference":      func(number int) string { return p.Cases[number-1].Reference },

		"stem": r.stem, "command": r.requestCommand,
		"earlierReport": r.earlierReport, "reportedEarlier": r.reportedEarlier,
		"graph": r.graph, "inBackground": r.inBackground,
		"mainSource": explain.mainSource, "rankLine": explain.rankLine, "arithmetic": explain.explainScore,
		"linked": (*Entry).isFlagged, "atOne": Entry.isMarkedAtOne, "outsider": r.Run.outsider,
		"earned": func() earnedView { return earned }, "alone": r.listedAlone,
		"rows": r.rowCounts, "idle": r.idle, "revealed": r.revealed,
		"settings": r.settings, "openShare": r.Run.openShare,
		"exceptions": r.Run.exceptions, "file": r.Run.FileName,
		"totals": func() store.Totals { return store.ReadTotals(r.Folder) },
	})
}

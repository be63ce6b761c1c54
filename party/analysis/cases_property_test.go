package analysis_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/ledger"
)

func TestCasesMatchPayments(t *testing.T) {
	t.Parallel()
	required := []string{"own funds", "cash", "unnamed accounts", "one account", "a single name", "some accounts",
		"all accounts", "many banks", "others", "payments between them", "shared payer", "shared payee",
		"shared go-between", "shared contact", "more left", "no more left", "link to another case", "link within a case",
		"link to a reported customer that is no alert", "withheld alert", "closed alert", "lead"}
	eachTrial(t, 42, required, func(t *testing.T, x trial) {
		if x.random.IntN(3) == 0 {
			*x.Limits() = analysis.Limits{Alerts: 1 + x.random.IntN(15), Ask: x.random.IntN(9), MinTurnover: new(0.0)}
		}
		out := publish(t, x.Report)
		var open, in, paid float64
		for _, c := range x.Cases() {
			f := x.newCaseFile(t, out, c)
			f.checkHeading(t)
			f.checkMoney(t)
			f.checkGrouping(t)
			f.checkLinks(t)
			f.checkCounterparties(t)
			if c.Open() > 0 {
				open++
				in += f.in.sum()
				paid += f.out.sum()
			}
		}
		summary := out.page.find(".summary")[0].find("b")
		wantFigure(t, "open cases", summary[0].text(), open)
		wantFigure(t, "into open cases", summary[len(summary)-2].text(), in)
		wantFigure(t, "out of open cases", summary[len(summary)-1].text(), paid)
		x.seen["lead"] += len(checkLeads(t, x.books, out))
	})
}

// caseFile pairs a case's rendered output with the input payments to check it against.
type caseFile struct {
	trial
	analysis.Case
	name            string
	node            *pageNode
	members         map[ledger.Endpoint]map[string]string
	alerts          map[ledger.Endpoint]bool
	in, within, out bookings
}

func (x trial) newCaseFile(t *testing.T, out published, c analysis.Case) caseFile {
	t.Helper()
	nodes := out.page.find("#" + c.Reference)
	if len(nodes) != 1 {
		t.Fatalf("case %d is on the page %d times", c.Number, len(nodes))
	}
	alerts := make(map[ledger.Endpoint]bool)
	for _, a := range c.Alerts {
		alerts[customer(a.ID)] = true
		if a.Withheld {
			x.seen["withheld alert"]++
		} else if a.Local && x.Run.Session != "" {
			x.seen["closed alert"]++
		}
	}
	return caseFile{trial: x, Case: c, name: fmt.Sprint("case ", c.Number), node: nodes[0],
		members: out.members(c.Number), alerts: alerts,
		in:     x.payments.where(func(p booking) bool { return !alerts[p.from] && alerts[p.to] }),
		within: x.payments.where(func(p booking) bool { return alerts[p.from] && alerts[p.to] }),
		out:    x.payments.where(func(p booking) bool { return alerts[p.from] && !alerts[p.to] })}
}

// checkCounterparties checks that cases.csv, from which requests are made, has the page's
// counterparties.
func (f caseFile) checkCounterparties(t *testing.T) {
	t.Helper()
	for _, row := range f.node.find("tr") {
		if !strings.HasPrefix(row.id, f.Reference+"-contact-") {
			continue
		}
		names := row.find("bdi")
		if e := (ledger.Endpoint{Bank: names[1].text(), ID: names[0].text()}); f.members[e] == nil {
			t.Errorf("%s: only the page has %v", f.name, e)
		}
	}
	from, _, to := f.Route()
	for _, m := range regexp.MustCompile(`(\w+) at ([a-z]+)`).FindAllStringSubmatch(from+"; "+to, -1) {
		if e := (ledger.Endpoint{Bank: m[2], ID: m[1]}); e.ID != "accounts" && f.members[e] == nil {
			t.Errorf("%s: only the route has %v", f.name, e)
		}
	}
}

func (f caseFile) checkHeading(t *testing.T) {
	t.Helper()
	from, through, to := f.Route()
	f.checkSide(t, from, "own funds", f.in)
	f.checkSide(t, to, "cash", f.out.reversed())
	first, more, _ := strings.Cut(strings.TrimSuffix(through, " more"), " and ")
	if !f.alerts[customer(first)] || !matchesFigure(more, float64(len(f.alerts)-1)) {
		t.Errorf("%s: %q stands for %v", f.name, through, f.alerts)
	}
	summary := f.node.find("summary")[0]
	want := strings.Trim(from+" → "+through+" → "+to, " →")
	if got := f.node.find(".route")[0].text(); got != want {
		t.Errorf("%s: the page has %q, want %q", f.name, got, want)
	}
	if got := summary.find(".heading")[0].text(); !strings.HasPrefix(got, first+" "+f.Fact) {
		t.Errorf("%s has the heading %q", f.name, got)
	}
	figures := summary.find(".figure")
	wantFigure(t, f.name+", in", strings.TrimSuffix(figures[0].text(), " in"), f.in.sum())
	wantFigure(t, f.name+", out", strings.TrimSuffix(figures[1].text(), " out"), f.out.sum())
}

// headingPart matches the leading item in a case route's list of payers or payees.
var headingPart = regexp.MustCompile(`^(?:(own funds|cash|unnamed accounts)|(\d+) others?|` +
	`(\w+|\d+ accounts) at (\d+ banks|[a-z]+(?: and [a-z]+)?))(?: \(([^)]+)\)(?:, | and )|$)`)

// checkSide checks that text correctly describes the payers in rows. Each payer must be covered by
// exactly one item of text. The last item has no percentage and covers all remaining payers.
func (f caseFile) checkSide(t *testing.T, text, cash string, rows bookings) {
	t.Helper()
	where, total := fmt.Sprintf("%s, %q", f.name, text), rows.sum()
	unnamed := map[string]float64{cash: rows.from(cashDesk).sum(), "unnamed accounts": rows.from(nameless).sum()}
	payers := make(map[ledger.Endpoint]float64) // shares of the payers not yet covered by an item
	for payer, list := range rows.byPayer() {
		payers[payer] = list.sum() / total
	}
	for rest := text; rest != ""; {
		m := headingPart.FindStringSubmatch(rest)
		if m == nil {
			t.Fatalf("%s: cannot read %q", where, rest)
		}
		rest = rest[len(m[0]):]
		switch share := m[5]; {
		case m[1] != "":
			if unnamed[m[1]] == 0 || (share != "" && !matchesFigure(share, unnamed[m[1]]/total)) {
				t.Errorf("%s: %s has %v of %v", where, m[1], unnamed[m[1]], total)
			}
			delete(unnamed, m[1])
			f.seen[m[1]]++
		case m[2] != "":
			wantFigure(t, where, m[2], float64(len(payers)))
			clear(payers)
			f.seen["others"]++
		default:
			group := findGroup(payers, m[3], m[4], share)
			if group == nil {
				t.Fatalf("%s: no accounts fit %q; the shares are %v", where, m[0], payers)
			}
			maps.DeleteFunc(payers, func(e ledger.Endpoint, _ float64) bool { return slices.Contains(group, e) })
			for situation, seen := range map[string]bool{
				"one account": len(group) == 1 && share != "", "a single name": len(group) == 1 && m[0] == text,
				"some accounts": len(group) > 1 && share != "", "all accounts": len(group) > 1 && share == "",
				"many banks": strings.HasSuffix(m[4], " banks"),
			} {
				if seen {
					f.seen[situation]++
				}
			}
		}
	}
	if len(payers) > 0 || unnamed[cash]+unnamed["unnamed accounts"] > 0 {
		t.Errorf("%s leaves out %v and %v", where, payers, unnamed)
	}
}

// findGroup returns a set of payers that matches who (an id or "N accounts"), banks and share, or
// nil if there is none. If share is empty, the set must contain all payers. Otherwise each must
// have paid at least 5 % of the total, and together at least half.
func findGroup(shares map[ledger.Endpoint]float64, who, banks, share string) []ledger.Endpoint {
	fits := func(group []ledger.Endpoint) bool {
		at, sum := make(map[string]bool), 0.0
		for _, e := range group {
			at[e.Bank] = true
			sum += shares[e]
		}
		named := (len(group) == 1 && who == group[0].ID) || who == fmt.Sprint(len(group), " accounts")
		placed := banks == strings.Join(slices.Sorted(maps.Keys(at)), " and ") || banks == fmt.Sprint(len(at), " banks")
		return named && placed && (share == "" || (matchesFigure(share, sum) && sum >= 0.5-1e-9))
	}
	all := slices.SortedFunc(maps.Keys(shares), ledger.Endpoint.Compare)
	groups := [][]ledger.Endpoint{all}
	if share != "" {
		groups = [][]ledger.Endpoint{nil}
		for _, e := range slices.DeleteFunc(all, func(e ledger.Endpoint) bool { return shares[e] < 0.05-1e-9 }) {
			for _, group := range groups {
				groups = append(groups, append(slices.Clip(group), e))
			}
		}
	}
	for _, group := range slices.Backward(groups) {
		if fits(group) {
			return group
		}
	}
	return nil
}

var (
	moneyLine = regexp.MustCompile(`^(\S+) in(?:, of which (\S+) own funds)?; (?:(\S+) between the alerts; )?` +
		`(\S+) out(?:, of which (\S+) in cash)?\.`)
	moreLeft = regexp.MustCompile(`Money out exceeds money in by (\S+)\.`)
)

func firstSubmatch(pattern *regexp.Regexp, text string) string {
	if m := pattern.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

func (f caseFile) checkMoney(t *testing.T) {
	t.Helper()
	text := f.node.find("dd")[1].text()
	m := moneyLine.FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("%s: cannot read %q", f.name, text)
	}
	for i, rows := range []bookings{f.in, f.in.from(cashDesk), f.within, f.out, f.out.to(cashDesk)} {
		wantFigure(t, f.name+", "+text, m[1+i], rows.sum())
	}
	excess, situation := 0.0, "no more left"
	if f.out.sum() > 1.25*f.in.sum() {
		excess, situation = f.out.sum()-f.in.sum(), "more left"
	}
	f.seen[situation]++
	for _, text := range []string{text, f.Reason} {
		figure := firstSubmatch(moreLeft, text)
		if (figure == "") != (excess == 0) || !matchesFigure(figure, excess) {
			t.Errorf("%s: %v in and %v out, and %q", f.name, f.in.sum(), f.out.sum(), text)
		}
	}
}

// A case mentions excess outflow only above 25 % of the inflow.
func TestMoneyOutExceedsMoneyIn(t *testing.T) {
	t.Parallel()
	for paid, want := range map[float64]string{800: "", 1250: "", 1250.25: "250", 13_000: "12,000"} {
		b := newBooks()
		b.scores["a"] = 1
		b.pay(cashDesk, customer("a"), 400)
		b.pay(nameless, customer("a"), 600)
		b.pay(customer("a"), cashDesk, paid)
		if got := firstSubmatch(moreLeft, b.alone(t).Cases()[0].Reason); got != want {
			t.Errorf("1000 in and %v out: %q more, want %q", paid, got, want)
		}
	}
}

var (
	groupingLine = regexp.MustCompile(`^These (\d+) accounts are linked by ([^.]+)\.`)
	groupingPart = regexp.MustCompile(`^(?:(payments between them)|(\d+) (shared (?:payer|payee|go-between|contact))s?)$`)
)

// checkGrouping checks the sentence that explains how a case's alerts are linked. Its counts must
// match the linking counterparties in cases.csv, each of these must be shared by at least two
// alerts, and the links must connect all alerts.
func (f caseFile) checkGrouping(t *testing.T) {
	t.Helper()
	text := f.node.find("dd")[0].text()
	m := groupingLine.FindStringSubmatch(text)
	if m == nil && len(f.alerts) == 1 {
		return
	}
	if m == nil || !strings.HasPrefix(f.Reason, m[0]) {
		t.Fatalf("%s has %d alerts, and the reasons %q and %q", f.name, len(f.alerts), text, f.Reason)
	}
	wantFigure(t, f.name+", "+m[0], m[1], float64(len(f.alerts)))
	got := make(map[string]int)
	for part := range strings.SplitSeq(strings.ReplaceAll(m[2], " and ", ", "), ", ") {
		p := groupingPart.FindStringSubmatch(part)
		if p == nil {
			t.Fatalf("%s: cannot read %q", f.name, m[0])
		}
		count, _ := strconv.Atoi(cmp.Or(p[2], "1"))
		got[p[1]+p[3]] = count
		f.seen[p[1]+p[3]]++
	}

	want, ties := make(map[string]int), slices.Clone(f.within)
	if len(f.within) > 0 {
		want["payments between them"] = 1
	}
	for other := range slices.Concat(f.in, f.out.reversed()).byPayer() {
		var shared bookings
		for alert := range f.alerts {
			turnover := max(f.payments.to(alert).sum(), f.payments.from(alert).sum())
			dealt := max(f.in.from(other).to(alert).sum(), f.out.to(other).from(alert).sum())
			if dealt > 0 && dealt >= turnover/20 {
				shared = append(shared, booking{from: other, to: alert})
			}
		}
		if !strings.Contains(f.members[other]["reason"], "links the alerts") {
			// A counterparty needs two other customers to be omitted as a business.
			if len(shared) > 1 && f.caseOf(other) == 0 && f.reach(other) < len(shared)+2 {
				t.Errorf("%s: %q leaves out %v", f.name, m[0], other)
			}
			continue
		}
		if len(shared) < 2 {
			t.Errorf("%s: %v links the alerts, and matters to %d of them", f.name, other, len(shared))
		}
		ties = append(ties, shared...)
		switch {
		case f.out.to(other) == nil:
			want["shared payer"]++
		case f.in.from(other) == nil:
			want["shared payee"]++
		case allBefore(f.in.from(other), f.out.to(other)):
			want["shared contact"]++
		default:
			want["shared go-between"]++
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("%s: %q, but the books have %v", f.name, m[0], want)
	}
	reached := map[ledger.Endpoint]bool{customer(f.Alerts[0].ID): true}
	for range ties {
		for _, p := range ties {
			if reached[p.from] || reached[p.to] {
				reached[p.from], reached[p.to] = true, true
			}
		}
	}
	for alert := range f.alerts {
		if !reached[alert] {
			t.Errorf("%s: %q does not link %v", f.name, m[0], alert)
		}
	}
}

// allBefore reports whether all rows of a precede all rows of b. It compares the dated rows, or the
// periods if neither list has any.
func allBefore(a, b bookings) bool {
	dated := func(p booking) bool { return !math.IsNaN(p.day) }
	time := func(p booking) int { return p.period }
	if slices.ContainsFunc(slices.Concat(a, b), dated) {
		a, b = a.where(dated), b.where(dated)
		time = func(p booking) int { return int(p.day) }
	}
	byTime := func(p, q booking) int { return time(p) - time(q) }
	return a != nil && b != nil && byTime(slices.MaxFunc(a, byTime), slices.MinFunc(b, byTime)) < 0
}

// caseOf returns the number of the case in which e is an alert, or 0 if there is none.
func (x trial) caseOf(e ledger.Endpoint) int {
	for _, c := range x.Cases() {
		if slices.ContainsFunc(c.Alerts, func(a analysis.Entry) bool { return customer(a.ID) == e }) {
			return c.Number
		}
	}
	return 0
}

// reach returns the number of the home bank's customers that pay or are paid by e.
func (b *books) reach(e ledger.Endpoint) (customers int) {
	for other := range slices.Concat(b.rows.to(e), b.rows.from(e).reversed()).byPayer() {
		if _, scored := b.scores[other.ID]; scored && other.Bank == home {
			customers++
		}
	}
	return customers
}

// checkLinks checks that the links table lists exactly the payments between the case's alerts and
// reported customers or other alerts, and that cases.csv includes those accounts.
func (f caseFile) checkLinks(t *testing.T) {
	t.Helper()
	label := func(e ledger.Endpoint) string { // empty unless e is an alert or a reported customer
		number, outcome := f.caseOf(e), f.outcomes[e.ID]
		if e.Bank != home || (number == 0 && outcome != ledger.Reported) {
			return ""
		}
		text := strings.TrimSpace(e.ID + " " + outcome)
		if number != 0 && number != f.Number {
			text += fmt.Sprint(" alert of case ", number)
		}
		return text
	}
	links := make(map[[2]string]bookings)
	for _, p := range slices.Concat(f.in, f.within, f.out) {
		ends := [2]string{label(p.from), label(p.to)}
		if ends[0] == "" || ends[1] == "" {
			continue
		}
		links[ends] = append(links[ends], p)
		other := p.from
		if f.alerts[other] {
			other = p.to
		}
		row := f.members[other]
		switch {
		case row == nil:
			t.Errorf("%s: cases.csv lacks %v", f.name, other)
		case f.alerts[other]:
			f.seen["link within a case"]++
		case f.caseOf(other) > 0:
			f.seen["link to another case"]++
		default:
			f.seen["link to a reported customer that is no alert"]++
		}
		if outcome := f.outcomes[other.ID]; outcome != "" && row["status"] != outcome {
			t.Errorf("%s: %v is %s, and has the row %v", f.name, other, outcome, row)
		}
	}
	for _, row := range f.node.cells(".links") {
		ends, where := [2]string(row), fmt.Sprintf("%s, link %q", f.name, row)
		wantFigure(t, where, row[2], links[ends].sum())
		wantFigure(t, where, row[3], links[ends].count())
		delete(links, ends)
	}
	if len(links) > 0 {
		t.Errorf("%s lacks the links %v", f.name, links)
	}
	for e, row := range f.members {
		rows := slices.Concat(f.in, f.within, f.out)
		wantFigure(t, fmt.Sprint(row), row["amount_in"], rows.to(e).sum())
		wantFigure(t, fmt.Sprint(row), row["amount_out"], rows.from(e).sum())
	}
}

package analysis_test

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// factSentence matches the sentence that describes one behaviour of an account. In its template,
// the first # is the behaviour's value, and the second, if any, is the total received.
type factSentence struct {
	behaviour string
	pattern   *regexp.Regexp
}

func newFactSentence(behaviour, form string) factSentence {
	const figure = `((?:< )?[\d,.]+(?: %)?)`
	pattern := strings.ReplaceAll(`^(It|Unusual: it) `+form+` \(typical here: #\)(.*)\.$`, "#", figure)
	return factSentence{behaviour, regexp.MustCompile(pattern)}
}

var factSentences = []factSentence{
	newFactSentence("quick", "passed on # of # within two days"),
	newFactSentence("passed", "passed on # of # within seven days"),
	newFactSentence("quick_period", "passed on # of # within the same period"),
	newFactSentence("own_funds", "deposited # of own funds, such as cash"),
	newFactSentence("cash", "withdrew # in cash"),
	newFactSentence("in_one_off", "had # one-off payers?"),
	newFactSentence("out_one_off", "had # one-off payees?"),
	newFactSentence("in_counterparties", "was paid by # accounts?"),
	newFactSentence("out_counterparties", "paid # accounts?"),
	newFactSentence("in_sum", "received # in total"),
	newFactSentence("out_sum", "paid # in total"),
	newFactSentence("in_amount_max", "received a payment of #"),
	newFactSentence("out_amount_max", "made a payment of #"),
	newFactSentence("in_most_repeats", "received # payments? from one payer"),
	newFactSentence("out_most_repeats", "made # payments? to one payee"),
	newFactSentence("in_payments", "received # payments?"),
	newFactSentence("out_payments", "made # payments?"),
	newFactSentence("mutual", "both paid and was paid by # accounts?"),
}

// cause returns the behaviour name in reasons.csv that triggers the sentence.
func (s factSentence) cause() string { return strings.TrimSuffix(s.behaviour, "_period") }

// measures maps behaviour names to their values for one account.
type measures map[string]float64

// measure returns the measures of each account that has payments, keyed by id.
func (x trial) measure() map[string]measures {
	reaches := make(map[ledger.Endpoint]int)
	for e := range slices.Concat(x.rows, x.rows.reversed()).byPayer() {
		reaches[e] = x.reach(e)
	}
	periods := slices.ContainsFunc(x.rows, func(p booking) bool { return p.period > 0 })
	timed := slices.ContainsFunc(x.rows, func(p booking) bool { return !math.IsNaN(p.day) })
	all := make(map[string]measures)
	for id := range x.scores {
		rows := x.payments.with(customer(id))
		if rows == nil {
			continue
		}
		in, out := rows.to(customer(id)), rows.from(customer(id))
		m := measures{"own_funds": in.from(cashDesk).sum(), "cash": out.to(cashDesk).sum(),
			"mutual": 0, "quick": 0, "passed": 0, "quick_period": 0}
		m.addSide("in_", in, reaches)
		m.addSide("out_", out.reversed(), reaches)
		for payer := range in.byPayer() {
			if out.to(payer) != nil {
				m["mutual"]++
			}
		}
		if in != nil {
			day := func(p booking) float64 { return p.day }
			m["quick"] = sharePassedOn(in, out, day, 2)
			m["passed"] = sharePassedOn(in, out, day, 7)
			if periods && !timed {
				m["quick_period"] = sharePassedOn(in, out, func(p booking) float64 { return float64(p.period) }, 0)
			}
		}
		all[id] = m
	}
	return all
}

// addSide adds the measures for one direction, with side as the key prefix. It treats rows as
// incoming payments, and includes cash only in the sum.
func (m measures) addSide(side string, rows bookings, reaches map[ledger.Endpoint]int) {
	m[side+"sum"] = rows.sum()
	rows = rows.where(func(p booking) bool { return p.from != cashDesk })
	isMass := func(p booking) bool { return p.from == nameless || reaches[p.from] >= 100 }
	m[side+"payments"] = rows.count()
	var oneOff, repeats float64
	for _, list := range rows.byPayer() {
		repeats = max(repeats, list.count())
		if list.count() == 1 {
			oneOff++
		}
	}
	m[side+"counterparties"] = float64(len(rows.byPayer()))
	m[side+"one_off"], m[side+"most_repeats"] = oneOff, repeats
	var amounts []float64
	for _, p := range rows {
		if p.count == 1 && !isMass(p) {
			amounts = append(amounts, p.amount)
		}
	}
	m[side+"amount_max"] = 0
	if amounts != nil {
		m[side+"amount_max"] = slices.Max(amounts)
	}
}

// sharePassedOn returns the fraction of incoming money that was paid out within window whole days
// or periods, first in, first out. Undated rows are never matched.
func sharePassedOn(in, out bookings, when func(booking) float64, window float64) float64 {
	byTime := func(a, b booking) int { return cmp.Compare(when(a), when(b)) }
	left, passed := slices.SortedFunc(slices.Values(in), byTime), 0.0
	for _, p := range slices.SortedFunc(slices.Values(out), byTime) {
		for i, source := range left {
			if when(source) <= when(p) && math.Floor(when(p))-math.Floor(when(source)) <= window {
				drawn := min(p.amount, source.amount)
				p.amount -= drawn
				left[i].amount -= drawn
				passed += drawn
			}
		}
	}
	return passed / in.sum()
}

// reasonLine is a line of reasons.csv.
type reasonLine struct{ behaviour, level string }

// writeReasons writes a random reasons.csv and returns its valid lines by account id. The other
// lines have an unknown account, or a stale score for an account in replaced.
func (x trial) writeReasons(t *testing.T) (lines map[string][]reasonLine, replaced map[string]bool) {
	t.Helper()
	lines, replaced = make(map[string][]reasonLine), make(map[string]bool)
	text := []byte("id,score,behaviour,level,log_odds\nstranger,0.5,in_sum,high,1\n")
	for _, id := range x.ids() {
		stale := x.random.IntN(6) == 0
		for i, at := range x.random.Perm(len(factSentences))[:3*x.random.IntN(5)] {
			s := factSentences[at]
			line := reasonLine{s.cause(), []string{"high", "high", "low"}[x.random.IntN(3)]}
			score := x.scores[id]
			if stale {
				score = math.Abs(score - 0.001)
				replaced[id] = true
			} else {
				lines[id] = append(lines[id], line)
			}
			text = fmt.Appendf(text, "%s,%.6f,%s,%s,%d\n", id, score, line.behaviour, line.level, 20-i)
		}
	}
	if x.Folder == "" {
		x.Folder = t.TempDir()
	}
	putFile(t, x.Folder, store.ReasonsFile, text)
	return lines, replaced
}

// Every sentence in an account's reasons must match a known pattern and agree with the payments.
func TestReasonsMatchPayments(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	required := []string{"unusual", "three facts", "reported", "initial score", "reported neighbour", "scored neighbour",
		"withheld", "not released", "added nothing", "raised rank", "raised score", "noise", "foreign account",
		"several reported", "overtaken", "one sender", "several senders", "other behaviour"}
	for _, s := range factSentences {
		required = append(required, s.behaviour)
	}
	eachTrial(t, 70, required, func(t *testing.T, x trial) {
		lines, replaced := x.writeReasons(t)
		figures := x.measure()
		sorted := make(map[string][]float64)
		for _, m := range figures {
			for behaviour, value := range m {
				sorted[behaviour] = append(sorted[behaviour], value)
			}
		}
		for _, values := range sorted {
			slices.Sort(values)
		}
		for _, c := range x.Cases() {
			reasons := strings.Join(x.Reasons(c.Alerts[0].Account), "\n")
			first, rest, _ := strings.Cut(strings.TrimPrefix(reasons, "It has been reported.\n"), "\n")
			claim, second, _ := strings.Cut(c.Fact[strings.Index(c.Fact, ":")+1:], "; ")
			if claim == "" || !strings.Contains(first, claim) || !strings.Contains(rest, second) {
				t.Errorf("the heading has %q, and the facts are %q", c.Fact, reasons)
			}
		}
		for _, a := range x.Accounts {
			fromModel := lines[a.ID] != nil || (len(lines) > 0 && !replaced[a.ID] && a.Initial < 1)
			reasonChecker{x, a, fromModel, lines[a.ID], figures[a.ID], sorted}.check(t)
			if want, _, _ := strings.Cut(x.Reasons(a)[0], " For example,"); x.MainReason(a) != want {
				t.Errorf("the main reason of %s is %q, want %q", a.ID, x.MainReason(a), want)
			}
		}
	})
}

// reasonChecker holds an account and the data that its reasons are checked against.
type reasonChecker struct {
	trial
	account   analysis.Account
	fromModel bool // the model gave the initial score
	lines     []reasonLine
	figures   measures
	sorted    map[string][]float64 // all accounts' values for each behaviour, in ascending order
}

const dealingsPattern = `It (?:received (\S+) from)?(?: and )?(?:paid (\S+) to)? `

const timePattern = `((?: (?:on|in|between) [^,.]+)?)`

var (
	initialSentence   = regexp.MustCompile(`^It has an initial score of (\S+), from the bank's (data|model)\.$`)
	neighbourSentence = regexp.MustCompile(`^` + dealingsPattern +
		`(?:the (?:reported )?customer (\w+)(?: \(score (\S+)\))?|(\d+) reported customers)` + timePattern + `\.$`)
	exampleEnding  = regexp.MustCompile(`^\. For example, (\S+) came in (.*), and (\S+) went out (.*)$`)
	raisedSentence = regexp.MustCompile(`^The other banks(, or their noise,)? raised ` +
		`(?:it from (\w+) to (\w+) in the ranking|its score, but (?:not its rank|` +
		`others rose more: it fell from (\w+) to (\w+)))\.(?: (It .*))?$`)
)

func (e reasonChecker) check(t *testing.T) {
	t.Helper()
	list := e.Reasons(e.account)
	where := fmt.Sprintf("%s, %q", e.account.ID, list)
	if e.Run.Session != "" {
		e.checkOtherBanks(t, where, list[len(list)-1])
		list = list[:len(list)-1]
	}
	if e.outcomes[e.account.ID] == ledger.Reported {
		if slices.Index(list, "It has been reported.") != 0 {
			t.Fatalf("%s: it is reported", where)
		}
		list = list[1:]
		e.seen["reported"]++
	}
	if at := slices.IndexFunc(list, initialSentence.MatchString); at >= 0 {
		m := initialSentence.FindStringSubmatch(list[at])
		wantFigure(t, where, m[1], e.scores[e.account.ID])
		if e.fromModel != (m[2] == "model") {
			t.Errorf("%s: the model has the reasons %v", where, e.lines)
		}
		if at == 0 && e.account.Initial == 0 && e.Run.Noise == 0 && e.account.Final > e.account.Self+1e-6 {
			t.Errorf("%s: an initial score of 0 is no reason", where)
		}
		list = slices.Delete(list, at, at+1)
		e.seen["initial score"]++
	}
	if slices.Contains(list, "The bank's model weighed other behaviour, which reasons.csv lists.") && e.lines != nil {
		list = list[:len(list)-1]
		e.seen["other behaviour"]++
	}
	facts := 0
	for i, text := range list {
		dealings := neighbourSentence.FindStringSubmatch(text)
		switch {
		case dealings != nil:
			e.checkNeighbour(t, where, dealings)
		case i == 0 && !strings.Contains(text, "typical"):
			e.checkSenders(t, where, text)
		default:
			e.checkFact(t, where, text)
			facts++
		}
	}
	if facts > 3 {
		t.Errorf("%s: more than three facts", where)
	} else if facts == 3 {
		e.seen["three facts"]++
	}
}

// timeOf returns the expected phrase for when rows took place, such as " on day 3".
func (e reasonChecker) timeOf(rows ...booking) string {
	var times []float64
	for _, p := range rows {
		if e.timeColumn == "" {
			p.day = float64(p.period)
		}
		times = append(times, math.Floor(p.day))
	}
	word := func(at float64) string {
		if e.timeColumn == "date" {
			return time.Date(2026, 10, 20+int(at), 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		}
		return fmt.Sprint(cmp.Or(e.timeColumn, "period"), " ", at)
	}
	switch first, last := slices.Min(times), slices.Max(times); {
	case math.IsNaN(first), e.timeColumn == "" && e.Run.Periods == 1:
		return ""
	case first < last:
		return " between " + word(first) + " and " + word(last)
	case e.timeColumn == "":
		return " in " + word(first)
	default:
		return " on " + word(first)
	}
}

// citedBooking returns the account's booking that matches amount and whose counterparty and time
// are described by words.
func (e reasonChecker) citedBooking(t *testing.T, where, amount, words string) booking {
	t.Helper()
	names := strings.NewReplacer(" at "+home, "", "N/A at far", "an unnamed account",
		"from  at ", "from own funds", "to  at ", "in cash")
	for _, p := range e.payments.with(customer(e.account.ID)) {
		leg := "to " + p.to.ID + " at " + p.to.Bank
		if p.to == customer(e.account.ID) {
			leg = "from " + p.from.ID + " at " + p.from.Bank
		}
		if matchesFigure(amount, p.amount) && words == names.Replace(leg)+e.timeOf(p) {
			return p
		}
	}
	t.Errorf("%s: the books lack %s %s", where, amount, words)
	return booking{}
}

// checkEnding checks the payments and dates cited at the end of a fact's sentence.
func (e reasonChecker) checkEnding(t *testing.T, where, behaviour, figure, ending string) {
	t.Helper()
	rows, want := e.payments.with(customer(e.account.ID)), ""
	switch behaviour {
	case "quick", "passed", "quick_period":
		m := exampleEnding.FindStringSubmatch(ending)
		in, out := e.citedBooking(t, where, m[1], m[2]), e.citedBooking(t, where, m[3], m[4])
		days := math.Floor(out.day) - math.Floor(in.day)
		within := map[string]bool{"quick": days <= 2, "passed": days <= 7, "quick_period": in.period == out.period}
		if days < 0 || !within[behaviour] {
			t.Errorf("%s: %v is not passed on by %v", where, in, out)
		}
		return
	case "in_amount_max", "out_amount_max":
		e.citedBooking(t, where, figure, strings.TrimPrefix(ending, ", "))
		return
	case "own_funds":
		want = e.instalments(t, ending, rows.from(cashDesk))
	case "cash":
		want = e.instalments(t, ending, rows.to(cashDesk))
	}
	if ending != want {
		t.Errorf("%s: it ends with %q, want %q", where, ending, want)
	}
}

var instalmentsEnding = regexp.MustCompile(`, in (\d+) payments of (\S+)(?: to (\S+))?$`)

// instalments checks the payment count and amounts at the end of a sentence about cash, and returns
// the expected ending.
func (e reasonChecker) instalments(t *testing.T, ending string, rows bookings) string {
	t.Helper()
	m := instalmentsEnding.FindStringSubmatch(ending)
	if m == nil {
		return e.timeOf(rows...)
	}
	byAmount := func(a, b booking) int { return cmp.Compare(a.amount, b.amount) }
	wantFigure(t, ending, m[1], rows.count())
	wantFigure(t, ending, m[2], slices.MinFunc(rows, byAmount).amount)
	wantFigure(t, ending, cmp.Or(m[3], m[2]), slices.MaxFunc(rows, byAmount).amount)
	return e.timeOf(rows...) + m[0]
}

// typical returns the lower median of behaviour over all accounts with payments.
func (e reasonChecker) typical(behaviour string) float64 {
	values := e.sorted[behaviour]
	if values == nil {
		return math.NaN()
	}
	return values[(len(values)-1)/2]
}

func (e reasonChecker) checkFact(t *testing.T, where, text string) {
	t.Helper()
	at := slices.IndexFunc(factSentences, func(s factSentence) bool { return s.pattern.MatchString(text) })
	if at < 0 {
		t.Fatalf("%s: %q is of no known kind", where, text)
	}
	s := factSentences[at]
	m := s.pattern.FindStringSubmatch(text)
	value := e.figures[s.behaviour]
	where += ", " + s.behaviour
	e.seen[s.behaviour]++
	wantFigure(t, where, m[2], value)
	wantFigure(t, where+", typical", m[len(m)-2], e.typical(s.behaviour))
	if len(m) == 6 {
		wantFigure(t, where+", money in", m[3], e.figures["in_sum"])
	}
	e.checkEnding(t, where, s.behaviour, m[2], m[len(m)-1])
	if !(value >= 1.25*e.typical(s.behaviour) && value >= e.minStated(s.behaviour)) {
		t.Errorf("%s: the figure is %v, and the typical one %v", where, value, e.typical(s.behaviour))
	}
	if (m[1] == "It") != slices.Contains(e.lines, reasonLine{s.cause(), "high"}) {
		t.Errorf("%s: the model has weighed %v", where, e.lines)
	}
	if m[1] != "It" {
		all := e.sorted[s.behaviour]
		asFar := len(all) - slices.Index(all, value)
		if len(m) == 6 && value >= 0.5 { // the sentence also states the income
			asFar = min(asFar, len(all)-slices.Index(e.sorted["in_sum"], e.figures["in_sum"]))
		}
		if 10*asFar > len(all) {
			t.Errorf("%s: %d of %d accounts go as far", where, asFar, len(all))
		}
		e.seen["unusual"]++
	}
}

// minStated returns the smallest value of behaviour that the reasons may mention.
func (e reasonChecker) minStated(behaviour string) float64 {
	switch {
	case regexp.MustCompile(`quick|passed`).MatchString(behaviour):
		return 0.25
	case regexp.MustCompile(`own_funds|cash|sum|amount`).MatchString(behaviour):
		return 0.05 * max(e.figures["in_sum"], e.figures["out_sum"])
	}
	return 3
}

// checkDealings is like checkSums but also requires the total to be at least 0.5 % of the account's
// turnover.
func (e reasonChecker) checkDealings(t *testing.T, where, received, paid, when string, others ...ledger.Endpoint) {
	t.Helper()
	if e.checkSums(t, where, received, paid, when, others...).sum() < e.account.Turnover()/200 {
		t.Errorf("%s: the sum is petty", where)
	}
}

// checkSums checks the stated amounts and dates of the account's payments from and to others, and
// returns those payments.
func (e reasonChecker) checkSums(t *testing.T, where, received, paid, when string, others ...ledger.Endpoint) bookings {
	t.Helper()
	self := customer(e.account.ID)
	var rows bookings
	for _, other := range others {
		rows = append(rows, e.rows.with(other).with(self)...)
	}
	if rows == nil || slices.Contains(others, self) || when != e.timeOf(rows...) {
		t.Errorf("%s: its rows with %v are %v", where, others, rows)
	}
	wantFigure(t, where, received, rows.to(self).sum())
	wantFigure(t, where, paid, rows.from(self).sum())
	reported := others[0].Bank == home && e.outcomes[others[0].ID] == ledger.Reported
	if received == "" && !e.Run.Rules.Neighbourhood && !reported {
		t.Errorf("%s: with flow, a payee adds nothing", where)
	}
	return rows
}

// shownScore returns the joint score of account id, or its local score if the joint one is
// withheld.
func (e reasonChecker) shownScore(id string) float64 {
	a, _ := e.Find(id)
	if a.Withheld {
		a, _ = e.baseline.Find(id)
	}
	return a.Final
}

func (e reasonChecker) checkNeighbour(t *testing.T, where string, m []string) {
	t.Helper()
	id, score := m[3], m[4]
	if score == "" {
		var reported []ledger.Endpoint
		for other, outcome := range e.outcomes {
			rows := e.rows.with(customer(other)).with(customer(e.account.ID))
			if outcome == ledger.Reported && other != e.account.ID && rows != nil {
				reported = append(reported, customer(other))
			}
		}
		if cmp.Or(m[5], "1") != strconv.Itoa(len(reported)) || (id != "" && reported[0].ID != id) {
			t.Fatalf("%s: it deals with the reported customers %v", where, reported)
		}
		e.checkDealings(t, where, m[1], m[2], m[6], reported...)
		e.seen["reported neighbour"]++
		e.seen["several reported"] += len(reported) - 1
		return
	}
	e.checkDealings(t, where, m[1], m[2], m[6], customer(id))
	if e.outcomes[id] == ledger.Reported {
		t.Errorf("%s: the outcome of %s is %q", where, id, e.outcomes[id])
	}
	if e.shownScore(id) < e.shownScore(e.account.ID)/4-1e-9 {
		t.Errorf("%s: %s has less than a quarter of its score", where, id)
	}
	wantFigure(t, where, score, e.shownScore(id))
	e.seen["scored neighbour"]++
}

// checkOtherBanks checks the final sentence, which describes the other banks' effect, against the
// local baseline.
func (e reasonChecker) checkOtherBanks(t *testing.T, where, text string) {
	t.Helper()
	a := e.account
	alone, _ := e.baseline.Find(a.ID)
	rise := a.Final - alone.Final
	m := raisedSentence.FindStringSubmatch(text)
	var situation string
	var holds bool
	switch {
	case strings.HasPrefix(text, "Its joint score is withheld"):
		situation, holds = "withheld", a.Withheld
	case strings.HasPrefix(text, "Its joint score was not released"):
		situation, holds = "not released", a.Local && math.Abs(rise) < 1e-8
	case strings.HasPrefix(text, "Its joint score is no higher"):
		situation, holds = "added nothing", !a.Withheld && !a.Local && rise < 1e-4
		if a.Final > 0 { // accounts with a score of 0 share the last rank
			holds = holds && strings.Contains(text, "fell below") == (e.baselineRank(alone) > a.Rank)
		}
	case m == nil:
		t.Fatalf("%s: %q is of no known kind", where, text)
	case m[4] != "":
		from, to := e.parseRank(m[4]), e.parseRank(m[5])
		situation, holds = "overtaken", rise > 1e-9 && from == e.baselineRank(alone) && to == a.Rank && to > from
	case m[2] == "":
		situation, holds = "raised score", rise > 1e-9 && e.baselineRank(alone) == a.Rank
	default:
		from, to := e.parseRank(m[2]), e.parseRank(m[3])
		situation, holds = "raised rank", rise > 1e-9 && from == e.baselineRank(alone) && to == a.Rank && to < from
	}
	e.seen[situation]++
	if !holds {
		t.Errorf("%s: it has %+v and rank %d; alone %v and place %d",
			where, a.Score, a.Rank, alone.Final, e.baselineRank(alone))
	}
	if m == nil {
		return
	}
	if (m[1] != "") != (e.Run.Noise > 0) {
		t.Errorf("%s: the noise is %v", where, e.Run.Noise)
	} else if m[1] != "" {
		e.seen["noise"]++
	}
	if m[6] != "" {
		e.checkSenders(t, where, m[6])
	}
	if m := oneSender.FindStringSubmatch(m[6]); m != nil {
		other := ledger.Endpoint{Bank: m[4], ID: m[3]}
		e.checkDealings(t, where, m[1], m[2], m[5], other)
		if !slices.Contains(consortium[1:], other.Bank) {
			t.Errorf("%s: %s sends no scores", where, other.Bank)
		}
		if rows := e.rows.with(other).with(customer(a.ID)); len(rows) == 1 {
			if leg := " " + other.ID + " at " + other.Bank; strings.Count(where, leg) > 1 {
				t.Errorf("%s: the payment is cited twice", where)
			}
		}
		e.seen["foreign account"]++
	}
}

// parseRank converts an ordinal such as "2nd" or "last" to a rank.
func (e reasonChecker) parseRank(ordinal string) int {
	if ordinal == "last" {
		return len(e.Accounts) - e.Run.Withheld
	}
	place, _ := strconv.Atoi(strings.TrimRight(ordinal, "stndrh"))
	return place
}

// baselineRank returns an account's rank in the baseline, ignoring accounts whose joint scores are
// withheld. An account with no risk ranks last.
func (e reasonChecker) baselineRank(alone analysis.Account) int {
	if alone.Final <= e.Run.Rules.Score(ledger.Account{}, 0).Final+1e-9 {
		return e.parseRank("last")
	}
	place := 1
	for _, other := range e.baseline.Accounts[:alone.Rank-1] {
		if joint, _ := e.Find(other.ID); !joint.Withheld {
			place++
		}
	}
	return place
}

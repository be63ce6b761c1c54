package analysis_test

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// factSentence is the form of a fact. The first # is its figure, and a second one the money in.
type factSentence struct {
	behaviour string
	level     string // at which it is stated; empty for both
	pattern   *regexp.Regexp
}

func newFactSentence(behaviour, level, form string) factSentence {
	const figure = `((?:< )?[\d,.]+(?: %)?)`
	pattern := strings.ReplaceAll(`^(It|Unusual: it) `+form+` \(typical here: #\)\.$`, "#", figure)
	return factSentence{behaviour, level, regexp.MustCompile(pattern)}
}

var factSentences = []factSentence{
	newFactSentence("quick", "high", "passed on # of # within two days"),
	newFactSentence("passed", "high", "passed on # of # within seven days"),
	newFactSentence("quick_period", "high", "passed on # of # within the same period"),
	newFactSentence("own_funds", "high", "put in # of own funds, such as cash"),
	newFactSentence("cash", "high", "withdrew # in cash"),
	newFactSentence("in_one_off", "", "had (?:only )?# one-off payers?"),
	newFactSentence("out_one_off", "", "had (?:only )?# one-off payees?"),
	newFactSentence("in_counterparties", "", "was paid by (?:only )?# accounts?"),
	newFactSentence("out_counterparties", "", "paid (?:only )?# accounts?"),
	newFactSentence("in_sum", "", "received (?:only )?# in all"),
	newFactSentence("out_sum", "", "paid (?:only )?# in all"),
	newFactSentence("in_amount_max", "high", "received a payment as large as #"),
	newFactSentence("out_amount_max", "high", "made a payment as large as #"),
	newFactSentence("in_most_repeats", "high", "received # payments? from one payer"),
	newFactSentence("out_most_repeats", "high", "made # payments? to one payee"),
	newFactSentence("in_payments", "", "received (?:only )?# payments?"),
	newFactSentence("out_payments", "", "made (?:only )?# payments?"),
	newFactSentence("imbalance", "high", "paid out # of what came in"),
	newFactSentence("mutual", "high", "both paid and was paid by # accounts?"),
	newFactSentence("in_reach", "high", "received # from accounts that deal with no other customer"),
	newFactSentence("out_reach", "high", "paid # to accounts that deal with no other customer"),
	newFactSentence("in_time", "low", "received all its payments within # days?"),
	newFactSentence("out_time", "low", "made all its payments within # days?"),
	newFactSentence("in_amount_min", "low", "received a payment as small as #"),
	newFactSentence("out_amount_min", "low", "made a payment as small as #"),
	newFactSentence("in_mass_payments", "", "received (?:only )?# payments? from widely used or unnamed accounts"),
	newFactSentence("out_mass_payments", "", "made (?:only )?# payments? to widely used or unnamed accounts"),
	newFactSentence("in_mass_sum", "", "received (?:only )?# from widely used or unnamed accounts"),
	newFactSentence("out_mass_sum", "", "paid (?:only )?# to widely used or unnamed accounts"),
}

// cause is the behaviour in reasons.csv for which the fact is stated.
func (s factSentence) cause() string { return strings.TrimSuffix(s.behaviour, "_period") }

// measures are the figures of an account by behaviour. Those that it cannot have are missing.
type measures map[string]float64

// measure returns the figures of the accounts with payments.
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
			"mutual": 0, "imbalance": 0, "quick": 0, "passed": 0, "quick_period": 0}
		m.addSide("in_", in, reaches)
		m.addSide("out_", out.reversed(), reaches)
		for payer := range in.byPayer() {
			if out.to(payer) != nil {
				m["mutual"]++
			}
		}
		if in != nil {
			day := func(p booking) float64 { return p.day }
			m["imbalance"] = out.sum() / in.sum()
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

// addSide adds the figures of the rows that come in. Cash counts only in the sum.
func (m measures) addSide(side string, rows bookings, reaches map[ledger.Endpoint]int) {
	m[side+"sum"] = rows.sum()
	rows = rows.where(func(p booking) bool { return p.from != cashDesk })
	isMass := func(p booking) bool { return p.from == nameless || reaches[p.from] >= 100 }
	m[side+"payments"] = rows.count()
	m[side+"mass_payments"] = rows.where(isMass).count()
	m[side+"mass_sum"] = rows.where(isMass).sum()
	m[side+"reach"] = rows.where(func(p booking) bool { return reaches[p.from] == 1 }).sum()
	var oneOff, repeats float64
	for _, list := range rows.byPayer() {
		repeats = max(repeats, list.count())
		if list.count() == 1 {
			oneOff++
		}
	}
	m[side+"counterparties"] = float64(len(rows.byPayer()))
	m[side+"one_off"], m[side+"most_repeats"] = oneOff, repeats
	var amounts, days []float64
	for _, p := range rows {
		days = append(days, math.Floor(p.day))
		if p.count == 1 && !isMass(p) {
			amounts = append(amounts, p.amount)
		}
	}
	m[side+"amount_max"] = 0
	if amounts != nil {
		m[side+"amount_min"], m[side+"amount_max"] = slices.Min(amounts), slices.Max(amounts)
	}
	if len(days) > 1 && !slices.ContainsFunc(days, math.IsNaN) {
		m[side+"time"] = slices.Max(days) - slices.Min(days) + 1
	}
}

// sharePassedOn returns the share of the money in that left within so many whole days or periods,
// the oldest money first. Rows without a time pass nothing on.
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

// writeReasons gives most accounts some random lines in reasons.csv, and returns those that count.
// The others are about another score, or about no account.
func (x trial) writeReasons(t *testing.T) map[string][]reasonLine {
	t.Helper()
	lines := make(map[string][]reasonLine)
	text := []byte("id,score,behaviour,level,log_odds\nstranger,0.5,in_sum,high,1\n")
	for _, id := range x.ids() {
		stale := x.random.IntN(6) == 0
		for i, at := range x.random.Perm(len(factSentences))[:3*x.random.IntN(5)] {
			s := factSentences[at]
			line := reasonLine{s.cause(), cmp.Or(s.level, []string{"high", "low"}[x.random.IntN(2)])}
			score := x.scores[id]
			if stale {
				score = math.Abs(score - 0.001)
			} else {
				lines[id] = append(lines[id], line)
			}
			text = fmt.Appendf(text, "%s,%.6f,%s,%s,%d\n", id, score, line.behaviour, line.level, 20-i)
		}
	}
	if x.Folder == "" {
		x.Folder = t.TempDir()
	}
	putFile(t, x.Folder, config.ReasonsFile, text)
	return lines
}

// Each sentence about an account is of a known kind, and true of the payments.
func TestReasonsAreTrueOfThePayments(t *testing.T) {
	t.Parallel()
	things := []string{"unusual", "three facts", "reported", "initial score", "reported neighbour", "scored neighbour",
		"withheld", "not opened", "added nothing", "raised rank", "raised score", "noise", "foreign account"}
	for _, s := range factSentences {
		things = append(things, s.behaviour)
	}
	eachTrial(t, 70, things, func(t *testing.T, x trial) {
		lines, figures := x.writeReasons(t), x.measure()
		sorted := make(map[string][]float64)
		for _, m := range figures {
			for behaviour, value := range m {
				sorted[behaviour] = append(sorted[behaviour], value)
			}
		}
		for _, values := range sorted {
			slices.Sort(values)
		}
		for _, a := range x.Accounts {
			explained{x, a, lines[a.ID], figures[a.ID], sorted}.check(t)
		}
	})
}

// explained is an account with all that its reasons must agree with.
type explained struct {
	trial
	account analysis.Account
	lines   []reasonLine
	figures measures
	sorted  map[string][]float64 // the figures of all accounts
}

const dealingsPattern = `It (?:received (\S+) from)?(?: and )?(?:paid (\S+) to)? (\w+)`

var (
	initialSentence   = regexp.MustCompile(`^The bank's data gave it an initial score of (\S+), without a reason\.$`)
	neighbourSentence = regexp.MustCompile(`^` + dealingsPattern +
		`, a (?:reported customer|customer with a score of (\S+))\.$`)
	raisedSentence = regexp.MustCompile(`^The other banks(, or their noise,)? raised ` +
		`(?:it from (\w+) to (\w+) in the ranking|its score, but not its rank)\.` +
		`(?: ` + dealingsPattern + ` at (\w+)\.)?$`)
)

func (e explained) check(t *testing.T) {
	t.Helper()
	list := e.Reasons(e.account)
	where := fmt.Sprintf("%s, %q", e.account.ID, list)
	if e.Run.Session != "" {
		e.checkOtherBanks(t, where, list[len(list)-1])
		list = list[:len(list)-1]
	}
	if e.outcomes[e.account.ID] == ledger.Reported {
		if slices.Index(list, "It is reported.") != 0 {
			t.Fatalf("%s: it is reported", where)
		}
		list = list[1:]
		e.seen["reported"]++
	}
	if len(list) > 0 && initialSentence.MatchString(list[len(list)-1]) {
		wantFigure(t, where, captured(initialSentence, list[len(list)-1]), e.scores[e.account.ID])
		if e.lines != nil {
			t.Errorf("%s: the model has the reasons %v", where, e.lines)
		}
		list = list[:len(list)-1]
		e.seen["initial score"]++
	}
	if len(list) > 3 {
		t.Errorf("%s: more than three facts", where)
	} else if len(list) == 3 {
		e.seen["three facts"]++
	}
	var weighed []reasonLine // what the facts show that are not marked unusual
	for i, text := range list {
		if m := neighbourSentence.FindStringSubmatch(text); m != nil {
			e.checkNeighbour(t, where, m)
			continue
		}
		line := e.checkFact(t, where, text)
		if strings.HasPrefix(text, "Unusual") {
			continue
		}
		if i != len(weighed) {
			t.Errorf("%s: the model's facts do not come first", where)
		}
		weighed = append(weighed, line)
	}
	e.checkOrder(t, where, weighed)
}

// typical returns the median of a figure; of two middle ones the lower.
func (e explained) typical(behaviour string) float64 {
	values := e.sorted[behaviour]
	if values == nil {
		return math.NaN()
	}
	return values[(len(values)-1)/2]
}

// level returns "high" or "low" if a figure differs by a quarter from the typical one.
func (e explained) level(behaviour string) string {
	value, typical := e.figures[behaviour], e.typical(behaviour)
	switch {
	case value > typical && value >= 1.25*typical:
		return "high"
	case value < typical && 1.25*value <= typical:
		return "low"
	}
	return ""
}

// checkFact returns the behaviour and the level that a fact shows.
func (e explained) checkFact(t *testing.T, where, text string) reasonLine {
	t.Helper()
	at := slices.IndexFunc(factSentences, func(s factSentence) bool { return s.pattern.MatchString(text) })
	if at < 0 {
		t.Fatalf("%s: %q is of no known kind", where, text)
	}
	s := factSentences[at]
	m := s.pattern.FindStringSubmatch(text)
	value, level := e.figures[s.behaviour], e.level(s.behaviour)
	where += ", " + s.behaviour
	e.seen[s.behaviour]++
	wantFigure(t, where, m[2], value)
	wantFigure(t, where+", typical", m[len(m)-1], e.typical(s.behaviour))
	if len(m) == 5 {
		wantFigure(t, where+", money in", m[3], e.figures["in_sum"])
	}
	if level == "" || level != cmp.Or(s.level, level) || level == "high" && strings.Contains(text, " only ") {
		t.Errorf("%s: the figure is %v, and the typical one %v", where, value, e.typical(s.behaviour))
	}
	if m[1] != "It" {
		asFar := 0
		for _, other := range e.sorted[s.behaviour] {
			if level == "high" && other >= value || level == "low" && other <= value {
				asFar++
			}
		}
		if 10*asFar > len(e.sorted[s.behaviour]) {
			t.Errorf("%s: %d of %d accounts go as far", where, asFar, len(e.sorted[s.behaviour]))
		}
		e.seen["unusual"]++
	}
	return reasonLine{s.cause(), level}
}

// checkOrder checks that the model's facts follow reasons.csv, from the first line whose figure is
// clearly not the typical one.
func (e explained) checkOrder(t *testing.T, where string, facts []reasonLine) {
	t.Helper()
	rest := e.lines
	for _, fact := range facts {
		at := slices.Index(rest, fact)
		if at < 0 {
			t.Fatalf("%s: the facts do not follow %v", where, e.lines)
		}
		rest = rest[at+1:]
	}
	for _, line := range e.lines {
		if len(facts) > 0 && line == facts[0] {
			return
		}
		value, measured := e.figures[line.behaviour]
		if line.level == "high" && value <= e.trivial(line.behaviour) {
			continue
		}
		if measured && e.level(line.behaviour) == line.level && math.Abs(value-e.typical(line.behaviour)) > 0.02 {
			t.Fatalf("%s: %v is passed over with %v, where %v is typical",
				where, line, value, e.typical(line.behaviour))
		}
	}
}

// trivial returns the figure up to which a high share or amount gets no sentence.
func (e explained) trivial(behaviour string) float64 {
	switch {
	case regexp.MustCompile(`quick|passed|imbalance`).MatchString(behaviour):
		return 0.2501
	case regexp.MustCompile(`own_funds|cash|sum|amount|reach`).MatchString(behaviour):
		return 0.0501 * max(e.figures["in_sum"], e.figures["out_sum"])
	}
	return 0
}

// checkDealings checks the sums that the account received from another one, and paid to it.
func (e explained) checkDealings(t *testing.T, where, received, paid string, other ledger.Endpoint) {
	t.Helper()
	rows := e.rows.with(other).with(customer(e.account.ID))
	if rows == nil || other == customer(e.account.ID) {
		t.Errorf("%s: it does not deal with %v", where, other)
	}
	wantFigure(t, where, received, rows.from(other).sum())
	wantFigure(t, where, paid, rows.to(other).sum())
	if received == "" && !e.Run.Rules.Neighbourhood {
		t.Errorf("%s: with flow, a payee adds nothing", where)
	}
}

// shownScore is the joint score or, if that is withheld, the one alone.
func (e explained) shownScore(id string) float64 {
	a, _ := e.Find(id)
	if a.Withheld {
		a, _ = e.baseline.Find(id)
	}
	return a.Final
}

func (e explained) checkNeighbour(t *testing.T, where string, m []string) {
	t.Helper()
	id, score := m[3], m[4]
	e.checkDealings(t, where, m[1], m[2], customer(id))
	if (score == "") != (e.outcomes[id] == ledger.Reported) {
		t.Errorf("%s: the outcome of %s is %q", where, id, e.outcomes[id])
	}
	if e.shownScore(id) < e.shownScore(e.account.ID)/4-1e-9 {
		t.Errorf("%s: %s has less than a quarter of its score", where, id)
	}
	if score == "" {
		e.seen["reported neighbour"]++
		return
	}
	wantFigure(t, where, score, e.shownScore(id))
	e.seen["scored neighbour"]++
}

// checkOtherBanks compares the last sentence with the run in which the bank is alone.
func (e explained) checkOtherBanks(t *testing.T, where, text string) {
	t.Helper()
	a := e.account
	alone, _ := e.baseline.Find(a.ID)
	rise := a.Final - alone.Final
	m := raisedSentence.FindStringSubmatch(text)
	var thing string
	var holds bool
	switch {
	case strings.HasPrefix(text, "Its joint score is withheld"):
		thing, holds = "withheld", a.Withheld
	case strings.HasPrefix(text, "Its joint score was not opened"):
		thing, holds = "not opened", a.Local && math.Abs(rise) < 1e-8
	case text == "The other banks did not raise its score.":
		thing, holds = "added nothing", !a.Withheld && !a.Local && rise < 1e-4
	case m == nil:
		t.Fatalf("%s: %q is of no known kind", where, text)
	case m[2] == "":
		thing, holds = "raised score", rise > 1e-9 && e.placeAlone(alone) <= a.Rank
	default:
		from, to := e.place(m[2]), e.place(m[3])
		thing, holds = "raised rank", rise > 1e-9 && from == e.placeAlone(alone) && to == a.Rank && to < from
	}
	e.seen[thing]++
	if !holds {
		t.Errorf("%s: it has %+v and rank %d; alone %v and place %d",
			where, a.Score, a.Rank, alone.Final, e.placeAlone(alone))
	}
	if m == nil {
		return
	}
	if (m[1] != "") != (e.Run.Noise > 0) {
		t.Errorf("%s: the noise is %v", where, e.Run.Noise)
	} else if m[1] != "" {
		e.seen["noise"]++
	}
	if other := (ledger.Endpoint{Bank: m[7], ID: m[6]}); other.ID != "" {
		e.checkDealings(t, where, m[4], m[5], other)
		if !slices.Contains(consortium[1:], other.Bank) {
			t.Errorf("%s: %s sends no scores", where, other.Bank)
		}
		e.seen["foreign account"]++
	}
}

// place reads "2nd" or "last".
func (e explained) place(ordinal string) int {
	if ordinal == "last" {
		return len(e.Accounts) - e.Run.Withheld
	}
	place, _ := strconv.Atoi(strings.TrimRight(ordinal, "stndrh"))
	return place
}

// placeAlone returns the place of an account of the baseline among those whose scores are not
// withheld. Without any risk it is the last.
func (e explained) placeAlone(alone analysis.Account) int {
	if alone.Final <= ledger.Rules(e.Run.Rules).Score(ledger.Account{}, 0).Final+1e-9 {
		return e.place("last")
	}
	place := 1
	for _, other := range e.baseline.Accounts[:alone.Rank-1] {
		if joint, _ := e.Find(other.ID); !joint.Withheld {
			place++
		}
	}
	return place
}

// standingOut returns a bank in which the account m differs from all others in four ways.
func standingOut() *books {
	b := newBooks()
	for i := range 4 { // too few for anything to be unusual
		c := customer(fmt.Sprint("c", i))
		b.scores[c.ID] = 0
		b.pay(elsewhere("employer"), c, 100)
	}
	m := customer("m")
	b.scores[m.ID] = 0.8
	b.pay(cashDesk, m, 700)
	b.pay(m, cashDesk, 1300)
	b.pay(elsewhere("x"), m, 4000)
	b.pay(m, elsewhere("x"), 50)
	return b
}

// statedBehaviours returns those of the facts about an account, and "neighbour" for that sentence.
func statedBehaviours(r *analysis.Result, id string) string {
	a, _ := r.Find(id)
	var list []string
	for _, text := range r.Reasons(a) {
		if m := neighbourSentence.FindStringSubmatch(text); m != nil {
			list = append(list, "neighbour:"+m[3])
		}
		for _, s := range factSentences {
			if s.pattern.MatchString(text) {
				list = append(list, s.behaviour)
			}
		}
	}
	return strings.Join(list, " ")
}

func withReasons(t *testing.T, b *books, text string) *analysis.Result {
	t.Helper()
	r := b.alone(t)
	r.Folder = t.TempDir()
	putFile(t, r.Folder, config.ReasonsFile, []byte(text))
	return r
}

const reasonsHeader = "id,score,behaviour,level,log_odds\n"

func TestFactsFollowTheModel(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, lines, want string }{
		{"first three", "0.8,mutual,high 0.8,cash,high 0.8,in_sum,high 0.8,own_funds,high", "mutual cash in_sum"},
		{"reversed", "0.8,own_funds,high 0.8,in_sum,high 0.8,cash,high 0.8,mutual,high", "own_funds in_sum cash"},
		{"another score", "0.7,mutual,high 0.8,cash,high 0.800002,in_sum,high", "cash"},
		{"typical figure", "0.8,in_payments,high 0.8,cash,high", "cash"},
		{"other level", "0.8,in_sum,low 0.8,cash,high", "cash"},
		{"other level of a fixed kind", "0.8,own_funds,low 0.8,cash,high", "cash"},
		{"no sentence", "0.8,lag,high 0.8,cash,high", "cash"},
		{"one topic", "0.8,in_sum,high 0.8,in_amount_max,high 0.8,cash,high", "in_sum cash"},
	} {
		text := reasonsHeader
		for line := range strings.FieldsSeq(c.lines) {
			text += "m," + line + ",1\n"
		}
		r := withReasons(t, standingOut(), text)
		if got := statedBehaviours(r, "m"); got != c.want || len(r.Warnings()) > 0 {
			t.Errorf("%s: %q, want %q; warnings %q", c.name, got, c.want, r.Warnings())
		}
	}
}

// The customer that added most keeps one of the three places. It need have neither the largest
// payment nor the highest score.
func TestStrongestNeighbourIsNamed(t *testing.T) {
	t.Parallel()
	b := standingOut()
	for id, n := range map[string]struct{ score, paid float64 }{
		"large": {0.3, 9000}, "risky": {1, 2000}, "strong": {0.8, 8000},
	} {
		b.scores[id] = n.score
		b.pay(customer(id), customer("m"), n.paid)
	}
	r := withReasons(t, b, reasonsHeader+"m,0.8,mutual,high,3\nm,0.8,cash,high,2\nm,0.8,own_funds,high,1\n")
	if got, want := statedBehaviours(r, "m"), "mutual cash neighbour:strong"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// A sum that is nothing beside the account's turnover is no reason, however rare it is.
func TestTrivialFactIsPassedOver(t *testing.T) {
	t.Parallel()
	b := standingOut()
	b.pay(elsewhere("x"), customer("m"), 1_000_000)
	r := withReasons(t, b, reasonsHeader+"m,0.8,cash,high,2\nm,0.8,in_sum,high,1\n")
	if got := statedBehaviours(r, "m"); got != "in_sum" {
		t.Errorf("%q, want in_sum", got)
	}
}

// Noise can make g negative. An account without a neighbour in the bank then still has none.
func TestNegativeRiskNamesNoNeighbour(t *testing.T) {
	t.Parallel()
	b := newBooks()
	b.scores = map[string]float64{"a": 0.5, "b": 0.5, "lone": 0.5}
	b.pay(customer("b"), customer("a"), 100)
	b.pay(elsewhere("x"), customer("lone"), 100)
	p := config.Parameters{Method: schema.Neighbourhood, Noise: 0.05}
	l := b.ledger(t, home, p.Rules())
	m, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	var scores []ledger.Score
	for _, a := range l.Accounts {
		scores = append(scores, l.Rules.Score(a, -0.01))
	}
	r := analysis.Joint(m, consortium, l, l.Unmatched(), scores)
	lone, _ := r.Find("lone")
	if text := strings.Join(r.Reasons(lone), " "); strings.Contains(text, "a customer") {
		t.Error(text)
	}
}

// Where only some rows lack a date, what is typical is still measured on all accounts.
func TestTypicalShareWithSomeDates(t *testing.T) {
	t.Parallel()
	b := newBooks()
	b.clock = "date"
	for id, day := range map[string]float64{"a": 1, "b": 1, "undated": math.NaN()} {
		b.scores[id] = 0.8
		b.rows = append(b.rows, booking{elsewhere("x"), customer(id), 100, 1, day, 1},
			booking{customer(id), elsewhere("y"), 100, 1, day, 1})
	}
	r := withReasons(t, b, reasonsHeader+"undated,0.8,quick,high,1\n")
	if got := statedBehaviours(r, "undated"); got != "" {
		a, _ := r.Find("undated")
		t.Errorf("all accounts pass on everything at once, and one has %q", r.Reasons(a))
	}
}

// A damaged file costs the model's facts, and nothing else.
func TestDamagedReasons(t *testing.T) {
	t.Parallel()
	const good = reasonsHeader + "m,0.8,cash,high,1\n"
	for text, place := range map[string]string{
		good + "m,much,in_sum,high,1\n": ":3:",
		good + "m,0.8,in_sum\n" + good:  ":3:",
		"id,score\nm,0.8\n":             ":",
	} {
		r := withReasons(t, standingOut(), text)
		place = filepath.Join(r.Folder, config.ReasonsFile) + place
		if warnings := r.Warnings(); len(warnings) != 1 || !strings.Contains(warnings[0], place) {
			t.Errorf("%q: the warnings %q lack %s", text, warnings, place)
		}
		out := publish(t, r)
		if len(out.page.find("#case-1")) != 1 || out.members(1)[customer("m")]["role"] != "alert" {
			t.Errorf("%q: the case is missing from the page or from %v", text, out.rows)
		}
		if !strings.Contains(out.page.text(), config.ReasonsFile+":") {
			t.Errorf("%q: the page has no warning", text)
		}
		if got := statedBehaviours(r, "m"); got != "" {
			t.Errorf("%q gives the facts %q", text, got)
		}
	}
}

package analysis_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

const raisedPrefix = "gets its score mainly via other banks: "

var outsideEmployer = ledger.Endpoint{Bank: "far", ID: "payroll"}

func atPeer(id string) ledger.Endpoint { return ledger.Endpoint{Bank: consortium[1], ID: id} }

// salaried returns a bank whose customers c0 to c119 all have a score of 0 and receive the same
// salary from employer.
func salaried(employer ledger.Endpoint) *books {
	b := newBooks()
	for i := range 120 {
		c := customer(fmt.Sprint("c", i))
		b.scores[c.ID] = 0
		b.pay(employer, c, 3000)
	}
	return b
}

// withPeer returns the result of a joint run with a second bank, at which only the account named by
// risky has a non-zero score.
func (b *books) withPeer(t *testing.T, method, risky string) *analysis.Report {
	t.Helper()
	peer, p := newBooks(), config.Parameters{Method: method}
	peer.rows = b.rows
	peer.scores = map[string]float64{"payroll": 0, "x": 0, "y": 0}
	peer.scores[risky] = 1
	l := b.ledger(t, home, p.Rules())
	joint := plain.Propagate([]*ledger.Ledger{l, peer.ledger(t, consortium[1], p.Rules())}, p.Deltas(), 1)[0]
	m, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	return analysis.Draft(analysis.Joint(m, consortium, l, joint.Matching, joint.Scores))
}

func TestHeadlineDoesNotBlameSalary(t *testing.T) {
	t.Parallel()
	for _, method := range []string{schema.Flow, schema.Neighbourhood} {
		for employer, aside := range map[ledger.Endpoint]string{
			outsideEmployer: "", atPeer("payroll"): " (besides 3,000 with 1 widely used account)",
		} {
			b := salaried(employer)
			b.pay(atPeer("x"), customer("c7"), 600)
			r := b.withPeer(t, method, "x")
			c := r.Cases()[0]
			if c.Fact != raisedPrefix+"received 600 from x at there"+aside || strings.Contains(c.Reason, "payroll") {
				t.Errorf("%s, %v: headline %q, reason %q", method, employer, c.Fact, c.Reason)
			}
			page := publish(t, r).page.find(".case")[0]
			if faded := page.find(".faded"); len(faded) != 1 || !strings.HasPrefix(faded[0].text(), "3,000") {
				t.Errorf("%s, %v: %d elements are faded, want the salary's arrow", method, employer, len(faded))
			}
		}
	}
}

// The headline is based only on the bank's own payments, so it is the same whichever foreign payer
// is the risky one.
func TestHeadlineDoesNotGuess(t *testing.T) {
	t.Parallel()
	b := salaried(outsideEmployer)
	b.pay(atPeer("x"), customer("c7"), 600)
	b.pay(atPeer("y"), customer("c7"), 9000)
	for _, risky := range []string{"x", "y"} {
		got := b.withPeer(t, schema.Flow, risky).Cases()[0].Fact
		if want := raisedPrefix + "received 600 from x at there and 9,000 from y at there"; got != want {
			t.Errorf("%s: %q, want %q", risky, got, want)
		}
	}
}

func TestHeadlineKeepsReportedCustomer(t *testing.T) {
	t.Parallel()
	b := salaried(outsideEmployer)
	b.outcomes["c1"] = ledger.Reported
	b.pay(atPeer("x"), customer("c7"), 600)
	b.pay(customer("c7"), customer("c1"), 500)
	r := b.withPeer(t, schema.Flow, "x")
	r.Labels().Outcomes = b.outcomes
	if got := r.Cases()[0].Fact; got != raisedPrefix+"received 600 from x at there; paid 500 to the reported customer c1" {
		t.Error(got)
	}
}

// A tiny payment must not displace the real source of risk from the headline, whether that is a
// customer or a widely used account.
func TestHeadlineIgnoresTinyPayment(t *testing.T) {
	t.Parallel()
	b := salaried(atPeer("x"))
	b.scores["next"] = 0
	b.pay(customer("c7"), customer("next"), 2000)
	b.pay(atPeer("y"), customer("c7"), 1)
	b.pay(atPeer("y"), customer("next"), 1)
	r := b.withPeer(t, schema.Flow, "x")
	for id, want := range map[string]string{"c7": "3,000 from x at there", "next": "2,000 from the customer c7"} {
		if a, _ := r.Find(id); !strings.HasPrefix(r.Reasons(a)[0], "It received "+want) {
			t.Errorf("%s: %q", id, r.Reasons(a))
		}
	}
}

func TestGainNamesItsAlert(t *testing.T) {
	t.Parallel()
	b := salaried(outsideEmployer)
	b.scores["first"] = 0.99
	b.pay(atPeer("x"), customer("c7"), 9000)
	b.pay(customer("c7"), customer("first"), 9000)
	b.pay(cashDesk, customer("first"), 90_000)
	page := publish(t, b.withPeer(t, schema.Flow, "x")).page
	heading, gain := page.find(".heading")[0].text(), page.find(".gain")[0].text()
	if !strings.HasPrefix(heading, "first has an initial score of 0.99") || gain != "c7 +119 places" {
		t.Errorf("heading %q, gain %q", heading, gain)
	}
}

func TestScaledInitialScore(t *testing.T) {
	t.Parallel()
	for _, file := range []string{store.UnscaledFile, "other.csv"} {
		r := outlierBooks().alone(t)
		r.Folder = t.TempDir()
		putFile(t, r.Folder, file, nil)
		if reason := r.Cases()[0].Reason; strings.Contains(reason, "after scaling") != (file == store.UnscaledFile) {
			t.Errorf("with %s: %q", file, reason)
		}
	}
}

// A score lowered by the joint run is not attributed to other banks.
func TestReturningRisk(t *testing.T) {
	t.Parallel()
	b := salaried(outsideEmployer)
	b.scores["c1"] = 1
	b.pay(customer("c1"), atPeer("x"), 600)
	b.pay(atPeer("x"), customer("c7"), 600)
	b.pay(atPeer("x"), atPeer("y"), 600)
	r := b.withPeer(t, schema.Neighbourhood, "idle")
	a, _ := r.Find("c7")
	text := r.Explain(a)
	if a.Final >= a.Alone() || a.OtherBanks == 0 || strings.Contains(text, "from other banks") {
		t.Errorf("%+v:\n%s", a, text)
	}
	if order := []int{0, strings.Index(text, r.Reasons(a)[0]), strings.Index(text, "q = ")}; !slices.IsSorted(order) {
		t.Errorf("the reasons do not precede the formula:\n%s", text)
	}
}

// The sentence about the main source names the largest part of the breakdown below it.
func TestMainSourceAgreesWithParts(t *testing.T) {
	t.Parallel()
	sentence := regexp.MustCompile(`Its score comes mainly (.*)`)
	eachTrial(t, 140, []string{"amplified"}, func(t *testing.T, e trial) {
		for _, a := range e.Accounts {
			m := sentence.FindStringSubmatch(e.Explain(a))
			if m == nil || a.Withheld {
				continue
			}
			named := a.OtherBanks
			switch {
			case strings.Contains(m[1], "its own initial"):
				named = a.Self
			case strings.Contains(m[1], "other customers"), strings.Contains(m[1], "accounts of"), a.Local:
				named = a.OwnBank
			}
			if named < max(min(a.Self, a.Initial), a.OwnBank, a.OtherBanks) {
				t.Errorf("%s: %q, but the parts are %v, %v and %v", a.ID, m[0], a.Self, a.OwnBank, a.OtherBanks)
			}
			if strings.Contains(m[1], "amplified") {
				e.seen["amplified"]++
			}
		}
	})
}

const sendersEnding = `(?: \(besides \S+ with \d+ widely used accounts?\))?` + timePattern + `\.$`

var (
	oneSender   = regexp.MustCompile(`^` + dealingsPattern + `(\w+)(?: at (\w+))?` + sendersEnding)
	sendersItem = regexp.MustCompile(`(\d[\d,.]*) (from|to) (?:(\d+) accounts at (\w+(?: and \w+)?)|(\w+)(?: at (\w+))?)`)
)

// checkSenders checks a sentence that lists the payments through which risk may have reached the
// account.
func (e reasonChecker) checkSenders(t *testing.T, where, text string) {
	t.Helper()
	if strings.Contains(text, " far") {
		t.Errorf("%s: a bank that is not a member sends no scores", where)
	}
	if m := oneSender.FindStringSubmatch(text); m != nil {
		e.checkSums(t, where, m[1], m[2], m[5], ledger.Endpoint{ID: m[3], Bank: cmp.Or(m[4], home)})
		e.seen["one sender"]++
		return
	}
	self, items := customer(e.account.ID), sendersItem.FindAllStringSubmatch(text, -1)
	if items == nil {
		t.Errorf("%s: %q is of no known kind", where, text)
	}
	for _, m := range items {
		rows := e.rows.to(self)
		if m[2] == "to" {
			rows = e.rows.from(self).reversed()
		}
		if m[5] != "" {
			wantFigure(t, where, m[1], rows.from(ledger.Endpoint{ID: m[5], Bank: cmp.Or(m[6], home)}).sum())
			continue
		}
		banks := strings.Split(m[4], " and ")
		rows = rows.where(func(p booking) bool { return p.from != self && slices.Contains(banks, p.from.Bank) })
		switch count, _ := strconv.Atoi(m[3]); {
		case count > len(rows.byPayer()):
			t.Errorf("%s: it has only the rows %v", where, rows)
		case count == len(rows.byPayer()): // a lower count omits unconfirmed, unscored or widely used accounts
			wantFigure(t, where, m[1], rows.sum())
			e.seen["several senders"]++
		}
	}
}

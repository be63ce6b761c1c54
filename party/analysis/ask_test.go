package analysis_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/ledger"
)

// checkLeads returns the report's leads, the accounts to ask other banks about. It checks that each
// is at another bank and has payments with an open alert, and that cases.csv agrees with the list.
func checkLeads(t *testing.T, b *books, out published) (leads []ledger.Endpoint) {
	t.Helper()
	caseOf, open := make(map[ledger.Endpoint]int), make(map[int]bool)
	for _, row := range out.rows {
		if row["role"] == "alert" {
			number, _ := strconv.Atoi(row["case"])
			caseOf[customer(row["id"])] = number
			open[number] = open[number] || b.outcomes[row["id"]] == ""
		}
	}
	asking := make(map[ledger.Endpoint][]int)
	for i, row := range out.page.cells("#leads") {
		bank, outside := strings.CutSuffix(row[2], " not a member")
		lead := ledger.Endpoint{Bank: bank, ID: row[1]}
		if row[0] != strconv.Itoa(i+1) || bank == home || !isNamed(lead) || slices.Contains(leads, lead) ||
			outside == slices.Contains(consortium, bank) {
			t.Errorf("place %d of the list is %q", i+1, row)
		}
		leads = append(leads, lead)
		// sums holds the lead's total with each open case. most is its largest one-way total with a
		// single open alert.
		sums, most := make(map[int]float64), 0.0
		for _, side := range []bookings{b.rows.to(lead), b.rows.from(lead).reversed()} {
			for e, list := range side.byPayer() {
				if open[caseOf[e]] {
					sums[caseOf[e]] += list.sum()
				}
				if open[caseOf[e]] && b.outcomes[e.ID] == "" {
					most = max(most, list.sum())
				}
			}
		}
		maps.DeleteFunc(sums, func(_ int, sum float64) bool { return sum < most/4 })
		numbers := slices.Sorted(maps.Keys(sums))
		asking[lead] = numbers
		if most == 0 || fmt.Sprint(strings.Split(row[3], ", ")) != fmt.Sprint(numbers) {
			t.Errorf("%q has major sums with the open cases %v, and %v with an open alert", row, numbers, most)
		}
		for _, number := range numbers {
			if out.members(number)[lead] == nil {
				t.Errorf("case %d lacks %v in cases.csv", number, lead)
			}
		}
	}
	unlisted := make(map[int]int) // per case, number of main payers and payees that are not among its leads
	for _, row := range out.rows {
		number, _ := strconv.Atoi(row["case"])
		ask, rank := "false", ""
		if e := (ledger.Endpoint{Bank: row["bank"], ID: row["id"]}); slices.Contains(asking[e], number) {
			ask, rank = "true", strconv.Itoa(slices.Index(leads, e)+1)
		} else if row["ask"] == "true" && e.Bank != home && open[number] && unlisted[number] < 2 {
			ask = "true"
			unlisted[number]++
		}
		if row["ask"] != ask || row["ask_rank"] != rank {
			t.Errorf("%v: want ask %s and ask_rank %q", row, ask, rank)
		}
	}
	return leads
}

func elsewhere(id string) ledger.Endpoint { return ledger.Endpoint{Bank: "there", ID: id} }

// Limits.Ask truncates the list of leads without changing its order.
func TestLeadLimit(t *testing.T) {
	t.Parallel()
	b := newBooks()
	for i := range 70 {
		mule := customer(fmt.Sprint("mule", i/10))
		b.scores[mule.ID] = 1
		b.pay(mule, elsewhere(fmt.Sprint("x", i)), float64(1000-i))
	}
	for limit, length := range map[int]int{0: 50, 3: 3, 60: 60, 99: 70} {
		r := b.alone(t)
		r.Limits().Ask = limit
		leads := checkLeads(t, b, publish(t, r))
		if len(leads) != length {
			t.Errorf("the limit %d gives %d accounts, want %d", limit, len(leads), length)
		}
		for i, lead := range leads {
			if lead != elsewhere(fmt.Sprint("x", i)) {
				t.Errorf("the limit %d puts %v in place %d", limit, lead, i+1)
			}
		}
	}
}

func TestLeadSelection(t *testing.T) {
	t.Parallel()
	b := newBooks()
	for i := range 40 {
		c := customer(fmt.Sprint("c", i))
		b.scores[c.ID] = 0.1
		b.pay(c, elsewhere("shop"), 500)
	}
	for _, id := range []string{"m1", "m2", "m3"} {
		b.scores[id] = 1
		b.pay(customer(id), elsewhere("herder"), 500)
	}
	b.pay(customer("m1"), elsewhere("shop"), 500)
	b.pay(customer("m2"), elsewhere("dealer"), 5000) // more than the herder receives in total
	b.pay(customer("m3"), elsewhere("kiosk"), 20)    // under 5 % of m3's turnover
	b.pay(customer("m3"), nameless, 100)
	b.pay(customer("m3"), customer("c0"), 100)
	b.scores["mild"] = 0.3
	b.pay(customer("mild"), elsewhere("weak"), 60) // rated below a fifth of the best lead, the herder
	for _, outcome := range []string{ledger.Reported, ledger.Cleared} {
		b.scores[outcome] = 1
		b.outcomes[outcome] = outcome
		b.pay(customer(outcome), elsewhere("friend"), 9000)
	}
	for limit, want := range map[int][]ledger.Endpoint{
		0:  {elsewhere("herder"), elsewhere("dealer")},
		50: {elsewhere("herder"), elsewhere("dealer"), elsewhere("weak")},
	} {
		r := b.alone(t)
		*r.Limits() = analysis.Limits{Ask: limit, Alerts: 5, MinTurnover: new(0.0)}
		if got := checkLeads(t, b, publish(t, r)); !slices.Equal(got, want) {
			t.Errorf("limit %d: %v, want %v", limit, got, want)
		}
	}
}

// The tenant is a lead in the mule's case. Its small rent payment must not make the landlord's case
// ask about it too.
func TestMinorSumIsNotAskedAbout(t *testing.T) {
	t.Parallel()
	b := newBooks()
	b.scores = map[string]float64{"mule": 1, "landlord": 0.9}
	b.pay(customer("mule"), elsewhere("tenant"), 9000)
	b.pay(elsewhere("tenant"), customer("landlord"), 800)
	b.pay(nameless, customer("landlord"), 50_000)
	asks := make(map[string]int)
	for _, c := range b.alone(t).Cases() {
		asks[c.Alerts[0].ID] = len(c.Ask)
	}
	if want := map[string]int{"mule": 1, "landlord": 0}; !maps.Equal(asks, want) {
		t.Errorf("%v, want %v", asks, want)
	}
}

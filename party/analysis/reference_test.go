package analysis_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

var (
	pastedCase       = regexp.MustCompile(`--case ([A-Z-]+) `)
	requestedAccount = regexp.MustCompile(`(\w+),(` + home + `|there),`)
)

// renderCases writes r's cases.csv. It returns the file's path and the --case arguments shown in
// the HTML report.
func renderCases(t *testing.T, r *analysis.Report) (path string, pasted []string) {
	t.Helper()
	files := requestTexts(t, r.ReportFiles(""))
	for _, m := range pastedCase.FindAllStringSubmatch(files[store.ReportFile], -1) {
		pasted = append(pasted, m[1])
	}
	return requestFile(t, store.CasesFile, files[store.CasesFile]), pasted
}

// As outcomes and limits change, a command copied from an earlier report must work if and only if a
// case has the same alerts and still has accounts to ask about. It must disclose no other customer.
// Case references and alert sets must correspond one to one.
func TestOldCommandsDiscloseNobodyElse(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	var accepted, refused int
	for seed := range 4 {
		random := rand.New(rand.NewPCG(57, uint64(seed)))
		b := randomBooks(random, 60, "date", false)
		seen, meanings := make(map[string]map[string]bool), make(map[string]string)
		for range 6 {
			r := b.alone(t)
			*r.Limits() = analysis.Limits{Alerts: 6 + random.IntN(3), Ask: 5 + random.IntN(4)}
			path, pasted := renderCases(t, r)
			today := make(map[string]bool) // alert sets of current cases with accounts to ask about
			for _, c := range r.Cases() {
				set := make(map[string]bool)
				for _, a := range c.Alerts {
					set[a.ID] = true
				}
				if len(c.Ask) > 0 {
					seen[pasted[len(today)]] = set
					today[fmt.Sprint(set)] = true
				}
				for key, value := range map[string]string{c.Reference: fmt.Sprint(set), fmt.Sprint(set): c.Reference} {
					if old := meanings[key]; old != "" && old != value {
						t.Errorf("seed %d: %s was %s, and is %s", seed, key, old, value)
					}
					meanings[key] = value
				}
			}
			for name, alerts := range seen {
				files, notes, err := r.Requests().RequestsFor(path, []string{name}, false)
				if (err == nil) != today[fmt.Sprint(alerts)] {
					t.Fatalf("seed %d: %s gives %v", seed, name, err)
				}
				if err != nil {
					refused++
					continue
				}
				accepted++
				for _, m := range requestedAccount.FindAllStringSubmatch(fmt.Sprint(requestTexts(t, files)), -1) {
					if m[2] == home && (!alerts[m[1]] || b.outcomes[m[1]] == ledger.Cleared) {
						t.Errorf("seed %d: %s discloses %s", seed, name, m[1])
					}
					if !strings.Contains(fmt.Sprint(notes), m[1]) {
						t.Fatalf("seed %d: %q lacks %s", seed, notes, m[1])
					}
				}
			}
			c := r.Cases()[random.IntN(len(r.Cases()))]
			b.outcomes[c.Alerts[0].ID] = []string{ledger.Reported, ledger.Cleared, ""}[random.IntN(3)]
		}
	}
	if accepted < 20 || refused < 20 {
		t.Errorf("%d commands lasted, and %d were refused", accepted, refused)
	}
}

// twoCaseBooks returns bank data with two cases: {a, c} and {=b}. Some names need escaping in CSV.
func twoCaseBooks() *books {
	b := newBooks()
	b.scores = map[string]float64{"a": 0.99, "=b": 0.9, "c": 0.5}
	for _, id := range b.ids() {
		b.pay(elsewhere("+from"+id), customer(id), 7120)
		b.pay(customer(id), ledger.Endpoint{Bank: "@far", ID: "to" + id}, 6855)
	}
	b.pay(customer("a"), customer("c"), 100)
	return b
}

func TestReferenceIsChecked(t *testing.T) {
	t.Parallel()
	r, small := twoCaseBooks().alone(t), twoCaseBooks().alone(t)
	small.Limits().Alerts = 1
	path, pasted := renderCases(t, r)
	reference := r.Cases()[0].Reference
	try := func(r *analysis.Report, name string) error {
		_, _, err := r.Requests().RequestsFor(path, []string{name}, false)
		return err
	}
	for i := range pasted[0] {
		for _, letter := range []string{"", "B", "C"} {
			if typo := pasted[0][:i] + letter + pasted[0][i+1:]; typo != pasted[0] && try(r, typo) == nil {
				t.Errorf("%s passes for %s", typo, pasted[0])
			}
		}
	}
	if err := try(r, small.Cases()[0].Reference); err == nil || !strings.Contains(err.Error(), reference) {
		t.Errorf("a case that has grown gives %v, want its new reference", err)
	}
	if page := requestTexts(t, r.ReportFiles(""))[store.ReportFile]; !strings.Contains(page, `id="case-2"`) {
		t.Error("the anchors of released pages are gone")
	}
	other, later := twoCaseBooks(), twoCaseBooks().alone(t)
	other.pay(elsewhere("x"), customer("c"), 1)
	later.Run.Parameters = map[string]string{"covers": "2026-12"}
	if try(other.alone(t), reference) == nil || try(later, reference) == nil {
		t.Error("other data or another month accept the reference")
	}
	for _, name := range append(pasted, reference, strings.ToLower(reference)) {
		if err := try(r, name); err != nil {
			t.Error(err)
		}
	}
	_, notes, err := r.Requests().RequestsFor(path, []string{"1"}, false)
	if err != nil || len(notes) != 1 || !strings.Contains(notes[0], reference+", with a, c") {
		t.Errorf("a number gives %q and %v", notes, err)
	}
	if got, err := r.CaseOf(path, "c"); got != reference || publish(t, r).rows[0]["reference"] != reference {
		t.Errorf("c is in %q (%v), or cases.csv lacks %s", got, err, reference)
	}
}

func TestMainPayerAndPayeeAreAskedAbout(t *testing.T) {
	t.Parallel()
	b := twoCaseBooks()
	b.pay(elsewhere("second"), customer("=b"), 3000)
	b.pay(elsewhere("employer"), customer("=b"), 8000)
	for i := range 10 {
		b.scores[fmt.Sprint("worker", i)] = 0
		b.pay(elsewhere("employer"), customer(fmt.Sprint("worker", i)), 8000)
	}
	r := b.alone(t)
	r.Limits().Ask = 1
	if got, want := fmt.Sprint(r.Cases()[1].Ask), "[{@far false [to=b]} {there true [+from=b]}]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	path, pasted := renderCases(t, r)
	for _, all := range []bool{false, true} {
		if _, notes, err := r.Requests().RequestsFor(path, pasted[1:], all); strings.Contains(fmt.Sprint(notes),
			"second") != all {
			t.Errorf("all = %v gives %q and %v", all, notes, err)
		}
	}
	if leads := publish(t, r).page.cells("#leads"); len(leads) != 1 {
		t.Errorf("the list is %q", leads)
	}
}

package evaluate

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"riskprop/party/bank/learn"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

func newDraw(t *testing.T, o Options) *draw {
	t.Helper()
	long.NoRace(t)
	o.Scenario, o.Banks = baseWorld(), 3
	o.AlertShare, o.MinAmount = 0.02, amount(10)
	o.Seed = 1
	o.meanScore = defaultMeanScore
	months, err := o.generateMonths(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	return &draw{o, months, o.Seed, make(map[string]*learn.Model)}
}

func mustRun(t *testing.T, d *draw, p policy) []*desk {
	t.Helper()
	desks, err := d.run(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}
	return desks
}

// When launderers are rare, a member without a model worsens the others' results unless scores are
// scaled to a common mean.
func TestMemberWithoutModel(t *testing.T) {
	long.Gate(t)
	d := newDraw(t, Options{Months: 3, Accounts: 12000, Launderers: 0.003, Reported: 0.6, Capacity: 20})
	others := func(p policy) int {
		p.rated = true
		desks := mustRun(t, d, p)
		if desks[0].untrained+desks[1].untrained != 0 || desks[2].untrained != 2 {
			t.Fatalf("the wrong banks have a model: %+v, %+v, %+v", desks[0], desks[1], desks[2])
		}
		return desks[0].found + desks[1].found
	}
	alone, joint := others(policy{view: AloneIncome}), others(policy{view: Joint})
	unscaled := others(policy{view: Joint, unscaled: true})
	t.Logf("the others find %d alone, %d jointly, and %d without the scale", alone, joint, unscaled)
	if joint < alone || unscaled >= alone {
		t.Fail()
	}

	known := d.initialDesks()[0].reports
	i, _ := d.months[2].Ledgers[0].Index(known[0][0])
	for _, p := range policies {
		s, err := d.score(t.Context(), p, 2, 0, known)
		if err != nil {
			t.Fatal(err)
		}
		if (s.Scores[i] == 1) != p.unscaled || (s.Sent[i] == 1) != p.visible {
			t.Errorf("%s: an old report has the score %v, and %v is sent", p.name, s.Scores[i], s.Sent[i])
		}
	}
}

func TestReportsTrainForTwelveMonths(t *testing.T) {
	d := newDraw(t, Options{Months: 14, Accounts: 100})
	known := [][]string{accountIDs(d.months[0].Ledgers[0])[:learn.MinReported]}
	for _, k := range []int{12, 13} {
		s, err := d.score(t.Context(), policies[jointPolicy], k, 0, known)
		if err != nil || (s.Model != nil) != (k == 12) {
			t.Errorf("after %d months, the wrong scores are used: %v", k, err)
		}
	}
}

func TestTrainingUsesOnlyDelayedOutcomes(t *testing.T) {
	d := newDraw(t, Options{Months: 4, Accounts: 150, Capacity: learn.MinReported})
	for _, m := range d.months {
		clear(m.launders)
		for _, id := range accountIDs(m.Ledgers[0]) {
			m.launders[ledger.Endpoint{Bank: "alice", ID: id}] = true
		}
	}
	desks := mustRun(t, d, policies[jointPolicy])
	alice, bob := desks[0], desks[1]
	// February's reports are enough to train a model, but arrive too late for the March run.
	if alice.untrained != 2 || alice.found != 15 || len(alice.taken) != 15 || bob.found != 0 || bob.investigated != 15 {
		t.Errorf("alice has %+v, and bob %+v", alice, bob)
	}
	for k, m := range d.months {
		maps.DeleteFunc(m.launders, func(a ledger.Endpoint, _ bool) bool {
			return !slices.Contains(alice.reports[k], a.ID)
		})
	}
	clear(d.models)
	if !reflect.DeepEqual(desks, mustRun(t, d, policies[jointPolicy])) {
		t.Error("launderers that nobody investigated have changed the result")
	}
}

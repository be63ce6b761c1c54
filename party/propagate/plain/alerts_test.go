package plain_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/crypto/ladder"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/propagate/plain"
)

// randomBanks returns three ledgers of 40 accounts each. scores formats an account's risk_score and
// private_score columns from a random score (drawn) and its full score (whole). The two are equal,
// except that every seventh account is marked as reported by a full score of 1.
func randomBanks(t *testing.T, neighbourhood bool, scores func(drawn, whole float64) string) []*ledger.Ledger {
	banks, random := []string{"alice", "bob", "charlie"}, rand.New(rand.NewPCG(1, 0))
	var accounts, rows [3]string
	for a := range 120 {
		drawn := math.Pow(random.Float64(), 3)
		whole := drawn
		if a%7 == 0 {
			whole = 1
		}
		accounts[a%3] += fmt.Sprintf("x%03d,%s\n", a, scores(drawn, whole))
	}
	for range 300 {
		a, b := random.IntN(120), random.IntN(120)
		row := fmt.Sprintf("x%03d,%s,x%03d,%s,%d\n", a, banks[a%3], b, banks[b%3], 1+random.IntN(5000))
		rows[a%3] += row
		if a%3 != b%3 {
			rows[b%3] += row
		}
	}
	var ledgers []*ledger.Ledger
	for i, bank := range banks {
		l, err := ledgertest.Read(ledger.Rules{Reconcile: true, Neighbourhood: neighbourhood, OwnFunds: true}, bank,
			banks,
			ledger.File{Data: []byte("id,risk_score,private_score\n" + accounts[i])},
			ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\n" + rows[i])})
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	return ledgers
}

func scoreColumns(drawn, whole float64) string { return fmt.Sprint(drawn, ",", whole) }

func TestAlertsAreHighestScoringUnreportedAccounts(t *testing.T) {
	for _, neighbourhood := range []bool{false, true} {
		ledgers := randomBanks(t, neighbourhood, scoreColumns)
		o := plain.Options{Delta: []float64{0.5, 0.5}, Periods: 1}
		all := plain.Join(ledgers).Run(o)
		o.AlertShare = 0.11
		for bank, r := range plain.Join(ledgers).Run(o) {
			l := ledgers[bank]
			var finals []float64
			for _, s := range all[bank].Scores {
				if s.Initial < 1 {
					finals = append(finals, s.Final)
				}
			}
			slices.Sort(finals)
			fifth, alone := finals[len(finals)-5], plain.Alone(l, nil).Propagate(o.Delta, 1)[0].Scores
			for i, got := range r.Scores {
				want := all[bank].Scores[i]
				base, slope := l.Rules.AlertScale(l.Accounts[i])
				value := want.Final
				if neighbourhood {
					value = want.G
				}
				if key := uint64(math.Ldexp(base+slope*value, ladder.Fraction)) >> ladder.LowestBit; key != r.Keys[i] {
					t.Errorf("%+v has the key %d, want %d", got, r.Keys[i], key)
				}
				if want.Initial == 1 || want.Final < fifth {
					want = alone[i]
					want.Local = true
				}
				if got != want {
					t.Errorf("neighbourhood %v: %+v, want %+v", neighbourhood, got, want)
				}
			}
		}
	}
}

// readBank returns the ledger of alice or bob, given the rows of its two tables.
func readBank(t *testing.T, bank, accounts, payments string) *ledger.Ledger {
	t.Helper()
	l, err := ledgertest.Read(ledger.Rules{Reconcile: true, OwnFunds: true}, bank, []string{"alice", "bob"},
		ledger.File{Data: []byte("id,risk_score,own_funds\n" + accounts)},
		ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\n" + payments)})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// Accounts are ranked by their values in units of 2^-20. Ties go to the lower index, and an account
// with less than one unit is no alert, even if the budget has room.
func TestAlertsAtTheResolutionOfKeys(t *testing.T) {
	for _, c := range []struct {
		units  []float64
		share  float64
		alerts []int
	}{
		{[]float64{5.1, 5.9, 4, 5.5}, 0.5, []int{0, 1}},
		{[]float64{5.1, 5.9, 4, 6.1}, 0.5, []int{0, 3}},
		{[]float64{500_000.5, 500_001.5, 0, 0}, 0.25, []int{1}},
		{[]float64{0, 0.9, 1.1, 1 << 20}, 0.75, []int{2}},
		{[]float64{0, 0.9, 1.1, 7}, 1, []int{2, 3}},
		{nil, 0.5, nil},
	} {
		l := readBank(t, "alice", "a,0,\n", "")
		l.Accounts = nil
		for i, units := range c.units {
			l.Accounts = append(l.Accounts, ledger.Account{ID: fmt.Sprint("a", i), Score: math.Ldexp(units, -20)})
		}
		var alerts []int
		o := plain.Options{Delta: []float64{0.5}, Periods: 1, AlertShare: c.share}
		for i, s := range plain.Join([]*ledger.Ledger{l}).Run(o)[0].Scores {
			if !s.Local {
				alerts = append(alerts, i)
			}
		}
		if !slices.Equal(alerts, c.alerts) {
			t.Errorf("%+v: the alerts are %v", c, alerts)
		}
	}
}

// The function itself leaks to a bank with false books. Each of 80 customers of bob is paid by one
// of alice's, whose score is 0 or 1. Bob makes up five accounts, and payments of 1, 2, 4 and so on
// from 16 of those customers to each. His five alerts then spell out all 80 scores.
func TestFalseBooksReadScoresFromFewAlerts(t *testing.T) {
	const alerts, bits = 5, 16
	var shared, accounts, invented string
	for i := range 245 {
		accounts += fmt.Sprintf("b%03d,0,300\n", i) // the own funds keep real customers from becoming alerts
	}
	for i := range alerts * bits {
		shared += fmt.Sprintf("a%03d,alice,b%03[1]d,bob,100\n", i)
		invented += fmt.Sprintf("b%03d,bob,x%d,bob,%d\n", i, i/bits, 1<<(i%bits))
	}
	for i := range alerts {
		accounts += fmt.Sprintf("x%d,0.9,%d\n", i, 4<<bits)
	}
	bob := readBank(t, "bob", accounts, shared+invented)
	run := func(scores [alerts]uint16) (released []float64) {
		var accounts string
		for i := range alerts * bits {
			accounts += fmt.Sprintf("a%03d,%d,\n", i, scores[i/bits]>>(i%bits)&1)
		}
		o := plain.Options{Delta: []float64{0.8, 0.8, 0.8}, Periods: 1, AlertShare: 0.02}
		for _, s := range plain.Join([]*ledger.Ledger{readBank(t, "alice", accounts, shared), bob}).Run(o)[1].Scores {
			if !s.Local {
				released = append(released, math.Round(s.Final*1e7)) // the precision of an encrypted run
			}
		}
		if len(released) != alerts {
			t.Fatalf("bob has %d alerts", len(released))
		}
		return released
	}
	scale := run([alerts]uint16{0, math.MaxUint16}) // bob needs no other bank to compute this
	scores := [alerts]uint16{0x9e37, 0x79b9, 0x7f4a, 0x0001, 0xfffe}
	for i, released := range run(scores) {
		read := math.Round((released - scale[0]) / (scale[1] - scale[0]) * math.MaxUint16)
		if read != float64(scores[i]) {
			t.Errorf("alert %d: bob reads %016b, want %016b", i, int(read), scores[i])
		}
	}
}

func TestPrivateScoresStayInTheirBank(t *testing.T) {
	for _, neighbourhood := range []bool{false, true} {
		split := randomBanks(t, neighbourhood, scoreColumns)
		sent := randomBanks(t, neighbourhood, func(drawn, _ float64) string { return scoreColumns(drawn, drawn) })
		whole := randomBanks(t, neighbourhood, func(_, whole float64) string { return scoreColumns(whole, whole) })
		delta := []float64{0.5, 0.5}
		got := plain.Propagate([]*ledger.Ledger{split[0], sent[1], sent[2]}, delta, 1)
		joint := plain.Propagate(sent, delta, 1)
		if !slices.Equal(got[1].Scores, joint[1].Scores) || !slices.Equal(got[2].Scores, joint[2].Scores) {
			t.Error("the scores of other banks depend on a private part")
		}
		alone := func(l *ledger.Ledger) []ledger.Score { return plain.Alone(l, nil).Propagate(delta, 1)[0].Scores }
		with, without := alone(whole[0]), alone(sent[0])
		if !slices.Equal(alone(split[0]), with) {
			t.Error("a bank alone does not use its whole scores")
		}
		for i, s := range got[0].Scores {
			value := joint[0].Scores[i].Final + with[i].Final - without[i].Final
			if neighbourhood {
				value = joint[0].Scores[i].G + with[i].G - without[i].G
			}
			want := whole[0].Rules.Score(whole[0].Accounts[i], value)
			if s.Initial != want.Initial || !(math.Abs(s.Final-want.Final) <= 1e-12) {
				t.Errorf("neighbourhood %v: %+v, want %+v", neighbourhood, s, want)
			}
		}
	}
}

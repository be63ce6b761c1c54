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
	"riskprop/party/plain"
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
				z := uint64(math.Ldexp(base+slope*value, ladder.Fraction))
				if z < r.Ranges[i].Low || z >= r.Ranges[i].High {
					t.Errorf("%+v: %d is not in %v", got, z, r.Ranges[i])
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

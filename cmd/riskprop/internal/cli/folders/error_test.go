package folders

import (
	"math"
	"slices"
	"testing"

	"riskprop/exampledata"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
)

func TestLargestError(t *testing.T) {
	in, err := New("example", "", exampledata.Folders(), config.Parameters{}.Rules())
	if err != nil {
		t.Fatal(err)
	}
	delta := []float64{0.5}
	results := plain.Propagate(in.Ledgers, delta, in.Periods())
	results[1].Scores[2].Final -= 0.25
	results[2].Scores[0].Final += 0.125
	if got := in.LargestError(plain.Options{Delta: delta}, results); !(math.Abs(got-0.25) <= 1e-15) {
		t.Errorf("%v, want 0.25", got)
	}
}

// With alert_share, if a different account's score is released, the error is the difference between
// the two released scores.
func TestLargestErrorWithDifferentAlert(t *testing.T) {
	in, err := New("example", "", exampledata.Folders(), config.Parameters{}.Rules())
	if err != nil {
		t.Fatal(err)
	}
	o := plain.Options{Delta: []float64{0.5}, Periods: in.Periods(), AlertShare: 0.001}
	for _, gap := range []float64{0, 0.125} {
		results := plain.Join(in.Ledgers).Run(o)
		scores := results[0].Scores
		alert := slices.IndexFunc(scores, func(s ledger.Score) bool { return !s.Local })
		other := (alert + 1) % len(scores)
		scores[other] = ledger.Score{Final: scores[alert].Final - gap}
		scores[alert] = ledger.Score{Local: true}
		if got := in.LargestError(o, results); !(math.Abs(got-gap) <= 1e-15) {
			t.Errorf("%v, want %v", got, gap)
		}
	}
}

// A reported account that wins a tie takes the place of the lowest alert. That is no error, but
// only as often as the bank has reported accounts, and only for the lowest score.
func TestLargestErrorWithTieWonByReportedAccount(t *testing.T) {
	const payments = "id_source,bank_source,id_destination,bank_destination,amount\n"
	l, err := ledger.Files{
		Accounts:     ledger.File{Data: []byte("id,risk_score\na,0.75\nb,0.25\nc,0.25\nd,0.25\nr,1\n")},
		Transactions: ledger.File{Data: []byte(payments)},
	}.Read(config.Parameters{}.Rules(), "alice", []string{"alice"})
	if err != nil {
		t.Fatal(err)
	}
	in := &Input{Ledgers: []*ledger.Ledger{l}}
	o := plain.Options{Delta: []float64{0.5}, Periods: in.Periods(), AlertShare: 0.6}
	for _, test := range []struct {
		lost []int
		want float64
	}{{[]int{1}, 0}, {[]int{0}, 0.5}, {[]int{1, 2}, 0.25}} {
		results := plain.Join(in.Ledgers).Run(o)
		for _, account := range test.lost {
			results[0].Scores[account].Local = true
		}
		if got := in.LargestError(o, results); got != test.want {
			t.Errorf("without the alerts %v: %v, want %v", test.lost, got, test.want)
		}
	}
}

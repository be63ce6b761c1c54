package cost_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/crypto/ladder"
	"riskprop/party/config"
	"riskprop/party/ledger"
	_ "riskprop/party/partytest/hermetic"
)

// rank returns the number of comparisons per account in a ranking of random keys that chooses 2 %.
func rank(t *testing.T, random *rand.Rand, accounts int) (passes float64) {
	keys := random.Perm(accounts)
	for r := ladder.NewRanking(accounts, accounts/50); !r.Done(); {
		positions, pivot := r.Question()
		passes += float64(len(positions)) / float64(accounts)
		var err error
		if r, err = r.Next(func(i int) bool { return keys[positions[i]] > keys[pivot] }); err != nil {
			t.Fatal(err)
		}
	}
	return passes
}

func TestPassesOfRankings(t *testing.T) {
	const rankings = 1000
	random := rand.New(rand.NewPCG(1, 1))
	mean, beyondQuota := 0.0, 0
	for range rankings {
		passes := rank(t, random, 5000)
		mean += passes / rankings
		if passes > cost.QuotaPasses {
			beyondQuota++
		}
	}
	if math.Abs(mean-cost.MeanPasses) > 0.1 || beyondQuota >= rankings/100 {
		t.Errorf("the mean is %.2f comparisons per account, and %d rankings exceed the quota", mean, beyondQuota)
	}
}

// The quota covers a long ranking also where the comparison is most of the traffic.
func TestQuotaCoversLongRanking(t *testing.T) {
	const banks, accounts = 15, 100_000
	m, err := config.Parameters{Threshold: 7, AlertShare: 0.02}.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	l := &ledger.Ledger{Accounts: make([]ledger.Account, accounts)}
	var ledgers []*ledger.Ledger
	for range banks {
		ledgers = append(ledgers, l)
	}
	with := cost.Quota(m, ledgers)
	long, _ := cost.Comparison(m, banks, accounts, 6)
	m.AlertShare = 0
	if added := with - cost.Quota(m, ledgers); math.Abs(float64(added)/float64(long)-1) > 0.01 {
		t.Errorf("alerts add %d bytes to the quota, and a long ranking writes %d", added, long)
	}
}

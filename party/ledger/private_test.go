package ledger

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const privateHeader = "id,risk_score,private_score\n"

func TestSentHasNoTraceOfTheWholeScore(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 200 {
		sent := random.Float64() / 1000
		l := mustRead(t, privateHeader+fmt.Sprintf("a1,%v,1\na2,%[1]v,\n", sent), goodHeader+"a2,alice,a1,alice,1,0\n")
		accounts := l.Compact().Without([]int{0}).Accounts
		if a := accounts[0]; a.Sent() != sent || a.Score != 1 || a.Private != 1-sent {
			t.Fatalf("%v: %+v", sent, a)
		}
		if accounts[1] != (Account{ID: "a2", Score: sent}) {
			t.Fatalf("%v: %+v", sent, accounts[1])
		}
	}
}

func TestBadPrivateScores(t *testing.T) {
	for _, value := range []string{"0.4", "0", "1.5", "-1", "yes", "#N/A"} {
		_, err := read(privateHeader+"a1,0.1,\na2,0.5,"+value+"\n", goodHeader)
		if err == nil || !strings.HasPrefix(err.Error(), "A.csv:3: column private_score: ") {
			t.Errorf("%s: %v", value, err)
		}
	}
}

func TestDigestCoversPrivateParts(t *testing.T) {
	digest := func(cells string) [32]byte { return mustRead(t, privateHeader+"a,"+cells+"\n", goodHeader).Digest() }
	released := mustRead(t, "id,risk_score\na,1\n", goodHeader).Digest()
	if digest("1,") != released || digest("1,1") != released || digest("1,NA") != released {
		t.Error("the column changes the digest without a private part")
	}
	seen := map[[32]byte]bool{released: true}
	for _, cells := range []string{"0.1,", "0.1,1", "0.2,1", "0.1,0.9", "0,1", "1e-20,1"} {
		if seen[digest(cells)] {
			t.Errorf("%s has the digest of other scores", cells)
		}
		seen[digest(cells)] = true
	}
}

func TestRescoreSent(t *testing.T) {
	const want = privateHeader + "a1,0.25,1\na2,0.5,\n"
	for _, before := range []string{goodAccounts, privateHeader + "a1,0,\na2,0,0.1\n"} {
		l := mustRead(t, before, goodHeader)
		got, err := l.RescoreSent(File{"A.csv", []byte(before)}, []float64{1, 0.5}, []float64{0.25, 0.5})
		if string(got) != want || err != nil {
			t.Errorf("%s%v", got, err)
		}
	}
	lower := []float64{0.1, 0.2}
	got, err := mustRead(t, want, goodHeader).RescoreSent(File{"A.csv", []byte(want)}, lower, lower)
	accounts := mustRead(t, string(got), goodHeader).Accounts
	if err != nil || !slices.Equal(accounts, []Account{{ID: "a1", Score: 0.1}, {ID: "a2", Score: 0.2}}) {
		t.Errorf("%s%v", got, err)
	}
}

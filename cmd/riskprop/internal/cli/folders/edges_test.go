package folders

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	_ "riskprop/party/partytest/hermetic"
)

func TestEdgesCountOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	banks := []string{"alice", "bob", "charlie", "dora"}
	in, distinct := new(Input), make(map[string]bool)
	for _, bank := range banks[:3] {
		text := "id_source,bank_source,id_destination,bank_destination,period,amount\n"
		for range 100 { // about half of the possible edges, so that some are in one ledger only
			sides := []string{bank, banks[random.IntN(len(banks))]}
			payer := random.IntN(2)
			edge := fmt.Sprintf("a%d,%s,a%d,%s,%d", random.IntN(3), sides[payer], random.IntN(3), sides[1-payer],
				random.IntN(2))
			distinct[edge] = true
			text += edge + ",5\n"
		}
		l, err := ledgertest.Read(ledgertest.Rules(), bank, banks,
			ledger.File{Data: []byte("id,risk_score\na0,0\na1,0\na2,0\n")}, ledger.File{Data: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		in.Ledgers = append(in.Ledgers, l)
	}
	if got := in.Edges(); got != len(distinct) {
		t.Errorf("%d edges, want %d", got, len(distinct))
	}
}

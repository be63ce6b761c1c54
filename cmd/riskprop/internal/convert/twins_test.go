package convert_test

import (
	"maps"
	"os"
	"strings"
	"testing"
)

const scoredMap = plainMap + "accounts: {id: id, score: score}\n"

func TestTwinsAreOneAccount(t *testing.T) {
	o := prepare(t, plainMap+dismiss("split-ids"), header+
		",,ac1,a,1000,2026-10-01\nAC1,a,ac2,a,5,2026-10-01\nac1,a,Ac1,a,6,2026-10-01\nac1,a,AC1,a,7,2026-10-01\n")
	o.wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score\nAC1,0.500000\nac2,0.000000\nAc1,0.000000\n")
	wantFile(t, "a/transactions.csv", transactions+",,AC1,a,1000,0,\nAC1,a,ac2,a,5,0,\nAC1,a,Ac1,a,6,0,\n")
	if !strings.Contains(o.stderr, `"ac1" and "AC1"`) {
		t.Errorf("the pair is not named:\n%s", o.stderr)
	}
	checkKept(t, "out/a")
}

// The two spellings hash to different synthetic banks.
func TestTwinsInPooledFile(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "map.yaml", "version: 1\ntransactions: {source: from, destination: to, amount: amount}\n")
	write(t, "t.csv", "from,to,amount\n,AC100,1000\nac100,AC200,900\n")
	runWith(t, Options{Map: "map.yaml", Out: "out", Banks: 3, Files: []string{"t.csv"}}).wantSuccess(t)
	if got, want := positiveScores(t), map[string]float64{"bank-1/AC100": 0.5}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	wantFile(t, "bank-1/transactions.csv", transactions+",,AC100,bank-1,1000,0,\nAC100,bank-1,AC200,bank-3,900,0,\n")
}

func TestTwinsInCustomerList(t *testing.T) {
	const payment = header + "x,b,AC1,a,5,2026-10-01\n"
	prepare(t, scoredMap, "id,score\nac1,0.5\n", payment).wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score\nac1,0.5\n")
	wantFile(t, "a/transactions.csv", transactions+"x,b,ac1,a,5,0,\n")

	prepare(t, scoredMap, "id,score\nac1,0.5\nAC1,0.25\n", payment).wantProblem(t, `"ac1" and "AC1"`)

	mapping := plainMap + "accounts: {id: id, own_funds: funds}\n"
	prepare(t, mapping, "id,funds\nac1,995\nAC1,995\n", payment).wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score,own_funds\nAC1,0.497500,995\n")
}

// A party accepts twins at other banks, and monthly needs the same data to recover a stored month.
func TestTwinsAtOtherBanksAreUnchanged(t *testing.T) {
	prepare(t, scoredMap, "id,score\nAC1,0.5\n", header+
		"AC1,a,X1,b,9,2026-10-01\nac1,a,x1,b,-4,2026-10-01\nac1,a,x1,b,3,2026-10-02\nac1,a,AC1,a,2,2026-10-02\n").
		wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score\nAC1,0.5\n")
	wantFile(t, "a/transactions.csv", transactions+"AC1,a,X1,b,9,0,\nAC1,a,x1,b,3,0,\n")
}

// Ids in mixed case may be case-sensitive, so they stay two accounts, and a warning names the pair.
func TestMixedCaseIDs(t *testing.T) {
	for _, c := range []struct {
		payee, payer, payerBank string
		refused                 bool
	}{
		{"Sav-1", "SAV-1", "a", true}, {"sav-1", "Sav-1", "a", true}, {"Sav-1", "sAv-1", "a", true},
		{"müller", "MÜLLER", "a", true}, {"Sav-1", "SAV-1", "b", false}, {"Sav-1", "Sav-2", "a", false},
	} {
		o := prepare(t, plainMap, header+"x,b,"+c.payee+",a,5,2026-10-01\n"+c.payer+","+c.payerBank+",y,a,4,2026-10-01\n")
		if c.refused {
			o.wantDoubts(t, "split-ids", `"`+c.payee+`" and "`+c.payer+`"`)
			continue
		}
		o.wantSuccess(t)
		if scores, err := os.ReadFile("out/a/accounts.csv"); err != nil || !strings.Contains(string(scores), c.payee) {
			t.Errorf("%+v: %s, %v", c, scores, err)
		}
	}
}

// An account named like a total gets a cell of text, so that readers do not skip it.
func TestAccountNamedTotal(t *testing.T) {
	prepare(t, plainMap, header+"x,a,Total,a,5,2026-10-01\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score,row_type\nx,0.000000,account\nTotal,0.000000,account\n")
	prepare(t, plainMap, header+"Total,a,x,a,5,2026-10-01\n").wantSuccess(t)
	wantFile(t, "a/accounts.csv", "id,risk_score,row_type\nTotal,0.000000,account\nx,0.000000,account\n")
}

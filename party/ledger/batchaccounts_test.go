package ledger

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"riskprop/crypto/fixed"
)

// oddAccounts returns a random table with a few unusual cells, usable as an accounts or scores
// file.
func oddAccounts(random *rand.Rand) File {
	odd := func(usual string, others ...string) string {
		if random.IntN(40) == 0 {
			return others[random.IntN(len(others))]
		}
		return usual
	}
	broken := random.IntN(2) == 0
	lines := []string{"id;risk_score;initial_score;own_funds;g;basis"}
	for i := range 80 {
		id := fmt.Sprint("a", i)
		row := []string{odd(id, "ä"+id, `"`+id+`"`, "'="+id, fmt.Sprintf("nl91 abna 0417 1643 %02d", i)),
			odd("0.5", "0,25", "1"), "0.100000000000", odd("", "3", "2.5", "0"), "0.2", odd("joint", "alone")}
		if broken {
			row[0] = odd(row[0], "a1", "A2", "N/A", "Total", "")
			row[1] = odd(row[1], "2", "", `"`)
			row[3] = odd(row[3], "1,5", "7.000", "-1", "\xe9")
		}
		lines = append(lines, strings.Join(row, ";")+odd("", "\n", "\n# remark", "\n"+lines[0]))
	}
	return File{"A.csv", []byte(strings.Join(lines, "\n"))}
}

func TestBatchesChangeNoAccountOrScore(t *testing.T) {
	random, accepted := rand.New(rand.NewPCG(3, 1)), 0
	read := func(file File, batch int) (text string) {
		files := Files{Accounts: file, Transactions: File{"T.csv", []byte(goodHeader)}}
		for _, reconcile := range []bool{false, true} {
			l, err := files.read(Rules{Reconcile: reconcile, OwnFunds: true, Itemize: true}, "alice", banks, batch)
			text += formatResult(l, err)
			if err == nil {
				accepted++
			}
		}
		if err := eachScore(file, batch, func(line int, s Score) error {
			text += fmt.Sprintln(line, s)
			return nil
		}); err != nil {
			text += formatResult(nil, err)
		}
		return text
	}
	const tables = 60
	for range tables {
		file := oddAccounts(random)
		if got, want := read(file, 64<<random.IntN(6)), read(file, 0); got != want {
			t.Fatalf("%q\ngives\n%s\nand line by line\n%s", file.Data, got, want)
		}
	}
	if accepted < tables {
		t.Errorf("only %d of %d readings have succeeded: the test compares little but errors", accepted, 4*tables)
	}
}

func TestSumsOfPaymentsAreExact(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 2))
	for i := range uint64(20_000) {
		p := &Payments{Ledger: &Ledger{Accounts: make([]Account, 2)}}
		anySize, nearLimit := fixed.Units(random.Uint64()>>(i%64)), fixed.Units(exactAmount*10_000+100-i)
		p.append(Payment{From: 0, To: 1}, anySize)
		p.append(Payment{From: 1, To: 1}, nearLimit)
		p.addUp()
		if p.Out[0] != anySize || !p.Out[1].IsZero() || p.In[1] != anySize.Add(nearLimit) {
			t.Fatalf("%v and own funds of %v give %v in and %v out", anySize, nearLimit, p.In, p.Out)
		}
	}
}

package convert_test

import (
	"fmt"
	"testing"
)

func TestMaskedIDs(t *testing.T) {
	mapping := lines("version: 1 / " + withBanks + " / banks: {AAAANL2A: a, ABNANL2A: b}")
	for _, id := range []string{"******4437", "XXXX-XXXX-1234", "NL91ABNAXXXXXX4300", "M\ufffdller"} {
		for bank, isMember := range map[string]bool{"a": true, "ABNANL2A": true, "ZZZZNL2A": false} {
			t.Run(id+" at "+bank, func(t *testing.T) {
				o := prepare(t, mapping, lines(fmt.Sprintf("f,fb,t,tb,x / 1,a,2,a,5 / %s,%s,1,a,7", id, bank)))
				if isMember {
					o.wantDoubts(t, "masked-ids", fmt.Sprintf("t1.csv:3 (%q)", id))
				} else {
					o.wantSum(t, 12)
				}
			})
		}
	}
	t.Run("bank from the IBAN", func(t *testing.T) {
		prepare(t, mapping, lines("f,fb,t,tb,x / 1,a,NL91ABNAXXXXXX4300,,5")).wantDoubts(t, "masked-ids", "t1.csv:2")
	})
	t.Run("customer list", func(t *testing.T) {
		prepare(t, mapping+"accounts: {id: id}", lines("f,fb,t,tb,x / 1,a,2,a,5"), lines("id / 1 / 2 / ****4437")).
			wantDoubts(t, "masked-ids", "t2.csv:4")
	})
	t.Run("skipped row", func(t *testing.T) {
		prepare(t, mapping+"skip: {x: 7}", lines("f,fb,t,tb,x / 1,a,2,a,5 / 1,a,****4437,a,7")).wantSum(t, 5)
	})
}

// In a pooled file, the members are the banks that get a folder.
func TestMaskedIDsInPooledFile(t *testing.T) {
	prepareWith := func(bank string) outcome {
		options := writeScores(t, plainMap, "", "K2")
		write(t, "payments.csv", pooledPayments+"K1,north,****4437,"+bank+",1,2026-10-01\n")
		return runWith(t, options)
	}
	prepareWith("west").wantDoubts(t, "masked-ids", "payments.csv:7")
	prepareWith("far").wantSuccess(t)
}

package convert_test

import (
	"regexp"
	"strings"
	"testing"
)

func TestDraftShowsAssumptions(t *testing.T) {
	for table, want := range map[string]string{
		"account,counterparty,amount / 1,2,-3 / 1,2,4":                `# negative: credit +# UNSURE.* 1 of 2`,
		"account,counterparty,amount / 1,2,(3) / 1,2,4-":              `# negative: credit +# UNSURE.* 2 of 2`,
		"account,counterparty,amount / 1,2,3":                         `# negative: credit +# UNSURE.* 0 of 1`,
		"from,to,amount" + strings.Repeat(" / 1,2,1250", 20):          `# UNSURE.* cents`,
		"from,to,amount / 71,72,3":                                    `# UNSURE: no bank .*"71"`,
		"from,from bic,to,amount / 1,AAAANL2A,2,3":                    `not used: "from bic"`,
		"from,to,amount,is_test / 1,2,3,N / 1,2,3,Y":                  `# skip: {is_test: \[\]} +# UNSURE`,
		"from,to,amount,booked_flag / 1,2,3,X / 1,2,3,":               `\nskip: {booked_flag: \["", `,
		"from,to,amount,AUTH_STAT / 1,2,3,A / 1,2,3,U":                `# skip: {AUTH_STAT: \[\]} +# UNSURE`,
		"account,counterparty,amount,change_type / 1,2,3,D / 1,2,3,C": `direction: change_type`,
		"from,to,amount,stage / 1,2,3,pending / 1,2,3,done":           `# skip: {stage: \[\]} +# UNSURE`,
		"from,to,amount,status,aml status / 1,2,3,rejected,blocked":   `# skip: {aml status: \[\]} +# UNSURE`,
	} {
		if o := suggestFor(t, lines(table)); !regexp.MustCompile(want).MatchString(o.stdout) {
			t.Errorf("want %s in\n%s", want, o.stdout)
		}
	}
}

// The suggested mapping skips rows that a boolean column marks as unbooked. A mapping that ignores
// the column is refused.
func TestStatusFlags(t *testing.T) {
	for _, c := range []struct{ column, unbooked, booked, id string }{
		{"pending", "True", "False", "T1"}, {"IS_POSTED", "0", "1", "T1"}, {"Vorgemerkt", "X", "", "T1"},
		{"booked", "N", "Y", "T1"}, {"rejected_flag", "t", "f", "T2"},
	} {
		table := lines("txn id,from,to,amount," + c.column + " / T1,1,2,5," + c.booked +
			" / " + c.id + ",1,2,7," + c.unbooked)
		o := prepare(t, suggestFor(t, table).stdout, table)
		o.wantSuccess(t)
		wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,5,0,\n")
		if o.stderr != "" {
			t.Errorf("%s: %s", c.column, o.stderr)
		}
		o = prepare(t, lines("version: 1 / transactions: {source: from, destination: to, amount: amount}"), table)
		o.wantDoubts(t, "payment-status", `t1.csv:3: the column "`+c.column)
	}
}

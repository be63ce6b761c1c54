package ledger

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const paymentHeader = "id_source,bank_source,id_destination,bank_destination,amount"

func paymentFiles(accounts, transactions string) Files {
	return Files{Accounts: File{"accounts.csv", []byte(accounts)}, Transactions: File{"transactions.csv", []byte(transactions)}}
}

func TestPayments(t *testing.T) {
	p, err := paymentFiles("id;risk_score;own_funds\nz;0;2,5\nNL91 ABNA 0417 1643 00;0;\n",
		strings.ReplaceAll(paymentHeader, ",", ";")+`;Day;Count
z;m;y;elsewhere;1.000,50;1,5;2
Y;elsewhere;nl91abna0417164300;m;7;-3;1,0
z;m;N/A;a;8;4;1
;a;z;m;9;5;1
;;z;m;10;;
x;a;z;m;11;6;1
unlisted;m;z;m;12;7;1
x;a;N/A;m;13;8;1
`).Payments("m")
	if err != nil {
		t.Fatal(err)
	}
	// Account numbers: 0 is the IBAN, 1 is z, 2 is Nobody, 3 is x and 4 is y.
	const want = "{1 1 1 NaN 2.5}{1 4 2 1.5 1000.5}{4 0 1 -3 7}{1 2 1 4 8}{2 1 1 5 9}{1 1 1 NaN 10}{3 1 1 6 11}"
	got := ""
	for _, row := range p.List {
		got += fmt.Sprintf("{%v %v %v %v %v}", row.From, row.To, row.Count, row.Day, row.Amount)
	}
	if got != want || p.Nobody() != 2 || p.Ledger.Counts.Unscored != 1 {
		t.Errorf("got  %s\nwant %s\n%+v", got, want, p.Ledger)
	}
}

// Files.Payments validates the day and count columns, whereas a plain Read ignores them.
func TestDayAndCount(t *testing.T) {
	const accounts, row = "id,risk_score\n1,0\n", "\n1,a,2,b,5"
	for values, column := range map[string]string{
		"3,2": "", "2026-01-31,1": "day", "31.01.2026,1": "day", "20260131,1": "day",
		",1": "day", "NaN,1": "day", "€ 3,1": "day",
		"1,0": "count", "1,-1": "count", "1,1.5": "count", "1,": "count", "1,1e12": "count", "1,1.000": "count",
	} {
		files := paymentFiles(accounts, paymentHeader+",Day,count"+row+","+values)
		_, err := files.Payments("a")
		namesColumn := err != nil && strings.HasPrefix(err.Error(), "transactions.csv:2: column "+column)
		if (err == nil) != (column == "") || (err != nil && !namesColumn) {
			t.Errorf("%s: %v", values, err)
		}
		files.Margin = files.Transactions
		for _, rules := range []Rules{{}, {Reconcile: true}} {
			with, err := files.Read(rules, "a", []string{"a", "b"})
			without, _ := paymentFiles(accounts, paymentHeader+row).Read(rules, "a", []string{"a", "b"})
			if err != nil || len(with.Warnings) > 0 || with.Digest() != without.Digest() {
				t.Errorf("%s: %+v, %v", values, with, err)
			}
		}
	}
}

// An itemized read accepts the same input and yields the same ledger as a plain read, but its
// totals include every payment.
func TestItemize(t *testing.T) {
	const rows = `
x,b,z,a,100.10,wages,2026-11-03,2
far,c,z,a,0.20,,2026-11-30T10:00,3
,,z,a,7,cash,,
unlisted,a,z,a,30,,03/11/2026,soon
z,a,far,c,1000,,2026-02-29,4
z,a,1.23457E+15,c,5,,,4
z,a,y,a,2,,,5
z,a,,,50,Withdrawal,,
`
	for _, header := range []string{paymentHeader + ",kind,date,day", paymentHeader + ",kind,date,date"} {
		for _, rules := range []Rules{{}, {Reconcile: true, LeaveOut: []string{"wages"}}} {
			files := paymentFiles("id,risk_score,own_funds\nz,0,1\ny,0,\n", header+rows)
			plain, err := files.Read(rules, "a", []string{"a", "b"})
			if err != nil {
				t.Fatal(err)
			}
			l, err := files.Read(rules.Itemized(), "a", []string{"a", "b"})
			if err != nil || l.Digest() != plain.Digest() || l.Counts != plain.Counts {
				t.Fatalf("%+v, %v", l, err)
			}
			p := l.Itemized()
			if got := fmt.Sprint(p.In, p.Out, p.Endpoints[p.List[2].From]); got != "[2 138.3] [0 1057] {c far}" {
				t.Errorf("%s: got %s", header, got)
			}
			dates, warnings := [2]Date{20261103, 20261130}, 2
			if strings.HasSuffix(header, "date") {
				dates, warnings = [2]Date{}, 1
			}
			if [2]Date{p.List[1].Date, p.List[2].Date} != dates || p.List[4].Date+p.List[5].Date != 0 || len(p.Warnings) != warnings {
				t.Errorf("%s: %+v, %q", header, p.List, p.Warnings)
			}
			if got := fmt.Sprint(plain.Itemized().In[0], plain.Itemized().Out); got != "2 [0 2]" {
				t.Errorf("by the edges: %s", got)
			}
		}
	}
}

// The ledger ignores withdrawals, so their amounts must not determine the decimal mark for other
// rows.
func TestItemizingLeavesTheDecimalMark(t *testing.T) {
	files := paymentFiles("id,risk_score\nz,0\n", paymentHeader+",kind\nz,a,,,\"1,5\",withdrawal\nx,b,z,a,2.5,\n")
	l, err := files.Read(Rules{Reconcile: true}.Itemized(), "a", []string{"a", "b"})
	if err != nil || l.Len() != 1 || l.Edges[0].Amount != money(t, "2.5") || len(l.Payments.Warnings) != 1 {
		t.Errorf("%+v, %v", l, err)
	}
}

// A row without a destination is an error unless its kind is Withdrawal.
func TestWithdrawalNeedsItsKind(t *testing.T) {
	for kind, accepted := range map[string]bool{Withdrawal: true, "": false, "rent": false} {
		p, err := paymentFiles("id,risk_score\nz,0\n", paymentHeader+",kind\nz,a,,,5,"+kind).Payments("a")
		if (err == nil) != accepted || (accepted && len(p.List) > 0) {
			t.Errorf("%q: %+v, %v", kind, p, err)
		}
	}
}

func TestOutcomes(t *testing.T) {
	for label, want := range map[string]string{
		"reported": Reported, "SAR": Reported, "SAR filed": Reported, "not reported": "",
		"Cleared": Cleared, "false positive": Cleared, "no further action": Cleared,
		"0": "", "no": "", "FALSE": "", "normal": "", "legit": "", "": "", "pending": "", "not cleared": "", "launderer": "",
	} {
		labels, err := readLabels(new(Ledger), File{"labels.csv", []byte("id,label\nx," + label + "\n")})
		if err != nil || labels.Outcomes["x"] != want {
			t.Errorf("%q: %q, %v", label, labels.Outcomes["x"], err)
		}
	}
}

func TestRescore(t *testing.T) {
	files := paymentFiles("Accounts of a\nName;ID;Risk Score;own_funds\n"+
		"\"Jo, Ltd\";z;50 %;1.000,50\n;N/A;0;\n=1+1;nl91 abna 0417 1643 00;0;\n", paymentHeader)
	before, err := files.Payments("a")
	if err != nil {
		t.Fatal(err)
	}
	scores := []float64{1, 0.0125}
	rescored, err := before.Ledger.RescoreSent(files.Accounts, scores, scores)
	files.Accounts = File{"A.csv", rescored}
	const want = "Name,ID,Risk Score,own_funds\n\"Jo, Ltd\",z,0.0125,\"1.000,50\"\n'=1+1,nl91 abna 0417 1643 00,1,\n"
	if string(rescored) != want || err != nil {
		t.Fatalf("%s%v", rescored, err)
	}
	after, err := files.Payments("a")
	if err != nil || !slices.Equal(after.Ledger.Accounts,
		[]Account{{ID: "NL91ABNA0417164300", Score: 1}, {ID: "z", Score: 0.0125}}) ||
		after.List[0].Amount != 1000.5 {
		t.Errorf("%+v, %v", after, err)
	}
	other := File{"other.csv", []byte("id,risk_score\nq,0\n")}
	if _, err := before.Ledger.RescoreSent(other, scores, scores); err == nil {
		t.Error("another file is accepted")
	}
}

package convert_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"riskprop/party/config"
)

func TestDraftSkipsOnlyByPaymentStatus(t *testing.T) {
	table := func(header, first, second string) string {
		return "payer,payee,amount," + header + " / 1,2,5," + first + " / 3,4,7," + second
	}
	for _, name := range []string{"alert_status", "KYC Status", "reviewStatus", "account_status", "payee_status",
		"reconciliation_status", "payment_review_status", "alert.status", "status_aml", "screening_result",
		"kyc_processing_status"} {
		t.Run(name, func(t *testing.T) {
			rows := table(name, "Pending", "failed")
			_, o := prepareDraft(t, rows)
			wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,5,0,\n3,a,4,a,7,0,\n")
			if o.stderr != "" || !strings.Contains(suggestFor(t, lines(rows)).stdout, "# skip: {"+name) {
				t.Errorf("want a commented filter and no warning, got %s", o.stderr)
			}
		})
	}
	for _, name := range []string{"Status", "state", "txn_status", "SEPA transfer status", "Ntry.Sts.Cd", "status_code",
		"Buchungsstatus", "Statut de l'opération", "État", "BkToCstmrAcctRpt.Rpt.Ntry.Sts"} {
		t.Run(name, func(t *testing.T) {
			for _, value := range []string{"rejected", "pending"} {
				prepareDraft(t, table("kyc_status,"+name, "failed,booked", "ok,"+value))
				wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,5,0,\n")
			}
		})
	}
	// These columns are ambiguous: they could hold a payment status or a review status.
	for _, c := range [][2]string{
		{"status", "Closed"}, {"status", "cleared / 5,6,8,escalated"}, {"item_status", "ok"},
		{"outreach_status", "ok"}, {"partner_payment_status", "ok"},
	} {
		rows := lines(table(c[0], "Pending", c[1])) // the draft has no filter, so the pending row counts
		prepare(t, suggestFor(t, rows).stdout, rows).
			wantDoubts(t, "payment-status", `t1.csv:2: the column "`+c[0])
	}
	prepareDraft(t, table("status,processing_status", "booked,completed", "rejected,completed"))
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,5,0,\n")
	for _, name := range []string{"reversible", "reverse_charge"} {
		if m, _ := prepareDraft(t, table(name, "true", "false")); m.Reversals != nil {
			t.Errorf("%s marks reversals", name)
		}
	}
}

func TestDraftTakesCashOnlyOnEvidence(t *testing.T) {
	const payments = "payer,payee,amount,type / 1,2,5,wire / "
	const statement = "account,counterparty,amount,type / 1,2,-5,wire / "
	for table, want := range map[string]string{
		payments + ",1,9,Cash / 3,4,8,Non-cash":                            "CASH",
		statement + "1,,9,Non-cash / 1,,9,Cashier's check / 1,,9,Cash App": "",
		payments + "3,4,8,Cash App / 5,6,8,ATM transfer":                   "",
		payments + "3,4,8,Cash sweep / 3,5,8,Cash sweep":                   "",
		payments + "3,4,8,Cash / 5,6,8,Cash":                               "",
		payments + "1,4,8,Cash":                                            "",
		payments + "3,4,8,CASH_OUT / 5,6,8,CASH_OUT":                       "",
		payments + "T1,4,8,Cash deposit / T1,5,8,Cash deposit":             "CASH DEPOSIT",
		payments + "T1,4,8,Cash deposit / T2,5,8,Cash deposit":             "CASH DEPOSIT",
		payments + "1,4,8,Cash deposit / 2,5,8,Cash deposit":               "",
		payments + "1,4,8,Cash" + numbered(" / ,4,%d,Cash", 4):             "CASH",
		"account,amount,type / 1,9,Direct deposit / 1,9,Transfer in":       "",
		payments + "4,4,8,Cash lodged / 5,5,8,Cash lodged":                 "CASH LODGED",
		payments + ",1,9,Cash / 1,T1,8,ATM withdrawal":                     "CASH,ATM WITHDRAWAL",
		payments + ",1,9,Cash / 1,7,8,Cash payout":                         "CASH",
		statement + "1,,9,Bareinzahlung / 1,3,8,Cash concentration":        "BAREINZAHLUNG",
	} {
		m, _ := prepareDraft(t, table)
		got := slices.AppendSeq(slices.Collect(maps.Keys(m.CashIn)), maps.Keys(m.CashOut))
		if strings.Join(got, ",") != want {
			t.Errorf("%s: cash is %q, want %q", table, got, want)
		}
	}
}

func TestCashRulesReportDroppedAccounts(t *testing.T) {
	const cash = ", amount: x, kind: k} / cash: {in: [in], out: [out]}"
	for _, c := range []struct{ mapping, rows string }{
		{"{source: a, destination: b" + cash, "T,1,5,in / T,2,5,in / ,1,5,in / 1,1,5,in / 1,T,5,out / 1,,5,out"},
		{"{account: a, counterparty: b" + cash, "1,T,5,in / 2,T,5,in / 1,,5,in / 1,1,5,in / 1,T,-5,out / 1,,-5,out"},
	} {
		mapping, table := "version: 1 / transactions: "+c.mapping, lines("a,b,x,k / "+c.rows)
		o := prepare(t, lines(mapping), table)
		for _, want := range []string{`payer was dropped: 2, the first in t1.csv:2 ("in")`,
			`payee was dropped: 1, the first in t1.csv:6 ("out")`} {
			if !strings.Contains(o.stderr, want) {
				t.Errorf("%s: want %s in\n%s", c.mapping, want, o.stderr)
			}
		}
		if o := prepare(t, lines(mapping+" / missing: [T]"), table); o.err != nil || o.stderr != "" {
			t.Errorf("%s: with the till under missing: %v %s", c.mapping, o.err, o.stderr)
		}
	}
}

// Columns that hold a bank, a country or a constant are not drafted as accounts.
func TestDraftedAccounts(t *testing.T) {
	const rows = ",amount / HOME,1,YZ,7,5 / HOME,2,ST,7,6 / HOME,3,ST,8,7"
	for names, want := range map[string][4]string{
		"bank_from,account_id,bank_to,account_to":     {"account_id", "bank_from", "account_to", "bank_to"},
		"bank_sender,sender,bank_receiver,receiver":   {"sender", "bank_sender", "receiver", "bank_receiver"},
		"sender_iso,sender,receiver_iso2,receiver":    {"sender", "", "receiver", ""},
		"source,account_id,note,account_to":           {"account_id", "", "account_to", ""},
		"payer,payee_account,note,payee_iban":         {"payer", "", "payee_account", ""},
		"payer,id,note,payee_account":                 {"payer", "", "payee_account", ""},
		"payer_account,fee_account,note,dest_account": {"payer_account", "", "dest_account", ""},
	} {
		m, err := config.ParseMap("draft", []byte(suggestFor(t, lines(names+rows)).stdout))
		if err != nil {
			t.Fatalf("%s: %v", names, err)
		}
		c := m.Transactions
		if got := [4]string{c.Source, c.SourceBank, c.Destination, c.DestinationBank}; got != want {
			t.Errorf("%s: got %q, want %q", names, got, want)
		}
	}
}

func TestDraftWithOneBankColumn(t *testing.T) {
	for _, name := range []string{"bank_to", "payer_bank"} {
		draft := suggestFor(t, lines("payer,payee,amount,"+name+" / 1,7,5,YZ / 2,7,6,ST")).stdout
		if !strings.Contains(draft, `UNSURE: "`+name+`"`) {
			t.Errorf("no warning that %s is unused:\n%s", name, draft)
		}
	}
}

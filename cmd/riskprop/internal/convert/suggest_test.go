package convert_test

import (
	"errors"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/xuri/excelize/v2"

	"riskprop/party/config"
)

func suggestFor(t *testing.T, table string) outcome {
	t.Helper()
	path := filepath.Join(t.TempDir(), "t.csv")
	write(t, path, table)
	return runWith(t, Options{Suggest: true, Bank: "a", Files: []string{path}})
}

// In each table, account @A pays 1250.50 to @B and gets 7 from @C.
func TestSuggestedMappingsWork(t *testing.T) {
	ids := strings.NewReplacer("@A", nlA, "@B", nlB, "@C", nlOther)
	for name, table := range map[string]string{
		"English": "Value date,Booking date,Creditor name,Creditor IBAN,Debtor IBAN,Fee amount,Amount,Status / " +
			"10/25/2026,10/25/2026,B,@B,@A,1,1250.50,ok / 11/01/2026,10/26/2026,A,@A,@C,0,7,ok / 10/26/2026," +
			"10/26/2026,A,@A,@C,0,9,Rejected",
		"German": "Auftragskonto;Buchungstag;Valuta;Beguenstigter/Zahlungspflichtiger;Kontonummer/IBAN;BIC " +
			"(SWIFT-Code);Betrag;Währung / " +
			"@A;25.10.26;25.10.26;B;@B;BBBBNL2A;-1.250,50;EUR / @A;26.10.26;01.11.26;C;@C;;7,00;EUR",
		"German, both sides": "Buchungstag;IBAN Empfänger;BIC Empfänger;IBAN Auftraggeber;BIC Auftraggeber;Betrag / " +
			"25. Okt 2026;@B;BBBBNL2A;@A;AAAANL2A;1250,50 / 26. Okt 2026;@A;AAAANL2A;@C;ZZZZNL2A;7",
		"Dutch": "Datum;Naam;Rekening;Tegenrekening;Af Bij;Bedrag (EUR);Saldo na mutatie / " +
			"20261025;B;@A;@B;Af;1250,50;1 / 20261026;C;@A;@C;Bij;7,00;8",
		"Dutch, own BIC": "IBAN/BBAN;Munt;BIC;Datum;Rentedatum;Bedrag;Tegenrekening IBAN/BBAN;Naam tegenpartij;" +
			"BIC tegenpartij / " +
			"@A;EUR;AAAANL2A;2026-10-25;2026-10-25;-1250,50;@B;B;BBBBNL2A / @A;EUR;AAAANL2A;2026-10-26;2026-11-01;" +
			"+7,00;@C;C;ZZZZNL2A",
		"French": "Relevé / Compte;Date comptable;Nom contrepartie;Compte contrepartie;Débit;Crédit;Devise / " +
			"@A;25/10/2026;B;@B;1 250,50;;EUR / @A;26/10/2026;C;@C;;7,00;EUR",
		"no header": "1,25-OCT-26,@A,@B,1250.50 / 2,26-OCT-26,@C,@A,7.00",
	} {
		t.Run(name, func(t *testing.T) {
			table := ids.Replace(lines(table))
			o := suggestFor(t, table)
			o.wantSuccess(t)
			t.Log(o.stdout)
			if name == "no header" {
				o.stdout = acceptGuesses(o.stdout)
			}
			prepare(t, o.stdout+"  BBBBNL2A: b\n  ZZZZNL2A: c\n", table).wantSuccess(t)
			wantFile(t, "a/transactions.csv", transactions+ids.Replace("@C,c,@A,a,7,0,\n@A,a,@B,b,1250.5,0,\n"))
		})
	}
}

func TestSuggestMarksDoubts(t *testing.T) {
	o := suggestFor(t, "date;payer;x;amount;currency\n01/02/2026;1;"+nlB+";1.250;EUR\n01/02/2026;1;"+nlB+";2;USD\n")
	for key, want := range map[string]bool{"layout": true, "decimal": true, "destination": true, "USD": true, "source": false} {
		if regexp.MustCompile(key+`:.*# UNSURE`).MatchString(o.stdout) != want {
			t.Errorf("%s: want unsure = %v in\n%s", key, want, o.stdout)
		}
	}
}

func TestSuggestedLines(t *testing.T) {
	for want, table := range map[string]string{
		`amount: amount_cents +# UNSURE`:                  "from,to,amount_cents / 1,2,300",
		`(?s)delimiter: "~"\n.*amount: amount\n`:          "from~to~amount / 1~2~3,50",
		`delimiter: "\\x01"\n`:                            "1\x012\x013.50",
		`layout: .* UNSURE.* YY.MM.DD`:                    "from,to,amount,date / 1,2,3,26.10.01",
		`(?s)time: booked\n.*layout: unix\n`:              "from,to,amount,booked / 1,2,3,1790812800",
		`account: Kontonummer +# UNSURE`:                  "Kontonummer;Betrag / " + deA + ";-5,00 / " + deB + ";7,00",
		`(?s)time: BookgDt\n  time_of_day: Time\n.*zone:`: "ValDt,BookgDt,Time,from,to,Amt / 2026-10-01,2026-10-02,23:30,1,2,3",
	} {
		if o := suggestFor(t, lines(table)); !regexp.MustCompile(want).MatchString(o.stdout) {
			t.Errorf("want %s in\n%s", want, o.stdout)
		}
	}
}

func TestSuggestMarksWhatItDoesNotUnderstand(t *testing.T) {
	const sides, dated = "from,to,amount,", " / 1,2,3,2026-10-14 / 4,5,6,2026-10-15"
	for table, key := range map[string]string{
		"source_system,to,amount / T24,2,3 / T25,2,3":                                  "source",
		"source,to,amount / T24,2,3 / T24,3,3 / T24,4,3":                               "source",
		"original_txn_id,to,amount / 1,2,3":                                            "source",
		"source_txn_id,to,amount / 1,2,3":                                              "source",
		"from,target_system,amount / 1,S4,3":                                           "destination",
		"account,contract_no,amount / 1,2,-3":                                          "counterparty",
		"account,counterparty,amount / 1,Acme,-3":                                      "counterparty",
		"account_manager,counterparty,amount / 1,2,-3":                                 "account",
		"from,to,vat_amount / 1,2,3":                                                   "amount",
		sides + "load_date" + dated:                                                    "time",
		sides + "Ladedatum" + dated:                                                    "time",
		sides + "updated_at" + dated:                                                   "time",
		sides + "customer_type / 1,2,3,retail":                                         "kind",
		sides + "Foreign Currency / 1,2,3,HUF":                                         "currency",
		sides + "Original Amount,Currency / 1,2,3,900,HUF / 1,2,3,3,EUR":               "currency",
		"from,to,Amount (EUR),Currency / 1,2,3,HUF / 1,2,3,EUR":                        "currency",
		"account,counterparty,Debit EUR,Credit EUR,Currency / 1,2,3,,HUF / 1,2,,3,EUR": "currency",
		sides + "date / 1,2,3,26.10.01":                                                "layout",
	} {
		o := suggestFor(t, lines(table))
		if !regexp.MustCompile(`(?m)^  ` + key + `: .*# UNSURE`).MatchString(o.stdout) {
			t.Errorf("%s: %s is not marked in\n%s", table, key, o.stdout)
		}
	}
}

func TestSuggestLeavesClearHeadersUnmarked(t *testing.T) {
	const list = " / 2026-10-14,1,2,3,EUR,x / 2026-10-15,4,5,6,USD,y"
	const statement = " / 2026-10-14,1,2,-3 / 2026-10-15,1,5,6"
	for _, table := range []string{
		"booked,payer,payee,amount,currency,kind" + list,
		"booking_date,source_account_id,destination_account_id,amount,currency_code,transaction_type" + list,
		"Transaction Date,From Account,To Account,Transaction Amount,Transaction Currency,Payment Type" + list,
		"posted_at_date,originator_account_no,beneficiary_account_number,txn_amt,ccy,txn_type" + list,
		"timestamp,sender_id,receiver_id,value,currency,category" + list,
		"value_date,debit_account,credit_account,amount,currency,type" + list,
		"BookgDt,DbtrAcct,CdtrAcct,Amt,Ccy,Code" + list,
		"Buchungsdatum,Konto Auftraggeber,Empfängerkonto,Betrag,Währung,Umsatzart" + list,
		"Boekdatum,Van rekening,Naar rekening,Bedrag,Munt,Mutatiesoort" + list,
		"Date d'opération,Compte débiteur,Compte bénéficiaire,Montant,Devise,Nature" + list,
		"Posting Date,Account Number,Counterparty Account,Amount (EUR)" + statement,
		"Buchungstag,Auftragskonto,Gegenkonto,Umsatz" + statement,
		"Datum,IBAN/BBAN,Tegenrekening IBAN/BBAN,Bedrag (EUR)" + statement,
		"Date comptable,Numéro de compte,Compte contrepartie,Montant" + statement,
	} {
		o := suggestFor(t, lines(table))
		if columns, _, ok := strings.Cut(o.stdout, "\ntime:"); !ok || strings.Contains(columns, "# UNSURE") {
			t.Errorf("%s:\n%s", table, o.stdout)
		}
	}
}

func TestSuggestJoinsParts(t *testing.T) {
	t.Chdir(t.TempDir())
	const header = "from,to,amount,date\n"
	rows := []string{"1,2,3,2026-10-01\n", "", "4,5,6,2026-10-30\n"}
	write(t, "accounts", "account,score\n1,0.5\n")
	write(t, "whole", header+strings.Join(rows, ""))
	write(t, "more", "account,score\n2,0.5\n")
	write(t, "part-00000.csv", "")
	for i, row := range rows {
		write(t, strconv.Itoa(i), header+row)
	}
	want := runWith(t, Options{Suggest: true, Files: []string{"whole", "accounts"}})
	got := runWith(t, Options{Suggest: true, Files: []string{"0", "1", "part-00000.csv", "2", "accounts", "more"}})
	same := got.stdout == strings.Replace(want.stdout, "whole", "0", 1)
	if got.err != nil || !same || !strings.Contains(got.stdout, "\n  score: score\n") {
		t.Errorf("%v\n%s\nwant\n%s", got.err, got.stdout, want.stdout)
	}
	write(t, "third", "a,b\n1,2\n")
	for _, files := range [][]string{{"0", "accounts", "third"}, {"1", "part-00000.csv"}, {"part-00000.csv"}, {"1", "accounts"}} {
		if o := runWith(t, Options{Suggest: true, Files: files}); o.err == nil {
			t.Errorf("%s:\n%s", files, o.stdout)
		}
	}
}

func TestSuggestFindsTheSheet(t *testing.T) {
	book := excelize.NewFile()
	for name, rows := range map[string][][]string{
		"Sheet1":   {{"Report", "Payments"}, {"Total amount", "1250.50", "EUR"}},
		"Payments": {{"October"}, {"payer", "payee", "amount"}, {nlA, nlB, "1250.50"}},
		"Fields":   {{"Field", "Type", "Meaning"}, {"amount", "decimal", "what the payer's account was debited"}},
		"Query":    {{"select payer, payee, amount from payments"}},
	} {
		_, err := book.NewSheet(name)
		for i, row := range rows {
			err = errors.Join(err, book.SetSheetRow(name, "A"+strconv.Itoa(i+1), &row))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	data, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	o := suggestFor(t, data.String())
	o.wantSuccess(t)
	prepare(t, o.stdout+"  BBBBNL2A: b\n", data.String()).wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+nlA+",a,"+nlB+",b,1250.5,0,\n")
}

// FuzzSuggest checks that every suggestion parses and is safe to print.
func FuzzSuggest(f *testing.F) {
	f.Add("payer: #x,\"payee\nversion: 2\",amount\x1b[2J,kind,status\n1,2,3,\"cash], \"\"x\\\",\u202e\n")
	f.Add("date,account,debit,credit,currency\n1.2.26," + nlA + ",1,,null\n1.2.26,2,,1,<<\n")
	f.Add("a\nb\n")
	f.Fuzz(func(t *testing.T, table string) {
		o := suggestFor(t, table)
		if o.err != nil {
			return
		}
		_, err := config.ParseMap("m.yaml", []byte(strings.ReplaceAll(o.stdout, "layout: FILL IN", "layout: DD.MM.YY")))
		if err != nil || strings.ContainsFunc(o.stdout, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
			t.Errorf("%v\n%s", err, o.stdout)
		}
	})
}

// A draft works as written if the risk column is not a score, and mapping that column is refused.
func TestSuggestOmitsInvalidScores(t *testing.T) {
	const payments = "from,to,amount,date\n1,2,3,2026-10-01\n2,1,6,2026-10-30\n"
	for _, customers := range []string{"account,risk\n1,LOW\n2,HIGH\n", "account,risk\n1,25\n2,80\n"} {
		t.Chdir(t.TempDir())
		write(t, "payments.csv", payments)
		write(t, "customers.csv", customers)
		draft := runWith(t, Options{Suggest: true, Files: []string{"payments.csv", "customers.csv"}}).stdout
		prepare(t, draft, payments, customers).wantSuccess(t)
		got := prepare(t, strings.Replace(draft, "# score: risk", "score: risk", 1), payments, customers)
		if got.err == nil || !strings.Contains(got.said(), "remove accounts.score from the mapping") {
			t.Errorf("%v: %s", got.err, got.stderr)
		}
	}
}

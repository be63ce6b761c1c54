package exampledata

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
)

// holder identifies an account in the built-in example. The zero value means no account.
type holder struct {
	bank   string
	number int
}

func holderOf(id, bank string) holder {
	number, _ := strconv.Atoi(id[strings.LastIndex(id, "-")+1:]) // 0 if id is empty
	return holder{bank, number}
}

func (h holder) bic() string {
	return map[string]string{"alice": "ALICNL2A", "bob": "BOBBDEFF", "charlie": "CHARNL2A"}[h.bank]
}

// iban returns an IBAN with valid check digits that ends in the account's number.
func (h holder) iban() string {
	if h.bank == "" {
		return ""
	}
	country, code := h.bic()[4:6], h.bic()[:4]
	if country == "DE" {
		code = "99990000"
	}
	bban, rest := fmt.Sprintf("%s%010d", code, h.number), 0
	for _, c := range bban + country + "00" {
		if c >= 'A' {
			rest = (100*rest + int(c-'A') + 10) % 97
		} else {
			rest = (10*rest + int(c-'0')) % 97
		}
	}
	return fmt.Sprintf("%s%02d%s", country, 98-rest, bban)
}

// transfer is a payment as it happened. Each bank exports its own view of it.
type transfer struct {
	from, to      holder
	cents, fee    int // cents is negative for a reversal; the payee receives cents - fee
	sent, arrived time.Time
	rejected      bool
}

// bookedAt returns the date and amount of p as seen by bank, and whether bank booked p at all.
func (p transfer) bookedAt(bank string) (date time.Time, cents int, booked bool) {
	if p.from.bank == bank {
		return p.sent, p.cents, true
	}
	return p.arrived, p.cents - p.fee, p.to.bank == bank && !p.rejected
}

func records(t *testing.T, text []byte) [][]string {
	t.Helper()
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows[1:]
}

// transfers returns the built-in example's payments, dated in the fourth quarter of 2026. For
// realism it adds a reversal, a rejected payment, fees, and payments just outside the quarter. Each
// original payment arrives in its original period, so only the fees affect the scores.
func transfers(t *testing.T) []transfer {
	date := func(period, day int) time.Time {
		return time.Date(2026, time.October+time.Month(period), day, 0, 0, 0, 0, time.UTC)
	}
	mule, first, second := holder{"alice", 17}, holder{"bob", 8}, holder{"charlie", 12}
	all := []transfer{
		{from: mule, to: holder{"bob", 2}, cents: 490_000, sent: date(0, 12), arrived: date(0, 13)},
		{from: mule, to: holder{"bob", 2}, cents: -490_000, sent: date(0, 15), arrived: date(0, 15)},
		{from: mule, to: holder{"alice", 3}, cents: 480_000, sent: date(1, 9), rejected: true},
		{from: holder{"bob", 5}, to: holder{"charlie", 7}, cents: 12_000, sent: date(2, 31), arrived: date(3, 1)},
	}
	for _, f := range Story() {
		for _, day := range []time.Time{date(0, -4), date(3, 5)} { // first and last day of the export
			all = append(all, transfer{from: holder{f.Bank, 1}, to: holder{f.Bank, 2}, cents: 2500, sent: day, arrived: day})
		}
		for i, row := range records(t, f.Transactions) {
			p := transfer{from: holderOf(row[0], row[1]), to: holderOf(row[2], row[3])}
			var period int
			if _, err := fmt.Sscan(strings.Replace(row[4], ".", "", 1)+" "+row[5], &p.cents, &period); err != nil {
				t.Fatal(err)
			}
			p.arrived = date(period, 1+i%28)
			if p.from == mule && p.to == first {
				p.arrived = date(period, 1)
			}
			if p.sent = p.arrived; p.from.bank != p.to.bank {
				p.sent = p.arrived.AddDate(0, 0, -1)
			}
			if p.from == first && p.to == second {
				p.fee = 1500
			}
			if p.to.bank == f.Bank {
				all = append(all, p)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b transfer) int { return a.sent.Compare(b.sent) })
	return all
}

func aliceExport(all []transfer) []byte {
	text := []byte("Booking date,Payer IBAN,Payer BIC,Payee IBAN,Payee BIC,Amount,Currency,Type,Status\n")
	branch := strings.NewReplacer("BOBBDEFF", "BOBBDEFF210", "CHARNL2A", "CHARNL2AXXX")
	for _, p := range all {
		kind, status := "transfer", "booked"
		switch {
		case p.from.bank == "":
			kind = "cash deposit"
		case p.cents < 0:
			kind = "recall"
		case p.rejected:
			status = "rejected"
		}
		if date, cents, ok := p.bookedAt("alice"); ok {
			text = fmt.Appendf(text, "%s,%s,%s,%s,%s,%.2f,EUR,%s,%s\n", date.Format("02-Jan-2006"),
				p.from.iban(), p.from.bic(), p.to.iban(), branch.Replace(p.to.bic()), float64(cents)/100, kind, status)
		}
	}
	return text
}

func bobExport(all []transfer) []byte {
	text := []byte("Buchungstag;Konto;Gegenkonto;Buchungstext;Betrag;Soll/Haben\n")
	four, thousands := regexp.MustCompile(`.{4}`), regexp.MustCompile(`\B\d{3},`)
	entry := func(date time.Time, own, other holder, kind string, cents int, side string) {
		text = fmt.Appendf(text, "%s;%s;%s;%s;%s;%s\n", date.Format("02.01.06"), own.iban(),
			four.ReplaceAllString(other.iban(), "$0 "),
			kind, thousands.ReplaceAllString(fmt.Sprintf("%d,%02d", cents/100, cents%100), ".$0"), side)
	}
	for _, p := range all {
		if p.from.bank == "bob" {
			entry(p.sent, p.from, p.to, "Überweisung", p.cents, "S")
		}
		if p.to.bank == "bob" && p.cents < 0 {
			entry(p.arrived, p.to, p.from, "Storno", -p.cents, "S")
		} else if p.to.bank == "bob" {
			entry(p.arrived, p.to, p.from, "Gutschrift", p.cents-p.fee, "H")
		}
	}
	return text
}

type warehouseRow struct {
	BookedAt      int64  `parquet:"booked_at,timestamp(microsecond)"`
	Debtor        string `parquet:"debtor_iban,dict"`
	DebtorAgent   string `parquet:"debtor_agent,dict"`
	Creditor      string `parquet:"creditor_iban,dict"`
	CreditorAgent string `parquet:"creditor_agent,dict"`
	Cents         int64  `parquet:"amount,decimal(2:18)"`
}

func charlieExport(all []transfer) (rows []warehouseRow) {
	for _, p := range all {
		if date, cents, ok := p.bookedAt("charlie"); ok {
			rows = append(rows, warehouseRow{
				// Nightly batch: 23:30 UTC on the previous day is already date in Amsterdam.
				date.Add(-30 * time.Minute).UnixMicro(),
				strings.ToLower(p.from.iban()), strings.Replace(p.from.bic(), "BOBBDEFF", "NOTPROVIDED", 1),
				strings.ToLower(p.to.iban()), p.to.bic(), int64(cents),
			})
		}
	}
	return rows
}

func TestExportsMatchGenerator(t *testing.T) {
	all := transfers(t)
	checkExports(t, "export", "Umsätze aller Konten, 26.09.2026 bis 05.01.2027\n\n", all)
	for month := time.October; month <= time.December; month++ {
		first := time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC)
		from, to := first.AddDate(0, 0, -5), first.AddDate(0, 1, 4) // the month plus five days on each side
		outside := func(p transfer) bool { return p.sent.Before(from.AddDate(0, 0, -1)) || p.sent.After(to) }
		checkExports(t, first.Format("months/2006-01"), "", slices.DeleteFunc(slices.Clone(all), outside))
	}
}

// checkExports compares the files in <bank>/<folder> with exports generated from the given
// transfers. title precedes bob's header row.
func checkExports(t *testing.T, folder, title string, all []transfer) {
	want := map[string][]byte{
		filepath.Join("alice", folder, "payments.csv"): aliceExport(all),
		filepath.Join("bob", folder, "statements.csv"): append([]byte(title), bobExport(all)...),
	}
	for i, f := range Story() {
		text := []string{"IBAN,Risk score\n", "Konto,Risiko\n", "iban,aml_score\n"}[i]
		for _, row := range records(t, f.Accounts) {
			text += holderOf(row[0], f.Bank).iban() + "," + row[1] + "\n"
		}
		if i == bob {
			text = strings.NewReplacer(",", ";", ".", ",").Replace(text)
		}
		want[filepath.Join(f.Bank, folder, "customers.csv")] = []byte(text)
	}
	for name, data := range want {
		checkGenerated(t, name, data)
	}
	// Compare rows rather than bytes, because the encoding depends on the Parquet library.
	name := filepath.Join("charlie", folder, "payments.parquet")
	if *update {
		if err := parquet.WriteFile(name, charlieExport(all), parquet.Compression(&parquet.Snappy)); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := parquet.ReadFile[warehouseRow](name); err != nil || !slices.Equal(got, charlieExport(all)) {
		t.Errorf("%s differs from the generated file (%v): run go test -update", name, err)
	}
}

// checkGenerated checks that the named file contains data. With -update, it rewrites the file
// first.
func checkGenerated(t *testing.T, name string, data []byte) {
	t.Helper()
	if *update {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, data) {
		t.Errorf("%s differs from the generated file (%v): run go test -update", name, err)
	}
}

// payments.csv pools the payments that all banks booked in the quarter.
func TestPooledFile(t *testing.T) {
	text := []byte("date,payer,payer_bank,payee,payee_bank,amount,type\n")
	id := func(h holder) string {
		if h.bank == "" {
			return ""
		}
		return fmt.Sprintf("NL-%s-%04d", strings.ToUpper(h.bank), h.number)
	}
	all := transfers(t)
	slices.SortStableFunc(all, func(a, b transfer) int { return a.arrived.Compare(b.arrived) })
	for _, p := range all {
		recalled := p.from == holder{"alice", 17} && max(p.cents, -p.cents) == 490_000 && p.to == holder{"bob", 2}
		if p.rejected || recalled || p.arrived.Month() < time.October {
			continue
		}
		kind := "transfer"
		if p.from.bank == "" {
			kind = "cash deposit"
		}
		text = fmt.Appendf(text, "%s,%s,%s,%s,%s,%.2f,%s\n", p.arrived.Format(time.DateOnly),
			id(p.from), p.from.bank, id(p.to), p.to.bank, float64(p.cents)/100, kind)
	}
	checkGenerated(t, "payments.csv", text)
}

package prepare_test

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/exampledata"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate/plain"
)

var fullDetection = flag.Bool("full-detection", false,
	"run TestDetectionWithRealBooks at the size of docs/evaluation.md")

// booking is a payment as one bank exports it.
type booking struct {
	payer, payerBank, payee, payeeBank, kind string
	amount                                   float64
	day                                      int // day of February 2026; 0 and 29 fall in the adjacent months
}

// payment is a transfer between two member banks, and the input to a scenario.
type payment struct {
	booking
	chance     float64 // uniform random value in [0, 1)
	launderers bool    // payer and payee are both launderers
}

// A scenario returns the rows that the payer's bank and the payee's bank export for p.
type scenario func(p payment) (sent, received []booking)

func centOff(share float64) scenario {
	return func(p payment) (sent, received []booking) {
		there := p.booking
		if p.chance < share {
			there.amount += 0.01
		}
		return []booking{p.booking}, []booking{there}
	}
}

// dayLate books the given share of payments a day late at the payee's bank, or at both banks if
// both is set. Delayed payments from 28 February move into March. To compensate, those from 14
// February are duplicated on 31 January and move into February.
func dayLate(share float64, both bool) scenario {
	return func(p payment) (sent, received []booking) {
		sent = []booking{p.booking}
		if p.chance >= share {
			return sent, sent
		}
		if p.day == 14 {
			p.day = 0
			sent = append(sent, p.booking)
		}
		for _, b := range sent {
			b.day++
			received = append(received, b)
		}
		if both {
			return received, received
		}
		return sent, received
	}
}

func batchWages(p payment) (sent, received []booking) {
	batch := p.booking
	if p.kind == "wages" {
		batch.payee, batch.payeeBank = "", ""
	}
	return []booking{batch}, []booking{p.booking}
}

func lowerCaseAtBob(p payment) (sent, received []booking) {
	sent, received = []booking{p.booking}, []booking{p.booking}
	if p.payerBank == "bob" {
		sent[0].payee = strings.ToLower(p.payee)
	} else if p.payeeBank == "bob" {
		received[0].payer = strings.ToLower(p.payer)
	}
	return sent, received
}

func extraEuro(p payment) (sent, received []booking) {
	sent, received = []booking{p.booking}, []booking{p.booking}
	if p.launderers {
		p.amount, p.day = 1, 28
		sent = append(sent, p.booking)
	}
	return sent, received
}

// TestDetectionWithRealBooks adds discrepancies to the banks' exports of generated networks, runs
// prepare and the plaintext computation, and compares precision at 20 % recall with that of clean
// exports.
func TestDetectionWithRealBooks(t *testing.T) {
	long.Test(t)
	accounts, seeds := 3000, 1
	if *fullDetection {
		accounts, seeds = 20000, 5
	}
	scenarios := []struct {
		name                 string
		book                 scenario
		protocol4, protocol5 float64
	}{
		{name: "clean", book: centOff(0)},
		{name: "2 % differ by a cent", book: centOff(0.02)},
		{name: "10 % differ by a cent", book: centOff(0.1)},
		{name: "10 % a day late", book: dayLate(0.1, false)},
		{name: "all a day late", book: dayLate(1, false)},
		{name: "all a day late at both banks", book: dayLate(1, true)},
		{name: "batch wages", book: batchWages},
		{name: "lower case at one bank", book: lowerCaseAtBob},
		{name: "one more 1.00 between launderers", book: extraEuro},
	}
	for seed := 1; seed <= seeds; seed++ {
		t.Chdir(t.TempDir())
		clitest.MustRun(t, "gen", "--labelled", "--accounts", fmt.Sprint(accounts), "--seed", fmt.Sprint(seed), "--out", "gen")
		labels := make(map[string]string)
		for _, rows := range generated(t, store.LabelsFile) {
			for _, row := range rows {
				labels[row[0]] = row[1]
			}
		}
		for i := range scenarios {
			s, dir := &scenarios[i], fmt.Sprint("data", i)
			prepareBooks(t, dir, s.book, labels, uint64(seed))
			s.protocol4 += precision(t, dir, ledgertest.Rules(), labels) / float64(seeds)
			s.protocol5 += precision(t, dir, config.Parameters{}.Rules(), labels) / float64(seeds)
		}
	}
	for _, s := range scenarios {
		t.Logf("%-34s version 1: %4.1f  version 2: %4.1f", s.name, s.protocol4, s.protocol5)
		least := scenarios[0].protocol4 - 2
		if s.name == "batch wages" {
			least = min(least, s.protocol4)
		}
		if s.protocol5 < least {
			t.Errorf("%s: precision %.1f, want at least %.1f", s.name, s.protocol5, least)
		}
	}
}

// generated returns each bank's rows from the named generated file, without the header.
func generated(t *testing.T, name string) map[string][][]string {
	byBank := make(map[string][][]string)
	for _, bank := range exampledata.BankNames(3) {
		text, err := os.ReadFile(filepath.Join("gen", bank, name))
		if err != nil {
			t.Fatal(err)
		}
		rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		byBank[bank] = rows[1:]
	}
	return byBank
}

// prepareBooks gives the generated payments random dates, applies the scenario book, and runs
// prepare on each bank's export.
func prepareBooks(t *testing.T, dir string, book scenario, labels map[string]string, seed uint64) {
	rows := generated(t, store.TransactionsFile)
	exports, random := make(map[string][]booking), rand.New(rand.NewPCG(seed, 0))
	for _, bank := range slices.Sorted(maps.Keys(rows)) {
		for _, row := range rows[bank] {
			amount, err := strconv.ParseFloat(row[4], 64)
			if err != nil {
				t.Fatal(err)
			}
			b := booking{row[0], row[1], row[2], row[3], row[6], amount, 1 + random.IntN(28)}
			if b.payerBank == b.payeeBank || rows[b.payerBank] == nil || rows[b.payeeBank] == nil {
				exports[bank] = append(exports[bank], b)
			} else if b.payerBank == bank {
				sent, received := book(payment{b, random.Float64(), labels[b.payer] != "" && labels[b.payee] != ""})
				exports[bank], exports[b.payeeBank] = append(exports[bank], sent...), append(exports[b.payeeBank], received...)
			}
		}
	}
	clitest.Check(t, os.WriteFile("map.yaml", []byte(`version: 1
transactions: {source: payer, source_bank: from, destination: payee, destination_bank: to, amount: sum, time: date, kind: kind}
accounts: {id: id, score: risk_score, own_funds: own_funds}
time: {layout: YYYY-MM-DD, period: month, start: 2026-02-01, end: 2026-02-28}
`), 0o600))
	for bank, bookings := range exports {
		text := []byte("payer,from,payee,to,sum,date,kind\n")
		for _, b := range bookings {
			date := time.Date(2026, time.February, b.day, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
			text = fmt.Appendf(text, "%s,%s,%s,%s,%.2f,%s,%s\n", b.payer, b.payerBank, b.payee, b.payeeBank, b.amount, date, b.kind)
		}
		clitest.Check(t, os.WriteFile("export.csv", []byte(string(text)), 0o600))
		customers := filepath.Join("gen", bank, store.AccountsFile)
		clitest.MustRun(t, "prepare", "--map", "map.yaml", "--bank", bank, "--out", dir, "export.csv", customers)
	}
}

// precision returns the banks' mean precision at 20 % recall, in percent, after three iterations.
func precision(t *testing.T, dir string, rules ledger.Rules, labels map[string]string) (mean float64) {
	_, data, err := folders.Find(dir)
	if err != nil {
		t.Fatal(err)
	}
	var ledgers []*ledger.Ledger
	banks := slices.Sorted(maps.Keys(data))
	for _, bank := range banks {
		l, err := data[bank].Read(rules, bank, banks)
		if err != nil {
			t.Fatal(err)
		}
		ledgers = append(ledgers, l)
	}
	for _, r := range plain.Propagate(ledgers, []float64{0.8, 0.8, 0.8}, 1) {
		slices.SortStableFunc(r.Scores, func(a, b ledger.Score) int { return cmp.Compare(b.Final, a.Final) })
		var ranking []string
		for _, s := range r.Scores {
			ranking = append(ranking, s.ID)
		}
		mean += 100 * ledger.NewCurve(ranking, labels).AtFifth() / float64(len(ledgers))
	}
	return mean
}

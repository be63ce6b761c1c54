package bench

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"time"
)

const (
	peerAccounts    = 100  // accounts at each member bank other than the measured bank
	peerPayments    = 2000 // monthly payments between each peer and the measured bank
	reportsPerMonth = 20
	// minMonthAccounts is the minimum number of accounts for --only month. It ensures that every
	// account in the generated labels exists.
	minMonthAccounts = (maxHistory + 3) * reportsPerMonth

	outsideBank = 99 // index of the non-member bank

	mapping = `version: 1
transactions:
  {source: payer, source_bank: payer_bic, destination: payee, destination_bank: payee_bic, amount: amount, time: date}
time: {layout: YYYY-MM-DD, period: month}
`
)

// lastDay returns the last day of month, where 0 is January 2024.
func lastDay(month int) time.Time {
	return time.Date(2024, time.Month(month+2), 0, 0, 0, 0, 0, time.UTC)
}

func monthName(month int) string { return lastDay(month).Format("2006-01") }

// bankCode returns the code that identifies bank in the exports. Bank 0 is the measured bank.
func bankCode(bank int) string { return fmt.Sprintf("BANKNL%02d", bank) }

// account identifies an account in the generated exports.
type account struct{ bank, number int }

func (a account) id() string { return fmt.Sprintf("BK%02d-%012d", a.bank, a.number) }

// writeExport writes a bank's payments for one month to file as CSV. It streams the rows to keep
// this process small, because the parent's peak memory would inflate the peak reported for its
// child processes.
func (o *Options) writeExport(file io.Writer, bank, month int) error {
	out := bufio.NewWriter(file)
	name, days := monthName(month), lastDay(month).Day()
	random := func(bank int) *rand.Rand { return rand.New(rand.NewPCG(o.Seed, uint64(month*o.Banks+bank))) }
	pay := func(r *rand.Rand, from, to account) {
		if r.IntN(2) == 0 {
			from, to = to, from
		}
		// Write errors are reported by Flush.
		_, _ = fmt.Fprintf(out, "%s-%02d,%s,%s,%s,%s,%.2f\n", name, 1+r.IntN(days),
			from.id(), bankCode(from.bank), to.id(), bankCode(to.bank), math.Exp(4+r.NormFloat64()))
	}
	_, _ = out.WriteString("date,payer,payer_bic,payee,payee_bic,amount\n")
	if bank == 0 {
		r := random(0)
		for i := range o.Transactions {
			own := account{0, i} // use every account at least once
			if i >= o.Accounts {
				own.number = r.IntN(o.Accounts)
			}
			other := account{outsideBank, r.IntN(3 * o.Accounts)}
			if r.IntN(4) == 0 {
				other = account{0, r.IntN(o.Accounts)}
			}
			pay(r, own, other)
		}
	}
	for peer := 1; peer < o.Banks; peer++ {
		if bank == 0 || bank == peer {
			r := random(peer) // both banks generate the same payments
			for range peerPayments {
				pay(r, account{0, r.IntN(o.Accounts)}, account{peer, r.IntN(peerAccounts)})
			}
		}
	}
	return out.Flush()
}

// labels returns the contents of labels.csv for the given month. It lists reportsPerMonth reports
// for each preceding training month. The current argument is the number of reports for the month
// itself.
func (o *Options) labels(month, current int) []byte {
	text := []byte("id,label,date\n")
	for i := (month - o.history()) * reportsPerMonth; i < month*reportsPerMonth+current; i++ {
		text = fmt.Appendf(text, "%s,reported,%s\n", account{0, i}.id(), monthName(i/reportsPerMonth))
	}
	return text
}

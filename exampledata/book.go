package exampledata

import (
	"fmt"
	"strconv"
	"strings"
)

// account identifies an account by bank index and ID.
type account struct {
	bank int
	id   string
}

// elsewhere is the name used for all non-participating banks. Its bank index equals the number of
// participating banks.
const elsewhere = "elsewhere"

// noBank is the source bank index of a cash deposit, which has no payer.
const noBank = -1

// book accumulates the CSV files of all banks.
type book []Folder

// newBook returns a book whose files contain only headers. If labelled is true, each bank also gets
// a labels file, an own_funds column for accounts and a kind column for transactions. In that case,
// any remaining arguments name extra transaction columns.
func newBook(banks []string, labelled bool, more ...string) book {
	b := make(book, len(banks))
	for i, bank := range banks {
		funds, kind := "", ""
		if labelled {
			b[i].Labels = []byte("id,label\n")
			funds = ",own_funds"
			kind = strings.Join(append([]string{",kind"}, more...), ",")
		}
		b[i].Bank, b[i].Accounts = bank, fmt.Appendf(nil, "id,risk_score%s\n", funds)
		b[i].Transactions = fmt.Appendf(nil,
			"id_source,bank_source,id_destination,bank_destination,amount,period%s\n", kind)
	}
	return b
}

// name returns the name of a bank.
func (b book) name(bank int) string {
	switch bank {
	case noBank:
		return ""
	case len(b):
		return elsewhere
	}
	return b[bank].Bank
}

// open adds an account to bank. Account numbers start at 1; score is in thousandths and must be
// below 1000.
func (b book) open(bank, number, score int) account {
	a := account{bank, accountID(b[bank].Bank, number)}
	b[bank].Accounts = fmt.Appendf(b[bank].Accounts, "%s,0.%03d\n", a.id, score)
	return a
}

// pay appends a payment to the transactions file of each participating bank involved. A payment
// within one bank is written once. kind must be empty if the book has no kind column. Any remaining
// arguments fill the extra columns.
func (b book) pay(period int, from, to account, cents int, kind string, more ...string) {
	for i, bank := range [2]int{to.bank, from.bank} {
		if bank == noBank || bank == len(b) || (i == 1 && bank == to.bank) {
			continue
		}
		line := b[bank].Transactions
		for _, field := range [4]string{from.id, b.name(from.bank), to.id, b.name(to.bank)} {
			line = append(append(line, field...), ',')
		}
		line = strconv.AppendInt(append(appendEuros(line, cents), ','), int64(period), 10)
		if kind != "" {
			line = append(append(line, ','), kind...)
		}
		for _, value := range more {
			line = append(append(line, ','), value...)
		}
		b[bank].Transactions = append(line, '\n')
	}
}

// appendEuros appends cents to line, formatted as euros with two decimals.
func appendEuros(line []byte, cents int) []byte {
	line = append(strconv.AppendInt(line, int64(cents/100), 10), '.')
	return append(line, strconv.Itoa(100 + cents%100)[1:]...)
}

// accountID returns the ID for a bank name and account number, such as NL-ALICE-0017.
func accountID(bank string, number int) string {
	return fmt.Sprintf("NL-%s-%04d", strings.ToUpper(bank), number)
}

// BankNames returns the names of n banks. The first seven are alice to grace, the others bank08,
// bank09 and so on.
func BankNames(n int) []string {
	names := []string{"alice", "bob", "charlie", "dave", "erin", "frank", "grace"}
	for i := len(names); i < n; i++ {
		names = append(names, fmt.Sprintf("bank%02d", i+1))
	}
	return names[:n]
}

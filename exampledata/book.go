package exampledata

import (
	"fmt"
	"strconv"
	"strings"
)

// account is an account in a book, with the index of its bank and its ID.
type account struct {
	bank int
	id   string
}

// elsewhere is the bank of all accounts that are at none of the banks that take part. Its index
// follows theirs.
const elsewhere = "elsewhere"

// noBank is the index of the bank of cash, which has no source.
const noBank = -1

// book builds the files of all banks.
type book []Folder

// newBook returns a book whose files have a header. A labelled one has labels.csv, and the columns
// own_funds and kind, and then any more.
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

// open adds an account at a bank. Accounts are numbered from 1. score is in thousandths, and less
// than 1000.
func (b book) open(bank, number, score int) account {
	a := account{bank, AccountID(b[bank].Bank, number)}
	b[bank].Accounts = fmt.Appendf(b[bank].Accounts, "%s,0.%03d\n", a.id, score)
	return a
}

// pay adds a payment to the files of both banks, or once if they are the same. The kind is empty
// unless the book is labelled. More are the values of any more columns.
func (b book) pay(period int, from, to account, cents int, kind string, more ...string) {
	for i, bank := range [2]int{to.bank, from.bank} {
		if bank == noBank || bank == len(b) || (i == 1 && bank == to.bank) {
			continue
		}
		line := b[bank].Transactions
		for _, field := range [4]string{from.id, b.name(from.bank), to.id, b.name(to.bank)} {
			line = append(append(line, field...), ',')
		}
		line = strconv.AppendInt(append(money(line, cents), ','), int64(period), 10)
		if kind != "" {
			line = append(append(line, ','), kind...)
		}
		for _, value := range more {
			line = append(append(line, ','), value...)
		}
		b[bank].Transactions = append(line, '\n')
	}
}

// money appends an amount in euros.
func money(line []byte, cents int) []byte {
	line = append(strconv.AppendInt(line, int64(cents/100), 10), '.')
	return append(line, strconv.Itoa(100 + cents%100)[1:]...)
}

// AccountID returns the ID of an account.
func AccountID(bank string, number int) string {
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

package exampledata

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
)

// Layout holds the options for exporting a network.
type Layout struct {
	Periods int  // number of equal periods in the four weeks, 1 to 28
	Days    bool // add the columns day (0 to 27) and count (always 1)

	// Reported is the fraction of each bank's launderers to mark as reported, from 0 to 1. If it is
	// positive, the chosen accounts get the label "reported" and score 1, and all other accounts
	// get score 0.
	Reported float64
	Whole    bool   // if set, Reported selects whole schemes instead of individual accounts
	Seed     uint64 // seed for choosing the reported accounts
}

// Export returns the files of all banks, dividing the four weeks into 1 to 28 equal periods. Cash
// deposited in period 0 appears in the accounts' own_funds column; later deposits are payments
// without a source. Labels give each launderer's role in its scheme. A role ending in "placement"
// marks an account into which the scheme's cash was deposited.
//
// If l.Days is set, every cash deposit is written as a payment without a source, so that it has a
// day. The resulting ledgers are the same.
func (n *Network) Export(l Layout) ([]Folder, error) {
	if err := l.check(); err != nil {
		return nil, err
	}
	return n.export(l, ""), nil
}

func (l Layout) check() error {
	if l.Periods < 1 || l.Periods > days {
		return fmt.Errorf("periods must be between 1 and %d for a labelled network, got %d", days, l.Periods)
	}
	if !(l.Reported >= 0 && l.Reported <= 1) {
		return fmt.Errorf("the reported share must be between 0 and 1, got %v", l.Reported)
	}
	return nil
}

// export builds the banks' files. A non-empty month, such as 2026-01, adds a date column and
// requires l.Days.
func (n *Network) export(l Layout, month string) []Folder {
	var more []string
	if l.Days {
		more = []string{"day", "count"}
	}
	if month != "" {
		more = append(more, "date")
	}
	var values [days][]string // values of the extra columns, by day
	for day := range values {
		values[day] = []string{strconv.Itoa(day), "1", fmt.Sprintf("%s-%02d", month, day+1)}[:len(more)]
	}
	b := newBook(n.banks, true, more...)
	pay := func(p payment, from, to account, kind string) {
		b.pay(p.day*l.Periods/days, from, to, p.cents, kind, values[p.day]...)
	}
	accounts, funds := n.namedAccounts(b), make([]int, len(n.accounts))
	for _, c := range n.cash {
		if l.Days || c.day*l.Periods/days > 0 {
			pay(c, account{bank: noBank}, accounts[c.to], "cash")
		} else {
			funds[c.to] += c.cents
		}
	}
	for _, p := range n.payments {
		pay(p, accounts[p.from], accounts[p.to], p.kind)
	}
	reported := n.chooseReported(l)
	for i, a := range n.accounts {
		if a.bank == len(b) {
			continue
		}
		f, own := &b[a.bank], []byte("0")
		if funds[i] > 0 {
			own = appendEuros(nil, funds[i])
		}
		if reported[i] {
			a.score, a.role = 10_000, "reported"
		} else if l.Reported > 0 {
			a.score = 0
		}
		f.Accounts = fmt.Appendf(f.Accounts, "%s,%d.%04d,%s\n", accounts[i].id, a.score/10_000, a.score%10_000, own)
		if a.role != "" {
			f.Labels = fmt.Appendf(f.Labels, "%s,%s\n", accounts[i].id, a.role)
		}
	}
	return b
}

// namedAccounts returns all accounts with their IDs, numbered from 1 within each bank.
func (n *Network) namedAccounts(b book) []account {
	accounts, numbers := make([]account, len(n.accounts)), make([]int, len(n.banks)+1)
	for i, a := range n.accounts {
		numbers[a.bank]++
		accounts[i] = account{a.bank, accountID(b.name(a.bank), numbers[a.bank])}
	}
	return accounts
}

// Schemes maps each launderer's account ID to its scheme number, starting at 1. It includes
// accounts at non-participating banks. IDs are unique across banks.
func (n *Network) Schemes() map[string]int {
	schemes := make(map[string]int)
	for i, a := range n.namedAccounts(newBook(n.banks, false)) {
		if n.accounts[i].role != "" {
			schemes[a.id] = n.accounts[i].scheme + 1
		}
	}
	return schemes
}

// chooseReported randomly selects the launderers to mark as reported.
func (n *Network) chooseReported(l Layout) map[int]bool {
	var groups [][]int // launderers by bank, or by scheme
	for i, a := range n.accounts {
		if a.role == "" {
			continue
		}
		group := a.bank
		if l.Whole {
			group = a.scheme
		}
		for len(groups) <= group {
			groups = append(groups, nil)
		}
		groups[group] = append(groups[group], i)
	}
	random, reported := rand.New(rand.NewPCG(l.Seed, 2)), make(map[int]bool)
	draw := func(from int) []int { return random.Perm(from)[:int(math.Round(l.Reported*float64(from)))] }
	if l.Whole {
		for _, scheme := range draw(len(groups)) {
			for _, account := range groups[scheme] {
				reported[account] = true
			}
		}
		return reported
	}
	for _, all := range groups {
		for _, i := range draw(len(all)) {
			reported[all[i]] = true
		}
	}
	return reported
}

package exampledata

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
)

// Layout says how a network is written.
type Layout struct {
	Periods int  // equal parts of the four weeks, 1 to 28
	Days    bool // write the columns day, from 0 to 27, and count, which is 1

	// Reported is the share of each bank's launderers that it has reported, from 0 to 1. Unless it is
	// 0, these have the label "reported" and the score 1, and all other accounts have the score 0.
	Reported float64
	Whole    bool   // the share is one of schemes instead, which are reported with all their accounts
	Seed     uint64 // chooses them
}

// Folders returns the files of all banks, with the four weeks divided into equal periods, 1 to 28.
// Cash that was paid in is in the column own_funds of the accounts, if that was in period 0, and a
// payment without a source otherwise. Labels name the roles of the launderers in their schemes; a
// role that ends in "placement" is that of an account where the bank has seen the cash.
func (n *Network) Folders(periods int) ([]Folder, error) { return n.Export(Layout{Periods: periods}) }

// Export is like [Network.Folders], with more choices. With days, all cash is a payment without a
// source, so that it has a day too; the ledgers are the same.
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

// export writes the files. A month, such as 2026-01, adds the column date to a layout with days.
func (n *Network) export(l Layout, month string) []Folder {
	var more []string
	if l.Days {
		more = []string{"day", "count"}
	}
	if month != "" {
		more = append(more, "date")
	}
	var values [days][]string // of those columns
	for day := range values {
		values[day] = []string{strconv.Itoa(day), "1", fmt.Sprintf("%s-%02d", month, day+1)}[:len(more)]
	}
	b := newBook(n.banks, true, more...)
	pay := func(p payment, from, to account, kind string) {
		b.pay(p.day*l.Periods/days, from, to, p.cents, kind, values[p.day]...)
	}
	accounts, funds := n.named(b), make([]int, len(n.accounts))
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
	reported := n.report(l)
	for i, a := range n.accounts {
		if a.bank == len(b) {
			continue
		}
		f, own := &b[a.bank], []byte("0")
		if funds[i] > 0 {
			own = money(nil, funds[i])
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

// named returns the accounts with their IDs. Those of each bank are numbered from 1.
func (n *Network) named(b book) []account {
	accounts, numbers := make([]account, len(n.accounts)), make([]int, len(n.banks)+1)
	for i, a := range n.accounts {
		numbers[a.bank]++
		accounts[i] = account{a.bank, AccountID(b.name(a.bank), numbers[a.bank])}
	}
	return accounts
}

// Schemes returns the scheme of each launderer, from 1, by the ID of the account. It includes those
// at banks that do not take part; no two banks have the same ID.
func (n *Network) Schemes() map[string]int {
	schemes := make(map[string]int)
	for i, a := range n.named(newBook(n.banks, false)) {
		if n.accounts[i].role != "" {
			schemes[a.id] = n.accounts[i].scheme + 1
		}
	}
	return schemes
}

// report draws the accounts that their banks have reported.
func (n *Network) report(l Layout) map[int]bool {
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

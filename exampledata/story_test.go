package exampledata

import "math/rand/v2"

const (
	storySeed     = 1
	storyAccounts = 40 // accounts per bank
	storyPeriods  = 3
	storyCash     = 900_000 // cents that the money mule deposits per period
)

// Indices of the banks in the story.
const (
	alice = iota
	bob
	charlie
)

// stage is one step of the laundering cycle: a group of accounts at one bank, each of which pays
// every account of the next stage.
type stage struct {
	bank    int
	numbers []int
}

// cycle returns the stages of the laundering cycle: the money mule, two groups of intermediaries,
// and the account that returns the money to the mule.
func cycle() []stage {
	return []stage{
		{alice, []int{17}},
		{bob, []int{8, 21, 33}},
		{charlie, []int{12, 29}},
		{alice, []int{31}},
	}
}

// Story generates the example embedded in this package; see README.md. The banks alice, bob and
// charlie have 40 accounts each. Amid three periods of ordinary payments, a high-scoring account
// cycles cash through all three banks.
func Story() []Folder {
	r := generator(storySeed)
	b := newBook(BankNames(3), false)
	accounts := make([]account, 0, 3*storyAccounts)
	for bank := range 3 {
		for number := range storyAccounts {
			score := r.IntN(100)
			if bank == alice && number+1 == cycle()[0].numbers[0] {
				score = 950
			}
			accounts = append(accounts, b.open(bank, number+1, score))
		}
	}
	next, mule := successors(), accounts[alice*storyAccounts+cycle()[0].numbers[0]-1]
	for period := range storyPeriods {
		b.pay(period, account{bank: noBank}, mule, storyCash, "")
		for i, from := range accounts {
			if targets := next[i]; targets != nil {
				for _, to := range targets { // each payment is a multiple of 10 euros, just below 5,000
					b.pay(period, from, accounts[to], 100*(4500+10*r.IntN(50)), "")
				}
				continue
			}
			to := accounts[r.IntN(len(accounts))]
			if to != from {
				b.pay(period, from, to, ordinary(r), "")
			}
		}
	}
	return b
}

// successors maps the index of each account in the laundering cycle to the indices of its payees.
func successors() map[int][]int {
	stages := cycle()
	next := make(map[int][]int)
	for s, from := range stages {
		to := stages[(s+1)%len(stages)]
		for _, i := range from.numbers {
			for _, j := range to.numbers {
				k := from.bank*storyAccounts + i - 1
				next[k] = append(next[k], to.bank*storyAccounts+j-1)
			}
		}
	}
	return next
}

// ordinary returns the amount of an ordinary payment in cents, from 5.00 to 499.99.
func ordinary(r *rand.Rand) int { return 500 + r.IntN(49_500) }

package exampledata

import (
	"fmt"
	"math/rand/v2"
)

const (
	minBanks   = 3
	maxBanks   = 31
	maxPeriods = 10_000

	maxAccounts     = 1 << 24 // maximum accounts per bank that a session supports
	maxTransactions = 1 << 30
)

// Config holds the dimensions and seed of the network that [Random] generates.
type Config struct {
	Banks        int    // number of banks, 3 to 31
	Accounts     int    // total accounts, spread evenly over the banks; 1 to 2^24 per bank
	Transactions int    // total transactions, spread evenly over the periods; up to 2^30
	Periods      int    // number of periods, 1 to 10,000
	Seed         uint64 // the same seed gives the same network
}

// Validate returns an error for the first field that is out of range.
func (c Config) Validate() error {
	switch {
	case c.Banks < minBanks || c.Banks > maxBanks:
		return fmt.Errorf("banks must be between %d and %d, got %d", minBanks, maxBanks, c.Banks)
	case c.Accounts < c.Banks:
		return fmt.Errorf("accounts must be at least %d (one per bank), got %d", c.Banks, c.Accounts)
	case c.Accounts > c.Banks*maxAccounts:
		return fmt.Errorf("accounts must be at most %d for %d banks, got %d", c.Banks*maxAccounts, c.Banks, c.Accounts)
	case c.Transactions < 0 || c.Transactions > maxTransactions:
		return fmt.Errorf("transactions must be between 0 and %d, got %d", maxTransactions, c.Transactions)
	case c.Periods < 1 || c.Periods > maxPeriods:
		return fmt.Errorf("periods must be between 1 and %d, got %d", maxPeriods, c.Periods)
	}
	return nil
}

// Random returns the files of a random network. On average, 19 of 20 accounts have a score below
// 0.1, and the others have a score of at least 0.5. The source and destination of each transaction
// are two random accounts. A transaction between two banks is in the files of both.
//
// The banks are alice, bob, charlie, dave, erin, frank, grace, bank08, bank09 and so on. Time and
// memory are linear in the number of accounts and transactions. Random returns any error from
// [Config.Validate].
func Random(c Config) ([]Folder, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	r := generator(c.Seed)
	b := newBook(BankNames(c.Banks), false)
	accounts := make([]account, c.Accounts)
	for i := range accounts {
		score := r.IntN(100)
		if r.IntN(20) == 0 {
			score = 500 + r.IntN(500)
		}
		accounts[i] = b.open(i%c.Banks, i/c.Banks+1, score)
	}
	for i := range c.Transactions {
		from, to := pickTwo(r, accounts)
		b.pay(i*c.Periods/c.Transactions, from, to, amount(r), "")
	}
	return b, nil
}

// generator returns an RNG with the given seed.
func generator(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 0)) }

// pickTwo returns two distinct random accounts.
func pickTwo(r *rand.Rand, accounts []account) (from, to account) {
	i, j := r.IntN(len(accounts)), r.IntN(len(accounts)-1)
	if j >= i {
		j++
	}
	return accounts[i], accounts[j]
}

// amount returns a random amount in cents, from 1.00 to 9999.99. Amounts with 1, 2, 3 and 4 digits
// before the decimal point are equally likely.
func amount(r *rand.Rand) int {
	least := 100
	for range r.IntN(4) {
		least *= 10
	}
	return least + r.IntN(9*least)
}

package exampledata

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
)

const (
	days        = 28
	minAccounts = 100
)

// Size is the size of a labelled network, and its seed.
type Size struct {
	Banks    int // 3 to 31
	Accounts int // of all banks together, at least 100
	Seed     uint64
}

// Network has the accounts and payments of four weeks.
type Network struct {
	banks    []string // that take part
	accounts []customer
	payments []payment
	cash     []payment // paid in; from is not used
}

// customer is an account at one of the banks, or outside of them.
type customer struct {
	bank   int    // an index; len(Network.banks): at a bank that does not take part
	score  int    // in ten-thousandths
	role   string // in a scheme
	scheme int    // its number
}

// payment is an amount that was paid on a day.
type payment struct {
	day, from, to, cents int
	kind                 string
}

// economy makes a network.
type economy struct {
	parameters
	dice
	Network
	offices, hubs, firms, savings, people, launderers []int // accounts; offices pay pensions and benefits
	ranks                                             zipf  // of firms, by size

	// lasting draws the relations that last. It restarts each month, so the number of its draws must
	// not depend on the other dice. A single network has one source for both.
	lasting dice
	dormant []int  // accounts without payments, unless a scheme uses them
	rings   []ring // the schemes of the current month
}

// dice make random choices.
type dice struct{ *rand.Rand }

// Generate returns the accounts and payments of banks with money launderers among their customers,
// on which a method that finds them can be measured. The error is about the size.
//
// The data should not make it easy for the method. Most launderers have wages, rents and friends
// like everybody else. Honest people pay in cash, and firms that take much cash pay their staff
// and owners with it. Exchanges, large shops and employers connect everybody. Some of the dirty
// money comes from banks that do not take part, and it leaves through honest firms.
// economy_parameters.go has all assumptions. What is missing: loans, house sales, inheritances,
// taxes, and firms that belong to launderers.
//
// All numbers are integers, so the same seed gives the same bytes on every 64-bit machine.
func (w World) Generate(size Size) (*Network, error) {
	g, err := w.newEconomy(size)
	if err != nil {
		return nil, err
	}
	g.lasting = g.dice
	g.ordinary()
	g.launder()
	g.finish()
	return &g.Network, nil
}

// newEconomy returns an economy with accounts, and without payments.
func (w World) newEconomy(size Size) (*economy, error) {
	if size.Accounts < minAccounts {
		return nil, fmt.Errorf("a labelled network needs at least %d accounts, got %d", minAccounts, size.Accounts)
	}
	if err := (Config{Banks: size.Banks, Accounts: size.Accounts, Periods: 1}).Validate(); err != nil {
		return nil, err
	}
	g := &economy{parameters: base(), dice: dice{rand.New(rand.NewPCG(size.Seed, 1))}}
	if w.change != nil {
		w.change(&g.parameters)
	}
	g.banks = BankNames(size.Banks)
	g.populate(size.Accounts)
	return g, nil
}

// finish scores the accounts, and sorts the payments.
func (g *economy) finish() {
	g.rate()
	slices.SortStableFunc(g.payments, func(a, b payment) int { return cmp.Compare(a.day, b.day) })
}

// populate opens the accounts and says whose they are. Neither the bank nor the number of an
// account tells anything about its owner.
func (g *economy) populate(inside int) {
	all := inside + inside*g.Outside/100
	g.accounts = make([]customer, all)
	for i := range g.accounts {
		g.accounts[i].bank = i % len(g.banks)
		if i >= inside {
			g.accounts[i].bank = len(g.banks)
		}
	}
	rest := g.Perm(all)
	take := func(n int) []int {
		taken := rest[:n:n]
		rest = rest[n:]
		return taken
	}
	launderers := max(12, all*g.Launderers/1000)
	g.offices = take(2)
	g.hubs = take(1 + all/g.PerHub)
	g.firms = take(all * g.Firms / 100)
	g.savings = take(all * g.Savings / 100)
	g.launderers = take(launderers * (100 - g.Ordinary) / 100)
	g.people = rest
	for _, i := range g.Perm(len(g.people))[:launderers-len(g.launderers)] {
		g.launderers = append(g.launderers, g.people[i])
	}
	g.Shuffle(len(g.launderers), func(i, j int) {
		g.launderers[i], g.launderers[j] = g.launderers[j], g.launderers[i]
	})
	g.ranks = newZipf(len(g.firms))
}

// rate gives each account its initial score: the share of cash in its income, as a bank might see
// it, with noise.
func (g *economy) rate() {
	cash, income := make([]int, len(g.accounts)), make([]int, len(g.accounts))
	for _, c := range g.cash {
		cash[c.to] += c.cents
	}
	for _, p := range g.payments {
		income[p.to] += p.cents
	}
	const little = 1000_00 // so that a little cash is no risk
	for i := range g.accounts {
		ratio := 10_000 * cash[i] / (cash[i] + income[i] + little)
		g.accounts[i].score = min(9999, ratio*(80+g.IntN(41))/100+g.IntN(300))
	}
}

// chance reports true in some percent of the cases.
func (d dice) chance(percent int) bool { return d.IntN(100) < percent }

// pick returns one of some accounts.
func (d dice) pick(accounts []int) int { return accounts[d.IntN(len(accounts))] }

// firm returns a firm. A large one is likelier.
func (g *economy) firm(d dice) int { return g.firms[g.ranks.draw(d.Rand)] }

// pay adds a payment, unless somebody would pay himself.
func (g *economy) pay(kind string, day, from, to, cents int) {
	if from != to && cents > 0 {
		g.payments = append(g.payments, payment{min(day, days-1), from, to, cents, kind})
	}
}

// deposit pays in cash.
func (g *economy) deposit(day, to, cents int) {
	if cents > 0 {
		g.cash = append(g.cash, payment{day: min(day, days-1), to: to, cents: cents})
	}
}

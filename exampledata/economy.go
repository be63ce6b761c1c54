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

// Size holds the dimensions and random seed of a generated [Network].
type Size struct {
	Banks    int // number of participating banks, 3 to 31
	Accounts int // total accounts at the participating banks, at least 100
	Seed     uint64
}

// Network holds a set of accounts and four weeks of their payments.
type Network struct {
	banks    []string // names of the participating banks
	accounts []customer
	payments []payment
	cash     []payment // cash deposits; the from field is unused
}

// customer is an account at a participating or non-participating bank.
type customer struct {
	bank   int    // index in Network.banks, or len(Network.banks) for a non-participating bank
	score  int    // initial risk score, in ten-thousandths
	role   string // role in a laundering scheme; empty if honest
	scheme int    // index of the laundering scheme, if role is set
}

type payment struct {
	day, from, to, cents int
	kind                 string
}

// economy generates a Network.
type economy struct {
	parameters
	rng
	Network
	offices, hubs, firms, savings, people, launderers []int // account indices; offices pay pensions and benefits
	ranks                                             zipf  // size distribution of the firms

	// stable is the RNG for long-term relationships, such as a person's employer. World.Months
	// reproduces these relationships by reusing the same seed each month, so the number of draws
	// from stable must not depend on the main RNG. World.Generate sets stable to the main RNG.
	stable  rng
	dormant []int  // accounts without payments, unless a scheme uses them
	rings   []ring // laundering schemes active in the current month
}

// rng extends rand.Rand with helpers for random choices.
type rng struct{ *rand.Rand }

// Generate returns a synthetic network in which some customers launder money, for evaluating
// detection methods. It returns an error if size is invalid.
//
// Detection is deliberately hard. Most launderers have wages, rent and friends like everybody else.
// Honest people deposit cash, and cash-intensive firms pay their staff and owners from their
// takings. Exchanges, large shops and employers connect everybody. Some illicit money comes from
// non-participating banks. Launderers spend it through such banks, honest firms and exchanges. The
// assumptions are in economy_parameters.go. Loans, house sales, inheritances, taxes and firms owned
// by launderers are not modelled.
//
// All numbers are integers, so the same seed gives the same bytes on every 64-bit machine.
func (w World) Generate(size Size) (*Network, error) {
	g, err := w.newEconomy(size)
	if err != nil {
		return nil, err
	}
	g.stable = g.rng
	g.addOrdinaryPayments()
	g.launder()
	g.finish()
	return &g.Network, nil
}

// newEconomy returns an economy that has accounts but no payments yet.
func (w World) newEconomy(size Size) (*economy, error) {
	if size.Accounts < minAccounts {
		return nil, fmt.Errorf("a labelled network needs at least %d accounts, got %d", minAccounts, size.Accounts)
	}
	if err := (Config{Banks: size.Banks, Accounts: size.Accounts, Periods: 1}).Validate(); err != nil {
		return nil, err
	}
	g := &economy{parameters: base(), rng: rng{rand.New(rand.NewPCG(size.Seed, 1))}}
	if w.change != nil {
		w.change(&g.parameters)
	}
	g.banks = BankNames(size.Banks)
	g.populate(size.Accounts)
	return g, nil
}

// finish assigns the initial scores and sorts the payments by day.
func (g *economy) finish() {
	g.assignScores()
	slices.SortStableFunc(g.payments, func(a, b payment) int { return cmp.Compare(a.day, b.day) })
}

// populate creates the accounts and assigns owner types at random, so that an account's bank and
// number reveal nothing about its owner.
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

// assignScores sets each account's initial score to the share of cash in its income, plus noise, as
// a bank might estimate it.
func (g *economy) assignScores() {
	cash, income := make([]int, len(g.accounts)), make([]int, len(g.accounts))
	for _, c := range g.cash {
		cash[c.to] += c.cents
	}
	for _, p := range g.payments {
		income[p.to] += p.cents
	}
	const smoothing = 1000_00 // keeps small cash deposits from scoring high
	for i := range g.accounts {
		ratio := 10_000 * cash[i] / (cash[i] + income[i] + smoothing)
		g.accounts[i].score = min(9999, ratio*(80+g.IntN(41))/100+g.IntN(300))
	}
}

// chance returns true with probability percent/100.
func (d rng) chance(percent int) bool { return d.IntN(100) < percent }

// pick returns a random element of accounts.
func (d rng) pick(accounts []int) int { return accounts[d.IntN(len(accounts))] }

// firm returns a random firm, weighted by size.
func (g *economy) firm(d rng) int { return g.firms[g.ranks.draw(d.Rand)] }

// pay records a payment. It ignores self-payments and non-positive amounts.
func (g *economy) pay(kind string, day, from, to, cents int) {
	if from != to && cents > 0 {
		g.payments = append(g.payments, payment{min(day, days-1), from, to, cents, kind})
	}
}

// deposit records a cash deposit.
func (g *economy) deposit(day, to, cents int) {
	if cents > 0 {
		g.cash = append(g.cash, payment{day: min(day, days-1), to: to, cents: cents})
	}
}

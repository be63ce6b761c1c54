package exampledata

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

const maxMonths = 120

// Month holds all banks' files for one month of a series.
type Month struct {
	Name       string              // year and month, such as 2026-01
	Folders    []Folder            // each bank's files; Labels lists only reported accounts and may be nil
	Launderers map[string][]string // ids of the accounts that launder in this month, by bank
}

// Series configures the consecutive months that [World.Months] generates.
type Series struct {
	Months     int     // number of months, 2 to 120
	Launderers float64 // fraction of accounts laundering each month, up to 0.1; 0 uses the World's value
	Reported   float64 // fraction of launderers reported in each month except the last
}

// ring is a laundering scheme: a shape and the accounts in its layers.
type ring struct {
	shape
	layers [][]int
}

// Months is like [World.Generate], but generates consecutive months starting in January 2026, with
// payments on the first 28 days of each. Customers keep their employers, landlords, savings
// accounts, friends and suppliers. Each month, a scheme either repeats or is replaced.
func (w World) Months(size Size, s Series) ([]Month, error) {
	if s.Months < 2 || s.Months > maxMonths {
		return nil, fmt.Errorf("months must be between 2 and %d, got %d", maxMonths, s.Months)
	}
	if !(s.Launderers >= 0 && s.Launderers <= 0.1) {
		return nil, fmt.Errorf("the share of launderers must be between 0 and 0.1, got %v", s.Launderers)
	}
	g, err := w.newEconomy(size)
	if err != nil {
		return nil, err
	}
	launderers := len(g.launderers)
	if s.Launderers > 0 {
		launderers = int(math.Ceil(s.Launderers * float64(len(g.accounts))))
	}
	g.dormant = g.people[:len(g.accounts)*g.Dormant/100]
	g.people = g.people[len(g.dormant):]
	months := make([]Month, s.Months)
	for k := range months {
		g.payments, g.cash = nil, nil
		g.stable = rng{rand.New(rand.NewPCG(size.Seed, 3))}
		g.addOrdinaryPayments()
		g.renewRings(launderers)
		g.finish()
		layout := Layout{Periods: 1, Days: true, Reported: s.Reported, Seed: g.Uint64()}
		if k == len(months)-1 {
			layout.Reported = 0
		}
		name := time.Date(2026, time.Month(k+1), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
		if months[k], err = g.exportMonth(name, layout); err != nil {
			return nil, err
		}
	}
	return months, nil
}

// renewRings reruns a random subset of last month's laundering schemes, then adds new ones until
// the schemes involve at least the given number of launderers.
func (g *economy) renewRings(launderers int) {
	for i := range g.accounts {
		g.accounts[i].role = ""
	}
	g.rings = slices.DeleteFunc(g.rings, func(ring) bool { return !g.chance(g.Repeats) })
	for i := 0; i < len(g.rings) || launderers > 0; i++ {
		if i == len(g.rings) {
			g.rings = append(g.rings, g.recruit())
		}
		g.runScheme(g.rings[i].shape, g.rings[i].layers)
		launderers -= len(slices.Concat(g.rings[i].layers...))
	}
}

// recruit builds a new scheme from accounts that do not belong to one yet.
func (g *economy) recruit() ring {
	// With OneBank, a layer that is still incomplete after maxDraws attempts accepts accounts at
	// any bank.
	const maxDraws = 10_000
	r := ring{shape: shapes()[g.IntN(len(shapes()))]}
	bank := g.accounts[g.pick(g.people)].bank
	for _, width := range r.widths(g.Rand) {
		var layer []int
		for draws := 0; len(layer) < width; draws++ {
			pool := g.dormant
			if g.chance(g.Ordinary) {
				pool = g.people
			}
			i := g.pick(pool)
			if a := &g.accounts[i]; a.role == "" && (!g.OneBank || a.bank == bank || draws > maxDraws) {
				a.role = r.name
				layer = append(layer, i)
			}
		}
		r.layers = append(r.layers, layer)
	}
	return r
}

// exportMonth exports the network with dates in the named month. Reported accounts are listed in
// the labels but keep their scores.
func (n *Network) exportMonth(name string, l Layout) (Month, error) {
	if err := l.check(); err != nil {
		return Month{}, err
	}
	m := Month{name, n.export(Layout{Periods: 1, Days: true}, name), make(map[string][]string)}
	for bank := range m.Folders {
		m.Folders[bank].Labels = nil
		if l.Reported > 0 {
			m.Folders[bank].Labels = []byte("id,label,date\n")
		}
	}
	reported := n.chooseReported(l)
	for i, a := range n.namedAccounts(m.Folders) {
		if a.bank == len(n.banks) || n.accounts[i].role == "" {
			continue
		}
		f := &m.Folders[a.bank]
		m.Launderers[f.Bank] = append(m.Launderers[f.Bank], a.id)
		if reported[i] {
			f.Labels = fmt.Appendf(f.Labels, "%s,reported,%s\n", a.id, name)
		}
	}
	return m, nil
}

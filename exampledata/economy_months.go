package exampledata

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

const maxMonths = 120

// Month has the files of all banks for one of several consecutive months.
type Month struct {
	Name       string              // such as 2026-01
	Folders    []Folder            // their labels have only reports, and may be nil
	Launderers map[string][]string // ids of the accounts that launder in this month, by bank
}

// Series describes consecutive months.
type Series struct {
	Months     int     // 2 to 120
	Launderers float64 // share of the accounts in each month, up to 0.1; 0: that of the world
	Reported   float64 // share of them that is reported, in each month but the last
}

// ring is a scheme with its accounts.
type ring struct {
	shape
	layers [][]int
}

// Months is like [World.Generate] for months from January 2026 on, with payments on their first 28
// days. Customers keep their employers, landlords, savings accounts, friends and suppliers. Each
// scheme repeats or ends, and new ones replace those that end.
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
		g.lasting = dice{rand.New(rand.NewPCG(size.Seed, 3))}
		g.ordinary()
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

// renewRings repeats some schemes, and starts new ones until at least so many accounts launder.
func (g *economy) renewRings(launderers int) {
	for i := range g.accounts {
		g.accounts[i].role = ""
	}
	g.rings = slices.DeleteFunc(g.rings, func(ring) bool { return !g.chance(g.Repeats) })
	for i := 0; i < len(g.rings) || launderers > 0; i++ {
		if i == len(g.rings) {
			g.rings = append(g.rings, g.recruit())
		}
		g.scheme(g.rings[i].shape, g.rings[i].layers)
		launderers -= len(slices.Concat(g.rings[i].layers...))
	}
}

// recruit returns a new scheme of accounts that are in no other.
func (g *economy) recruit() ring {
	const patience = 10_000 // draws, after which a small bank has evidently run out of accounts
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
			if a := &g.accounts[i]; a.role == "" && (!g.OneBank || a.bank == bank || draws > patience) {
				a.role = r.name
				layer = append(layer, i)
			}
		}
		r.layers = append(r.layers, layer)
	}
	return r
}

// exportMonth returns the network with dates. Reports go into the labels, and change no score.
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
	reported := n.report(l)
	for i, a := range n.named(m.Folders) {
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

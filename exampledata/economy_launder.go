package exampledata

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// shape is the way that money takes through a scheme: in layers, where each account pays all
// accounts of the next layer. In a cycle, the last layer pays the first one.
type shape struct {
	name   string
	widths func(*rand.Rand) []int // accounts in each layer
	closed bool
}

func shapes() []shape {
	line := func(r *rand.Rand) []int { return slices.Repeat([]int{1}, 4+r.IntN(5)) }
	return []shape{
		{"fan-in", func(r *rand.Rand) []int { return []int{4 + r.IntN(6), 1} }, false},
		{"fan-out", func(r *rand.Rand) []int { return []int{1, 4 + r.IntN(6)} }, false},
		{"scatter-gather", func(r *rand.Rand) []int { return []int{1, 3 + r.IntN(5), 1} }, false},
		{"stack", func(r *rand.Rand) []int { return []int{2 + r.IntN(3), 2 + r.IntN(3), 2 + r.IntN(3)} }, false},
		{"chain", line, false},
		{"cycle", line, true},
	}
}

// launder divides the launderers into schemes of all shapes. A few may be left over, who do
// nothing wrong.
func (g *economy) launder() {
	rest := g.launderers
	if g.OneBank {
		slices.SortStableFunc(rest, func(a, b int) int { return cmp.Compare(g.accounts[a].bank, g.accounts[b].bank) })
	}
	for i := 0; ; i++ {
		s := shapes()[i%len(shapes())]
		var layers [][]int
		for _, width := range s.widths(g.Rand) {
			if width > len(rest) {
				return
			}
			layers = append(layers, rest[:width])
			rest = rest[width:]
		}
		for _, a := range slices.Concat(layers...) {
			g.accounts[a].scheme = i
		}
		g.scheme(s, layers)
	}
}

// scheme moves money through the layers.
func (g *economy) scheme(s shape, layers [][]int) {
	day := g.IntN(14)
	held := make(map[int]int) // cents, by account
	seen := g.chance(g.Placed)
	for i, layer := range layers {
		for _, a := range layer {
			g.accounts[a].role = s.name + " layer"
			if i == 0 {
				held[a] = g.Dirty.cents(g.Rand) / len(layer)
				g.place(day, a, held[a], seen)
			}
			if i == 0 && seen {
				g.accounts[a].role = s.name + " placement"
			}
		}
	}
	if s.closed {
		layers = append(layers, layers[0])
	}
	for i, layer := range layers[1:] {
		day += 1 + g.IntN(3)
		for _, from := range layers[i] {
			rest := held[from] * (90 + g.IntN(9)) / 100 // somebody keeps a commission
			for j, to := range layer {
				part := rest
				if j < len(layer)-1 {
					part = rest / (len(layer) - j) * (70 + g.IntN(61)) / 100
				}
				g.forward(day, from, to, part)
				rest -= part
				held[to] += part
			}
		}
	}
	for _, a := range layers[len(layers)-1] {
		g.spend(day+g.IntN(5), a, held[a]/2)
	}
}

// place brings money into a scheme: cash that the bank sees, or a transfer from another bank.
func (g *economy) place(day, to, cents int, seen bool) {
	if seen {
		g.deposit(day, to, cents)
		return
	}
	g.pay(private, day, g.outsider(), to, cents)
}

// forward moves money from one launderer to the next.
func (g *economy) forward(day, from, to, cents int) {
	kind := private
	if g.chance(g.AsWages) {
		kind = wages
	}
	g.pay(kind, day, from, to, cents)
}

// spend takes money out of a scheme, by way of honest accounts.
func (g *economy) spend(day, from, cents int) {
	switch g.IntN(3) {
	case 0:
		g.pay(purchase, day, from, g.firm(g.dice), cents)
	case 1:
		g.pay(exchanges, day, from, g.pick(g.hubs), cents)
	case 2:
		g.pay(private, day, from, g.outsider(), cents)
	}
}

// outsider returns an account at a bank that does not take part. These are the last ones.
func (g *economy) outsider() int {
	outside := len(g.accounts) * g.Outside / (100 + g.Outside)
	return len(g.accounts) - 1 - g.IntN(outside)
}

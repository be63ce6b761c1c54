package exampledata

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// shape is the topology of a laundering scheme: a sequence of layers in which each account pays
// every account of the next layer. If closed is set, the last layer pays the first.
type shape struct {
	name   string
	widths func(*rand.Rand) []int // draws the number of accounts in each layer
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

// launder assigns the launderers to schemes, cycling through the shapes, and generates their
// payments. Any leftover accounts stay honest.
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
		g.runScheme(s, layers)
	}
}

// runScheme assigns roles to the accounts in layers and generates the payments of one laundering
// scheme.
func (g *economy) runScheme(s shape, layers [][]int) {
	day := g.IntN(14)
	held := make(map[int]int) // cents that each account has received in this scheme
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
			rest := held[from] * (90 + g.IntN(9)) / 100 // the sender keeps a 2 to 10 % commission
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

// place funds a scheme. The money arrives as a cash deposit if the seen argument is true, and from
// a non-participating bank otherwise.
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

// spend moves money out of a scheme to a firm, an exchange or a non-participating bank.
func (g *economy) spend(day, from, cents int) {
	switch g.IntN(3) {
	case 0:
		g.pay(purchase, day, from, g.firm(g.rng), cents)
	case 1:
		g.pay(exchanges, day, from, g.pick(g.hubs), cents)
	case 2:
		g.pay(private, day, from, g.outsider(), cents)
	}
}

// outsider returns a random account at a non-participating bank. Such accounts come last in
// g.accounts.
func (g *economy) outsider() int {
	outside := len(g.accounts) * g.Outside / (100 + g.Outside)
	return len(g.accounts) - 1 - g.IntN(outside)
}

package ledger

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/parallel"
)

// stride is the number of entries per parallel task.
const stride = 1 << 12

// link is an edge with numbered endpoints, which makes it small and quick to sort.
type link struct {
	source, destination uint32
	period              uint16
	leftOut             bool
	amount              fixed.Amount
}

// graph holds the entries of a compact ledger by column, without padding or pointers. It is
// immutable, and copies of a ledger share its columns.
type graph struct {
	edges   int         // number of edges; the entries after them correspond to Ledger.Margin
	pairs   [][2]uint32 // source and destination numbers; see Ledger.Numbers
	amounts []uint64    // amount in ten-thousandths, or isLarge+i if the amount is in large[i]
	large   []fixed.Amount
	periods []uint16
	leftOut []bool
	others  directory
	digest  *cachedDigest
}

// isLarge is the flag bit in graph.amounts for amounts that need more than 63 bits.
const isLarge = 1 << 63

func newGraph(edges, margin []link, others directory) graph {
	n := len(edges) + len(margin)
	g := graph{edges: len(edges), pairs: make([][2]uint32, n), amounts: make([]uint64, n),
		periods: make([]uint16, n), leftOut: make([]bool, n), others: others}
	for i, k := range edges {
		g.set(i, k)
	}
	for i, k := range margin {
		g.set(g.edges+i, k)
	}
	return g
}

func (g *graph) set(i int, k link) {
	amount := k.amount.Bytes()
	g.pairs[i] = [2]uint32{k.source, k.destination}
	g.amounts[i] = binary.BigEndian.Uint64(amount[8:])
	g.periods[i], g.leftOut[i] = k.period, k.leftOut
	if k.amount.Compare(fixed.Units(isLarge)) >= 0 {
		g.amounts[i] = isLarge + uint64(len(g.large))
		g.large = append(g.large, k.amount)
	}
}

func (g *graph) link(i int) link {
	k := link{g.pairs[i][0], g.pairs[i][1], g.periods[i], g.leftOut[i], fixed.Units(g.amounts[i])}
	if g.amounts[i] >= isLarge {
		k.amount = g.large[g.amounts[i]-isLarge]
	}
	return k
}

// links returns a copy of all entries.
func (g *graph) links() (edges, margin []link) {
	all := make([]link, len(g.pairs))
	for i := range all {
		all[i] = g.link(i)
	}
	return all[:g.edges], all[g.edges:]
}

// directory stores a sorted list of endpoints compactly, with all ids in one string.
type directory struct {
	ids     string
	offsets []int    // the id of endpoint i is ids[offsets[i]:offsets[i+1]]
	banks   []string // bank names, sorted
	ends    []int    // ends[i] is the index after the last endpoint of banks[i]
}

func newDirectory(endpoints []Endpoint) directory {
	d := directory{offsets: make([]int, len(endpoints)+1)}
	for i, e := range endpoints {
		d.offsets[i+1] = d.offsets[i] + len(e.ID)
		if i == 0 || e.Bank != endpoints[i-1].Bank {
			d.banks = append(d.banks, e.Bank)
			d.ends = append(d.ends, 0)
		}
		d.ends[len(d.ends)-1] = i + 1
	}
	var ids strings.Builder
	ids.Grow(d.offsets[len(endpoints)])
	for _, e := range endpoints {
		ids.WriteString(e.ID)
	}
	d.ids = ids.String()
	return d
}

func (d *directory) at(i int) Endpoint {
	bank, _ := slices.BinarySearch(d.ends, i+1)
	return Endpoint{d.banks[bank], d.ids[d.offsets[i]:d.offsets[i+1]]}
}

// Len returns the number of edges.
func (l *Ledger) Len() int {
	if l.graph != nil {
		return l.graph.edges
	}
	return len(l.Edges)
}

// Entries returns the number of entries. A ledger's entries are its edges, followed by its margin
// (see [Ledger.Margin]).
func (l *Ledger) Entries() int {
	if l.graph != nil {
		return len(l.graph.pairs)
	}
	return len(l.Edges) + len(l.Margin)
}

// Entry returns entry i of the ledger; see [Ledger.Entries].
func (l *Ledger) Entry(i int) Edge {
	switch {
	case l.graph != nil:
		k := l.graph.link(i)
		return Edge{int(k.period), l.endpoint(k.source), l.endpoint(k.destination), k.amount, k.leftOut}
	case i < len(l.Edges):
		return l.Edges[i]
	}
	return l.Margin[i-len(l.Edges)]
}

// All yields the edges with their indexes.
func (l *Ledger) All() iter.Seq2[int, Edge] {
	return func(yield func(int, Edge) bool) {
		for i := range l.Len() {
			if !yield(i, l.Entry(i)) {
				return
			}
		}
	}
}

func (l *Ledger) endpoint(number uint32) Endpoint {
	if int(number) < len(l.Accounts) {
		return Endpoint{l.Bank, l.Accounts[number].ID}
	}
	return l.graph.others.at(int(number) - len(l.Accounts))
}

// Numbers returns the endpoint numbers of entry i of a compact ledger. Accounts are numbered by
// their index in l.Accounts. The zero Endpoint comes next, then all other endpoints, sorted by bank
// and id.
func (l *Ledger) Numbers(i int) (source, destination int) {
	return int(l.graph.pairs[i][0]), int(l.graph.pairs[i][1])
}

// Endpoints returns the number of endpoints in a compact ledger; see [Ledger.Numbers].
func (l *Ledger) Endpoints() int { return len(l.Accounts) + len(l.graph.others.offsets) - 1 }

// Compact returns the ledger if it is compact, or else a compact copy.
func (l *Ledger) Compact() *Ledger {
	if l.graph != nil {
		return l
	}
	numbers := make(map[Endpoint]uint32)
	var endpoints []Endpoint
	number := func(e Endpoint) uint32 {
		n, found := numbers[e]
		if !found {
			n = uint32(len(endpoints))
			endpoints = append(endpoints, e)
			numbers[e] = n
		}
		return n
	}
	for _, a := range l.Accounts {
		number(Endpoint{l.Bank, a.ID})
	}
	number(Endpoint{})
	links := make([]link, l.Entries())
	for i := range links {
		e := l.Entry(i)
		if e.Period < 0 || e.Period > math.MaxUint16 {
			panic("ledger: an edge has a period beyond MaxPeriod")
		}
		links[i] = link{number(e.Source), number(e.Destination), uint16(e.Period), e.LeftOut, e.Amount}
	}
	order := identity(len(endpoints))
	others := order[len(l.Accounts):]
	parallel.Sort(others, byEndpoint(endpoints))
	relabel(links, inverse(order))
	return l.withGraph(newGraph(links[:l.Len()], links[l.Len():], newDirectory(pick(endpoints, others))))
}

// withGraph returns a compact copy of l with its entries replaced by g.
func (l *Ledger) withGraph(g graph) *Ledger {
	copied := *l
	g.digest = &cachedDigest{owner: &copied}
	copied.Edges = nil
	copied.Margin = nil
	copied.graph = &g
	copied.Rules.Compact = true
	return &copied
}

// inForm returns l if compact is true, and otherwise a copy with the entries expanded into Edges
// and Margin.
func (l *Ledger) inForm(compact bool) *Ledger {
	if compact {
		return l
	}
	entries := make([]Edge, l.Entries())
	parallel.Each(len(entries), stride, func(i int) { entries[i] = l.Entry(i) })
	copied := *l
	copied.Edges = slices.Clip(entries[:l.Len()])
	copied.graph = nil
	copied.Rules.Compact = false
	if len(entries) > l.Len() {
		copied.Margin = entries[l.Len():]
	}
	return &copied
}

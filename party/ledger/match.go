package ledger

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/internal/idtable"
	"riskprop/party/parallel"
)

// Status describes how an edge's pair of accounts appears in the peer's ledger.
type Status uint8

// Status values. Edges that involve no other member are Agreed.
const (
	Agreed        Status = iota // the peer lists the edge in the same period, with the same amount
	AmountDiffers               // the peer lists the edge in the same period, with a different amount
	InMargin                    // the peer booked the payments just outside the period; see Ledger.Margin
	Excluded                    // the peer lists the edge, but marks it LeftOut
	Unlisted                    // the peer does not list the edge
)

func (s Status) inPeriod() bool { return s == Agreed || s == AmountDiffers }

// Matching is the result of comparing a ledger with those of the other members.
type Matching struct {
	Status []Status    // status of each entry, indexed like [Ledger.Entry]
	Peers  []PeerMatch // one for each other member

	// Spelled maps an entry's index to the peer's spelling of the foreign account id, if it differs
	// from this ledger's. Only [Match] sets it: in a session, no bank learns another's spelling.
	Spelled map[int]string
}

// PeerMatch summarizes the edges between a bank and one peer, in both directions. Each edge is
// counted once. The totals use this bank's amounts, since it never learns the peer's.
type PeerMatch struct {
	Peer          string
	Agreed        int
	AmountsDiffer int
	InMargin      int // edges that one bank booked in the period and the other just outside it
	OnlyHere      int
	OnlyThere     int
	LeftOut       int // edges excluded by either bank

	Money         fixed.Amount // total of all edges that are not excluded
	MoneyDiffers  fixed.Amount // total of the edges counted in AmountsDiffer
	MoneyOnlyHere fixed.Amount
}

// Edges returns the number of edges that either bank lists in the period and neither excludes.
func (p PeerMatch) Edges() int {
	return p.Agreed + p.AmountsDiffer + p.InMargin + p.OnlyHere + p.OnlyThere
}

// Unmatched returns the fraction of edges that only one bank lists, and the fraction of Money that
// only this bank lists. Edges confirmed in the margin count as matched.
func (p PeerMatch) Unmatched() (edges, money float64) {
	if !p.Money.IsZero() {
		money = p.MoneyOnlyHere.Float() / p.Money.Float()
	}
	return float64(p.OnlyHere+p.OnlyThere) / float64(max(1, p.Edges())), money
}

// MostAmountsDiffer reports whether the amounts differ on at least five edges and at least 90 % of
// the shared edges. Fees can affect a few edges, or all edges in one direction.
func (p PeerMatch) MostAmountsDiffer() bool {
	return p.AmountsDiffer >= 5 && p.AmountsDiffer >= 9*p.Agreed
}

// Shared yields the index and value of each entry that involves another member and whose period is
// in [0, periods). These are the entries that banks compare in a session.
func (l *Ledger) Shared(periods int) iter.Seq2[int, Edge] { return l.SharedOf(periods, 0, l.Entries()) }

// SharedOf is like [Ledger.Shared], but is limited to indices in [from, to).
func (l *Ledger) SharedOf(periods, from, to int) iter.Seq2[int, Edge] {
	return func(yield func(int, Edge) bool) {
		for i := from; i < to; i++ {
			if e := l.Entry(i); e.Period < periods && l.Peer(e) != l.Bank && !yield(i, e) {
				return
			}
		}
	}
}

// Summarize builds a Matching from each entry's status and updates the counts in peers. It cannot
// see edges that only a peer lists, so the caller must first count those in OnlyThere and LeftOut.
func (l *Ledger) Summarize(status []Status, peers []PeerMatch, periods int) Matching {
	places := make(map[string]int)
	for i, p := range peers {
		places[p.Peer] = i
	}
	for _, part := range parallel.Map(l.Entries(), stride, func(from, to int) []PeerMatch {
		part := make([]PeerMatch, len(peers))
		for i, e := range l.SharedOf(periods, from, to) {
			if at, present := places[l.Peer(e)]; present {
				part[at].add(e, status[i], i >= l.Len())
			}
		}
		return part
	}) {
		for i := range peers {
			peers[i].merge(part[i])
		}
	}
	return Matching{Status: status, Peers: peers}
}

// merge adds the counts and totals of o to p, except OnlyThere.
func (p *PeerMatch) merge(o PeerMatch) {
	p.Agreed += o.Agreed
	p.AmountsDiffer += o.AmountsDiffer
	p.InMargin += o.InMargin
	p.OnlyHere += o.OnlyHere
	p.LeftOut += o.LeftOut
	p.Money = p.Money.Add(o.Money)
	p.MoneyDiffers = p.MoneyDiffers.Add(o.MoneyDiffers)
	p.MoneyOnlyHere = p.MoneyOnlyHere.Add(o.MoneyOnlyHere)
}

func (p *PeerMatch) add(e Edge, status Status, margin bool) {
	switch {
	case e.LeftOut || status == Excluded:
		p.LeftOut++
		return
	case margin && !status.inPeriod():
	case margin || status == InMargin:
		p.InMargin++
	case status == Agreed:
		p.Agreed++
	case status == AmountDiffers:
		p.AmountsDiffer++
		p.MoneyDiffers = p.MoneyDiffers.Add(e.Amount)
	default:
		p.OnlyHere++
		p.MoneyOnlyHere = p.MoneyOnlyHere.Add(e.Amount)
	}
	p.Money = p.Money.Add(e.Amount)
}

// Match compares several banks' ledgers in the clear. The result is the same as that of a session,
// in which the banks compare their edges privately. A bank without a ledger is treated as listing
// no edges.
func Match(ledgers []*Ledger) []Matching {
	type entry struct{ ledger, index int }
	periods, position := 1, make(map[string]int)
	status, peers := make([][]Status, len(ledgers)), make([][]PeerMatch, len(ledgers))
	spelled := make([]map[int]string, len(ledgers))
	for b, l := range ledgers {
		spelled[b] = make(map[int]string)
		position[l.Bank] = b
		periods = max(periods, l.Periods())
		status[b] = make([]Status, l.Entries())
		for _, peer := range ledgers {
			peers[b] = append(peers[b], PeerMatch{Peer: peer.Bank})
		}
	}
	var firsts []entry        // first entry seen for each edge key
	var numbers idtable.Table // maps an edge key to its index in firsts, plus 1
	for b, l := range ledgers {
		for i, e := range l.Shared(periods) {
			key := l.Rules.Canonical(e).key()
			if n := numbers.Get(key); n > 0 && firsts[n-1].ledger != b {
				first := firsts[n-1]
				other := ledgers[first.ledger]
				status[b][i] = other.statusFor(first.index, e)
				status[first.ledger][first.index] = l.statusFor(i, other.Entry(first.index))
				here, there := l.Entry(i), other.Entry(first.index)
				if id := there.at(other.Bank).ID; id != here.at(other.Bank).ID {
					spelled[b][i] = id
				}
				if id := here.at(l.Bank).ID; id != there.at(l.Bank).ID {
					spelled[first.ledger][first.index] = id
				}
				continue
			}
			status[b][i] = Unlisted
			if _, present := position[l.Peer(e)]; present {
				firsts = append(firsts, entry{b, i})
				numbers.Add(key, uint32(len(firsts)))
			}
		}
	}
	for _, only := range firsts {
		if status[only.ledger][only.index] != Unlisted {
			continue
		}
		l := ledgers[only.ledger]
		switch p := &peers[position[l.Peer(l.Entry(only.index))]][only.ledger]; {
		case l.Entry(only.index).LeftOut:
			p.LeftOut++
		case only.index < l.Len():
			p.OnlyThere++
		}
	}
	all := make([]Matching, len(ledgers))
	for b, l := range ledgers {
		all[b] = l.Summarize(status[b], slices.Delete(peers[b], b, b+1), periods)
		all[b].Spelled = spelled[b]
	}
	return all
}

// statusFor returns the status of a peer's edge, theirs, given that entry i of l has the same pair
// of accounts.
func (l *Ledger) statusFor(i int, theirs Edge) Status {
	switch e := l.Entry(i); {
	case e.LeftOut:
		return Excluded
	case i >= l.Len():
		return InMargin
	case e.Amount != theirs.Amount || theirs.LeftOut: // sessions do not compare an excluded edge's amount
		return AmountDiffers
	}
	return Agreed
}

// key returns a unique key for e's period and accounts. NUL is a safe separator because names and
// ids contain no control characters.
func (e Edge) key() string {
	from, to := e.Source, e.Destination
	return strings.Join([]string{strconv.Itoa(e.Period), from.Bank, from.ID, to.Bank, to.ID}, "\x00")
}

// at returns the endpoint of the interbank edge e that belongs to bank.
func (e Edge) at(bank string) Endpoint {
	if e.Source.Bank == bank {
		return e.Source
	}
	return e.Destination
}

package headorder

import (
	"maps"
	"slices"
	"strings"

	"riskprop/schema"
)

// Receipts maps the subject of a head or page to the other members that have accepted it. A member
// accepts a head only after reading the parts that the head lists for it or for all.
type Receipts map[string][]string

// Confirm reports whether another member has read part, which the head or page with the given
// subject lists. Only then is the part known to have been stored, since its sender can sign a head
// without writing the parts.
func (r Receipts) Confirm(head string, part schema.Slot) bool {
	return len(r[head]) > 0 && (part.To == schema.All || slices.Contains(r[head], part.To))
}

// Receipts returns the receipts that the heads contain. A head is accepted by the members whose
// next transcript hashes it or, in a session's last round, whose votes include it. A later round
// number alone proves nothing, since a member can add heads to the unused slots of any session.
func (o *Order) Receipts() Receipts {
	o.excludeAbsent()
	receipts := make(Receipts)
	for id, r := range o.rounds {
		lists := map[string][]string{"": nil} // the members that the round may have omitted
		for _, v := range r.votes {
			lists[strings.Join(v.absent, ",")] = v.absent
		}
		for _, absent := range lists {
			heads, next := o.headsWithout(id, absent)
			if o.rounds[next] == nil {
				continue
			}
			for reader := range o.rounds[next].heads {
				for _, i := range heads {
					o.accept(receipts, i, reader)
				}
			}
		}
	}
	last := o.lastHeads(receipts)
	for s, i := range last {
		for _, v := range o.rounds[o.heads[i].id].votes {
			voter := o.heads[v.head].sender
			// The plan is unknown here, so a head is taken to follow it if it is like the voter's.
			own, found := last[seat{s.session, voter}]
			alike := found && o.heads[own].shape == o.heads[i].shape
			if alike && !slices.Contains(v.absent, s.sender) {
				o.accept(receipts, i, voter)
			}
		}
	}
	return receipts
}

// accept records that reader has accepted head i and its pages, unless reader sent them.
func (o *Order) accept(receipts Receipts, i int, reader string) {
	for found := reader != o.heads[i].sender; found; i, found = o.pages[o.heads[i].before] {
		receipts[o.heads[i].subject] = append(receipts[o.heads[i].subject], reader)
	}
}

// seat identifies a member's heads in one session.
type seat struct{ session, sender string }

// lastHeads returns the index of the only head without a receipt, for each seat that is otherwise
// regular: its round numbers never decrease, and another member has cast each of its votes too.
// Votes prove nothing about other seats, because they do not list a member that has left the
// session through an abort or an invalid record.
func (o *Order) lastHeads(receipts Receipts) map[seat]int {
	last, rounds := make(map[seat]int), make(map[seat]int)
	accepted, irregular := make(map[seat]bool), make(map[seat]bool)
	for i, h := range o.heads {
		s := seat{h.id.session, h.sender}
		switch {
		case irregular[s] || h.shape.number < rounds[s]:
			irregular[s] = true
		case receipts[h.subject] != nil:
			accepted[s] = true
		case h.shape.kind == schema.Vote:
			irregular[s] = !o.isSeconded(h)
		default:
			_, irregular[s] = last[s]
			last[s] = i
		}
		rounds[s] = h.shape.number
	}
	maps.DeleteFunc(last, func(s seat, _ int) bool { return irregular[s] || !accepted[s] })
	return last
}

// isSeconded reports whether another member has cast the same vote as h.
func (o *Order) isSeconded(h head) bool {
	return slices.ContainsFunc(o.rounds[h.id].votes, func(v vote) bool {
		return o.heads[v.head].sender != h.sender && o.heads[v.head].shape == h.shape
	})
}

// shape holds the properties in which two honest members' heads or votes can agree.
type shape struct {
	kind                  schema.Kind
	protocol              uint8
	paged                 bool
	number                int // round number
	parts, broadcast, own int // number of listed parts: in total, for all, and for the sender
	absent                string
}

func shapeOf(e schema.Event) shape {
	h := e.Head
	return shape{
		kind: h.Kind, protocol: h.Protocol, paged: h.First > 0 || h.Before != [32]byte{}, number: e.Slot.Round,
		parts: len(h.Parts), broadcast: len(h.For(schema.All)), own: len(h.For(e.Slot.From)),
		absent: strings.Join(h.Absent, ","),
	}
}

// Withholds reports whether the session of a head generates a key. A sender can then withhold a
// broadcast until all heads of the round have arrived, and the session may end first.
func Withholds(e schema.Event) bool {
	return e.Slot.Proto == schema.Keygen || schema.ProtocolFeatures(e.Head.Protocol).OwnKey
}

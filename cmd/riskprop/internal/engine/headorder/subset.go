package headorder

import (
	"slices"

	"riskprop/schema"
)

// proposal is an offer to begin an attempt without some members.
type proposal struct {
	session string
	absent  schema.Members
}

// propose records sender's proposal to exclude members, if e contains one that sender has not made
// before. It must be called before the head containing e is appended to o.heads.
func (o *Order) propose(sender string, e *schema.MonthEvent) {
	if e.Absent == 0 {
		return
	}
	p := proposal{e.Session, e.Absent}
	if o.proposals[p] == nil {
		o.proposals[p] = make(map[string]int)
	}
	if _, twice := o.proposals[p][sender]; !twice {
		o.proposals[p][sender] = len(o.heads)
	}
}

// excludeAbsent finds attempts that a majority began without some members. It returns a map from
// each such attempt's first round to the proposal heads that must precede that round. It also moves
// excluded banks from o.members to o.absent, since they may still have written heads.
func (o *Order) excludeAbsent() map[roundID][]int {
	before := make(map[roundID][]int)
	o.absent = make(map[string][]string)
	for p, signers := range o.proposals {
		for _, roster := range o.rosters {
			var members []schema.Member
			var events []int
			for i, name := range roster.Names() {
				if event, signed := signers[name]; signed && !p.absent.Has(i) {
					members = append(members, roster.Member(i))
					events = append(events, event)
				}
			}
			if len(members)+p.absent.Len() != roster.Len() || len(members) <= p.absent.Len() {
				continue
			}
			if first, names := o.begunBy(p.session, members); names != nil {
				o.members[first.session] = names
				o.absent[first.session] = append(o.absent[first.session], p.absent.Names(roster.Names())...)
				before[first] = events
			}
		}
	}
	return before
}

// begunBy checks that each of members signed a first-round head for session, with exactly these
// members as the roster. If so, it returns the round's id and the members' names. Otherwise it
// returns zero values.
func (o *Order) begunBy(session string, members []schema.Member) (roundID, []string) {
	roster, err := schema.NewRoster(members)
	if err != nil {
		return roundID{}, nil
	}
	id := roundID{schema.Prefix(session, schema.Propagate), schema.InitialTranscript(schema.Propagate, session, roster)}
	for _, member := range members {
		if r := o.rounds[id]; r == nil || r.heads[member.Name] == (regularHead{}) {
			return roundID{}, nil
		}
	}
	return id, roster.Names()
}

func (o *Order) isLeftOut(head int) bool {
	h := o.heads[head]
	return slices.Contains(o.absent[h.id.session], h.sender)
}

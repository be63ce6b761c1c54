package audit

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party"
	"riskprop/party/human"
	"riskprop/schema"
)

// Stage is a round, or successive rounds of one kind, such as the search for a key.
type Stage struct {
	Phase       string
	First, Last int    // numbers of its rounds
	Name        string // of its round; such as scores.* for several
	Summary     string // what is sent
	Bytes       int64  // of the heads that count, and of the parts that they list

	members []string
	sent    map[route]int64 // bytes of parts
}

// route is a sender and a recipient, which may be schema.All.
type route struct{ from, to string }

// newStage begins a stage with a round.
func newStage(members []string, round int, plan party.Plan) Stage {
	return Stage{Phase: plan.Phase, First: round, Last: round, Name: plan.Name, Summary: plan.About.Summary,
		members: members, sent: make(map[route]int64)}
}

// continuesWith reports whether a round is of the stage's kind.
func (s *Stage) continuesWith(plan party.Plan) bool {
	return plan.Phase == s.Phase && plan.About.Summary == s.Summary
}

// extend adds such a round. Only a search repeats rounds of different names.
func (s *Stage) extend(round int, name string) {
	s.Last = round
	kind, _, _ := strings.Cut(name, ".")
	if strings.HasPrefix(s.Name, kind+".") {
		s.Name = kind + ".*"
	} else {
		s.Name = "search"
	}
}

// count adds a head or a page.
func (s *Stage) count(event schema.Event) {
	s.Bytes += int64(len(event.Raw))
	for _, ref := range event.Head.Parts {
		s.Bytes += int64(ref.Size)
		s.sent[route{event.Slot.From, ref.To}] += int64(ref.Size)
	}
}

// Rounds returns the number of the round, or the first and the last one.
func (s Stage) Rounds() string {
	if s.First == s.Last {
		return fmt.Sprint(s.First)
	}
	return fmt.Sprintf("%d-%d", s.First, s.Last)
}

// Route says in a few words who sent to whom, such as "each → all" for broadcasts, or "bob → each"
// for sealed messages. It leaves out what members send themselves.
func (s Stage) Route() string {
	var senders []string
	var public, sealed bool
	complete := true // whoever sent a sealed message sent one to every other member
	for _, from := range s.members {
		others := 0
		for _, to := range s.members {
			if to != from && s.sent[route{from, to}] > 0 {
				others++
			}
		}
		broadcast := s.sent[route{from, schema.All}] > 0
		if broadcast || others > 0 {
			senders = append(senders, from)
		}
		public = public || broadcast
		sealed = sealed || others > 0
		complete = complete && (others == 0 || others == len(s.members)-1)
	}
	var recipients []string
	switch {
	case sealed && complete:
		recipients = append(recipients, "each")
	case sealed:
		recipients = append(recipients, "some")
	}
	if public {
		recipients = append(recipients, schema.All)
	}
	switch {
	case s.Bytes == 0:
		return "nothing"
	case recipients == nil:
		return "only heads"
	}
	return s.senderNames(senders) + " → " + strings.Join(recipients, ", ")
}

// senderNames names some of the members, or counts them if that takes much room.
func (s Stage) senderNames(senders []string) string {
	const maxNames = 16 // characters
	switch {
	case slices.Equal(senders, s.members):
		return "each"
	case len(senders) <= 2 && len(strings.Join(senders, ", ")) <= maxNames:
		return strings.Join(senders, ", ")
	}
	return human.Count(len(senders), "bank")
}

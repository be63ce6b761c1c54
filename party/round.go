package party

import (
	"iter"

	"riskprop/schema"
)

// Round is one step of a protocol, the same for all members. Its methods do not change it.
type Round interface {
	// Plan returns who sends what to whom. Every member signs a head, even if it sends no message.
	Plan() Plan
	// Send yields the messages of this party in chunks of any size. The elements of one message
	// come in order.
	Send(*Secrets) iter.Seq2[Chunk, error]
	// Verify checks one whole message, whose size is as planned. An error is the sender's fault.
	Verify(Message, []byte) error
	// Next returns the next round, made of the messages that this party can read. It computes only
	// what the plan of that round depends on. An error is nobody's fault, unless it is a [Fault].
	// In a round that is decided by votes Next may be called several times, with different absent
	// members.
	Next(Inbox) (Round, error)
}

// Collector takes over the messages of a round part by part, in place of the machine, which would
// keep them until the round is complete. That saves memory where they are large. Its content counts
// only when all parts are there; then Next gets it with its Inbox.
type Collector interface {
	// Add takes elements of a message, the first of which has the number first. They are within the
	// plan. An element may come more than once, and with another value if its sender has broken the
	// rules: the last one counts. An error is the sender's fault.
	Add(message Message, first int, data []byte) error
}

// Releaser is a Round with data that only Send needs.
type Releaser interface {
	Round
	// Release returns the round without these data. The machine calls it when this party's head is
	// on the log: Send is not called again.
	Release() Round
}

// Plan describes a round. Nothing is awaited from excluded members, whatever is planned for them.
type Plan struct {
	Name     string
	Final    bool // the session has ended with a result, which the round holds
	Messages []Message
	Collect  func() Collector // makes a collector for all messages but whole ones, which alone are verified; nil: none

	// Majority is set if the session can go on without some members from this round on, as long as
	// a majority of the roster is left. Votes decide who they are. All messages of such a round
	// should be broadcasts, or messages to their own sender, and it has no collector: an error in a
	// message to another member can be seen by that member alone, for whom the session ends.
	Majority bool

	// Protocol is that of the session; 0 means schema.Protocol. Only the first round's counts.
	Protocol uint8

	// For people who follow or measure a session.
	About   About
	Phase   string   // what the round is part of
	Attempt int      // the attempt that the round belongs to, from 1; 0 if it belongs to none
	Search  bool     // more attempts may be needed: it is not known how many rounds come before Rest
	Rest    []string // names of the rounds that follow, if all goes well

	hybrid bool // the keys of a party change after this round; see Hybrid
}

// About describes a kind of round in plain words. The text may change between releases.
type About struct {
	Summary string // what is sent, in a few words; successive rounds with the same one are shown folded
	Purpose string // what the round does, in a sentence

	// What the messages hold: broadcasts, those to other members, and those of a party to itself.
	Public, Sealed, Own string
}

// Content says what a message holds, by the names of its sender and its recipient.
func (a About) Content(from, to string) string {
	switch to {
	case schema.All:
		return a.Public
	case from:
		return a.Own
	}
	return a.Sealed
}

// Rounds returns how many rounds the session will have if this is the plan of round number n, or 0 if
// that is not known.
func (p Plan) Rounds(n int) int {
	if p.Search {
		return 0
	}
	return n + 1 + len(p.Rest)
}

// Message is what one member sends to another, or to all, in a round: a list of elements of one
// width.
type Message struct {
	From, To int // indices in the roster; To may be Everybody
	Width    int // bytes of an element
	Min, Max int // number of elements

	// Withheld is set for a broadcast whose parts are written when all heads of the round are on
	// the log. The heads hold the digests of the parts. So every sender has to choose what it sends
	// before it knows what the others send. The round must not be a [Releaser].
	Withheld bool
	// Fresh is set for a message of a party to itself with new random data, which another copy of
	// the party would choose differently. What the log holds counts: [Secrets.Restored] returns it.
	Fresh bool
	// Pinned is like Fresh for the first part alone, which has a setting that a restart could change.
	// The other parts do not depend on it, and so are written concurrently.
	Pinned bool
	// Whole keeps a message from the round's [Collector]: it is verified, and is in the [Inbox].
	// Set it for a party's own message in round 0, or the later randomness does not depend on it.
	Whole bool
}

// Everybody is the recipient of a broadcast.
const Everybody = -1

// Chunk is any number of whole elements of the message to one recipient. The round does not change
// the data later.
type Chunk struct {
	To   int // index in the roster, or Everybody
	Data []byte
}

// Inbox holds the messages of a complete round that a party can read, by sender.
type Inbox struct {
	Self       int       // index of this party, or -1 for an auditor
	Transcript [32]byte  // over the rounds before this one
	Absent     Set       // members without which the session goes on: they have no message
	Lost       Set       // absent members that have signed another view of the log, which may have lost their heads
	Left       []error   // why some of these have left: a [Blame], an [Aborted], or an error that wraps [ErrSplit]
	Broadcast  [][]byte  // messages to all
	Private    [][]byte  // messages to this party, its own included
	Collected  Collector // the plan's collector, if any; Broadcast and Private have only whole messages then
}

// EachToEach plans the same kind of message from each of the first senders to every member.
func EachToEach(members, senders, width, count int) []Message {
	var messages []Message
	for from := range senders {
		for to := range members {
			messages = append(messages, Message{From: from, To: to, Width: width, Min: count, Max: count})
		}
	}
	return messages
}

// EachToAll plans the same kind of broadcast from every member.
func EachToAll(members, width, count int) []Message {
	messages := make([]Message, members)
	for from := range messages {
		messages[from] = Message{From: from, To: Everybody, Width: width, Min: count, Max: count}
	}
	return messages
}

// recipient returns the name of a recipient, as slots and refs have it.
func recipient(roster *schema.Roster, to int) string {
	if to == Everybody {
		return schema.All
	}
	return roster.Member(to).Name
}

// Ended is what the final rounds of all protocols have in common.
type Ended struct{}

// Plan says that the session has ended.
func (Ended) Plan() Plan { return Plan{Name: "done", Final: true} }

// Send yields nothing.
func (Ended) Send(*Secrets) iter.Seq2[Chunk, error] { return func(func(Chunk, error) bool) {} }

// Verify panics: no machine calls it after the end.
func (Ended) Verify(Message, []byte) error { panic("party: the session has ended") }

// Next panics: no machine calls it after the end.
func (Ended) Next(Inbox) (Round, error) { panic("party: the session has ended") }

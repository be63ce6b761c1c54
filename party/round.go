package party

import (
	"iter"

	"riskprop/schema"
)

// Round is one step of a protocol, common to all members. Its methods must not modify the receiver.
type Round interface {
	// Plan returns who sends what to whom. Every member signs a head, even if it sends no message.
	Plan() Plan
	// Send yields this party's messages in chunks of any size. Each message's elements must be
	// yielded in order.
	Send(*Secrets) iter.Seq2[Chunk, error]
	// Verify checks a complete message whose size already matches the plan. An error is blamed on
	// the sender.
	Verify(Message, []byte) error
	// Next builds the next round from the messages this party can read. It does only the work
	// needed to plan that round. An error blames nobody unless it is a [Fault]. In a round decided
	// by votes, Next may be called several times with different absent members.
	Next(Inbox) (Round, error)
}

// Collector consumes a round's messages part by part, so that the machine need not buffer large
// messages until the round ends. Its contents are valid only once all parts have arrived, when it
// is passed to [Round.Next] in the [Inbox].
type Collector interface {
	// Add receives consecutive elements of message, starting at index first. The indices are below
	// message.Max. An element may be delivered more than once, and a misbehaving sender may give it
	// different values. The last value wins. An error is blamed on the sender.
	Add(message Message, first int, data []byte) error
}

// Releaser is a Round that can free memory once this party has sent its messages.
type Releaser interface {
	Round
	// Release returns the round without the data that only Send needs. The machine calls Release
	// once this party's head is on the log. It does not call Send afterwards, except from
	// [Machine.VerifyOwn] in round 0.
	Release() Round
}

// Plan describes a round. The machine does not wait for excluded members, even if the plan lists
// messages from them.
type Plan struct {
	Name     string
	Final    bool // whether the session is finished and this round holds its result
	Messages []Message
	// Collect, if non-nil, creates a Collector for all messages not marked Whole. Collected
	// messages bypass Round.Verify. An auditor ignores Collect.
	Collect func() Collector

	// Majority indicates that the round needs only a majority of the roster. Votes decide who is
	// omitted, and later rounds must also be able to continue without those members. A majority
	// round has no collector. It should not contain private messages between members, because an
	// invalid one would end the session for its recipient, and no other member could see why.
	Majority bool

	// Protocol is the session's protocol version; 0 means schema.Protocol4. It is read only from
	// the first round's plan.
	Protocol uint8

	// The following fields describe the session's progress, mainly for reports and measurements.
	// Packages riskprop, session and audit also rely on Phase and Rest to find the first round that
	// sends scores.
	About   About
	Phase   string   // name of the protocol phase that contains the round
	Attempt int      // number of attempts so far to find a modulus; 0 outside key generation
	Search  bool     // whether an unknown number of rounds may come between this one and Rest
	Rest    []string // names of the rounds that follow, if all goes well

	hybrid bool // whether the party's keys change after this round; see Hybrid
}

// About describes a kind of round in plain words. The text may change between releases.
type About struct {
	Summary string // short label for the data sent; reports merge consecutive rounds with the same label
	Purpose string // what the round does, in a sentence

	// Public, Sealed and Own describe the contents of broadcasts, messages to other members and a
	// party's messages to itself, respectively.
	Public, Sealed, Own string
}

// Content returns the description of a message, given the names of its sender and recipient.
func (a About) Content(from, to string) string {
	switch to {
	case schema.All:
		return a.Public
	case from:
		return a.Own
	}
	return a.Sealed
}

// Rounds returns the session's total number of rounds, given that p is the plan for round n. It
// returns 0 if the total is unknown.
func (p Plan) Rounds(n int) int {
	if p.Search {
		return 0
	}
	return n + 1 + len(p.Rest)
}

// Message describes a list of fixed-width elements that one member sends to another, or to all, in
// a round.
type Message struct {
	From, To int // indices in the roster; To may be Everybody
	Width    int // element size in bytes
	Min, Max int // inclusive bounds on the number of elements

	// Withheld marks a broadcast whose parts are written only after all the round's heads are on
	// the log. Heads contain the parts' digests, so each sender commits to its message before
	// seeing the others. A part names its sender (see [schema.Features.BoundParts]), so a cheat
	// cannot commit to a copy of another member's part. The round must not be a [Releaser].
	Withheld bool
	// Fresh marks a party's message to itself that contains new random data, which another instance
	// of the party could not reproduce. The copy on the log takes precedence and is returned by
	// [Secrets.Restored].
	Fresh bool
	// Pinned marks a message whose first part holds a configuration value that could change across
	// a restart. As with Fresh, a copy of that part on the log takes precedence. The remaining
	// parts do not depend on the value, so they can be written in parallel.
	Pinned bool
	// Whole makes the message bypass the round's [Collector], so that it is verified and delivered
	// in the [Inbox]. If round 0 has a collector, set Whole on a party's message to itself: the
	// machine takes that message from the Inbox to seed the party's later randomness.
	Whole bool
}

// Everybody is the recipient of a broadcast.
const Everybody = -1

// Chunk holds any number of complete elements of the message to one recipient. The round must not
// modify Data after yielding it.
type Chunk struct {
	To   int // index in the roster, or Everybody
	Data []byte
}

// Inbox holds the messages a party can read from a completed round, indexed by sender.
type Inbox struct {
	Self       int      // index of this party, or -1 for an auditor
	Transcript [32]byte // hash chain over all earlier rounds
	Absent     Set      // members omitted from this round; their messages are nil
	// Lost is the set of members that have no head in this round and were dropped during it because
	// of [ErrSplit]. The log may have lost their heads.
	Lost      Set
	Left      []error   // one error per member that has left, such as a [Blame], an [Aborted] or [ErrSplit]
	Broadcast [][]byte  // messages to all
	Private   [][]byte  // messages to this party, its own included
	Collected Collector // the plan's collector; if set, Broadcast and Private hold only messages marked Whole
}

// EachToEach plans a message from each of the members 0 to senders-1 to every member, including the
// sender itself. Each message has count elements of width bytes.
func EachToEach(members, senders, width, count int) []Message {
	var messages []Message
	for from := range senders {
		for to := range members {
			messages = append(messages, Message{From: from, To: to, Width: width, Min: count, Max: count})
		}
	}
	return messages
}

// EachToAll plans one broadcast per member, each with count elements of width bytes.
func EachToAll(members, width, count int) []Message {
	messages := make([]Message, members)
	for from := range messages {
		messages[from] = Message{From: from, To: Everybody, Width: width, Min: count, Max: count}
	}
	return messages
}

// recipient converts a roster index, or Everybody, to the name used in slots and refs.
func recipient(roster *schema.Roster, to int) string {
	if to == Everybody {
		return schema.All
	}
	return roster.Member(to).Name
}

// Ended implements [Round] for a finished session. Protocols embed it in their final round.
type Ended struct{}

// Plan returns a plan with Final set.
func (Ended) Plan() Plan { return Plan{Name: "done", Final: true} }

// Send yields nothing.
func (Ended) Send(*Secrets) iter.Seq2[Chunk, error] { return func(func(Chunk, error) bool) {} }

// Verify panics. A machine never calls it on a finished session.
func (Ended) Verify(Message, []byte) error { panic("party: the session has ended") }

// Next panics. A machine never calls it on a finished session.
func (Ended) Next(Inbox) (Round, error) { panic("party: the session has ended") }

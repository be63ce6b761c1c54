package party_test

import (
	"fmt"
	"iter"
	"log"
	"slices"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// Three parties add up their numbers in a protocol of one round. They take turns on a log in
// memory. The example omits restarts, votes and aborts, which package node handles.
func ExampleMachine() {
	roster, identities, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		log.Fatal(err)
	}
	// A subject must name one of riskprop's two protocols, so the example borrows a name.
	session := party.Session{Proto: schema.Propagate, ID: "example", Roster: roster}
	shared := partytest.NewLog(roster) // no replay: only tests can use replaytest.NewLog, which audits the log
	var drivers []*driver
	for i, number := range []byte{3, 4, 5} {
		input := [32]byte{number} // a real party passes the digest of its data
		machine, err := party.NewMachine(session, identities[i], input, sumRound{roster.Len(), number})
		if err != nil {
			log.Fatal(err)
		}
		drivers = append(drivers, &driver{machine: machine, log: shared})
	}
	for len(drivers) > 0 {
		for _, d := range drivers {
			if err := d.step(); err != nil {
				log.Fatal(err)
			}
		}
		drivers = slices.DeleteFunc(drivers, func(d *driver) bool { return d.machine.Done() })
	}
	// Output:
	// alice appends risk.example.propagate.0.all.alice.0
	// alice appends risk.example.propagate.0.all.alice.head
	// bob appends risk.example.propagate.0.all.bob.0
	// bob appends risk.example.propagate.0.all.bob.head
	// charlie appends risk.example.propagate.0.all.charlie.0
	// charlie appends risk.example.propagate.0.all.charlie.head
	// alice has the sum 12
	// bob has the sum 12
	// charlie has the sum 12
}

// driver connects one party's machine to the log.
type driver struct {
	machine *party.Machine
	log     *partytest.Log
	applied int // number of heads applied so far
}

// step applies the new heads, and then sends the party's messages or reports its result.
func (d *driver) step() error {
	for _, subject := range d.log.Heads[d.applied:] {
		if err := d.apply(subject); err != nil {
			return err
		}
		d.applied++
		for d.machine.HeadsComplete() { // the round's parts must be applied before the next head
			if err := d.performEffects(); err != nil {
				return err
			}
		}
	}
	return d.performEffects()
}

// apply passes the record stored under subject to the machine.
func (d *driver) apply(subject string) error {
	event, err := schema.Open(subject, d.log.Records[subject], d.machine.Session().Roster)
	if err != nil {
		return err
	}
	return d.machine.Apply(event)
}

func (d *driver) performEffects() error {
	for effect, err := range d.machine.Ready() {
		if err != nil {
			return err
		}
		switch effect.Op {
		case party.Append:
			fmt.Println(d.machine.Self(), "appends", effect.Slot.Subject())
			err = d.log.Append(effect)
		case party.Fetch:
			err = d.apply(effect.Slot.Subject())
		case party.Lookup: // finds nothing unless the party has restarted
		case party.Finish:
			fmt.Println(d.machine.Self(), "has the sum", d.machine.Round().(sumResult).sum)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sumRound is a round in which every member broadcasts one byte.
type sumRound struct {
	members int
	number  byte
}

func (r sumRound) Plan() party.Plan {
	return party.Plan{Name: "sum", Messages: party.EachToAll(r.members, 1, 1)}
}

func (r sumRound) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		yield(party.Chunk{To: party.Everybody, Data: []byte{r.number}}, nil)
	}
}

// Verify accepts any byte. The machine has already checked the size against the plan.
func (sumRound) Verify(party.Message, []byte) error { return nil }

func (sumRound) Next(inbox party.Inbox) (party.Round, error) {
	var result sumResult
	for _, message := range inbox.Broadcast {
		result.sum += int(message[0])
	}
	return result, nil
}

// sumResult is the final round.
type sumResult struct {
	party.Ended
	sum int
}

package party

import "fmt"

// State is where a machine stands, for people who follow a session. It has no secret.
type State struct {
	Round      int      `json:"round"`
	Name       string   `json:"name"`            // of the round
	Heads      []string `json:"heads,omitempty"` // members whose head the round has
	Votes      []string `json:"votes,omitempty"` // members that have voted to complete it
	Waiting    []string `json:"waiting,omitempty"`
	Unread     int      `json:"unread_parts"` // that the heads list, and this reader can read
	Transcript string   `json:"transcript"`   // the hash over the rounds before, in hex
}

// State returns where the machine stands.
func (m *Machine) State() State {
	var signed, voted Set
	for member, vote := range m.heads.votes {
		if m.hasHead(member) {
			signed |= SetOf(member)
		}
		if vote.count > 0 {
			voted |= SetOf(member)
		}
	}
	return State{
		Round: m.number, Name: m.plan.Name, Heads: m.names(signed), Votes: m.names(voted), Waiting: m.Waiting(),
		Unread: len(m.unfetched), Transcript: fmt.Sprintf("%x", m.heads.transcript),
	}
}

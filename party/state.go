package party

import "fmt"

// State is a snapshot of a machine's progress, for monitoring. It contains no secrets.
type State struct {
	Round      int      `json:"round"`
	Name       string   `json:"name"`            // name of the current round
	Heads      []string `json:"heads,omitempty"` // members whose head has arrived in this round
	Votes      []string `json:"votes,omitempty"` // members that have voted in this round
	Waiting    []string `json:"waiting,omitempty"`
	Unread     int      `json:"unread_parts"` // number of listed parts this machine has yet to read
	Transcript string   `json:"transcript"`   // hash chain over all earlier rounds, in hex
}

// State returns a snapshot of the machine's progress.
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

package propagate

import (
	"fmt"
	"slices"

	"riskprop/party"
	"riskprop/schema"
)

// The phases of a propagation, as the plans of its rounds name them. A party computes the scores of
// a step at the beginning of the next round. So the first round of scores only encrypts, and the
// last update belongs to the packing.
const (
	Setup      = "setup"
	Encryption = "encryption"
	Scores     = "scores"
	Packing    = "packing"
	Comparison = "comparison" // with alert_share: from mask to the last bit of the circuit
	Opening    = "opening"
)

// PhasePurpose says in plain words what the banks do in a phase, which may be schema.Keygen.
func PhasePurpose(phase string) string {
	return map[string]string{
		Setup:         "the banks agree on terms and match payments",
		schema.Keygen: "the banks create a key that none holds alone",
		Encryption:    "each bank encrypts its scores",
		Scores:        "the encrypted scores spread along the payments",
		Packing:       "each bank packs its encrypted final scores",
		Comparison:    "the banks compare the encrypted scores",
		Opening:       "each bank gets its own results, and no others",
	}[phase]
}

// Phases returns the phases of a session in their order.
func Phases(m schema.PropagateManifest) []string {
	switch {
	case alerting(m):
		return []string{Setup, schema.Keygen, Encryption, Scores, Packing, Comparison, Opening}
	case m.OwnKey():
		return []string{Setup, schema.Keygen, Encryption, Scores, Packing, Opening}
	}
	return []string{Setup, Encryption, Scores, Packing, Opening}
}

// PackingRound returns the number of the round in which members publish their final scores for
// opening, in protocols 4 and 5.
func PackingRound(m schema.PropagateManifest) int {
	return EncryptionRound(m) + int(m.Periods)*m.Iterations()
}

// EncryptionRound returns the number of the first round of scores, in protocols 4 and 5. In protocol
// 6 it depends on how long the search for a key takes.
func EncryptionRound(m schema.PropagateManifest) int { return len(firstRounds(m)) }

// firstRounds are the rounds before the first scores in protocols 4 and 5.
func firstRounds(m schema.PropagateManifest) []string {
	if reconciles(m) {
		return []string{"agree", "accept"}
	}
	return []string{"agree"}
}

// setupPlan returns the plan of a round before the first scores, without its messages.
func (s *setup) setupPlan(name string, about party.About) party.Plan {
	plan := party.Plan{Name: name, About: about, Phase: Setup, Search: s.Manifest.OwnKey(), Rest: s.roundsFrom(0)}
	if !plan.Search {
		plan.Rest = append(after(firstRounds(s.Manifest), name), plan.Rest...)
	}
	return plan
}

// exactly returns the plan of a message with a known number of elements.
func exactly(from, to, width, count int) party.Message {
	return party.Message{From: from, To: to, Width: width, Min: count, Max: count}
}

// lastRounds are the rounds after the last scores, if no member is missing. One round of flags stands
// for as many as it takes.
func (s *setup) lastRounds() []string {
	if !alerting(s.Manifest) {
		return []string{"final", "open"}
	}
	names := []string{"final", "mask", "open", "deal"}
	for bit := range s.bits() {
		names = append(names, addName(bit))
	}
	return append(names, "flags.1", "release")
}

// roundsAfter returns the rounds that follow one of the last.
func (s *setup) roundsAfter(name string) []string { return after(s.lastRounds(), name) }

func after(names []string, name string) []string { return names[slices.Index(names, name)+1:] }

// roundsFrom returns the rounds of scores from a step on, and those after them.
func (s *setup) roundsFrom(step int) []string {
	var names []string
	for iterations := s.Manifest.Iterations(); step < s.packing.Steps; step++ {
		names = append(names, fmt.Sprintf("scores.%d.%d", step/iterations, step%iterations))
	}
	return append(names, s.lastRounds()...)
}

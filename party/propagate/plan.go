package propagate

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party"
	"riskprop/schema"
)

// Phases of a propagation, as used in [party.Plan]. Each step's update is computed at the start of
// the following round, so the first scores round only encrypts, and the last update falls in
// Packing.
const (
	Setup      = "setup"
	Encryption = "encryption"
	Scores     = "scores"
	Packing    = "packing"
	Comparison = "comparison" // the rounds from mask to rank in a session with alert_share
	Opening    = "opening"
)

// PhasePurpose returns a plain-language description of a propagation phase or of [schema.Keygen].
func PhasePurpose(phase string) string {
	return map[string]string{
		Setup:         "the banks agree on terms and match payments",
		schema.Keygen: "the banks create a key, and each gets a share of it",
		Encryption:    "each bank encrypts its scores",
		Scores:        "the encrypted scores spread along the payments",
		Packing:       "each bank packs its encrypted final scores",
		Comparison:    "the banks compare the encrypted scores",
		Opening:       "each bank gets its own results",
	}[phase]
}

// Phases returns the session's phases in order.
func Phases(m schema.PropagateManifest) []string {
	switch {
	case opensOnlyAlerts(m):
		return []string{Setup, schema.Keygen, Encryption, Scores, Packing, Comparison, Opening}
	case !m.OwnKey():
		return []string{Setup, Encryption, Scores, Packing, Opening}
	}
	return []string{Setup, schema.Keygen, Encryption, Scores, Packing, Opening}
}

// IsReplaced reports whether the next attempt replaces the propagation of m, which has ended with
// err. That requires a session that verifies its key, and a withdrawal before the first scores.
func IsReplaced(m *party.Machine, err error) bool {
	if !party.IsWithdrawal(err) || !schema.ProtocolFeatures(m.Protocol()).VerifiedKey {
		return false
	}
	phase := m.Round().Plan().Phase
	return phase == Setup || phase == schema.Keygen
}

// setupPlan returns the plan of a round in the Setup phase. The caller adds any messages.
func (s *setup) setupPlan(name string, about party.About) party.Plan {
	plan := party.Plan{Name: name, About: about, Phase: Setup, Search: s.Manifest.OwnKey(), Rest: s.roundsFrom(0)}
	if !plan.Search {
		plan.Rest = append(after(firstRounds(s.Manifest), name), plan.Rest...)
	}
	return plan
}

// fixedMessage returns the plan of a message with exactly count elements.
func fixedMessage(from, to, width, count int) party.Message {
	return party.Message{From: from, To: to, Width: width, Min: count, Max: count}
}

// lastRounds returns the names of the rounds after the last scores round, assuming no member is
// missing. The number of rounds that select the alerts varies, so only the first is listed.
func (s *setup) lastRounds() []string {
	if !opensOnlyAlerts(s.Manifest) {
		return []string{"final", "open"}
	}
	names := []string{"final", "mask"}
	if schema.VersionFeatures(s.Manifest.Version).ConfirmsMasks {
		names = append(names, "masked")
	}
	names = append(names, "open", "deal")
	for bit := range s.alertValueBits() {
		names = append(names, addName(bit))
	}
	if !ranks(s.Manifest) {
		return append(names, "flags.1", "release")
	}
	return append(names, rankName(1, 1), "release")
}

// roundsAfter returns the names that follow name in lastRounds.
func (s *setup) roundsAfter(name string) []string { return after(s.lastRounds(), name) }

func after(names []string, name string) []string { return names[slices.Index(names, name)+1:] }

// SendsScores reports whether the named round sends scores.
func SendsScores(round string) bool { return strings.HasPrefix(round, "scores.") }

// roundsFrom returns the names of all remaining rounds, starting with the scores round for step.
func (s *setup) roundsFrom(step int) []string {
	var names []string
	for iterations := s.Manifest.Iterations(); step < s.packing.Steps; step++ {
		names = append(names, fmt.Sprintf("scores.%d.%d", step/iterations, step%iterations))
	}
	return append(names, s.lastRounds()...)
}

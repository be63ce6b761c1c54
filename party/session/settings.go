package session

import (
	"fmt"

	"riskprop/party/human"
	"riskprop/schema"
)

// Settings returns a sentence describing a propagation's method and disclosure limits. It returns
// "" for a key generation, and for the "flow" method if no minimum amount, noise or alert share is
// set.
func (s *Description) Settings() string {
	m := s.Propagate
	plainFlow := !m.Neighbourhood && m.MinAmount == 0 && m.Noise == 0 && m.AlertShare == 0
	if s.Proto != schema.Propagate || plainFlow {
		return ""
	}
	value := make(map[string]string)
	for _, field := range m.Fields() {
		value[field.Name] = field.Value
	}
	text := fmt.Sprintf("Method %s, %s", m.Method(), human.Iterations(m.Iterations(), int(m.Periods)))
	add := func(applies bool, field, format string) {
		if applies {
			text += "; " + fmt.Sprintf(format, value[field])
		}
	}
	add(m.MinAmount > 0, "min_amount", "edges below %s are excluded")
	add(m.Noise > 0, "noise", "each bank must add noise of σ = %s to the scores that it sends")
	add(m.OpenShare > 0, "open_share", "each bank may get joint scores for a share of %s of its accounts")
	add(m.AlertShare > 0, "alert_share", "each bank gets scores for at most a share of %s of its announced accounts")
	add(m.MinSources > 1, "min_sources", "scores with fewer than %s foreign sources must be withheld")
	return text + "."
}

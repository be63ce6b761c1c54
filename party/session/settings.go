package session

import (
	"fmt"
	"strings"

	"riskprop/party/human"
	"riskprop/schema"
)

// Settings names the method of a propagation and its limits on disclosure, in a sentence. It is
// empty for a key generation, and for the method flow without such limits.
func (s *Description) Settings() string {
	m := s.Propagate
	if s.Proto != schema.Propagate || !m.Neighbourhood && m.MinAmount == 0 && m.Noise == 0 && m.AlertShare == 0 {
		return ""
	}
	value := make(map[string]string)
	for _, field := range m.Fields() {
		value[field.Name] = field.Value
	}
	list := []string{fmt.Sprintf("Method %s, %s", m.Method(), human.Iterations(m.Iterations(), int(m.Periods)))}
	if m.MinAmount > 0 {
		list = append(list, "edges below "+value["min_amount"]+" are left out")
	}
	if m.Noise > 0 {
		list = append(list, "each bank is to add noise of σ = "+value["noise"]+" to the scores that it sends")
	}
	if m.OpenShare > 0 {
		list = append(list, "each bank may have a share of "+value["open_share"]+" of its accounts opened")
	}
	if m.AlertShare > 0 {
		list = append(list, "each bank gets scores for at most a share of "+value["alert_share"]+" of its accounts")
	}
	if m.MinSources > 1 {
		list = append(list, "scores with fewer than "+value["min_sources"]+" foreign sources are to be withheld")
	}
	return strings.Join(list, "; ") + "."
}

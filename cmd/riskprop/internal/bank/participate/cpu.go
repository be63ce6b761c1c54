package participate

import (
	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/party/node"
)

// cpuHook adds cpu_seconds, the process's CPU time since the session began, to the log line of each
// completed round. Before the session, the party may replay a key generation to recover its key
// share. The field is omitted for those rounds.
type cpuHook struct{ before *float64 }

// start records the CPU time at the start of the session. Later calls do nothing.
func (h *cpuHook) start() {
	if h.before == nil {
		h.before = new(usage.CPU())
	}
}

// Run implements zerolog.Hook.
func (h *cpuHook) Run(e *zerolog.Event, _ zerolog.Level, message string) {
	if message == node.RoundComplete && h.before != nil {
		e.Float64("cpu_seconds", usage.CPU()-*h.before)
	}
}

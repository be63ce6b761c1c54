package participate

import (
	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/party/node"
)

// cpuHook adds cpu_seconds to the log line of each complete round: the CPU time of this process
// since the session began. Rounds that are replayed before, to recover the key, have none.
type cpuHook struct{ before *float64 }

// start notes the beginning of the session. Only the first call counts.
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

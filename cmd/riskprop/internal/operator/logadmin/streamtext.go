package logadmin

import (
	"fmt"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// sayCapacity prints an existing log's per-member quota and replica count.
func sayCapacity(u *ui.UI, log jet.LogConfig, states []jet.StreamState) {
	if quota := quotaOf(log, states); quota > 0 {
		u.Say("Each member can store %s, on %s.", human.Size(quota), human.Count(states[0].Replicas, "server"))
	}
}

// warnOfStreams warns about streams that are nearly full or have missing or lagging replicas.
func warnOfStreams(u *ui.UI, states []jet.StreamState) {
	behind := 0
	for _, s := range states {
		if s.Behind > 0 {
			behind++
		}
		if s.AlmostFull() && s.Member == "" {
			u.Warn("the common stream is nearly full, and all members will stall when it fills up: %s",
				logspec.EnlargeCommon)
		} else if s.AlmostFull() {
			u.Warn("%s has used most of its quota, and will stall when it runs out: raise it with --quota, "+
				"or start a new log", s.Member)
		}
	}
	if behind > 0 {
		u.Warn("replicas are missing or behind for %d of %d streams: start any server that is down, "+
			"and let it catch up; until then, the log cannot tolerate another server failure", behind, len(states))
	}
}

// describe prints each member's storage usage, and the common stream's replica count and leader.
func describe(u *ui.UI, log jet.LogConfig, states []jet.StreamState) {
	byName := make(map[string]jet.StreamState)
	for _, s := range states {
		byName[s.Name] = s
	}
	for _, name := range log.Members {
		u.Say("%-12s heads: %s; parts: %s",
			name, formatUsage(byName[jet.HeadsStream(log.Name, name)]),
			formatUsage(byName[jet.PartsStream(log.Name, name)]))
	}
	if common, there := byName[log.Name]; there {
		u.Say("%-12s replicas: %d, led by %s", log.Name, common.Replicas, common.Leader)
	}
}

// formatUsage formats a stream's message count, size and quota.
func formatUsage(s jet.StreamState) string {
	text := fmt.Sprintf("%d, %s", s.Messages, human.Size(int64(s.Bytes)))
	if s.Quota > 0 {
		text += " of " + human.Size(s.Quota)
	}
	return text
}

package bench

import (
	"sync"
	"time"

	"riskprop/cmd/internal/cluster"
	"riskprop/party/propagate"
)

// phase describes a phase of a propagation.
type phase struct {
	label string // display name
	// accounts and edges count the passes that the phase makes over the accounts and the edges.
	accounts, edges int
}

// phases returns the phases of a propagation, keyed by name. updates is the number of iterations.
func phases(updates int) map[string]phase {
	return map[string]phase{
		propagate.Setup:      {"tags and edges", 1, 1},
		propagate.Encryption: {"first encryption", 1, 0},
		propagate.Scores:     {"scores", updates - 1, updates - 1},
		propagate.Packing:    {"last scores, packing", 1, 1},
		propagate.Comparison: {"comparison", 1, 0},
		propagate.Opening:    {"opening", 1, 0},
	}
}

// cost records the time and traffic used by one or more parties.
type cost struct {
	Seconds float64 `json:"seconds"` // wall-clock time
	CPU     float64 `json:"cpu_seconds"`
	Bytes   int64   `json:"bytes_written"` // bytes written to the log
}

func (c cost) plus(d cost) cost { return cost{c.Seconds + d.Seconds, c.CPU + d.CPU, c.Bytes + d.Bytes} }

// rounds collects the rounds of a session as parties complete them. It is safe for concurrent use.
type rounds struct {
	mu   sync.Mutex
	list []completion
}

// completion records that one party finished a round.
type completion struct {
	cluster.Round
	process string // identifies the process whose CPU time Round.CPU reports
	at      time.Time
}

// add records a round that a party has just completed.
func (r *rounds) add(process string, round cluster.Round) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = append(r.list, completion{round, process, time.Now()})
}

// costs returns the cost of each phase. The first round is timed from when the last party joined,
// and later rounds from when the last party completed the previous round.
func (r *rounds) costs() map[string]cost {
	r.mu.Lock()
	defer r.mu.Unlock()
	var last time.Time
	for _, c := range r.list {
		joined := c.at.Add(-time.Duration(c.Seconds * float64(time.Second)))
		if c.Round.Round == 0 && joined.After(last) {
			last = joined
		}
	}
	costs, used := make(map[string]cost), make(map[string]float64)
	for _, c := range r.list {
		costs[c.Phase] = costs[c.Phase].plus(cost{c.at.Sub(last).Seconds(), c.CPU - used[c.process], c.Bytes})
		last, used[c.process] = c.at, c.CPU
	}
	return costs
}

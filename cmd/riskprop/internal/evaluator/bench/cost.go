package bench

import (
	"sync"
	"time"

	"riskprop/cmd/internal/cluster"
	"riskprop/party/propagate"
)

// phase describes a phase of a propagation.
type phase struct {
	label string // for people
	// accounts and edges are how many times the phase handles every account and every edge.
	accounts, edges int
}

// phases describes the phases of a propagation that updates all scores a number of times, by name.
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

// cost is what all parties together have spent.
type cost struct {
	Seconds float64 `json:"seconds"` // by the clock
	CPU     float64 `json:"cpu_seconds"`
	Bytes   int64   `json:"bytes_written"` // to the log
}

func (c cost) plus(d cost) cost { return cost{c.Seconds + d.Seconds, c.CPU + d.CPU, c.Bytes + d.Bytes} }

// rounds collects the rounds of a session as parties complete them. It is safe for concurrent use.
type rounds struct {
	mu   sync.Mutex
	list []completion
}

// completion is the end of a round for one party.
type completion struct {
	cluster.Round
	process string // the process whose CPU time is in Round
	at      time.Time
}

// add adds a round that a party has just completed.
func (r *rounds) add(process string, round cluster.Round) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = append(r.list, completion{round, process, time.Now()})
}

// costs returns what each phase has cost. The first round begins when the last party has joined,
// and every other one when the last party has completed the one before.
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

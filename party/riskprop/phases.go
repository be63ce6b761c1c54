package riskprop

import (
	"cmp"
	"sync"
	"time"

	"riskprop/party/human"
	"riskprop/party/node"
	"riskprop/party/propagate"
)

// phaseLog logs a line whenever all parties in this process have finished a phase. It is safe for
// concurrent use.
type phaseLog struct {
	hooks   Hooks
	parties int
	details map[string]string // overrides the default description of a phase

	mu      sync.Mutex
	arrived map[int]int // number of parties that have begun each round, until all have begun it
	phase   string
	began   time.Time
	rounds  int
}

func newPhaseLog(hooks Hooks, parties int) *phaseLog {
	return &phaseLog{hooks: hooks, parties: parties, arrived: make(map[int]int)}
}

// observe handles an event from any party. It logs a phase once every party has finished it.
func (l *phaseLog) observe(e node.Event) {
	if e.Kind != node.Began {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.arrived[e.Round]++
	if l.arrived[e.Round] < l.parties {
		return
	}
	delete(l.arrived, e.Round)
	if e.Plan.Phase != l.phase { // Phase is empty at the end of a session
		l.endPhase()
		l.phase = e.Plan.Phase
		l.began = time.Now()
		l.rounds = 0
	}
	l.rounds++
}

func (l *phaseLog) endPhase() {
	if l.phase == "" {
		return
	}
	text := cmp.Or(l.details[l.phase], propagate.PhasePurpose(l.phase))
	l.hooks.Notify(Info, "  %-10s  %10s  %7s  %s",
		l.phase, human.Count(l.rounds, "round"), human.Duration(time.Since(l.began).Seconds()), text)
}

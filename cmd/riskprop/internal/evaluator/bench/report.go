package bench

import (
	"math"
	"runtime"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/crypto/modular"
	"riskprop/party/keygen"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Report is the JSON object of bench. Costs are those of all parties together: with the server if
// all run in one process, without it otherwise. Seconds are by the clock, unless the name says cpu.
type Report struct {
	Arithmetic string        `json:"arithmetic"` // code path of the arithmetic modulo N²
	Processors int           `json:"processors"` // available to a process
	Processes  bool          `json:"processes"`  // the server and every party are processes
	KeyBits    uint32        `json:"key_bits"`
	Parties    int           `json:"parties"`
	Threshold  uint32        `json:"threshold"`
	Iterations int           `json:"iterations"`
	Seed       uint64        `json:"seed"`
	Keygen     *keygenReport `json:"key_generation,omitempty"`
	Runs       []runReport   `json:"propagations,omitempty"`
	Month      *monthReport  `json:"month,omitempty"`  // of one bank
	Server     *serverUsage  `json:"server,omitempty"` // if it is a process
	Naive      *naiveReport  `json:"naive,omitempty"`  // against the last propagation
	Seconds    float64       `json:"seconds"`          // of the whole benchmark

	meanKey int // bytes that a party writes for an average key; only an estimate of protocol 6 sets it
}

// keygenReport is the cost of keys.
type keygenReport struct {
	Runs    []keygenRun `json:"runs"`
	Seconds *quartiles  `json:"quartiles,omitempty"` // of the seconds, if there are several keys
}

// keygenRun is the cost of one key.
type keygenRun struct {
	cost // of the rounds
	keygen.Stats
	Around *cost   `json:"start_and_end,omitempty"` // of the processes
	CPUAll float64 `json:"all_cpu_seconds"`         // from start to end
	Peaks  []int64 `json:"peak_bytes"`              // memory of every party, or of the process with all
}

// runReport is the cost of a propagation.
type runReport struct {
	Accounts   int           `json:"accounts"`
	Edges      int           `json:"edges"` // all transactions from one account to another are one edge
	Phases     []phaseReport `json:"phases"`
	Rounds     cost          `json:"total"`                   // of the phases
	Around     *cost         `json:"start_and_end,omitempty"` // of the processes, which read the key and write the scores
	CPUAll     float64       `json:"all_cpu_seconds"`         // from start to end
	Micros     float64       `json:"microseconds_per_account"`
	CPUMicros  float64       `json:"cpu_microseconds_per_account"`
	Peaks      []int64       `json:"peak_bytes"`             // memory of every party, or of the process with all
	PerAccount float64       `json:"peak_bytes_per_account"` // of all parties together
	MaxError   float64       `json:"max_error"`              // against the computation in the clear
}

// phaseReport is the cost of a phase of a propagation.
type phaseReport struct {
	Phase string `json:"phase"`
	label string
	cost
	Accounts float64 `json:"accounts_per_second,omitempty"` // every update of a score counts
	Edges    float64 `json:"edges_per_second,omitempty"`
}

// quartiles are the smallest and the largest of a list of numbers, and the three that cut it into
// quarters.
type quartiles struct {
	Min    float64 `json:"min"`
	Q1     float64 `json:"q1"`
	Median float64 `json:"median"`
	Q3     float64 `json:"q3"`
	Max    float64 `json:"max"`
}

// quartilesOf interpolates between the two numbers next to a quarter. The list must not be empty.
func quartilesOf(numbers []float64) quartiles {
	sorted := slices.Sorted(slices.Values(numbers))
	at := func(quarters int) float64 {
		place := float64(quarters) / 4 * float64(len(sorted)-1)
		below := int(place)
		above := min(below+1, len(sorted)-1)
		return sorted[below] + (place-float64(below))*(sorted[above]-sorted[below])
	}
	return quartiles{at(0), at(1), at(2), at(3), at(4)}
}

// newReport returns a report of what is known before the first session.
func newReport(o *Options, p *plan) *Report {
	return &Report{
		Arithmetic: modular.Path(), Processors: runtime.GOMAXPROCS(0),
		Processes: o.Processes || o.Only == onlyMonth,
		KeyBits:   o.KeyBits, Parties: len(p.banks), Threshold: p.terms.Keygen.Threshold,
		Iterations: len(p.terms.Delta), Seed: o.Seed,
	}
}

// addKey adds a key generation.
func (r *Report) addKey(m *measurement) *keygenRun {
	if r.Keygen == nil {
		r.Keygen = new(keygenReport)
	}
	k := r.Keygen
	k.Runs = append(k.Runs,
		keygenRun{cost: m.rounds(), Stats: m.search, Around: r.around(m), CPUAll: m.cpu, Peaks: m.peaks})
	if len(k.Runs) > 1 {
		var seconds []float64
		for _, run := range k.Runs {
			seconds = append(seconds, run.Seconds)
		}
		k.Seconds = new(quartilesOf(seconds))
	}
	return &k.Runs[len(k.Runs)-1]
}

// around returns what processes have cost outside the rounds; nil without processes.
func (r *Report) around(m *measurement) *cost {
	if !r.Processes {
		return nil
	}
	return &m.around
}

// addRun adds a propagation.
func (r *Report) addRun(m *measurement, in *folders.Input, manifest schema.PropagateManifest) *runReport {
	run := runReport{Accounts: in.Accounts(), Edges: in.Edges(),
		Rounds: m.rounds(), Around: r.around(m), CPUAll: m.cpu, Peaks: m.peaks}
	for _, name := range propagate.Phases(manifest) {
		if spent, ok := m.phases[name]; ok {
			p := phases(manifest.Iterations())[name]
			run.Phases = append(run.Phases, phaseReport{Phase: name, label: p.label, cost: spent,
				Accounts: perSecond(p.accounts*run.Accounts, spent.Seconds),
				Edges:    perSecond(p.edges*run.Edges, spent.Seconds)})
		}
	}
	accounts := float64(run.Accounts)
	run.Micros, run.CPUMicros = 1e6*run.Rounds.Seconds/accounts, 1e6*run.Rounds.CPU/accounts
	for _, peak := range run.Peaks {
		run.PerAccount += float64(peak) / accounts
	}
	r.Runs = append(r.Runs, run)
	return &r.Runs[len(r.Runs)-1]
}

// perSecond returns a rate, or 0 if no time has passed.
func perSecond(count int, seconds float64) float64 {
	if rate := float64(count) / seconds; !math.IsNaN(rate) && !math.IsInf(rate, 0) {
		return rate
	}
	return 0
}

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

// Report is the JSON output of riskprop bench. Session costs cover all parties, and include the
// server if everything runs in one process. Times are wall-clock, except in Naive and in fields
// whose names contain CPU. Month covers a single bank.
type Report struct {
	Arithmetic string        `json:"arithmetic"` // backend for arithmetic modulo N²
	Processors int           `json:"processors"` // value of GOMAXPROCS
	Processes  bool          `json:"processes"`  // whether the server and parties ran as separate processes
	KeyBits    uint32        `json:"key_bits"`
	Parties    int           `json:"parties"`
	Threshold  uint32        `json:"threshold"`
	Iterations int           `json:"iterations"`
	Seed       uint64        `json:"seed"`
	Keygen     *keygenReport `json:"key_generation,omitempty"`
	Runs       []runReport   `json:"propagations,omitempty"`
	Month      *monthReport  `json:"month,omitempty"`  // one bank's monthly costs
	Server     *serverUsage  `json:"server,omitempty"` // server's usage; nil if it ran in-process, or with --only month
	Naive      *naiveReport  `json:"naive,omitempty"`  // naive implementation's estimated cost for the last propagation
	Seconds    float64       `json:"seconds"`          // duration of the whole benchmark

	meanKey int // mean bytes that a party writes to generate a key; set by --estimate
}

// keygenReport lists the measured key generations.
type keygenReport struct {
	Runs    []keygenRun `json:"runs"`
	Seconds *quartiles  `json:"quartiles,omitempty"` // distribution of durations; nil for a single run
}

// keygenRun is the cost of generating one key.
type keygenRun struct {
	cost // total over all rounds
	keygen.Stats
	Around *cost   `json:"start_and_end,omitempty"` // process startup and shutdown
	CPUAll float64 `json:"all_cpu_seconds"`         // total CPU time, including Around
	Peaks  []int64 `json:"peak_bytes"`              // peak memory of each process that runs parties
}

// runReport is the cost of a propagation.
type runReport struct {
	Accounts int           `json:"accounts"`
	Edges    int           `json:"edges"` // distinct payer-payee pairs
	Phases   []phaseReport `json:"phases"`
	Rounds   cost          `json:"total"` // sum of Phases
	// Around is the cost of process startup and shutdown, including writing the scores.
	Around     *cost   `json:"start_and_end,omitempty"`
	CPUAll     float64 `json:"all_cpu_seconds"` // total CPU time, including Around
	Micros     float64 `json:"microseconds_per_account"`
	CPUMicros  float64 `json:"cpu_microseconds_per_account"`
	Peaks      []int64 `json:"peak_bytes"`             // peak memory of each process that runs parties
	PerAccount float64 `json:"peak_bytes_per_account"` // sum of Peaks divided by Accounts
	MaxError   float64 `json:"max_error"`              // largest deviation from the plaintext scores
}

// phaseReport is the cost of a phase of a propagation.
type phaseReport struct {
	Phase string `json:"phase"`
	label string
	cost
	Accounts float64 `json:"accounts_per_second,omitempty"` // throughput, counting each account once per iteration
	Edges    float64 `json:"edges_per_second,omitempty"`
}

// quartiles is the five-number summary of a sample.
type quartiles struct {
	Min    float64 `json:"min"`
	Q1     float64 `json:"q1"`
	Median float64 `json:"median"`
	Q3     float64 `json:"q3"`
	Max    float64 `json:"max"`
}

// quartilesOf computes quartiles by linear interpolation. numbers must not be empty.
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

// newReport returns a Report with the benchmark's settings filled in.
func newReport(o *Options, p *plan) *Report {
	return &Report{
		Arithmetic: modular.Path(), Processors: runtime.GOMAXPROCS(0),
		Processes: o.Processes || o.Only == onlyMonth,
		KeyBits:   o.KeyBits, Parties: len(p.banks), Threshold: p.terms.Keygen.Threshold,
		Iterations: len(p.terms.Delta), Seed: o.Seed,
	}
}

// addKey records a key generation and returns its entry.
func (r *Report) addKey(m *measurement) *keygenRun {
	if r.Keygen == nil {
		r.Keygen = new(keygenReport)
	}
	k := r.Keygen
	k.Runs = append(k.Runs,
		keygenRun{cost: m.rounds(), Stats: m.keyStats, Around: r.overhead(m), CPUAll: m.cpu, Peaks: m.peaks})
	if len(k.Runs) > 1 {
		var seconds []float64
		for _, run := range k.Runs {
			seconds = append(seconds, run.Seconds)
		}
		k.Seconds = new(quartilesOf(seconds))
	}
	return &k.Runs[len(k.Runs)-1]
}

// overhead returns m's cost outside the rounds, or nil for an in-process benchmark.
func (r *Report) overhead(m *measurement) *cost {
	if !r.Processes {
		return nil
	}
	return &m.overhead
}

// addRun records a propagation and returns its entry.
func (r *Report) addRun(m *measurement, in *folders.Input, manifest schema.PropagateManifest) *runReport {
	run := runReport{Accounts: in.Accounts(), Edges: in.Edges(),
		Rounds: m.rounds(), Around: r.overhead(m), CPUAll: m.cpu, Peaks: m.peaks}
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

package bench

import (
	"context"
	"math"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli/ui"
	memory "riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/party/human"
)

// monthSamples are the numbers of a bank's accounts whose months an estimate measures. The smaller
// one fills the training sample, the reasons and the 100 cases, so these stay out of the slope.
var monthSamples = [2]int{10_000, 25_000}

// monthEstimate is the estimate of a bank's month. Its local work is all but the session's rounds:
// preparing, learning, reading and the reports.
type monthEstimate struct {
	Transactions int     `json:"transactions"` // in the bank's export
	History      int     `json:"history_months"`
	Samples      [2]int  `json:"measured_accounts"`
	Seconds      float64 `json:"seconds"` // from the export to the report
	CPU          float64 `json:"cpu_seconds"`
	Serial       float64 `json:"serial_seconds"`
	Local        float64 `json:"local_seconds"`
	LocalSerial  float64 `json:"local_serial_seconds"`
	Memory       int64   `json:"peak_bytes"`
}

// maxDensity limits the payments of a sampled account, and so the samples' files to about 2 GB.
const maxDensity = 40

// sampleMonths returns the CPU seconds of the local work in each of monthSamples.
func (o *Options) sampleMonths(ctx context.Context, u *ui.UI, logger zerolog.Logger) (local [2]float64, err error) {
	accounts, transactions := o.bankSize()
	density := min(maxDensity, max(1, float64(transactions)/float64(accounts)))
	for i, size := range monthSamples {
		sample := Options{
			Only: onlyMonth, Estimate: true, History: o.History, Seed: o.Seed, Repeat: 1,
			Accounts: size, Transactions: int(float64(size) * density),
			Banks: 3, KeyBits: 256, Iterations: 1, // the rounds do not count
		}
		b, err := sample.run(ctx, u, logger)
		if err != nil {
			return local, err
		}
		local[i] = b.report.Month.Month.CPU - b.report.Month.Rounds.CPU
	}
	return local, nil
}

// extrapolateMonth adds local work to the rounds of a session.
func (o *Options) extrapolateMonth(e *estimateReport, local [2]float64, exponent float64) *monthEstimate {
	accounts, transactions := o.bankSize()
	small, large := local[0], local[1]
	size := float64(max(accounts, transactions/maxDensity)) // in sampled accounts
	growth := math.Pow(size/float64(monthSamples[1]), exponent)
	steps := (growth*size - float64(monthSamples[1])) / float64(monthSamples[1]-monthSamples[0])
	// The local work includes what the session's estimate has around the rounds, so it is never less.
	cpu := max(e.around, large+steps*max(0, large-small))
	m := &monthEstimate{Transactions: transactions, History: o.history(), Samples: monthSamples,
		Memory: max(e.Memory, memory.Month(accounts, transactions))}
	aroundSerial := e.around * memory.SerialData
	m.LocalSerial = max(aroundSerial, cpu*memory.SerialLocal)
	m.Local = e.computing(cpu, m.LocalSerial)
	m.Seconds = m.Local + e.Session - e.computing(e.around, aroundSerial)
	m.CPU = cpu + e.CPU - e.around
	m.Serial = m.LocalSerial + e.Serial - aroundSerial
	return m
}

func (m *monthEstimate) show(u *ui.UI) {
	u.Say("A bank's month with this run, %d transactions and %s of history, "+
		"estimated from months of %d and %d accounts:",
		m.Transactions, human.Count(m.History, "month"), m.Samples[0], m.Samples[1])
	t := new(human.Table)
	t.Add("whole month, from the export to the report", human.Duration(m.Seconds))
	t.Add("of which preparing, training, reading and reporting", human.Duration(m.Local))
	t.Add("single-threaded part of the month", human.Duration(m.Serial))
	t.Add("CPU time", human.Duration(m.CPU))
	t.Add("memory", human.Size(m.Memory))
	u.Table(t)
}

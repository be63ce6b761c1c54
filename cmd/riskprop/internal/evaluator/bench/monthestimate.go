package bench

import (
	"context"
	"math"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli/ui"
	memory "riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/party/human"
)

// monthSamples holds the bank sizes, in accounts, at which --estimate measures monthly runs. Both
// are large enough to reach the caps on training examples, alert explanations and cases (100). The
// capped work is thus equal in both runs, and does not inflate the estimated cost per account.
var monthSamples = [2]int{10_000, 25_000}

// monthEstimate is the estimated cost of a bank's monthly run. Local work is everything outside the
// session's rounds: preparing, training, reading and reporting.
type monthEstimate struct {
	Transactions int     `json:"transactions"` // payments in the bank's export
	History      int     `json:"history_months"`
	Samples      [2]int  `json:"measured_accounts"`
	Seconds      float64 `json:"seconds"` // wall-clock time from export to report
	CPU          float64 `json:"cpu_seconds"`
	Serial       float64 `json:"serial_seconds"`
	Local        float64 `json:"local_seconds"`
	LocalSerial  float64 `json:"local_serial_seconds"`
	Memory       int64   `json:"peak_bytes"`
}

// maxDensity caps the payments per account in sample runs, which limits their files to about 2 GB.
const maxDensity = 40

// sampleMonths measures a monthly run at each size in monthSamples and returns the CPU seconds
// spent outside the rounds.
func (o *Options) sampleMonths(ctx context.Context, u *ui.UI, logger zerolog.Logger) (local [2]float64, err error) {
	accounts, transactions := o.bankSize()
	density := min(maxDensity, max(1, float64(transactions)/float64(accounts)))
	for i, size := range monthSamples {
		sample := Options{
			Only: onlyMonth, Estimate: true, History: o.History, Seed: o.Seed, Repeat: 1,
			Accounts: size, Transactions: int(float64(size) * density),
			Banks: 3, KeyBits: 256, Iterations: 1, // keep the rounds cheap; their cost is subtracted below
		}
		b, err := sample.run(ctx, u, logger)
		if err != nil {
			return local, err
		}
		local[i] = b.report.Month.Month.CPU - b.report.Month.Rounds.CPU
	}
	return local, nil
}

// extrapolateMonth estimates the cost of a monthly run. The local argument holds the CPU times from
// sampleMonths. They are scaled up and added to the cost of the protocol rounds in e.
func (o *Options) extrapolateMonth(e *estimateReport, local [2]float64, exponent float64) *monthEstimate {
	accounts, transactions := o.bankSize()
	small, large := local[0], local[1]
	// The samples have at most maxDensity payments per account, so treat a bank with more payments
	// as if it had more accounts.
	size := float64(max(accounts, transactions/maxDensity))
	growth := math.Pow(size/float64(monthSamples[1]), exponent)
	steps := (growth*size - float64(monthSamples[1])) / float64(monthSamples[1]-monthSamples[0])
	// Local work includes starting and stopping the session, so that cost (e.overheadCPU) is a
	// lower bound.
	cpu := max(e.overheadCPU, large+steps*max(0, large-small))
	m := &monthEstimate{Transactions: transactions, History: o.history(), Samples: monthSamples,
		Memory: max(e.Memory, memory.Month(accounts, transactions))}
	aroundSerial := e.overheadCPU * memory.SerialData
	m.LocalSerial = max(aroundSerial, cpu*memory.SerialLocal)
	m.Local = e.computeSeconds(cpu, m.LocalSerial)
	m.Seconds = m.Local + e.Session - e.computeSeconds(e.overheadCPU, aroundSerial)
	m.CPU = cpu + e.CPU - e.overheadCPU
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

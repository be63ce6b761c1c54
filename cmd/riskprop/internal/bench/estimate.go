package bench

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"runtime"

	"github.com/rs/zerolog"

	memory "riskprop/cmd/riskprop/internal/cost"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/human"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// samples are the numbers of accounts that an estimate measures. Time and traffic are lines through
// the two: a part that each run has, and a part for each account.
var samples = [2]int{10_000, 50_000}

// otherAccounts are those of a server that belong to no bank: the operator's, an auditor's, and two of
// nats-server's own.
const otherAccounts = 4

// estimateReport is the JSON object of an estimate, for banks of the same size.
type estimateReport struct {
	Accounts     int     `json:"accounts"`
	Transactions int     `json:"transactions"`
	Parties      int     `json:"parties"`
	Iterations   int     `json:"iterations"`
	Samples      [2]int  `json:"measured_accounts"`
	Seconds      float64 `json:"seconds"`           // with all parties and the server on this machine
	CPU          float64 `json:"cpu_seconds"`       // of a party
	Processors   int     `json:"processors"`        // of a bank's machine
	Alone        float64 `json:"computing_seconds"` // of a party with these processors to itself
	Serial       float64 `json:"serial_seconds"`    // of these on one processor: reading the data, tags, and reasons
	Memory       int64   `json:"peak_bytes"`        // of a party
	Server       int64   `json:"server_peak_bytes"`
	Log          int64   `json:"log_bytes"`  // written by all parties together
	Read         int64   `json:"read_bytes"` // by a party, at most
}

// estimate measures the samples, and shows what they say about the propagation.
func (o *Options) estimate(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	if err := o.checkEstimate(); err != nil {
		return err
	}
	sample := *o // one key serves both samples: the time to read a key varies much
	sample.Accounts, sample.Transactions = samples[1], int(float64(o.Transactions)*float64(samples[1])/float64(o.Accounts))
	sample.Scale, sample.Processes, sample.Only = samples[:], true, onlyPropagate
	b, err := sample.run(ctx, u, logger)
	if err != nil {
		return err
	}
	e := o.extrapolate(b.report)
	e.show(u)
	return u.Report(e)
}

// checkEstimate refuses a propagation that is too small for an estimate, or too large to run.
func (o *Options) checkEstimate() error {
	banks := max(1, o.Banks) // the plan checks their number
	switch {
	case o.Accounts <= samples[1]:
		return fmt.Errorf("%d accounts take less time to measure than to estimate: leave out --estimate", o.Accounts)
	case o.Accounts/banks > schema.MaxAccounts:
		return fmt.Errorf("a bank can have at most %d accounts: choose fewer, or more banks", schema.MaxAccounts)
	case o.Transactions/banks/banks > schema.MaxEdges2/2:
		return fmt.Errorf("two banks can have at most %d pairs of payer and payee: choose fewer transactions, or more banks", schema.MaxEdges2)
	}
	return nil
}

// extrapolate draws a line through two measurements for every cost.
func (o *Options) extrapolate(measured *Report) *estimateReport {
	small, large, parties := measured.Runs[0], measured.Runs[1], float64(measured.Parties)
	at := func(cost func(r runReport) float64) float64 {
		slope := (cost(large) - cost(small)) / float64(large.Accounts-small.Accounts)
		return math.Max(0, cost(large)+slope*float64(o.Accounts-large.Accounts))
	}
	edges := o.Transactions * (2*o.Banks - 1) / (o.Banks * o.Banks) // of a bank: few are within it
	e := &estimateReport{
		Accounts: o.Accounts, Transactions: o.Transactions, Parties: measured.Parties, Iterations: measured.Iterations,
		Samples: samples, Processors: cmp.Or(o.Processors, runtime.GOMAXPROCS(0)),
		Seconds: at(func(r runReport) float64 { return r.Rounds.Seconds + r.Around.Seconds }),
		CPU:     at(func(r runReport) float64 { return r.CPUAll }) / parties,
		Serial:  at(func(r runReport) float64 { return r.Around.CPU + r.phase(propagate.Setup).CPU }) / parties,
		Memory:  memory.Party(o.Accounts/o.Banks, edges, int(o.KeyBits)),
		Server:  memory.Server(o.Banks + otherAccounts),
		Log:     int64(at(func(r runReport) float64 { return float64(r.Rounds.Bytes) })),
	}
	e.Alone = e.Serial + (e.CPU-e.Serial)/float64(e.Processors)
	// Only the last two phases have large messages for all. Every other message has one reader.
	forAll := int64(at(func(r runReport) float64 {
		return float64(r.phase(propagate.Packing).Bytes + r.phase(propagate.Opening).Bytes)
	}))
	e.Read = forAll + (e.Log-forAll)/int64(e.Parties)
	return e
}

// phase returns the cost of a phase.
func (r runReport) phase(name string) cost {
	for _, p := range r.Phases {
		if p.Phase == name {
			return p.cost
		}
	}
	return cost{}
}

func (e *estimateReport) show(u *ui.UI) {
	u.Say("%d banks of the same size, %d accounts and %d transactions in all, %d iterations.",
		e.Parties, e.Accounts, e.Transactions, e.Iterations)
	u.Say("Estimated from propagations of %d and %d accounts on this machine:", e.Samples[0], e.Samples[1])
	t := new(human.Table)
	t.Add("time with all parties on this machine", human.Duration(e.Seconds))
	t.Add(fmt.Sprintf("computing of a bank alone on %d processors", e.Processors), human.Duration(e.Alone))
	t.Add("of that, what more processors do not shorten", human.Duration(e.Serial))
	t.Add("memory of a party", human.Size(e.Memory))
	t.Add("memory of a server", human.Size(e.Server))
	t.Add("read from the log by a party, at most", human.Size(e.Read))
	t.Add("written to the log by a party", human.Size(e.Log/int64(e.Parties)))
	t.Add("written to the log by all, for each server", human.Size(e.Log))
	u.Table(t)
	u.Say("A bank waits for the slowest one in each round, and for the network.")
}

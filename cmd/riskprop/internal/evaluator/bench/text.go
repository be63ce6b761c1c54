package bench

import (
	"fmt"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
)

// show prints the report as text.
func (b *bench) show() {
	r := b.report
	if r.Month != nil {
		b.showMonth()
		return
	}
	where := "the server and all parties in this process"
	if r.Processes {
		where = "the server and each party in separate processes"
	}
	processors := human.Count(r.Processors, "processor")
	b.ui.Say("\n%d banks, a %d-bit key, %s, seed %d; %s, on %s. Arithmetic: %s.",
		r.Parties, r.KeyBits, human.Count(len(b.terms.Delta), "iteration"), r.Seed, where, processors, r.Arithmetic)
	if b.Scale == nil {
		b.showPhases()
	} else {
		b.showSizes()
	}
	if r.Keygen != nil {
		b.showKeys()
	}
	if b.Scale == nil {
		for _, run := range r.Runs {
			b.showRun(run)
		}
	}
	if r.Server != nil {
		b.ui.Say("Server: %.2f s of CPU time, peak memory %s, over all sessions.",
			r.Server.CPU, human.Size(r.Server.Peak))
	}
	if r.Naive != nil {
		b.showNaive()
	}
}

// showMonth prints one bank's monthly costs.
func (b *bench) showMonth() {
	r, m := b.report, b.report.Month
	b.ui.Say("\nA bank with %d accounts, %d transactions a month and %s of history, plus %d tiny banks; "+
		"a %d-bit key, seed %d, on %s. Arithmetic: %s.", m.Accounts, m.Transactions,
		human.Count(m.History, "month"), r.Parties-1, r.KeyBits, r.Seed,
		human.Count(r.Processors, "processor"), r.Arithmetic)
	t := new(human.Table)
	t.Add("command", "seconds", "CPU s", "peak memory")
	add := func(label string, c commandCost) {
		t.Add(label, seconds(c.Seconds), seconds(c.CPU), human.Size(c.Peak))
	}
	add("first monthly run, which prepares the history", m.First)
	add("monthly, from the export to the report", m.Month)
	t.Add("of which session rounds", seconds(m.Rounds.Seconds), seconds(m.Rounds.CPU), human.Unknown)
	add("prepare --days", m.Prepare)
	add("monthly after one new label", m.Label)
	add("explain", m.Explain)
	b.ui.Table(t)
}

// showPhases prints the cost of key generation and of each propagation phase.
func (b *bench) showPhases() {
	t := new(human.Table)
	t.Add("phase", "seconds", "CPU s", "bytes written", "accounts/s", "edges/s")
	add := func(label string, c cost, rates ...string) {
		t.Add(append([]string{label, seconds(c.Seconds), seconds(c.CPU), fmt.Sprint(c.Bytes)}, rates...)...)
	}
	var total, around cost
	if k := b.report.Keygen; k != nil {
		last, label := k.Runs[len(k.Runs)-1], "key generation"
		if len(k.Runs) > 1 {
			label = fmt.Sprintf("%s (the last of %d)", label, len(k.Runs))
		}
		add(label, last.cost, human.Unknown, human.Unknown)
		total = last.cost
		if last.Around != nil {
			around = *last.Around
		}
	}
	for _, run := range b.report.Runs {
		for _, p := range run.Phases {
			add(p.label, p.cost, ui.Figure(p.Accounts), ui.Figure(p.Edges))
		}
		add("propagation", run.Rounds)
		total = total.plus(run.Rounds)
		if run.Around != nil {
			around = around.plus(*run.Around)
		}
	}
	if b.Processes {
		add("party startup and shutdown", around)
	}
	add("total", total.plus(around))
	b.ui.Table(t)
}

// showSizes compares propagations of different sizes.
func (b *bench) showSizes() {
	t := new(human.Table)
	t.Add("accounts", "edges", "seconds", "CPU s", "us/account", "ratio",
		"peak memory", "bytes/account", "largest error")
	before := 0.0
	for _, run := range b.report.Runs {
		t.Add(fmt.Sprint(run.Accounts), fmt.Sprint(run.Edges), seconds(run.Rounds.Seconds), seconds(run.Rounds.CPU),
			fmt.Sprintf("%.0f", run.Micros), ui.Figure(run.Micros/before),
			human.Size(slices.Max(run.Peaks)), fmt.Sprintf("%.0f", run.PerAccount), fmt.Sprintf("%.1e", run.MaxError))
		before = run.Micros
	}
	b.ui.Table(t)
	b.ui.Say("The ratio compares us/account with the previous row; " +
		"bytes/account is based on the combined peak memory of all parties.")
}

// showKeys prints statistics for each key generation.
func (b *bench) showKeys() {
	k := b.report.Keygen
	for i, run := range k.Runs {
		number := ""
		if len(k.Runs) > 1 {
			number = fmt.Sprintf(" %d", i+1)
		}
		b.ui.Say("Key%s: %.2f s, batches %d, candidates %d, tested %d; peak memory %s.",
			number, run.Seconds, run.Attempts, run.Candidates, run.Tested, human.Size(slices.Max(run.Peaks)))
	}
	if q := k.Seconds; q != nil {
		b.ui.Say("Seconds per key over %d runs: min %.2f, q1 %.2f, median %.2f, q3 %.2f, max %.2f.",
			len(k.Runs), q.Min, q.Q1, q.Median, q.Q3, q.Max)
	}
}

// showRun prints a propagation's overall figures.
func (b *bench) showRun(run runReport) {
	where := "in the process"
	if b.Processes {
		where = "in the largest party"
	}
	b.ui.Say("%d accounts and %d edges: %.0f us and %.0f us of CPU time per account; "+
		"peak memory %s %s, %.0f bytes per account; largest error %.1e.",
		run.Accounts, run.Edges, run.Micros, run.CPUMicros,
		human.Size(slices.Max(run.Peaks)), where, run.PerAccount, run.MaxError)
}

// showNaive compares the naive implementation with the last propagation.
func (b *bench) showNaive() {
	n, run := b.report.Naive, b.report.Runs[len(b.report.Runs)-1]
	b.ui.Say("\nThe naive implementation (plain math/big, no packing) was measured on %d of the %d accounts, "+
		"with %d of the %d edges. Its scores are correct. Scaled up to all accounts, in CPU seconds:",
		n.Accounts, run.Accounts, n.Edges, run.Edges)
	t := new(human.Table)
	t.Add("phase", "naive", "riskprop", "ratio")
	for _, p := range append(slices.Clone(n.Phases), n.Total) {
		t.Add(p.label, seconds(p.Naive), seconds(p.Own), ui.Figure(p.Ratio))
	}
	b.ui.Table(t)
}

func seconds(s float64) string { return fmt.Sprintf("%.2f", s) }

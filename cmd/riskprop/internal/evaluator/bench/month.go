package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/cmd/internal/cluster"
	"riskprop/party/bank/store"
	"riskprop/party/riskprop"
)

const (
	maxHistory      = 12 // maximum months of training data for riskprop monthly
	monthAlertShare = 0.02
)

// monthReport holds one bank's costs for a monthly run and related commands.
type monthReport struct {
	Accounts     int         `json:"accounts"`
	Transactions int         `json:"transactions"`
	History      int         `json:"history_months"`
	First        commandCost `json:"first_month"` // first run, which also prepares the earlier months
	Month        commandCost `json:"monthly"`     // second run, from export to report
	Rounds       cost        `json:"rounds"`      // portion of Month spent in rounds, including key generation
	Prepare      commandCost `json:"prepare"`
	Label        commandCost `json:"new_label"`
	Explain      commandCost `json:"explain"`
}

// monthRunner runs riskprop monthly at every bank and measures the first bank. The other banks have
// very little data, so they barely compete with it for the CPU outside the protocol rounds.
type monthRunner struct {
	*bench
	cluster  *cluster.Cluster
	exported int // number of months exported so far
}

// measureMonth runs riskprop monthly once to build up its saved state, then measures the following
// month.
func (b *bench) measureMonth(ctx context.Context) error {
	c, err := b.startCluster(ctx)
	if err != nil {
		return err
	}
	defer c.Stop()
	m := &monthRunner{bench: b, cluster: c}
	if err := m.invite(ctx); err != nil {
		return err
	}
	r := &monthReport{Accounts: b.Accounts, Transactions: b.Transactions, History: b.history()}
	b.report.Month = r
	month := r.History + 1
	if r.First, _, err = m.monthly(ctx, month-1); err != nil {
		return err
	}
	if r.Month, r.Rounds, err = m.monthly(ctx, month); err != nil {
		return err
	}
	if b.Estimate {
		return nil
	}
	return m.measureCommands(ctx, month, r)
}

// invite gives every bank a mapping.yaml for its exports and an invitation with the terms of the
// monthly session.
func (m *monthRunner) invite(ctx context.Context) error {
	codes := "version: 1\nzone: UTC\nbanks:\n"
	for i, bank := range m.banks {
		codes += fmt.Sprintf("  %s: %s\n", bankCode(i), bank)
		if err := os.WriteFile(m.cluster.Home(bank, "mapping.yaml"), []byte(mapping), 0o600); err != nil {
			return err
		}
	}
	session := fmt.Sprintf("version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nmethod: neighbourhood\n"+
		"key_bits: %d\nalert_share: %f\ngrace: %v\n", m.KeyBits, cmp.Or(m.AlertShare, monthAlertShare), grace)
	return m.cluster.Invite(ctx, session, codes)
}

// path returns a path within the measured bank's home directory.
func (m *monthRunner) path(parts ...string) string { return m.cluster.Home(m.banks[0], parts...) }

// writeInputs writes any missing exports up to and including the given month, and the labels known
// at the start of that month.
func (m *monthRunner) writeInputs(ctx context.Context, month int) error {
	for ; m.exported <= month; m.exported++ {
		m.ui.Show("  generating the exports of %s …", monthName(m.exported))
		for i, bank := range m.banks {
			err := disk.Output{Dir: m.cluster.Home(bank, "exports")}.Write(disk.File{
				Path: filepath.Join(monthName(m.exported), "payments.csv"),
				Text: func(out io.Writer) error { return m.writeExport(out, i, m.exported) },
			})
			if err := cmp.Or(context.Cause(ctx), err); err != nil {
				return err
			}
		}
	}
	return os.WriteFile(m.path(store.LabelsFile), m.labels(month, 0), 0o600)
}

// monthly runs riskprop monthly at every bank and returns the measured bank's costs.
func (m *monthRunner) monthly(ctx context.Context, month int) (all commandCost, rounds cost, err error) {
	if err := m.writeInputs(ctx, month); err != nil {
		return all, rounds, err
	}
	name := monthName(month)
	var calls []*cluster.Process
	for _, bank := range m.banks {
		calls = append(calls, m.cluster.Command(bank, "monthly", "--month", name, "--json", "--json-logs"))
	}
	var outcome riskprop.MonthOutcome
	calls[0].Line = func(line string) {
		if round, ok := cluster.ParseRound([]byte(line)); ok {
			rounds = cost{rounds.Seconds + round.Seconds, round.CPU, rounds.Bytes + round.Bytes}
		}
		var o riskprop.MonthOutcome
		if json.Unmarshal([]byte(line), &o) == nil && o.State != "" {
			outcome = o
		}
	}
	m.ui.Show("  running monthly for %s …", name)
	if all, err = runTimed(ctx, m.cluster, calls...); err != nil {
		return all, rounds, err
	}
	if outcome.State != "done" || len(outcome.Trained) != m.history() {
		return all, rounds, fmt.Errorf("invalid measurement: %s ended in state %q (training months: %d)",
			name, outcome.State, len(outcome.Trained))
	}
	m.ui.Say("  month %s with %d accounts: %.2f s", name, m.Accounts, all.Seconds)
	return all, rounds, nil
}

// measureCommands measures three riskprop commands on a finished month. It runs prepare, adds one
// label, reruns monthly, and runs explain.
func (m *monthRunner) measureCommands(ctx context.Context, month int, r *monthReport) (err error) {
	run := func(args ...string) (commandCost, error) {
		m.ui.Show("  running %s …", args[0])
		return runTimed(ctx, m.cluster, m.cluster.Command(m.banks[0], append(args, "--month", monthName(month))...))
	}
	r.Prepare, err = run("prepare", m.path("exports", monthName(month)), "--days", "--map", m.path("mapping.yaml"),
		"--invitation", m.path("accepted-invitation.txt"), "--bank", m.banks[0], "--out", m.path("prepared"))
	if err != nil {
		return err
	}
	if err := os.WriteFile(m.path(store.LabelsFile), m.labels(month, 1), 0o600); err != nil {
		return err
	}
	if r.Label, err = run("monthly"); err != nil {
		return err
	}
	r.Explain, err = run("explain", account{}.id())
	return err
}

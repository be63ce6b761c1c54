package flags

import (
	"errors"
	"fmt"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/config"
	"riskprop/schema"
)

// Model has the parameters of the computation, for commands that run without a session file.
type Model struct {
	Method     string         `enum:"flow,neighbourhood" default:"flow" help:"How risk spreads: with the money, or to payers and payees alike, in one period (${enum})."`
	MinAmount  fixed.Amount   `default:"0" placeholder:"AMOUNT" help:"Leave out pairs of accounts whose payments in a period add up to less."`
	HubLimit   *uint32        `placeholder:"N" help:"Lower the scores of accounts with more counterparties than this, such as 100; 0 is no limit. For the method neighbourhood."`
	Iterations uint32         `default:"3" help:"Iterations per period."`
	Delta      fixed.Schedule `default:"0.8" help:"How much of a score comes from the sources of income, 0 to below 1: one number for all iterations, a list with one for each (0.5,0.4,0.3), or {a,b} for a/i^b in iteration i = 1, 2, …"`
	Rules      string         `enum:"own_funds,reference" default:"own_funds" help:"What counts as income; with own_funds also the column own_funds of the accounts, and an account without income keeps its score (${enum})."`
	LeaveOut   []string       `placeholder:"KIND" help:"Kinds of transactions that do not count, such as wages."`
	Outside    string         `enum:"income,ignore" default:"income" help:"Whether money from banks without a folder counts as income, with a score of 0 (${enum})."`
}

// Parameters returns the flags as the library takes them.
func (m Model) Parameters() (config.Parameters, error) {
	if m.Iterations < 1 || m.Iterations > schema.MaxIterations {
		return config.Parameters{}, fmt.Errorf("iterations are %d: choose 1 to %d", m.Iterations, schema.MaxIterations)
	}
	delta, err := m.Delta.Resolve(int(m.Iterations))
	if err != nil {
		return config.Parameters{}, err
	}
	p := config.Parameters{Method: m.Method, MinAmount: m.MinAmount, LeaveOut: m.LeaveOut,
		ReferenceRules: m.Rules == "reference", IgnoreOutside: m.Outside == "ignore"}
	if m.HubLimit != nil {
		p.HubLimit = *m.HubLimit
	}
	if m.Method != schema.Neighbourhood {
		p.Delta = delta
	} else if p.ReferenceRules || p.IgnoreOutside || !slices.Equal(delta, config.Parameters{}.Deltas()) {
		return p, errors.New("--iterations, --delta, --rules and --outside belong to the method flow: leave them out")
	}
	return p, nil
}

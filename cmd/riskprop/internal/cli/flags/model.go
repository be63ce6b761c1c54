package flags

import (
	"errors"
	"fmt"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/config"
	"riskprop/schema"
)

// Model holds the propagation parameters for commands that run without a session file.
type Model struct {
	Method     string         `enum:"flow,neighbourhood" default:"flow" help:"How risk spreads: flow traces where money went, and neighbourhood finds the associates of suspects, in a single period."`
	MinAmount  fixed.Amount   `default:"0" placeholder:"AMOUNT" help:"Ignore pairs of accounts whose payments in a period total less than this."`
	HubLimit   *uint32        `placeholder:"N" help:"With --method neighbourhood: lower the scores of accounts with more than N counterparties, such as 100; 0 means no limit."`
	Iterations uint32         `default:"3" help:"Iterations per period."`
	Delta      fixed.Schedule `default:"0.8" help:"Share of a score that comes from the account's payers, in [0, 1): a single number, one per iteration (0.5,0.4,0.3), or {a,b} for a/i^b in iteration i = 1, 2, …"`
	Rules      string         `enum:"own_funds,reference" default:"own_funds" help:"Income rules: own_funds or reference. With own_funds, the own_funds column counts as income, and an account without income keeps its score."`
	LeaveOut   []string       `placeholder:"KIND" help:"Kinds of transactions to ignore, such as wages."`
	Outside    string         `enum:"income,ignore" default:"income" help:"How to treat money from non-member banks: income (with a score of 0) or ignore."`
}

// Parameters validates the flags and converts them to [config.Parameters].
func (m Model) Parameters() (config.Parameters, error) {
	if m.Iterations < 1 || m.Iterations > schema.MaxIterations {
		return config.Parameters{}, fmt.Errorf("--iterations must be between 1 and %d, got %d",
			schema.MaxIterations, m.Iterations)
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
		return p, errors.New("--iterations, --delta, --rules and --outside apply only to --method flow")
	}
	return p, nil
}

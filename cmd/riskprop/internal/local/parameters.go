package local

import (
	"fmt"
	"slices"
	"time"

	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// The ids of the sessions.
const (
	keygenSession    = "keygen"
	propagateSession = "propagate"
)

// Parameters are the terms that a user chooses.
type Parameters struct {
	KeyBits    uint32         `default:"2048" help:"Bits of the shared key; below 2048 for tests only."`
	Iterations uint32         `default:"3" help:"Iterations per period."`
	Delta      fixed.Schedule `default:"0.8" help:"How much of a score comes from the sources of income, 0 to below 1: one number for all iterations, a list with one for each (0.5,0.4,0.3), or {a,b} for a/i^b in iteration i = 1, 2, …"`
	Rules      string         `enum:"own_funds,reference" default:"own_funds" help:"What counts as income; with own_funds also the column own_funds of the accounts, and an account without income keeps its score (${enum})."`
	LeaveOut   []string       `placeholder:"KIND" help:"Kinds of transactions that do not count, such as wages."`
	Outside    string         `enum:"income,ignore" default:"income" help:"Whether money from banks without a folder counts as income, with a score of 0 (${enum})."`
	Threshold  *uint32        `placeholder:"T" help:"Number of colluding banks that cannot decrypt; one more can (default: the largest number below half of the banks)."`
	JSON       bool           `name:"json" help:"Write one JSON object to standard output, and all text to standard error."`
}

// Terms are what the parties of a run agree on.
type Terms struct {
	Keygen    schema.KeygenManifest    // without the roster
	Propagate schema.PropagateManifest // without the roster and the key
	Delta     []float64                // one for each iteration of a period
	Schedule  fixed.Schedule           // from which Delta follows
}

func (p Parameters) rules() ledger.Rules {
	kinds := slices.Compact(slices.Sorted(slices.Values(p.LeaveOut)))
	return ledger.Rules{OwnFunds: p.Rules == "own_funds", LeaveOut: kinds, Outside: p.Outside == "income", Reconcile: true}
}

// Terms returns the terms for some data. An error says which parameter to change.
func (p Parameters) Terms(in *folders.Input) (*Terms, error) {
	if p.Iterations < 1 || p.Iterations > schema.MaxIterations {
		return nil, fmt.Errorf("iterations are %d: choose 1 to %d", p.Iterations, schema.MaxIterations)
	}
	delta, err := p.Delta.Resolve(int(p.Iterations))
	if err != nil {
		return nil, err
	}
	banks, rules := len(in.Ledgers), in.Ledgers[0].Rules
	t := &Terms{
		Keygen: schema.KeygenManifest{
			Version: schema.ManifestVersion2, Session: keygenSession,
			KeyBits: p.KeyBits, Threshold: uint32(banks-1) / 2,
			Kappa: config.DefaultKappa, Batch: config.DefaultBatch, TrialTo: config.DefaultTrialTo,
		},
		Propagate: schema.PropagateManifest{
			Version: schema.ManifestVersion2, Session: propagateSession, KeySession: keygenSession,
			Periods: uint32(in.Periods()), ScoreBits: config.DefaultScoreBits, WeightBits: config.DefaultWeightBits,
			OwnFunds: rules.OwnFunds, LeaveOut: rules.LeaveOut, Outside: rules.Outside,
			MaxEdges: config.DefaultMaxEdges, Grace: uint32(config.DefaultGrace / time.Second),
		},
		Delta: delta, Schedule: p.Delta,
	}
	if p.Threshold != nil {
		t.Keygen.Threshold = *p.Threshold
	}
	for _, d := range delta {
		t.Propagate.Delta = append(t.Propagate.Delta, fixed.Delta(d, config.DefaultWeightBits))
	}
	return t, t.check(banks)
}

// check returns an error for the first term that does not fit the others or the number of banks.
func (t *Terms) check(banks int) error {
	if err := t.Keygen.Validate(banks); err != nil {
		return err
	}
	if err := t.Propagate.Validate(); err != nil {
		return err
	}
	steps := len(t.Delta) * int(t.Propagate.Periods)
	packing := fixed.Packing{ScoreBits: config.DefaultScoreBits, WeightBits: config.DefaultWeightBits, Steps: steps}
	if err := packing.Validate(); err != nil {
		return err
	}
	if _, err := packing.PerCiphertext(int(t.Keygen.KeyBits)); err != nil {
		// PerCiphertext advises to change the bits of a weight, which has no flag here.
		return fmt.Errorf("%s make scores of %d bits, too long for a key of %d: use a longer key, or fewer iterations or periods",
			t.Steps(), packing.SlotBits(), t.Keygen.KeyBits)
	}
	return nil
}

// Steps returns in words how often the scores are updated.
func (t *Terms) Steps() string {
	text := fmt.Sprintf("%d iterations", len(t.Delta))
	if len(t.Delta) == 1 {
		text = "1 iteration"
	}
	if t.Propagate.Periods > 1 {
		text += fmt.Sprintf(" in each of %d periods", t.Propagate.Periods)
	}
	return text
}

package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"riskprop/crypto/fixed"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Parameters are the terms of a run without session files. The zero value has the defaults of the
// command.
type Parameters struct {
	KeyBits   int // 0: 2048
	Threshold int // number of colluding banks that cannot decrypt; 0: the largest below half

	// Delta is the damping of each iteration of a period, from 0 to below 1: how much of a score
	// comes from the payers. Empty: three iterations with 0.8.
	Delta []float64

	LeaveOut       []string // kinds of payments that do not count, such as wages
	ReferenceRules bool     // own funds are no income, and an account without income loses score
	IgnoreOutside  bool     // money from banks that do not take part is no income

	// Method is [schema.Flow], the default, or [schema.Neighbourhood], which takes one period and
	// none of Delta, ReferenceRules and IgnoreOutside.
	Method    string
	MinAmount fixed.Amount // smaller edges are left out
	Noise     float64      // σ of the noise on the scores that leave a bank, from 0 to 1
	OpenShare float64      // of each bank's accounts, with the neighbourhood method; 0: all

	// AlertShare is the share of each bank's accounts that can become alerts; no other score is opened.
	// It excludes Noise and OpenShare, and selects protocol 6. 0: no such limit.
	AlertShare float64

	// HubLimit is the [Party.HubLimit] of every bank in a local run. It needs the neighbourhood
	// method. 0: none.
	HubLimit uint32

	// Covers names the data, such as 2026-11. A bank refuses to send scores in more than MaxRuns
	// sessions with the same Covers, because each reveals more. MaxRuns 0 keeps the limit of the
	// earlier sessions, if any. A local run has new identities, so it is always their first.
	Covers  string
	MaxRuns uint32

	// Deadline is when waiting parties end the session. It is signed, in whole seconds, so it must be
	// the same at all of them. Zero: none.
	Deadline time.Time
}

func defaultKeygen() schema.KeygenManifest {
	return schema.KeygenManifest{Version: schema.ManifestVersion2, Session: schema.Keygen,
		KeyBits: DefaultKeyBits, Kappa: DefaultKappa, Batch: defaultBatch, TrialTo: defaultTrialTo}
}

func defaultPropagate() schema.PropagateManifest {
	return schema.PropagateManifest{Version: schema.ManifestVersion2, Session: schema.Propagate,
		KeySession: schema.Keygen, ScoreBits: DefaultScoreBits, WeightBits: DefaultWeightBits,
		MaxEdges: schema.MaxEdges2, Grace: uint32(defaultGrace / time.Second)}
}

// Deltas returns Delta, or its default.
func (p Parameters) Deltas() []float64 {
	if len(p.Delta) == 0 && p.Method != schema.Neighbourhood {
		return []float64{0.8, 0.8, 0.8}
	}
	return p.Delta
}

// Rules returns the rules by which the banks' data are read.
func (p Parameters) Rules() ledger.Rules {
	kinds := slices.Compact(slices.Sorted(slices.Values(p.LeaveOut)))
	flow := p.Method != schema.Neighbourhood
	return ledger.Rules{OwnFunds: flow && !p.ReferenceRules, LeaveOut: kinds, Outside: flow && !p.IgnoreOutside,
		Reconcile: true, Neighbourhood: !flow, MinAmount: p.MinAmount}.WithHubLimit(p.HubLimit)
}

// Keygen returns the manifest of a key generation among a number of banks, without the roster.
func (p Parameters) Keygen(banks int) (schema.KeygenManifest, error) {
	m := defaultKeygen()
	if banks < schema.MinMembers || banks > schema.MaxMembers {
		return m, fmt.Errorf("a consortium must have between %d and %d banks, got %d",
			schema.MinMembers, schema.MaxMembers, banks)
	}
	bits, threshold := cmp.Or(p.KeyBits, DefaultKeyBits), cmp.Or(p.Threshold, (banks-1)/2)
	m.KeyBits, m.Threshold = uint32(bits), uint32(threshold)
	if int(m.KeyBits) != bits || int(m.Threshold) != threshold {
		return m, fmt.Errorf("key size %d or threshold %d is out of range", bits, threshold)
	}
	return m, m.Validate(banks)
}

// Propagate returns the manifest of a propagation over a number of periods, without the roster and
// the key, and in protocol 6 without the default of the threshold. An error says which parameter to change.
func (p Parameters) Propagate(periods int) (schema.PropagateManifest, error) {
	m, rules := defaultPropagate(), p.Rules()
	m.Periods = uint32(periods)
	if int(m.Periods) != periods {
		return m, fmt.Errorf("the number of periods, %d, is out of range", periods)
	}
	if !p.Deadline.IsZero() {
		m.Deadline = uint64(max(1, p.Deadline.Unix())) // 0 would mean no deadline
	}
	m.Covers = p.Covers
	m.MaxRuns = p.MaxRuns
	m.OwnFunds = rules.OwnFunds
	m.LeaveOut = rules.LeaveOut
	m.Outside = rules.Outside
	if err := p.setMethod(&m); err != nil {
		return m, err
	}
	for _, d := range p.Deltas() {
		if !(d >= 0 && d < 1) {
			return m, fmt.Errorf("delta must be at least 0 and less than 1, got %v", d)
		}
		m.Delta = append(m.Delta, fixed.Delta(d, int(m.WeightBits)))
	}
	if err := m.Validate(); err != nil {
		return m, err
	}
	packing, bits := propagate.ScorePacking(m), cmp.Or(p.KeyBits, DefaultKeyBits)
	advice := ""
	if periods > 1 {
		advice = "; for one period, prepare the data with time.period: all in the mapping"
	}
	if err := packing.Validate(); err != nil {
		return m, fmt.Errorf("%w%s", err, advice)
	}
	if _, err := packing.PerCiphertext(bits); err != nil {
		// PerCiphertext advises to change the bits of a weight, which is no parameter here.
		return m, fmt.Errorf("with %s, scores need %d bits, too many for a %d-bit key: use a longer key, "+
			"or fewer iterations or periods%s",
			human.Iterations(m.Iterations(), periods), packing.SlotBits(), bits, advice)
	}
	return m, nil
}

// useOwnKey makes a propagation generate its own key.
func (p Parameters) useOwnKey(m *schema.PropagateManifest) {
	m.Version = schema.ManifestVersion3
	m.KeySession = ""
	m.KeyBits = uint32(cmp.Or(p.KeyBits, DefaultKeyBits))
	m.Threshold = uint32(p.Threshold)
}

// Session returns a propagation that generates its own key, as a session file of version 3 with the
// same values does. Every party must use the same arguments, and an id names one run: running it
// again resumes it, or returns its result. The payments' periods are numbered from 0 to periods-1.
// A Threshold of 0 selects the consortium's.
func (p Parameters) Session(id string, periods int) (*Session, error) {
	if p.HubLimit > 0 {
		return nil, errors.New("each bank chooses its own hub limit: move HubLimit from Parameters to config.Party")
	}
	if _, err := p.Keygen(schema.MaxMembers); err != nil { // the threshold is checked again with the consortium
		return nil, err
	}
	m, err := p.Propagate(periods)
	if err != nil {
		return nil, err
	}
	m.Session = id
	p.useOwnKey(&m)
	if err := m.Validate(); err != nil {
		return nil, err
	}
	s := sessionOf(m)
	s.file = "Parameters"
	if err := s.validate(); err != nil {
		return nil, err
	}
	return s, nil
}

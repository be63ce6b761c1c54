package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"math/big"
	"runtime"

	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/cmd/riskprop/internal/evaluator/bench/naive"
	"riskprop/crypto/fixed"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/local"
	"riskprop/party/propagate"
	"riskprop/party/propagate/plain"
)

// sampleSize is the number of accounts used to time the naive implementation. It applies to three
// banks. With more banks the sample is smaller, since each bank partially decrypts every score.
const sampleSize = 16

// naiveReport is the naive implementation's estimated CPU time, summed over all parties.
type naiveReport struct {
	Accounts   int          `json:"sample_accounts"`
	Edges      int          `json:"sample_edges"`
	Operations operations   `json:"operations"`
	Phases     []naivePhase `json:"phases"` // phases whose cost can be estimated from Operations
	Total      naivePhase   `json:"total"`  // sum of Phases
}

// operations holds the CPU seconds per Paillier operation.
type operations struct {
	Encrypt     float64 `json:"encrypt_seconds"`
	Weigh       float64 `json:"weigh_seconds"` // time to add one weighted ciphertext to an encrypted sum
	Rerandomize float64 `json:"rerandomize_seconds"`
	Partial     float64 `json:"decrypt_partially_seconds"` // one party's partial decryption
	Combine     float64 `json:"combine_seconds"`
}

// naivePhase compares a phase's estimated naive cost with riskprop's measured cost.
type naivePhase struct {
	Phase string  `json:"phase"`
	Naive float64 `json:"naive_cpu_seconds"`
	Own   float64 `json:"cpu_seconds"`
	Ratio float64 `json:"ratio,omitempty"` // Naive/Own, or 0 if Own is 0
	label string
}

func compare(name, label string, estimate, own float64) naivePhase {
	p := naivePhase{Phase: name, label: label, Naive: estimate, Own: own}
	if own > 0 {
		p.Ratio = estimate / own
	}
	return p
}

// newNaiveKey generates a key and returns every bank's result, sorted by bank. The naive
// implementation needs all shares in one place, which a session's parties never allow.
func (p *plan) newNaiveKey(ctx context.Context) (keys []*keygen.Done, err error) {
	parties, err := local.Start(ctx, p.banks, client.Hooks{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, parties.Close()) }()
	return parties.GenerateKey(ctx, new(p.terms.Keygen))
}

// naive times and verifies one iteration of the naive implementation on a sample. It scales the
// cost to all accounts and compares it with the last propagation.
func (b *bench) naive(ctx context.Context, in *folders.Input) (*naiveReport, error) {
	keys, err := b.newNaiveKey(ctx)
	if err != nil {
		return nil, err
	}
	s, err := newSample(ctx, keys)
	if err != nil {
		return nil, err
	}
	s.choose(in, b.terms, min(in.Accounts(), max(4, 3*sampleSize/len(in.Ledgers))))
	runtime.GC()
	if err := s.run(); err != nil {
		return nil, err
	}
	report := &naiveReport{Accounts: len(s.rows), Operations: s.cost}
	for _, row := range s.rows {
		report.Edges += len(row.sources) - 1
	}
	report.compare(b.report.Runs[len(b.report.Runs)-1], sizeOf(in, len(b.terms.Delta)))
	return report, nil
}

// size holds the counts that determine a propagation's cost.
type size struct {
	accounts, edges, parties, updates int
	sent                              int // number of accounts whose scores are sent to another bank
}

func sizeOf(in *folders.Input, updates int) size {
	sent := make(map[ledger.Endpoint]struct{})
	for _, l := range in.Ledgers {
		for _, e := range l.Edges {
			if e.Source.Bank == l.Bank && e.Destination.Bank != l.Bank {
				sent[e.Source] = struct{}{}
			}
		}
	}
	return size{in.Accounts(), in.Edges(), len(in.Ledgers), updates, len(sent)}
}

// estimate returns the naive implementation's CPU seconds per phase. It assumes that all initial
// scores are encrypted, and that each iteration rerandomizes the scores sent to other banks. The
// last iteration rerandomizes every score, because they are all decrypted next.
func (n size) estimate(each operations) map[string]float64 {
	accounts, update := float64(n.accounts), float64(n.edges+n.accounts)*each.Weigh
	return map[string]float64{
		propagate.Encryption: accounts * each.Encrypt,
		propagate.Scores:     float64(n.updates-1) * (update + float64(n.sent)*each.Rerandomize),
		propagate.Packing:    update + accounts*each.Rerandomize,
		propagate.Opening:    accounts * (float64(n.parties)*each.Partial + each.Combine),
	}
}

// compare fills in r.Phases and r.Total from the naive estimate for size n and the costs measured
// in run.
func (r *naiveReport) compare(run runReport, n size) {
	estimates := n.estimate(r.Operations)
	estimate, own := 0.0, 0.0
	for _, p := range run.Phases {
		if e, ok := estimates[p.Phase]; ok {
			r.Phases = append(r.Phases, compare(p.Phase, p.label, e, p.CPU))
			estimate += e
			own += p.CPU
		}
	}
	r.Total = compare("total", "total", estimate, own)
}

// sample runs the naive implementation on a subset of the accounts.
type sample struct {
	ctx       context.Context
	key       *naive.Key
	shares    []*big.Int
	threshold int
	scores    map[ledger.Endpoint]float64 // initial scores of all accounts
	rows      []row

	ciphertexts map[ledger.Endpoint]*big.Int
	sums        []*big.Int
	partials    [][]*big.Int
	cost        operations
}

// newSample returns an empty sample that uses the key and the shares in keys.
func newSample(ctx context.Context, keys []*keygen.Done) (*sample, error) {
	key := keys[0].Key
	public, err := naive.NewKey(key.N, key.Parties)
	if err != nil {
		return nil, err
	}
	s := &sample{ctx: ctx, key: public, threshold: key.Threshold}
	for _, done := range keys {
		s.shares = append(s.shares, done.Share)
	}
	return s, nil
}

// row describes the update of a sampled account's score. The sources field lists the account
// itself, followed by its payers.
type row struct {
	sources []ledger.Endpoint
	weights []uint64
	want    float64 // expected score after one iteration, computed in plaintext
}

// choose fills s.rows with evenly spaced accounts and their incoming payments in the first period.
// count is the number of accounts to select.
func (s *sample) choose(in *folders.Input, t *terms, count int) {
	s.scores = make(map[ledger.Endpoint]float64)
	results := plain.Propagate(in.Ledgers, t.Delta[:1], 1)
	all, seen := in.Accounts(), 0
	for i, l := range in.Ledgers {
		chosen := make(map[string]int) // maps account IDs to indexes in s.rows
		for a, account := range l.Accounts {
			own := ledger.Endpoint{Bank: l.Bank, ID: account.ID}
			s.scores[own] = account.Score
			seen++
			if len(s.rows) < count && seen > len(s.rows)*all/count {
				chosen[account.ID] = len(s.rows)
				s.rows = append(s.rows, row{sources: []ledger.Endpoint{own}, want: results[i].Scores[a].Final})
			}
		}
		amounts := make(map[int][]fixed.Amount)
		for _, e := range l.Edges {
			if at, ok := chosen[e.Destination.ID]; ok && e.Destination.Bank == l.Bank && e.Period == 0 {
				s.rows[at].sources = append(s.rows[at].sources, e.Source)
				amounts[at] = append(amounts[at], e.Amount)
			}
		}
		for _, at := range chosen {
			delta := t.Propagate.Delta[0]
			if len(amounts[at]) == 0 && t.Propagate.OwnFunds {
				delta = 0 // without income an account keeps its score
			}
			s.rows[at].weights = fixed.Weights(delta, amounts[at], config.DefaultWeightBits)
		}
	}
}

// run updates and verifies the sampled scores, timing each kind of operation separately.
func (s *sample) run() error {
	for _, step := range []struct {
		cost *float64
		do   func() (count int, err error)
	}{
		{&s.cost.Encrypt, s.encrypt}, {&s.cost.Weigh, s.weigh}, {&s.cost.Rerandomize, s.rerandomize},
		{&s.cost.Partial, s.decrypt}, {&s.cost.Combine, s.combine},
	} {
		before := usage.CPU()
		count, err := step.do()
		if err != nil {
			return err
		}
		if err := context.Cause(s.ctx); err != nil {
			return err
		}
		*step.cost = (usage.CPU() - before) / float64(max(count, 1))
	}
	return nil
}

func (s *sample) encrypt() (int, error) {
	s.ciphertexts = make(map[ledger.Endpoint]*big.Int)
	for _, row := range s.rows {
		for _, source := range row.sources {
			if s.ciphertexts[source] == nil && s.ctx.Err() == nil {
				score := fixed.Score(s.scores[source], config.DefaultScoreBits)
				s.ciphertexts[source] = s.key.Encrypt(rand.Reader, score)
			}
		}
	}
	return len(s.ciphertexts), nil
}

func (s *sample) weigh() (count int, err error) {
	for _, row := range s.rows {
		of := make([]*big.Int, len(row.sources))
		for j, source := range row.sources {
			of[j] = s.ciphertexts[source]
		}
		s.sums = append(s.sums, s.key.WeightedSum(of, row.weights))
		count += len(of)
	}
	return count, nil
}

func (s *sample) rerandomize() (int, error) {
	for i, sum := range s.sums {
		s.sums[i] = s.key.Rerandomize(rand.Reader, sum)
	}
	return len(s.sums), nil
}

func (s *sample) decrypt() (int, error) {
	for _, sum := range s.sums {
		if s.ctx.Err() != nil {
			break
		}
		var parts []*big.Int
		for _, share := range s.shares {
			parts = append(parts, s.key.Partial(sum, share))
		}
		s.partials = append(s.partials, parts)
	}
	return len(s.partials) * len(s.shares), nil
}

func (s *sample) combine() (int, error) {
	for i, parts := range s.partials {
		m, err := s.key.Combine(parts[:s.threshold+1])
		if err != nil {
			return 0, fmt.Errorf("naive implementation, account %d of the sample: %w", i+1, err)
		}
		got := fixed.Float(m, config.DefaultScoreBits+config.DefaultWeightBits)
		if !(math.Abs(got-s.rows[i].want) <= maxError) {
			return 0, fmt.Errorf("invalid measurement: the naive implementation computed %v for account %d of the "+
				"sample, expected %v", got, i+1, s.rows[i].want)
		}
	}
	return len(s.rows), nil
}

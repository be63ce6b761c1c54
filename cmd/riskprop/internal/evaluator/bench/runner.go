package bench

import (
	"context"
	"math/big"

	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/crypto/paillier"
	"riskprop/party/keygen"
	"riskprop/party/plain"
	"riskprop/schema"
)

// runner runs the sessions of a benchmark: in this process, or with a process for each party.
type runner interface {
	// generateKey generates the key that later sessions use.
	generateKey(ctx context.Context, session string) (*measurement, error)
	propagate(ctx context.Context, session string, in *folders.Input) (*measurement, error)
	sharedKey(ctx context.Context) (*sharedKey, error)
	// stop ends everything that still runs. It returns the usage of the server if that is a
	// process.
	stop() *serverUsage
}

// measurement is what a session has cost, and its result.
type measurement struct {
	phases map[string]cost
	around cost    // of processes, before the first round and after the last one
	cpu    float64 // from start to end
	peaks  []int64 // largest resident sets in bytes: of all parties, or of this process

	search  keygen.Stats   // of a key generation
	results []plain.Result // of a propagation, sorted by bank
}

// rounds returns what all rounds have cost together.
func (m *measurement) rounds() cost {
	var sum cost
	for _, c := range m.phases {
		sum = sum.plus(c)
	}
	return sum
}

// takeKey moves the key generation out of a session of protocol 6, into a measurement of its own.
func (m *measurement) takeKey() *measurement {
	key := m.phases[schema.Keygen]
	delete(m.phases, schema.Keygen)
	m.cpu -= key.CPU
	return &measurement{phases: map[string]cost{schema.Keygen: key}, cpu: key.CPU, peaks: m.peaks, search: m.search}
}

// serverUsage is what a server has used, from start to end.
type serverUsage struct {
	CPU  float64 `json:"cpu_seconds"`
	Peak int64   `json:"peak_bytes"`
}

// sharedKey is a key with the shares of all parties, sorted by bank. Only a benchmark has them
// together.
type sharedKey struct {
	*paillier.Key
	shares []*big.Int
}

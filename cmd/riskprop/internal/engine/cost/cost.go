// Package cost holds the constants behind the resource estimates of "check" and "bench --estimate",
// and documents how to measure them. Sizes are in bytes.
package cost

import (
	"cmp"

	"riskprop/party/node"
	"riskprop/schema"
)

// Parameters of a party's peak memory, measured as peak_bytes in "bench --processes --only
// propagate --json".
const (
	// baseBytes is the fixed overhead: the mean of the peaks measured with --accounts 300 and 3000.
	baseBytes = 80_000_000
	// With a short key and a dense network, memory peaks in the "agree" round. rowBytes is the cost
	// per edge, measured by varying --transactions with --key-bits 256. accountBytes is the
	// remaining cost per account.
	rowBytes, accountBytes = 115, 250
	// flowBytes is the cost per edge when memory peaks in a score round. gcOverhead adds 10% to the
	// ciphertexts' memory in that round for uncollected garbage. Check both with --key-bits 2048.
	flowBytes, gcOverhead = 25, 1.1
	// transferBytes is the most that parts in transfer and their garbage add in a score round. It is
	// reached at about --accounts 20000, where it is four times the ciphertexts' memory.
	transferBytes = 40_000_000
)

// Parameters of message transfer in bus/jet and party/node.
const (
	Window     = 16 * schema.MaxRecord                           // maximum bytes in flight in each direction
	LeastAhead = (node.MinReadAheadParts - 1) * schema.MaxRecord // minimum message size for prefetching
	// Hidden is the maximum fraction of a download that overlaps with the upload. It is 2 - 2/x,
	// where x is the read-ahead speedup ("x-ahead") reported by BenchmarkLink in package node.
	Hidden = 2. / 3
	// RoundTrips is the number of network round trips per protocol round: one each to write the
	// last part, to write the head, and to start reading.
	RoundTrips = 3
)

// Fractions of CPU time that do not run in parallel, from cmd/soak's profiles.
const (
	// SerialData is a party's serial time in a whole session, divided by its CPU time outside the
	// rounds that process ciphertexts. BenchmarkLedger reports it as serial/data.
	SerialData = 0.19
	// SerialLocal is the serial fraction of a month's work outside the protocol rounds.
	// BenchmarkMonth reports it as local-strict-%.
	SerialLocal = 0.18
)

// Kept is the fraction of work in the score and "final" rounds that a party does not offload to its
// workers. BenchmarkWorkers reports it.
const Kept = 0.19

// Party estimates a party's peak memory from its bank's account and edge counts and the number of
// scores sent and received per round.
func Party(accounts, edges, sent, received, keyBits int) int64 {
	ciphertext := float64(keyBits / 4)
	held := float64(accounts+received+min(accounts, sent)) * ciphertext
	scores := flowBytes*float64(edges) + gcOverhead*held + min(4*held, transferBytes)
	return baseBytes + accountBytes*int64(accounts) + max(rowBytes*int64(edges), int64(scores))
}

// Disk estimates the free disk space with which a party can prefetch a whole round of scores or
// tags, or returns 0 if its messages are too short to be prefetched. scores holds the number of
// scores in each message that it reads in a round, including its own. shared is the number of edges
// with other members.
func Disk(scores []int, shared, keyBits int) int64 {
	const tag = 32
	tags := tag * int64(shared) // size of the party's own tags, and of all its peers' together
	longest, round := tags, int64(0)
	for _, count := range scores {
		size := int64(count) * int64(keyBits/4)
		longest = max(longest, size)
		round += size
	}
	if longest < LeastAhead {
		return 0
	}
	return node.DiskReserve + 2*max(round, 2*tags) // prefetching takes at most half of the space above the reserve
}

// Month estimates the peak memory of the monthly command outside the protocol rounds. Its constants
// are fitted to peak_bytes in "bench --only month --json" for small banks, and overestimate by 20%
// at ten million payments.
func Month(accounts, payments int) int64 {
	const perAccount, perPayment = 700, 100
	return baseBytes + perAccount*int64(accounts) + perPayment*int64(payments)
}

// Server returns the memory limit for a server with the given number of NATS accounts. The limit
// accommodates concurrent reads and writes; with less, the server repeatedly reloads log blocks
// from disk.
func Server(accounts int) int64 { return int64(accounts) * (64 << 20) }

// Speed holds the CPU cost of propagation with a 2048-bit key, in milliseconds per account, per
// score update, and per edge summed in an update. The check command uses these estimates because it
// has no session to time.
//
// The values are rough fits to bench runs with varying --iterations and --transactions. For the
// ifma and portable backends, they are scaled by operation counts. The a64 backend has not been
// timed, and gets the values of portable.
type Speed struct{ Account, Update, Edge float64 }

// SpeedOf returns the speed of the named arithmetic backend of package modular.
func SpeedOf(path string) Speed {
	known := map[string]Speed{"ifma": {0.26, 0.15, 0.014}, "avx2": {0.62, 0.28, 0.013}, "adx": {1.04, 0.56, 0.021}}
	return cmp.Or(known[path], Speed{1.97, 0.94, 0.1})
}

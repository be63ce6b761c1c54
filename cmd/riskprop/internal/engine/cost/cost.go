// Package cost has every constant of the estimates that check and bench --estimate make, each with
// how to measure it. Sizes are in bytes.
package cost

import "cmp"

// The peak memory of a party, from peak_bytes of bench --processes --only propagate --json.
const (
	// baseBytes is the mean of the peaks with --accounts 300 and 3000.
	baseBytes = 80_000_000
	// The peak is in the round agree if the key is short and the network dense. With --key-bits 256,
	// rowBytes is the slope between two values of --transactions, for each edge of a bank, and
	// accountBytes is what remains for each account of a bank.
	rowBytes, accountBytes = 115, 250
	// Otherwise it is in a round of scores. Of each edge, flowBytes are left then, and the collector
	// lets garbage grow by a tenth of the live heap. Check both with --key-bits 2048.
	flowBytes, garbage = 25, 1.1
)

// The transfer of parts, as packages bus/jet and party/node do it without GOMEMLIMIT.
const (
	Window     = 16 * 512 << 10 // in flight in each direction, at most
	ReadAhead  = 1 << 30        // downloaded while a round is computed, at most
	LeastAhead = 16 * 512 << 10 // size of a message that is read ahead, at least
	// Hidden is the share of a download that is done when the upload ends, at most. It is 2 - 2/x for
	// the x-ahead of BenchmarkLink in package node.
	Hidden = 2. / 3
	// RoundTrips is the number that a round waits for: the last part, the head, and the first read.
	RoundTrips = 3
)

// The shares of CPU time that more processors do not shorten, from the profiles of cmd/soak.
const (
	// SerialData is a party's serial time in a session, relative to its work on the data: all but the
	// rounds with ciphertexts. BenchmarkLedger reports it.
	SerialData = 0.19
	// SerialLocal is the serial share of a month outside the rounds: local-strict-% of BenchmarkMonth.
	SerialLocal = 0.18
)

// Kept is the share of the rounds of scores and of final that a party computes although it has
// workers. BenchmarkWorkers reports it.
const Kept = 0.19

// Party returns the peak memory of a party, for the accounts and the edges of its bank, and the
// numbers of scores that it sends and receives in a round.
func Party(accounts, edges, sent, received, keyBits int) int64 {
	ciphertext := float64(keyBits / 4)
	sources, outgoing := float64(accounts+received)*ciphertext, float64(min(accounts, sent))*ciphertext
	scores := flowBytes*float64(edges) + garbage*(sources+outgoing+min(sources, ReadAhead))
	return baseBytes + accountBytes*int64(accounts) + max(rowBytes*int64(edges), int64(scores))
}

// Month returns the peak memory of monthly outside the rounds, for the accounts of a bank and the
// payments in its export. The constants are the slopes of peak_bytes in bench --only month --json
// for small banks, and give a fifth too much for ten million payments.
func Month(accounts, payments int) int64 {
	const perAccount, perPayment = 700, 100
	return baseBytes + perAccount*int64(accounts) + perPayment*int64(payments)
}

// Server returns the size that a server with so many accounts keeps to. That is enough for what is
// read and written at the same time: with less, it reads blocks of the log from disk repeatedly.
func Server(accounts int) int64 { return int64(accounts) * (64 << 20) }

// Speed has the milliseconds that a core takes with a key of 2048 bits for an account, for each
// update of its score, and for each edge in an update. They are rough: fitted to runs of bench that
// differ in --iterations and --transactions, and scaled by operation counts for ifma and portable.
// Only check, which runs no session, uses them.
type Speed struct{ Account, Update, Edge float64 }

// SpeedOf returns the speed of a path of package modular.
func SpeedOf(path string) Speed {
	known := map[string]Speed{"ifma": {0.25, 0.16, 0.014}, "avx2": {0.6, 0.3, 0.013}, "adx": {1, 0.6, 0.021}}
	return cmp.Or(known[path], Speed{1.9, 1, 0.1})
}

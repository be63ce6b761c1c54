//go:build race

package partytest

// Stride is the interval at which tests sample crash points and seeds. It is larger under the race
// detector, which is slow; see stride.go.
const Stride = 11

//go:build !race

package partytest

// Stride is a sampling interval: tests try every Stride-th crash point, and divide the number of
// new seeds by Stride. It is larger under the race detector, which makes a session ten times slower
// and cannot find races when all parties run in one goroutine.
const Stride = 1

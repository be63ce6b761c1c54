//go:build !race

package partytest

// Stride is a sampling interval: tests try every Stride-th crash point, and divide the number of
// new seeds by Stride. Stride is larger under the race detector. The detector makes a session ten
// times slower, and has no races to find when all parties run in one goroutine.
const Stride = 1

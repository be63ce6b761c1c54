// Package disk writes files atomically and durably, and hides the differences in file handling
// between operating systems.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package disk

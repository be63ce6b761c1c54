// Package disk writes files atomically and durably, and hides what operating systems do differently
// with files.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package disk

// Package riskprop is the entry point of the library. It propagates anti-money-laundering risk
// scores across banks by secure multi-party computation under a threshold Paillier key, with the
// defaults and guards of the command, which is built on it.
//
//   - [Month] takes a bank from a month's export to its report.
//   - [Party] runs one bank's side of a session, from Go values or the command's files, and if you
//     wish on your own NATS connection. cmd/example is a complete program.
//   - [CreateLog] creates the JetStream streams that the parties write to.
//   - [Audit] replays a session, from an evidence file or from the log, and verifies it.
//   - [Local] runs a whole consortium on an embedded server.
//   - [Work] computes for a bank's party on another machine.
//
// A bank's [Data] come from a folder or from memory. Nothing here prints or changes a setting of
// the process: progress and warnings go to [Hooks].
//
// Importing this package registers /debug/pprof/ and /debug/vars on http.DefaultServeMux, because
// the embedded NATS server imports net/http/pprof and expvar. These publish the command line and
// profiles of the process, so a program that serves HTTP should use a mux of its own.
//
// # Errors
//
// If ctx ends, the error wraps its cause; a party in the middle of a session returns [*Paused].
// [Outcome].Verdict tells a session that has ended without a result from trouble at this party
// alone, after which Run can be called again. Errors of sessions are those of package party, such
// as *party.Aborted. See docs/library.md.
package riskprop

import (
	"context"
	"errors"

	"riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/node"
)

// Hooks receive progress and supply passphrases. The zero value is silent.
type Hooks = client.Hooks

// Event is what Hooks.Progress receives.
type Event = client.Event

// The kinds of events.
const (
	Activity = client.Activity // what is being done now; the next event replaces it
	Info     = client.Info     // a step or a result
	Remark   = client.Remark   // a side note
	Warning  = client.Warning  // needs attention, though the operation continues
	Outage   = client.Outage   // the log does not answer, or answers again
)

// Parameters are the terms of a run: of a [Local] one, or through [config.Parameters.Session] of a
// [Party]. The zero value has the command's defaults.
type Parameters = config.Parameters

// AuditOptions say what [Audit] reads, and whose side it replays.
type AuditOptions = audit.Options

// Audit replays sessions from evidence files or from the log, and verifies them. If verification
// fails, the error wraps [ErrRefuted], and there is a report that says why, unless a file is
// damaged.
func Audit(ctx context.Context, o AuditOptions) (*audit.Report, error) {
	report, err := audit.Verify(ctx, o)
	return report, withCause(ctx, err)
}

// ErrRefuted is wrapped when evidence fails verification.
var ErrRefuted = audit.ErrRefuted

// ErrLate is wrapped when a party first comes to a session after its deadline.
var ErrLate = node.ErrLate

// ErrSpent is wrapped when a month has no result, and its terms allow no further attempt.
var ErrSpent = errors.New("the month has no attempts left")

// ErrAbsent is wrapped when the other members have run a month without this one.
var ErrAbsent = errors.New("the month continued without this bank")

// withCause replaces the error of a call that has noticed the end of ctx, but not returned its
// cause.
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, ctx.Err()) && !errors.Is(err, cause) {
		return cause
	}
	return err
}

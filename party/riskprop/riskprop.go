// Package riskprop is the entry point of the library. It propagates anti-money-laundering risk
// scores across banks by secure multi-party computation under a threshold Paillier key. The
// riskprop command is built on this package and shares its defaults and safeguards.
//
//   - [Month] runs a bank's monthly workflow, from export to report.
//   - [Party] runs one bank's side of a session, configured by Go values or the command's files,
//     optionally on your own NATS connection. cmd/example is a complete program.
//   - [CreateLog] creates the JetStream streams that the parties write to.
//   - [Audit] replays a session, from an evidence file or from the log, and verifies it.
//   - [Local] runs a whole consortium in one process.
//   - [Work] runs a worker, to which a party on another machine can offload computation.
//
// A bank's [Data] come from a folder or from memory. The package prints nothing and leaves
// process-wide settings unchanged. Progress and warnings go to [Hooks].
//
// # Security
//
// The protocol is secure against a semi-honest minority. A bank that modifies its program or edits
// its books may learn any score that is sent to it, and one that lies during key generation can
// learn the whole key, unless the session has version 4 or 5 (see [Parameters]). A party's state
// folder must never be lost or rolled back, and all its copies must share it. Otherwise a cheat
// with the servers' powers can have more scores decrypted than the terms allow. See
// party/SECURITY.md.
//
// # Errors
//
// If ctx is cancelled, the error wraps its cause; a [Party] or a [Month] returns it in a
// [*Paused]. [Outcome].Verdict distinguishes a session that ended without a result from a local
// failure, after which Run can be called again. Session errors, such as *party.Aborted, are defined
// in package party. See docs/library.md.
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

// Event is a notification passed to Hooks.Progress.
type Event = client.Event

// The kinds of events.
const (
	Activity = client.Activity // work in progress; superseded by the next event
	Info     = client.Info     // a routine message about progress or results
	Remark   = client.Remark   // a side note
	Warning  = client.Warning  // needs attention, though the operation continues
	Outage   = client.Outage   // the log has become unreachable or has recovered
)

// Parameters are the terms of a run. Use them directly with [Local], or convert them with
// [config.Parameters.Session] for a [Party]. The zero value selects the command's defaults.
type Parameters = config.Parameters

// AuditOptions select the input of [Audit] and the bank whose side it replays.
type AuditOptions = audit.Options

// Audit replays and verifies sessions from evidence files or the log. If verification fails, the
// error wraps [ErrRefuted] and the report explains why. A damaged file yields no report. A session
// that ended without a result also passes, if its records justify that: check its State.
func Audit(ctx context.Context, o AuditOptions) (*audit.Report, error) {
	report, err := audit.Verify(ctx, o)
	return report, withCause(ctx, err)
}

// ErrRefuted indicates that evidence failed verification.
var ErrRefuted = audit.ErrRefuted

// ErrLate indicates that a session's deadline passed before this party started the session.
var ErrLate = node.ErrLate

// ErrSpent indicates that a month has no result and its terms allow no further attempt.
var ErrSpent = errors.New("the month has no attempts left")

// ErrAbsent indicates that the other members ran a month without this bank.
var ErrAbsent = errors.New("the month continued without this bank")

// withCause returns the cancellation cause of ctx if err wraps ctx.Err() but not that cause.
// Otherwise it returns err.
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, ctx.Err()) && !errors.Is(err, cause) {
		return cause
	}
	return err
}

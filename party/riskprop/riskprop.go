// Package riskprop is the entry point of the library. It propagates anti-money-laundering risk
// scores across banks under a threshold Paillier key, with the defaults and guards of the command.
package riskprop

import (
	"context"

	"riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/node"
)

// Hooks receive progress and supply passphrases. The zero value is silent.
type Hooks = client.Hooks

// Event is what Hooks.Progress receives.
type Event = client.Event

// Parameters are the terms of a [Local] run. The zero value has the command's defaults.
type Parameters = config.Parameters

// AuditOptions say what [Audit] reads, and whose side it replays.
type AuditOptions = audit.Options

// Audit replays sessions from evidence files or from the log, and verifies them. If verification
// fails, the error wraps [ErrRefuted], and there is a report that says why, unless a file is damaged.
func Audit(ctx context.Context, o AuditOptions) (*audit.Report, error) { return audit.Verify(ctx, o) }

// ErrRefuted is wrapped when evidence fails verification.
var ErrRefuted = audit.ErrRefuted

// ErrLate is wrapped when a party first comes to a session after its deadline.
var ErrLate = node.ErrLate

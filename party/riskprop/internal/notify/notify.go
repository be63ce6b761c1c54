// Package notify delivers progress messages and warnings to the caller's hooks. It can redact
// messages that may contain account IDs, and suppress warnings that repeat during polling.
package notify

import (
	"errors"
	"fmt"

	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/ledger/warning"
)

// Notifier adds redaction and deduplication to hooks. The zero value is silent.
type Notifier struct {
	client.Hooks
	Detailed bool // allow account IDs in messages

	warned map[string]bool
}

// Redact returns err if n.Detailed is set. Otherwise it returns errors.New(text), since err may
// contain account IDs.
func (n *Notifier) Redact(err error, text string) error {
	if n.Detailed {
		return err
	}
	return errors.New(text)
}

// SeeDetails tells the user how to view the details about month that are omitted when
// [Notifier.Detailed] is false.
func SeeDetails(month store.Month) string {
	return fmt.Sprintf("details omitted because they may name accounts: run riskprop monthly --month %s --dry-run",
		month)
}

// WarnRedacted emits warnings in full if n.Detailed is set, and otherwise only their count. A dry
// run of month must show them.
func (n *Notifier) WarnRedacted(month store.Month, about string, warnings warning.List) {
	if !n.Detailed && len(warnings) > 0 {
		n.Notify(client.Warning, "%s about %s: %s", human.Count(len(warnings), "warning"), about, SeeDetails(month))
		return
	}
	for _, w := range warnings {
		n.Notify(client.Warning, "%s", w)
	}
}

// WarnOnce emits a warning, suppressing duplicates. It is not safe for concurrent use.
func (n *Notifier) WarnOnce(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if n.warned[text] {
		return
	}
	if n.warned == nil {
		n.warned = make(map[string]bool)
	}
	n.warned[text] = true
	n.Notify(client.Warning, "%s", text)
}

// Steps shows the progress of an activity.
func Steps(hooks client.Hooks, text string, step, steps int) {
	if hooks.Progress != nil {
		hooks.Progress(client.Event{Kind: client.Activity, Text: text, Step: step, Steps: steps})
	}
}

// Reading returns a callback that shows how much of a file has been read.
func Reading(hooks client.Hooks) func(file string, percent int) {
	return func(file string, percent int) { Steps(hooks, "reading "+file, percent, 100) }
}

// Warn returns a callback that emits warnings.
func Warn(hooks client.Hooks) store.Warn {
	return func(format string, args ...any) { hooks.Notify(client.Warning, format, args...) }
}

package riskprop

import (
	"context"
	"errors"
	"strings"

	"riskprop/party/human"
	"riskprop/party/month/step"
	"riskprop/party/node"
)

// updateLocalReport updates the local report before a step that may block for a long time. It
// removes the report once the month has a joint result.
func (w *monthWork) updateLocalReport(next step.Step) {
	switch {
	case w.DryRun:
	case w.hasJointResult():
		w.local.Remove()
	case next.Kind == step.TakePart:
		w.local.SetWaitReason(next.Session + " has begun, and has no result yet")
	case next.Kind == step.Wait:
		reason := whyWaiting(w.Config.Name, w.view())
		w.local.Update(reason, w.dropLedger)
		w.local.SetWaitReason(reason)
	case next.Kind == step.Load && w.reader != nil:
		w.local.Update(whyWaiting(w.Config.Name, w.view()), w.dropLedger)
	case next.Kind == step.Load, next.Kind == step.Connect:
		const reason = "the bank has not reached the servers yet"
		w.local.Update(reason, w.dropLedger)
		w.local.SetWaitReason(reason)
	}
}

func (w *monthWork) hasJointResult() bool {
	record, _ := w.folders.Record(w.month) // w.snapshot reports this error
	return w.reports.HasJointResult(w.month, record)
}

// dropLedger frees the in-memory ledger. It is reloaded when the session needs it.
func (w *monthWork) dropLedger() {
	if w.attempt != nil {
		w.attempt.unload()
	}
}

// observe forwards e to Trace.Observe, and records in the local report which banks the session is
// waiting for.
func (w *monthWork) observe(e node.Event) {
	if e.Kind == node.Waiting {
		w.local.SetWaitReason(w.session + " has no result yet, and was last waiting for " + human.List(e.Awaited))
	}
	if w.Trace.Observe != nil {
		w.Trace.Observe(e)
	}
}

// finishLocalReport records in the local report why the invocation ended, or removes the report if
// there is a joint result.
func (w *monthWork) finishLocalReport(ctx context.Context, state string, err error) {
	if w.DryRun || errors.Is(err, errReloaded) || (w.Accept && err != nil) {
		return
	}
	var reason string
	switch {
	case w.hasJointResult():
		w.local.Remove()
		return
	case state == "alarm" && w.record.AwaitsReview():
		reason = "no attempt begins until a person accepts these alarms: " +
			strings.Join(w.record.Alarms.Texts(), "; ")
	case state == "alarm":
		reason = "the data are in doubt, and so is this report, until a person accepts these alarms: " +
			strings.Join(w.record.Alarms.Texts(), "; ")
	case state == "accepted":
		reason = "the alarms are accepted, and the next call of monthly goes on"
	case state == "export" && w.inputs.Upload() != nil:
		reason = "an upload is unfinished. This report is from the data as they were last prepared"
	case state == "export":
		reason = "the export from which this report was made has been removed, and a new one is awaited"
	case state == "idle":
		reason = "the bank is not a member in this month"
	case err == nil:
		return
	case w.dataErr != nil && ctx.Err() == nil, w.inputErr != nil:
		reason = human.OneLine(err) + ". This report is from the data as they were last prepared"
	default:
		reason = human.OneLine(withCause(ctx, err))
	}
	if err != nil && ctx.Err() == nil {
		w.local.Update(reason, w.dropLedger)
	}
	w.local.SetReason(reason)
	if page := w.files().LocalPage(w.month); page != "" && !w.files().HasScores(w.session) {
		w.Hooks.Notify(Info, "%s has no joint result. Its local report is %s", w.month, page)
	}
}

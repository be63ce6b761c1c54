package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

// Errors for a paused party or an ended session must not be reworded as an interruption.
func TestExplainInterruption(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("interrupt signal received"))
	pause := &riskprop.Paused{Name: "alice", Where: "round 0 (agree) of keys", Cause: context.Cause(ctx)}
	if got := explainInterruption(ctx, pause, true); got != error(pause) {
		t.Error(got)
	}
	if got := explainInterruption(ctx, errors.Join(party.ErrSplit, context.Canceled), false).Error(); strings.Contains(got, "stopped") {
		t.Error(got)
	}
	const resume = "stopped: interrupt signal received; run the same command to resume"
	if got := explainInterruption(ctx, context.Canceled, true).Error(); got != resume {
		t.Error(got)
	}
}

// Errors that end the session for all members have a different exit status from local errors.
func TestStatusOf(t *testing.T) {
	for _, c := range []struct {
		err     error
		status  int
		verdict party.Verdict
	}{
		{&party.Blame{Party: "bob", Err: errors.New("x")}, StatusEnded, "blame"},
		{&party.Aborted{By: "bob"}, StatusEnded, "aborted"},
		{&party.Refusal{Reason: "x", Err: errors.New("x")}, StatusEnded, "refused"},
		{party.ErrSplit, StatusEnded, "split"},
		{&schema.Disagreement{}, StatusEnded, "disagree"},
		{party.ErrMissing, StatusEnded, "missing"},
		{party.ErrInput, StatusFailed, "input"},
		{fmt.Errorf("%w: %w", party.ErrInput, schema.ErrDisagree), StatusFailed, "input"},
		{bus.ErrRollback, StatusFailed, "failed"},
		{context.Canceled, StatusFailed, "failed"},
		{riskprop.ErrLate, StatusEnded, "failed"},
		{&party.RoundError{Err: errors.New("x")}, StatusEnded, "unfit"},
	} {
		if got := statusOf(fmt.Errorf("wrapped: %w", c.err)); got != c.status {
			t.Errorf("%v has status %d", c.err, got)
		}
		if got := party.VerdictOf(fmt.Errorf("wrapped: %w", c.err)); got != c.verdict {
			t.Errorf("%v has verdict %s", c.err, got)
		}
	}
	if party.VerdictOf(nil) != "done" {
		t.Error("no error is no verdict")
	}
}

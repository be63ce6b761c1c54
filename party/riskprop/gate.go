package riskprop

import (
	"context"
	"encoding/hex"
	"path/filepath"
	"slices"

	"riskprop/bus"
	"riskprop/bus/disk"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/sent"
	"riskprop/schema"
)

// scoreGate decides on a party's writes up to its first score. It asks the run's guard in each
// round, and lets no score pass before the run has a record within the limit of max_runs.
type scoreGate struct {
	member  *run
	log     bus.Log
	machine *party.Machine

	passed int      // the rounds before this one need no further decision
	first  int      // the first round of scores; 0 until it begins
	own    sent.Run // from that round on
	open   bool     // the run has its record
}

// observe notes where the scores begin, and passes the event on to the run.
func (g *scoreGate) observe(e node.Event) {
	if e.Kind == node.Began && e.Plan.Phase == propagate.Encryption {
		_, transcript := g.machine.Position()
		g.first = e.Round
		g.own = g.member.limit().OwnRun()
		g.own.Transcript = hex.EncodeToString(transcript[:])
	}
	g.member.show(e)
}

// pass returns an error if a record must not be written. It advances the watermark after the guard,
// so that a refusal leaves no trace, and before the run is counted, so that a rollback costs none.
func (g *scoreGate) pass(ctx context.Context, subject string, data []byte, w *sent.Watermark) error {
	round := g.machine.Number()
	if g.open || round < g.passed || g.isAbort(subject, data) {
		return w.Advance(g.machine)
	}
	if g.first > 0 {
		err := g.passScores(ctx, w)
		g.open = err == nil
		return err
	}
	if err := g.ask(false); err != nil {
		return err
	}
	g.passed = round + 1
	return w.Advance(g.machine)
}

func (g *scoreGate) isAbort(subject string, data []byte) bool {
	event, err := schema.Open(subject, data, g.member.roster())
	return err == nil && event.Head != nil && event.Head.Abort != nil
}

func (g *scoreGate) ask(scores bool) error {
	if g.member.guard == nil {
		return nil
	}
	return g.member.guard(scores)
}

// passScores precedes this process's first write in or after the first round of scores.
func (g *scoreGate) passScores(ctx context.Context, w *sent.Watermark) error {
	r := g.member
	if g.machine.Number() > g.first { // the party has signed its scores, perhaps in an earlier release
		if err := w.Advance(g.machine); err != nil {
			return err
		}
		return r.recordSigned(g.own)
	}
	logged, err := r.limit().LoggedRuns(ctx, g.log)
	if err != nil {
		return err
	}
	resumes, err := g.resumes(ctx, w)
	if err == nil && !resumes {
		err = g.ask(true)
	}
	if err != nil {
		return err
	}
	if err := w.Advance(g.machine); err != nil {
		return err
	}
	if err := r.claimRun(g.own, logged); err != nil || resumes || r.sending == nil {
		return err
	}
	return r.sending()
}

// resumes reports whether a score of this run is on the log. Parts have no signature, so the
// party's own files must confirm that it has come so far.
func (g *scoreGate) resumes(ctx context.Context, w *sent.Watermark) (bool, error) {
	r := g.member
	h, err := sent.ReadHistory(r.Config, g.own.Covers, nil)
	if err != nil || (w.StartRound() < g.first && !slices.ContainsFunc(h.Runs, g.own.Is)) {
		return false, err
	}
	return r.limit().HasParts(ctx, g.log, r.named(), g.first)
}

// claimRun gives a run its record, unless that would exceed the limit. Earlier runs get theirs
// first, so that all processes compete for the same number.
func (r *run) claimRun(own sent.Run, logged []sent.Run) error {
	for own.Covers != "" {
		h, err := sent.ReadHistory(r.Config, own.Covers, logged)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(h.Runs, own.Is) {
			return disk.SyncFolder(filepath.Dir(h.Next)) // its creator may have been killed before that
		}
		own.MaxRuns = r.limit().MaxRuns(h)
		if err := r.limit().Check(h.Sessions(), own.MaxRuns); err != nil {
			return err
		}
		if err := h.RecordNext(own); err != nil {
			return err
		}
	}
	return nil
}

// recordSigned gives a record to a run whose scores are out, whatever the limit.
func (r *run) recordSigned(own sent.Run) error {
	for own.Covers != "" {
		h, err := sent.ReadHistory(r.Config, own.Covers, nil)
		if err != nil || slices.ContainsFunc(h.Runs[:h.Recorded], own.MayBe) {
			return err
		}
		own.MaxRuns = r.limit().MaxRuns(h)
		if err := h.RecordNext(own); err != nil {
			return err
		}
	}
	return nil
}

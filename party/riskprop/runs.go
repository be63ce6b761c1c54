package riskprop

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// checkRuns returns an error if this member has had scores opened in max_runs sessions that cover
// the same data, or still can have in those that it has begun. Every session gives other sums of
// the same scores, and from enough of them a bank can compute the scores of others. A session that
// has begun goes on.
func (r *run) checkRuns(ctx context.Context, log bus.Log, manifest schema.PropagateManifest) error {
	if manifest.MaxRuns == 0 {
		return nil
	}
	var begun, earlier []string
	var resumed bool
	err := bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(record bus.Record) error {
		event, err := schema.Open(record.Subject, record.Data, r.roster())
		if slot := event.Slot; err == nil && slot.From == r.Config.Name && slot.Proto == schema.Propagate {
			resumed = resumed || slot.Session == r.session.ID
			if len(event.Head.Parts) > 0 { // aborts and probes have no manifest
				begun = append(begun, slot.Session)
			}
		}
		return nil
	})
	if err != nil || resumed {
		return err
	}
	for _, session := range begun {
		counts, err := r.opens(ctx, log, session, manifest.Covers)
		if err != nil {
			return err
		}
		if counts {
			earlier = append(earlier, session)
		}
	}
	if len(earlier) >= int(manifest.MaxRuns) {
		return fmt.Errorf("%s covers %s, as %s did, and max_runs allows %d such sessions: each reveals more about the scores of other banks",
			r.session.ID, manifest.Covers, strings.Join(earlier, ", "), manifest.MaxRuns)
	}
	return nil
}

// opens reports whether a session that this member has begun covers the same data, and has opened
// scores or still can. It cannot if somebody has ended it before, or if its deadline has passed.
func (r *run) opens(ctx context.Context, log bus.Log, id, covers string) (bool, error) {
	own, err := session.SignedBy(ctx, log, party.Session{Proto: schema.Propagate, ID: id, Roster: r.roster()}, r.Config.Name)
	if errors.Is(err, bus.ErrNone) {
		return false, fmt.Errorf("max_runs cannot be checked: the log does not return the manifest that %s has signed for %s: "+
			"ask the operator to run riskprop log check", r.Config.Name, id)
	}
	if err != nil || own.Propagate.Covers != covers {
		return false, err
	}
	final := propagate.PackingRound(own.Propagate)
	ended := own.Propagate.Deadline > 0 && time.Now().Unix() > int64(own.Propagate.Deadline)
	opens := false
	err = bus.ReadAll(ctx, log, 0, schema.HeadFilter(id, schema.Propagate), func(record bus.Record) error {
		event, err := schema.Open(record.Subject, record.Data, r.roster())
		switch {
		case err != nil || event.Slot.Round > final:
		case event.Head.Abort != nil: // all were still needed
			ended = true
		case event.Slot.Round == final && event.Slot.Page == 0 && event.Slot.From == r.Config.Name:
			opens = true
		}
		return nil
	})
	return opens || !ended, err
}

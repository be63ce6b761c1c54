package riskprop

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/session"
	"riskprop/schema"
)

// progress is how far a propagation has come, by the heads on the log.
type progress struct {
	round   int  // the last in which this member has listed parts
	aborted bool // by anybody
}

// checkRuns returns an error if this member has sent scores in max_runs other sessions that cover
// the same data, or still can. Every session gives other sums of the same scores, with fresh noise,
// and what was sent in one can be opened in another. A session goes on if it has sent scores
// itself, or has ended.
func (r *run) checkRuns(ctx context.Context, log bus.Log, manifest schema.PropagateManifest) error {
	if manifest.MaxRuns == 0 {
		return nil
	}
	var others, earlier []string // that this member has begun; that count
	sessions := make(map[string]progress)
	roster := r.roster().WithFormer()
	err := bus.ReadAll(ctx, log, 0, schema.HeadFilter("*", schema.Propagate), func(record bus.Record) error {
		event, err := schema.Open(record.Subject, record.Data, roster)
		if err != nil {
			return nil
		}
		slot, p := event.Slot, sessions[event.Slot.Session]
		p.aborted = p.aborted || event.Head.Abort != nil
		if slot.From == r.Config.Name && slot.Page == 0 && len(event.Head.Parts) > 0 {
			p.round = slot.Round
			if slot.Round == 0 && slot.Session != r.session.ID {
				others = append(others, slot.Session)
			}
		}
		sessions[slot.Session] = p
		return nil
	})
	if err != nil || sessions[r.session.ID].aborted {
		return err
	}
	if sent, err := r.sentScores(ctx, log, manifest, sessions[r.session.ID]); err != nil || sent {
		return err
	}
	for _, id := range others {
		other := party.Session{Proto: schema.Propagate, ID: id, Roster: roster}
		own, err := session.SignedBy(ctx, log, other, r.Config.Name)
		if errors.Is(err, bus.ErrNone) {
			return fmt.Errorf("max_runs cannot be checked: the log does not return the manifest that %s has signed "+
				"for %s: ask the operator to run riskprop log check", r.Config.Name, id)
		}
		if err != nil {
			return err
		}
		m := own.Propagate
		if m.Covers != manifest.Covers {
			continue
		}
		sent, err := r.sentScores(ctx, log, m, sessions[id])
		if err != nil {
			return err
		}
		expired := m.Deadline > 0 && r.hasPassed(ctx, time.Unix(int64(m.Deadline), 0))
		if sent || !sessions[id].aborted && !expired && m.Roster == manifest.Roster {
			earlier = append(earlier, id)
		}
	}
	if len(earlier) >= int(manifest.MaxRuns) {
		return fmt.Errorf("%s covers %s, as %s did, and max_runs allows %d such sessions: each reveals more about the "+
			"scores of other banks. If all banks accept that, they all set max_runs: %d; see docs/troubleshooting.md",
			r.session.ID, manifest.Covers, strings.Join(earlier, ", "), manifest.MaxRuns, len(earlier)+1)
	}
	return nil
}

// sentScores reports whether this member has sent scores in a session. Parts precede their head,
// and their recipient can open them without it.
func (r *run) sentScores(ctx context.Context, log bus.Log, m schema.PropagateManifest, p progress) (bool, error) {
	named := party.Session{Proto: schema.Propagate, ID: m.Session, Roster: r.roster()}
	s := session.Description{Session: named, Propagate: m}
	first, err := s.EncryptionRound(ctx, log)
	if err != nil || p.round >= first {
		return true, err
	}
	for _, name := range r.roster().Names() {
		part := schema.Slot{Session: m.Session, Proto: schema.Propagate, Round: first, To: name, From: r.Config.Name}
		if _, err := log.Get(ctx, part.Subject()); !errors.Is(err, bus.ErrNone) {
			return true, err
		}
	}
	return false, nil
}

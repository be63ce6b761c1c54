package riskprop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// checkRuns returns an error if this member has sent scores in max_runs other sessions that cover
// the same data, or still can. Every session gives other sums of the same scores, with fresh noise,
// and what was sent in one can be opened in another. A session goes on if it has sent scores
// itself, or has ended. This check only saves work: scoreGate enforces the limit.
func (r *run) checkRuns(ctx context.Context, log bus.Log, manifest schema.PropagateManifest) error {
	logged, err := r.loggedRuns(ctx, log)
	if err != nil || logged.own.aborted {
		return err
	}
	h, err := readSent(r.Config, manifest.Covers, logged.sent)
	if err != nil {
		return err
	}
	mayResume := func(s sentRun) bool { return s.Transcript != "" && s.mayBe(r.ownRun()) }
	if logged.own.begun && slices.ContainsFunc(h.runs, mayResume) {
		return nil
	}
	earlier := sessionsOf(h.runs)
	for _, id := range logged.open {
		if !slices.Contains(earlier, id) {
			earlier = append(earlier, id)
		}
	}
	refusal := r.checkLimit(earlier, r.runLimit(h.runs))
	if refusal == nil {
		return nil
	}
	own := &session.Description{Session: r.named(), Propagate: manifest}
	if sent, err := r.sentScores(ctx, log, own, logged.own); err != nil || sent {
		return err
	}
	return refusal
}

// ownRun describes this run, as far as its files tell.
func (r *run) ownRun() sentRun {
	m, _ := r.session.Propagation() // a key generation covers nothing
	return sentRun{Covers: m.Covers, Session: r.session.ID, Log: r.Config.Log, MaxRuns: int(m.MaxRuns)}
}

// invitation returns the party's invitation if the session covers a month, or else nil.
func (r *run) invitation() *config.Invitation {
	if !config.IsMonth(r.ownRun().Covers) {
		return nil
	}
	return cmp.Or(r.Config.Invitation, r.Consortium.Invitation)
}

// runLimit returns the session's max_runs, or else that of earlier runs, or else the invitation's.
func (r *run) runLimit(earlier []sentRun) int {
	own := r.ownRun()
	limit := cmp.Or(own.MaxRuns, inheritedLimit(earlier))
	if v := r.invitation(); v != nil && limit == 0 {
		terms, _ := v.Terms(own.Covers) // a month that is out of range has none
		return terms.MaxRuns
	}
	return limit
}

// checkLimit returns an error if a limit allows no run after the earlier ones.
func (r *run) checkLimit(earlier []string, limit int) error {
	if limit == 0 || len(earlier) < limit {
		return nil
	}
	covers := r.ownRun().Covers
	remedy := fmt.Sprintf("they all set max_runs: %d", len(earlier)+1)
	if r.invitation() != nil {
		remedy = "the operator runs riskprop invite --repeat " + covers + ", and they all join"
	}
	return fmt.Errorf("%s covers %s, as %s did, and max_runs allows %d such sessions: each reveals more about the "+
		"scores of other banks. If all banks accept that, %s; see docs/troubleshooting.md",
		r.session.ID, covers, strings.Join(earlier, ", "), limit, remedy)
}

// progress is how far a propagation has come, by the heads on the log.
type progress struct {
	begun   bool // by this member
	round   int  // the last in which this member has listed parts
	aborted bool // by anybody
}

// runsOnLog is what the log shows of a member's sessions that cover the same data.
type runsOnLog struct {
	own  progress  // of this session
	sent []sentRun // other sessions in which it has sent scores
	open []string  // other sessions of this roster in which it still can
}

// loggedRuns reads the log. If no limit can apply, it lists no sessions, and so replays none.
func (r *run) loggedRuns(ctx context.Context, log bus.Log) (found runsOnLog, err error) {
	covers := r.ownRun().Covers
	local, err := readSent(r.Config, covers, nil)
	if err != nil || covers == "" {
		return found, err
	}
	others, sessions, err := r.readProgress(ctx, log)
	if err != nil {
		return found, err
	}
	found.own = sessions[r.session.ID]
	limited := r.runLimit(local.runs) > 0
	var same []*session.Description
	for _, id := range others {
		s, err := r.signedSession(ctx, log, id)
		switch {
		case !limited && (errors.Is(err, bus.ErrNone) || errors.Is(err, schema.ErrUntrusted)):
		case errors.Is(err, bus.ErrNone):
			return found, fmt.Errorf("max_runs cannot be checked: the log does not return the manifest that %s has "+
				"signed for %s: ask the operator to run riskprop log check", r.Config.Name, id)
		case err != nil:
			return found, err
		case s.Propagate.Covers == covers:
			same = append(same, s)
			limited = limited || s.Propagate.MaxRuns > 0
		}
	}
	if !limited {
		return found, nil
	}
	for _, s := range same {
		m, p := s.Propagate, sessions[s.ID]
		sent, err := r.sentScores(ctx, log, s, p)
		if err != nil {
			return found, err
		}
		expired := m.Deadline > 0 && r.hasPassed(ctx, time.Unix(int64(m.Deadline), 0))
		if sent {
			found.sent = append(found.sent, sentRun{Session: s.ID, Log: r.Config.Log, MaxRuns: int(m.MaxRuns)})
		} else if !p.aborted && !expired && m.Roster == r.roster().Digest() {
			found.open = append(found.open, s.ID)
		}
	}
	return found, nil
}

// known returns the latest consortium, with the former ones and the invitation.
func (r *run) known() *config.Consortium {
	v := r.Config.Invitation
	if v == nil {
		return r.Consortium
	}
	c := v.Consortium()
	c.Invitation = v
	return c
}

// knownRosters returns the session's roster, and all others that the party knows.
func (r *run) knownRosters() []*schema.Roster {
	rosters := []*schema.Roster{r.roster()}
	for _, c := range r.known().All() {
		if c.Roster().Digest() != r.roster().Digest() {
			rosters = append(rosters, c.Roster())
		}
	}
	return rosters
}

// readProgress returns the other propagations that this member has begun, and the progress of all.
func (r *run) readProgress(ctx context.Context, log bus.Log) ([]string, map[string]progress, error) {
	var others []string
	sessions := make(map[string]progress)
	rosters := append(r.knownRosters(), r.roster().WithFormer())
	err := bus.ReadAll(ctx, log, 0, schema.HeadFilter("*", schema.Propagate), func(record bus.Record) error {
		event, err := schema.OpenAny(record.Subject, record.Data, rosters)
		if err != nil {
			return nil
		}
		slot, p := event.Slot, sessions[event.Slot.Session]
		p.aborted = p.aborted || event.Head.Abort != nil
		if slot.From == r.Config.Name && slot.Page == 0 && len(event.Head.Parts) > 0 {
			p.begun = true
			p.round = max(p.round, slot.Round)
			if slot.Round == 0 && slot.Session != r.session.ID {
				others = append(others, slot.Session)
			}
		}
		sessions[slot.Session] = p
		return nil
	})
	return others, sessions, err
}

// signedSession returns a propagation as this member has signed it, with its present or former
// keys. It has the roster of that session if the party knows it, and otherwise the present one.
func (r *run) signedSession(ctx context.Context, log bus.Log, id string) (s *session.Description, err error) {
	rosters := r.knownRosters()
	for _, roster := range rosters {
		named := party.Session{Proto: schema.Propagate, ID: id, Roster: roster.WithFormer()}
		s, err = session.SignedBy(ctx, log, named, r.Config.Name)
		if !errors.Is(err, bus.ErrNone) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(rosters, func(roster *schema.Roster) bool { return roster.Digest() == s.Propagate.Roster })
	s.Roster = rosters[max(i, 0)]
	if i >= 0 || s.Propagate.Covers != r.ownRun().Covers {
		return s, nil
	}
	subset, err := client.ConsortiumOf(ctx, log, r.known(), id) // of an attempt without some banks
	if err != nil {
		return nil, err
	}
	if subset.Roster().Digest() == s.Propagate.Roster {
		s.Roster = subset.Roster()
	}
	return s, nil
}

// sentScores reports whether this member has sent scores in a session.
func (r *run) sentScores(ctx context.Context, log bus.Log, s *session.Description, p progress) (bool, error) {
	first, err := s.EncryptionRound(ctx, log)
	if err != nil || p.round >= first {
		return true, err
	}
	return r.hasParts(ctx, log, s.Session, first)
}

// hasParts reports whether this member has begun to write to a member in a round. Parts precede
// their head, and their recipient can open them without it.
func (r *run) hasParts(ctx context.Context, log bus.Log, s party.Session, round int) (bool, error) {
	for _, name := range s.Roster.Names() {
		part := schema.Slot{Session: s.ID, Proto: s.Proto, Round: round, To: name, From: r.Config.Name}
		if _, err := log.Get(ctx, part.Subject()); !errors.Is(err, bus.ErrNone) {
			return true, err
		}
	}
	return false, nil
}

package audit

import (
	"context"
	"fmt"
	"slices"

	"riskprop/crypto/ladder"
	"riskprop/party/internal/evidence"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// takeRecord completes an entry from saved heads with the saver's replay, unless signed data
// contradict that.
func (v *survey) takeRecord(ctx context.Context, e *entry) error {
	r, found := findReplay(e.source.saved.Replays, e.named)
	if !found && !e.chain.isJoint() {
		return nil
	}
	r.Outcome = schema.Printable(r.Outcome)
	e.RecordedBy = e.source.saved.Saver
	problem := e.contradiction(r)
	_, done := v.stated(e.month, func(s statement) bool {
		return s.source == e.source && s.Session == e.Session && s.State == schema.MonthDone
	})
	if problem == "" && done && (r.Status == statusFailed || r.Status == statusUnfinished) {
		problem = "the record has no result, and the members have signed that they have one"
	}
	if problem == "" && r.Status != statusUnverified {
		g, err := e.source.agreement(ctx, e.described)
		if err != nil {
			return err
		}
		if g != nil {
			problem = g.breach()
		}
	}
	if problem != "" {
		r = evidence.Replay{Name: e.Name, Status: statusUnverified, Outcome: "failed verification: " + problem}
	}
	e.setReplay(r)
	return nil
}

// contradiction says why a recorded replay cannot be that of the entry's heads, or returns "".
func (e *entry) contradiction(r evidence.Replay) string {
	c := e.chain
	switch {
	case r.Status == statusUnverified && r.Released == nil:
		return ""
	case !slices.Contains([]string{statusResult, statusFailed, statusUnfinished, statusUnverified}, r.Status):
		return "the file records no replay of it"
	case c.gap() != "":
		return c.gap()
	case e.described == nil || len(c.trail) > 1 && e.described.Signers < c.Roster.Len():
		return "a manifest is missing or changed"
	case !c.leadsTo(r.Transcript, r.Without), r.Status == statusResult && !c.endsIn(r.Transcript, r.Without):
		return "the heads do not lead to the recorded transcript"
	case r.Status == statusFailed && c.aborts == nil:
		return "no member has signed the recorded failure"
	case r.Released != nil, r.Status == statusResult && e.described.Propagate.AlertShare > 0:
		return e.checkReleased(r.Released)
	}
	return ""
}

// partOverhead bounds the bytes of a part beyond its data.
const partOverhead = 40

// checkReleased compares recorded counts with the signed budgets, and with the signed size of the
// round release, which has the masks of each bank's released scores in whole words.
func (e *entry) checkReleased(released map[string]int) string {
	c, m := e.chain, e.described.Propagate
	if m.AlertShare == 0 || len(released) != c.Roster.Len() {
		return "the recorded numbers of scores are not those of this session"
	}
	planes := ladder.Sharing{Parties: c.Roster.Len()}.Planes() * (propagate.Rules(m).AlertBits() + ladder.Fraction)
	size := 0
	for _, name := range c.Roster.Names() {
		count, found := released[name]
		if budget := m.Budget(e.described.Accounts[name]); !found || count < 0 || count > budget {
			return fmt.Sprintf("the record gives %s %d scores, and its signed budget is %d", name, count, budget)
		}
		size += planes * ladder.Size(count)
	}
	fitting := slices.DeleteFunc(c.headsAt(c.last()), func(head schema.Event) bool {
		excess := -size
		for _, part := range head.Head.Parts {
			excess += int(part.Size)
		}
		paged := head.Head.Before != [32]byte{} // it lists only the last parts
		return !paged && (excess < 0 || excess > partOverhead*len(head.Head.Parts))
	})
	if !c.isMajority(sendersOf(fitting)) {
		return "the recorded numbers of scores do not fit the signed size of their release"
	}
	return ""
}

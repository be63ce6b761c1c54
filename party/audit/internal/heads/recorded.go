package heads

import (
	"fmt"
	"slices"

	"riskprop/crypto/ladder"
	"riskprop/party"
	"riskprop/party/internal/evidence"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// The statuses of a session in the register and in saved heads.
const (
	StatusResult     = "result"
	StatusFailed     = "failed"
	StatusUnfinished = "unfinished"
	StatusUnverified = "unverified" // failed verification or cannot be replayed
	StatusLost       = "lost"
)

// FindReplay returns the recorded replay of a session.
func FindReplay(replays []evidence.Replay, named party.Session) (evidence.Replay, bool) {
	at := slices.IndexFunc(replays, func(r evidence.Replay) bool {
		return r.Session == named.ID && r.Protocol == named.Proto
	})
	if at < 0 {
		return evidence.Replay{}, false
	}
	return replays[at], true
}

// Contradiction explains how the recorded replay r conflicts with the heads, or returns "" if it
// does not. described is nil if the session has no valid manifest.
func (c *Chain) Contradiction(r evidence.Replay, described *session.Description) string {
	switch {
	case r.Status == StatusUnverified && r.Released == nil:
		return ""
	case !slices.Contains([]string{StatusResult, StatusFailed, StatusUnfinished, StatusUnverified}, r.Status):
		return "the file records no replay of it"
	case c.describeGap() != "":
		return c.describeGap()
	case described == nil || (len(c.trail) > 1 && described.Signers < c.Roster.Len()):
		return "a member's signed terms are missing or changed"
	case !c.leadsTo(r.Transcript, r.Without), r.Status == StatusResult && !c.endsIn(r.Transcript, r.Without):
		return "the heads do not lead to the recorded transcript hash"
	case r.Status == StatusFailed && c.Aborts == nil:
		return "no member has signed the recorded failure"
	case r.Released != nil, r.Status == StatusResult && described.Propagate.AlertShare > 0:
		return c.checkReleased(r.Released, described)
	}
	return ""
}

// partOverhead is the maximum encoding overhead of a message part, in bytes.
const partOverhead = 40

// checkReleased returns a message if the recorded numbers of released scores contradict signed
// data, or "" otherwise. Each number must be within the bank's alert_share limit. Together they
// must also match the message size in the "release" round, which carries one mask per released
// score, padded to whole words.
func (c *Chain) checkReleased(released map[string]int, described *session.Description) string {
	m := described.Propagate
	if m.AlertShare == 0 || len(released) != c.Roster.Len() {
		return "the recorded numbers of scores are not those of this session"
	}
	planes := ladder.Sharing{Parties: c.Roster.Len()}.Planes() * (propagate.Rules(m).AlertBits() + ladder.Fraction)
	size := 0
	for _, name := range c.Roster.Names() {
		count, found := released[name]
		if budget := m.Budget(described.Accounts[name]); !found || count < 0 || count > budget {
			return fmt.Sprintf("the record gives %s %d scores, but its signed budget is %d", name, count, budget)
		}
		size += planes * ladder.Size(count)
	}
	fitting := slices.DeleteFunc(c.headsAt(c.last()), func(head schema.Event) bool {
		excess := -size
		for _, part := range head.Head.Parts {
			excess += int(part.Size)
		}
		paged := head.Head.Before != [32]byte{} // some parts are listed in earlier pages, so the sum is incomplete
		return !paged && (excess < 0 || excess > partOverhead*len(head.Head.Parts))
	})
	if !c.isMajority(sendersOf(fitting)) {
		return "the recorded numbers of scores do not match the signed size of their release"
	}
	return ""
}

package register

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

// Values of Entry.Terms, which relates a session to its month's terms.
const (
	TermsAgreed   = "agreed"
	TermsEarlier  = "earlier"  // the members signed an older edition, possibly the latest at the time
	TermsUnsigned = "unsigned" // the session matches an edition, but no signed event confirms its use
	TermsOther    = "other"
)

// compareTerms compares a propagation with the terms that its members signed and with the latest
// edition of the invitation.
func (v *Survey) compareTerms(e *Entry) {
	if e.Protocol != schema.Propagate || e.described == nil || !e.isJoint() {
		return
	}
	e.Terms = TermsOther
	history := v.History(e.month)
	if len(history) == 0 {
		e.Deviations.addf("it covers no month of the invitation")
		return
	}
	if v.isRepeated(e.month) { // each run has its own terms
		history = history[max(0, slices.IndexFunc(history, e.isAttemptOf)):]
	}
	latest := history[0]
	e.Absent = e.absentFrom(latest)
	followed, deviations := v.followedTerms(e, history)
	if deviations == nil && followed.Digest != latest.Digest {
		deviations = v.checkSuperseded(e, followed, latest)
	}
	e.Deviations = append(e.Deviations, deviations...)
	if deviations != nil {
		return
	}
	e.maxRuns = followed.MaxRuns
	e.Absent = e.absentFrom(followed)
	known := (e.isSigned() || v.isOriginal(e, followed, latest)) && !v.isDisputed(e, followed)
	switch {
	case e.breached: // reportUnverified has already added the deviation
	case known && followed.Digest == latest.Digest:
		e.Terms = TermsAgreed
	case known:
		e.Terms = TermsEarlier
		e.Notes.addf("it follows edition %d of the invitation, and nothing shows that the members had a later one "+
			"by then. It differs from edition %d in that %s",
			followed.Edition, latest.Edition, strings.Join(e.differences(followed, latest), "; "))
	default:
		e.Terms = TermsUnsigned
		note := fmt.Sprintf("it matches edition %d of the invitation, "+
			"but no events in %s show that its members began it on those terms", followed.Edition, e.Source)
		if list := e.departures(latest); list != nil {
			note += fmt.Sprintf(". It differs from edition %d in that %s", latest.Edition, strings.Join(list, "; "))
		}
		e.Notes.addf("%s", note)
	}
}

func (e *Entry) isAttemptOf(t config.Terms) bool { return client.MonthTerms(t).Owns(e.Session) }

func (e *Entry) isSigned() bool { return e.signedTerms != [32]byte{} }

// isOriginal reports whether t appears in both the first and the latest edition, and e's session ID
// never had other terms. In that case, the terms are known even without signed events.
func (v *Survey) isOriginal(e *Entry, t, latest config.Terms) bool {
	isRival := func(other config.Terms) bool { return other.Digest != t.Digest && e.isAttemptOf(other) }
	return t.Digest == latest.Digest && !slices.ContainsFunc(v.History(e.month), isRival) && v.existed(t, 1)
}

// isDisputed reports whether more than t.Threshold() members stated terms other than t. It
// considers the last event that each member published before joining e's session.
func (v *Survey) isDisputed(e *Entry, t config.Terms) bool {
	last := make(map[string]statement)
	for _, s := range v.bySession[e.Session] {
		if s.stored.Before(e.starts[s.from]) && !s.stored.Before(last[s.from].stored) {
			last[s.from] = s
		}
	}
	maps.DeleteFunc(last, func(_ string, s statement) bool { return s.Terms == t.Digest })
	return len(last) > t.Threshold()
}

// credibleTerms returns the digest that more than threshold members signed. It returns the zero
// digest if there is no such digest, or more than one.
func credibleTerms(signers map[[32]byte]schema.Members, threshold int) [32]byte {
	digests := slices.DeleteFunc(slices.Collect(maps.Keys(signers)), func(digest [32]byte) bool {
		return signers[digest].Len() <= threshold
	})
	if len(digests) != 1 {
		return [32]byte{}
	}
	return digests[0]
}

// followedTerms returns the terms that e's members signed, and lists how e deviates from those
// terms. If no signed terms are known, it looks for a match among the editions that the members
// could have had at the time.
func (v *Survey) followedTerms(e *Entry, history []config.Terms) (config.Terms, texts) {
	if e.isSigned() {
		for _, t := range history {
			if t.Digest == e.signedTerms {
				return t, e.departures(t)
			}
		}
		deviations := e.departures(history[0])
		deviations.addf("its members signed terms that no edition of the invitation gives it: " +
			"compare the invitation fingerprint with theirs")
		return config.Terms{}, deviations
	}
	deviations := e.departures(history[0])
	joined := v.editionBound(e, history[0])
	for _, t := range history {
		if e.departures(t) == nil && v.existed(t, joined) {
			return t, nil
		}
	}
	if deviations == nil {
		deviations.addf("it matches only a later edition than %d, which its members still had after it began", joined)
	}
	return config.Terms{}, deviations
}

// existed reports whether t appears in the given edition or an earlier one. Edition 0 means the
// latest.
func (v *Survey) existed(t config.Terms, edition int) bool {
	same := func(other config.Terms) bool { return other.Digest == t.Digest }
	return edition == 0 || slices.ContainsFunc(v.known.Invitation.AsOf(edition).History(t.Month), same)
}

// editionBound returns a number n such that at least one honest member had edition n or older when
// e's session began. It reads each member's events up to and including the first one after
// e.joined, and takes the highest edition that they state. It returns 0 if too few members have an
// event after e.joined.
func (v *Survey) editionBound(e *Entry, t config.Terms) int {
	statements := slices.SortedStableFunc(slices.Values(v.statements), func(a, b statement) int {
		return a.stored.Compare(b.stored)
	})
	var editions []int
	for _, name := range e.Members {
		edition := 0
		for _, s := range statements {
			if s.from != name || s.Edition == 0 {
				continue
			}
			edition = max(edition, int(s.Edition))
			if s.stored.After(e.joined) {
				editions = append(editions, edition)
				break
			}
		}
	}
	if len(editions) <= t.Threshold() || e.joined.IsZero() {
		return 0
	}
	slices.Sort(editions)
	return editions[t.Threshold()]
}

// checkSuperseded returns the deviations of a session that follows an older edition. Editions are
// undated, so the session deviates only if it uses a retired key or if its members had already
// accepted a later edition. A retired key is tolerated if the terms were signed and no scores were
// sent.
func (v *Survey) checkSuperseded(e *Entry, followed, latest config.Terms) texts {
	informed, credible := v.witnesses(e.month, v.statements, func(s statement) bool {
		return int(s.Edition) > followed.Edition && s.stored.Before(e.Began)
	})
	text := fmt.Sprintf("it matches edition %d of the invitation", followed.Edition)
	switch {
	case credible:
		e.Notes.addf("%s, although %s had accepted a later one before it began", text, human.List(informed))
	case e.retiredKeys(latest) != nil && (e.Run || !e.isSigned()):
		e.Notes.addf("%s: ask the members whether the keys were replaced only afterwards", text)
	default:
		return nil
	}
	return e.differences(followed, latest)
}

// differences lists how e's session differs from the latest terms. For settings that manifests do
// not record, it compares latest with followed, the terms under which the session ran.
func (e *Entry) differences(followed, latest config.Terms) texts {
	list := e.departures(latest)
	a, b := followed.Excerpt(), latest.Excerpt()
	otherRoster := followed.Consortium.Roster().Digest() != latest.Consortium.Roster().Digest()
	changed := map[string]bool{
		"start_by": a.StartBy != b.StartBy, "mean_score": a.MeanScore != b.MeanScore,
		"the ceilings": !maps.Equal(a.Ceilings, b.Ceilings), "the invitation's version": a.Version != b.Version,
		"the file of bank codes":    followed.Codes != latest.Codes,
		"the members or their keys": otherRoster && list == nil, // a non-empty list already describes the change
		"the log":                   a.Log != b.Log && e.Log == "",
	}
	maps.DeleteFunc(changed, func(_ string, differs bool) bool { return !differs })
	if len(changed) > 0 {
		list.addf("a later edition has changed %s", human.List(slices.Sorted(maps.Keys(changed))))
	}
	return list
}

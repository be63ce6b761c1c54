package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
	"riskprop/schema"
)

// agreement pairs a session with one version of its month's terms, to check compliance.
type agreement struct {
	config.Terms
	attempt *session.Description
	absent  schema.Members
	starts  map[string]startEvent // each member's start event for this session, terms and roster
	backers int                   // number of members whose last start event before the session names these terms
}

type startEvent struct {
	evidence.Event
	at time.Time
}

// newAgreement pairs session s with terms t, and collects the matching start events from records
// (see [client.Starts]). It returns nil unless t lists every member of s with the same keys.
func newAgreement(t config.Terms, s *session.Description, records []bus.Record) *agreement {
	g := &agreement{Terms: t, attempt: s, starts: make(map[string]startEvent)}
	roster := t.Consortium.Roster()
	for i, name := range roster.Names() {
		if at, ok := s.Roster.Index(name); !ok || s.Roster.Member(at) != roster.Member(i) {
			g.absent |= 1 << i
		}
	}
	if g.absent.Len()+s.Roster.Len() != roster.Len() {
		return nil
	}
	for _, r := range records {
		head, err := schema.Open(r.Subject, r.Data, s.Roster)
		if err != nil || head.Head == nil {
			continue
		}
		e := head.Head.Month
		kept, has := g.starts[head.Slot.From]
		if client.IsStart(e, t, s.ID) && e.Absent == g.absent && (!has || g.isEarly(kept)) {
			event := evidence.Event{Subject: r.Subject, Record: r.Data}
			g.starts[head.Slot.From] = startEvent{event, time.Unix(e.Time, 0).UTC()}
		}
	}
	if g.isSigned() {
		g.backers = heads.SignedTerms(records, s.Session)[t.Digest].Len()
	}
	return g
}

// earliest returns the time from which members may propose to start without the absent members.
func (g *agreement) earliest() time.Time { return g.Session.StartBy.Add(g.Session.Grace) }

func (g *agreement) isEarly(s startEvent) bool { return g.absent != 0 && s.at.Before(g.earliest()) }

// isSigned reports whether more members than the threshold, and hence at least one honest member,
// signed the terms in a start event. It does not require all members, since they may join without a
// start event when nobody is absent.
func (g *agreement) isSigned() bool { return len(g.starts) > g.Threshold() }

// differences names the parameters in which the session departs from the terms.
func (g *agreement) differences() []string {
	return g.Session.Renamed(g.attempt.ID).Differences(g.Consortium, g.attempt.Fields())
}

// breach describes how the session violates the terms, or returns "".
func (g *agreement) breach() string {
	s := g.attempt
	if !client.MonthTerms(g.Terms).Owns(s.ID) {
		return "the terms are those of another session, " + g.Session.ID
	}
	if g.absent.Len() > g.Spare() {
		return fmt.Sprintf("%d of the %d members are absent, and the terms allow %d",
			g.absent.Len(), len(g.Consortium.Members), g.Spare())
	}
	// s holds the most common manifest, which may come from a malicious party until every member
	// has sent one.
	if names := g.differences(); names != nil && s.Signers == s.Roster.Len() {
		return "its members have signed other parameters than the terms have: " + human.List(names)
	}
	for _, name := range s.Roster.Names() {
		switch start, signed := g.starts[name]; {
		case g.absent != 0 && !signed:
			return fmt.Sprintf("no valid event shows that %s agreed to begin on these terms without %s",
				name, human.List(g.absentNames()))
		case g.isEarly(start):
			return fmt.Sprintf("%s agreed to begin without %s at %s by its clock, and the terms allow that from %s",
				name, human.List(g.absentNames()), human.Timestamp(start.at), human.Timestamp(g.earliest()))
		}
	}
	return heads.Excess(s, g.Session.Ceilings)
}

func (g *agreement) absentNames() []string { return g.absent.Names(g.Consortium.Roster().Names()) }

// forEvidence returns the terms and start events to embed in an evidence file. They are needed if a
// member was absent, or if the terms set ceilings and enough members signed them. Otherwise, or if
// g is nil, it returns nil.
func (g *agreement) forEvidence() *evidence.Terms {
	if g == nil || (g.absent == 0 && (g.Session.Ceilings == nil || !g.isSigned())) {
		return nil
	}
	terms := &evidence.Terms{Excerpt: g.Excerpt(), Absent: g.absent}
	for _, name := range slices.Sorted(maps.Keys(g.starts)) {
		terms.Events = append(terms.Events, g.starts[name].Event)
	}
	return terms
}

// termsHistory returns the session's terms from each edition of the trusted invitation, newest
// first. It returns nil if no edition sets ceilings or start_by. Those two settings need a separate
// check because manifests do not record them.
func (s *source) termsHistory(described *session.Description) []config.Terms {
	if s.known == nil || described.Proto != schema.Propagate {
		return nil
	}
	history := client.TermsOf(s.known, described.ID)
	for _, t := range history {
		if t.Session.Ceilings != nil || !t.Session.StartBy.IsZero() {
			return history
		}
	}
	return nil
}

// agreement selects the terms to check the session against, or returns nil if none apply. Terms
// embedded in an evidence file take precedence. Otherwise it considers the editions of the
// invitation that fit the session, and picks the one that the most members named in their start
// events. In a tie, it prefers the newest edition that the session satisfies, so that a later
// edition cannot invalidate the session.
func (s *source) agreement(ctx context.Context, described *session.Description) (*agreement, error) {
	if s.month != nil {
		return newAgreement(s.month.Terms, described, s.month.Events), nil
	}
	history := s.termsHistory(described)
	if history == nil {
		return nil, nil
	}
	records, err := client.Starts(ctx, s.log, described.ID)
	if err != nil {
		return nil, err
	}
	var best *agreement
	for _, t := range history {
		switch g := newAgreement(t, described, records); {
		case g == nil, g.absent == 0 && g.differences() != nil:
		case g.absent != 0 && !g.isSigned() && s.known.WithRoster(described.Roster) != nil:
			// Skip these terms. Nobody was absent, since the session ran with another edition's
			// full roster.
		case best == nil, g.backers > best.backers:
			best = g
		case g.backers == best.backers && best.breach() != "" && g.breach() == "":
			best = g
		}
	}
	return best, nil
}

// checkTerms marks s as failing verification if s violates its month's terms. If no terms apply and
// agreed is the session file for s, that file's ceilings are checked instead. agreed may be nil.
// Call checkTerms after assess.
func (s *Session) checkTerms(
	ctx context.Context, src *source, described *session.Description, agreed *config.Session,
) error {
	g, err := src.agreement(ctx, described)
	if err != nil {
		return err
	}
	var breach string
	switch {
	case g != nil && src.month != nil && !g.isSigned():
		breach = cmp.Or(g.breach(), "too few members have signed the terms that "+src.name+" states")
	case g != nil:
		breach = g.breach()
		s.setCeilings(g.Session.Ceilings)
	case agreed != nil && agreed.ID == s.Session:
		breach = heads.Excess(described, agreed.Ceilings)
		s.setCeilings(agreed.Ceilings)
	}
	if breach != "" && (s.Holds || s.Unfinished) {
		s.refute(breach)
	}
	s.breach = cmp.Or(s.breach, breach)
	if g != nil && g.absent != 0 {
		s.Subset = g.subset()
	}
	s.doubts = src.doubts(g, described)
	return nil
}

// doubts returns warnings that the session's terms may not be the agreed ones. g may be nil.
func (s *source) doubts(g *agreement, described *session.Description) (list texts) {
	switch history := s.termsHistory(described); {
	case history == nil && g != nil:
		list.addf("The threshold, start_by and ceilings of %s are those that its participants have signed. "+
			"To verify that all members agreed to them, pass the invitation with --consortium.", described.ID)
		if g.Threshold() < g.Consortium.Threshold {
			list.addf("These terms lower the consortium's threshold from %d to %d.",
				g.Consortium.Threshold, g.Threshold())
		}
	case history == nil, g != nil && sameLimits(g.Terms, history[0]):
	case g != nil && g.isSigned():
		list.addf("%s did not run on the terms that the latest edition of the invitation gives its month. "+
			"Ask the members whether that edition came later.", described.ID)
	default:
		remedy := "Ask the members"
		if s.isExport() {
			remedy = "Audit the log or another member's export, or ask the members"
		}
		list.addf("%s does not match the latest edition of the invitation, "+
			"and no signed event shows that it ran on an earlier one. %s.", described.ID, remedy)
		if breach := heads.Excess(described, history[0].Session.Ceilings); breach != "" {
			list.addf("According to the latest edition, %s.", breach)
		}
	}
	return list
}

// sameLimits reports whether a and b agree on the roster, threshold, start_by and account ceilings.
func sameLimits(a, b config.Terms) bool {
	return a.Consortium.WithRoster(b.Consortium.Roster()) != nil && a.Threshold() == b.Threshold() &&
		a.Session.StartBy.Equal(b.Session.StartBy) && maps.Equal(a.Session.Ceilings, b.Session.Ceilings)
}

package session

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party/human"
	"riskprop/party/node"
	"riskprop/schema"
)

// Text formats the status as a title, a table of rounds and a summary. If all is set, each round
// gets its own row.
func (s Status) Text(all bool) string {
	var b strings.Builder
	kind := map[string]string{schema.Keygen: "Key generation", schema.Propagate: "Propagation"}[s.Protocol]
	fmt.Fprintf(&b, "%s %s of %s", kind, s.Session, human.List(s.Members))
	if s.Deadline != nil {
		fmt.Fprintf(&b, ", deadline %s", s.Deadline.Format(human.Time))
	}
	if s.Settings != "" {
		b.WriteString("\n" + s.Settings)
	}
	b.WriteString("\n\n")
	if len(s.Rounds) > 0 {
		b.WriteString(s.table(all, true) + "\n")
	}
	for _, sentence := range s.Sentences() {
		b.WriteString(sentence + "\n")
	}
	return b.String()
}

// Table formats the rounds as a table. If all is set, each round gets its own row.
func (s Status) Table(all bool) string { return s.table(all, false) }

// table implements Table. If describe is set, it adds a description column.
func (s Status) table(all, describe bool) string {
	table := human.Table{Left: []int{1, 5, 6}}
	add := func(what string, cells ...string) {
		if describe {
			cells = slices.Insert(cells, len(cells)-1, what)
		}
		table.Add(cells...)
	}
	add("what", "round", "name", "bytes", "took", "spread", "sent by")
	for _, g := range s.groups(all) {
		add(g.rounds[0].plan.About.Summary, g.cells(describe)...)
	}
	return table.String()
}

// group is a sequence of rounds shown as one table row.
type group struct {
	kind   string
	rounds []Round
}

// failedAttempt is the group kind for failed attempts to find a modulus.
const failedAttempt = "failed attempt"

// groups merges consecutive completed rounds of the same kind, such as score rounds or failed
// attempts. A round with absent members starts a new group. If all is set, every round does.
func (s Status) groups(all bool) []group {
	var groups []group
	attempt, failed := 0, len(s.failedAttempts())
	for _, r := range s.Rounds {
		attempt = max(attempt, r.plan.Attempt)
		kind, _, _ := strings.Cut(r.Name, ".")
		if attempt > 0 && attempt <= failed {
			kind = failedAttempt
		}
		last := len(groups) - 1
		if all || last < 0 || groups[last].kind != kind || r.Round >= s.Round || len(r.Absent) > 0 {
			groups = append(groups, group{kind: kind})
			last++
		}
		groups[last].rounds = append(groups[last].rounds, r)
	}
	return groups
}

// cells returns g's table row. It shows the total size and duration of g's rounds, and their
// largest Round.Spread.
func (g group) cells(describe bool) []string {
	first, last := g.rounds[0], g.rounds[len(g.rounds)-1]
	number, name := fmt.Sprint(first.Round), first.Name
	var bytes int64
	var took, spread float64
	var attempt, attempts int
	for _, r := range g.rounds {
		bytes += r.Bytes
		took += r.Took
		spread = max(spread, r.Spread)
		if r.plan.Attempt > attempt {
			attempt = r.plan.Attempt
			attempts++
		}
	}
	if len(g.rounds) > 1 {
		number = fmt.Sprintf("%d-%d", first.Round, last.Round)
		name = fmt.Sprintf("%s to %s", first.Name, last.Name)
		switch {
		case g.kind == failedAttempt && describe:
			name = "rejected candidates"
		case g.kind == failedAttempt: // wording must match audit reports from earlier releases
			name = human.Count(attempts, failedAttempt)
		}
		name += ": " + human.Count(len(g.rounds), "round")
	}
	return []string{number, name, human.Size(bytes), human.Duration(took), human.Duration(spread), first.senders()}
}

// senders returns the table's "sent by" cell for r. It groups the members by status: sent, aborted,
// awaited, missing or excluded.
func (r Round) senders() string {
	var sent, ended, aborted, parts []string
	for _, h := range r.Heads {
		switch {
		case h.Left:
			aborted = append(aborted, h.Member)
		case h.Abort:
			ended = append(ended, h.Member)
		default:
			sent = append(sent, h.Member)
		}
	}
	if len(sent) == len(r.Heads) && len(r.Awaited)+len(r.Absent) == 0 {
		return "all"
	}
	if r.plan.Majority && len(sent) == len(r.Heads) && len(r.Absent) == 0 && slices.Contains(sent, r.Awaited[0]) {
		return "all; waiting for the votes of " + human.List(r.Awaited)
	}
	missing := slices.DeleteFunc(slices.Clone(r.Absent), func(name string) bool {
		return slices.Contains(r.excluded, name)
	})
	add := func(names []string, format string) {
		if len(names) > 0 {
			parts = append(parts, fmt.Sprintf(format, human.List(names)))
		}
	}
	add(sent, "%s")
	add(ended, "%s aborted the session")
	add(aborted, "%s aborted, the others continued")
	add(r.Awaited, "waiting for %s")
	add(missing, "%s missing")
	add(r.excluded, "%s excluded")
	return strings.Join(parts, "; ")
}

// Sentences describes the status in prose. The first sentence says which members are awaited or how
// the session ended.
func (s Status) Sentences() []string {
	where := fmt.Sprintf("round %d (%s)", s.Round, s.Name)
	switch s.State {
	case Silent:
		list := []string{"Nobody has sent anything."}
		if s.Reason != "" {
			list = append(list, human.Capitalize(s.Reason)+".")
		}
		return append(list, s.afterDeadline("nobody can begin the session any more")...)
	case Ended:
		return []string{fmt.Sprintf("The session ended with a result after %s, at %s.",
			human.Count(len(s.Rounds), "round"), s.lastHead().Format(human.Time))}
	case Aborted:
		text := fmt.Sprintf("%s aborted the session in %s", s.EndedBy, where)
		if s.Culprit != "" {
			text += " and blames " + s.Culprit
		}
		list := []string{text + ": " + s.Reason}
		if s.NextAttempt != "" {
			list = append(list, "No score was sent. If the banks try again, the next attempt is "+s.NextAttempt+".")
		}
		return list
	case Failed:
		return []string{fmt.Sprintf("The session failed in %s: %s", where, strings.TrimPrefix(s.Reason, where+": "))}
	}
	list := []string{
		fmt.Sprintf("Waiting for %s in %s.", human.List(s.Awaited), where),
		fmt.Sprintf("The round began %s ago, at %s.", human.Duration(s.Waited), s.Since.Format(human.Time)),
		s.plan.About.Purpose,
	}
	consequence := "a party that is waiting will abort the session"
	if s.Enough {
		list = append(list, "Enough members have sent. "+
			"After a grace period they vote to continue without those that are missing.")
		consequence = "a party that is waiting will vote to continue at once"
	}
	list = append(list, s.afterDeadline(consequence)...)
	return append(list, s.Estimate.Note)
}

// afterDeadline returns the sentence "The deadline passed <duration> ago: <consequence>." It
// returns nil if no deadline has passed.
func (s Status) afterDeadline(consequence string) []string {
	if s.Deadline == nil || !s.Now.After(*s.Deadline) {
		return nil
	}
	passed := s.Now.Sub(*s.Deadline).Seconds()
	return []string{fmt.Sprintf("The deadline passed %s ago: %s.", human.Duration(passed), consequence)}
}

// lastHead returns when the last head was stored.
func (s Status) lastHead() time.Time {
	var last time.Time
	for _, r := range s.Rounds {
		if r.Last.After(last) {
			last = r.Last
		}
	}
	return last.UTC()
}

// describe returns a line of text about a head or vote and its effect on the round. The caller must
// hold t.mu.
func (t *Tracker) describe(e node.Event) string {
	at := e.At.UTC().Format(human.Time)
	if e.Kind == node.Voted {
		return fmt.Sprintf("%s  %s voted to continue without %s", at, e.Party, human.List(e.Awaited))
	}
	text := fmt.Sprintf("%s  round %d", at, e.Round)
	if e.Name != "" {
		text += fmt.Sprintf(" (%s)", e.Name)
	}
	text += ": " + e.Party
	switch {
	case e.Kind == node.Late:
		return text + " sent a head that is ignored"
	case e.Abort && !t.endedBy(e.Party):
		return text + " aborted, and the others continue"
	case e.Abort:
		return text + " aborted the session"
	}
	text += fmt.Sprintf(" sent %s, %s", human.Count(e.Parts, "part"), human.Size(e.Bytes))
	switch {
	case e.Round == t.number && slices.Contains(t.awaited, e.Party): // the sender has yet to vote
		text += "; now the members vote to complete the round"
	case e.Round == t.number && len(t.awaited) > 0:
		text += "; waiting for " + human.List(t.awaited)
	case e.Round < t.number && !t.plan.Final:
		text += fmt.Sprintf("; round %d (%s) begins", t.number, t.plan.Name)
	}
	return text
}

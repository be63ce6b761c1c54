package audit

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"riskprop/party/human"
	"riskprop/party/internal/page"
	"riskprop/party/internal/prose"
	"riskprop/party/session"
)

//go:embed page.html
var reportText string

// HTML returns the report as an HTML page.
func (r *Report) HTML() []byte {
	return page.Render(reportText, template.FuncMap{
		"headline": r.headline, "sentences": r.sentences, "names": r.names, "comparisons": r.comparisons,
		"members": func(s *Session) []string { return s.members },
		"brief":   r.brief, "lanes": (*Session).lanes, "turns": (*Session).turns, "title": (*Session).title,
		"capitalize": human.Capitalize, "list": human.List, "time": prose.Timestamp, "duration": duration,
		"deviations": r.deviations, "diagram": (*Session).diagram, "failures": r.failures, "outcome": displayOutcome,
	}, r)
}

// headline is the verdict in a few words.
func (r *Report) headline() string {
	switch {
	case r.broken():
		return "Verification failed"
	case r.differs():
		return "The log is verified, but the bank's files do not match it"
	}
	var failed, without []string
	for _, s := range r.failures() {
		verb := " failed"
		if s.State == session.Aborted {
			verb = " was aborted"
		}
		failed = append(failed, "the "+s.title()+verb)
	}
	if failed != nil {
		return human.Capitalize(human.List(failed))
	}
	for _, s := range r.Sessions {
		switch {
		case s.Unfinished:
			return "The evidence ends before " + s.Session + " does"
		case s.State == session.Running:
			without = append(without, s.Session+" has no common end")
		}
		if s.Deviations != nil {
			without = append(without, s.Session+" deviates from the invitation")
		}
	}
	if len(without) > 0 {
		return "The evidence is verified, but " + human.List(without)
	}
	if s := r.replayed(); s != nil && s.Bank.compared() {
		return "The evidence and the scores of " + s.Bank.Party + " are verified"
	}
	return "The evidence is verified"
}

// sentences returns the lines of the verdict without what the headline says.
func (r *Report) sentences() []string {
	lines := r.displayVerdict()
	lines[0] = human.Capitalize(strings.TrimPrefix(lines[0], verifiedPrefix))
	return lines
}

// names lists the sessions.
func (r *Report) names() string {
	var names []string
	for _, s := range r.Sessions {
		names = append(names, s.Session)
	}
	return human.List(names)
}

// digest is a number that people compare with what others have.
type digest struct{ Name, Value, With string }

// comparisons returns the digests to be compared, without repetitions.
func (r *Report) comparisons() []digest {
	var list []digest
	with := "It matches the auditor's own copy of the consortium file."
	switch {
	case r.Invitation != "":
		list = append(list, digest{"Invitation fingerprint", r.Invitation, ofInvitation})
		with = "The invitation has these members and keys."
	case !r.Consortium.Compared:
		with = "Not compared yet. " + notInvitation
	}
	for _, c := range r.consortia() {
		list = append(list, digest{"Consortium fingerprint", c.Fingerprint, with})
	}
	for _, f := range r.Files {
		list = append(list, digest{"SHA-256 of " + f.Name + ", " + human.Size(f.Bytes), f.SHA256,
			"Check it with any SHA-256 tool, such as sha256sum."})
	}
	for _, s := range r.Sessions {
		key := digest{"Key", s.Key, "Every session that uses this key names it."}
		if s.Key != "" && !slices.Contains(list, key) {
			list = append(list, key)
		}
		list = append(list, digest{"Transcript hash of " + s.Session, s.History,
			"Every complete copy of the log gives the same hash."})
	}
	return list
}

// lane is the row of a member in the table of waits.
type lane struct {
	Member string
	Wait   Wait // how long all others waited for it
	Notes  []string
}

// lanes returns the table of waits.
func (s *Session) lanes() []lane {
	var list []lane
	for _, member := range s.members {
		l := lane{Member: member}
		if i := slices.IndexFunc(s.Waits, func(w Wait) bool { return w.Party == member }); i >= 0 {
			l.Wait = s.Waits[i]
		}
		for _, r := range s.Rounds {
			for _, turn := range s.turns(r) {
				if turn.Member == member && turn.Note != "" {
					l.Notes = append(l.Notes, fmt.Sprintf("%s in round %d (%s)", turn.Note, r.Round, r.Name))
				}
			}
		}
		list = append(list, l)
	}
	return list
}

// turn is what a member did in a round.
type turn struct {
	Member string
	After  float64 // seconds from the beginning of the round, or to its end if the member had not sent
	Note   string  // if it did something else than sending its part
}

// turns returns what the members did in a round, in the order of time.
func (s *Session) turns(r session.Round) []turn {
	var list []turn
	for _, head := range r.Heads {
		t := turn{Member: head.Member, After: max(0, head.Time.Sub(began(r)).Seconds())}
		switch {
		case head.Left:
			t.Note = "dropped out"
		case head.Abort:
			t.Note = "aborted the session"
		}
		list = append(list, t)
	}
	slices.SortStableFunc(list, func(a, b turn) int { return cmp.Compare(a.After, b.After) })
	note := "had not sent"
	if !s.Holds { // the evidence may lack what it has sent
		note = "has no head in the evidence"
	}
	for _, member := range slices.Concat(r.Awaited, r.Absent) {
		list = append(list, turn{member, r.Took, note})
	}
	return list
}

// began returns when a round began: when the one before it was complete.
func began(r session.Round) time.Time { return r.Last.Add(-seconds(r.Took)) }

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// duration returns seconds in words. Sessions with test data take milliseconds.
func duration(s float64) string {
	if s < 1 {
		return fmt.Sprintf("%.0f ms", 1000*s)
	}
	return human.Duration(s)
}

// brief shortens the digests in a text that the page has in full elsewhere.
func (r *Report) brief(text string) string {
	for _, s := range r.Sessions {
		for _, digest := range []string{s.Key, s.History} {
			if len(digest) > 8 {
				text = strings.ReplaceAll(text, digest, digest[:4]+"…"+digest[len(digest)-4:])
			}
		}
	}
	return text
}

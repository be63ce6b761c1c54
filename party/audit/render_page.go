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
		"capitalize": human.Capitalize, "list": human.List, "time": human.Timestamp, "duration": duration,
		"deviations": r.deviations, "diagram": (*Session).diagram, "failures": r.failures, "outcome": displayOutcome,
		"scope": r.scope,
	}, r)
}

// headline returns a short verdict for the top of the page.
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

// sentences returns the verdict's lines without verifiedPrefix, which would repeat the headline.
func (r *Report) sentences() []string {
	lines := r.displayVerdict()
	lines[0] = human.Capitalize(strings.TrimPrefix(lines[0], verifiedPrefix))
	return lines
}

// names returns the session IDs as an English list.
func (r *Report) names() string {
	var names []string
	for _, s := range r.Sessions {
		names = append(names, s.Session)
	}
	return human.List(names)
}

// digest is a hash or fingerprint for the reader to check. With explains what to compare it with.
type digest struct{ Name, Value, With string }

// comparisons returns the digests that the reader should check. If several sessions share a key,
// its ID is listed once.
func (r *Report) comparisons() []digest {
	var list []digest
	with := "It matches the auditor's own copy of the consortium file."
	switch {
	case r.Invitation != "":
		list = append(list, digest{"Full fingerprint of the invitation", r.fullFingerprint, ofInvitation})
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

// lane is one member's row in the table of waiting times.
type lane struct {
	Member string
	Wait   Wait // how long this member kept all others waiting
	Notes  []string
}

// lanes returns the table of waiting times, one row per member.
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

// turn describes one member's action in a round.
type turn struct {
	Member string
	// After is the number of seconds from the start of the round to the member's head. If the
	// member has no head, it is the duration of the round.
	After float64
	Note  string // explains an abort, dropout or missing head; otherwise empty
}

// turns returns the members' turns in r in chronological order.
func (s *Session) turns(r session.Round) []turn {
	var list []turn
	for _, head := range r.Heads {
		t := turn{Member: head.Member, After: max(0, head.Time.Sub(roundStart(r)).Seconds())}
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
	if !s.Holds { // the head may have been sent but be missing from the evidence
		note = "has no head in the evidence"
	}
	for _, member := range slices.Concat(r.Awaited, r.Absent) {
		list = append(list, turn{member, r.Took, note})
	}
	return list
}

// roundStart returns the start time of r: the end of the previous round or, for the first round,
// the time of its first head.
func roundStart(r session.Round) time.Time { return r.Last.Add(-seconds(r.Took)) }

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// duration formats s seconds. It uses milliseconds below one second, since test sessions are that
// fast.
func duration(s float64) string {
	if s < 1 {
		return fmt.Sprintf("%.0f ms", 1000*s)
	}
	return human.Duration(s)
}

// brief abbreviates key IDs and transcript hashes in text. The page shows them in full elsewhere.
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

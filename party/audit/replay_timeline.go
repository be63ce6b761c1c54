package audit

import (
	"math"
	"slices"
	"strings"
	"time"

	"riskprop/party/session"
)

// timeline sets the session's start and end times, software versions and waiting times.
func (s *Session) timeline() {
	s.Rounds = joinAborts(s.Rounds, s.status.Round)
	versions, waits := make(map[string][]string), make(map[string]Wait)
	for i, r := range s.Rounds {
		if s.Began.IsZero() || r.First.Before(s.Began) {
			s.Began = r.First
		}
		if r.Last.After(s.Ended) {
			s.Ended = r.Last
		}
		for _, head := range r.Heads {
			versions[head.Member] = append(versions[head.Member], head.Software)
		}
		for _, w := range s.waits(i) {
			sum := waits[w.Party]
			sum.Party = w.Party
			sum.Seconds += w.Seconds
			if w.Seconds > sum.Longest {
				sum.Longest, sum.Round = w.Seconds, r.Name
			}
			waits[w.Party] = sum
		}
	}
	for _, name := range s.members {
		if versions[name] != nil {
			s.Software = append(s.Software, Program{name, strings.Join(slices.Compact(versions[name]), ", then ")})
		}
		if w, waited := waits[name]; waited {
			s.Waits = append(s.Waits, w)
		}
	}
}

// joinAborts takes last, the number of the round in which the session ended, and merges into that
// round any later rounds that contain an abort. The log stores an abort under a later number if the
// sender had already sent its messages.
func joinAborts(rounds []session.Round, last int) []session.Round {
	list := []session.Round{}
	for _, r := range rounds {
		aborted := slices.ContainsFunc(r.Heads, func(head session.Head) bool { return head.Abort })
		if len(list) == 0 || r.Round <= last || !aborted {
			list = append(list, r)
			continue
		}
		ended := &list[len(list)-1]
		ended.Heads = slices.Concat(ended.Heads, r.Heads)
		ended.Last = r.Last
		ended.Took += r.Took
	}
	return list
}

// waits returns the members that delayed s.Rounds[i], and by how long.
func (s *Session) waits(i int) []Wait {
	next := math.MaxInt
	if i+1 < len(s.Rounds) {
		next = s.Rounds[i+1].Round
	}
	r := s.Rounds[i]
	missing := slices.Concat(r.Absent, r.Awaited)
	if i > 0 { // nobody waits for members absent from the previous round
		missing = slices.DeleteFunc(missing, func(name string) bool {
			return slices.Contains(s.Rounds[i-1].Absent, name)
		})
	}
	return waitsOf(r, missing, s.signed.lastVoteTime(r.Round, next))
}

// lastVoteTime returns the time of the latest vote whose round number is strictly between round and
// next, or the zero time if there is none.
func (s *signed) lastVoteTime(round, next int) time.Time {
	var last time.Time
	for _, v := range s.votes {
		if v.number > round && v.number < next && v.at.After(last) {
			last = v.at
		}
	}
	return last
}

// waitsOf returns the members that delayed round r, and by how long. A missing member's delay lasts
// from the last head until the abort or vote that ended the round. If nobody is missing, the last
// sender's delay is the time between the last two heads. The decided parameter is the time of the
// last vote, or zero.
func waitsOf(r session.Round, missing []string, decided time.Time) []Wait {
	var waits []Wait
	var before, last time.Time // times of the last two heads
	latest, end := "", decided
	for _, head := range r.Heads {
		switch {
		case head.Abort:
			end = head.Time
		case head.Time.After(last):
			before, last = last, head.Time
			latest = head.Member
		case head.Time.After(before):
			before = head.Time
		}
	}
	if !before.IsZero() && len(missing) == 0 {
		waits = append(waits, Wait{Party: latest, Seconds: last.Sub(before).Seconds(), Round: r.Name})
	}
	for _, absent := range missing {
		if !last.IsZero() && end.After(last) {
			waits = append(waits, Wait{Party: absent, Seconds: end.Sub(last).Seconds(), Round: r.Name})
		}
	}
	return waits
}

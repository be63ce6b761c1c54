package session

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party/human"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Estimate says how long a running session will still take.
type Estimate struct {
	Note       string     `json:"note"`                  // everything below, in sentences
	RoundsLeft int        `json:"rounds_left,omitempty"` // with the current one, and one for all flags; 0 if not known
	Mean       float64    `json:"mean_seconds,omitzero"` // of completed rounds of one kind, or of failed attempts
	Seconds    float64    `json:"seconds,omitzero"`      // until the last round of that kind is complete
	End        *time.Time `json:"end,omitempty"`         // when that will be
}

// newEstimate returns the estimate for a session whose current round waits for members.
func newEstimate(s Status) *Estimate {
	rest := append([]string{s.Name}, s.plan.Rest...)
	switch {
	case s.plan.Search && s.plan.Phase == propagate.Opening:
		return &Estimate{Note: "The number of flags rounds depends on the scores. The release round follows."}
	case s.plan.Search:
		return estimateSearch(s)
	case s.Protocol == schema.Keygen:
		return estimateKey(s, rest)
	}
	return estimateScores(s, rest)
}

// estimateScores goes by the mean of the completed rounds of scores.
func estimateScores(s Status, rest []string) *Estimate {
	e := &Estimate{RoundsLeft: len(rest)}
	isScores := func(name string) bool { return strings.HasPrefix(name, "scores.") }
	first := slices.IndexFunc(rest, isScores)
	if first < 0 {
		e.Note = roundsLeft(rest) + " There is no estimate for them."
		return e
	}
	last := first + slices.IndexFunc(rest[first:], func(name string) bool { return !isScores(name) })
	count := last - first
	e.Note = fmt.Sprintf("Rounds of scores left: %d.", count)
	measured := e.measure(s, func(r Round) bool {
		return r.plan.Phase == propagate.Encryption || r.plan.Phase == propagate.Scores
	})
	if !measured {
		e.Note += fmt.Sprintf(" There is no estimate until one has ended. Then come %s.", listRounds(rest[last:]))
		return e
	}
	e.extrapolate(s, count)
	e.Note += fmt.Sprintf(" Then come %s, for which there is no estimate.", listRounds(rest[last:]))
	return e
}

// estimateKey goes by the rounds that were completed since a modulus was found.
func estimateKey(s Status, rest []string) *Estimate {
	e := &Estimate{RoundsLeft: len(rest), Note: "A modulus has been found. " + roundsLeft(rest)}
	if e.measure(s, func(r Round) bool { return r.plan.Attempt == s.plan.Attempt && !r.plan.Search }) {
		e.extrapolate(s, len(rest))
	}
	return e
}

// estimateSearch says how many attempts at a modulus have failed. How many more it takes is random.
func estimateSearch(s Status) *Estimate {
	e, failed := &Estimate{}, s.failedAttempts()
	e.Note = "Finding a modulus takes a random number of batches of candidates."
	if len(failed) == 0 {
		e.Note += " None has ended yet."
	} else {
		for _, seconds := range failed {
			e.Mean += seconds / float64(len(failed))
		}
		e.Note += fmt.Sprintf(" Failed so far: %d, at %s each.", len(failed), human.Duration(e.Mean))
	}
	e.Note += fmt.Sprintf(" Once it is found, %s follow.", listRounds(s.plan.Rest))
	return e
}

// measure sets the mean to that of the completed rounds of a kind, and reports whether there are any.
func (e *Estimate) measure(s Status, isKind func(Round) bool) bool {
	sum, count := 0.0, 0
	for _, r := range s.Rounds {
		if r.Round < s.Round && isKind(r) {
			sum += r.Took
			count++
		}
	}
	if count == 0 {
		return false
	}
	e.Mean = sum / float64(count)
	return true
}

// extrapolate estimates how long a number of rounds will take, the current one included, if each
// takes as long as the mean.
func (e *Estimate) extrapolate(s Status, rounds int) {
	e.Seconds = e.Mean*float64(rounds) - min(e.Mean, s.Waited)
	if s.Waited > e.Mean {
		e.Note += fmt.Sprintf(" The current round is taking longer than the previous ones, which took %s each.",
			human.Duration(e.Mean))
		if rounds > 1 {
			e.Note += fmt.Sprintf(" After it, the others will take about %s.", human.Duration(e.Seconds))
		}
		return
	}
	end := s.Now.Add(time.Duration(e.Seconds * float64(time.Second))).UTC()
	e.End = &end
	e.Note += fmt.Sprintf(" At %s each, as so far, that takes about %s, until %s.",
		human.Duration(e.Mean), human.Duration(e.Seconds), end.Format(human.Time))
}

// failedAttempts returns the seconds that each failed attempt at a modulus took. A round that
// belongs to no attempt prepares the next one, and is counted with the one before.
func (s Status) failedAttempts() []float64 {
	var attempts []float64
	for _, r := range s.Rounds {
		if r.plan.Attempt > len(attempts) {
			attempts = append(attempts, 0)
		}
		if len(attempts) > 0 && r.Round < s.Round {
			attempts[len(attempts)-1] += r.Took
		}
	}
	if len(attempts) > 0 && (s.plan.Phase != schema.Keygen || s.plan.Attempt == len(attempts)) {
		attempts = attempts[:len(attempts)-1] // it has succeeded, or has not ended
	}
	return attempts
}

// roundsLeft lists the rounds that are left.
func roundsLeft(names []string) string { return fmt.Sprintf("Rounds left: %s.", listRounds(names)) }

// listRounds lists the names of rounds, or the first of many.
func listRounds(names []string) string {
	const most, first = 10, 3
	if len(names) > most {
		return fmt.Sprintf("%s and at least %d more", strings.Join(names[:first], ", "), len(names)-first)
	}
	return human.List(names)
}

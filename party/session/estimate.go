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

// Estimate predicts the remaining duration of a running session.
type Estimate struct {
	Note string `json:"note"` // human-readable summary of the estimate
	// RoundsLeft is the number of rounds remaining, including the current one, or 0 if unknown. The
	// number of rounds that select the alerts varies, so they are counted as a single round.
	RoundsLeft int `json:"rounds_left,omitempty"`
	// Mean is the mean duration of the completed rounds on which the estimate is based. While key
	// generation searches for a Paillier modulus, Mean is the mean duration of a failed attempt.
	Mean    float64    `json:"mean_seconds,omitzero"`
	Seconds float64    `json:"seconds,omitzero"` // estimated time left; may not cover all remaining rounds
	End     *time.Time `json:"end,omitempty"`    // Status.Now plus Seconds; nil if unknown or the round is overdue
}

// newEstimate returns the estimate for a running session.
func newEstimate(s Status) *Estimate {
	rest := append([]string{s.Name}, s.plan.Rest...)
	switch {
	case s.plan.Search && (s.plan.Phase == propagate.Comparison || s.plan.Phase == propagate.Opening):
		return &Estimate{Note: "The number of rounds that select the alerts varies. The release round follows."}
	case s.plan.Search:
		return estimateSearch(s)
	case s.Protocol == schema.Keygen:
		return estimateKey(s, rest)
	}
	return estimateScores(s, rest)
}

// estimateScores extrapolates from the mean duration of the completed score rounds.
func estimateScores(s Status, rest []string) *Estimate {
	e := &Estimate{RoundsLeft: len(rest)}
	first := slices.IndexFunc(rest, propagate.SendsScores)
	if first < 0 {
		e.Note = roundsLeft(rest) + " There is no estimate for them."
		return e
	}
	last := first + slices.IndexFunc(rest[first:], func(name string) bool { return !propagate.SendsScores(name) })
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

// estimateKey estimates the time left in a key generation from the rounds completed since the
// modulus was found.
func estimateKey(s Status, rest []string) *Estimate {
	e := &Estimate{RoundsLeft: len(rest), Note: "A modulus has been found. " + roundsLeft(rest)}
	if e.measure(s, func(r Round) bool { return r.plan.Attempt == s.plan.Attempt && !r.plan.Search }) {
		e.extrapolate(s, len(rest))
	}
	return e
}

// estimateSearch summarizes the failed attempts to find a modulus. It predicts no end time, since
// the number of attempts is random.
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

// measure sets e.Mean to the mean duration of the completed rounds that match isKind, and reports
// whether there are any.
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

// extrapolate estimates the time left for the given number of rounds, including the current one, at
// e.Mean seconds each.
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

// failedAttempts returns the duration in seconds of each failed attempt to find a modulus. A
// preparatory round between two attempts is attributed to the earlier one.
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
		attempts = attempts[:len(attempts)-1] // the last attempt succeeded or is still running
	}
	return attempts
}

func roundsLeft(names []string) string { return fmt.Sprintf("Rounds left: %s.", listRounds(names)) }

// listRounds formats round names for display, abbreviating a long list.
func listRounds(names []string) string {
	const most, first = 10, 3
	if len(names) > most {
		return fmt.Sprintf("%s and at least %d more", strings.Join(names[:first], ", "), len(names)-first)
	}
	return human.List(names)
}

package month

import "riskprop/schema"

// ClockTolerance is the skew, in seconds, from which a clock is wrong. Two clocks with less differ
// by less than a lease, so neither bank takes the other's new event for lapsed. Heartbeats and the
// grace need no tolerance, since each bank measures them by its own clock.
const ClockTolerance = Lease / 2

// WrongClock reports whether a bank's clock, which is skew seconds ahead of the log's, agrees
// neither with the log's nor with those of a majority. The log's may be the wrong one.
func (f *Fold) WrongClock(bank string, skew int64) bool {
	agrees := func(other int64) bool { return max(skew-other, other-skew) < ClockTolerance }
	agreeing := 0
	for _, member := range f.terms.Members {
		if member == bank || agrees(f.skews[member]) {
			agreeing++
		}
	}
	return !agrees(0) && 2*agreeing <= len(f.terms.Members)
}

// failedOnLogClock reports whether a bank's call may have failed on the log's wrong clock, before a
// majority had shown that the bank's is right. Its next call would succeed.
func (f *Fold) failedOnLogClock(bank string) bool {
	skew := f.skews[bank]
	return f.Last(bank).State == schema.MonthFailed && max(skew, -skew) >= ClockTolerance && !f.WrongClock(bank, skew)
}

package month

import (
	"sort"

	"riskprop/schema"
)

// A bank's heartbeats begin a quarter of a grace apart. They slow down, so that neither a long wait
// nor a member that stalls the month fills the log.
const (
	beatsPerGrace    = 4
	beatsPerDoubling = 16
	slowestBeat      = 60 * 60
)

// pausedGrace is the grace of a bank that says it is paused. Another member may have ended its call,
// and its daily timer must have the time to start the next.
const pausedGrace = 26 * 60 * 60

// presence is what the log shows of a bank's calls on the reader's terms.
type presence struct {
	heard int // position of its last sign of life
	beats []heartbeat
}

type heartbeat struct {
	position int
	time     int64
	listened int64 // seconds since start_by in which the bank's heartbeats have reached the log
}

// interval returns the time between a bank's last heartbeat and its next.
func (f *Fold) interval(bank string) int64 {
	first := max(1, (f.terms.Grace+beatsPerGrace-1)/beatsPerGrace)
	doublings := min(len(f.presence[bank].beats)/beatsPerDoubling, 16)
	return max(first, min(first<<doublings, slowestBeat))
}

// hear notes a sign of life.
func (f *Fold) hear(bank string) {
	p := f.presence[bank]
	p.heard = f.position
	f.presence[bank] = p
}

// applyHeartbeat counts a gap for one interval at most, so that the time in which a bank was down or
// cut off does not count against the others.
func (f *Fold) applyHeartbeat(bank string, time int64) {
	p := f.presence[bank]
	beat := heartbeat{position: f.position, time: time}
	if len(p.beats) > 0 {
		last := p.beats[len(p.beats)-1]
		gap := time - max(last.time, f.terms.StartBy)
		beat.listened = last.listened + max(0, min(gap, f.interval(bank)))
	}
	f.presence[bank] = presence{f.position, append(p.beats, beat)}
}

// Unheard returns the banks that have given no sign of life for a whole grace, as an observer's own
// heartbeats measure it on the log. No other bank's clock or word can shorten it.
func (f *Fold) Unheard(observer string) (unheard schema.Members) {
	beats := f.presence[observer].beats
	for i, bank := range f.terms.Members {
		heard := f.presence[bank].heard
		since := sort.Search(len(beats), func(i int) bool { return beats[i].position > heard })
		if len(beats)-since <= beatsPerGrace { // so that one outage is never enough
			continue
		}
		grace := beatsPerGrace * f.interval(bank)
		if f.Last(bank).State == schema.MonthPaused || f.failedOnLogClock(bank) {
			grace = max(grace, pausedGrace)
		}
		if beats[len(beats)-1].listened-beats[since].listened >= grace {
			unheard |= 1 << i
		}
	}
	return unheard
}

// Pulse is the schedule of a bank's heartbeats. The zero value has none.
type Pulse struct{ From, Last, Interval int64 }

// Due reports whether it is time for a heartbeat. The clock may have been set back.
func (p Pulse) Due(now int64) bool {
	return p.Interval > 0 && now >= p.From && max(now-p.Last, p.Last-now) >= p.Interval
}

// Pulse returns when a bank's call must show that it is alive: from start_by on, while the bank waits
// for an attempt or works in one, until scores are sent.
func (f *Fold) Pulse(bank string, v View) Pulse {
	own := v.StandingOf(bank)
	offered := own == Running || Waits(f.Last(bank).State)
	if f.terms.Spare == 0 || !offered || f.Scored(v) {
		return Pulse{}
	}
	pulse := Pulse{From: f.terms.StartBy, Interval: f.interval(bank)}
	for _, member := range f.terms.Members {
		beats := f.presence[member].beats
		if len(beats) > 0 { // this bank's clock may be slow
			pulse.From = 0
		}
		if len(beats) > 0 && member == bank {
			pulse.Last = beats[len(beats)-1].time
		}
	}
	return pulse
}

// Waits reports whether a bank in some state offers to take part, now or after a pause.
func Waits(state schema.MonthState) bool {
	return state == schema.MonthReady || state == schema.MonthStarting || state == schema.MonthPaused
}

// missed returns the banks that are unheard by more members than may lie.
func (f *Fold) missed() (missed schema.Members) {
	if f.terms.Spare == 0 {
		return 0
	}
	witnesses := make([]int, len(f.terms.Members))
	for _, observer := range f.terms.Members {
		unheard := f.Unheard(observer)
		for i := range witnesses {
			if unheard.Has(i) {
				witnesses[i]++
			}
			if witnesses[i] > f.terms.Threshold {
				missed |= 1 << i
			}
		}
	}
	return missed
}

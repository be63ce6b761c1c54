package bench

import memory "riskprop/cmd/riskprop/internal/cost"

// stage is work of one party during which it uploads what it computes.
type stage struct {
	cpu      float64 // seconds
	up, down float64 // bytes
}

// plus returns the sum with a multiple of another stage.
func (s stage) plus(times float64, t stage) stage {
	return stage{max(0, s.cpu+times*t.cpu), max(0, s.up+times*t.up), max(0, s.down+times*t.down)}
}

// work is what one party does in each phase. Data is the setup, and all before and after the rounds.
type work struct{ data, encryption, scores, packing, opening stage }

func (w work) total() stage {
	return w.data.plus(1, w.encryption).plus(1, w.scores).plus(1, w.packing).plus(1, w.opening)
}

// largestDownload returns the most bytes that a party can read ahead in a round.
func (w work) largestDownload(iterations int) float64 {
	return max(w.encryption.down, w.scores.down/float64(max(1, iterations-1)), w.packing.down, w.opening.down)
}

// rate returns the bytes per second in each direction: that of the line, or a window per round trip.
func (e *estimateReport) rate() float64 { return min(e.Line*1e6/8, memory.Window/e.RoundTrip) }

// session returns the seconds of a whole run, if a party reads so many bytes of a round ahead.
func (e *estimateReport) session(w work, ahead float64) float64 {
	processors, rate, largest := float64(e.Processors), e.rate(), w.largestDownload(e.Iterations)
	early := min(memory.Hidden, ahead/largest) // the share of a download that overlaps
	if largest < float64(e.Parties)*memory.LeastAhead {
		early = 0
	}
	seconds := func(s stage, workers int) float64 {
		computing := s.cpu / processors
		if workers > 0 {
			computing *= max(memory.Kept, (1-memory.Kept)/float64(workers))
		}
		return max(computing, s.up/rate, early*s.down/rate) + (1-early)*s.down/rate
	}
	// A round of scores computes the weighted sums, and then does what the first round does.
	later := float64(e.Iterations - 1)
	sums := w.scores.plus(-later, w.encryption)
	rounds := float64(e.Iterations + 4)
	return e.Serial + (w.data.cpu-e.Serial)/processors + (w.data.up+w.data.down)/rate +
		(1+later)*seconds(w.encryption, e.Workers) + seconds(sums, e.Workers) + seconds(w.packing, e.Workers) +
		seconds(w.opening, 0) + rounds*memory.RoundTrips*e.RoundTrip
}

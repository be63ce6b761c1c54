package bench

import (
	memory "riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// stage is work of one party during which it uploads what it computes.
type stage struct {
	cpu      float64 // seconds
	up, down float64 // bytes
}

// plus returns the sum with a multiple of another stage.
func (s stage) plus(times float64, t stage) stage {
	return stage{max(0, s.cpu+times*t.cpu), max(0, s.up+times*t.up), max(0, s.down+times*t.down)}
}

// work is what one party does in each phase. The setup includes all before and after the rounds.
type work map[string]stage

func (w work) total() (sum stage) {
	for _, s := range w {
		sum = sum.plus(1, s)
	}
	return sum
}

// largestDownload returns the most bytes that a party can read ahead in a round.
func (w work) largestDownload(iterations int) float64 {
	return max(w[propagate.Encryption].down, w[propagate.Scores].down/float64(max(1, iterations-1)),
		w[propagate.Packing].down, w[propagate.Opening].down)
}

// rate returns the bytes per second in each direction: that of the line, or a window per round trip.
func (e *estimateReport) rate() float64 { return min(e.Line*1e6/8, memory.Window/e.RoundTrip) }

// session returns the seconds of a whole run, if a party reads so many bytes of a round ahead.
func (e *estimateReport) session(w work, ahead float64) float64 {
	processors := float64(e.Processors)
	rate := e.rate()
	largest := w.largestDownload(e.Iterations)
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
	data, encryption := w[propagate.Setup], w[propagate.Encryption]
	sums := w[propagate.Scores].plus(-later, encryption)
	rounds := float64(e.Iterations + 4)
	if e.Key > 0 {
		rounds += memory.AlertRounds
	}
	rest := w[propagate.Opening].plus(1, w[propagate.Comparison]).plus(1, w[schema.Keygen]) // workers take no part
	return e.computing(data.cpu, e.Serial) + (data.up+data.down)/rate +
		(1+later)*seconds(encryption, e.Workers) + seconds(sums, e.Workers) + seconds(w[propagate.Packing], e.Workers) +
		seconds(rest, 0) + rounds*memory.RoundTrips*e.RoundTrip
}

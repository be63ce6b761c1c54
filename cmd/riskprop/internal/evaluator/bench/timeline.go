package bench

import (
	memory "riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// stage is one party's cost for a step in which computation and upload overlap.
type stage struct {
	cpu      float64 // CPU seconds
	up, down float64 // bytes uploaded and downloaded
}

// plus returns s + times*t, with negative fields clamped to zero.
func (s stage) plus(times float64, t stage) stage {
	return stage{max(0, s.cpu+times*t.cpu), max(0, s.up+times*t.up), max(0, s.down+times*t.down)}
}

// work maps each phase to one party's cost. The setup phase includes everything before and after
// the rounds.
type work map[string]stage

func (w work) total() (sum stage) {
	for _, s := range w {
		sum = sum.plus(1, s)
	}
	return sum
}

// largestDownload returns the size in bytes of a party's largest download in one round. It
// considers the Encryption, Scores, Packing and Opening phases.
func (w work) largestDownload(iterations int) float64 {
	return max(w[propagate.Encryption].down, w[propagate.Scores].down/float64(max(1, iterations-1)),
		w[propagate.Packing].down, w[propagate.Opening].down)
}

// rate returns the throughput in bytes per second in each direction. It is the link's bandwidth,
// capped at [memory.Window] bytes per round trip.
func (e *estimateReport) rate() float64 { return min(e.Line*1e6/8, memory.Window/e.RoundTrip) }

// sessionSeconds estimates a session's duration if the parties have the disk space to prefetch.
func (e *estimateReport) sessionSeconds(w work) float64 {
	processors := float64(e.Processors)
	rate := e.rate()
	early := memory.Hidden // fraction of a download that overlaps other work
	if w.largestDownload(e.Iterations) < float64(e.Parties)*memory.LeastAhead {
		early = 0
	}
	seconds := func(s stage, workers int) float64 {
		computing := s.cpu / processors
		if workers > 0 {
			computing *= max(memory.Kept, (1-memory.Kept)/float64(workers))
		}
		return max(computing, s.up/rate, early*s.down/rate) + (1-early)*s.down/rate
	}
	// Each iteration after the first costs as much as the initial encryption, plus the computation
	// of the weighted sums.
	later := float64(e.Iterations - 1)
	data, encryption := w[propagate.Setup], w[propagate.Encryption]
	sums := w[propagate.Scores].plus(-later, encryption)
	rounds := float64(e.Iterations + 4 + memory.KeyRounds)
	if _, alerts := w[propagate.Comparison]; alerts {
		rounds += memory.AlertRounds
	}
	// These phases are not offloaded to workers.
	rest := w[propagate.Opening].plus(1, w[propagate.Comparison]).plus(1, w[schema.Keygen])
	return e.computeSeconds(data.cpu, e.Serial) + (data.up+(1-early)*data.down)/rate +
		(1+later)*seconds(encryption, e.Workers) + seconds(sums, e.Workers) + seconds(w[propagate.Packing], e.Workers) +
		seconds(rest, 0) + rounds*memory.RoundTrips*e.RoundTrip
}

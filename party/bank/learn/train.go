package learn

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"

	"riskprop/party/parallel"
)

const (
	folds   = 5
	repeats = 3 // number of cross-validation runs, each with different folds and samples

	// Sample size limits, which bound the cost of training one ensemble member.
	maxReported    = 2500
	baseUnreported = 3600 // limit on unreported examples; draw raises it to at least 4 per reported example
)

// train fits a model to the reports. It may be called concurrently.
func (h *History) train(ctx context.Context, p Pipeline) (*Model, error) {
	if err := h.checkClassSizes(); err != nil {
		return nil, err
	}
	p.show("training", 0, 0)
	m := h.newModel()
	m.Seed = p.Seed
	m.Reported = h.classes[1].size()
	m.Trained = h.trained
	m.repeats = make([]repeat, repeats)
	samples := make([]sample, repeats*folds) // one per ensemble member
	for r := range repeats {
		rng := rand.New(rand.NewPCG(p.Seed, uint64(r)))
		m.repeats[r].Salt = h.evenSalt(rng)
		for fold := range folds {
			samples[r*folds+fold].random = rand.New(rand.NewPCG(rng.Uint64(), 0))
		}
		parallel.For(folds, func(fold int) { h.draw(&samples[r*folds+fold], m.repeats[r].Salt, fold) })
	}
	lists := [][]position{h.classes[1].positions}
	for _, s := range samples {
		lists = append(lists, s.positions)
	}
	examples, err := h.fetch(lists...)
	if err != nil {
		return nil, err
	}
	reported := examples[0]
	gains := make([][]float64, len(samples))
	parallel.For(len(samples), func(i int) {
		s := samples[i]
		s.examples = examples[1+i]
		trees, gain := boost(s)
		gains[i] = gain
		m.repeats[i/folds].Members[i%folds] = member{s.prior + s.offset, trees,
			s.regress(example.standardised, linearRidge), s.regress(example.profile, profileRidge)}
	})
	if err := context.Cause(ctx); err != nil { // fitting takes bounded time, so cancellation is checked afterwards
		return nil, err
	}
	m.Importance = importance(m.Features, gains, reported)
	if p.Judge {
		m.Quality, err = h.judge(m, reported, p)
		if err != nil {
			return nil, err
		}
	}
	return m, nil
}

// newModel returns an untrained model.
func (h *History) newModel() *Model {
	head := h.months[0].header(modelFormat, modelNotice)
	return &Model{header: head, Trained: map[string]int{}, Importance: []Importance{}}
}

// evenSalt tries random hash salts and returns the one that spreads the first 200 examples of each
// class most evenly across the folds. This matters when a class is small.
func (h *History) evenSalt(random *rand.Rand) (best uint64) {
	const tries, counted = 200, 200
	least := math.Inf(1)
	for range tries {
		salt, crowding := random.Uint64(), 0.0
		for _, class := range h.classes {
			hashes := class.hashes[:min(counted, class.size())]
			var sizes [folds]float64
			for _, hash := range hashes {
				sizes[hash.fold(salt)]++
			}
			crowding += slices.Max(sizes[:]) / float64(len(hashes))
		}
		if crowding < least {
			best, least = salt, crowding
		}
	}
	return best
}

// sample is the training set of one ensemble member.
type sample struct {
	random    *rand.Rand
	positions []position
	examples  []example
	y         []float64 // 1 if reported, else 0
	prior     float64   // log-odds of a report in the sample
	offset    float64   // added to the log-odds to correct for the classes' different sampling rates
}

// draw fills s with the positions and labels of randomly chosen accounts outside the given fold.
func (h *History) draw(s *sample, salt uint64, fold int) {
	reported := min(h.classes[1].size(), maxReported)
	for class, most := range [2]int{max(baseUnreported, 4*reported), reported} {
		c := &h.classes[class]
		seen := make([]position, 0, c.size())
		for i, hash := range c.hashes {
			if hash.fold(salt) != fold {
				seen = append(seen, c.positions[i])
			}
		}
		s.random.Shuffle(len(seen), func(i, j int) { seen[i], seen[j] = seen[j], seen[i] })
		taken := seen[:min(most, len(seen))]
		s.positions = append(s.positions, taken...)
		s.y = append(s.y, slices.Repeat([]float64{float64(class)}, len(taken))...)
		sign, size := float64(2*class-1), float64(max(1, len(taken)))
		s.prior += sign * math.Log(size)
		s.offset += sign * math.Log(max(1, float64(len(seen))/size))
	}
}

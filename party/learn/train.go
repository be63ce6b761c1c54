package learn

import (
	"context"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"slices"

	"riskprop/party/parallel"
)

const (
	folds   = 5
	repeats = 3 // of the whole cross-validation, with other folds and samples

	// A member sees samples of at most these sizes, so that its cost is bounded.
	mostReported = 2500
	leastOthers  = 3600 // or 4 for each reported account
)

// fold returns the fold of the account. It depends on the id alone, so that the members that score
// an account have seen it in no month.
func (e example) fold(salt uint64) int {
	hash := fnv.New64a()
	hash.Write([]byte(e.id()))
	return int(rand.NewPCG(hash.Sum64(), salt).Uint64() % folds)
}

// Train fits a model to the reports. It may be called concurrently.
func (h *History) Train(ctx context.Context, seed uint64) (*Model, error) {
	if err := h.enough(); err != nil {
		return nil, err
	}
	m := h.newModel()
	m.Seed = seed
	m.Reported = len(h.classes[1])
	m.Trained = h.trained
	m.repeats = make([]repeat, repeats)
	gains := make([][]float64, repeats*folds)
	var seeds []uint64 // by member
	for r := range repeats {
		dealer := rand.New(rand.NewPCG(seed, uint64(r)))
		m.repeats[r].Salt = h.evenSalt(dealer)
		for range folds {
			seeds = append(seeds, dealer.Uint64())
		}
	}
	parallel.For(len(seeds), func(i int) {
		r, fold := &m.repeats[i/folds], i%folds
		random := rand.New(rand.NewPCG(seeds[i], 0))
		s := h.sample(r.Salt, fold, random)
		trees, gain := boost(s, random)
		gains[i] = gain
		r.Members[fold] = member{s.prior + s.offset, trees,
			s.regress(example.standardised, linearRidge), s.regress(example.profile, profileRidge)}
	})
	if err := context.Cause(ctx); err != nil { // members are bounded in size, so they are not interrupted
		return nil, err
	}
	m.Importance = h.importance(gains)
	m.Quality = h.judge(m)
	return m, nil
}

// newModel returns a model that knows nothing.
func (h *History) newModel() *Model {
	head := h.months[0].header(modelFormat, modelNotice)
	return &Model{header: head, Trained: map[string]int{}, Importance: []Importance{}}
}

// evenSalt returns a salt that deals small classes evenly to the folds.
func (h *History) evenSalt(random *rand.Rand) (best uint64) {
	const tries, counted = 200, 200
	least := math.Inf(1)
	for range tries {
		salt, crowding := random.Uint64(), 0.0
		for _, class := range h.classes {
			class = class[:min(counted, len(class))]
			var sizes [folds]float64
			for _, e := range class {
				sizes[e.fold(salt)]++
			}
			crowding += slices.Max(sizes[:]) / float64(len(class))
		}
		if crowding < least {
			best, least = salt, crowding
		}
	}
	return best
}

// sample is what one member is trained on.
type sample struct {
	examples []example
	y        []float64 // 1 if reported, else 0
	prior    float64   // log-odds of a report in the sample
	offset   float64   // makes log-odds in the sample those among all accounts
}

// sample draws from the accounts outside a fold.
func (h *History) sample(salt uint64, fold int, random *rand.Rand) (s sample) {
	reported := min(len(h.classes[1]), mostReported)
	for class, most := range [2]int{max(leastOthers, 4*reported), reported} {
		seen := slices.DeleteFunc(slices.Clone(h.classes[class]), func(e example) bool { return e.fold(salt) == fold })
		random.Shuffle(len(seen), func(i, j int) { seen[i], seen[j] = seen[j], seen[i] })
		taken := seen[:min(most, len(seen))]
		s.examples = append(s.examples, taken...)
		s.y = append(s.y, slices.Repeat([]float64{float64(class)}, len(taken))...)
		sign, size := float64(2*class-1), float64(max(1, len(taken)))
		s.prior += sign * math.Log(size)
		s.offset += sign * math.Log(max(1, float64(len(seen))/size))
	}
	return s
}

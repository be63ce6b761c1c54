package fixed

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Schedule specifies the damping factor δ for each iteration of a period. Users write it as a
// constant, as a list with one value per iteration, or as the formula {a,b}, which means δ =
// a/(i+1)^b in iteration i = 0, 1, 2, ... The schedule restarts with every period. The zero value
// is not a valid schedule; Resolve returns an error for it.
type Schedule struct {
	values []float64 // a constant δ, one δ per iteration, or the formula's a and b if decay is set
	decay  bool
}

// ParseSchedule parses a constant such as "0.5", a list such as "0.5,0.4,0.3", or a formula such as
// "{0.5,1}". Spaces around a number are ignored. The values of a constant or list must be in [0,
// 1). A formula's values are checked later, by [Schedule.Resolve].
func ParseSchedule(s string) (Schedule, error) {
	inner, decay := strings.TrimSpace(s), false
	if rest, ok := strings.CutPrefix(inner, "{"); ok {
		if inner, ok = strings.CutSuffix(rest, "}"); !ok {
			return Schedule{}, errors.New(
				"delta begins with '{' but does not end with '}': write {a,b}, such as {0.5,1}")
		}
		decay = true
	}
	parts := strings.Split(inner, ",")
	if decay && len(parts) != 2 {
		return Schedule{}, fmt.Errorf("delta needs 2 numbers between braces, got %d: write {a,b}, such as {0.5,1}",
			len(parts))
	}
	values := make([]float64, len(parts))
	for i, part := range parts {
		x, err := ParseDecimal(strings.TrimSpace(part))
		if err != nil {
			return Schedule{}, fmt.Errorf("delta: number %d of %d: %w", i+1, len(parts), err)
		}
		values[i] = x
	}
	if !decay {
		if err := checkDeltas(values); err != nil {
			return Schedule{}, err
		}
	}
	return Schedule{values, decay}, nil
}

// UnmarshalText parses text with [ParseSchedule] and stores the result in s.
func (s *Schedule) UnmarshalText(text []byte) error {
	var err error
	*s, err = ParseSchedule(string(text))
	return err
}

// Resolve returns δ for each iteration of a period. It returns an error if the length of a list
// differs from iterations, or if a value is outside [0, 1). It panics unless iterations >= 1. The
// values of a formula {a,b} are the same on every machine if b is an integer or 0.5; for other b
// the last bit may differ.
func (s Schedule) Resolve(iterations int) ([]float64, error) {
	if iterations < 1 {
		panic("fixed: no iterations")
	}
	deltas := make([]float64, iterations)
	switch {
	case len(s.values) == 0:
		return nil, errors.New("delta is missing: expected a number such as 0.5")
	case s.decay:
		for i := range deltas {
			deltas[i] = s.values[0] / math.Pow(float64(i+1), s.values[1])
		}
	case len(s.values) == 1:
		for i := range deltas {
			deltas[i] = s.values[0]
		}
	case len(s.values) != iterations:
		return nil, fmt.Errorf("delta must have a single value or one per iteration (%d), got %d values",
			iterations, len(s.values))
	default:
		copy(deltas, s.values)
	}
	if err := checkDeltas(deltas); err != nil {
		return nil, err
	}
	return deltas, nil
}

// String returns the canonical notation, which [ParseSchedule] accepts. It is empty for the zero
// value.
func (s Schedule) String() string {
	parts := make([]string, len(s.values))
	for i, x := range s.values {
		parts[i] = strconv.FormatFloat(x, 'g', -1, 64)
	}
	text := strings.Join(parts, ",")
	if s.decay {
		return "{" + text + "}"
	}
	return text
}

func checkDeltas(deltas []float64) error {
	for i, x := range deltas {
		if !(x >= 0 && x < 1) { // also rejects NaN
			return fmt.Errorf("delta must be at least 0 and below 1, got %v for iteration %d", x, i+1)
		}
	}
	return nil
}

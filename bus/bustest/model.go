package bustest

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"riskprop/bus"
)

// reference is a minimal in-memory log against which the implementation under test is compared.
type reference struct {
	subjects []string
	data     map[string][]byte
}

// model makes random calls on two handles to one log and compares each result with the reference
// log. All iterations of the property test share the log, so later ones exercise a non-empty log.
func model(t fixture) {
	logs := []bus.Log{t.open(), t.open()}
	ref := &reference{data: map[string][]byte{}}
	rapid.Check(t, func(rt *rapid.T) {
		for range rapid.IntRange(1, 6).Draw(rt, "calls") {
			log := logs[rapid.IntRange(0, 1).Draw(rt, "handle")]
			subject := slot(rapid.StringMatching(`[a-d]`).Draw(rt, "from"), rapid.IntRange(0, 15).Draw(rt, "round"))
			if rapid.Bool().Draw(rt, "append") {
				data := rapid.SliceOfN(rapid.Byte(), 1, 2).Draw(rt, "data")
				if err := log.Append(t.Context(), subject, data); !errors.Is(err, ref.append(subject, data)) {
					rt.Fatalf("Append(%s) = %v, want %v", subject, err, ref.append(subject, data))
				}
				continue
			}
			want, ok := ref.data[subject]
			got, err := log.Get(t.Context(), subject)
			if !bytes.Equal(got, want) || ok != (err == nil) || (!ok && !errors.Is(err, bus.ErrNone)) {
				rt.Fatalf("Get(%s) = %x, %v, want %x", subject, got, err, want)
			}
		}
	})
	var got []string
	for _, r := range followAll(t, logs[0]).collect(len(ref.subjects)) {
		if !bytes.Equal(r.Data, ref.data[r.Subject]) {
			t.Fatalf("%s is %x, want %x", r.Subject, r.Data, ref.data[r.Subject])
		}
		got = append(got, r.Subject)
	}
	// Compare the order per member, because heads of different members may be interleaved
	// arbitrarily.
	byMember := func(a, b string) int { return cmp.Compare(strings.Split(a, ".")[5], strings.Split(b, ".")[5]) }
	slices.SortStableFunc(got, byMember)
	slices.SortStableFunc(ref.subjects, byMember)
	if !slices.Equal(got, ref.subjects) {
		t.Fatalf("the heads are in the order %v, want %v", got, ref.subjects)
	}
}

// append stores data under subject, or returns bus.ErrTaken if subject holds different data. It is
// idempotent.
func (r *reference) append(subject string, data []byte) error {
	stored, ok := r.data[subject]
	if !ok {
		r.subjects = append(r.subjects, subject)
		r.data[subject] = data
		return nil
	}
	if !bytes.Equal(stored, data) {
		return bus.ErrTaken
	}
	return nil
}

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

// reference is the simplest possible log. A Log must agree with it.
type reference struct {
	subjects []string
	data     map[string][]byte
}

// model makes random calls on two handles of one log and compares each result with the reference.
// All runs of the property share the log, so later runs test a log that is not empty.
func model(t trial) {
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
	var got []string // the heads of different members can be in any order
	for _, r := range followAll(t, logs[0]).until(len(ref.subjects)) {
		if !bytes.Equal(r.Data, ref.data[r.Subject]) {
			t.Fatalf("%s is %x, want %x", r.Subject, r.Data, ref.data[r.Subject])
		}
		got = append(got, r.Subject)
	}
	byMember := func(a, b string) int { return cmp.Compare(strings.Split(a, ".")[5], strings.Split(b, ".")[5]) }
	slices.SortStableFunc(got, byMember)
	slices.SortStableFunc(ref.subjects, byMember)
	if !slices.Equal(got, ref.subjects) {
		t.Fatalf("the heads are in the order %v, want %v", got, ref.subjects)
	}
}

// append appends to the reference. It returns nil or bus.ErrTaken, and may be repeated.
func (r *reference) append(subject string, data []byte) error {
	there, ok := r.data[subject]
	if !ok {
		r.subjects = append(r.subjects, subject)
		r.data[subject] = data
		return nil
	}
	if !bytes.Equal(there, data) {
		return bus.ErrTaken
	}
	return nil
}

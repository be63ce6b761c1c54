package propagate

import (
	"bytes"
	"sync/atomic"
	"testing"

	"riskprop/schema"
)

// TestParts checks that, given a restored prefix of a message, computeParts computes only the
// missing parts and yields the whole message. It tries several element sizes.
func TestParts(t *testing.T) {
	for _, width := range []int{1, 32, 64, 512} {
		step := schema.PerPart(width)
		count := 2*step + 5
		message := make([]byte, count*width)
		for i := range message {
			message[i] = byte(i / 7)
		}
		for restored, want := range map[int]int{0: 3, step - 1: 3, step: 2, step + 1: 2, 2 * step: 1, count: 0} {
			var got []byte
			var calls atomic.Int64
			for _, data := range computeParts(split(0, message[:restored*width], count, width), 2, func(p part) []byte {
				calls.Add(1)
				return message[p.first*width : p.end*width]
			}) {
				got = append(got, data...)
			}
			if !bytes.Equal(got, message) || calls.Load() != int64(want) {
				t.Errorf("elements of %d bytes, %d restored: %d parts computed, want %d; the message is right: %t",
					width, restored, calls.Load(), want, bytes.Equal(got, message))
			}
		}
	}
}

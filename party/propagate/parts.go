package propagate

import (
	"iter"

	"riskprop/party/parallel"
	"riskprop/schema"
)

// part is the elements first ≤ i < end of the message to a recipient.
type part struct {
	to, first, end int
	restored       []byte // the elements, if the log has them from before a restart
}

// split returns the parts of a message of so many elements, whose beginning was restored.
func split(to int, restored []byte, count, width int) (parts []part) {
	for first, step := 0, schema.PerPart(width); first < count; first += step {
		p := part{to: to, first: first, end: min(first+step, count)}
		if len(restored) >= p.end*width {
			p.restored = restored[first*width : p.end*width]
		}
		parts = append(parts, p)
	}
	return parts
}

// computed yields parts in order, with their data. Those that were not restored are computed
// concurrently, so many ahead of the caller, which seals and sends meanwhile.
func computed(parts []part, ahead int, compute func(part) []byte) iter.Seq2[part, []byte] {
	return func(yield func(part, []byte) bool) {
		for i, data := range parallel.Ordered(len(parts), ahead, func(i int) []byte {
			if parts[i].restored != nil {
				return parts[i].restored
			}
			return compute(parts[i])
		}) {
			if !yield(parts[i], data) {
				return
			}
		}
	}
}

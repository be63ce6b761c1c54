package propagate

import (
	"iter"

	"riskprop/party/parallel"
	"riskprop/schema"
)

// part identifies the elements [first, end) of the message to one recipient.
type part struct {
	to, first, end int
	restored       []byte // data recovered from the log after a restart, or nil
}

// split divides a message of count elements, each width bytes long, into parts. restored is the
// prefix of the message recovered from the log, if any.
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

// computeParts yields each part with its data, in order. Parts that were not restored from the log
// are computed concurrently while the caller sends earlier ones. The ahead argument limits how many
// are computed in advance.
func computeParts(parts []part, ahead int, compute func(part) []byte) iter.Seq2[part, []byte] {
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

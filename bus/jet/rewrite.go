package jet

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/klauspost/compress/s2"

	"riskprop/bus"
)

// WriteCommon writes a snapshot of a log's common stream that has these heads, in this order and
// with their times. It is the only way to choose the order: a running stream takes heads as they
// come.
func WriteCommon(w io.Writer, log string, heads []bus.Record) error {
	out := s2.NewWriter(w)
	write := func(e entry, data []byte) {
		b := binary.AppendVarint(binary.AppendUvarint(nil, uint64(len(e.name))), e.time)
		for _, field := range []uint64{e.seq, 0, uint64(len(data))} {
			b = binary.AppendUvarint(b, field)
		}
		_, _ = out.Write(append(append(b, e.name...), data...)) // Close returns the first error
	}
	_, _ = io.WriteString(out, snapshotMagic)
	write(entry{name: "state.json", time: time.Now().UnixNano()}, fmt.Appendf(nil, `{"messages":%d,"first_seq":1,"last_seq":%[1]d}`, len(heads)))
	for i, r := range heads {
		write(entry{name: HeadsPrefix + log + "." + r.Subject, time: r.Time.UnixNano(), seq: uint64(i) + 1}, r.Data)
	}
	write(entry{}, nil)
	return out.Close()
}

package jet

import (
	"fmt"
	"io"
	"time"

	"github.com/nats-io/nats-server/v2/server/archive"

	"github.com/klauspost/compress/s2"

	"riskprop/bus"
)

// WriteCommon writes to w a snapshot of log's common stream that contains the given heads, in order
// and with their timestamps. Restoring such a snapshot is the only way to choose the order, since a
// live stream stores heads as they arrive.
func WriteCommon(w io.Writer, log string, heads []bus.Record) error {
	out := s2.NewWriter(w)
	entries := archive.NewWriter(out)
	write := func(e archive.Header, data []byte) { // write errors are reported by out.Close
		e.PayloadSize = int64(len(data))
		_ = entries.WriteHeader(&e)
		_, _ = entries.Write(data)
	}
	write(archive.Header{Name: "state.json", Timestamp: time.Now().UnixNano()},
		fmt.Appendf(nil, `{"messages":%d,"first_seq":1,"last_seq":%[1]d}`, len(heads)))
	for i, r := range heads {
		subject := HeadsPrefix + log + "." + r.Subject
		write(archive.Header{Name: subject, Timestamp: r.Time.UnixNano(), Sequence: uint64(i) + 1}, r.Data)
	}
	write(archive.Header{}, nil)
	return out.Close()
}

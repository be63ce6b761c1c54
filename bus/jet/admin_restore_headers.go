package jet

import (
	"errors"
	"io"

	"github.com/nats-io/nats-server/v2/server/archive"

	"github.com/klauspost/compress/s2"
)

// withoutHeaders returns s without its messages' headers.
//
// The headers come from the members. No reader needs them, but the server acts on some. For
// example, it does not restore a message that a header declares expired, and no reader gets past
// the gap. The server's own header, which tells the common stream how far it has copied, is not
// needed either: a restored stream counts as new, so its heads are copied again.
func withoutHeaders(s Saved) Saved {
	open := s.Open
	s.Open = func() (io.ReadCloser, error) {
		file, err := open()
		if err != nil {
			return nil, err
		}
		r, w := io.Pipe()
		go func() {
			out := s2.NewWriter(w)
			err := copyPayloads(archive.NewWriter(out), archive.NewReader(s2.NewReader(file)))
			w.CloseWithError(errors.Join(err, out.Close(), file.Close()))
		}()
		return r, nil
	}
	return s
}

// copyPayloads copies the entries of a snapshot, omitting their message headers.
func copyPayloads(out *archive.Writer, in *archive.Reader) error {
	buffer := make([]byte, 32<<10)
	for {
		e, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if _, err := io.CopyN(io.Discard, in, e.HeaderSize); err != nil {
			return err
		}
		entry := *e
		entry.HeaderSize = 0
		if err := out.WriteHeader(&entry); err != nil {
			return err
		}
		if _, err := io.CopyBuffer(out, in, buffer); err != nil {
			return err
		}
	}
}

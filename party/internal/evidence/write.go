package evidence

import (
	"context"
	"encoding/json"
	"errors"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/session"
	"riskprop/schema"
)

// Write exports sessions to a new evidence file, including only the records that reader may read.
// In sessions, a key generation must precede the propagation that uses its key. Write resumes an
// interrupted export, but rereads all heads, since a member may have published withheld parts in
// the meantime. For each record, it calls progress with the total size of the records added by this
// call.
func Write(ctx context.Context, path string, c *config.Consortium, reader Reader, sessions []party.Session,
	progress func(bytes int64)) error {
	contents := Contents{Version: 1, Protocol: schema.Protocol4, Software: config.Build(), Reader: reader.Name}
	if reader.Terms != nil {
		contents.Version, contents.Terms = version, reader.Terms
	}
	for _, s := range sessions {
		contents.Sessions = append(contents.Sessions, Name{s.Proto, s.ID})
		if described, err := session.Describe(ctx, reader.Log, s); err == nil {
			contents.Protocol = max(contents.Protocol, described.Protocol())
		} else if !errors.Is(err, bus.ErrNone) {
			return err
		}
	}
	text, err := json.MarshalIndent(contents, "", "  ")
	if err != nil {
		return err
	}
	w, err := archive.Create(path, []archive.Document{
		{Name: consortiumFile, Data: c.Marshal()}, {Name: contentsFile, Data: append(text, '\n')},
	})
	if err != nil {
		return err
	}
	if err := reader.Read(ctx, sessions, &countingWriter{Writer: w, progress: progress}); err != nil {
		return errors.Join(err, w.Close())
	}
	return errors.Join(w.Finish(), w.Close())
}

// countingWriter is an archive writer that reports the total size of the records added so far.
type countingWriter struct {
	*archive.Writer
	bytes    int64
	progress func(int64)
}

func (c *countingWriter) Add(r bus.Record) error {
	c.bytes += int64(len(r.Data))
	c.progress(c.bytes)
	return c.Writer.Add(r)
}

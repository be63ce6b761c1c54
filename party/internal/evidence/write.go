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

// Write writes sessions to a new file, as far as their reader may read them. A key generation comes
// before the propagation that uses its key. If an earlier call was interrupted, Write goes on where
// that has stopped. It reads all heads again, since a member may have published withheld parts
// meanwhile. It calls progress with the number of bytes so far, now and then.
func Write(ctx context.Context, path string, c *config.Consortium, reader Reader, sessions []party.Session,
	progress func(bytes int64)) error {
	contents := Contents{Version: 1, Protocol: schema.Protocol, Software: config.Build(), Reader: reader.Name}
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
	if err := reader.Read(ctx, sessions, &counted{Writer: w, progress: progress}); err != nil {
		return errors.Join(err, w.Close())
	}
	return errors.Join(w.Finish(), w.Close())
}

// counted is a file that counts the bytes of the records that it takes.
type counted struct {
	*archive.Writer
	bytes    int64
	progress func(int64)
}

func (c *counted) Add(r bus.Record) error {
	c.bytes += int64(len(r.Data))
	c.progress(c.bytes)
	return c.Writer.Add(r)
}

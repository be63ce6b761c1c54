package logadmin

import (
	"bytes"
	"context"
	"io"
	"strings"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/schema"
)

// reorderAdvice is the repair of a common stream that is out of order.
const reorderAdvice = "nothing is lost: stop the parties and run riskprop log backup, then stop the servers, " +
	"move their stores to a safe place, start the servers and run riskprop log restore, which reorders the heads"

// restorable returns the streams from which to restore a log. It rebuilds the common stream if that
// is out of order or lacks heads, which the servers would take member by member.
func (b *backup) restorable(ctx context.Context, rosters []*schema.Roster) ([]jet.Saved, error) {
	var saved []jet.Saved
	var heads [][]bus.Record // the common stream first
	for _, s := range b.Streams {
		saved = append(saved, jet.Saved{Name: s.Name, Open: func() (io.ReadCloser, error) { return b.open(s.file()) }})
		if strings.HasPrefix(s.Name, jet.PartsStream(b.Log, "")) {
			continue
		}
		var records []bus.Record
		_, err := b.read(ctx, s, func(r bus.Record) error {
			r.Data = bytes.Clone(r.Data)
			records = append(records, r)
			return nil
		})
		if err != nil {
			return nil, err
		}
		heads = append(heads, records)
	}
	rebuilt := headorder.Rebuild(rosters, heads[0], heads[1:])
	if rebuilt == nil {
		return saved, nil
	}
	b.ui.Say("Rebuilding the order of the heads from the members' streams.")
	var snapshot bytes.Buffer
	saved[0].Open = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(snapshot.Bytes())), nil }
	return saved, jet.WriteCommon(&snapshot, b.Log, rebuilt)
}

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

// reorderAdvice explains how to repair an out-of-order common stream.
const reorderAdvice = "nothing is lost: stop the parties and run riskprop log backup, then stop the servers, " +
	"move their stores to a safe place, start the servers and run riskprop log restore, which reorders the heads"

// restorable returns the snapshots to restore. If the common stream is out of order or incomplete,
// it is rebuilt here. The servers would otherwise copy the missing heads one member at a time,
// breaking causal order.
func (b *backup) restorable(ctx context.Context, rosters []*schema.Roster) ([]jet.Saved, error) {
	var saved []jet.Saved
	var heads [][]bus.Record // heads per stream, starting with the common stream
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

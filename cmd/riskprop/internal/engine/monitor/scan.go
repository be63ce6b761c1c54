package monitor

import (
	"context"
	"fmt"

	"riskprop/bus"
	"riskprop/party/dates"
	"riskprop/schema"
)

// scan records which months head refers to. Verification is left to each month's reader.
func (b *board) scan(head bus.Record) error {
	b.after = head.Seq
	names, edition := monthsOf(head)
	for _, name := range names {
		b.latest[name] = head.Seq
		b.editions[name] = max(b.editions[name], edition)
	}
	return nil
}

// monthsOf returns the months that head names and, for a month event, the edition that it claims.
func monthsOf(head bus.Record) (names []string, edition int) {
	slot, err := schema.ParseSubject(head.Subject)
	if err != nil {
		return nil, 0
	}
	text := slot.Session
	if slot.Proto == schema.Keygen && slot.Round == 0 {
		switch claimed, _ := schema.DecodeHead(head.Data); { // an invalid head yields no month
		case claimed.Month != nil:
			text, edition = claimed.Month.Month, int(claimed.Month.Edition)
		case claimed.Note != nil:
			text = claimed.Note.Name
		case claimed.Abort != nil: // a note in the format before protocol 6
			text = claimed.Abort.Reason
		}
	}
	return dates.MonthsIn(schema.Printable(text)), edition // Printable also limits the length
}

// distribute passes each month's reader the new heads that name that month. It reads the log once,
// since the heads can name thousands of months.
func (b *board) distribute(ctx context.Context) error {
	after := b.after
	for name, e := range b.entries {
		if e.latest < b.latest[name] {
			after = min(after, e.latest)
		}
	}
	if after == b.after {
		return nil
	}
	return bus.ReadAll(ctx, b.log, after, bus.Heads, func(head bus.Record) error {
		names, _ := monthsOf(head)
		for _, name := range names {
			e := b.entries[name]
			if e == nil || head.Seq <= e.latest || head.Seq > b.after { // newer heads are yet to be scanned
				continue
			}
			if err := e.reader.Read(ctx, singleHead{b.log, head}); err != nil {
				return fmt.Errorf("read the month %s: %w", name, err)
			}
			e.latest, e.changed = head.Seq, true
		}
		return nil
	})
}

// singleHead is a view of a log whose Tail delivers only one head.
type singleHead struct {
	bus.Log
	head bus.Record
}

// Tail implements bus.Log for a caller that stops when it has caught up.
func (l singleHead) Tail(_ context.Context, _ uint64, _ string, record func(bus.Record) error, end func() error) error {
	if err := record(l.head); err != nil {
		return err
	}
	return end()
}

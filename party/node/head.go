package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/schema"
)

// ReadHead reads and verifies the head in slot, for callers that do not read the log in order. The
// returned head also includes the parts listed in its pages. The error wraps [bus.ErrNone] if there
// is no head, [party.ErrMissing] if a page is missing, and [schema.ErrUntrusted] if a record is not
// validly signed by a member.
func ReadHead(ctx context.Context, log bus.Log, roster *schema.Roster, slot schema.Slot) (schema.Event, error) {
	head, err := readEvent(ctx, log, roster, slot)
	if err != nil {
		return schema.Event{}, err
	}
	var list []schema.Ref
	for last := [32]byte{}; last != head.Head.Before; {
		slot.Page++
		page, err := readEvent(ctx, log, roster, slot)
		if errors.Is(err, bus.ErrNone) {
			return schema.Event{}, fmt.Errorf("%w: %s is not there", party.ErrMissing, slot.Subject())
		}
		if err != nil {
			return schema.Event{}, err
		}
		list = append(list, page.Head.Parts...)
		last = sha256.Sum256(page.Raw)
	}
	head.Head.First, head.Head.Parts = 0, append(list, head.Head.Parts...)
	return head, nil
}

// readEvent reads the record in slot, then decodes and verifies it.
func readEvent(ctx context.Context, log bus.Log, roster *schema.Roster, slot schema.Slot) (schema.Event, error) {
	raw, err := log.Get(ctx, slot.Subject())
	if err != nil {
		return schema.Event{}, err
	}
	return schema.Open(slot.Subject(), raw, roster)
}

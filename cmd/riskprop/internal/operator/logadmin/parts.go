package logadmin

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/schema"
)

// partCheck compares the members' parts with the heads that list them, one member at a time.
type partCheck struct {
	listed map[string]listedPart // the current member's parts that are yet to be found intact, by subject
	// lastRound maps each session that may withhold broadcasts to the current member's latest
	// round, ignoring aborts.
	lastRound map[string]int

	faulty  map[string]listedPart // the missing or changed parts of all earlier members, by subject
	senders map[string]bool       // the members that have faulty parts other than withheld ones
}

// listedPart is a part that a signed head lists.
type listedPart struct {
	ref      schema.Ref
	head     string // subject of the head or page that lists the part
	changed  bool   // the log holds other data under the part's subject
	withheld bool   // the part is missing, but its sender may still be withholding it
	saved    bool   // an earlier backup holds the part intact
}

func newPartCheck() *partCheck {
	return &partCheck{faulty: make(map[string]listedPart), senders: make(map[string]bool)}
}

func (c *partCheck) beginMember() {
	c.listed = make(map[string]listedPart)
	c.lastRound = make(map[string]int)
}

// addHead records the parts that a verified head of the current member lists.
func (c *partCheck) addHead(event schema.Event) {
	at := event.Slot
	if event.Head.Abort == nil && headorder.Withholds(event) {
		session := schema.Prefix(at.Session, at.Proto)
		c.lastRound[session] = max(c.lastRound[session], at.Round)
	}
	head := at.Subject()
	for slot, ref := range event.Listed() {
		c.listed[slot.Subject()] = listedPart{ref: ref, head: head}
	}
}

// checkPart verifies a part against the head that lists it. An unlisted part is skipped: either it
// has no effect or its head has not arrived yet.
func (c *partCheck) checkPart(r bus.Record) {
	part, listed := c.listed[r.Subject]
	delete(c.listed, r.Subject)
	if listed && part.ref.Verify(r.Data) != nil {
		part.changed = true
		c.listed[r.Subject] = part
	}
}

// endMember adds the parts of member that were not found intact to c.faulty.
func (c *partCheck) endMember(member string) {
	for subject, part := range c.listed {
		slot, _ := schema.ParseSubject(subject) // cannot fail: subject came from Slot.Subject
		last, withholds := c.lastRound[schema.Prefix(slot.Session, slot.Proto)]
		part.withheld = !part.changed && slot.To == schema.All && withholds && slot.Round >= last
		c.faulty[subject] = part
		c.senders[member] = c.senders[member] || !part.withheld
	}
	c.listed = nil
}

// findSavedParts marks the faulty parts in c that a backup before the one in folder holds intact.
// It skips unreadable backups, which checkLatest and prune report.
func (s *commandState) findSavedParts(ctx context.Context, folder string, c *partCheck) error {
	if len(c.faulty) == 0 {
		return nil
	}
	folder, _ = filepath.Abs(folder) // after an error, no backups are found
	all, _ := backups(filepath.Dir(folder), s.log.Name)
	h := history{s, func(stream string) bool {
		return c.senders[strings.TrimPrefix(stream, jet.PartsStream(s.log.Name, ""))]
	}}
	for _, earlier := range all[:max(0, slices.Index(all, folder))] {
		_ = h.records(ctx, earlier, func(_ string, r bus.Record) error {
			if part, faulty := c.faulty[r.Subject]; faulty && part.ref.Verify(r.Data) == nil {
				part.saved = true
				c.faulty[r.Subject] = part
			}
			return nil
		})
	}
	return ctx.Err()
}

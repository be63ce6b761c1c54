package riskprop

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/riskprop/internal/sent"
	"riskprop/party/session"
	"riskprop/schema"
)

// readiness is what another member has said about a session before it begins. Members say so in
// notes, so that no session is spent on a file that differs.
type readiness struct {
	at       time.Time
	software string
	outline  string
	began    bool // it has sent something in the session itself
}

// differences returns the names of the fields in which a manifest differs from another one, of which
// there is an outline. The result is false if that cannot be said.
func differences(manifest []schema.Field, other string) (names []string, ok bool) {
	own := client.Outline(manifest)
	if len(own) != len(other) { // the first field is the version, which decides which others there are
		return []string{manifest[0].Name}, len(other) >= 4 && own[:4] != other[:4]
	}
	for i, f := range manifest {
		if own[4*i:4*i+4] != other[4*i:4*i+4] {
			names = append(names, f.Name)
		}
	}
	return names, true
}

// dryRun says to the other members that this one is ready, and compares its file with theirs.
func (r *run) dryRun(ctx context.Context, log bus.Log) error {
	if deadline := r.session.Deadline; !deadline.IsZero() && r.hasPassed(ctx, deadline) {
		return fmt.Errorf("the deadline of %s passed at %s: agree on a later one, "+
			"and on a new session id if a bank has already started the session",
			r.session.ID, deadline.Format(human.Time))
	}
	manifest, err := r.announce(ctx, log)
	if err != nil {
		return err
	}
	others, err := r.listen(ctx, log)
	if err != nil {
		return err
	}
	return r.compare(manifest, others)
}

// sayCanTakePart reports that the bank's own checks have passed, and whether the terms agree.
func (r *run) sayCanTakePart(agreed bool) {
	if !agreed {
		r.Notify(Info, "%s passed its own checks for the session %s, but not the comparison with the other banks.",
			r.Config.Name, r.session.ID)
		return
	}
	until := ""
	if !r.session.Deadline.IsZero() {
		until = ", deadline " + r.session.Deadline.Format(human.Time)
	}
	r.Notify(Info, "%s can take part in the session %s%s.", r.Config.Name, r.session.ID, until)
}

// announce writes the note that this member is ready, and returns its manifest.
func (r *run) announce(ctx context.Context, log bus.Log) ([]schema.Field, error) {
	manifest, err := r.manifest(ctx, log)
	if err != nil {
		return nil, err
	}
	if err := sent.CheckWatermark(ctx, r.Client, r.session, log); err != nil {
		return nil, err
	}
	ready := schema.Note{Topic: schema.NoteReady, Name: r.session.ID, Digest: client.Outline(manifest)}
	slot, note, err := client.TypedNote(r.Identity, r.roster(), client.NoteSession(), ready)
	if !schema.VersionFeatures(r.session.Version).TypedHeads { // the other members may run an earlier release
		slot, note, err = client.Note(r.Identity, r.roster(), slot.Session, ready.Text())
	}
	if err != nil {
		return nil, err
	}
	return manifest, log.Append(ctx, slot.Subject(), note)
}

// manifest returns what this member would say first in the session, after all checks that it makes
// before it says so.
func (r *run) manifest(ctx context.Context, log bus.Log) ([]schema.Field, error) {
	if r.session.Kind == schema.Keygen {
		manifest, err := r.session.KeygenManifest(r.Consortium)
		return manifest.Fields(), err
	}
	setup, err := r.setup(ctx, log)
	if err != nil {
		return nil, err
	}
	return setup.Manifest.Fields(), setup.Validate()
}

// listen returns what the other members have said last about the session.
func (r *run) listen(ctx context.Context, log bus.Log) (map[string]readiness, error) {
	others := make(map[string]readiness)
	err := bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(record bus.Record) error {
		event, err := schema.Open(record.Subject, record.Data, r.roster())
		if err != nil || event.Slot.From == r.Config.Name {
			return nil
		}
		said := readiness{at: record.Time, software: event.Head.Software}
		if event.Slot.Session == r.session.ID && event.Slot.Proto == r.session.Kind {
			said.began = true
		} else if note := event.Head.Note; note != nil && note.Topic == schema.NoteReady && note.Name == r.session.ID {
			said.outline = note.Digest
		} else {
			return nil
		}
		if !others[event.Slot.From].began {
			others[event.Slot.From] = said
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for name, said := range others {
		if !said.began {
			continue
		}
		signed, err := session.SignedBy(ctx, log, r.named(), name)
		if err != nil {
			return nil, fmt.Errorf("%s has written to %s, but its terms cannot be read (%v): "+
				"if riskprop status shows that the session has ended, agree on a new session id",
				name, r.session.ID, err)
		}
		said.outline = client.Outline(signed.Fields())
		others[name] = said
	}
	return others, nil
}

// compare says which members are ready, and returns an error if the file of one of them differs.
func (r *run) compare(manifest []schema.Field, others map[string]readiness) error {
	var differ, lines []string
	for _, name := range r.others() {
		said, known := others[name]
		names, comparable := differences(manifest, said.outline)
		text := "is ready, with the same file"
		switch {
		case !known:
			lines = append(lines, fmt.Sprintf("  %-12s has not done a dry run yet", name))
			continue
		case !comparable:
			text = "runs a different version of riskprop, so the session files cannot be compared"
		case slices.Contains(names, "roster"):
			text = "has different members or keys: compare the consortium fingerprints that riskprop doctor prints"
		case len(names) > 0:
			text = "has a session file that differs in " + strings.Join(names, ", ")
		case said.began:
			text = "has begun the session"
		}
		if !comparable || len(names) > 0 {
			differ = append(differ, name)
		}
		lines = append(lines, fmt.Sprintf("  %-12s %s (riskprop %s, %s ago)", name, text, said.software,
			human.Duration(max(0, time.Since(said.at).Seconds()))))
	}
	r.sayCanTakePart(len(differ) == 0)
	for _, line := range lines {
		r.Notify(Info, "%s", line)
	}
	if len(differ) > 0 {
		return fmt.Errorf("the session %s would fail: resolve the differences with %s",
			r.session.ID, strings.Join(differ, ", "))
	}
	return nil
}

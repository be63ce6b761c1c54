package client

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/month"
	"riskprop/party/session"
	"riskprop/schema"
)

// MonthTerms converts t to the form that [month.Fold] uses. The result has no members if the month
// precedes the invitation's first edition.
func MonthTerms(t config.Terms) month.Terms {
	start, _ := time.Parse(dates.MonthLayout, t.Month) // the terms have a valid month
	terms := month.Terms{
		Month: t.Month, Session: t.Session.ID, Deadline: max(0, t.Session.Deadline.Unix()),
		Retries: t.Version >= 2, Edition: uint32(t.Edition), Digest: t.Digest,
		VerifiedKey: schema.VersionFeatures(t.Session.Version).VerifiedKey,
		Outdated:    t.Outdated(),
		End:         start.AddDate(0, 1, 0).Unix(),
	}
	if t.Consortium != nil {
		terms.Members = t.Consortium.Roster().Names()
		terms.Threshold = t.Threshold()
	}
	if t.Spare() > 0 {
		terms.Spare = t.Spare()
		terms.StartBy = t.Session.StartBy.Unix()
		terms.Grace = int64(t.Session.Grace.Seconds())
	}
	return terms
}

func attemptManifest(t config.Terms, id string, absent schema.Members) schema.PropagateManifest {
	// Neither call can fail: month.Fold selects only rosters that the terms allow, and
	// ParseInvitation has validated the manifest.
	consortium, _ := t.Without(absent)
	manifest, _ := t.Session.Renamed(id).PropagateManifest(consortium, [32]byte{})
	return manifest
}

// MonthReader verifies a month's log records and applies them to a [month.Fold].
type MonthReader struct {
	*month.Fold
	terms config.Terms
	after uint64 // sequence number of the last head read
}

// NewMonthReader returns a reader at the start of the log. The terms must have a consortium.
func NewMonthReader(terms config.Terms) *MonthReader {
	return &MonthReader{Fold: month.New(MonthTerms(terms)), terms: terms}
}

// Read applies the heads appended to log since the last call.
func (m *MonthReader) Read(ctx context.Context, log bus.Log) error { return m.read(ctx, log, false) }

// Await is like Read, but blocks until there is a new record for the month or ctx is done.
func (m *MonthReader) Await(ctx context.Context, log bus.Log) error { return m.read(ctx, log, true) }

var errCaughtUp = errors.New("the month is up to date")

func (m *MonthReader) read(ctx context.Context, log bus.Log, wait bool) error {
	err := log.Tail(ctx, m.after, bus.Heads, func(head bus.Record) error {
		record, err := m.open(ctx, log, head)
		if err != nil {
			return err
		}
		m.after = head.Seq
		if record != nil {
			m.Apply(*record)
			wait = false
		}
		return nil
	}, func() error {
		if wait {
			return nil
		}
		return errCaughtUp
	})
	if errors.Is(err, errCaughtUp) {
		return nil
	}
	return err
}

// open converts head to a month.Record, or returns nil if it is irrelevant to the month. A month's
// sessions are recognized by their ids, which contain the month.
func (m *MonthReader) open(ctx context.Context, log bus.Log, head bus.Record) (*month.Record, error) {
	slot, err := schema.ParseSubject(head.Subject)
	switch {
	case err != nil || slot.Page > 0:
		return nil, nil
	case slot.Proto == schema.Keygen && slot.Round == 0:
		return m.openStatement(head), nil
	case slot.Proto == schema.Keygen || !strings.Contains(slot.Session, m.terms.Month):
		return nil, nil
	}
	roster := m.terms.Consortium.Roster().WithFormer()
	record := &month.Record{From: slot.From, Session: slot.Session, Round: slot.Round}
	event, err := schema.Open(head.Subject, head.Data, roster)
	if err != nil {
		record.Unsigned = true
		return record, nil
	}
	record.Transcript = event.Head.Transcript
	record.Abort = event.Head.Abort
	if slot.Round > 0 || record.Abort != nil {
		return record, nil
	}
	named := party.Session{Proto: slot.Proto, ID: slot.Session, Roster: roster}
	signed, err := session.SignedBy(ctx, log, named, slot.From)
	switch {
	case err == nil:
		absent, _ := m.Absent(slot.Session)
		record.Differs = !slices.Equal(signed.Fields(), attemptManifest(m.terms, slot.Session, absent).Fields())
		record.Outdated = !signed.Propagate.CanStart()
	case session.IsNoManifest(err):
		// An unreadable manifest is not fatal here, since a server replica may be lagging. The
		// session's first round waits for the manifest and validates it.
	default:
		return nil, err
	}
	return record, nil
}

// openStatement returns the record for head if it is a validly signed event or ready note for this
// month, and nil otherwise.
func (m *MonthReader) openStatement(head bus.Record) *month.Record {
	claimed, err := schema.DecodeHead(head.Data) // decode first, to avoid verifying other months' signatures
	if err != nil {
		return nil
	}
	isOtherMonth := claimed.Month != nil && claimed.Month.Month != m.terms.Month
	isOtherSession := claimed.Note != nil && claimed.Note.Name != m.terms.Session.ID
	if isOtherMonth || isOtherSession {
		return nil
	}
	event, err := schema.Open(head.Subject, head.Data, m.terms.Consortium.Roster())
	if err != nil {
		return nil
	}
	if event.Head.Month != nil {
		return &month.Record{From: event.Slot.From, Event: event.Head.Month, Stored: max(0, head.Time.Unix())}
	}
	note := event.Head.Note
	if note == nil || note.Topic != schema.NoteReady {
		return nil
	}
	expected := Outline(attemptManifest(m.terms, note.Name, 0).Fields())
	return &month.Record{From: event.Slot.From, Note: true, Session: note.Name, Differs: note.Digest != expected}
}

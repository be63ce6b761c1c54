package partytest

import (
	"errors"
	"fmt"

	"riskprop/party"
	"riskprop/schema"
)

// Session says how the parties of a session are made.
type Session struct {
	Roster *schema.Roster
	// Start returns a new machine of a member, as after a restart, or that of an auditor for -1.
	Start func(member int) (*party.Machine, error)
	// Result formats the final round with all its secrets, so that two runs can be compared.
	Result func(party.Round) string
	// Watch, if not nil, is called with the empty log of the undisturbed run, and of every run whose
	// records can have another order.
	Watch func(*Log)
}

// newLog returns an empty log that is watched.
func (s Session) newLog() *Log {
	log := NewLog(s.Roster)
	if s.Watch != nil {
		s.Watch(log)
	}
	return log
}

// Reference is the outcome of an undisturbed session, which all other runs of it must have as well.
type Reference struct {
	Log     *Log
	Results []string // by member; the last one is an auditor's
	session Session
}

// ErrDiffers is wrapped when a run leads to another log or another result than the undisturbed
// session.
var ErrDiffers = errors.New("differs from the undisturbed session")

// errCrash is the error of a reader whose process crashes.
var errCrash = errors.New("crash")

// Run runs all members and an auditor undisturbed, in turn.
func (s Session) Run() (*Reference, error) {
	log := s.newLog()
	readers, err := s.readers(log, 1)
	if err != nil {
		return nil, err
	}
	if err := RunReaders(readers...); err != nil {
		return nil, err
	}
	ref := &Reference{Log: log, session: s}
	for _, r := range readers {
		ref.Results = append(ref.Results, s.Result(r.Machine.Round()))
	}
	return ref, nil
}

// readers starts the given number of copies of every member, and an auditor.
func (s Session) readers(log *Log, copies int) ([]*Reader, error) {
	var readers []*Reader
	for i := range copies*s.Roster.Len() + 1 {
		r, err := s.reader(log, s.member(i, copies))
		if err != nil {
			return nil, err
		}
		readers = append(readers, r)
	}
	return readers, nil
}

// reader starts a member.
func (s Session) reader(log *Log, member int) (*Reader, error) {
	m, err := s.Start(member)
	if err != nil {
		return nil, fmt.Errorf("starting member %d: %w", member, err)
	}
	return NewReader(log, m), nil
}

// same compares the log of a run with that of the undisturbed session. If ordered is set, the order
// of the records must be the same too. Otherwise the votes may differ.
func (ref *Reference) same(log *Log, ordered bool) error {
	if !ordered {
		log, ref = log.withoutVotes(), &Reference{Log: ref.Log.withoutVotes()}
	}
	for i, subject := range log.Order {
		if want, there := ref.Log.Records[subject]; !there || string(want) != string(log.Records[subject]) {
			return fmt.Errorf("%w: %s holds other bytes", ErrDiffers, subject)
		}
		if ordered && subject != ref.Log.Order[i] {
			return fmt.Errorf("%w: record %d is %s, not %s", ErrDiffers, i, subject, ref.Log.Order[i])
		}
	}
	if len(log.Order) != len(ref.Log.Order) {
		return fmt.Errorf("%w: %d records, not %d", ErrDiffers, len(log.Order), len(ref.Log.Order))
	}
	return nil
}

// sameResult compares the result of a member, or of the auditor for -1.
func (ref *Reference) sameResult(member int, m *party.Machine) error {
	if member < 0 {
		member = len(ref.Results) - 1
	}
	if !m.Done() {
		return errStalled(m)
	}
	if got := ref.session.Result(m.Round()); got != ref.Results[member] {
		return fmt.Errorf("%w: member %d ends with %s, not with %s", ErrDiffers, member, got, ref.Results[member])
	}
	return nil
}

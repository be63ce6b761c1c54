package partytest

import (
	"errors"
	"fmt"

	"riskprop/party"
	"riskprop/schema"
)

// Session describes how to create the parties of a session under test.
type Session struct {
	Roster *schema.Roster
	// Start returns a fresh machine for member, as after a restart. A member of -1 means an
	// auditor.
	Start func(member int) (*party.Machine, error)
	// Result formats the final round with all its secrets, so that two runs can be compared.
	Result func(party.Round) string
	// Watch, if not nil, receives the empty log before a run starts. It is called for the reference
	// run and for runs that may reorder records.
	Watch func(*Log)
}

// newLog creates an empty log and passes it to s.Watch, if set.
func (s Session) newLog() *Log {
	log := NewLog(s.Roster)
	if s.Watch != nil {
		s.Watch(log)
	}
	return log
}

// Reference is the outcome of a fault-free run of a session. All other runs must match it.
type Reference struct {
	Log     *Log
	Results []string // each member's result in roster order, then the auditor's
	session Session
}

// ErrDiffers indicates that a run's log or result differs from the reference.
var ErrDiffers = errors.New("differs from the undisturbed session")

// errCrash is injected into a reader to simulate a process crash.
var errCrash = errors.New("crash")

// Run runs all members and an auditor in turn, without faults, and returns the outcome.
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

// reader returns a reader of log with a fresh machine for member.
func (s Session) reader(log *Log, member int) (*Reader, error) {
	m, err := s.Start(member)
	if err != nil {
		return nil, fmt.Errorf("starting member %d: %w", member, err)
	}
	return NewReader(log, m), nil
}

// checkLog returns an error if log differs from the reference log. Votes and the order of records
// are ignored unless ordered is set.
func (ref *Reference) checkLog(log *Log, ordered bool) error {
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

// checkResult returns an error unless m has finished with the result that the given member had in
// the reference run. A member of -1 means the auditor.
func (ref *Reference) checkResult(member int, m *party.Machine) error {
	if member < 0 {
		member = len(ref.Results) - 1
	}
	if !m.Done() {
		return stallError(m)
	}
	if got := ref.session.Result(m.Round()); got != ref.Results[member] {
		return fmt.Errorf("%w: member %d ends with %s, not with %s", ErrDiffers, member, got, ref.Results[member])
	}
	return nil
}

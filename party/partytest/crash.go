package partytest

import (
	"errors"
	"fmt"
)

// Others says how the other members take part while one party crashes.
type Others int

// The kinds of Others.
const (
	Live     Others = iota // they run
	Recorded               // their records of the undisturbed session are written again, which is faster
)

// CrashEverywhere runs the session once for every moment before and after an operation of one
// member. There the member crashes and is restarted. The log must be the same, with the same order,
// since all parties run in turn. A stride of n takes every n-th moment. It returns the number of
// runs.
func (ref *Reference) CrashEverywhere(member int, others Others, stride int) (int, error) {
	for at := 0; ; at += stride {
		faults := func(start int) func(Step) error {
			if start > 0 {
				return nil
			}
			return failAt(at)
		}
		n, err := ref.crash(member, others, faults)
		if err != nil {
			return at / stride, fmt.Errorf("crash at moment %d: %w", at, err)
		}
		if n == 1 {
			return at / stride, nil // it has ended before that moment
		}
	}
}

// CrashAgainAndAgain runs the session once, and crashes the member at moment k after its k-th
// start. It returns the number of starts.
func (ref *Reference) CrashAgainAndAgain(member int, others Others) (int, error) {
	return ref.crash(member, others, failAt)
}

// FailAndRetry runs the session twice. Every operation of the member fails once, in the first run
// before its effect and in the second run after it. The process goes on with what is due then.
func (ref *Reference) FailAndRetry(member int) error {
	for _, after := range []bool{false, true} {
		failed := make(map[Step]bool)
		fault := func(s Step) error {
			if s.After != after || failed[s] {
				return nil
			}
			failed[s] = true
			return errCrash
		}
		log := NewLog(ref.session.Roster)
		r, err := ref.session.reader(log, member)
		if err == nil {
			r.Fault = fault
			err = ref.survive(log, member, Live, func() (*Reader, error) { return r, nil })
		}
		if err != nil {
			return fmt.Errorf("every operation fails, after its effect: %t: %w", after, err)
		}
		if len(failed) == 0 {
			return errors.New("nothing failed")
		}
	}
	return nil
}

// AllCrashes applies the three rules above: one member crashes at every moment (see Stride), each
// time in a new session; it crashes again and again in one session; and every operation of every
// member fails once. It returns the number of runs, and of starts in one session.
func (ref *Reference) AllCrashes(member int) (runs, starts int, err error) {
	if runs, err = ref.CrashEverywhere(member, Live, Stride); err != nil {
		return runs, 0, err
	}
	if starts, err = ref.CrashAgainAndAgain(member, Live); err != nil {
		return runs, starts, err
	}
	var errs []error
	for i := range ref.session.Roster.Len() {
		if err := ref.FailAndRetry(i); err != nil {
			errs = append(errs, fmt.Errorf("member %d: %w", i, err))
		}
	}
	return runs, starts, errors.Join(errs...)
}

// failAt returns a fault at one moment.
func failAt(at int) func(Step) error {
	return func(Step) error {
		at--
		if at == -1 {
			return errCrash
		}
		return nil
	}
}

// crash runs the session in turn. The member gets a new fault with every start, counted from 0. It
// returns the number of starts.
func (ref *Reference) crash(member int, others Others, faults func(start int) func(Step) error) (int, error) {
	log, starts := NewLog(ref.session.Roster), 0
	err := ref.survive(log, member, others, func() (*Reader, error) {
		r, err := ref.session.reader(log, member)
		if err == nil {
			r.Fault = faults(starts)
			starts++
		}
		return r, err
	})
	return starts, err
}

// survive runs the session in turn, and compares it with the undisturbed one. The member gets its
// reader from start, at first and after each crash.
func (ref *Reference) survive(log *Log, member int, others Others, start func() (*Reader, error)) error {
	r, err := start()
	if err != nil {
		return err
	}
	err = ref.among(log, member, others, func() (bool, error) {
		stepped, err := r.Step()
		if errors.Is(err, errCrash) {
			r.Close()
			r, err = start()
		}
		return stepped, err
	})
	r.Close()
	if err != nil {
		return err
	}
	return errors.Join(ref.same(log, true), ref.sameResult(member, r.Machine))
}

// among runs one member, given by its step, in turn with the others.
func (ref *Reference) among(log *Log, member int, others Others, step func() (bool, error)) error {
	var readers []*Reader
	defer func() { closeAll(readers) }()
	steps := make([]func() (bool, error), ref.session.Roster.Len())
	for i := range steps {
		switch {
		case i == member:
			steps[i] = step
		case others == Recorded:
			steps[i] = newRecorded(ref.Log, log, i).step
		default:
			r, err := ref.session.reader(log, i)
			if err != nil {
				return err
			}
			readers = append(readers, r)
			steps[i] = r.Step
		}
	}
	if err := inTurn(steps); err != nil {
		return err
	}
	return allDone(readers)
}

// TakeOver runs the session twice for every record of one member. A second copy of the member runs
// from the beginning. The first copy stops for good before it writes the record, or after that,
// mostly in the middle of a message. It returns the number of runs.
func (ref *Reference) TakeOver(member int) (int, error) {
	runs := 0
	for _, subject := range ref.Log.Order {
		if sender(ref.session.Roster, subject) != member {
			continue
		}
		for _, after := range []bool{false, true} {
			if err := ref.takeOver(member, Step{Append, subject, after}); err != nil {
				return runs, fmt.Errorf("stop at %s, after its effect: %t: %w", subject, after, err)
			}
			runs++
		}
	}
	return runs, nil
}

func (ref *Reference) takeOver(member int, end Step) error {
	log := ref.session.newLog()
	second, err := ref.session.reader(log, member)
	if err != nil {
		return err
	}
	first, err := ref.session.reader(log, member)
	if err != nil {
		return err
	}
	first.Fault = func(s Step) error {
		if s == end {
			return errCrash
		}
		return nil
	}
	stopped := false
	err = ref.among(log, member, Live, func() (bool, error) {
		if stopped {
			return second.Step()
		}
		moved, err := first.Step()
		stopped = errors.Is(err, errCrash)
		if !stopped && err != nil {
			return false, err
		}
		stepped, err := second.Step() // never ahead of the first
		return moved || stepped, err
	})
	first.Close()
	second.Close()
	if err == nil && !stopped {
		err = errors.New("the first copy did not stop: the second one was ahead")
	}
	if err != nil {
		return err
	}
	return errors.Join(ref.same(log, false), ref.sameResult(member, second.Machine))
}

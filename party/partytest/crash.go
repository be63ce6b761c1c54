package partytest

import (
	"errors"
	"fmt"
)

// Others selects how the other members are simulated while one party crashes.
type Others int

// Values of Others.
const (
	Live     Others = iota // run the other members' machines
	Recorded               // replay the other members' records from the reference run; faster than Live
)

// CrashEverywhere reruns the session once per crash point, crashing and restarting member at that
// point. There is a crash point before and after each of member's operations; a stride of n tests
// every n-th one. The parties run in a fixed order, so the records must be in the same order as in
// the reference run. It returns the number of runs in which member crashed.
func (ref *Reference) CrashEverywhere(member int, others Others, stride int) (int, error) {
	for at := 0; ; at += stride {
		faults := func(start int) func(Step) error {
			if start > 0 {
				return nil
			}
			return failAt(at)
		}
		n, err := ref.runWithCrashes(member, others, faults)
		if err != nil {
			return at / stride, fmt.Errorf("crash at moment %d: %w", at, err)
		}
		if n == 1 {
			return at / stride, nil // the session finished before this crash point
		}
	}
}

// CrashAgainAndAgain runs the session once and crashes member repeatedly, letting it pass one more
// crash point after each restart; see [Reference.CrashEverywhere]. It returns the number of times
// member was started.
func (ref *Reference) CrashAgainAndAgain(member int, others Others) (int, error) {
	return ref.runWithCrashes(member, others, failAt)
}

// FailAndRetry runs the session twice, making each of member's operations fail once. In the first
// run an operation fails before it takes effect, and in the second run after it has taken effect.
// The member continues with the same machine instead of restarting.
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
			err = ref.runAndCompare(log, member, Live, func() (*Reader, error) { return r, nil })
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

// AllCrashes runs CrashEverywhere (with [Stride]) and CrashAgainAndAgain for member, then
// FailAndRetry for every member. It returns CrashEverywhere's number of runs and
// CrashAgainAndAgain's number of starts.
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

// failAt returns a [Reader.Fault] hook that returns errCrash on the call with the given index,
// counting from 0.
func failAt(at int) func(Step) error {
	return func(Step) error {
		at--
		if at == -1 {
			return errCrash
		}
		return nil
	}
}

// runWithCrashes runs the session, restarting member after each crash, and returns the number of
// starts. faults supplies the Fault hook for each start, counting from 0.
func (ref *Reference) runWithCrashes(member int, others Others, faults func(start int) func(Step) error) (int, error) {
	log, starts := NewLog(ref.session.Roster), 0
	err := ref.runAndCompare(log, member, others, func() (*Reader, error) {
		r, err := ref.session.reader(log, member)
		if err == nil {
			r.Fault = faults(starts)
			starts++
		}
		return r, err
	})
	return starts, err
}

// runAndCompare runs the session with the parties taking turns and compares the outcome with the
// reference. It calls start to get member's reader, initially and after each crash.
func (ref *Reference) runAndCompare(log *Log, member int, others Others, start func() (*Reader, error)) error {
	r, err := start()
	if err != nil {
		return err
	}
	err = ref.runWithOthers(log, member, others, func() (bool, error) {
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
	return errors.Join(ref.checkLog(log, true), ref.checkResult(member, r.Machine))
}

// runWithOthers runs all members in turn. It drives the given member by calling step. The others
// argument selects how the remaining members are simulated.
func (ref *Reference) runWithOthers(log *Log, member int, others Others, step func() (bool, error)) error {
	var readers []*Reader
	defer func() { closeAll(readers) }()
	steps := make([]func() (bool, error), ref.session.Roster.Len())
	for i := range steps {
		switch {
		case i == member:
			steps[i] = step
		case others == Recorded:
			steps[i] = newReplayer(ref.Log, log, i).step
		default:
			r, err := ref.session.reader(log, i)
			if err != nil {
				return err
			}
			readers = append(readers, r)
			steps[i] = r.Step
		}
	}
	if err := roundRobin(steps); err != nil {
		return err
	}
	return checkAllDone(readers)
}

// TakeOver tests failover between two copies of member that start together. It runs the session
// twice for each record that member writes. The first copy stops permanently just before the write
// in one run, and just after it in the other, usually in mid-message. TakeOver returns the number
// of runs.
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
	err = ref.runWithOthers(log, member, Live, func() (bool, error) {
		if stopped {
			return second.Step()
		}
		moved, err := first.Step()
		stopped = errors.Is(err, errCrash)
		if !stopped && err != nil {
			return false, err
		}
		stepped, err := second.Step() // steps last, so that it does not overtake the first copy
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
	return errors.Join(ref.checkLog(log, false), ref.checkResult(member, second.Machine))
}

// Package replaytest checks, at the end of a test, that a session's verdict depends only on the
// log.
//
// A test opts in by calling [NewLog]. Afterwards, the log's honest readers are rerun, both through
// package node and with parts delivered in different orders. Each must reproduce its original
// verdict, culprit and result. The log is also exported and audited, and the auditor must agree
// with the parties on everything public.
//
// Replays are slower than the tests themselves, so only one log in eight is replayed unless slow
// tests or the race detector are enabled.
package replaytest

import (
	"errors"
	"fmt"
	"hash/crc32"

	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// TB is the subset of testing.TB that is also available in property-based tests.
type TB interface {
	Cleanup(func())
	Errorf(format string, args ...any)
}

// NewLog returns an empty log that is replayed and audited when the test ends. If a propagation
// takes its key from a separate session (protocols 4 and 5), pass that session's log as keygen.
func NewLog(t TB, roster *schema.Roster, keygen ...*partytest.Log) *partytest.Log {
	log := partytest.NewLog(roster)
	Watch(t, keygen...)(log)
	return log
}

// Watch returns a function that adds the checks of [NewLog] to a [partytest.Session] log.
func Watch(t TB, keygen ...*partytest.Log) func(*partytest.Log) {
	return func(log *partytest.Log) {
		s := &scenario{log: log, keygen: keygen}
		var readers []*partytest.Reader
		log.Started = func(r *partytest.Reader) {
			readers = append(readers, r)
			s.runs = append(s.runs, run{start: *r.Machine, machine: r.Machine})
		}
		t.Cleanup(func() {
			for i, r := range readers {
				r.Close()
				s.runs[i].err = r.Err()
			}
			s.check(t)
		})
	}
}

// WatchNodes sets up the checks of [NewLog] for nodes about to run on store. When they finish, pass
// their errors to the returned function.
func WatchNodes(t TB, store *mem.Store, configs []node.Config) func(errs []error) {
	log := partytest.NewLog(configs[0].Roster)
	s := &scenario{log: log}
	var honest []int
	for i, c := range configs {
		log.Started = func(*partytest.Reader) {
			honest = append(honest, i)
			s.runs = append(s.runs, run{start: *c.Machine, machine: c.Machine})
		}
		partytest.NewReader(log, c.Machine)
	}
	return func(errs []error) {
		for _, record := range store.Records() {
			_ = log.Put(record.Subject, record.Data) // subjects in a store are unique
		}
		for k, i := range honest {
			s.runs[k].err = errs[i]
		}
		s.check(t)
	}
}

// scenario holds a test's log and the machines that ran on it.
type scenario struct {
	log    *partytest.Log
	keygen []*partytest.Log
	runs   []run
}

// run holds a machine's initial and final state. A shallow copy of the initial state suffices for a
// restart, because applying the first head clones everything mutable.
type run struct {
	start   party.Machine
	machine *party.Machine
	err     error
}

// skipped reports whether to skip this scenario because only a sample of the logs is replayed. The
// choice is derived from the test name and log length, so failures are reproducible.
func (s *scenario) skipped(t TB) bool {
	test, named := t.(interface{ Name() string })
	return long.Sampled() && named && crc32.ChecksumIEEE(fmt.Append(nil, test.Name(), len(s.log.Order)))%8 != 0
}

// check audits the log, then replays every finished run and each member's last run.
func (s *scenario) check(t TB) {
	if len(s.runs) == 0 || s.skipped(t) {
		return
	}
	public, err := s.audit()
	if err != nil {
		t.Errorf("audit: %v", err)
	}
	last := make(map[string]int)
	for i, r := range s.runs {
		last[r.start.Self()] = i
	}
	for i, r := range s.runs {
		first := s.conclude(r.machine, r.err)
		if !first.verdict.Ended() && last[r.start.Self()] != i {
			continue
		}
		if err := s.checkRun(r, first, public); err != nil {
			t.Errorf("replay as %q: %v", r.start.Self(), err)
		}
	}
}

// checkRun checks that r's outcome does not depend on the order in which parts arrive. If r
// finished, its original outcome (first) must also agree with the auditor's (public), and a restart
// must reproduce it.
func (s *scenario) checkRun(r run, first, public outcome) error {
	if first.verdict.Ended() && !public.confirms(first) {
		return fmt.Errorf("the first run gave %v, and the auditor has %v", first, public)
	}
	if r.start.Self() == "" {
		return nil // r belongs to an auditor, whose replay s.audit has already checked
	}
	if first.verdict.Ended() {
		if restarted := s.restart(r.start, errors.Is(first.err, party.ErrDeadline)); !restarted.equal(first) {
			return fmt.Errorf("the first run gave %v, and a restart %v", first, restarted)
		}
	}
	return s.replayInAnyOrder(r.start)
}

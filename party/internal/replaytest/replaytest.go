// Package replaytest ends a test's scenario by checking that its verdict is a function of the log.
//
// A test only takes its log from [NewLog]. When the test is over, every reader that was started on
// the log is restarted, cheats aside: by package node, and with parts delivered in other orders.
// Each must come to the verdict, the culprit and the result of its first run. Then the log is
// exported and audited, and the auditor must agree with the parties on all that is public.
//
// The replays cost more than the tests. The default run therefore replays one log in eight, and the
// gate all of them.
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

// TB is what tests and property tests have in common.
type TB interface {
	Cleanup(func())
	Errorf(format string, args ...any)
}

// NewLog returns an empty log that is checked when the test is over. A propagation of protocol 4 or
// 5 also needs the log of its key generation.
func NewLog(t TB, roster *schema.Roster, keygen ...*partytest.Log) *partytest.Log {
	log := partytest.NewLog(roster)
	Watch(t, keygen...)(log)
	return log
}

// Watch is [NewLog] for the logs of a [partytest.Session].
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

// WatchNodes is [NewLog] for nodes that are about to run on a store. Call the result with their
// errors.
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
			_ = log.Put(record.Subject, record.Data) // a store has each subject once
		}
		for k, i := range honest {
			s.runs[k].err = errs[i]
		}
		s.check(t)
	}
}

// scenario is a log with the runs that a test has made on it.
type scenario struct {
	log    *partytest.Log
	keygen []*partytest.Log
	runs   []run
}

// run is a machine as it started, and as it stopped. A copy of a machine that has applied nothing is
// a restart, since folding the first head clones all that changes.
type run struct {
	start   party.Machine
	machine *party.Machine
	err     error
}

// skipped reports whether the default run leaves this scenario to the gate. The choice goes by the
// test's name and the log's length, so that a failure can be reproduced.
func (s *scenario) skipped(t TB) bool {
	test, named := t.(interface{ Name() string })
	return long.Sampled() && named && crc32.ChecksumIEEE(fmt.Append(nil, test.Name(), len(s.log.Order)))%8 != 0
}

// check restarts every run that has ended and the last one of each member, and audits the log.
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

// checkRun compares the first outcome of a run with those of its restarts and of the auditor.
func (s *scenario) checkRun(r run, first, public outcome) error {
	if first.verdict.Ended() && !public.confirms(first) {
		return fmt.Errorf("the first run gave %v, and the auditor has %v", first, public)
	}
	if r.start.Self() == "" {
		return nil // the audit was its restart
	}
	if first.verdict.Ended() {
		if restarted := s.restart(r.start, errors.Is(first.err, party.ErrDeadline)); !restarted.equal(first) {
			return fmt.Errorf("the first run gave %v, and a restart %v", first, restarted)
		}
	}
	return s.replayInAnyOrder(r.start)
}

// Package partytest runs machines on a log in memory, without package node, for tests of package
// party and of protocols.
//
// A [Reader] is one party. It does one operation a step, so a test decides who does what when:
// [Run] steps the readers in turn, [Shuffle] in a random order that follows from a seed, with heads
// delivered late. A reader can be made to fail before or after any effect, and a new one can
// replace it, as after a crash. Two readers can run the same party at once. [Cheat] changes what a
// party sends; the changed messages are sealed and signed like honest ones.
//
// # Rules
//
// A [Session] says how the parties of a session are made, and [Session.Run] runs it undisturbed.
// The outcome is a [Reference]. Every other way to run the session must lead to the same log, byte
// for byte, and to the same results. Only votes may differ, as none is due any more once a majority
// has voted:
//
//   - [Reference.CrashEverywhere]: a party crashes before and after every operation
//   - [Reference.CrashAgainAndAgain]: it crashes many times, each time one operation later
//   - [Reference.FailAndRetry]: every operation fails once, with and without its effect
//   - [Reference.TakeOver]: a party stops while it writes, and a second copy of it goes on
//   - [Reference.Twins]: every party runs twice at once
//   - [Reference.Schedule]: heads arrive late, some parties are slow, and some crash
//
// The order in the last two follows from a seed. Seeds that once found an error are kept in a file;
// see [Cases].
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package partytest

import (
	"fmt"

	"riskprop/party"
)

// Run steps the machines in turn until all are done. It stops at the first error, which names the
// machine by its index.
func Run(log *Log, machines ...*party.Machine) error {
	readers := make([]*Reader, len(machines))
	for i, m := range machines {
		readers[i] = NewReader(log, m)
	}
	return RunReaders(readers...)
}

// RunReaders is like Run for readers. Each does all it can before the next one continues.
func RunReaders(readers ...*Reader) error {
	defer closeAll(readers)
	turns := make([]func() (bool, error), len(readers))
	for i, r := range readers {
		turns[i] = r.Step
	}
	if err := inTurn(turns); err != nil {
		return err
	}
	return allDone(readers)
}

// inTurn calls each function until it has nothing to do, then the next one, until none has anything
// to do.
func inTurn(steps []func() (bool, error)) error {
	for moved := true; moved; {
		moved = false
		for i, step := range steps {
			for {
				stepped, err := step()
				if err != nil {
					return fmt.Errorf("machine %d: %w", i, err)
				}
				if !stepped {
					break
				}
				moved = true
			}
		}
	}
	return nil
}

func closeAll(readers []*Reader) {
	for _, r := range readers {
		r.Close()
	}
}

func allDone(readers []*Reader) error {
	for _, r := range readers {
		if !r.Machine.Done() {
			return errStalled(r.Machine)
		}
	}
	return nil
}

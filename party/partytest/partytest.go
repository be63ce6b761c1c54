// Package partytest runs state machines on an in-memory log, without package node, to test package
// party and the protocols built on it.
//
// A [Reader] drives one party, one operation per step, so that a test controls the interleaving.
// [Run] steps the readers in turn. [Shuffle] steps them in a seeded random order and delays the
// delivery of heads (the signed records that end each member's turn in a round). A reader can be
// made to fail before or after any effect, and be replaced to simulate a restart. Two readers can
// run the same party at once. [Cheat] alters a party's messages, which are still sealed and signed
// like honest ones.
//
// # Rules
//
// A [Session] describes how to create the parties, and [Session.Run] runs them without faults to
// produce a [Reference]. Every other run must produce the same results and the same records, byte
// for byte. Only votes may differ, because members stop voting once a majority has voted. Each of
// the following checks, called rules, disturbs the session differently:
//
//   - [Reference.CrashEverywhere]: a party crashes before and after every operation
//   - [Reference.CrashAgainAndAgain]: a party crashes repeatedly, later after each restart
//   - [Reference.FailAndRetry]: every operation fails once, with and without taking effect
//   - [Reference.TakeOver]: a party stops while writing, and a second copy takes over
//   - [Reference.Twins]: two copies of every party run at once
//   - [Reference.Schedule]: heads arrive late, some parties are slow, and some crash
//
// Twins and Schedule interleave the parties at random, using a seed. Seeds that have exposed a bug
// are saved as regression cases; see [Cases].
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

// RunReaders is like [Run] but takes readers. Each runs until it is idle before the next gets a
// turn.
func RunReaders(readers ...*Reader) error {
	defer closeAll(readers)
	turns := make([]func() (bool, error), len(readers))
	for i, r := range readers {
		turns[i] = r.Step
	}
	if err := roundRobin(turns); err != nil {
		return err
	}
	return checkAllDone(readers)
}

// roundRobin cycles through steps, calling each function until it reports no progress. It returns
// on an error, or when a whole cycle makes no progress.
func roundRobin(steps []func() (bool, error)) error {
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

func checkAllDone(readers []*Reader) error {
	for _, r := range readers {
		if !r.Machine.Done() {
			return stallError(r.Machine)
		}
	}
	return nil
}

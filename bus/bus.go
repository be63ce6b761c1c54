// Package bus defines how the parties of a session communicate: over an append-only log of records.
//
// A record has a subject, which is its address, and at least one byte of data. Every implementation
// of [Log] follows these rules:
//
//   - A subject is written at most once. Appending the same bytes again succeeds and changes
//     nothing, so a writer that does not know whether its last attempt was stored can simply retry.
//     Appending other bytes fails with [ErrTaken].
//   - An acknowledged record is durable. It is never changed, removed or reordered. A reader that
//     finds otherwise returns [ErrRollback] and stops, because if it went on it would take part in
//     two different histories.
//   - The records whose subjects match [Heads] have one total order, given by a sequence number that
//     starts at 1 and may have gaps. They are called heads. All other records, the parts, have no
//     place in the order and no sequence number: they are read by their subjects alone. The heads of
//     one member are in the order in which they were written. If a reader has seen a head before it
//     writes its own, its own comes later.
//   - The log is trusted to stay available and not to be set back to an earlier state. A running
//     reader notices if it was; one that starts afterwards does not. party/SECURITY.md says what
//     can follow from that.
//   - The log is not trusted with the content of records, and this package does not look into it.
//     The reader must verify from the bytes who wrote a record and whether it belongs under its
//     subject.
//
// The log is both transport and storage. There are no messages besides the records, readers do not
// acknowledge anything, and the log keeps no state for them. A reader that was interrupted
// continues from the last sequence number that it handled.
//
// Package bus imports nothing else from this module. These packages build on it:
//
//   - bus/mem: a log in memory, with hooks for injecting faults
//   - bus/jet: a log on NATS JetStream
//   - bus/archive: the records of a log in a file
//   - bus/natsserver: a NATS server in this process
//   - bus/serverconf: the configuration of the servers that a consortium shares
//   - bus/serverconf/servertest: runs such servers in tests
//   - bus/bustest: the conformance tests that every Log must pass
//   - bus/linktest: a slow or broken network link, for tests
//
// A program needs only [Log], [Record] and the errors, if it handles a log itself. The rest is for
// riskprop's own commands. Programs should use [riskprop/party/riskprop].
package bus

import (
	"context"
	"errors"
	"time"
)

// Maximum sizes of a record's data, in bytes. Append refuses larger records, and readers ignore
// them.
const (
	MaxRecord = 2 << 20
	MaxHead   = 56 << 10 // of a head; JetStream needs room for headers below 64 KiB
)

// Errors that callers distinguish with [errors.Is]. Implementations wrap them and add the subject
// or the position concerned.
var (
	// ErrTaken means that the subject already holds other bytes.
	ErrTaken = errors.New("subject already holds other data")
	// ErrNone means that the subject holds nothing, or nothing that this module could have written.
	ErrNone = errors.New("no record under this subject")
	// ErrRollback means that the log lost or replaced a record that was handled before.
	ErrRollback = errors.New("log was rolled back: restore it, or abort the session")
	// ErrClosed means that this side closed the handle or the connection under it.
	ErrClosed = errors.New("log is closed")
	// ErrInvalid means that the subject, filter or data breaks a rule of this package. It is a bug
	// in the caller.
	ErrInvalid = errors.New("invalid argument")
)

// Record is one entry of a log.
type Record struct {
	Seq     uint64 // position in the log's total order, from 1; 0 for a part
	Subject string
	Data    []byte // 1 to MaxRecord bytes; the receiver owns them

	// Time is when the log stored the record, by the log's own clock, or zero if that is not known.
	// It is for display only. The protocol must not depend on it: nobody signs it, and it may run
	// backwards.
	Time time.Time
}

// Log is an append-only log of records that are written once. All methods are safe for concurrent
// use.
type Log interface {
	// Append writes data under subject. When it returns nil, the record is durable.
	//
	// If the subject already holds the same bytes, Append returns nil. If it holds other bytes, the
	// error wraps ErrTaken and names the subject. If [CheckRecord] refuses the record, the error
	// wraps ErrInvalid. After any other error the record may or may not have been stored; call
	// Append again with the same bytes to find out.
	//
	// Append does not keep data.
	Append(ctx context.Context, subject string, data []byte) error

	// Get returns the data under subject, or an error that wraps ErrNone. The caller owns the
	// returned bytes.
	Get(ctx context.Context, subject string) ([]byte, error)

	// Tail calls record for every head that matches filter and has Seq > after, in order, each
	// exactly once. It calls caughtUp each time it has reached the end of the log, and also at once
	// if there is nothing to read. After the last head, it calls caughtUp at least once before it
	// waits for more. Both callbacks run on the caller's goroutine, one at a time, and may take as
	// long as they need.
	//
	// It may take a moment until Tail delivers a head that was appended, and caughtUp may be called
	// before that. A reader that needs a certain head reads on until it is there. But a party
	// always gets the heads that it had written itself before it called Tail, and then caughtUp.
	//
	// Tail returns when ctx ends, with ctx's error, or when a callback fails, with that error
	// unchanged. Otherwise it returns an error of the log. That error wraps ErrRollback if the log
	// ends before sequence number after, or if it lost or changed the last record that this call
	// handled. It wraps ErrInvalid if [CheckFilter] refuses the filter.
	Tail(ctx context.Context, after uint64, filter string, record func(Record) error, caughtUp func() error) error
}

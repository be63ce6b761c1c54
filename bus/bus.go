// Package bus defines how the parties of a session communicate: over an append-only log of records.
//
// A record has a subject, which is its address, and at least one byte of data. Every implementation
// of [Log] follows these rules:
//
//   - A subject is written at most once. Appending the same bytes again succeeds and changes
//     nothing, so a writer that does not know whether its last attempt was stored can simply retry.
//     Appending different bytes fails with [ErrTaken].
//   - An acknowledged record is durable. It is never changed, removed or reordered. A reader that
//     detects a violation returns [ErrRollback] and stops, because continuing would mix two
//     different histories.
//   - Records whose subjects match [Heads] are called heads. They are totally ordered by a sequence
//     number that starts at 1 and may have gaps. All other records are called parts. Parts are
//     unordered, have no sequence number and are fetched by subject. Each member's heads appear in
//     the order in which they were written, and a head appears after every head that its writer had
//     already seen.
//   - The log is trusted to stay available and not to be rolled back to an earlier state. A running
//     reader detects a rollback, but one that starts afterwards does not. party/SECURITY.md
//     describes the consequences.
//   - The log is not trusted with the content of records, and this package does not inspect it. The
//     reader must verify from the bytes who wrote a record and whether it belongs under its
//     subject.
//
// The log is both transport and storage. There are no messages besides the records, readers do not
// acknowledge anything, and the log keeps no state for them. A reader that was interrupted
// continues from the last sequence number that it handled.
//
// Package bus imports nothing else from this module. Its subpackages include:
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
// A program needs only [Log], [Record] and the errors, and only if it accesses a log directly. The
// rest is for riskprop's own commands. Programs should use [riskprop/party/riskprop].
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
	MaxHead   = 56 << 10 // limit for heads; leaves space for headers within JetStream's 64 KiB limit
)

// Errors that callers distinguish with [errors.Is]. Implementations wrap them and add the subject
// or the position concerned.
var (
	// ErrTaken means that different data is already stored under the subject.
	ErrTaken = errors.New("subject already holds other data")
	// ErrNone means that the subject has no record. A record of invalid size is treated as missing.
	// Package jet also uses ErrNone for a missing log, stream or consumer.
	ErrNone = errors.New("no record under this subject")
	// ErrRollback means that the log has lost or replaced a record that was already processed.
	ErrRollback = errors.New("log was rolled back: restore it, or abort the session")
	// ErrClosed means that the log handle or its underlying connection was closed locally.
	ErrClosed = errors.New("log is closed")
	// ErrInvalid means that the subject, filter or data breaks a rule of this package. It is a bug
	// in the caller.
	ErrInvalid = errors.New("invalid argument")
)

// Record is one entry of a log.
type Record struct {
	Seq     uint64 // position in the log's total order, starting at 1; 0 for a part
	Subject string
	Data    []byte // 1 to MaxRecord bytes, owned by the code that receives the Record

	// Time is when the log stored the record, by the log's own clock, or zero if unknown. A
	// session's protocol must not depend on it, because it is not authenticated and may run
	// backwards.
	Time time.Time
}

// Log is an append-only log of records that are written once. All methods are safe for concurrent
// use.
type Log interface {
	// Append writes data under subject. When it returns nil, the record is durable.
	//
	// If subject already holds the same bytes, Append returns nil. If it holds different bytes, the
	// error wraps ErrTaken and names the subject. If [CheckRecord] rejects the record, the error
	// wraps ErrInvalid. After any other error the record may or may not have been stored; call
	// Append again with the same bytes to find out.
	//
	// Append does not retain data.
	Append(ctx context.Context, subject string, data []byte) error

	// Get returns the data under subject, or an error that wraps ErrNone. The caller owns the
	// returned bytes.
	Get(ctx context.Context, subject string) ([]byte, error)

	// Tail calls record exactly once, in order, for each head that matches filter and has Seq >
	// after. It calls caughtUp whenever it reaches the end of the log: immediately if there is
	// nothing to read, and at least once before waiting for more heads. Both callbacks run on the
	// caller's goroutine, one at a time, and may take as long as they need.
	//
	// A newly appended head may be delivered with a delay, possibly after a call to caughtUp, so a
	// reader that needs a specific head must keep reading until it arrives. However, heads that a
	// party itself wrote before calling Tail are always delivered before caughtUp is called.
	//
	// Tail returns ctx's error when ctx is done, or a callback's error unchanged. Any other error
	// comes from the log. It wraps ErrRollback if the starting position is beyond the log's last
	// sequence number, or if the log lost or changed the last record that this call processed. It
	// wraps ErrInvalid if [CheckFilter] rejects filter.
	Tail(ctx context.Context, after uint64, filter string, record func(Record) error, caughtUp func() error) error
}

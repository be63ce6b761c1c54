// Package jet implements [bus.Log] on NATS JetStream. Apart from party/riskprop/internal/workers, it is the
// only package of the library that sends or receives NATS messages.
//
// # Streams
//
// Every member has two streams of its own in a log named S: S-HEADS-member for its heads, and
// S-PARTS-member for all other records. Each has a quota, so a member that fills its own stops
// nobody else. The common stream S takes over the heads of all members from their streams, and
// gives all readers the same order. See [HeadsStream], [PartsStream] and [Prepare]. A cluster has
// three replicas of each stream.
//
// # Writing
//
// A record is a message under a subject of its own. Append publishes it on the condition that the
// subject is empty, which makes it write-once without any time window. If the subject is not empty,
// Append reads the stored record and compares it. If the server does not answer in time, or a
// cluster is electing a leader, Append publishes again, for as long as [Config].RetryFor allows.
//
// While the connection is down, no attempt is made, so retries do not collect in the reconnect
// buffer of a borrowed connection. An attempt that races with the disconnect can still be buffered,
// and arrive after Append has failed. Callers allow for that anyway, because a write whose
// acknowledgement is lost has the same effect, and a late copy cannot replace a record.
//
// # Reading
//
// The operator makes one JetStream consumer on the common stream for every member and for the
// auditor. It delivers to all processes of that party which listen, and needs no acknowledgements.
// Tail listens, and asks the consumer to begin again after the last head that it has handled: at
// the start, after an interruption, and when it sees a gap. Others ignore what they get twice. So
// the server keeps nothing that matters for a reader, and any number of processes of a party can
// read at the same time. A handle caches the heads, so that a later Tail downloads only new ones.
//
// The operator's Tail has no consumer. It requests the heads by number, many at once, and then asks
// every second for new ones. On nats-server 2.10 to 2.12, the other parties read that way too,
// which they can only in a shared account.
//
// After an interruption, Tail first checks that the log still has the last head that it handled,
// byte for byte, and otherwise returns bus.ErrRollback.
//
// The common stream gets a head a moment after Append has returned. When a server fails, that can
// take some seconds, and the stream can get some heads twice. Tail ignores second copies. [Watch]
// finds out whether heads are missing for long, and mends that.
//
// All other records are read by their subject. In a cluster, a replica that lags behind may answer
// Get with bus.ErrNone for a record that is there. Call Get again in that case. If a reader keeps
// asking, Get makes sure every few seconds that its server is not cut off from the others.
//
// # Slow links
//
// Timeouts exclude the time that a request and its answer spend on the link. Concurrent transfers
// of parts share a window that adapts to the link, see [Log.Window].
//
// # Ignored messages
//
// If a message has an impossible size, this module did not write it. Such a message is ignored: Tail
// skips and counts it, Get returns bus.ErrNone, and Append returns bus.ErrTaken, since the subject
// cannot be used any more.
//
// # Backups
//
// [Save] and [Restore] use the snapshots that the server makes of a stream. [SavedStreams] says in
// which order the streams must be saved while members write.
//
// # Permissions
//
// Package bus/serverconf lists what the members, the auditor and the operator must be permitted to
// do, and generates a server configuration with it. In a shared account all parties use
// [DefaultAPIPrefix], and the server restricts none of them. No function changes or deletes a
// stream of another application, whatever its name. The streams' metadata record which consortium
// a log belongs to, see [Owner]. Call [Log.CheckOwner] before changing or deleting a log.
//
// A program needs only [Log], to monitor a party's connection. The rest is exported for riskprop's
// own commands. Programs should start at [riskprop/party/riskprop].
package jet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// Prefixes of the subjects of the JetStream API.
const (
	DefaultAPIPrefix = "$JS.API"  // in the account that owns the streams
	MemberAPIPrefix  = "RISK.API" // in a member's account, as configured by bus/serverconf
)

// Forever is a value of RetryFor that outlasts any outage.
const Forever = 100 * 365 * 24 * time.Hour

// ErrDenied means that the server does not permit an operation.
var ErrDenied = errors.New("the server does not permit this")

// maxInFlight is the maximum number of concurrent Appends of one handle. Others wait.
const maxInFlight = maxWindow

// Config configures a handle on a log.
type Config struct {
	Stream    string // name of the log, which is that of its common stream; one token
	Party     string // name of the party, one token
	Auditor   bool   // the party writes nothing, and has no streams of its own
	Operator  bool   // the party has no consumer either, and reads in the account of the streams
	APIPrefix string // prefix of the JetStream API; DefaultAPIPrefix if empty
	Owner     *Owner // if not nil, Append refuses another consortium's log; needs DefaultAPIPrefix

	// Borrowed means that the connection is also used by other code, and may have any options. The
	// handle then sets no handler on it, and never makes it reconnect. With DefaultAPIPrefix, it
	// assumes a shared account.
	Borrowed bool

	// RetryFor is how long Append and Get retry before they give up, and how long Tail waits for
	// its first answer. Time in transit does not count. The default is 30 seconds. See Forever.
	RetryFor time.Duration
	// ReplicaLag is how long the last record that Tail handled may be missing after an
	// interruption, because a replica lags behind, before Tail reports a rollback. The default is
	// 10 seconds.
	ReplicaLag time.Duration
}

// Validate returns an error that wraps bus.ErrInvalid if a field is out of range.
func (c Config) Validate() error {
	if err := checkToken("stream", c.Stream); err != nil {
		return err
	}
	if err := checkToken("party", c.Party); err != nil {
		return err
	}
	if c.RetryFor < 0 || c.ReplicaLag < 0 {
		return fmt.Errorf("%w: RetryFor %v or ReplicaLag %v is negative", bus.ErrInvalid, c.RetryFor, c.ReplicaLag)
	}
	return nil
}

// withDefaults returns c with defaults instead of zero values.
func (c Config) withDefaults() Config {
	c.APIPrefix = cmp.Or(c.APIPrefix, DefaultAPIPrefix)
	c.RetryFor = cmp.Or(c.RetryFor, 30*time.Second)
	c.ReplicaLag = cmp.Or(c.ReplicaLag, 10*time.Second)
	return c
}

// Stats holds the counters of a handle since New.
type Stats struct {
	Noise   uint64 // messages that Tail skipped because this module cannot have written them
	Rebuilt uint64 // interruptions after which a Tail continued from the last record that it handled
	Retries uint64 // attempts of Append and Get beyond the first
}

// Log is one party's handle on a log. It is safe for concurrent use.
type Log struct {
	nc       *nats.Conn
	js       jetstream.JetStream
	cfg      Config
	guard    *guard
	inFlight chan struct{} // holds a token for every running Append
	reads    *partWindow
	writes   *partWindow
	absences absences
	cache    headCache
	damage   atomic.Pointer[damage] // nil unless Tail is stuck at a gap
	idleOn   atomic.Uint64          // 1 + the connection on which Tail waits at the end, or 0
	ignored  atomic.Uint64
	rebuilt  atomic.Uint64
	retries  atomic.Uint64
	outages  Outages
	underway underway
	usable   atomic.Bool               // checkUsable has succeeded
	single   atomic.Bool               // see Log.Unreplicated
	heard    atomic.Pointer[time.Time] // when Tail last received something; nil if it has not
	behind   atomic.Pointer[time.Time] // since when the common stream lacks a head of this handle; nil if it does not

	metOldServer atomic.Bool // see polls

	origin   *Log        // the handle from New, if this is a sibling
	answered atomic.Bool // Answers has found this log or a sibling
}

var _ bus.Log = (*Log)(nil)

// New returns a handle that uses nc, which must be connected. Unless cfg.Borrowed is set, nc must
// have been created with [Options], and New installs an error handler in it, which calls the
// previous handler in turn. New does not check that the streams exist, see [Prepare].
//
// The caller closes nc. After that, every call returns an error that wraps bus.ErrClosed.
func New(ctx context.Context, nc *nats.Conn, cfg Config) (*Log, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, cfg.RetryFor)
	defer cancel()
	var version string
	var cluster bool
	// If the connection drops, a flush fails as if it were closed, and the version is empty.
	for try := 0; version == "" && try < 3; try++ {
		if err := nc.FlushWithContext(ctx); err != nil && (nc.IsClosed() || !errors.Is(err, nats.ErrConnectionClosed)) {
			return nil, fmt.Errorf("reach the NATS server: %w", translate(err))
		}
		cluster, version = InCluster(nc), nc.ConnectedServerVersion()
	}
	if old := oldServer(version, cfg.APIPrefix == MemberAPIPrefix, cluster); old != nil && !old.Warning {
		return nil, old
	}
	js, err := jetstream.NewWithAPIPrefix(nc, cfg.APIPrefix)
	if err != nil {
		return nil, fmt.Errorf("use the API prefix %s: %w", cfg.APIPrefix, err)
	}
	return newLog(nc, js, cfg, newGuard(nc, cfg.Borrowed)), nil
}

func newLog(nc *nats.Conn, js jetstream.JetStream, cfg Config, g *guard) *Log {
	return &Log{
		nc:       nc,
		js:       js,
		cfg:      cfg,
		guard:    g,
		inFlight: make(chan struct{}, maxInFlight),
		reads:    newWindow(),
		writes:   newWindow(),
	}
}

// Stats returns the counters.
func (l *Log) Stats() Stats {
	return Stats{Noise: l.ignored.Load(), Rebuilt: l.rebuilt.Load(), Retries: l.retries.Load()}
}

// Unreplicated reports whether a single server of a cluster has the log, as Tail has found it last.
// The operator corrects that with Prepare. It is false for a trial, which may have one replica.
func (l *Log) Unreplicated() bool { return l.single.Load() && !l.isTrial() }

// api returns the subject of a call of the JetStream API.
func (l *Log) api(call string) string {
	return l.cfg.APIPrefix + "." + call
}

// checkToken returns an error unless s is a subject with a single token.
func checkToken(kind, s string) error {
	if err := bus.CheckSubject(s); err != nil {
		return fmt.Errorf("%s name: %w", kind, err)
	}
	if !bus.Match("*", s) {
		return fmt.Errorf("%w: %s name %q, want a name without dots", bus.ErrInvalid, kind, s)
	}
	return nil
}

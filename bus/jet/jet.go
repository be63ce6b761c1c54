// Package jet implements [bus.Log] on NATS JetStream. Apart from party/riskprop/internal/workers,
// it is the only package of the library that sends or receives NATS messages.
//
// # Streams
//
// In a log named S, every member has two streams: S-HEADS-member for its heads (the signed records
// that end its turn in a round), and S-PARTS-member for all other records. Each has a quota, so a
// member that fills its streams does not block the others. The common stream S copies the heads
// from all members' streams and gives every reader the same order. See [HeadsStream], [PartsStream]
// and [Prepare]. A cluster keeps three replicas of each stream.
//
// # Writing
//
// Each record is a message with a unique subject. Append publishes it on the condition that the
// subject holds no message, which makes records write-once without relying on a deduplication
// window. If the subject is taken, Append compares the stored record with the new one. If the
// server does not reply in time, or a cluster is electing a leader, Append retries for up to
// [Config].RetryFor.
//
// Append does not publish while the connection is down, so retries do not collect in the reconnect
// buffer of a connection shared with other code (see [Config].Borrowed). A publish that races with
// the disconnect can still be buffered, and be stored after Append has failed. Callers must already
// handle this case, because a lost acknowledgement has the same effect. A late publish cannot
// replace an existing record.
//
// # Reading
//
// The operator creates one JetStream consumer on the common stream for each member and for the
// auditor. The consumer delivers to all subscribed processes of that party and needs no
// acknowledgements. Tail subscribes, and resets the consumer to the last head it has handled: at
// startup, after an interruption, and when it detects a gap. The party's other processes ignore the
// resulting duplicates. Readers therefore do not depend on server-side state, and any number of a
// party's processes can read concurrently. A handle caches heads, so a later Tail downloads only
// new ones.
//
// The operator has no consumer. Its Tail requests heads in batches by sequence number, and then
// polls every second for new ones. On nats-server 2.10 to 2.12 the other parties also poll, which
// requires all parties to share one NATS account.
//
// After an interruption, Tail first checks that the log still has the last head that it handled,
// byte for byte, and otherwise returns bus.ErrRollback.
//
// A head reaches the common stream shortly after Append returns. When a server fails, this can take
// several seconds, and some heads may be copied twice. Tail ignores the duplicates. [Watch] detects
// heads that stay missing and repairs the stream. In a shared account, Tail forces a change of the
// common stream's leader if that has stopped copying the party's own heads.
//
// All other records are read by subject. In a cluster, a lagging replica may cause Get to return
// bus.ErrNone for a record that exists, so callers should retry. While a reader keeps retrying, Get
// checks every few seconds that its server is not cut off from the cluster.
//
// # Slow links
//
// Timeouts exclude the time that a request and its reply spend in transit. The number of parts
// (message chunks) transferred concurrently adapts to the link speed; see [Log.Window].
//
// # Ignored messages
//
// A message with an invalid size cannot have been written by this module and is ignored: Tail skips
// and counts it, Get returns bus.ErrNone, and Append returns bus.ErrTaken, since the subject can no
// longer be used.
//
// # Backups
//
// [Save] and [Restore] use the server's stream snapshots. [SavedStreams] gives the order in which
// the streams must be saved while members are writing.
//
// # Permissions
//
// Package bus/serverconf lists the permissions that the members, the auditor and the operator need,
// and generates a server configuration that grants them. In a shared account all parties use
// [DefaultAPIPrefix], and the server restricts none of them. No function changes or deletes a
// stream of another application, whatever its name. The streams' metadata record which consortium a
// log belongs to; see [Owner]. Call [Log.CheckOwner] before changing or deleting a log.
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
	DefaultAPIPrefix = "$JS.API"  // used in the NATS account that owns the streams
	MemberAPIPrefix  = "RISK.API" // used in a member's own account, as configured by bus/serverconf
)

// Forever is a value of RetryFor that outlasts any outage.
const Forever = 100 * 365 * 24 * time.Hour

// ErrDenied means that the server does not permit an operation.
var ErrDenied = errors.New("the server does not permit this")

// maxInFlight is the maximum number of concurrent Appends per handle. Further calls block.
const maxInFlight = maxWindow

// Config configures a handle on a log.
type Config struct {
	Stream    string // name of the log and of its common stream; a single subject token
	Party     string // name of the party; a single subject token
	Auditor   bool   // the party is read-only and has no streams of its own
	Operator  bool   // the party is the operator, which uses the log's account and has no streams or consumer
	APIPrefix string // prefix of the JetStream API; DefaultAPIPrefix if empty
	// Owner, if not nil, identifies the party's consortium, and makes Append refuse to write to
	// another consortium's log. It requires DefaultAPIPrefix.
	Owner *Owner

	// Borrowed means that the connection is also used by other code, and may have any options. The
	// handle then installs no handlers on the connection and never forces a reconnect. If APIPrefix
	// is DefaultAPIPrefix, the handle also assumes that all parties share one NATS account.
	Borrowed bool

	// RetryFor is how long Append and Get retry before giving up, and how long Tail waits for its
	// first reply, excluding network transit time. The default is 30 seconds. See also Forever.
	RetryFor time.Duration
	// ReplicaLag is how long Tail waits for a lagging replica after an interruption. If the last
	// record it handled is still missing after that, Tail reports a rollback. The default is 10
	// seconds.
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

// Stats holds a handle's cumulative counters.
type Stats struct {
	Noise   uint64 // number of messages that Tail skipped because of an invalid subject or size
	Rebuilt uint64 // times that Tail tried to resume after an interruption
	Retries uint64 // retried requests, such as those of Append and Get
}

// Log is one party's handle on a log. It is safe for concurrent use.
type Log struct {
	nc       *nats.Conn
	js       jetstream.JetStream
	cfg      Config
	guard    *guard
	inFlight chan struct{} // semaphore that limits concurrent Appends
	reads    *partWindow
	writes   *partWindow
	absences absences
	cache    headCache
	damage   atomic.Pointer[damage] // non-nil while Tail is blocked by an undeliverable message
	// idleOn is 0 unless Tail is waiting at the end of the log. It then holds the reconnect count
	// plus 1, which identifies Tail's connection. See Current.
	idleOn       atomic.Uint64
	ignored      atomic.Uint64
	rebuilt      atomic.Uint64
	retries      atomic.Uint64
	outages      Outages
	underway     pendingHeads
	stall        stallRepair
	usable       atomic.Bool               // checkUsable has succeeded and need not be repeated
	clustered    atomic.Bool               // Tail has found the log on a cluster
	unreplicated atomic.Bool               // the log is in a cluster but has only one replica
	lastReceived atomic.Pointer[time.Time] // time of Tail's latest message from the server, or nil
	foundEmpty   atomic.Pointer[time.Time] // when Tail last proved that the log is empty, or nil
	// behind is non-nil while one of this party's heads is overdue in the common stream. It holds
	// the time at which the wait for that head began.
	behind atomic.Pointer[time.Time]

	sawOldServer atomic.Bool // this handle or a sibling has seen a server older than 2.14; see usesPolling

	origin   *Log        // original handle that this sibling derives from; nil if New created this handle
	answered atomic.Bool // this log or a sibling has replied to a probe; see Answers
}

var _ bus.Log = (*Log)(nil)

// New returns a handle that uses nc, which must be connected. Unless cfg.Borrowed is set, nc must
// have been created with [options], and New wraps nc's error handler with its own. New does not
// check that the streams exist; see [Prepare].
//
// The caller closes nc. After that, Append, Get and Tail return an error that wraps bus.ErrClosed.
func New(ctx context.Context, nc *nats.Conn, cfg Config) (*Log, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, cfg.RetryFor)
	defer cancel()
	var version string
	// Retry if the connection drops. The flush then returns ErrConnectionClosed, and the version is
	// empty.
	for try := 0; version == "" && try < 3; try++ {
		if err := nc.FlushWithContext(ctx); err != nil && (nc.IsClosed() || !errors.Is(err, nats.ErrConnectionClosed)) {
			return nil, fmt.Errorf("reach the NATS server: %w", translate(err))
		}
		version = nc.ConnectedServerVersion()
	}
	if version == "" {
		return nil, fmt.Errorf("reach the NATS server: %w", errDisconnected)
	}
	if old := connectedVersionProblem(nc, version, cfg.APIPrefix == MemberAPIPrefix); old != nil && !old.Warning {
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

// Stats returns the current values of the handle's counters.
func (l *Log) Stats() Stats {
	return Stats{Noise: l.ignored.Load(), Rebuilt: l.rebuilt.Load(), Retries: l.retries.Load()}
}

// Unreplicated reports whether the log was stored on only one server of a cluster when Tail last
// checked. The operator can fix this with Prepare. The result is false for a trial (demo) log,
// which is allowed a single replica.
func (l *Log) Unreplicated() bool { return l.unreplicated.Load() && !l.isTrial() }

// api returns the subject for the given JetStream API call.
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

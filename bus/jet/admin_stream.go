package jet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// codeUpdateRefused is the server's code for a change of a stream that it does not allow.
const codeUpdateRefused jetstream.ErrorCode = 10052

// ErrOld means that a log was made by a version of this module that kept its records elsewhere.
var ErrOld = errors.New("this log was created by an earlier version of riskprop, and this version cannot read it: " +
	"export the keys with that version (riskprop key export), then create a log with another name")

// LogConfig describes the streams and the consumers of a log.
type LogConfig struct {
	Name     string   // name of the log, one token
	Members  []string // each writes to streams of its own
	Auditors []string // they read like members
	Quota    int64    // bytes that the parts of a member may take; 0: what its stream has, and NewQuota for a new one
	NewQuota int64    // 0: no limit
	Previous Stored   // the log whose placement a new one inherits, if any
	Owner    *Owner   // recorded on new streams; may be nil
	Borrowed bool     // see Config.Borrowed

	// RetryFor is how long to retry, because a cluster may not answer while it starts. The default
	// is 30 seconds.
	RetryFor time.Duration
}

// Validate returns an error that wraps bus.ErrInvalid if a field is out of range.
func (c LogConfig) Validate() error {
	if err := checkToken("stream", c.Name); err != nil {
		return err
	}
	for i := range c.Name {
		if ofMember(c.Name[i:]) || c.Name[i:] == "-PRIVATE" {
			return fmt.Errorf("%w: the log name %s could collide with another log's streams",
				bus.ErrInvalid, c.Name)
		}
	}
	for _, name := range c.readers() {
		if err := checkToken("party", name); err != nil {
			return err
		}
	}
	if c.RetryFor < 0 || c.Quota < 0 || c.NewQuota < 0 {
		return fmt.Errorf("%w: RetryFor %v, Quota %d or NewQuota %d is negative",
			bus.ErrInvalid, c.RetryFor, c.Quota, c.NewQuota)
	}
	return nil
}

// readers returns the members and the auditors.
func (c LogConfig) readers() []string { return append(slices.Clone(c.Members), c.Auditors...) }

// StreamState is the state of one stream, as reported by a server.
type StreamState struct {
	Name     string
	Member   string // whose records it holds; empty for the common stream
	Replicas int
	Behind   int    // how many replicas do not have everything yet, and cannot replace another one
	Leader   string // name of the server that leads the stream; empty without a cluster
	Messages uint64
	Bytes    uint64 // size on each replica's disk
	Quota    int64  // maximum of Bytes, or -1

	Created time.Time
	First   time.Time // when the first message was stored; before Created if it was recovered
	Last    time.Time // when the last one was

	FormerQuota int64 // the quota before Shrink; 0 unless the stream is shrunk
}

// Reserves reports whether the servers keep room for a stream that [Shrink] would give back.
func (s StreamState) Reserves() bool { return s.Quota > 0 && s.FormerQuota == 0 }

// AlmostFull reports whether a member has used most of the quota of a stream that is not shrunk.
func (s StreamState) AlmostFull() bool {
	return s.Reserves() && float64(s.Bytes) >= 0.8*float64(s.Quota)
}

// Prepare creates what is missing of a log's streams and consumers, and corrects what is different.
// So it also adds a member to a log that is in use, and changes the quotas and the number of
// replicas. It takes nothing away: a member that is not listed any more keeps its streams. The
// error wraps a *ConfigError for each stream and consumer that the server does not let it correct.
// It wraps [ErrLimit] if the account is too small, and [syscall.ENOSPC] if the servers cannot
// reserve the quotas. Only the operator can call Prepare.
func Prepare(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	return o.prepare(ctx)
}

func (o *operator) prepare(ctx context.Context) error {
	cfg := o.want
	if err := o.admit(ctx); err != nil {
		return err
	}
	if err := o.checkNames(ctx, cfg.streamNames()...); err != nil {
		return err
	}
	// This fails first on a full disk, where creating a lost stream again would delete its files.
	if err := o.rewriteStreams(ctx); err != nil {
		return err
	}
	var wanted []jetstream.StreamConfig
	for _, member := range cfg.Members {
		// The parts come first: if their quota is refused, the heads must not keep a share of it.
		wanted = append(wanted, o.parts(member), o.heads(member))
	}
	for _, want := range append(wanted, o.common()) {
		err := o.each(ctx, want.Name, func(ctx context.Context) error { return o.prepareStream(ctx, want) })
		if err != nil {
			return o.explainStorage(err, smallerQuota+"; until then, the members' quotas may differ")
		}
	}
	for _, reader := range cfg.readers() {
		err := o.eachConsumer(ctx, reader, func(ctx context.Context) error { return o.prepareConsumer(ctx, reader) })
		if err != nil {
			return err
		}
	}
	return o.rewriteStreams(ctx)
}

// Check returns the state of the streams that exist: those of the members, then the common one. The
// error wraps bus.ErrNone if a stream or a consumer is missing, and a *ConfigError if one is
// different from what Prepare makes.
func Check(ctx context.Context, nc *Conn, cfg LogConfig) ([]StreamState, error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return nil, err
	}
	if err := o.once(ctx, o.readAccount, o.api("INFO")); errors.Is(err, ErrLimit) { // other errors recur below
		return nil, err
	}
	var wanted []jetstream.StreamConfig
	var owners []string
	for _, member := range cfg.Members {
		wanted, owners = append(wanted, o.heads(member), o.parts(member)), append(owners, member, member)
	}
	wanted, owners = append(wanted, o.common()), append(owners, "")
	readers := cfg.readers()
	states, behind := make([]StreamState, len(wanted)), make([]int, len(readers))
	errs := make([]error, len(wanted)+len(readers))
	var running sync.WaitGroup // concurrently, so that an outage costs RetryFor only once
	for i, want := range wanted {
		running.Go(func() {
			errs[i] = o.each(ctx, want.Name, func(ctx context.Context) error {
				info, err := o.inspect(ctx, want)
				if info != nil {
					states[i] = stateOf(owners[i], info)
				}
				return err
			})
		})
	}
	for i, reader := range readers {
		running.Go(func() {
			errs[len(wanted)+i] = o.eachConsumer(ctx, reader, func(ctx context.Context) (err error) {
				behind[i], err = o.inspectConsumer(ctx, reader)
				return err
			})
		})
	}
	running.Wait()
	common := &states[len(states)-1]
	common.Behind = slices.Max(append(behind, common.Behind))
	return slices.DeleteFunc(states, func(s StreamState) bool { return s.Name == "" }), errors.Join(errs...)
}

// ReadHead returns the head under a subject. It is for the operator; members use Log.Get.
func ReadHead(ctx context.Context, nc *Conn, cfg LogConfig, subject string) (data []byte, err error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return nil, err
	}
	return o.Get(ctx, subject)
}

// belongs reports whether a stream is one of a log.
func belongs(stream, log string) bool {
	rest, ok := strings.CutPrefix(stream, log)
	return ok && (rest == "" || rest == "-PRIVATE" || ofMember(rest))
}

// ofMember reports whether a name, without that of a log, is like that of a member's stream.
func ofMember(name string) bool {
	return strings.HasPrefix(name, HeadsStream("", "")) || strings.HasPrefix(name, PartsStream("", "")) ||
		strings.HasPrefix(name, "-COPY-")
}

// clusterReplicas is the number of replicas of a log on a cluster, of which one may fail.
const clusterReplicas = 3

// operator manages the streams of a log.
type operator struct {
	*Log
	want     LogConfig
	cluster  bool
	replicas int
	trial    bool      // see isTrial
	placeBy  time.Time // if not zero, when to stop waiting for enough servers
	account  account
	restored int64 // bytes that Restore puts into the common stream

	savedOwner map[string]string // the mark of the backup that Restore loads
}

func newOperator(ctx context.Context, nc *Conn, cfg LogConfig) (*operator, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	l, err := New(ctx, nc, Config{
		Stream: cfg.Name, Party: "operator", Owner: cfg.Owner, RetryFor: cfg.RetryFor, Borrowed: cfg.Borrowed,
	})
	if err != nil {
		return nil, err
	}
	o := &operator{Log: l, want: cfg, cluster: InCluster(nc), replicas: 1, trial: l.isTrial()}
	if o.cluster {
		o.replicas = clusterReplicas
	}
	if o.cluster && o.trial {
		err = o.keepTrialReplicas(ctx)
	}
	return o, err
}

// each calls do for a stream, and again while its error is transient.
func (o *operator) each(ctx context.Context, stream string, do func(context.Context) error) error {
	err := o.persist(ctx, do,
		o.api("STREAM.INFO."+stream), o.api("STREAM.CREATE."+stream), o.api("STREAM.UPDATE."+stream))
	if err != nil {
		return fmt.Errorf("stream %s: %w", stream, o.advise(stream, err))
	}
	return nil
}

// advise adds the repair to a lasting failure of the common stream. A cluster elects no leader for
// a stream whose messages all servers have lost.
func (o *operator) advise(stream string, err error) error {
	if stream != o.want.Name || !transient(err) || errors.Is(err, ErrLimit) {
		return err
	}
	return fmt.Errorf("%w; if this persists while all servers are running, the stream may be damaged: %s",
		err, commonAdvice)
}

// eachConsumer calls do for the consumer of a reader, and again while its error is transient.
func (o *operator) eachConsumer(ctx context.Context, reader string, do func(context.Context) error) error {
	name := o.want.Name + "." + reader
	if err := o.persist(ctx, do, o.api("CONSUMER.INFO."+name), o.api("CONSUMER.CREATE."+name)); err != nil {
		return fmt.Errorf("consumer of %s: %w", reader, err)
	}
	return nil
}

// prepareStream creates a stream, or corrects it.
func (o *operator) prepareStream(ctx context.Context, want jetstream.StreamConfig) error {
	info, err := o.inspect(ctx, want)
	var wrong *ConfigError
	switch {
	case errors.Is(err, bus.ErrNone):
		return o.createStream(ctx, want)
	case !errors.As(err, &wrong):
		return err
	}
	_, err = o.js.UpdateStream(ctx, o.adapted(want, info))
	if apiError(err).ErrorCode == codeUpdateRefused {
		return fmt.Errorf("%w (the server refused the update: %v)", wrong, err)
	}
	return err
}

// inspect checks a stream and returns its state, even if the error is a *ConfigError.
func (o *operator) inspect(ctx context.Context, want jetstream.StreamConfig) (*jetstream.StreamInfo, error) {
	s, err := o.js.Stream(ctx, want.Name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil, missingError{err}
	}
	if err != nil {
		return nil, err
	}
	info := s.CachedInfo()
	if isForeign(info.Config) {
		return nil, errForeign(want.Name)
	}
	if err := o.rules().checkMark(info.Config.Metadata); err != nil { // two consortia may be creating the log at once
		return nil, err
	}
	if isParked(info.Config) {
		return nil, ErrRestoring
	}
	if len(want.Subjects) == 0 && len(info.Config.Subjects) > 0 {
		return nil, ErrOld
	}
	d := differences(o.adapted(want, info), info.Config)
	if former := info.Config.Metadata[formerQuotaKey]; former != "" && o.want.Quota > 0 {
		d = append(d, Difference{Field: "Metadata." + formerQuotaKey, Want: "null", Have: former})
	}
	if len(d) > 0 {
		return info, &ConfigError{Name: want.Name, Differences: d}
	}
	if info.Cluster != nil && info.Cluster.Leader == "" {
		return info, fmt.Errorf("%w: the stream has no leader", errAgain)
	}
	return info, nil
}

// inspectConsumer checks the consumer of a reader, and returns how many of its replicas are behind.
func (o *operator) inspectConsumer(ctx context.Context, reader string) (behind int, err error) {
	consumer, err := o.js.PushConsumer(ctx, o.want.Name, reader)
	if errors.Is(err, jetstream.ErrConsumerNotFound) || errors.Is(err, jetstream.ErrStreamNotFound) {
		return 0, missingError{err}
	}
	if err != nil {
		return 0, err
	}
	info := consumer.CachedInfo()
	if d := differences(o.consumer(reader), info.Config); len(d) > 0 {
		return 0, &ConfigError{Name: reader, Differences: d}
	}
	return behindOf(info.Cluster, o.replicas), nil
}

// stateOf returns the state of a stream.
func stateOf(member string, info *jetstream.StreamInfo) StreamState {
	s := StreamState{
		Name:     info.Config.Name,
		Member:   member,
		Replicas: info.Config.Replicas,
		Messages: info.State.Msgs,
		Bytes:    info.State.Bytes,
		Quota:    info.Config.MaxBytes,
		Created:  info.Created,
		First:    info.State.FirstTime,
		Last:     info.State.LastTime,

		FormerQuota: formerQuota(info.Config.Metadata),
	}
	if info.Cluster != nil {
		s.Leader = info.Cluster.Leader
	}
	s.Behind = behindOf(info.Cluster, s.Replicas)
	return s
}

// behindOf returns how many replicas do not have everything that the leader has.
func behindOf(cluster *jetstream.ClusterInfo, replicas int) int {
	if cluster == nil {
		return 0
	}
	behind := replicas - 1
	for _, replica := range cluster.Replicas {
		if replica.Current {
			behind--
		}
	}
	return max(0, behind)
}

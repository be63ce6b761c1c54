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

// codeUpdateRefused is the error code with which the server rejects a stream update.
const codeUpdateRefused jetstream.ErrorCode = 10052

// ErrOld means that a log was created by an earlier version of this module, with an incompatible
// stream layout.
var ErrOld = errors.New("this log was created by an earlier version of riskprop, and this version cannot read it: " +
	"export the keys with that version (riskprop key export), then create a log with another name")

// LogConfig describes the streams and the consumers of a log.
type LogConfig struct {
	Name     string   // log name; must be a single subject token
	Members  []string // member names; each member writes to its own streams
	Auditors []string // auditor names; auditors have read-only access
	Quota    int64    // byte limit on each member's parts stream; 0 keeps existing limits
	NewQuota int64    // byte limit for new parts streams if Quota is 0; 0 means unlimited
	Previous Stored   // earlier log, if any; a new log inherits its placement settings
	Owner    *Owner   // owning consortium, recorded in the metadata of new streams; may be nil
	Borrowed bool     // the connection belongs to the application; see Config.Borrowed

	// RetryFor is how long to retry a request after temporary failures, for example while a cluster
	// starts. The default is 30 seconds.
	RetryFor time.Duration
}

// Validate returns an error that wraps bus.ErrInvalid if a name is invalid or a limit is negative.
func (c LogConfig) Validate() error {
	if err := checkToken("stream", c.Name); err != nil {
		return err
	}
	for i := range c.Name {
		if isMemberSuffix(c.Name[i:]) || c.Name[i:] == "-PRIVATE" {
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
	Member   string // member whose records the stream holds; empty for the common stream
	Replicas int
	// Behind is the number of replicas that lag behind the leader and so cannot take over. For the
	// common stream, Check also counts each reader's lagging consumer replicas, and reports the
	// maximum.
	Behind   int
	Leader   string // name of the server that leads the stream; empty without a cluster
	Messages uint64
	Bytes    uint64 // size on each replica's disk
	Quota    int64  // upper limit on Bytes, or -1 if unlimited

	Created time.Time
	First   time.Time // when the first message was stored; precedes Created if old messages were recovered
	Last    time.Time // when the last message was stored

	FormerQuota int64 // the quota before Shrink; 0 unless the stream is shrunk
}

// Reserves reports whether the stream has a quota and has not been shrunk by [Shrink]. The servers
// reserve storage for the whole quota.
func (s StreamState) Reserves() bool { return s.Quota > 0 && s.FormerQuota == 0 }

// AlmostFull reports whether the stream has used at least 80% of its quota. It is false for a
// shrunk stream.
func (s StreamState) AlmostFull() bool {
	return s.Reserves() && float64(s.Bytes) >= 0.8*float64(s.Quota)
}

// Prepare creates a log's missing streams and consumers, and updates any whose configuration
// differs from cfg. It can therefore add a member to a live log, and change the quotas and the
// number of replicas. A member that is no longer listed keeps its streams. Prepare requires the
// operator's permissions.
//
// The error wraps a *ConfigError for the first stream that the server refuses to update. It wraps
// [ErrLimit] if the account's limits are too low, and [syscall.ENOSPC] if the servers cannot
// reserve the quotas.
func Prepare(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	return o.prepare(ctx)
}

func (o *operator) prepare(ctx context.Context) error {
	cfg := o.want
	if err := o.checkLimits(ctx); err != nil {
		return err
	}
	if err := o.checkNames(ctx, cfg.streamNames()...); err != nil {
		return err
	}
	// Detect a full disk early by making a standalone server rewrite the streams' metadata. If the
	// disk is full, recreating a stream that the server failed to load would delete the stream's
	// files.
	if err := o.rewriteStreams(ctx); err != nil {
		return err
	}
	var wanted []jetstream.StreamConfig
	for _, member := range cfg.Members {
		// Create the parts stream first. The heads quota is derived from the parts quota, so if the
		// servers refuse the parts quota, no oversized heads stream is left behind.
		wanted = append(wanted, o.partsConfig(member), o.headsConfig(member))
	}
	for _, want := range append(wanted, o.commonConfig()) {
		err := o.retryStream(ctx, want.Name, func(ctx context.Context) error { return o.prepareStream(ctx, want) })
		if err != nil {
			return o.explainStorage(err, smallerQuota+"; until then, the members' quotas may differ")
		}
	}
	for _, reader := range cfg.readers() {
		err := o.retryConsumer(ctx, reader, func(ctx context.Context) error { return o.prepareConsumer(ctx, reader) })
		if err != nil {
			return err
		}
	}
	return o.rewriteStreams(ctx)
}

// Check returns the state of the log's existing streams: the members' streams first, then the
// common stream. The error wraps bus.ErrNone if a stream or consumer is missing, and a *ConfigError
// if its configuration differs from the one Prepare would set.
func Check(ctx context.Context, nc *Conn, cfg LogConfig) ([]StreamState, error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return nil, err
	}
	// Fail early on an account limit. The checks below report other errors.
	if err := o.once(ctx, o.readAccount, o.api("INFO")); errors.Is(err, ErrLimit) {
		return nil, err
	}
	var wanted []jetstream.StreamConfig
	var owners []string
	for _, member := range cfg.Members {
		wanted, owners = append(wanted, o.headsConfig(member), o.partsConfig(member)), append(owners, member, member)
	}
	wanted, owners = append(wanted, o.commonConfig()), append(owners, "")
	readers := cfg.readers()
	states, behind := make([]StreamState, len(wanted)), make([]int, len(readers))
	errs := make([]error, len(wanted)+len(readers))
	var running sync.WaitGroup // check concurrently, so that the retry periods overlap during an outage
	for i, want := range wanted {
		running.Go(func() {
			errs[i] = o.retryStream(ctx, want.Name, func(ctx context.Context) error {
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
			errs[len(wanted)+i] = o.retryConsumer(ctx, reader, func(ctx context.Context) (err error) {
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

// ReadHead returns the head stored under subject. It is for the operator; members use Log.Get.
func ReadHead(ctx context.Context, nc *Conn, cfg LogConfig, subject string) (data []byte, err error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return nil, err
	}
	return o.Get(ctx, subject)
}

// belongsToLog reports whether the named stream is part of log.
func belongsToLog(stream, log string) bool {
	rest, ok := strings.CutPrefix(stream, log)
	return ok && (rest == "" || rest == "-PRIVATE" || isMemberSuffix(rest))
}

// isMemberSuffix reports whether name, a stream name with the log name removed, has the form used
// for per-member streams.
func isMemberSuffix(name string) bool {
	return strings.HasPrefix(name, HeadsStream("", "")) || strings.HasPrefix(name, PartsStream("", "")) ||
		strings.HasPrefix(name, "-COPY-")
}

// clusterReplicas is the number of replicas of a log on a cluster. Three replicas tolerate one
// failure.
const clusterReplicas = 3

// operator manages the streams of a log.
type operator struct {
	*Log
	want     LogConfig
	cluster  bool
	replicas int
	trial    bool      // the log was created by riskprop demo --setup; see isTrial
	placeBy  time.Time // deadline for the cluster to find enough servers for a stream; zero if none
	account  account
	restored int64 // estimated size in bytes of the common stream after Restore

	savedOwner map[string]string // ownership metadata from the backup being restored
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
	o := &operator{Log: l, want: cfg, replicas: 1, trial: l.isTrial()}
	if o.cluster, err = l.storedInCluster(ctx); err != nil {
		return nil, err
	}
	if o.cluster {
		o.replicas = clusterReplicas
	}
	if o.cluster && o.trial {
		err = o.keepTrialReplicas(ctx)
	}
	return o, err
}

// retryStream calls the function do, which operates on the named stream, and retries it after
// transient errors.
func (o *operator) retryStream(ctx context.Context, stream string, do func(context.Context) error) error {
	err := o.persist(ctx, do,
		o.api("STREAM.INFO."+stream), o.api("STREAM.CREATE."+stream), o.api("STREAM.UPDATE."+stream))
	if err != nil {
		return fmt.Errorf("stream %s: %w", stream, o.advise(stream, err))
	}
	return nil
}

// advise adds repair instructions to err if a request for the common stream kept failing with a
// transient error. The stream may then be damaged: a cluster elects no leader for a stream whose
// messages are lost on all servers.
func (o *operator) advise(stream string, err error) error {
	if stream != o.want.Name || !transient(err) || errors.Is(err, ErrLimit) {
		return err
	}
	return fmt.Errorf("%w; if this persists while all servers are running, the stream may be damaged: %s",
		err, commonAdvice)
}

// retryConsumer calls the function do, which operates on reader's consumer, and retries it after
// transient errors.
func (o *operator) retryConsumer(ctx context.Context, reader string, do func(context.Context) error) error {
	name := o.want.Name + "." + reader
	if err := o.persist(ctx, do, o.api("CONSUMER.INFO."+name), o.api("CONSUMER.CREATE."+name)); err != nil {
		return fmt.Errorf("consumer of %s: %w", reader, err)
	}
	return nil
}

// prepareStream creates a stream, or updates an existing one to match want.
func (o *operator) prepareStream(ctx context.Context, want jetstream.StreamConfig) error {
	info, err := o.inspect(ctx, want)
	var wrong *ConfigError
	switch {
	case errors.Is(err, bus.ErrNone):
		return o.createStream(ctx, want)
	case !errors.As(err, &wrong):
		return err
	}
	_, err = o.js.UpdateStream(ctx, o.mergeExisting(want, info))
	if apiError(err).ErrorCode == codeUpdateRefused {
		return fmt.Errorf("%w (the server refused the update: %v)", wrong, err)
	}
	return err
}

// inspect compares a stream's configuration with want. It returns the stream's info even if the
// error is a *ConfigError.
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
	// Check the stream's owner, because two consortia may be creating a log of the same name
	// concurrently.
	if err := o.rules().checkMark(info.Config.Metadata); err != nil {
		return nil, err
	}
	if isRestoring(info.Config) {
		return nil, ErrRestoring
	}
	if len(want.Subjects) == 0 && len(info.Config.Subjects) > 0 {
		return nil, ErrOld
	}
	d := differences(o.mergeExisting(want, info), info.Config)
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
	if d := differences(o.consumerConfig(reader), info.Config); len(d) > 0 {
		return 0, &ConfigError{Name: reader, Differences: d}
	}
	return replicasBehind(info.Cluster, o.replicas), nil
}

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
	s.Behind = replicasBehind(info.Cluster, s.Replicas)
	return s
}

// replicasBehind returns the number of replicas that have not caught up with the leader.
func replicasBehind(cluster *jetstream.ClusterInfo, replicas int) int {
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

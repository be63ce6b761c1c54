package jet

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// Stream metadata keys that record the owner of a log. Each value is a space-separated list of ids.
// Ids are added but never removed.
const (
	ownerInvitationsKey = "riskprop.owner.invitations"
	ownerKeysKey        = "riskprop.owner.keys"
)

// Errors of [Log.CheckOwner].
var (
	// ErrOtherOwner means that a log belongs to another consortium.
	ErrOtherOwner = errors.New("the log belongs to another consortium")
	// ErrTwoOwners means that a log without a recorded owner has records from both this consortium
	// and another. The log may be used, but must not be deleted, and [Claim] rejects it.
	ErrTwoOwners = errors.New("another consortium uses the log too")
)

// Owner identifies a consortium, so that two consortia that choose the same log name do not use or
// delete each other's log. It guards against mistakes only: anyone who may update a stream can
// change its recorded owner.
type Owner struct {
	Invitations []string              // ids of the consortium's invitations, if it has any
	Keys        [][]string            // ids of the parties' keys, one list for each known roster
	Members     []string              // names of all present and former members
	Signed      func(bus.Record) bool // reports whether a head verifies under a known roster
}

func (w *Owner) isInvited() bool { return w != nil && len(w.Invitations) > 0 }

// mark returns a copy of a stream's metadata with the owner's ids added. If w is nil, it returns
// metadata itself.
func (w *Owner) mark(metadata map[string]string) map[string]string {
	if w == nil {
		return metadata
	}
	marked := make(map[string]string)
	maps.Copy(marked, metadata)
	add := func(key string, ids []string) {
		ids = append(strings.Fields(metadata[key]), ids...)
		slices.Sort(ids)
		if len(ids) > 0 {
			marked[key] = strings.Join(slices.Compact(ids), " ")
		}
	}
	add(ownerInvitationsKey, w.Invitations)
	add(ownerKeysKey, slices.Concat(w.Keys...))
	return marked
}

// ownerMetadata returns the entries of metadata that record the owner.
func ownerMetadata(metadata map[string]string) map[string]string {
	mark := maps.Clone(metadata)
	maps.DeleteFunc(mark, func(key, _ string) bool { return key != ownerInvitationsKey && key != ownerKeysKey })
	return mark
}

func isMarked(metadata map[string]string) bool { return metadata[ownerKeysKey] != "" }

// ownerRules decides whether a log belongs to an owner. It makes no requests to the servers.
type ownerRules struct {
	owner  *Owner // if nil, any log is accepted
	log    string
	shared bool // whether all parties share one NATS account
}

func (l *Log) rules() ownerRules { return ownerRules{l.cfg.Owner, l.cfg.Stream, l.inSharedAccount()} }

// checkMark returns an error if metadata records an owner other than r.owner. It first compares
// invitation ids, which stay the same when an invitation is revised. It falls back to comparing the
// parties' keys, because a consortium set up without an invitation has no such id.
func (r ownerRules) checkMark(metadata map[string]string) error {
	owner := r.owner
	if owner == nil || !isMarked(metadata) {
		return nil
	}
	invitations := strings.Fields(metadata[ownerInvitationsKey])
	if countCommon(owner.Invitations, invitations) > 0 {
		return nil
	}
	if owner.isInvited() && len(invitations) > 0 && r.shared {
		return r.errOtherOwner("it was created under another invitation")
	}
	recorded := strings.Fields(metadata[ownerKeysKey])
	for _, keys := range owner.Keys {
		if r.isSameConsortium(countCommon(keys, recorded), min(len(keys), len(recorded))) {
			return nil
		}
	}
	return r.errOtherOwner("it was created for parties with other keys")
}

// isSameConsortium reports whether two sets of parties overlap enough to be the same consortium.
// known is the number of parties in both sets, and total is the size of the smaller set. In a
// shared NATS account a majority is required, because different consortia can have a bank or the
// operator in common. Per-party accounts serve one consortium at a time, so one common party
// suffices.
func (r ownerRules) isSameConsortium(known, total int) bool {
	if r.shared {
		return 2*known > total
	}
	return known > 0
}

// countCommon returns the number of elements of a that are also in b.
func countCommon(a, b []string) (n int) {
	for _, s := range a {
		if slices.Contains(b, s) {
			n++
		}
	}
	return n
}

func (r ownerRules) errOtherOwner(evidence string) error {
	cause := "the log " + r.log + " belongs to another consortium (" + evidence + ")"
	return problem(cause, r.owner.renameAdvice(), ErrOtherOwner)
}

func (w *Owner) renameAdvice() string {
	rename := "set log: NAME in every party's configuration"
	if w.isInvited() {
		rename = "the operator runs riskprop invite --log NAME-MONTH --from YYYY-MM with the first month that has " +
			"not run, and every party joins"
	}
	return "to choose a different name, " + rename +
		" (if the log is yours, see --earlier in docs/nats.md#several-consortia-in-one-account)"
}

// CheckOwner returns an error that wraps [ErrOtherOwner] or [ErrTwoOwners] unless the log belongs
// solely to Config.Owner. If no owner is recorded, it is inferred from the log's contents.
// CheckOwner returns nil if the log does not exist or Config.Owner is nil.
func (l *Log) CheckOwner(ctx context.Context) error {
	if l.cfg.Owner == nil {
		return nil
	}
	streams, err := l.ownershipConfigs(ctx)
	if err != nil {
		return err
	}
	for _, c := range streams {
		if isMarked(c.Metadata) {
			return l.rules().checkMark(c.Metadata)
		}
	}
	return l.checkContents(ctx, streams)
}

// ownershipConfigs returns the stream configurations that CheckOwner examines. It normally returns
// just the common stream's. If that stream is lost, unavailable or being restored, it returns those
// of all the log's reachable streams.
func (l *Log) ownershipConfigs(ctx context.Context) (streams []jetstream.StreamConfig, err error) {
	var common jetstream.StreamInfo
	call := "STREAM.INFO." + l.cfg.Stream
	err = l.once(ctx, func(ctx context.Context) error { return l.call(ctx, call, struct{}{}, &common) }, l.api(call))
	if err == nil && len(common.Config.Sources) > 0 {
		return []jetstream.StreamConfig{common.Config}, nil
	}
	missing := errors.Is(err, jetstream.ErrStreamNotFound)
	var unavailable error
	all, err := l.listStreams(ctx, func(name string) error {
		if belongsToLog(name, l.cfg.Stream) {
			unavailable = errUnavailable(name)
		}
		return nil
	})
	for _, s := range all {
		if belongsToLog(s.Config.Name, l.cfg.Stream) && !isForeign(s.Config) {
			streams = append(streams, s.Config)
		}
	}
	switch {
	// Assume that the log is new, so that it can be created without permission to list streams.
	case missing && errors.Is(err, ErrDenied):
		return nil, nil
	case streams == nil && unavailable != nil:
		return nil, unavailable
	}
	return streams, err
}

// checkUsable waits for the log to exist, and returns an error if it belongs solely to another
// consortium. Without the wait, a retried write could land in a log that another consortium creates
// later. A successful result is cached.
func (l *Log) checkUsable(ctx context.Context) error {
	if l.cfg.Owner == nil || l.usable.Load() {
		return nil
	}
	err := l.persist(ctx, func(ctx context.Context) error {
		_, err := l.commonInfo(ctx)
		return err
	}, l.api("STREAM.INFO."+l.cfg.Stream))
	if err == nil {
		err = l.CheckOwner(ctx)
	}
	// A bank that is not permitted to inspect streams relies on the operator to check ownership.
	if err != nil && !errors.Is(err, ErrTwoOwners) && !errors.Is(err, ErrDenied) {
		return err
	}
	l.usable.Store(true)
	return nil
}

// commonInfo fetches the common stream's info, without retrying. If the stream is missing, it
// returns the transient error nats.ErrNoResponders, for consistency with other requests.
func (l *Log) commonInfo(ctx context.Context) (*jetstream.StreamInfo, error) {
	s, err := l.js.Stream(ctx, l.cfg.Stream)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil, nats.ErrNoResponders
	}
	if err != nil {
		return nil, err
	}
	return s.CachedInfo(), nil
}

// Claim records cfg.Owner as the owner of an existing log, unless [Log.CheckOwner] fails. The owner
// is stored on the common stream and on the streams of cfg.Members, so that it survives the loss of
// any one stream. Claim requires the operator's NATS permissions.
func Claim(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	if err := o.CheckOwner(ctx); err != nil {
		return err
	}
	for _, name := range cfg.streamNames() {
		err := o.retryStream(ctx, name, func(ctx context.Context) error { return o.claimStream(ctx, name) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *operator) claimStream(ctx context.Context, name string) error {
	s, err := o.js.Stream(ctx, name)
	if err != nil {
		return err
	}
	config := s.CachedInfo().Config
	marked := o.want.Owner.mark(config.Metadata)
	if err := o.rules().checkMark(config.Metadata); err != nil || maps.Equal(marked, config.Metadata) {
		return err
	}
	config.Metadata = marked
	_, err = o.js.UpdateStream(ctx, config)
	return err
}

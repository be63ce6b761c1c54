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

// Keys of the stream metadata that record the owner of a log. Each value is a list of ids,
// separated by spaces, that only grows.
const (
	ownerInvitationsKey = "riskprop.owner.invitations"
	ownerKeysKey        = "riskprop.owner.keys"
)

// Errors of [Log.CheckOwner].
var (
	// ErrOtherOwner means that a log belongs to another consortium.
	ErrOtherOwner = errors.New("the log belongs to another consortium")
	// ErrTwoOwners means that a log without a recorded owner has sessions of both this consortium and
	// another. It may be used, but not claimed or deleted.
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

// mark returns a copy of a stream's metadata with the owner's ids added. A nil owner adds none.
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

// onlyMark returns the entries of metadata that record the owner.
func onlyMark(metadata map[string]string) map[string]string {
	mark := maps.Clone(metadata)
	maps.DeleteFunc(mark, func(key, _ string) bool { return key != ownerInvitationsKey && key != ownerKeysKey })
	return mark
}

func isMarked(metadata map[string]string) bool { return metadata[ownerKeysKey] != "" }

// ownerRules decides whether a log belongs to an owner. It makes no requests to the servers.
type ownerRules struct {
	owner  *Owner // nil accepts any log
	log    string
	shared bool // the log is in a shared account
}

func (l *Log) rules() ownerRules { return ownerRules{l.cfg.Owner, l.cfg.Stream, l.inSharedAccount()} }

// checkMark returns an error if a stream's metadata record another owner than r.owner. An
// invitation keeps its id through all editions. A consortium file has no such id and no history, so
// then the parties' keys decide.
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

// isSameConsortium reports whether a group of total parties, of which the owner knows known, is the
// owner at another time. Consortia in a shared account can have a bank or the operator in common, so
// that takes a majority. Generated accounts admit one consortium at a time, so one party suffices.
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
// to Config.Owner alone. A log without a recorded owner is judged by its contents. CheckOwner
// returns nil if the log does not exist, or if Config.Owner is nil.
func (l *Log) CheckOwner(ctx context.Context) error {
	if l.cfg.Owner == nil {
		return nil
	}
	streams, err := l.describingStreams(ctx)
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

// describingStreams returns the configuration of the common stream. If that is lost, unavailable or
// being restored, it returns those of all streams of the log that answer.
func (l *Log) describingStreams(ctx context.Context) (streams []jetstream.StreamConfig, err error) {
	var common jetstream.StreamInfo
	call := "STREAM.INFO." + l.cfg.Stream
	err = l.once(ctx, func(ctx context.Context) error { return l.call(ctx, call, struct{}{}, &common) }, l.api(call))
	if err == nil && len(common.Config.Sources) > 0 {
		return []jetstream.StreamConfig{common.Config}, nil
	}
	missing := errors.Is(err, jetstream.ErrStreamNotFound)
	var unavailable error
	all, err := l.listStreams(ctx, func(name string) error {
		if belongs(name, l.cfg.Stream) {
			unavailable = errUnavailable(name)
		}
		return nil
	})
	for _, s := range all {
		if belongs(s.Config.Name, l.cfg.Stream) && !isForeign(s.Config) {
			streams = append(streams, s.Config)
		}
	}
	switch {
	case missing && errors.Is(err, ErrDenied): // creating a log needs no permission to list streams
		return nil, nil
	case streams == nil && unavailable != nil:
		return nil, unavailable
	}
	return streams, err
}

// checkUsable checks the owner, until that has succeeded once. It first waits for the log to
// exist, because a write would be retried until anyone creates a log of that name.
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
	// A bank that is not permitted to inspect streams relies on the operator's check.
	if err != nil && !errors.Is(err, ErrTwoOwners) && !errors.Is(err, ErrDenied) {
		return err
	}
	l.usable.Store(true)
	return nil
}

// commonInfo makes one attempt to describe the common stream. A missing stream is a transient
// error, as it is for a party's other requests.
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

// Claim records cfg.Owner on the streams of an existing log, unless [Log.CheckOwner] fails. Every
// stream gets the mark, so that it survives the loss of any one. Only the operator can call Claim.
func Claim(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	if err := o.CheckOwner(ctx); err != nil {
		return err
	}
	for _, name := range cfg.streamNames() {
		if err := o.each(ctx, name, func(ctx context.Context) error { return o.claimStream(ctx, name) }); err != nil {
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

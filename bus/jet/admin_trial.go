package jet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// A trial is a consortium created by riskprop demo --setup. Its log is discarded after one session,
// so it reserves less storage for heads and may have a single replica even in a cluster.

// trialName matches the randomly generated name of a trial log.
var trialName = regexp.MustCompile(`^TRIAL-[A-Z2-7]{6}$`)

// placementTimeout is how long PrepareTrial waits for a cluster to accept streams with three
// replicas. A new cluster refuses such streams until its leader has heard from three servers. Each
// server reports at least every ten seconds.
const placementTimeout = 15 * time.Second

// errTooLarge means that a log exceeds a storage limit, so a smaller one might be accepted.
var errTooLarge = errors.New("the log is too large")

// IsTrialName reports whether log has the form of a trial log's name.
func IsTrialName(log string) bool { return trialName.MatchString(log) }

// isTrial reports whether l is a trial log, as created by riskprop demo --setup.
func (l *Log) isTrial() bool {
	return IsTrialName(l.cfg.Stream) && l.inSharedAccount() && !l.cfg.Owner.isInvited()
}

// PrepareTrial is like [Prepare], but for a new trial log. If a cluster refuses three replicas, it
// uses a single replica and returns the reason in fallback. After an error, the caller should clean
// up with [DeleteTrial].
func PrepareTrial(ctx context.Context, nc *Conn, cfg LogConfig) (fallback string, err error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return "", err
	}
	o.placeBy = time.Now().Add(placementTimeout)
	err = o.prepare(ctx)
	p, explained := errors.AsType[*Problem](err)
	refused := errors.Is(err, ErrLimit) || errors.Is(err, errTooLarge) || errors.Is(err, errNotPlaced)
	if o.replicas == 1 || !explained || !refused {
		return "", o.adviseTrial(ctx, err)
	}
	if o.loadAccount(ctx) != nil || o.clear(ctx) != nil {
		return "", o.adviseTrial(ctx, err)
	}
	o.replicas = 1
	return p.Cause, o.adviseTrial(ctx, o.prepare(ctx))
}

// adviseTrial rewrites the remedy of a storage or account limit error, because the usual commands
// for managing a consortium do not apply to a trial. It returns other errors unchanged.
func (o *operator) adviseTrial(ctx context.Context, err error) error {
	p, explained := errors.AsType[*Problem](err)
	if !explained || !(errors.Is(err, errTooLarge) || errors.Is(err, ErrLimit)) {
		return err
	}
	remedy := p.Remedy
	if errors.Is(p, errTooLarge) {
		remedy = askAdmin + "raise that limit (max_file_store of a server, " +
			"max_file or disk_max_stream_bytes of an account), or try --key-bits 512"
	}
	if o.account.Streams == 0 {
		return problem(p.Cause, remedy, err)
	}
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	logs, _ := o.Logs(ctx) // on failure, the remedy just omits earlier trials
	maps.DeleteFunc(logs, func(name string, _ Stored) bool { return name == o.want.Name || !IsTrialName(name) })
	if len(logs) > 0 {
		remedy += "; or, if one of these earlier trials is yours, delete it with riskprop demo --teardown NAME: " +
			strings.Join(slices.Sorted(maps.Keys(logs)), ", ")
	}
	return problem(p.Cause, remedy, err)
}

// keepTrialReplicas sets o.replicas to 1 if the trial log already exists with a single replica.
func (o *operator) keepTrialReplicas(ctx context.Context) error {
	return o.persist(ctx, func(ctx context.Context) error {
		s, err := o.js.Stream(ctx, o.want.Name)
		if err == nil && s.CachedInfo().Config.Replicas == 1 {
			o.replicas = 1
		}
		if code := apiError(err).ErrorCode; code == jetstream.JSErrCodeStreamNotFound || code == codeNoJetStream {
			return nil
		}
		return err
	}, o.api("STREAM.INFO."+o.want.Name))
}

// DeleteTrial is like [Delete], but for a trial log, and works even if some streams are missing. It
// refuses to delete another owner's log.
//
// A real consortium may have chosen a log name that looks like a trial name. If cfg.Owner is nil,
// DeleteTrial therefore refuses a log that was created under an invitation. It then also refuses a
// log with any session ID that neither equals session nor starts with "note-".
func DeleteTrial(ctx context.Context, nc *Conn, cfg LogConfig, session string) (size int64, err error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return 0, err
	}
	if err := o.loadAccount(ctx); err != nil { // fails at once for an account without JetStream
		return 0, err
	}
	streams, err := o.streams(ctx)
	switch {
	case err != nil:
	case len(streams) == 0:
		err = fmt.Errorf("%w: there is no log %s", bus.ErrNone, cfg.Name)
	case cfg.Owner != nil:
		err = o.CheckOwner(ctx)
	default:
		err = o.checkOnlySession(ctx, streams, session)
	}
	if err != nil {
		return 0, err
	}
	return o.deleteStreams(ctx, streams)
}

func (o *operator) checkOnlySession(ctx context.Context, streams []*jetstream.StreamInfo, session string) error {
	const remedy = "if it is your trial, specify its folder; to delete a consortium's logs, see docs/retention.md"
	var configs []jetstream.StreamConfig
	for _, s := range streams {
		if s.Config.Metadata[ownerInvitationsKey] != "" {
			return problem("it belongs to a consortium with an invitation", remedy, ErrOtherOwner)
		}
		configs = append(configs, s.Config)
	}
	sessions, err := o.listSessions(ctx, membersOf(o.want.Name, configs))
	for _, id := range slices.Sorted(maps.Keys(sessions)) {
		if id != session && !strings.HasPrefix(id, "note-") {
			return problem(fmt.Sprintf("it contains the session %.64q, which is not part of a trial",
				id), remedy, ErrOtherOwner)
		}
	}
	return err
}

// checkNotTornDown returns an error if l is a trial log that no longer exists on the servers. It
// returns nil for a non-trial log, which may yet be created or restored.
func (l *Log) checkNotTornDown(ctx context.Context) error {
	if !l.isTrial() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := l.js.Stream(ctx, l.cfg.Stream); !errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil
	}
	gone := problem("the trial's log "+l.cfg.Stream+" was deleted", "set up a new one with riskprop demo --setup")
	// A leaf node with JetStream answers by itself, unless it maps the request to its hub's domain.
	jetStream, _ := l.nc.ConnectedServerJetStream()
	if domain := l.nc.ConnectedDomain(); jetStream && (domain != "" || MayForward(l.nc)) {
		gone.Cause += fmt.Sprintf(", or is outside this server's JetStream domain %.64q", domain)
		gone.Remedy += ", or see docs/nats.md#leaf-nodes"
	}
	return gone
}

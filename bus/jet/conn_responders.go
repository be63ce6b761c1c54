package jet

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// explain adds an explanation to known nats.go errors, as translate does. It also looks for the
// cause of a "no responders" error, which can mean a missing stream, a missing account import or
// disabled JetStream.
func (l *Log) explain(ctx context.Context, err error) error {
	if !noResponders(err) {
		return translate(err)
	}
	if gone := l.checkNotTornDown(ctx); gone != nil {
		return gone
	}
	if l.lacksJetStream(ctx) {
		p := problem("the server has no JetStream, and cannot reach a server that has it",
			"start it with nats-server -js, or connect to the servers that store the log; "+leafAdvice)
		// Allow retries if a route or a leaf node's link may bring JetStream back.
		linked := l.nc.ConnectedClusterName() != "" || l.lastReceived.Load() != nil
		if linked || l.cfg.RetryFor == Forever {
			p.wraps = []error{err}
		}
		return p
	}
	if l.cfg.APIPrefix == MemberAPIPrefix {
		if cause := l.checkImports(ctx); cause != nil {
			return cause
		}
	}
	if _, explained := errors.AsType[*Problem](err); explained {
		return err
	}
	return errNoResponse("the log "+l.cfg.Stream, err, l.silenceAdvice())
}

// lacksJetStream reports whether JetStream is unavailable through the connected server. A leaf node
// without JetStream may still forward requests to a hub that has it. The result is false for a
// member with its own NATS account, because such a member is not permitted to check.
func (l *Log) lacksJetStream(ctx context.Context) bool {
	if enabled, _ := l.nc.ConnectedServerJetStream(); enabled || l.cfg.APIPrefix == MemberAPIPrefix {
		return false
	}
	_, err := l.nc.RequestWithContext(ctx, l.api("INFO"), nil)
	return errors.Is(err, nats.ErrNoResponders)
}

// checkImports diagnoses a member's "no responders" error. It returns an error if the member is
// logged in to the log's own NATS account, which does not import MemberAPIPrefix. It checks the
// member's permissions first, since a forbidden request would look like an attack in the server's
// log.
func (l *Log) checkImports(ctx context.Context) error {
	m, err := l.nc.RequestWithContext(ctx, AskServer, nil)
	if err != nil {
		return nil
	}
	info, err := readServerInfo(m.Data)
	call := "STREAM.INFO." + l.cfg.Stream
	direct := DefaultAPIPrefix + "." + call
	if err != nil || !l.rights(info).mayPublish(direct) || !l.rights(info).mayPublish(l.api(call)) {
		return nil
	}
	if _, err := l.nc.RequestWithContext(ctx, l.api(call), nil); !errors.Is(err, nats.ErrNoResponders) {
		return nil // MemberAPIPrefix may work through a subject mapping instead of an import
	}
	var stream jetstream.StreamInfo
	if m, err = l.nc.RequestWithContext(ctx, direct, nil); err != nil || readAnswer(m.Data, &stream) != nil {
		return nil
	}
	remedy := chooseAccounts
	if l.cfg.Borrowed {
		remedy = "set Config.SharedAccount, or connect to the party's own account"
	}
	return problem(l.cfg.Party+" is logged in to the log's own NATS account, which has no imports for "+MemberAPIPrefix,
		remedy)
}

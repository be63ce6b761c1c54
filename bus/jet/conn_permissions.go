package jet

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// permission describes access to a subject that a party needs in a shared account.
type permission struct {
	subject   string
	pattern   string // subject pattern that the administrator should allow
	subscribe bool
	effect    string // consequence if an optional permission is missing; empty if it is required
}

// CheckPermissions tests whether nc's login has the permissions that a log's parties need. It
// returns a problem, which wraps [ErrDenied], for each missing permission.
//
// A login may not be allowed to query its own permissions, so the check actually publishes or
// subscribes to each subject. Call it only before the log is created, since these probes could
// affect a live log.
func CheckPermissions(ctx context.Context, nc *Conn, cfg LogConfig) (problems []*Problem, err error) {
	l, err := New(ctx, nc, Config{Stream: cfg.Name, Party: "operator", RetryFor: cfg.RetryFor, Borrowed: cfg.Borrowed})
	if err != nil {
		return nil, err
	}
	var denied []string
	for _, p := range l.permissions(cfg) {
		if slices.Contains(denied, p.pattern) {
			continue
		}
		missing, err := p.try(nc)
		if err != nil {
			return nil, translate(err)
		}
		if missing != nil {
			denied = append(denied, p.pattern)
			problems = append(problems, missing)
		}
	}
	return problems, nil
}

// MayReceive reports whether nc has permission to subscribe to its reply subjects. If the
// connection is lost, MayReceive returns true and lets the next request report the error.
func MayReceive(nc *Conn) bool {
	missing, _ := permission{subject: nc.NewInbox() + ".*", subscribe: true}.try(nc)
	return missing == nil
}

// permissions returns the permissions that the parties need, each with a sample subject to test.
func (l *Log) permissions(cfg LogConfig) (all []permission) {
	api := func(call, rest string) permission {
		return permission{subject: l.api(call + "." + rest), pattern: l.api(call + ".>")}
	}
	for _, member := range cfg.Members {
		for _, part := range []string{"head", "0"} {
			// An invalid member name is ignored here, because Prepare reports it later.
			at, _ := l.placeOf("risk.trial.propagate.0.all." + member + "." + part)
			kind, _, _ := strings.Cut(at.subject, ".")
			all = append(all, permission{subject: at.subject, pattern: kind + ".>"},
				api("DIRECT.GET", at.stream+"."+at.subject))
		}
	}
	for _, reader := range cfg.readers() {
		inbox := inboxPrefixOf(l.nc)
		if inbox == InboxPrefix(l.nc.Opts.Name) { // by default, each party has its own inbox prefix
			inbox = InboxPrefix(reader)
		}
		read := api("CONSUMER.RESET", cfg.Name+"."+reader)
		if l.usesPolling() {
			read = api("STREAM.MSG.GET", cfg.Name)
		}
		all = append(all, read,
			permission{subject: inbox + ".probe.*", pattern: inbox + ".>", subscribe: true},
			permission{subject: Deliveries(cfg.Name, reader), pattern: "READ.>", subscribe: true},
			permission{subject: "$JS.FC." + cfg.Name + "." + reader + ".probe", pattern: "$JS.FC.>",
				effect: "reading a long log will stall"})
	}
	// Test the delete permission on a nonexistent stream, so that a delayed request cannot delete
	// the log once it is created.
	remove := api("STREAM.DELETE", cfg.Name+"-PROBE")
	remove.effect = "--teardown will need another login"
	return append(all, remove, permission{subject: AskServer, pattern: AskServer,
		effect: "the banks cannot read the servers' clock"})
}

// try returns a problem if the server denies p.subject. The server processes a connection's
// messages in order, so any violation has been reported by the time Flush returns.
func (p permission) try(nc *Conn) (missing *Problem, err error) {
	if p.subscribe {
		var sub *nats.Subscription
		if sub, err = nc.SubscribeSync(p.subject); err == nil {
			err = sub.Unsubscribe()
		}
	} else { // require a nonexistent stream, so that no other application's stream stores the probe
		header := nats.Header{jetstream.ExpectedStreamHeader: {"no.stream"}}
		err = nc.PublishMsg(&nats.Msg{Subject: p.subject, Header: header})
	}
	if err == nil {
		err = nc.Flush()
	}
	last := nc.LastError()
	if !errors.Is(last, nats.ErrPermissionViolation) {
		return nil, err
	}
	violation, prefix := unmapDomain(last.Error())
	if !strings.Contains(violation, `"`+p.subject+`"`) {
		return nil, err
	}
	p.pattern = strings.Replace(p.pattern, DefaultAPIPrefix, prefix, 1)
	return p.problem(), err
}

func (p permission) problem() *Problem {
	cause := "the login has no permission to publish to " + p.pattern
	if p.subscribe {
		cause = "the login has no permission to subscribe to " + p.pattern
	}
	const remedy = askAdmin + "allow it (docs/nats.md#subjects)"
	if p.effect != "" {
		return warning(cause+", so "+p.effect, remedy, ErrDenied)
	}
	return problem(cause, remedy, ErrDenied)
}

package jet

import (
	"context"
	"crypto/rand"
	"errors"
	"regexp"

	"github.com/nats-io/nats.go/jetstream"
)

// Behind a leaf node, the connected server only forwards requests. Its version, cluster, disk and
// permissions then say nothing about the servers that store the log.

// codeNoCluster is the error code with which a standalone server refuses a request for a cluster.
const codeNoCluster jetstream.ErrorCode = 10010

// MayForward reports whether the connected server may be forwarding requests to other servers that
// store the log. That holds for a server without JetStream, and for a standalone leaf node with a
// configured name, which it reports as the name of its cluster. Other leaf nodes with JetStream
// look like ordinary servers.
func MayForward(nc *Conn) bool {
	jetStream, _ := nc.ConnectedServerJetStream()
	name := nc.ConnectedServerName() // empty while reconnecting
	return name != "" && (!jetStream || nc.ConnectedClusterName() == name)
}

// leafAdvice is the remedy for a log that does not respond through a leaf node.
const leafAdvice = "behind a leaf node, check its link and its mapping to the hub, and the hub's version and " +
	"max_payload (docs/nats.md#leaf-nodes)"

// silenceAdvice returns the remedy for a log that does not respond.
func (l *Log) silenceAdvice() string {
	if MayForward(l.nc) {
		return createAdvice + "; " + leafAdvice
	}
	return createAdvice
}

// domainAPI matches the quoted start of a subject in the JetStream API of a domain. A leaf node
// checks permissions after mapping a request to its hub's domain, so a permission violation names
// the subject in this form.
var domainAPI = regexp.MustCompile(`"(\$JS\.[^."]+\.API)\.`)

// unmapDomain returns the text of a permission violation with the subject as the client sent it,
// and the API prefix that the server denied.
func unmapDomain(violation string) (unmapped, prefix string) {
	match := domainAPI.FindStringSubmatch(violation)
	if match == nil {
		return violation, DefaultAPIPrefix
	}
	return domainAPI.ReplaceAllLiteralString(violation, `"`+DefaultAPIPrefix+"."), match[1]
}

// storedInCluster reports whether the servers that provide JetStream form a cluster. No request
// asks for that directly, so behind a leaf node it asks a nonexistent stream to change its leader.
// A standalone server refuses that before it looks for the stream.
func (l *Log) storedInCluster(ctx context.Context) (bool, error) {
	if !MayForward(l.nc) {
		return InCluster(l.nc), nil
	}
	call := "STREAM.LEADER.STEPDOWN.PROBE-" + rand.Text()
	probe := func(ctx context.Context) error { return l.call(ctx, call, struct{}{}, &struct{}{}) }
	var code jetstream.ErrorCode
	err := l.persist(ctx, func(ctx context.Context) error {
		err := probe(ctx)
		code = apiError(err).ErrorCode
		if code == codeNoCluster || code == jetstream.JSErrCodeStreamNotFound {
			return nil
		}
		// The probe finds no responders if the hub denies its subject to the link, but also while
		// the link is down. An answer to another request rules out the latter.
		if noResponders(err) && l.reachesJetStream(ctx) && noResponders(probe(ctx)) {
			return ErrDenied
		}
		return err
	}, l.api(call))
	if errors.Is(err, ErrDenied) {
		return InCluster(l.nc), nil
	}
	return code == jetstream.JSErrCodeStreamNotFound, err
}

func (l *Log) reachesJetStream(ctx context.Context) bool {
	_, err := l.nc.RequestWithContext(ctx, l.api("INFO"), nil)
	return err == nil
}

package jet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"
)

// ErrVersion means that a server is too old for this package, or for one of its operations.
var ErrVersion = errors.New("this needs a newer nats-server")

// maxAppendHeaders is an upper bound on the header bytes that Append sends. Headers count towards
// max_payload.
const maxAppendHeaders = 64

// InCluster reports whether the connected server belongs to a cluster. A standalone server with a
// leaf node connection reports its own name as the cluster name, and is not considered a cluster.
func InCluster(nc *Conn) bool { return isCluster(nc.ConnectedClusterName(), nc.ConnectedServerName()) }

// isCluster reports whether the named server, which reports the given cluster name, is in a cluster.
func isCluster(cluster, server string) bool { return cluster != "" && cluster != server }

// onOnlyServer reports whether l is connected to a standalone server that stores the log itself.
func (l *Log) onOnlyServer() bool { return l.nc.IsConnected() && !InCluster(l.nc) && !MayForward(l.nc) }

// requireVersion returns a Problem if version is malformed or older than 2.minor.patch.
func requireVersion(version string, minor, patch int, purpose string) *Problem {
	have := make([]int, 3)
	_, err := fmt.Sscanf(version, "%d.%d.%d", &have[0], &have[1], &have[2])
	if err == nil && slices.Compare(have, []int{2, minor, patch}) >= 0 {
		return nil
	}
	cause := fmt.Sprintf("the server has version %.20q, but %s nats-server 2.%d.%d or newer",
		version, purpose, minor, patch)
	return problem(cause, askAdmin+"upgrade to 2.15 or newer, or run the built-in one with riskprop server", ErrVersion)
}

// versionProblem returns a Problem if the server version is too old. Every log needs stream
// metadata (2.10). A member with its own account also needs consumer resets (2.14).
//
// Before 2.14.4, the server that leads a consumer drops the reply to a reset from another account.
// In a cluster this is only a warning, because Tail can connect to another server.
func versionProblem(version string, member, cluster bool) *Problem {
	shared := requireVersion(version, 10, 0, "a log needs")
	if !member {
		return shared
	}
	p := requireVersion(version, 14, 0, "a log needs")
	reset := requireVersion(version, 14, 4, "reading from a member's account needs")
	if p == nil && reset != nil && cluster {
		reset.Cause += " (it stalls while a party is connected to the leader of its consumer)"
		reset.Warning = true
	}
	if reset != nil && shared == nil {
		reset.Remedy = "if all parties use one NATS account, set shared_account: true (in Go, Config.SharedAccount); " +
			"otherwise " + reset.Remedy
	}
	return reset
}

// deletesUnreadable reports whether a server of the given version deletes a stream whose files it
// cannot open. The defect was fixed in 2.14.10 and 2.15.3.
func deletesUnreadable(version string) bool {
	before := func(minor, patch int) bool { return requireVersion(version, minor, patch, "") != nil }
	return before(14, 10) || (!before(15, 0) && before(15, 3))
}

// connectedVersionProblem is like versionProblem for the connected server, which has the given
// version. A leaf node need not support consumer resets unless it stores the log, which one with
// JetStream may do.
func connectedVersionProblem(nc *Conn, version string, member bool) *Problem {
	if !MayForward(nc) {
		return versionProblem(version, member, InCluster(nc))
	}
	jetStream, _ := nc.ConnectedServerJetStream()
	if p := versionProblem(version, false, false); p != nil || !jetStream {
		return p
	}
	p := versionProblem(version, member, false)
	if p != nil {
		p.Cause += " (unless this leaf node only forwards requests)"
		p.Warning = true
	}
	return p
}

// CheckSnapshots returns an error that wraps [ErrVersion] if the connected server stores the log
// and is too old for [Save] and [Restore].
func CheckSnapshots(nc *Conn) error {
	version := nc.ConnectedServerVersion() // empty while reconnecting
	if version == "" || MayForward(nc) {
		return nil
	}
	if p := requireVersion(version, 15, 0, "log backup, log check and log restore need"); p != nil {
		return p
	}
	return nil
}

// CheckServer returns any problems with the connected server's version and payload limit. size is
// the largest record that members will write, in bytes.
func CheckServer(nc *Conn, size int) []*Problem { return serverProblems(nc, size, inSharedAccount(nc)) }

func serverProblems(nc *Conn, size int, sharedAccount bool) (problems []*Problem) {
	err := nc.Flush() // wait for the account's max_payload, which the server sends after the login
	version := nc.ConnectedServerVersion()
	if err != nil || version == "" {
		return nil // the next request reports the outage
	}
	if p := connectedVersionProblem(nc, version, !sharedAccount); p != nil {
		problems = append(problems, p)
	}
	if have := nc.MaxPayload(); have < int64(size+maxAppendHeaders) {
		cause := fmt.Sprintf("max_payload is %d bytes, but a full part needs %d, so only small sessions work",
			have, size+maxAppendHeaders)
		problems = append(problems, warning(cause, raisePayload, ErrLimit))
	}
	return problems
}

// CheckServer is like the function [CheckServer], but checks the handle's connection.
func (l *Log) CheckServer(size int) []*Problem {
	return serverProblems(l.nc, size, l.inSharedAccount())
}

// TimeUpload measures an upload of size bytes, capped at max_payload, to member's stream. It
// returns the number of bytes sent and the time until the reply. The bytes are sent as the body of
// a read request, so nothing is stored.
func (l *Log) TimeUpload(ctx context.Context, member string, size int) (sent int, took time.Duration, err error) {
	at, err := l.placeOf("risk.probe.probe.0.all." + member + ".head")
	if err != nil {
		return 0, 0, err
	}
	body := make([]byte, max(0, min(int64(size), l.nc.MaxPayload())))
	rand.Read(body) // random data is incompressible, like a real part
	begun := time.Now()
	_, err = l.nc.RequestWithContext(ctx, l.directGet(at), body)
	return len(body), time.Since(begun), translate(err)
}

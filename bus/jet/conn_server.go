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

// headerRoom bounds the headers of an Append, which count towards max_payload.
const headerRoom = 64

// InCluster reports whether the connected server belongs to a cluster. A single server with a leaf
// connection announces its own name as that of a cluster.
func InCluster(nc *Conn) bool {
	cluster := nc.ConnectedClusterName()
	return cluster != "" && cluster != nc.ConnectedServerName()
}

// needVersion returns a problem if version is older than 2.minor.patch, or malformed.
func needVersion(version string, minor, patch int, purpose string) *Problem {
	have := make([]int, 3)
	_, err := fmt.Sscanf(version, "%d.%d.%d", &have[0], &have[1], &have[2])
	if err == nil && slices.Compare(have, []int{2, minor, patch}) >= 0 {
		return nil
	}
	cause := fmt.Sprintf("the server has version %.20q, but %s nats-server 2.%d.%d or newer",
		version, purpose, minor, patch)
	return problem(cause, askAdmin+"upgrade to 2.15 or newer, or run the built-in one with riskprop server", ErrVersion)
}

// oldServer returns a problem if a server has no stream metadata or, for a member with its own
// account, cannot reset consumers or drops its reply to a reset that comes from another account. In
// a cluster the last is a warning: the reply arrives through any other server than the consumer's
// leader, and Tail tries the servers in turn.
func oldServer(version string, member, cluster bool) *Problem {
	if !member {
		return needVersion(version, 10, 0, "a log needs")
	}
	p := needVersion(version, 14, 0, "a log needs")
	reset := needVersion(version, 14, 4, "reading from a member's account needs")
	if p == nil && reset != nil && cluster {
		reset.Cause += " (it stalls while a party is connected to the leader of its consumer)"
		reset.Warning = true
	}
	return reset
}

// CheckSnapshots returns an error that wraps [ErrVersion] if the connected server is too old for
// [Save] and [Restore].
func CheckSnapshots(nc *Conn) error {
	version := nc.ConnectedServerVersion() // empty while reconnecting
	if p := needVersion(version, 15, 0, "log backup, log check and log restore need"); p != nil && version != "" {
		return p
	}
	return nil
}

// CheckServer returns the problems that the connected server poses for members that write records
// of up to size bytes.
func CheckServer(nc *Conn, size int) []*Problem { return serverProblems(nc, size, inSharedAccount(nc)) }

func serverProblems(nc *Conn, size int, sharedAccount bool) (problems []*Problem) {
	err := nc.Flush() // the account's max_payload arrives after the login
	version := nc.ConnectedServerVersion()
	if err != nil || version == "" {
		return nil // the next request reports the outage
	}
	if p := oldServer(version, !sharedAccount, InCluster(nc)); p != nil {
		problems = append(problems, p)
	}
	if have := nc.MaxPayload(); have < int64(size+headerRoom) {
		cause := fmt.Sprintf("max_payload is %d bytes, but a full part needs %d, so only small sessions work",
			have, size+headerRoom)
		problems = append(problems, warning(cause, raisePayload, ErrLimit))
	}
	return problems
}

// CheckServer is [CheckServer] for the handle's connection.
func (l *Log) CheckServer(size int) []*Problem {
	return serverProblems(l.nc, size, l.inSharedAccount())
}

// TimeUpload sends size bytes to a member's stream, or as many as max_payload allows, and returns
// their number and the time until the reply. Nothing is stored: they are the body of a read
// request.
func (l *Log) TimeUpload(ctx context.Context, member string, size int) (sent int, took time.Duration, err error) {
	at, err := l.placeOf("risk.probe.probe.0.all." + member + ".head")
	if err != nil {
		return 0, 0, err
	}
	body := make([]byte, max(0, min(int64(size), l.nc.MaxPayload())))
	rand.Read(body) // incompressible, like a part
	begun := time.Now()
	_, err = l.nc.RequestWithContext(ctx, l.directGet(at), body)
	return len(body), time.Since(begun), translate(err)
}

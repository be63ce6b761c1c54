package jet

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// ErrLimit means that a limit of the NATS server or account is too low for the log.
var ErrLimit = errors.New("a limit of the NATS server or account is too low")

// RestoreAdvice tells an operator how to replace a log with a backup. Its wording may change.
func RestoreAdvice() string {
	return "a restore drops everything newer than the backup, so first have the parties export newer sessions and " +
		"keys (riskprop audit export, riskprop key export); then stop the servers, " +
		"move their stores to a safe place, start the servers and run riskprop log restore"
}

// commonAdvice is the remedy for a common stream that no server can read.
const commonAdvice = "if only the common stream is affected, nothing is lost: riskprop log backup --without-common " +
	"saves the other streams, and riskprop log restore rebuilds it from them"

// createAdvice is the remedy for a log that does not respond.
const createAdvice = "check that the operator has run riskprop log create; if so, run riskprop doctor"

// These messages give the cause and remedy when the servers cannot reserve storage for a stream.
const (
	disksTooSmall = "the servers' disks are too small for the quotas"
	enlargeDisks  = "restart the servers with more free space or a higher limit " +
		"(server-config --max-store, or max_file_store)"
)

// diskAdvice is the remedy for a server that cannot write to its disk.
const diskAdvice = "the operator must free space on its disk or repair the disk, and then restart the server"

// Problem is an error with a known remedy. It wraps errors such as [ErrLimit] or [ErrVersion].
type Problem struct {
	Cause, Remedy string
	Warning       bool // the problem is not fatal, and sessions may still work

	wraps []error
}

// Error returns the cause and the remedy.
func (p *Problem) Error() string { return p.Cause + ": " + p.Remedy }

// Unwrap returns the sentinel errors that classify the problem and the underlying error, if any.
func (p *Problem) Unwrap() []error { return p.wraps }

func problem(cause, remedy string, wraps ...error) *Problem {
	return &Problem{Cause: cause, Remedy: remedy, wraps: wraps}
}

func warning(cause, remedy string, wraps ...error) *Problem {
	return &Problem{Cause: cause, Remedy: remedy, Warning: true, wraps: wraps}
}

// missingError means that a stream or a consumer does not exist, or that the server cannot load it.
type missingError struct{ err error }

func (missingError) Error() string     { return "not found" }
func (e missingError) Unwrap() []error { return []error{bus.ErrNone, e.err} }

// Error codes that the server returns when an account limit prevents a request.
const (
	codeAccountFull  jetstream.ErrorCode = 10002
	codeMaxConsumers jetstream.ErrorCode = 10026
	codeMaxStreams   jetstream.ErrorCode = 10027
	codeNoJetStream  jetstream.ErrorCode = 10039
	codeSizeRequired jetstream.ErrorCode = 10113
	codeNoTier       jetstream.ErrorCode = 10120
	codeStreamSize   jetstream.ErrorCode = 10122
)

const (
	askAdmin     = "ask the servers' administrator to "
	smallerQuota = ", or choose a smaller quota (riskprop log create --quota)"
	raiseStorage = askAdmin + "raise the account's max_file, or delete an old log (riskprop log retire)"
	raisePayload = askAdmin + "set max_payload to 1MB or more, for the servers and for this party's account"
)

// accountLimits maps each account limit error code to its cause and remedy.
var accountLimits = map[jetstream.ErrorCode]struct{ cause, remedy string }{
	codeAccountFull:  {"has reached its storage limit", raiseStorage},
	codeMaxConsumers: {"has reached its consumer limit", askAdmin + "raise max_consumers"},
	codeMaxStreams:   {"has reached its stream limit", askAdmin + "raise max_streams"},
	codeNoJetStream:  {"has no JetStream", askAdmin + "enable JetStream for it"},
	codeSizeRequired: {"requires a size for every stream (max_bytes_required)", "run riskprop log create --quota"},
	codeNoTier: {"has no limits for this number of replicas",
		askAdmin + "add the tiers R1 and, on a cluster, R3"},
	codeStreamSize: {"limits the size of a stream", askAdmin + "raise disk_max_stream_bytes" + smallerQuota},
}

// connectionLimitError returns an error that wraps ErrCrowded if err was caused by a connection
// limit, and nil otherwise.
func connectionLimitError(err error) error {
	// A server at its connection limit sends a plaintext error before the TLS handshake.
	header, plain := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case errors.Is(err, nats.ErrMaxAccountConnectionsExceeded):
		return fmt.Errorf("%w, or have the account's max_connections raised (%w)", ErrCrowded, err)
	case errors.Is(err, nats.ErrMaxConnectionsExceeded), plain && string(header.RecordHeader[:]) == "-ERR ":
		return problem("the server has reached its connection limit", askAdmin+"raise max_connections",
			ErrCrowded, ErrLimit, err)
	}
	return nil
}

// explainJWTRefusal adds a likely cause to err, the error from a failed JWT login. The server gives
// no reason, so explainJWTRefusal calls read to get the token and checks whether it has expired.
func explainJWTRefusal(read func() (string, error), err error) error {
	token, _ := read()
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	data, _ := base64.RawURLEncoding.DecodeString(payload)
	var claims struct{ Exp int64 }
	if json.Unmarshal(data, &claims) == nil && claims.Exp > 0 && claims.Exp <= time.Now().Unix() {
		return problem("not admitted: the JWT expired at "+time.Unix(claims.Exp, 0).UTC().Format(time.RFC3339),
			"replace the file under jwt, creds or NATS_CREDS with a new one from the servers' provider",
			ErrNotAdmitted, err)
	}
	return problem("not admitted: the server refuses the JWT",
		"ask the servers' provider whether it was revoked, or forbids this connection type (wss:// needs WEBSOCKET)",
		ErrNotAdmitted, err)
}

// translate adds an explanation to known nats.go errors, and returns other errors unchanged.
func translate(err error) error {
	if _, explained := errors.AsType[*Problem](err); explained {
		return err
	}
	api := apiError(err)
	if limit, ok := accountLimits[api.ErrorCode]; ok {
		p := problem("the log's NATS account "+limit.cause, limit.remedy, ErrLimit, err)
		if api.ErrorCode == codeAccountFull { // ErrFull makes writers retry, as when their own quota is exhausted
			p.wraps = append(p.wraps, ErrFull)
		}
		return p
	}
	switch {
	case errors.Is(err, nats.ErrConnectionClosed) || errors.Is(err, nats.ErrConnectionDraining):
		return errClosed
	case errors.Is(err, nats.ErrReconnectBufExceeded): // connections made with [options] have no reconnect buffer
		return errDisconnected
	case errors.Is(err, nats.ErrMaxPayload):
		return problem("the message is larger than the server's max_payload", raisePayload, ErrLimit, err)
	case noResponders(err):
		return errNoResponse("the log", err, createAdvice)
	case isOutOfStorage(api):
		return fmt.Errorf("%s of all open logs: %s%s, or delete old logs (riskprop forget): %w",
			disksTooSmall, enlargeDisks, smallerQuota, err)
	case api.ErrorCode == codeNoPeers && strings.Contains(api.Description, "miscellaneous issue"):
		return errHAAssets(err)
	case api.ErrorCode == codeNoPeers && strings.Contains(api.Description, "tag"):
		return problem(fmt.Sprintf("too few servers match the placement of the log (%s)", api.Description),
			askAdmin+"correct the servers' tags, or the placement of the latest log, which a new one inherits", err)
	case api.ErrorCode == codeNoPeers:
		cause := fmt.Sprintf("fewer than %d servers of the cluster are running or known to its leader (error %d, %s)",
			clusterReplicas, codeNoPeers, api.Description)
		return problem(cause, "start the others; if all are running, restart them one at a time", err)
	case api.ErrorCode == codeNoQuorum:
		return fmt.Errorf(
			"the cluster has no quorum: start the servers that are down, and check the routes between them: %w", err)
	case api.ErrorCode == codeStorageFull:
		return fmt.Errorf("the servers' storage is full: %w: free disk space, then restart the servers, "+
			"which read the available space only when they start: %w", syscall.ENOSPC, err)
	case api.Code == http.StatusTooManyRequests:
		return fmt.Errorf("the log is overloaded: %w", err)
	}
	return err
}

// noResponders reports whether err means that nothing was listening for a request or publish.
func noResponders(err error) bool {
	return errors.Is(err, nats.ErrNoResponders) || errors.Is(err, jetstream.ErrNoStreamResponse)
}

// ErrNoResponse is wrapped by the error of a request that no stream on a running server answers.
var ErrNoResponse = errors.New("the server is up")

// errNoResponse adds advice to a "no responders" error. The message refers to the log by the string
// what, such as "the log" or "the log NAME".
func errNoResponse(what string, err error, advice string) error {
	return fmt.Errorf("%w, but %s does not respond (%w): %s", ErrNoResponse, what, err, advice)
}

// errHAAssets explains that a replicated stream or consumer was rejected because of max_ha_assets.
// The server has no error code for this limit, and mentions it only in its own log file.
func errHAAssets(err error) error {
	return problem(fmt.Sprintf("the servers have reached max_ha_assets, their limit of replicated streams and "+
		"consumers (error %d)", apiError(err).ErrorCode),
		askAdmin+"raise it, or delete old logs (riskprop forget); then run riskprop log create", ErrLimit, err)
}

// isOutOfStorage reports whether an API error means that there is too little disk space for a
// stream. A cluster reports this with the general code codeNoPeers, so the description is checked
// too.
func isOutOfStorage(api jetstream.APIError) bool {
	return api.ErrorCode == codeNoRoom || strings.Contains(api.Description, "insufficient storage")
}

package jet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// AskServer is the subject on which a client requests information about its own NATS user. The
// reply includes the server's time.
const AskServer = "$SYS.REQ.USER.INFO"

const maxServerInfo = 64 << 10 // maximum size of an AskServer reply, in bytes

// Now returns the current time according to the connected server. It writes nothing to the log. It
// makes one attempt, with a timeout of 3 seconds plus network transit time. The error wraps
// ErrDenied if the server's configuration does not permit the request.
//
// The result is untrusted. Use it only for decisions that this party could also base on its own
// clock.
func (l *Log) Now(ctx context.Context) (time.Time, error) {
	info, err := l.askServer(ctx)
	return info.Server.Time, err
}

// serverInfo is the reply to an AskServer request.
type serverInfo struct {
	Server struct{ Time time.Time }
	Data   struct {
		Permissions struct {
			Publish struct{ Allow, Deny []string }
		}
	}
}

// askServer requests the server's time and this party's permissions, without retrying.
func (l *Log) askServer(ctx context.Context) (info serverInfo, err error) {
	try := func(ctx context.Context) error {
		m, err := l.nc.RequestWithContext(ctx, AskServer, nil)
		if err == nil {
			info, err = readServerInfo(m.Data)
		}
		return err
	}
	if err := l.once(ctx, try, AskServer); err != nil {
		return serverInfo{}, fmt.Errorf("%s cannot get the time and its permissions from the server: %w",
			l.cfg.Party, err)
	}
	return info, nil
}

// readServerInfo parses and validates the reply to an AskServer request.
func readServerInfo(answer []byte) (info serverInfo, err error) {
	if len(answer) > maxServerInfo {
		return info, fmt.Errorf("the answer has %d bytes, want at most %d", len(answer), maxServerInfo)
	}
	if err := json.Unmarshal(answer, &info); err != nil {
		return info, fmt.Errorf("read the answer: %w", err)
	}
	if info.Server.Time.IsZero() {
		return info, errors.New("the answer contains no time")
	}
	return info, nil
}

package jet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// AskServer is the subject on which users ask their server about themselves. The answer includes
// the server's time.
const AskServer = "$SYS.REQ.USER.INFO"

const maxServerInfo = 64 << 10 // maximum size of the answer in bytes

// Now returns the time by the clock of the server that the log is connected to. It writes nothing
// to the log. It makes one attempt, with a timeout of 3 seconds. The error wraps ErrDenied if the
// server's configuration does not permit the request.
//
// A server can return any time. Use it only for decisions that this party could also base on its
// own clock.
func (l *Log) Now(ctx context.Context) (time.Time, error) {
	info, err := l.askServer(ctx)
	return info.Server.Time, err
}

// serverInfo is what a server says about itself and a user.
type serverInfo struct {
	Server struct{ Time time.Time }
	Data   struct {
		Permissions struct {
			Publish struct{ Allow, Deny []string }
		}
	}
}

// askServer makes one attempt to ask the server about itself and this party.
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

// readServerInfo reads a server's answer.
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

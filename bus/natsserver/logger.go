package natsserver

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/rs/zerolog"
)

// logger forwards the server's log to zerolog. It does not exit on a fatal message, since the
// process belongs to the caller. It logs the message as an error and remembers it.
type logger struct {
	to      zerolog.Logger
	trouble zerolog.Logger // the same with a limited rate, since clients can cause any number of lines

	mu     sync.Mutex
	fatals []error
	minute time.Time      // when counting began
	said   map[string]int // since then: how often there was the same trouble
}

// troubleLines is the maximum number of warnings and errors, taken together, that are logged per
// second.
const troubleLines = 50

// sameLines is how often the same trouble is logged in a minute. A server or a party that is not
// admitted tries again several times a second.
const sameLines = 3

// troubles is how many kinds of trouble are counted: clients decide on a part of the text.
const troubles = 1000

// passing are the ports, the numbers of connections and the durations in a line: they differ
// whenever the same happens again.
var passing = regexp.MustCompile(`:[0-9]+|[0-9]+ms`)

func newLogger(to zerolog.Logger) *logger {
	named := to.With().Str("component", "nats-server").Logger()
	return &logger{to: named, trouble: named.Sample(&zerolog.BurstSampler{Burst: troubleLines, Period: time.Second})}
}

// Noticef logs at level info.
func (l *logger) Noticef(format string, v ...any) { l.to.Info().Msgf(format, v...) }

// Warnf logs at level warn. A stream that could not be opened fails a start, since the server has
// deleted it.
func (l *logger) Warnf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	for _, value := range v {
		if err, ok := value.(error); ok && server.IsNatsErr(err, server.JSStreamStoreFailedF) {
			l.remember(strings.TrimSpace(text) + ": " + storeRemedy)
		}
	}
	l.report(l.trouble.Warn, text)
}

// Errorf logs at level error.
func (l *logger) Errorf(format string, v ...any) {
	l.report(l.trouble.Error, fmt.Sprintf(format, v...))
}

// report logs trouble, unless the same was logged often enough in this minute.
func (l *logger) report(line func() *zerolog.Event, text string) {
	same := passing.ReplaceAllString(text, "")
	l.mu.Lock()
	if now := time.Now(); l.said == nil || now.Sub(l.minute) >= time.Minute || len(l.said) > troubles {
		l.minute, l.said = now, make(map[string]int)
	}
	l.said[same]++
	often := l.said[same] > sameLines
	l.mu.Unlock()
	if !often {
		line().Msg(text)
	}
}

// Debugf logs at level debug.
func (l *logger) Debugf(format string, v ...any) { l.to.Debug().Msgf(format, v...) }

// Tracef logs at level trace.
func (l *logger) Tracef(format string, v ...any) { l.to.Trace().Msgf(format, v...) }

// Fatalf logs at level error, marked as fatal, and does not exit.
func (l *logger) Fatalf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	l.to.Error().Bool("fatal", true).Msg(text)
	l.remember(text)
}

// remember keeps a reason why the server must not start.
func (l *logger) remember(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fatals = append(l.fatals, errors.New(text))
}

// fatal returns all fatal messages so far, or nil.
func (l *logger) fatal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.fatals...)
}

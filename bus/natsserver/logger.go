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

// logger forwards the server's log to zerolog. A fatal message is recorded and logged as an error,
// but does not exit the process, which belongs to the caller.
type logger struct {
	to      zerolog.Logger
	sampled zerolog.Logger // rate-limited, since clients can trigger any number of warnings and errors

	mu          sync.Mutex
	fatals      []error
	windowStart time.Time      // when counts was last reset
	counts      map[string]int // occurrences of each message since windowStart
}

// maxLinesPerSecond limits the combined rate of logged warnings and errors.
const maxLinesPerSecond = 50

// maxRepeats limits how often the same warning or error is logged per minute. Without it, a
// rejected server or party would flood the log by reconnecting several times a second.
const maxRepeats = 3

// maxDistinctMessages bounds the size of logger.counts, since clients control part of the message
// text.
const maxDistinctMessages = 1000

// variableFields matches ports, connection IDs and durations, which vary between otherwise
// identical log messages.
var variableFields = regexp.MustCompile(`:[0-9]+|[0-9]+ms`)

func newLogger(to zerolog.Logger) *logger {
	named := to.With().Str("component", "nats-server").Logger()
	return &logger{
		to:      named,
		sampled: named.Sample(&zerolog.BurstSampler{Burst: maxLinesPerSecond, Period: time.Second}),
	}
}

// Noticef logs at level info.
func (l *logger) Noticef(format string, v ...any) { l.to.Info().Msgf(format, v...) }

// Warnf logs at level warn. If the warning says that a stream could not be opened, the server
// would run without that stream, so Warnf also makes startup fail.
func (l *logger) Warnf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	for _, value := range v {
		if err, ok := value.(error); ok && server.IsNatsErr(err, server.JSStreamStoreFailedF) {
			l.recordFatal(strings.TrimSpace(text) + ": " + storeRemedy)
		}
	}
	l.report(l.sampled.Warn, text)
}

// Errorf logs at level error.
func (l *logger) Errorf(format string, v ...any) {
	l.report(l.sampled.Error, fmt.Sprintf(format, v...))
}

// report logs text unless the same message has already occurred maxRepeats times in the current
// one-minute window.
func (l *logger) report(line func() *zerolog.Event, text string) {
	key := variableFields.ReplaceAllString(text, "")
	l.mu.Lock()
	if now := time.Now(); l.counts == nil || now.Sub(l.windowStart) >= time.Minute ||
		len(l.counts) > maxDistinctMessages {
		l.windowStart, l.counts = now, make(map[string]int)
	}
	l.counts[key]++
	suppress := l.counts[key] > maxRepeats
	l.mu.Unlock()
	if !suppress {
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
	l.recordFatal(text)
}

// recordFatal records text as an error that makes startup fail.
func (l *logger) recordFatal(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fatals = append(l.fatals, errors.New(text))
}

// fatal returns the recorded fatal errors joined into one, or nil if there are none.
func (l *logger) fatal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.fatals...)
}

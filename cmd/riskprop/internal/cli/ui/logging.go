package ui

import (
	"io"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/party/human"
)

// NewLogger returns a logger of everything from level debug on, or of warnings and errors alone.
func NewLogger(w io.Writer, verbose bool) zerolog.Logger {
	level := zerolog.WarnLevel
	if verbose {
		level = zerolog.DebugLevel
	}
	return zerolog.New(w).Level(level).With().Timestamp().Logger()
}

// LogOptions are those of commands that can run as a service.
type LogOptions struct {
	JSONLogs bool `name:"json-logs" help:"Write all messages to standard error as JSON lines, for running as a service."`
}

// LogWith makes everything that is said from then on a line of the logger, if the options ask for JSON
// lines. It returns the logger with the level that this needs.
func (u *UI) LogWith(logger zerolog.Logger, o LogOptions) zerolog.Logger {
	if !o.JSONLogs {
		return logger
	}
	logger = logger.Level(min(logger.GetLevel(), zerolog.InfoLevel))
	u.log.Store(&logger)
	return logger
}

// Logs returns a writer for the logger, to standard error. Unless --verbose or --json-logs asks for
// JSON, it shows each record as a warning.
func (u *UI) Logs() io.Writer { return logs{u} }

type logs struct{ ui *UI }

func (l logs) Write(line []byte) (int, error) {
	u := l.ui
	if u.verbose || u.log.Load() != nil {
		u.print(u.stderr, string(line))
		return len(line), nil
	}
	var text strings.Builder
	console := zerolog.ConsoleWriter{Out: &text, NoColor: true, PartsOrder: []string{zerolog.MessageFieldName}}
	if _, err := console.Write(line); err != nil { // plain text, from a child process
		u.print(u.stderr, wrap(string(line), columns(u.stderr)))
		return len(line), nil
	}
	u.Warn("%s", human.Uncut(strings.TrimSpace(text.String()))) // a server logs what clients send
	return len(line), nil
}

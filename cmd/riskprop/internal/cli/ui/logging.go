package ui

import (
	"io"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/party/human"
)

// NewLogger returns a logger that writes to w, at debug level if verbose is set and at warning
// level otherwise.
func NewLogger(w io.Writer, verbose bool) zerolog.Logger {
	level := zerolog.WarnLevel
	if verbose {
		level = zerolog.DebugLevel
	}
	return zerolog.New(w).Level(level).With().Timestamp().Logger()
}

// LogOptions holds the logging flags of commands that can run as a service.
type LogOptions struct {
	JSONLogs bool `name:"json-logs" help:"Write all messages to standard error as JSON lines without customer data, for running as a service."`
}

// LogWith routes subsequent messages through logger if o.JSONLogs is set, and returns logger with
// the info level enabled. Otherwise it returns logger unchanged.
func (u *UI) LogWith(logger zerolog.Logger, o LogOptions) zerolog.Logger {
	if !o.JSONLogs {
		return logger
	}
	logger = logger.Level(min(logger.GetLevel(), zerolog.InfoLevel))
	u.log.Store(&logger)
	return logger
}

// Logs returns a writer that prints log records to standard error. Records stay in JSON with
// --verbose or --json-logs, and are otherwise formatted as warnings.
func (u *UI) Logs() io.Writer { return logWriter{u} }

type logWriter struct{ ui *UI }

func (l logWriter) Write(line []byte) (int, error) {
	u := l.ui
	if u.verbose || u.log.Load() != nil {
		u.print(u.stderr, string(line))
		return len(line), nil
	}
	var text strings.Builder
	console := zerolog.ConsoleWriter{Out: &text, NoColor: true, PartsOrder: []string{zerolog.MessageFieldName}}
	if _, err := console.Write(line); err != nil { // not JSON, such as a child process's output
		u.print(u.stderr, wrap(string(line), columns(u.stderr)))
		return len(line), nil
	}
	// Escape unprintable characters, since server logs can contain client input.
	u.Warn("%s", human.Uncut(strings.TrimSpace(text.String())))
	return len(line), nil
}

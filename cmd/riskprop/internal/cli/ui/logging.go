package ui

import (
	"io"

	"github.com/rs/zerolog"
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
	JSONLogs bool `name:"json-logs" help:"Write everything that the command says as JSON lines to standard error, for a service."`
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

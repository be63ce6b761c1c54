// Package local runs the parties of all banks in this process, on an embedded server, one session
// at a time. riskprop.Local uses it to perform a complete run in one call.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/party/config"
)

// logServer is an in-process NATS server that stores the log in a temporary folder.
type logServer struct {
	dir      string
	server   *natsserver.Server
	logger   zerolog.Logger
	closers  []func()
	stopping atomic.Bool
}

// startServer starts a server and creates a log with banks as its members. The caller must call
// Stop.
func startServer(ctx context.Context, banks []string, logger zerolog.Logger) (*logServer, error) {
	dir, err := os.MkdirTemp("", "riskprop-log-*")
	if err != nil {
		return nil, fmt.Errorf("cannot create a folder for the log: %w", err)
	}
	s := &logServer{dir: dir}
	s.logger = logger.Hook(zerolog.HookFunc(func(e *zerolog.Event, _ zerolog.Level, _ string) {
		if s.stopping.Load() {
			// The server logs a warning if it shuts down while copying heads between streams. This
			// is harmless, because the store is about to be removed.
			e.Discard()
		}
	}))
	s.server, err = natsserver.Start(natsserver.Config{StoreDir: dir, Name: "riskprop", Logger: s.logger})
	if err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	if err := s.createLog(ctx, banks); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

func (s *logServer) createLog(ctx context.Context, banks []string) error {
	connection, err := jet.ConnectInProcess(s.server, "operator", s.asyncError("operator"))
	if err != nil {
		return err
	}
	defer connection.Close()
	return jet.Prepare(ctx, connection,
		jet.LogConfig{Name: config.DefaultLog, Members: banks, Auditors: []string{auditorName}})
}

// Open connects the named bank, or the auditor, to the log.
func (s *logServer) Open(ctx context.Context, bank string) (bus.Log, error) {
	connection, err := jet.ConnectInProcess(s.server, bank, s.asyncError(bank))
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, connection.Close)
	return jet.New(ctx, connection, jet.Config{Stream: config.DefaultLog, Party: bank, Auditor: bank == auditorName})
}

// asyncError returns a handler that logs the named connection's asynchronous errors.
func (s *logServer) asyncError(name string) func(error) {
	return func(err error) { s.logger.Debug().Str("connection", name).Err(err).Msg("nats") }
}

// Stop closes the connections, stops the server and removes the store.
func (s *logServer) Stop() error {
	s.stopping.Store(true)
	for _, closeConnection := range s.closers {
		closeConnection()
	}
	if s.server != nil {
		s.server.Shutdown()
	}
	if err := os.RemoveAll(s.dir); err != nil {
		return fmt.Errorf("cannot remove the log's folder: %w", err)
	}
	return nil
}

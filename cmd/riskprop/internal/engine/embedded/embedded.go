// Package embedded runs the NATS server of demo and bench. It is not part of the library, because
// importing nats-server registers handlers on http.DefaultServeMux.
package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/party/config"
)

// Server is an in-process NATS server that stores the log in a temporary folder.
type Server struct {
	banks    []string
	dir      string
	server   *natsserver.Server
	logger   zerolog.Logger
	closers  []func()
	stopping atomic.Bool
}

// Start starts a server and creates a log with banks as its members. The server opens no port. The
// caller must call Stop.
func Start(ctx context.Context, banks []string, logger zerolog.Logger) (*Server, error) {
	dir, err := os.MkdirTemp("", "riskprop-log-*")
	if err != nil {
		return nil, fmt.Errorf("cannot create a folder for the log: %w", err)
	}
	s := &Server{banks: banks, dir: dir}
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
	if err := s.prepareLog(ctx); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

// prepareLog creates the streams and consumers that the banks and auditors need, if missing.
func (s *Server) prepareLog(ctx context.Context, auditors ...string) error {
	connection, err := jet.ConnectInProcess(s.server, "operator", s.asyncError("operator"))
	if err != nil {
		return err
	}
	defer connection.Close()
	return jet.Prepare(ctx, connection, jet.LogConfig{Name: config.DefaultLog, Members: s.banks, Auditors: auditors})
}

// Open connects the named party to the log. A party that is not one of the banks is an auditor.
func (s *Server) Open(ctx context.Context, name string) (bus.Log, error) {
	isAuditor := !slices.Contains(s.banks, name)
	if isAuditor {
		if err := s.prepareLog(ctx, name); err != nil {
			return nil, err
		}
	}
	connection, err := jet.ConnectInProcess(s.server, name, s.asyncError(name))
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, connection.Close)
	return jet.New(ctx, connection, jet.Config{Stream: config.DefaultLog, Party: name, Auditor: isAuditor})
}

// asyncError returns a handler that logs the named connection's asynchronous errors.
func (s *Server) asyncError(name string) func(error) {
	return func(err error) { s.logger.Debug().Str("connection", name).Err(err).Msg("nats") }
}

// Stop closes the connections, stops the server and removes the store.
func (s *Server) Stop() error {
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

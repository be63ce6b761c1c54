package workers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/micro"

	"riskprop/crypto/modular"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/job"
	"riskprop/party/parallel"
)

// maxQueued limits a worker's unfinished jobs, to bound its memory use.
const maxQueued = 256

// worker computes jobs.
type worker struct {
	client.Hooks
	name    string
	compute func(job []byte) (answer []byte, err error)
	cores   chan struct{} // semaphore limiting concurrent computations
	done    atomic.Int64
}

// Serve computes jobs until ctx is done, then returns nil. It retries while the server is
// unreachable. It fails on [ErrRefused], or if the configuration proves invalid before the first
// successful connection.
func Serve(ctx context.Context, c config.Workers, hooks client.Hooks) error {
	host, _ := os.Hostname()
	// The random suffix distinguishes containers that have the same host name and process ID.
	name := fmt.Sprintf("%.64s/%d/%.6s", host, os.Getpid(), rand.Text())
	return newWorker(name, hooks).run(ctx, c)
}

func newWorker(name string, hooks client.Hooks) *worker {
	return &worker{Hooks: hooks, name: name, compute: new(job.Computer).Answer,
		cores: make(chan struct{}, parallel.Ahead())}
}

func (w *worker) run(ctx context.Context, c config.Workers) error {
	for served, lastKind := false, ""; ; {
		nc, err := dial(c, w.name, w.Hooks)
		if err == nil {
			if err = w.serve(ctx, nc); errors.Is(err, errLost) {
				served, lastKind = true, ""
			}
		}
		if errors.Is(err, ErrRefused) || (!served && !isUnreachable(err)) {
			return err
		}
		if kind := errorKind(err); ctx.Err() == nil && kind != lastKind {
			w.Notify(client.Warning, "%v; retrying", err)
			lastKind = kind
		}
		if !sleep(ctx, heartbeat) {
			w.Notify(client.Info, "Stopped after %s.", human.Count(int(w.done.Load()), "job"))
			return nil
		}
	}
}

// serve computes jobs received on nc, and closes nc on return. When ctx is done, it finishes
// running jobs and rejects queued ones.
func (w *worker) serve(ctx context.Context, nc *conn) error {
	defer nc.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	queued := make(chan struct{}, maxQueued)
	handle := func(request micro.Request) {
		r := reply{nc, request.Reply(), w.name}
		select {
		case queued <- struct{}{}:
			go func() {
				defer func() { <-queued }()
				w.answer(ctx, r, request.Data())
			}()
		default:
			r.fail("503", "the worker is busy or stopping")
		}
	}
	s, err := micro.AddService(nc.Conn, micro.Config{Name: service, Version: "1.0.0", QueueGroup: queueGroup,
		DoneHandler: func(micro.Service) { cancel() }, // the service stops by itself after an error
		Metadata:    map[string]string{nameHeader: w.name},
		Endpoint:    &micro.EndpointConfig{Subject: subject, Handler: micro.HandlerFunc(handle)}})
	if err != nil {
		return err
	}
	defer s.Stop() // fails only if the connection is broken
	if err := errors.Join(nc.FlushTimeout(silenceTimeout), nc.LastError()); err != nil {
		return fmt.Errorf("cannot accept jobs: %w: use a worker's credentials", err)
	}
	w.Notify(client.Info, "Worker %s is accepting jobs from %s. Arithmetic: %s.",
		w.name, nc.ConnectedUrlRedacted(), modular.Path())
	select {
	case <-ctx.Done():
	case <-nc.closed:
	}
	cancel()
	_ = s.Stop()
	// Wait for outstanding jobs by acquiring every queue slot.
	for range maxQueued {
		queued <- struct{}{}
	}
	_ = nc.FlushTimeout(silenceTimeout) // the party retries jobs whose answers are lost
	return errLost
}

// answer waits for a free core, computes the job and sends the result. Meanwhile, it sends periodic
// empty replies so that the party does not time out.
func (w *worker) answer(ctx context.Context, r reply, data []byte) {
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		select {
		case w.cores <- struct{}{}:
			defer func() { <-w.cores }()
		case <-ctx.Done():
			r.fail("503", "the worker is stopping")
			return
		}
		answer, err := w.compute(data)
		if err != nil {
			w.Notify(client.Warning, "%v: check that the party and the worker run the same version", err)
			r.fail("400", err.Error())
			return
		}
		w.done.Add(1)
		r.send(nats.Header{}, answer)
	}()
	ticks := time.Tick(heartbeat)
	for {
		r.send(nats.Header{}, nil)
		select {
		case <-finished:
			return
		case <-ticks:
		}
	}
}

// reply holds what a worker needs to respond to one job. It replaces the [micro.Request], which
// must not be used after its handler returns.
type reply struct {
	nc       *conn
	to, name string
}

func (r reply) send(header nats.Header, data []byte) {
	header.Set(nameHeader, r.name)
	// Errors are ignored because the party retries unanswered jobs.
	_ = r.nc.PublishMsg(&nats.Msg{Subject: r.to, Header: header, Data: data})
}

func (r reply) fail(code, text string) {
	r.send(nats.Header{micro.ErrorCodeHeader: {code}, micro.ErrorHeader: {text}}, nil)
}

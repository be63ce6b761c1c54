package workers

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"sync"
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

const (
	defaultJobs = 32
	maxAttempts = 4 // remote attempts before a job is computed locally
)

// Stats counts the jobs that a Pool has computed remotely and locally. Repeated counts failed
// remote attempts, except when no worker was listening.
type Stats struct {
	Remote, Repeated, Local int64
	Wrong                   []string // workers that have given a wrong answer
}

// Pool is a [job.Runner] that sends a party's jobs to remote workers, and computes them locally if
// that fails.
type Pool struct {
	client.Hooks
	replyTimeout time.Duration // timeout for each reply to a job
	maxJobTime   time.Duration // total time a worker may take for one job, even if it keeps replying

	ctx      context.Context
	stop     context.CancelFunc
	dialing  sync.WaitGroup
	computer job.Computer
	buffers  chan []byte   // free encoding buffers; limits the jobs in flight
	cores    chan struct{} // semaphore limiting concurrent local jobs

	mu    sync.Mutex
	nc    *conn // most recent connection; may be nil or closed
	stats Stats
	used  map[string]int  // number of accepted answers, by worker
	wrong map[string]bool // workers that returned a wrong answer
	// slow maps each worker that exceeded maxJobTime to the time until which its replies are
	// rejected.
	slow      map[string]time.Time
	heard     time.Time // time of the last accepted reply
	localOnly bool      // no worker is usable, so jobs are computed locally
}

// Start returns a pool that connects to the workers' server and reconnects as needed. Once ctx is
// done, jobs are computed locally. The caller must close the pool.
func Start(ctx context.Context, c config.Workers, name string, hooks client.Hooks) *Pool {
	p := newPool(ctx, c.Jobs, hooks)
	p.connect(c, name)
	return p
}

// connect dials once, then maintains the connection in the background.
func (p *Pool) connect(c config.Workers, name string) {
	nc, err := dial(c, name, p.Hooks)
	p.nc = nc
	p.dialing.Go(func() {
		for lastKind := ""; ; nc, err = dial(c, name, p.Hooks) {
			if err == nil {
				p.use(nc)
				lastKind, err = "", errLost
			}
			if kind := errorKind(err); p.ctx.Err() == nil && kind != lastKind {
				p.Notify(client.Warning, "%v; computing locally for now", err)
				lastKind = kind
			}
			if !sleep(p.ctx, heartbeat) {
				return
			}
		}
	})
}

func newPool(ctx context.Context, jobs int, hooks client.Hooks) *Pool {
	if jobs <= 0 {
		jobs = defaultJobs
	}
	p := &Pool{Hooks: hooks, replyTimeout: silenceTimeout, maxJobTime: 2 * time.Minute,
		buffers: make(chan []byte, jobs), cores: make(chan struct{}, parallel.Ahead()),
		used: make(map[string]int), wrong: make(map[string]bool), slow: make(map[string]time.Time)}
	p.ctx, p.stop = context.WithCancel(ctx)
	for range jobs {
		p.buffers <- nil
	}
	return p
}

// use makes nc the pool's connection and blocks until nc or the pool is closed. While no worker is
// usable, it probes for one with test jobs.
func (p *Pool) use(nc *conn) {
	defer context.AfterFunc(p.ctx, nc.Close)()
	p.locked(func() { p.nc = nc })
	for {
		select {
		case <-nc.closed:
			return
		case <-time.After(heartbeat):
			if p.available() == nil {
				_, _, _ = p.ask(nc, job.Probe()) // a worker's acknowledgement clears p.localOnly
			}
		}
	}
}

func (p *Pool) locked(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

// Close disconnects from the server.
func (p *Pool) Close() {
	p.stop()
	p.dialing.Wait()
}

// Stats returns the counts so far.
func (p *Pool) Stats() (s Stats) {
	p.locked(func() {
		s = p.stats
		s.Wrong = slices.Sorted(maps.Keys(p.wrong))
	})
	return s
}

// Capacity implements [job.Runner].
func (p *Pool) Capacity() int { return cap(p.buffers) }

// Limit implements [job.Runner].
func (p *Pool) Limit() int {
	var nc *conn
	p.locked(func() { nc = p.nc })
	if nc == nil {
		return job.MinLimit // dial rejects servers whose message size limit is lower
	}
	return max(job.MinLimit, nc.limit())
}

// Run implements [job.Runner].
func (p *Pool) Run(n int, encode func(i int, buffer []byte) []byte) []*modular.Vector {
	results := make([]*modular.Vector, n)
	var jobs sync.WaitGroup
	for i := range n {
		buffer := <-p.buffers
		jobs.Go(func() {
			buffer = encode(i, buffer[:0])
			results[i] = p.run(buffer)
			p.buffers <- buffer
		})
	}
	jobs.Wait()
	return results
}

// run computes a job on a worker if possible, and locally otherwise.
func (p *Pool) run(data []byte) *modular.Vector {
	for failures := 0; ; {
		if nc := p.available(); nc != nil && failures < maxAttempts {
			results, name, err := p.ask(nc, data)
			if err == nil {
				p.locked(func() { p.stats.Remote++; p.used[name]++ })
				return results
			}
			if !errors.Is(err, nats.ErrNoResponders) {
				failures++
			}
			p.recordFailure(err, failures)
			continue
		}
		select {
		case p.cores <- struct{}{}:
			defer func() { <-p.cores }()
			results, err := p.computer.Compute(data)
			if err != nil {
				panic("workers: " + err.Error()) // a bug, since this party encoded the job
			}
			p.locked(func() { p.stats.Local++ })
			return results
		case <-time.After(heartbeat): // check again whether a worker is available
		}
	}
}

// available returns the connection, or nil if jobs must currently be computed locally.
func (p *Pool) available() (nc *conn) {
	p.locked(func() {
		if p.ctx.Err() == nil && !p.localOnly {
			nc = p.nc
		}
	})
	if nc == nil || nc.IsClosed() {
		return nil
	}
	return nc
}

// recordFailure records a failed attempt at a job, and switches to local computation if no worker
// appears usable. failures counts the job's failed attempts so far.
func (p *Pool) recordFailure(err error, failures int) {
	p.Logger.Debug().Err(err).Int("failures", failures).Msg("retrying job")
	warn := false
	p.locked(func() {
		if !errors.Is(err, nats.ErrNoResponders) {
			p.stats.Repeated++
			if failures < 2 || time.Since(p.heard) < p.replyTimeout {
				return
			}
		}
		warn = !p.localOnly
		p.localOnly = true
	})
	if warn {
		p.Notify(client.Warning, "no worker is accepting jobs (%v); computing locally for now", err)
	}
}

// ask sends the job in data to one of the workers and waits for the answer. It returns the results,
// if they pass [job.Computer.Check], and the worker's name.
func (p *Pool) ask(nc *conn, data []byte) (results *modular.Vector, name string, err error) {
	replies, err := nc.SubscribeSync(nc.NewInbox()) // a fresh inbox excludes late answers to earlier attempts
	if err != nil {
		return nil, "", err
	}
	defer replies.Unsubscribe() // fails only if the connection is broken
	if err := nc.PublishRequest(subject, replies.Subject, data); err != nil {
		nc.Close() // force a reconnect: a write failed, or the server lowered its max_payload
		return nil, "", err
	}
	for begun := time.Now(); ; {
		reply, err := replies.NextMsg(p.replyTimeout)
		if errors.Is(err, nats.ErrTimeout) {
			err = cmp.Or(nc.denied(), fmt.Errorf("no reply for %v", p.replyTimeout))
		}
		if err != nil {
			return nil, "", err
		}
		name = printable(reply.Header.Get(nameHeader))
		if refusal := reply.Header.Get(micro.ErrorHeader); refusal != "" {
			return nil, name, fmt.Errorf("worker %s: %s", name, printable(refusal))
		}
		if len(reply.Data) > 0 {
			if results, err = p.computer.Check(data, reply.Data, randomIndex); err != nil {
				p.distrust(name, err)
			}
		}
		if err := p.recordReply(name, time.Since(begun)); err != nil {
			return nil, name, err
		}
		if results != nil {
			return results, name, nil
		}
	}
}

// recordReply records a reply from the named worker; age is the time since the job was sent. It
// returns an error if the worker has ever returned a wrong result or has recently exceeded
// p.maxJobTime.
func (p *Pool) recordReply(name string, age time.Duration) (err error) {
	back := false
	p.locked(func() {
		if age > p.maxJobTime {
			p.slow[name] = time.Now().Add(5 * p.maxJobTime)
		}
		switch {
		case p.wrong[name]:
			err = fmt.Errorf("worker %s returned a wrong result earlier", name)
		case time.Now().Before(p.slow[name]):
			err = fmt.Errorf("worker %s took more than %v for a job", name, p.maxJobTime)
		default:
			back = p.localOnly
			p.localOnly = false
			p.heard = time.Now()
		}
	})
	if back {
		p.Notify(client.Info, "  workers are accepting jobs again")
	}
	return err
}

// distrust marks a worker as having returned a wrong answer, and warns once per worker.
func (p *Pool) distrust(name string, err error) {
	var known bool
	var used int
	p.locked(func() {
		known, used = p.wrong[name], p.used[name]
		p.wrong[name] = true
	})
	if !known {
		p.Notify(client.Warning, "worker %s returned a wrong result: %v; stop it and inspect its machine. "+
			"Its results are now ignored, but the party has used %s that passed the checks",
			name, err, human.Count(used, "earlier result"))
	}
}

// randomIndex returns a cryptographically random integer in [0, n).
func randomIndex(n int) int {
	i, _ := rand.Int(rand.Reader, big.NewInt(int64(n))) // never fails
	return int(i.Int64())
}

// printable truncates and sanitizes text from a worker for logging.
func printable(text string) string { return human.Printable(fmt.Sprintf("%.128s", text)) }

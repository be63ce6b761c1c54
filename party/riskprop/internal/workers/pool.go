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
	attempts    = 4 // at workers, before the party computes a job itself
)

// Stats counts the jobs of a party.
type Stats struct {
	Remote, Repeated, Local int64
	Wrong                   []string // workers that have given a wrong answer
}

// Pool is a party's [job.Runner].
type Pool struct {
	client.Hooks
	silence time.Duration // how long it waits for any reply about a job
	longest time.Duration // and for the answer of a worker that keeps confirming the job

	ctx      context.Context
	stop     context.CancelFunc
	dialing  sync.WaitGroup
	computer job.Computer
	buffers  chan []byte   // one for each job that may be under way
	cores    chan struct{} // a token for each job that is being computed here

	mu    sync.Mutex
	nc    *conn // the last connection; may be nil or closed
	stats Stats
	used  map[string]int       // by worker: its answers that were used
	wrong map[string]bool      // by worker
	slow  map[string]time.Time // by worker: until when its jobs are repeated at once
	heard time.Time            // last reply of a worker that is neither
	alone bool                 // no worker is of use, so jobs are computed here
}

// Start returns a pool that keeps connecting to the workers' server. When ctx ends, it computes
// all jobs itself. The caller closes it.
func Start(ctx context.Context, c config.Workers, name string, hooks client.Hooks) *Pool {
	p := newPool(ctx, c.Jobs, hooks)
	p.connect(c, name)
	return p
}

// connect returns after the first attempt, and goes on in the background.
func (p *Pool) connect(c config.Workers, name string) {
	nc, err := dial(c, name, p.Hooks)
	p.nc = nc
	p.dialing.Go(func() {
		for said := ""; ; nc, err = dial(c, name, p.Hooks) {
			if err == nil {
				p.use(nc)
				said, err = "", errLost
			}
			if kind := trouble(err); p.ctx.Err() == nil && kind != said {
				p.Notify(client.Warning, "%v; computing locally for now", err)
				said = kind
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
	p := &Pool{Hooks: hooks, silence: silence, longest: 2 * time.Minute,
		buffers: make(chan []byte, jobs), cores: make(chan struct{}, parallel.Ahead()),
		used: make(map[string]int), wrong: make(map[string]bool), slow: make(map[string]time.Time)}
	p.ctx, p.stop = context.WithCancel(ctx)
	for range jobs {
		p.buffers <- nil
	}
	return p
}

// use offers a connection to the jobs until it is lost or the pool ends. While the party is alone,
// it looks for workers with test jobs.
func (p *Pool) use(nc *conn) {
	defer context.AfterFunc(p.ctx, nc.Close)()
	p.locked(func() { p.nc = nc })
	for {
		select {
		case <-nc.closed:
			return
		case <-time.After(heartbeat):
			if p.available() == nil {
				_, _, _ = p.ask(nc, job.Probe()) // a worker's confirmation is all that matters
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
		return job.MinLimit // fits whichever server comes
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

// run has a job computed, at last here.
func (p *Pool) run(data []byte) *modular.Vector {
	for failures := 0; ; {
		if nc := p.available(); nc != nil && failures < attempts {
			results, name, err := p.ask(nc, data)
			if err == nil {
				p.locked(func() { p.stats.Remote++; p.used[name]++ })
				return results
			}
			if !errors.Is(err, nats.ErrNoResponders) {
				failures++
			}
			p.failed(err, failures)
			continue
		}
		select {
		case p.cores <- struct{}{}:
			defer func() { <-p.cores }()
			results, err := p.computer.Compute(data)
			if err != nil {
				panic("workers: " + err.Error()) // this party has encoded it
			}
			p.locked(func() { p.stats.Local++ })
			return results
		case <-time.After(heartbeat): // a worker may have joined
		}
	}
}

// available returns the connection, or nil if jobs are to be computed here for now.
func (p *Pool) available() (nc *conn) {
	p.locked(func() {
		if p.ctx.Err() == nil && !p.alone {
			nc = p.nc
		}
	})
	if nc == nil || nc.IsClosed() {
		return nil
	}
	return nc
}

// failed counts a job's failure, and does without the workers if none of them seems to be of use.
func (p *Pool) failed(err error, failures int) {
	p.Logger.Debug().Err(err).Int("failures", failures).Msg("retrying job")
	warn := false
	p.locked(func() {
		if !errors.Is(err, nats.ErrNoResponders) {
			p.stats.Repeated++
			if failures < 2 || time.Since(p.heard) < p.silence {
				return
			}
		}
		warn = !p.alone
		p.alone = true
	})
	if warn {
		p.Notify(client.Warning, "no worker is accepting jobs (%v); computing locally for now", err)
	}
}

// ask sends a job to the queue group. It returns the results if they pass the checks, and the name
// of the worker.
func (p *Pool) ask(nc *conn, data []byte) (results *modular.Vector, name string, err error) {
	replies, err := nc.SubscribeSync(nc.NewInbox()) // so that a late answer to another attempt is dropped
	if err != nil {
		return nil, "", err
	}
	defer replies.Unsubscribe() // fails only with the connection
	if err := nc.PublishRequest(subject, replies.Subject, data); err != nil {
		nc.Close() // a write has failed, or max_payload has shrunk
		return nil, "", err
	}
	for begun := time.Now(); ; {
		reply, err := replies.NextMsg(p.silence)
		if errors.Is(err, nats.ErrTimeout) {
			err = cmp.Or(nc.denied(), fmt.Errorf("no reply for %v", p.silence))
		}
		if err != nil {
			return nil, "", err
		}
		name = printable(reply.Header.Get(nameHeader))
		if refusal := reply.Header.Get(micro.ErrorHeader); refusal != "" {
			return nil, name, fmt.Errorf("worker %s: %s", name, printable(refusal))
		}
		if len(reply.Data) > 0 {
			if results, err = p.computer.Check(data, reply.Data, unpredictable); err != nil {
				p.distrust(name, err)
			}
		}
		if err := p.heardFrom(name, time.Since(begun)); err != nil {
			return nil, name, err
		}
		if results != nil {
			return results, name, nil
		}
	}
}

// heardFrom notes a reply about a job of some age, or says why it is of no use.
func (p *Pool) heardFrom(name string, age time.Duration) (err error) {
	back := false
	p.locked(func() {
		if age > p.longest {
			p.slow[name] = time.Now().Add(5 * p.longest)
		}
		switch {
		case p.wrong[name]:
			err = fmt.Errorf("worker %s returned a wrong result earlier", name)
		case time.Now().Before(p.slow[name]):
			err = fmt.Errorf("worker %s took more than %v for a job", name, p.longest)
		default:
			back = p.alone
			p.alone = false
			p.heard = time.Now()
		}
	})
	if back {
		p.Notify(client.Info, "  workers are accepting jobs again")
	}
	return err
}

// distrust names a worker whose answer is wrong.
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

// unpredictable returns a number below n.
func unpredictable(n int) int {
	i, _ := rand.Int(rand.Reader, big.NewInt(int64(n))) // never fails
	return int(i.Int64())
}

// printable returns a text from a worker, fit for the log.
func printable(text string) string { return human.Printable(fmt.Sprintf("%.128s", text)) }

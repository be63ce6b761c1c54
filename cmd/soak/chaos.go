package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"riskprop/cmd/internal/cluster"
)

// chaos kills processes at random.
type chaos struct {
	soak   *soak
	random *rand.Rand // used by disturb only

	mu    sync.Mutex
	kills map[kill]int // how often each kind has happened
}

// kill is a kind of kills: of what, and when.
type kill struct{ target, phase string }

// recovery is the longest time for which the servers are spared. After a failure, they need
// about ten seconds to pass on everything again. So some disturbances come in the middle of that.
const recovery = 20 * time.Second

// disturb kills parties and servers until the context is done, and starts them again.
func (c *chaos) disturb(ctx context.Context) {
	if c.soak.network != nil {
		var links sync.WaitGroup
		defer links.Wait()
		random := rand.New(rand.NewPCG(c.random.Uint64(), 0))
		links.Go(func() { c.disturbLinks(ctx, random) })
	}
	var next time.Time // when servers can be disturbed again
	for pause(ctx, c.upTo(c.soak.options.Pace)) {
		if c.random.IntN(2) == 0 || time.Now().Before(next) {
			c.disturbParty(ctx, banks()[c.random.IntN(len(banks()))])
			continue
		}
		c.disturbServers(ctx)
		next = time.Now().Add(c.upTo(recovery))
	}
}

// disturbServers kills one server, two or all, or freezes one.
func (c *chaos) disturbServers(ctx context.Context) {
	servers := c.soak.Servers
	one := c.random.IntN(len(servers))
	switch n := c.random.IntN(10); {
	case n < 5:
		c.restart(ctx, "server", servers[one:one+1])
	case n < 7:
		c.restart(ctx, "all servers but one", slices.Delete(slices.Clone(servers), one, one+1))
	case n < 8:
		c.freeze(ctx, servers[one])
	default:
		c.restart(ctx, "all servers", servers)
	}
}

// freeze stops a server for up to ten seconds, without killing it.
func (c *chaos) freeze(ctx context.Context, server *cluster.Process) {
	if server.Freeze(func() { pause(ctx, c.upTo(10*time.Second)) }) {
		c.count(kill{"a server frozen", c.soak.phase("")})
	}
}

// restart kills servers and starts them again after a pause.
func (c *chaos) restart(ctx context.Context, target string, servers []*cluster.Process) {
	c.kill(kill{target, c.soak.phase("")}, servers...)
	pause(ctx, c.upTo(2*time.Second))
	for _, server := range servers {
		server.Start()
	}
}

// disturbParty kills the party of a bank, half of the time with all that it has written. Sometimes
// it is away for longer than the others wait in the opening.
func (c *chaos) disturbParty(ctx context.Context, bank string) {
	away, forget := time.Second, c.random.IntN(2) == 0
	if c.random.IntN(8) == 0 {
		away += 3 * c.soak.options.Grace
	}
	away = c.upTo(away)
	party := c.soak.now.Parties[bank]
	if !c.kill(kill{"party", c.soak.phase(bank)}, party) {
		return // it has ended
	}
	if forget {
		_ = os.RemoveAll(c.soak.Path(c.soak.now.ID, "scores", bank)) // files that remain are overwritten
	}
	pause(ctx, away)
	party.Start()
}

// kill kills processes. It counts that as one kill, and reports whether any of them was running.
func (c *chaos) kill(kind kill, processes ...*cluster.Process) bool {
	var wait sync.WaitGroup
	running := make([]bool, len(processes))
	for i, p := range processes {
		wait.Go(func() { running[i] = p.Kill() })
	}
	wait.Wait()
	if !slices.Contains(running, true) {
		return false
	}
	c.count(kind)
	return true
}

// count counts a kill.
func (c *chaos) count(kind kill) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kills[kind]++
}

// upTo returns a random duration below a limit.
func (c *chaos) upTo(limit time.Duration) time.Duration {
	return time.Duration(c.random.Int64N(int64(limit)))
}

// pause waits, and reports whether the context is not done.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// total returns the number of kills so far.
func (c *chaos) total() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for _, count := range c.kills {
		n += count
	}
	return n
}

// summary lists the kills, with a line for each target.
func (c *chaos) summary() string {
	text, target := fmt.Sprintf("%d faults", c.total()), ""
	c.mu.Lock()
	defer c.mu.Unlock()
	order := slices.SortedFunc(maps.Keys(c.kills), func(a, b kill) int {
		return cmp.Or(strings.Compare(a.target, b.target), strings.Compare(a.phase, b.phase))
	})
	for _, kind := range order {
		if kind.target != target {
			target = kind.target
			text += "\n  " + target + ":"
		}
		text += fmt.Sprintf(" %d %s;", c.kills[kind], kind.phase)
	}
	return text + "\n"
}

// phaseAfter names the phase that follows a round: "after scores" for scores.1.2.
func phaseAfter(round string) string {
	if round == "" {
		return "at the start"
	}
	kind, _, _ := strings.Cut(round, ".")
	return "after " + kind
}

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

// chaos injects random process and network faults.
type chaos struct {
	soak   *soak
	random *rand.Rand // used only by the goroutine that runs disturb

	mu     sync.Mutex
	faults map[faultKind]int // number of faults of each kind so far
}

// faultKind classifies a fault by its target and the session phase in which it occurred.
type faultKind struct{ target, phase string }

// maxCooldown is the upper bound of the random cooldown after a server fault. Servers need about
// ten seconds to recover, so the next fault sometimes occurs during recovery.
const maxCooldown = 20 * time.Second

// disturb kills and restarts parties and servers until ctx is done. It also injects link faults, if
// enabled.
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
		next = time.Now().Add(c.upTo(maxCooldown))
	}
}

// disturbServers restarts one, two or all of the servers, or freezes one.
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

// freeze suspends server for up to ten seconds, then resumes it.
func (c *chaos) freeze(ctx context.Context, server *cluster.Process) {
	if server.Freeze(func() { pause(ctx, c.upTo(10*time.Second)) }) {
		c.count(faultKind{"a server frozen", c.soak.phase("")})
	}
}

// restart kills servers and starts them again after a pause.
func (c *chaos) restart(ctx context.Context, target string, servers []*cluster.Process) {
	c.kill(faultKind{target, c.soak.phase("")}, servers...)
	pause(ctx, c.upTo(2*time.Second))
	for _, server := range servers {
		server.Start()
	}
}

// disturbParty kills and restarts bank's party, deleting its results half of the time. Occasionally
// the party stays down for longer than the decryption grace period (--grace).
func (c *chaos) disturbParty(ctx context.Context, bank string) {
	if !c.soak.claimKill() {
		return
	}
	away, forget := time.Second, c.random.IntN(2) == 0
	if c.random.IntN(8) == 0 {
		away += 3 * c.soak.options.Grace
	}
	away = c.upTo(away)
	party := c.soak.current.Parties[bank]
	if !c.kill(faultKind{"party", c.soak.phase(bank)}, party) {
		return // the party has already exited
	}
	if forget {
		_ = os.RemoveAll(c.soak.Path(c.soak.current.ID, "scores", bank)) // the party overwrites any leftovers
	}
	pause(ctx, away)
	party.Start()
}

// kill kills processes and reports whether any of them was running. If so, it records a single
// fault.
func (c *chaos) kill(kind faultKind, processes ...*cluster.Process) bool {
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

func (c *chaos) count(kind faultKind) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults[kind]++
}

// upTo returns a random duration in [0, limit).
func (c *chaos) upTo(limit time.Duration) time.Duration {
	return time.Duration(c.random.Int64N(int64(limit)))
}

// pause sleeps for d or until ctx is done, and reports whether ctx is still active.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// total returns the number of faults injected so far.
func (c *chaos) total() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for _, count := range c.faults {
		n += count
	}
	return n
}

// summary formats the fault counts, one line per target.
func (c *chaos) summary() string {
	text, target := fmt.Sprintf("%d faults", c.total()), ""
	c.mu.Lock()
	defer c.mu.Unlock()
	order := slices.SortedFunc(maps.Keys(c.faults), func(a, b faultKind) int {
		return cmp.Or(strings.Compare(a.target, b.target), strings.Compare(a.phase, b.phase))
	})
	for _, kind := range order {
		if kind.target != target {
			target = kind.target
			text += "\n  " + target + ":"
		}
		text += fmt.Sprintf(" %d %s;", c.faults[kind], kind.phase)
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

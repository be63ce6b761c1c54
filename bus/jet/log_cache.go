package jet

import (
	"bytes"
	"context"
	"sync"

	"riskprop/bus"
)

// maxCached is the size of the head cache in bytes. A year of monthly runs with 30 million
// accounts has about 300 MB of heads. Every Tail downloads the heads that do not fit.
const maxCached = 512 << 20

// headCache holds a prefix of the common stream. A consumer cannot filter by session, so without
// it every Tail would download all earlier sessions. It is safe for concurrent use.
type headCache struct {
	mu      sync.Mutex
	records []bus.Record // records[i].Seq is i+1; elements are never modified
	size    int
}

// add keeps a record if it extends the prefix.
func (c *headCache) add(r bus.Record) {
	const overhead = 128
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.Seq == uint64(len(c.records))+1 && c.size < maxCached {
		c.records = append(c.records, r)
		c.size += len(r.Subject) + len(r.Data) + overhead
	}
}

func (c *headCache) prefix() []bus.Record {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.records
}

func (c *headCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.records, c.size = nil, 0
}

// skipCached starts a new reader at the end of the cache.
func (r *reader) skipCached() {
	r.cached = r.log.cache.prefix()
	r.last = uint64(len(r.cached))
}

// replayCached delivers the cached records, provided that stored, which the log has at the
// position of the last one, is that record.
func (r *reader) replayCached(stored bus.Record) error {
	last := r.cached[len(r.cached)-1]
	if stored.Subject != last.Subject || !stored.Time.Equal(last.Time) || !bytes.Equal(stored.Data, last.Data) {
		r.discardCached()
		return nil
	}
	for _, record := range r.cached {
		r.own.seen = r.own.seen || record.Subject == r.own.last
		if err := r.deliver(record); err != nil {
			return err
		}
	}
	r.cached, r.verified = nil, true
	r.advance(stored)
	return nil
}

// discardCached restarts the reader because the log differs from the cache. That is no rollback
// for this reader, which has not delivered anything.
func (r *reader) discardCached() {
	r.log.cache.clear()
	r.cached = nil
	r.last = 0
	r.synced = false
}

// cacheInTransit keeps the heads that are on their way to a reader that has stopped early. Flow
// control bounds them, and any later answer would queue behind them anyway.
func (r *reader) cacheInTransit(ctx context.Context) {
	for more := r.synced && r.last+1 < r.end; more; {
		r.log.barrier(ctx)
		before := len(r.log.cache.prefix())
		for r.pending() {
			m, err := r.sub.NextMsgWithContext(ctx)
			if err != nil || r.log.reconnects() != r.connection {
				return
			}
			if meta, err := m.Metadata(); err == nil {
				if record, whole := r.recordOf(m, meta); whole {
					r.log.cache.add(record)
				}
			}
		}
		cached := len(r.log.cache.prefix())
		more = cached > before && uint64(cached) < r.end
	}
}

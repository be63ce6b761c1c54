package jet

import (
	"bytes"
	"context"
	"sync"

	"riskprop/bus"
)

// maxCached is the capacity of the head cache in bytes. A year of monthly runs with 30 million
// accounts produces about 300 MB of heads. Heads that do not fit are downloaded again by every
// Tail.
const maxCached = 512 << 20

// headCache caches the heads of the common stream, in order from the first. A consumer cannot
// filter by session, so without the cache every Tail would download the heads of all earlier
// sessions. A headCache is safe for concurrent use.
type headCache struct {
	mu      sync.Mutex
	records []bus.Record // records[i].Seq is i+1; elements are never modified
	size    int
}

// add caches r if it is the next record in sequence and the cache is not full.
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

// skipCached positions a new reader after the cached heads, so that it does not download them
// again. replayCached delivers them later.
func (r *reader) skipCached() {
	r.cached = r.log.cache.prefix()
	r.last = uint64(len(r.cached))
}

// replayCached checks the last cached record against stored, which is the server's record with the
// same sequence number. It delivers the cached records if the two match, and discards the cache
// otherwise.
func (r *reader) replayCached(stored bus.Record) error {
	last := r.cached[len(r.cached)-1]
	if stored.Subject != last.Subject || !stored.Time.Equal(last.Time) || !bytes.Equal(stored.Data, last.Data) {
		r.discardCached()
		return nil
	}
	for _, record := range r.cached {
		r.own.observe(record)
		if err := r.deliver(record); err != nil {
			return err
		}
	}
	r.cached, r.verified = nil, true
	r.advance(stored)
	return nil
}

// discardCached clears a cache that no longer matches the log, and restarts the reader from the
// beginning. No rollback is reported, because the reader has not delivered anything yet.
func (r *reader) discardCached() {
	r.log.cache.clear()
	r.cached = nil
	r.last = 0
	r.synced = false
}

// cacheInTransit caches the heads still in transit when a reader stops early. Waiting for them is
// cheap: flow control limits their volume, and any later reply would queue behind them anyway.
func (r *reader) cacheInTransit(ctx context.Context) {
	for more := r.synced && r.last+1 < r.end; more; {
		r.log.barrier(ctx)
		before := len(r.log.cache.prefix())
		for r.sub.hasPending() {
			m, err := r.sub.next(ctx)
			if err != nil || r.log.reconnects() != r.connection {
				return
			}
			if meta, err := m.Metadata(); err == nil {
				if record, isHead := r.recordOf(m, meta); isHead {
					r.log.cache.add(record)
				}
			}
		}
		cached := len(r.log.cache.prefix())
		more = cached > before && uint64(cached) < r.end
	}
}

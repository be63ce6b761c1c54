package bus

import (
	"context"
	"iter"
	"sync"
)

// Remote is implemented by logs that are accessed over a network and need concurrent transfers to
// saturate the link. A wrapper around a [Log] can implement it by calling [Window] on the wrapped
// log.
type Remote interface {
	// Window returns the numbers of concurrent Get and Append calls currently needed to saturate
	// the link.
	Window() (reads, writes int)
}

// Window returns log.Window() if log implements [Remote], and 0, 0 otherwise.
func Window(log Log) (reads, writes int) {
	if remote, ok := log.(Remote); ok {
		return remote.Window()
	}
	return 0, 0
}

type speculativeKey struct{}

// Speculative returns a context for reading records that the caller may never need. A [Remote] log
// should try such a Get only once, and should not treat its failure as an outage. Otherwise a
// record that cannot be read would hold up a caller that can do without it.
func Speculative(ctx context.Context) context.Context {
	return context.WithValue(ctx, speculativeKey{}, true)
}

// IsSpeculative reports whether ctx derives from [Speculative].
func IsSpeculative(ctx context.Context) bool { return ctx.Value(speculativeKey{}) != nil }

// GetEach fetches the record for every key and passes the results to the callback, in order and on
// the caller's goroutine. The log's [Window] determines how many records are prefetched. If the
// callback fails, GetEach discards the prefetched records and returns the error. If the keys
// iterator stops early, the prefetched records are still delivered.
func GetEach[K interface{ Subject() string }](ctx context.Context, log Log, keys iter.Seq[K],
	each func(key K, data []byte, err error) error,
) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	// pending has one channel per outstanding key. When the Get completes, the channel receives a
	// closure that passes the result to the callback.
	var pending []chan func() error
	drainTo := func(n int) error {
		for ; len(pending) > n; pending = pending[1:] {
			if err := (<-pending[0])(); err != nil {
				return err
			}
		}
		return nil
	}
	for key := range keys {
		result := make(chan func() error, 1)
		pending = append(pending, result)
		get := func() {
			data, err := log.Get(ctx, key.Subject())
			result <- func() error { return each(key, data, err) }
		}
		ahead, _ := Window(log)
		if ahead > 0 {
			running.Go(get)
		} else {
			get()
		}
		if err := drainTo(ahead); err != nil {
			return err
		}
	}
	return drainTo(0)
}

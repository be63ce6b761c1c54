package bus

import (
	"context"
	"iter"
	"sync"
)

// Remote is implemented by a log across a network, which needs several transfers in flight to
// fill the link. A wrapper around a [Log] opts in by forwarding the method, see [Window].
type Remote interface {
	// Window returns how many concurrent calls of Get and of Append fill the link at present.
	Window() (reads, writes int)
}

// Window returns the window of a [Remote] log, and zeros for any other.
func Window(log Log) (reads, writes int) {
	if remote, ok := log.(Remote); ok {
		return remote.Window()
	}
	return 0, 0
}

// GetEach gets the record of every key and passes the results to each, in order and on the
// caller's goroutine. It reads ahead by the log's [Window]. It returns the first error of each,
// and then discards what it has read ahead; to stop without that loss, end keys instead.
func GetEach[K interface{ Subject() string }](ctx context.Context, log Log, keys iter.Seq[K],
	each func(key K, data []byte, err error) error,
) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var pending []chan func() error // each receives the call of each for one key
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

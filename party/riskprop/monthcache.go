package riskprop

import (
	"os"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/cache"
)

// cacheOf returns the reader for a month's folder. A dry run adds no entry.
func (m *Month) cacheOf(dir string) cache.Reader {
	r := uncached(m.Hooks)
	r.Dir = cache.Dir(dir)
	r.Write = !m.DryRun
	r.Failed = func(err error) {
		if !m.warnedOfCache {
			m.Hooks.Notify(Warning, "the cache is not updated, which costs time and memory: %v", err)
		}
		m.warnedOfCache = true
	}
	return r
}

// sweepCache removes what killed calls have left in a month's cache, or the whole cache once the
// month is too old to train.
func (w *monthWork) sweepCache(month string) error {
	dir := cache.Dir(w.dataDir(month))
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return nil
	}
	if w.DryRun || month == w.month || slices.Contains(w.earlierMonths(), month) {
		return disk.Sweep(dir)
	}
	return os.RemoveAll(dir)
}
